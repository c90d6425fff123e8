import type { CartDocument } from '../../../crdt/cart.ts'
import type { UserId } from '../../util/ids.ts'
import { repeatingTask } from '../../util/timing.ts'
import { isDiskFull } from '../../core/sqlite/disk-full.ts'
import type { CartContext } from './context.ts'
import type { CartStore } from './store.ts'
import { hasPersonalData } from './stored-cart.ts'
import type { StoredCart } from './stored-cart.ts'

const intervalMs = 2_000
/** Queue limit. Carts beyond it are found again at their next change or by the next scan. */
const waitingMax = 10_000

function needsRedaction(document: CartDocument): boolean {
  return document
    .intents()
    .some((intent) => hasPersonalData(intent) && document.getOutcome(intent.id) !== null)
}

/**
 * Compacts carts whose completed order intents contain contact data, which removes those intents. The contact may not be
 * the cart's owner, so erasing that person would not delete the cart.
 */
export class CartRedactor {
  readonly #context: CartContext
  readonly #store: CartStore
  readonly #changed: (user: UserId) => void
  readonly #waiting = new Set<UserId>()

  constructor(context: CartContext, store: CartStore, changed: (user: UserId) => void) {
    this.#context = context
    this.#store = store
    this.#changed = changed
  }

  start(): void {
    repeatingTask(this.#context, intervalMs, () => this.#redactWaiting(), 'a cart could not be redacted yet')
  }

  /** Queues the cart if it needs redaction. */
  check({ user, document }: Pick<StoredCart, 'user' | 'document'>): void {
    if (this.#waiting.size < waitingMax && needsRedaction(document)) this.#waiting.add(user)
  }

  async #redactWaiting(): Promise<void> {
    try {
      for (const user of Array.from(this.#waiting)) await this.#store.withLock(user, () => this.#redact(user))
    } catch (error) {
      if (!isDiskFull(error)) throw error
    }
  }

  async #redact(user: UserId): Promise<void> {
    const cart = this.#store.get(user)
    const isNeeded = cart !== null && needsRedaction(cart.document)
    if (isNeeded) await this.#store.updateLocked(user, (locked) => this.#store.compact(locked))
    this.#waiting.delete(user)
    if (isNeeded) this.#changed(user)
  }
}
