import type { CartDocument } from '../../crdt/cart.ts'
import type { UserId } from '../kit/ids.ts'
import { everyTurn } from '../kit/waits.ts'
import { isDiskFull } from '../sqlite/disk-full.ts'
import type { CartContext } from './context.ts'
import type { CartShelf } from './shelf.ts'
import { hasPersonalData } from './stored-cart.ts'
import type { StoredCart } from './stored-cart.ts'

const intervalMs = 2_000
/** Further carts are found again when they change, or by the next scan. */
const waitingMax = 10_000

function needsRedaction(document: CartDocument): boolean {
  return document.intents().some((one) => hasPersonalData(one) && document.outcomeOf(one.id) !== null)
}

/**
 * Compacts carts that hold the contact of a decided order, which drops its intent. The contact may be another person's than the
 * cart's owner, so that erasing that person would not delete the cart.
 */
export class CartRedactor {
  readonly #context: CartContext
  readonly #shelf: CartShelf
  readonly #changed: (user: UserId) => void
  readonly #waiting = new Set<UserId>()

  constructor(context: CartContext, shelf: CartShelf, changed: (user: UserId) => void) {
    this.#context = context
    this.#shelf = shelf
    this.#changed = changed
  }

  start(): void {
    everyTurn(this.#context, intervalMs, () => this.#redactWaiting(), 'a cart could not be redacted yet')
  }

  /** Queues a cart that this node answers for, if it needs redaction. */
  check({ user, document }: Pick<StoredCart, 'user' | 'document'>): void {
    if (this.#waiting.size < waitingMax && needsRedaction(document)) this.#waiting.add(user)
  }

  async #redactWaiting(): Promise<void> {
    try {
      for (const user of Array.from(this.#waiting))
        await this.#shelf.exclusively(user, () => this.#redact(user))
    } catch (error) {
      if (!isDiskFull(error)) throw error
    }
  }

  async #redact(user: UserId): Promise<void> {
    const cart = this.#shelf.get(user)
    const isNeeded = cart !== null && needsRedaction(cart.document)
    if (isNeeded) await this.#shelf.updateHeld(user, (held) => this.#shelf.rebase(held))
    this.#waiting.delete(user)
    if (isNeeded) this.#changed(user)
  }
}
