import type { CartDocument } from '../../../crdt/cart.ts'
import { isDiskFull } from '../../core/sqlite/disk-full.ts'
import type { UserId } from '../../util/ids.ts'
import { repeatingTask } from '../../util/timing.ts'
import type { CartContext } from './carts-table.ts'
import type { CartStore } from './store.ts'
import { hasPersonalData, type StoredCart } from './stored-cart.ts'

const intervalMs = 2_000
/** Most carts queued for removal of contact data. Others are found again at their next change or by the next scan. */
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
  readonly #waiting = new Set<UserId>()

  constructor(context: CartContext, store: CartStore) {
    this.#context = context
    this.#store = store
  }

  start(): void {
    repeatingTask(this.#context, intervalMs, () => this.#redactWaiting(), 'failed to redact a cart; retrying')
  }

  /** Queues the cart if it needs redaction. */
  check({ user, document }: Pick<StoredCart, 'user' | 'document'>): void {
    if (this.#waiting.size < waitingMax && needsRedaction(document)) this.#waiting.add(user)
  }

  async #redactWaiting(): Promise<void> {
    try {
      for (const user of Array.from(this.#waiting)) await this.#redact(user)
    } catch (error) {
      if (!isDiskFull(error)) throw error
    }
  }

  async #redact(user: UserId): Promise<void> {
    using _lock = await this.#store.lock(user)
    const stored = this.#store.get(user)
    if (stored !== null && needsRedaction(stored.document)) {
      using transaction = this.#store.begin(user)
      this.#store.compact(transaction.cart)
      await transaction.commit()
    }
    this.#waiting.delete(user)
  }
}
