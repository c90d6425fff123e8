/**
 * The view of an order for anybody who knows its number and email address, or has its payment link. Such a
 * person may be the recipient of a gift, or a payment provider.
 *
 * The lists are allowlists: a field that is added to orders stays hidden until it is named here.
 */

import { mapValues } from 'es-toolkit/object'
import type { HistoryEntry, EntryFields } from '#node/shop/orders/ledger/entry.ts'
import { listEntries } from '#node/shop/orders/ledger/history.ts'
import { omitOfferedTexts } from '#node/shop/orders/offered-texts.ts'
import type { Hold, OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderItems } from '#node/shop/orders/parts.ts'
import { listTrackingNumbers } from '#node/shop/orders/shipments/shipments.ts'
import type { Tracking } from '#node/shop/orders/shipments/tracking.ts'
import { toTracking } from './carriers.ts'

/**
 * Fields that the public view includes although no page shows them. Some are needed to sign links, and the
 * `OrderRecord` type requires the others.
 */
const internalFields = ['id', 'user', 'catalogVersion', 'emailChangeIndex'] as const
const orderFields = [
  'number',
  'status',
  'currency',
  'locale',
  'customerTexts',
  'createdAt',
  'placedAt',
  'reason',
  'exchangeFor',
  'voidedDocuments',
] as const
const paymentFields = [
  'payment',
  'paymentMethod',
  'isOnInvoice',
  'invoiceDue',
  'payBy',
  'confirmBy',
  'isPaymentProcessing',
  'isShopperActionNeeded',
  'isWithdrawalPartial',
] as const
const lineFields = [
  'variant',
  'sku',
  'title',
  'quantity',
  'unitPrice',
  'requiresShipping',
  'backordered',
  'isGift',
  'releaseDate',
] as const
const quoteFields = [
  'pricesIncludeTax',
  'lines',
  'subtotal',
  'discount',
  'promotions',
  'shipping',
  'shippingMethod',
  'taxes',
  'taxRounding',
  'amountStep',
  'total',
] as const
/**
 * The public fields of a history entry: what happened when, and all that is needed to compute the order's
 * balance and shipments.
 */
const entryFields = [
  'kind',
  'at',
  'by',
  'amount',
  'giftCards',
  'credit',
  'isReturn',
  'awaited',
  'returned',
  'returnOf',
  'claim',
  'lines',
  'overshipped',
  'shipment',
  'request',
  'reverses',
  'voids',
  'isUnshipping',
  'replacesLines',
  'paymentMethod',
  'exchange',
  'effects',
] as const
/**
 * The holds (reasons why an order must not ship for now) that the shopper's order page explains. All other
 * holds are hidden.
 */
const shownHolds: readonly Hold[] = ['restored', 'withdrawn', 'cancellation-requested']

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

function toPublicEntry(entry: EntryFields): HistoryEntry {
  const { by, name, previous } = entry
  return {
    ...pick(entry, entryFields),
    // Keep `name` only on the system's entries, where it is the payment provider. On other entries it names a
    // staff member, which is not public.
    name: by === 'system' ? name : undefined,
    ...(previous && { previous: toPublicItems(previous) }),
  } as HistoryEntry
}

/**
 * Reduces a shipment's tracking to the carrier and plain numbers. Links are removed because they may contain
 * the postal code, which is the proof that a visitor needs to open the order's invoice.
 */
function toPublicTracking(tracking: Tracking): Tracking {
  const numbers = listTrackingNumbers(tracking).filter((number) => /^[\w .-]+$/.test(number))
  return toTracking(tracking.carrier, numbers)
}

/**
 * Returns the public view of an order: its items, amounts, status, history and tracking numbers. It omits
 * everything that the shopper has typed, such as the address, a discount code or an engraving. It also omits
 * the name of a pickup point, which may contain the shopper's postal code.
 */
export function toPublicOrder(whole: OrderRecord): OrderRecord {
  const order = omitOfferedTexts(whole)
  return {
    ...pick(order, [...internalFields, ...orderFields, ...paymentFields]),
    ...toPublicItems(order),
    // Blank the hash of the order request. The request contains the address, so the hash would let a visitor
    // test guesses of it.
    bodyHash: '',
    holds: order.holds?.filter((hold) => shownHolds.includes(hold)),
    history: listEntries(order).map(toPublicEntry),
    tracking: mapValues(order.tracking ?? {}, toPublicTracking),
  }
}
