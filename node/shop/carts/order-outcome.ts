import type { CartDocument, OrderOutcome } from '../../../crdt/cart.ts'
import type { OrderId, Tag } from '../../util/ids.ts'
import type { StoredCart } from './stored-cart.ts'

/**
 * Records an order's outcome in a cart. Idempotent. The home server assumes that replicas that were current stay current,
 * since each applies the same outcome deterministically; the next anti-entropy round verifies this.
 */
export function applyOrderOutcome(
  cart: StoredCart,
  order: OrderId,
  outcome: OrderOutcome,
  isHome: boolean,
): void {
  const { document, hash: before, delivered } = cart
  applyToDocument(document, order, outcome)
  // On the home server, mark the up-to-date replicas as having the new content: they apply the same outcome. Skip this
  // after a refusal, because only the home server learns which entries other orders bought.
  if (!isHome || outcome.status === 'refused') return
  const after = document.contentHash()
  for (const [member, hash] of Object.entries(delivered)) if (hash === before) delivered[member] = after
}

/**
 * Applies an order's outcome to the cart document. A refusal that lists entries sold by other orders (`soldTags`) is
 * applied even if a refusal is already recorded, because it removes those entries.
 */
function applyToDocument(document: CartDocument, order: OrderId, outcome: OrderOutcome): void {
  const hasIntent = document.intents().some((intent) => intent.id === order)
  switch (outcome.status) {
    case 'placed':
      if (hasIntent && document.getOutcome(order)?.status !== 'placed') document.recordOutcome(order, outcome)
      // Remove the sold entries even if the outcome is already recorded, because an earlier message may have listed only
      // some of them.
      else document.markSold(order, outcome.tags)
      return
    case 'refused': {
      const sold = Object.entries(outcome.soldTags ?? {}) as [Tag, OrderId][]
      if (!hasIntent) for (const [tag, by] of sold) document.markSold(by, [tag])
      else if (document.getOutcome(order) === null || sold.length > 0) document.recordOutcome(order, outcome)
      return
    }
    case 'cancelled':
      if (hasIntent && document.getOutcome(order) === null) document.recordOutcome(order, outcome)
  }
}
