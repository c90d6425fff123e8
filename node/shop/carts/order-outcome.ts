import type { CartDocument } from '#crdt/cart.ts'
import type { OrderOutcome } from '#crdt/types.ts'
import type { OrderId, Tag } from '#util/ids.ts'
import type { Sale } from './sales-table.ts'
import { findSales } from './sold-entries.ts'

/** Returns the sales that an order's outcome reveals: its own, or those for which it was refused. */
export function getSales(order: OrderId, outcome: OrderOutcome): Sale[] {
  if (outcome.status === 'placed') return [{ order, tags: [...outcome.tags] }]
  const sold = outcome.status === 'refused' ? (outcome.soldTags ?? {}) : {}
  return findSales(Object.keys(sold) as Tag[], (tag) => sold[tag] ?? null)
}

/** Returns whether the document has an intent of the order and lacks this outcome. */
export function awaitsOutcome(document: CartDocument, order: OrderId, { status }: OrderOutcome): boolean {
  const known = document.getOutcome(order)
  const isNew = known === null || (status === 'placed' && known.status !== 'placed')
  return isNew && document.intents().some((intent) => intent.id === order)
}
