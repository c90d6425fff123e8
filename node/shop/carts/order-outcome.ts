import type { CartDocument } from '#crdt/cart.ts'
import type { OrderOutcome } from '#crdt/types.ts'
import type { OrderId, Tag } from '#util/ids.ts'
import type { Sale } from './sales-table.ts'
import { findSales } from './sold-entries.ts'

/**
 * Returns the sold cart entries that an order's outcome reveals. A placed order has sold its own entries. An
 * order that was refused because other orders had already bought some entries reveals those sales.
 */
export function getSales(order: OrderId, outcome: OrderOutcome): Sale[] {
  if (outcome.status === 'placed') return [{ order, tags: [...outcome.tags] }]
  const sold = outcome.status === 'refused' ? (outcome.soldTags ?? {}) : {}
  return findSales(Object.keys(sold) as Tag[], (tag) => sold[tag] ?? null)
}

/** Returns whether the cart document holds an intent for the order, and has not recorded this outcome yet. */
export function awaitsOutcome(document: CartDocument, order: OrderId, { status }: OrderOutcome): boolean {
  const known = document.getOutcome(order)
  const isNew = known === null || (status === 'placed' && known.status !== 'placed')
  return isNew && document.intents().some((intent) => intent.id === order)
}
