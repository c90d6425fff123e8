/** Works on an order's history as a list, without interpreting its entries. Every entry has today's shape here. */

import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderItems } from '#node/shop/orders/parts.ts'
import type { HistoryEntry, EntryFields } from './entry.ts'
import { readOldEffects } from './old-shape/effects-reader.ts'
import { hasOldShape, readOldEntries } from './old-shape/reader.ts'

/** An order, or any other value with an order's history. */
export type HasHistory = Pick<OrderRecord, 'history' | 'quote'>
/** The fields of an order from which its ledger is computed. */
export type LedgerOrder = HasHistory & Pick<OrderRecord, 'total' | 'lines' | 'awaitsPickup'>

/** Returns an order's revision: the number of entries in its history. */
export function getRevision({ history }: Pick<OrderRecord, 'history'>): number {
  return history.length
}

/**
 * Returns whether an order has ever had a credit or an overshipment. It converts no entry, because a report may ask
 * this of every order, and both shapes have those two fields.
 */
export function hasCreditOrOvershipment({ history }: HasHistory): boolean {
  return history.some((entry) => 'credit' in entry || 'overshipped' in entry)
}

/** Returns whether an order's entries are stored with their effects. If not, its ledger needs its lines and quote. */
export function hasStoredEffects({ history }: Pick<OrderRecord, 'history'>): boolean {
  return !hasOldShape(history)
}

/** Like `listEntries`, but faster, because the entries may lack their effects. */
export function listBareEntries({ history, quote }: HasHistory): HistoryEntry[] {
  return hasOldShape(history) ? readOldEntries(history, quote?.shippingMethod?.pickup !== undefined) : history
}

/** The entries of each old order that is still in memory. A change copies an order, and never mutates it. */
const converted = new WeakMap<LedgerOrder, HistoryEntry[]>()

/** Returns an order's entries with their effects, oldest first. */
export function listEntries(order: LedgerOrder): HistoryEntry[] {
  const { history } = order
  if (!hasOldShape(history)) return history
  return converted.getOrInsertComputed(order, () => {
    const entries = listBareEntries(order)
    for (const [index, effects] of readOldEffects(order, history).entries())
      if (effects) entries[index]!.effects = effects
    return entries
  })
}

/** Returns the order with more fields in its latest entry, which must not be stored yet. */
export function withLatest(order: OrderRecord, fields: Pick<EntryFields, 'settles'>): OrderRecord {
  const entries = listEntries(order)
  return { ...order, history: entries.with(-1, { ...entries.at(-1)!, ...fields }) }
}

/** Returns the order with `change` applied to its items, and to the items that it had before each edit. */
export function mapItems(
  order: OrderRecord,
  change: <Items extends OrderItems>(items: Items) => Items,
): OrderRecord {
  const history = order.history.map((entry) =>
    'previous' in entry && entry.previous ? { ...entry, previous: change(entry.previous) } : entry,
  )
  return { ...change(order), history: history as OrderRecord['history'] }
}
