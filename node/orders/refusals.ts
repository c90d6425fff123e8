/**
 * Keeps refused orders small. A refusal has to go through the log, because its row is what stops another home server from
 * placing an order under the same key. The row needs neither the cart nor the shopper's contact for that.
 */
import type { OrderIntent } from '../../crdt/cart.ts'
import type { OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'

/** The most lines that the evidence for a refusal has, and so the most price changes that the refusal names. */
export const evidenceLinesMax = 10

/** Returns the intent without lines, cart entries and personal data. */
export function stripIntent({ contact: _contact, note: _note, ...intent }: OrderIntent): OrderIntent {
  return { ...intent, lines: [], tags: [], dots: [] }
}

/**
 * Returns the part of an intent that shows why the log will refuse it, for `order.refuse`, or null if this node sees no reason.
 *
 * @param isSold Whether the cart says that another order took the intent's cart entries.
 */
export function findEvidence(
  intent: OrderIntent,
  products: OrderRows['products'],
  isSold: boolean,
): OrderIntent | null {
  if (isSold) return { ...stripIntent(intent), tags: intent.tags.slice(0, 1) }
  const unavailable: OrderIntent['lines'][number][] = []
  const repriced: OrderIntent['lines'][number][] = []
  for (const { sku, quantity, unitPrice } of intent.lines) {
    const info = products.sku(sku)
    if (info?.status !== 'active') unavailable.push({ sku, quantity, unitPrice })
    else if (info.price !== unitPrice) repriced.push({ sku, quantity, unitPrice })
  }
  // One unavailable line makes the reason `not-for-sale`, so those must not be cut off.
  const lines = [...unavailable, ...repriced].slice(0, evidenceLinesMax)
  return lines.length === 0 ? null : { ...stripIntent(intent), lines }
}

/** Returns what a cart stores of a refused intent: the lines whose old prices the cart then shows. */
export function trimRefusedIntent(intent: OrderIntent, { changes = [] }: OrderRecord): OrderIntent {
  const changed = new Set(changes.map(({ sku }) => sku))
  return { ...stripIntent(intent), lines: intent.lines.filter(({ sku }) => changed.has(sku)) }
}
