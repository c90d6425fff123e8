/**
 * Keeps refused orders small. A refusal must be committed to the log, so that no other node can place an
 * order under the same idempotency key. But the stored refusal needs neither the whole cart nor the contact
 * details.
 */

import type { OrderIntent, IntentLine } from '#crdt/types.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { omitUndefined } from '#util/id-schemas.ts'

/**
 * The most repriced or unavailable lines sent to the log to justify refusing an order. The rest go
 * unreported.
 */
export const evidenceLinesMax = 10

/** Returns the intent without lines, cart entries, choices, total and personal data. */
export function stripIntent(intent: OrderIntent): OrderIntent {
  const { availabilityIndex, locale } = intent.terms
  const terms = { ...omitUndefined({ locale }), availabilityIndex }
  return { ...omitPersonalData(intent), lines: [], tags: [], dots: [], terms }
}

/**
 * Returns the part of an intent that proves that it must be refused, for `order.refuse`, or null if there is
 * none.
 * @param isSold Whether the cart records that another order bought the intent's entries.
 */
export function findEvidence(
  intent: OrderIntent,
  { variants, currency, pricing }: Pick<OrderRows, 'variants' | 'currency' | 'pricing'>,
  isSold: boolean,
): OrderIntent | null {
  if (isSold) return { ...stripIntent(intent), tags: intent.tags.slice(0, 1) }
  const unavailable: IntentLine[] = []
  const repriced: IntentLine[] = []
  for (const line of new Map(intent.lines.map((line) => [line.variant, line])).values()) {
    const info = variants.get(line.variant)
    if (info?.status !== 'active') unavailable.push(line)
    else if (
      pricing.priceVariant(line.variant, { currency: currency.resolve(intent.currency) }) !== line.unitPrice
    )
      repriced.push(line)
  }
  // Put unavailable lines first, so that the limit on lines never drops all of them. A single unavailable
  // line changes the refusal's reason to `not-for-sale`.
  const lines = [...unavailable, ...repriced]
    .slice(0, evidenceLinesMax)
    .map((line) => ({ ...line, title: '' }))
  return lines.length === 0 ? null : { ...stripIntent(intent), lines }
}

/**
 * Reduces a refused intent to its repriced or unavailable lines, so that the cart can show their old prices.
 */
export function trimRefusedIntent(intent: OrderIntent, { changes = [] }: OrderRecord): OrderIntent {
  const changed = new Set(changes.map((change) => change.variant))
  return { ...stripIntent(intent), lines: intent.lines.filter(({ variant }) => changed.has(variant)) }
}
