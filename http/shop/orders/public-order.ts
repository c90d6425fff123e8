/**
 * The view of an order for anybody who knows its number and e-mail address, or has its payment link. Such a
 * person may be the recipient of a gift, or a payment provider.
 *
 * The lists are allowlists: a field that is added to orders stays hidden until it is named here.
 */

import { omitOfferedTexts } from '#node/shop/orders/offered-texts.ts'
import type { HistoryEntry, Hold, OrderItems, OrderRecord, Tracking } from '#node/shop/orders/order.ts'
import { listTrackingNumbers } from '#node/shop/orders/shipments/shipments.ts'
import { toTracking } from './carriers.ts'

/** No page shows these. Links are signed with some, and the type demands the others. */
const internalFields = ['id', 'user', 'catalogVersion', 'emailChangeIndex'] as const
const orderFields = [
  'number',
  'status',
  'currency',
  'createdAt',
  'placedAt',
  'reason',
  'exchangeFor',
  'voidedDocuments',
] as const
const paymentFields = [
  'payment',
  'paymentMethod',
  'payBy',
  'confirmBy',
  'isPaymentProcessing',
  'isShopperActionNeeded',
] as const
const lineFields = [
  'variant',
  'sku',
  'title',
  'quantity',
  'unitPrice',
  'requiresShipping',
  'backordered',
] as const
const quoteFields = [
  'pricesIncludeTax',
  'lines',
  'subtotal',
  'discount',
  'shipping',
  'shippingMethod',
  'taxes',
  'taxRounding',
  'total',
] as const
/** What happened when, and all from which the ledger computes the balance and the shipments. */
const entryFields = [
  'status',
  'at',
  'by',
  'amount',
  'credit',
  'isReturn',
  'lines',
  'overshipped',
  'shipment',
  'voids',
  'isUnshipping',
  'wasPending',
  'isChargeback',
  'keepsLines',
  'paymentMethod',
  'exchange',
] as const
/** The holds that the shopper's page explains. */
const shownHolds: readonly Hold[] = ['restored', 'cancellation-requested']

function pick<Source extends object, Name extends keyof Source>(source: Source, names: readonly Name[]) {
  const entries = names.filter((name) => name in source).map((name) => [name, source[name]])
  return Object.fromEntries(entries) as Pick<Source, Name>
}

function toPublicItems(items: OrderItems): OrderItems {
  return {
    ...pick(items, ['total', 'requiresShipping']),
    lines: items.lines.map((line) => pick(line, lineFields)),
    quote: items.quote && { ...pick(items.quote, quoteFields), discountCode: null },
  }
}

function toPublicEntry(entry: HistoryEntry): HistoryEntry {
  return {
    ...pick(entry, entryFields),
    // The system's entries name a payment provider, and the others a member of staff.
    name: entry.by === 'system' ? entry.name : undefined,
    previous: entry.previous && toPublicItems(entry.previous),
  }
}

/** Keeps the carrier and plain numbers. A link may contain the postal code, which opens the invoice. */
function toPublicTracking(tracking: Tracking): Tracking {
  const numbers = listTrackingNumbers(tracking).filter((number) => /^[\w .-]+$/.test(number))
  return toTracking(tracking.carrier, numbers)
}

/**
 * Returns an order's items, amounts, status, history and tracking numbers. It has nothing that the shopper
 * has typed, such as an address, a discount code or an engraving, and no pickup point, whose name may have
 * the postal code.
 */
export function toPublicOrder(whole: OrderRecord): OrderRecord {
  const order = omitOfferedTexts(whole)
  const tracking = Object.entries(order.tracking ?? {}).map(([number, one]) => [
    number,
    toPublicTracking(one),
  ])
  return {
    ...pick(order, [...internalFields, ...orderFields, ...paymentFields]),
    ...toPublicItems(order),
    // With the hash of the request, guesses of the address could be tested.
    bodyHash: '',
    holds: order.holds?.filter((hold) => shownHolds.includes(hold)),
    history: order.history.map(toPublicEntry),
    tracking: Object.fromEntries(tracking),
  }
}
