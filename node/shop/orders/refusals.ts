/**
 * Keeps refused orders small. A refusal must go through the log, because its row stops another home server from placing an
 * order under the same key, but the row needs neither the cart nor the contact.
 */

import type { OrderIntent } from '../../../crdt/cart.ts'
import { omitPersonalData, type OrderRecord } from './order.ts'
import type { OrderRows } from './orders-table.ts'

/** Most lines in the evidence for a refusal, and therefore most price changes that a refusal reports. */
export const evidenceLinesMax = 10

/** Returns the intent without lines, cart entries and personal data. */
export function stripIntent(intent: OrderIntent): OrderIntent {
  return { ...omitPersonalData(intent), lines: [], tags: [], dots: [] }
}

/**
 * Returns the part of an intent that proves that it must be refused, for `order.refuse`, or null if there is none.
 * @param isSold Whether the cart records that another order bought the intent's entries.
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
