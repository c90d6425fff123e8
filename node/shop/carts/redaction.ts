import type { CartDocument } from '#crdt/cart.ts'
import { isDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { UserId } from '#util/ids.ts'
import { TimeSlice, repeatingTask } from '#util/timing.ts'
import type { CartContext } from './carts-table.ts'
import type { SoldEntries } from './sold-entries.ts'
import type { CartStore } from './store.ts'
import { hasPersonalData, type StoredCart } from './stored-cart.ts'

const intervalMs = 2_000
/**
 * Maximum carts queued for removal of contact data. Further carts are queued at their next change or scan.
 */
const waitingMax = 10_000

function needsRedaction(document: CartDocument): boolean {
  return (
    document.intents().some((intent) => hasPersonalData(intent) && document.getOutcome(intent.id) !== null) ||
    document.ordered().some(({ lines }) => lines.some(({ metadata }) => metadata !== undefined))
  )
}

/**
 * Removes the contact data and the line metadata of completed orders from carts, by compacting the carts.
 * Deleting an erased person's own cart is not enough, because that person may be the contact of an order in
 * someone else's cart.
 */
export function createCartRedactor(context: CartContext, store: CartStore, sold: SoldEntries) {
  const { clock, failedItems } = context
  const waiting = new Set<UserId>()

  async function redactWaiting(): Promise<void> {
    const slice = new TimeSlice(clock)
    try {
      for (const user of Array.from(waiting)) {
        await slice.step()
        await failedItems.attemptAsync(`cart redaction: ${user}`, () => redact(user))
      }
    } catch (error) {
      if (!isDiskFull(error)) throw error
    }
  }

  async function redact(user: UserId): Promise<void> {
    using _lock = await store.lock(user)
    const stored = store.get(user)
    if (stored?.document.hasMetadata()) sold.mark(user, stored.document)
    if (stored !== null && needsRedaction(stored.document)) {
      using transaction = store.begin(user)
      store.compact(transaction.cart)
      await transaction.commit()
    }
    waiting.delete(user)
  }

  return {
    start(): void {
      repeatingTask(context, intervalMs, redactWaiting, 'failed to redact a cart; retrying')
    },

    /** Queues the cart for compaction if it still holds the personal data of a completed order. */
    check({ user, document }: Pick<StoredCart, 'user' | 'document'>): void {
      if (document.hasMetadata()) sold.mark(user, document)
      if (waiting.size < waitingMax && needsRedaction(document)) waiting.add(user)
    },
  }
}

/** The service that `createCartRedactor` returns. */
export type CartRedactor = ReturnType<typeof createCartRedactor>
