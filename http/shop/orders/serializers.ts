import type { Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { EventFormat } from '#http/core/events.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { serializeMoney, encode } from '#http/core/routes/money.ts'
import { type Read, staleHeaders, pickFields } from '#http/core/routes/response-schemas.ts'
import type { HeaderList } from '#http/core/routes/responses.ts'
import { unmatchedRevision } from '#http/core/routes/versions.ts'
import { serializeTotals } from '#http/shop/quotes/serializers.ts'
import { findCustomerTitle } from '#node/shop/orders/customer-texts.ts'
import { getQuote } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import { getRevision, type HasHistory } from '#node/shop/orders/ledger/history.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { getConfirmationDeadline } from '#node/shop/orders/ledger/lifecycle.ts'
import { countReturned } from '#node/shop/orders/ledger/places.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import { getStaffMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderItems } from '#node/shop/orders/parts.ts'
import type { OrderReadResult, OrderPage } from '#node/shop/orders/requests.ts'
import { getAmountToCollect } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { countUnshipped, isDelayed, awaitsPickup } from '#node/shop/orders/shipments/fulfillment.ts'
import { listAwaitedReturns } from '#node/shop/orders/shipments/returns.ts'
import { countShipped, listAllShipments, listShipments } from '#node/shop/orders/shipments/shipments.ts'
import type { Tracking } from '#node/shop/orders/shipments/tracking.ts'
import type { Quote } from '#node/shop/quotes/quote.ts'
import { allocateTaxes, getAdjustment } from '#node/shop/quotes/totals.ts'
import { getOrderCurrency, type Currency } from '#util/currencies.ts'
import { loadPathOrder } from './actions.ts'
import { trackingUrl } from './carriers.ts'
import { translateOrder } from './language.ts'
import { createEpcPayload } from './payment/epc-qr.ts'
import { findDueDay } from './payment/on-invoice.ts'
import { findWayToPay } from './payment/provider.ts'
import { toVisibleOrder } from './permissions.ts'
import { orderResponse, creditResponse } from './schemas.ts'

/**
 * Returns an order's revision as clients see it, such as in its ETag: the length of the order's history, plus
 * an offset that changes with every restore or recovery. A restore can drop history entries, so the same
 * length may later describe a different state. The offset keeps an ETag from before the restore from matching
 * that state.
 */
export function formatRevision({ node }: AppContext, order: HasHistory): string {
  return String(node.timelineOffset() + getRevision(order))
}

/**
 * Reverses `formatRevision`. A revision from before a restore or recovery maps to a number that no order has.
 */
export function parseRevision({ node }: AppContext, shown: number | null | undefined): number | undefined {
  if (shown === null || shown === undefined) return undefined
  const revision = shown - node.timelineOffset()
  return revision < 0 ? unmatchedRevision : revision
}

/** Serializes lines with their prices, and their total. */
export function serializeItems({ lines, total }: OrderItems, currency: Currency): object {
  return {
    lines: lines.map(({ variant, sku, title, quantity, unitPrice }) => {
      return { variant, sku, title, quantity, unitPrice: serializeMoney(unitPrice, currency) }
    }),
    total: serializeMoney(total, currency),
  }
}

/**
 * Serializes an order's current totals, which are the `quote` that `getCurrent` returns after subtracting
 * edits and credits.
 */
export function serializeCurrentTotals(quote: Quote, currency: Currency) {
  return { ...serializeTotals(quote, currency), adjustment: serializeMoney(getAdjustment(quote), currency) }
}

function serializeCurrent(order: OrderRecord, currency: Currency): object {
  const { lines, quote } = getCurrent(order)
  return {
    lines: lines.map(({ line, variant, sku, title, quantity, unitPrice, isGift }, index) => ({
      line,
      variant,
      sku,
      title,
      quantity,
      unitPrice: serializeMoney(unitPrice, currency),
      lineTotal: serializeMoney(unitPrice * quantity, currency),
      discount: serializeMoney(quote.lines[index]!.discount, currency),
      isGift,
    })),
    ...serializeCurrentTotals(withDelivery(order, quote), currency),
  }
}

/** Returns the quote without its delivery time estimate if the order has items that come later. */
function withDelivery(order: OrderRecord, quote: Quote): Quote {
  const method = quote.shippingMethod
  return method && isDelayed(order) ? { ...quote, shippingMethod: { ...method, deliveryDays: null } } : quote
}

function serializeHistory(order: OrderRecord, currency: Currency) {
  return publishHistory(order).map(({ amount, credit, previous, giftCards, ...entry }) => ({
    ...entry,
    giftCards: giftCards?.map((card) => ({ ...card, amount: serializeMoney(card.amount, currency) })),
    previous: previous && serializeItems(previous, currency),
    amount: amount === undefined ? undefined : serializeMoney(amount, currency),
    credit: credit && encode(creditResponse, credit, currency),
  }))
}

function withUrl<Tracked extends Tracking>(tracked: Tracked) {
  return { ...tracked, url: trackingUrl(tracked) ?? undefined }
}

/** Serializes an order for staff and integrations, in the order's currency. `own` is the shop's. */
export function serializeOrder(order: OrderRecord, own: Currency) {
  const currency = getOrderCurrency(order, own)
  const quote = getQuote(order)
  const taxes = allocateTaxes(quote).lines
  const returned = countReturned(order)
  const shipped = countShipped(order)
  const unshipped = countUnshipped(order)
  const lines = order.lines.map((line, index) => ({
    variant: line.variant,
    sku: line.sku,
    title: line.title,
    customerTitle: findCustomerTitle(order, line),
    metadata: order.lineMetadata?.[index] ?? undefined,
    quantity: line.quantity,
    unitPrice: serializeMoney(line.unitPrice, currency),
    lineTotal: serializeMoney(line.unitPrice * line.quantity, currency),
    discount: serializeMoney(quote.lines[index]!.discount, currency),
    taxRate: quote.lines[index]!.rate,
    tax: serializeMoney(taxes[index]!, currency),
    returned: returned[index],
    shipped: shipped[index],
    unshipped: unshipped[index],
    requiresShipping: line.requiresShipping,
    backordered: line.backordered,
    isGift: line.isGift,
    releaseDate: line.releaseDate,
  }))
  const unlessZero = (amount: number) => (amount === 0 ? undefined : serializeMoney(amount, currency))
  const shipments = listAllShipments(order).map((one) => ({
    ...withUrl(one),
    amountToCollect: unlessZero(getAmountToCollect(order, one.number)),
  }))
  const shipment = listShipments(order)
    .flatMap(({ number }) => order.tracking?.[number] ?? [])
    .at(-1)
  const { paid, refunded, refunding, credited, writtenOff, balance } = getLedger(order)
  return pickFields(orderResponse, {
    ...order,
    metadata: getStaffMetadata(order),
    lines,
    shipment: shipment && withUrl(shipment),
    shipments: shipments.length === 0 ? undefined : shipments,
    amountToCollect: unlessZero(getAmountToCollect(order)),
    awaitsPickup: awaitsPickup(order) || undefined,
    awaitedReturns: order.awaitsReturn && listAwaitedReturns(order),
    // Use the order's own `total`. A pending or refused order has no stored quote, and its total is the one
    // that the shopper saw at checkout.
    ...serializeTotals({ ...withDelivery(order, quote), total: order.total }, currency),
    exemptionProof: quote.exemption?.proof,
    current: serializeCurrent(order, currency),
    paid: serializeMoney(paid, currency),
    refunded: serializeMoney(refunded, currency),
    refunding: unlessZero(refunding),
    credited: serializeMoney(credited, currency),
    writtenOff: unlessZero(writtenOff),
    dueDate: findDueDay(order),
    confirmBy: getConfirmationDeadline(order) ?? undefined,
    isCancellationRequested: hasHold(order, 'cancellation-requested') || undefined,
    balance: serializeMoney(balance, currency),
    history: serializeHistory(order, currency),
  })
}

/**
 * Serializes an order for its shopper, with the lines' titles in the order's language. It omits what only
 * staff may see: staff names, staff metadata, payment references, holds, the proof of a tax exemption, and the
 * erasure flag.
 */
export function serializeForShopper(shop: AppContext, stored: OrderRecord): object {
  const {
    erasure: _erasure,
    staffMetadata: _added,
    editedMetadata: _edited,
    ...order
  } = translateOrder(shop, stored)
  const {
    holds: _holds,
    exemptionProof: _proof,
    history,
    ...serialized
  } = serializeOrder({ ...order, customerTexts: undefined }, shop.node.catalog.currency())
  const entries = history as ReturnType<typeof serializeHistory>
  return {
    ...serialized,
    history: entries.map(
      ({ name: _name, reference: _reference, restock: _restock, store: _store, ...entry }) => entry,
    ),
  }
}

/** Who reads an order through the API: a staff member, or else the order's shopper. */
type Reader = { readonly shop: AppContext; readonly staff?: Staff }

function serializeFor({ shop, staff }: Reader, order: OrderRecord): object {
  return staff
    ? serializeOrder(toVisibleOrder(staff, order), shop.node.catalog.currency())
    : serializeForShopper(shop, order)
}

/** Adds `paymentUrl` or `paymentInstructions` to a serialized order for which money is due. */
export function withHowToPay(shop: AppContext, order: OrderRecord, body: object): object {
  const { node } = shop
  const way = findWayToPay(shop, order)
  if (way === null) return body
  if (way.url !== null) return { ...body, paymentUrl: way.url }
  const { reference, instructions: text, account } = way
  const amount = serializeMoney(way.amount, node.currency.resolve(order.currency))
  const qrCode = account && order.currency === 'EUR' ? createEpcPayload(account, way.amount, reference) : null
  return { ...body, paymentInstructions: { amount, reference, text, account, qrCode: qrCode ?? undefined } }
}

/** Returns the ETag header of an order, which is its revision. */
export function orderHeaders(shop: AppContext, order: OrderRecord): HeaderList {
  return { ETag: `"${formatRevision(shop, order)}"` }
}

/**
 * Returns the response to an order change: the changed order, as far as the staff member may see it, with its
 * ETag.
 */
export function respondWithOrder(request: AdminVisit, order: OrderRecord, status = 200): Response {
  const { shop } = request
  return shop.responses.json(serializeFor(request, order), status, orderHeaders(shop, order))
}

/** Like `respondWithOrder`, for the order in the path as it is now. */
export async function respondWithCurrent(request: AdminVisit): Promise<Response> {
  return respondWithOrder(request, await loadPathOrder(request))
}

/** Returns a JSON response, which says so if its data may be outdated. */
export function markStale(shop: AppContext, body: object, found: Read, headers: HeaderList = {}): Response {
  const marked = found.stale ? { ...body, stale: true } : body
  return shop.responses.json(marked, 200, { ...headers, ...staleHeaders(found) })
}

/** Returns the response for one order, with its ETag, payment URL and stale marker. */
export function toOrderResponse(reader: Reader, found: OrderReadResult): Response {
  const { shop } = reader
  const { order } = found
  const body = serializeFor(reader, order)
  return markStale(shop, withHowToPay(shop, order, body), found, orderHeaders(shop, order))
}

/** Returns the response for a page of orders, with its stale marker. */
export function toOrderPageResponse(reader: Reader, page: OrderPage): Response {
  const items = page.items.map((order) => serializeFor(reader, order))
  return markStale(reader.shop, { items, next: page.next }, page)
}

/** The `data` of the `order.*` events. */
export const orderEvents: EventFormat = {
  subject: 'order',
  fields: { order: orderResponse.optional().describe('With its status at the time of the event') },
  serialize: ({ order }, currency) => ({ order: order && serializeOrder(order, currency) }),
}
