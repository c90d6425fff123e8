import type { z } from 'zod'
import type { CartItemView, CartView } from '../../../node/shop/carts/cart.ts'
import type { Measurement } from '../../../node/shop/catalog/unit-price.ts'
import { countReturned, getLedger, getQuote } from '../../../node/shop/orders/ledger.ts'
import type { OrderRecord, OrderReadResult, OrderPage } from '../../../node/shop/orders/order.ts'
import type { Quote, ShippingOption } from '../../../node/shop/quotes/quote.ts'
import { sum } from '../../../node/shop/quotes/rounding.ts'
import { allocateTaxes, type Credit, type TaxLine } from '../../../node/shop/quotes/totals.ts'
import type { Currency } from '../../../node/util/currencies.ts'
import type { VariantId } from '../../../node/util/ids.ts'
import { serializePricePerUnit } from '../../shop/catalog/unit-price.ts'
import { trackingUrl } from '../../shop/orders/carriers.ts'
import type { AppContext } from '../context.ts'
import { toVisibleAddress } from './audience.ts'
import { orderResponse, type cartResponse, type moneyResponse } from './response-schemas.ts'
import type { HeaderList } from './responses.ts'
import { formatRevision } from './versions.ts'

/** A cart's quote with its `hash`, shipping options and problems. */
export type CartQuote = ReturnType<AppContext['node']['quotes']['estimate']>

type Money = z.output<typeof moneyResponse>
type Read = { readonly stale: boolean }

/** Returns an amount in minor units as the API shows it. */
export function serializeMoney(amount: number, { code, digits }: Currency): Money {
  return { amount, currency: code, digits }
}

/**
 * Matches each price in a product's JSON. User input cannot match it: option values are strings, not objects, and
 * quotes inside strings are escaped.
 */
const pricePattern = /"(?:price|compareAtPrice)":\{"amount":\d+,"currency":"[A-Z]{3}"/g

/** Matches a variant up to its options, and captures its id. Only a variant has `options` that are an object. */
const variantPattern =
  /\{"id":("(?:[^"\\]|\\.)*"),"sku":(?:null|"(?:[^"\\]|\\.)*"),"title":"(?:[^"\\]|\\.)*"(?=,"options":\{)/g

/** Matches a variant's own price and captures its amount, or else matches a measurement and captures it. */
const measuredPattern = /"price":\{"amount":(\d+)|"unitPriceMeasurement":(\{[^}]*\})/g

/** Adds `pricePerUnit` after each measurement. A variant's price precedes its measurement. */
function addPricesPerUnit(json: string, currency: Currency): string {
  if (!json.includes('"unitPriceMeasurement":{')) return json
  let amount = 0
  return json.replace(measuredPattern, (match, price?: string, measurement?: string) => {
    if (measurement === undefined) {
      amount = Number(price)
      return match
    }
    const perUnit = serializePricePerUnit(amount, JSON.parse(measurement) as Measurement, currency)
    return `${match},"pricePerUnit":${JSON.stringify(perUnit)}`
  })
}

/** Returns whether a variant is sold out. Null stands for a shop in which none is. */
export type SoldOutTest = ((variant: VariantId) => boolean) | null

/** Returns this node's test for sold-out variants. */
export function getSoldOutTest({ stock }: AppContext['node']): SoldOutTest {
  return stock.availabilityIndex() === 0 ? null : (variant) => stock.isSoldOut(variant)
}

/**
 * Adds `digits` (the currency's decimal places) to each price in product JSON, and `available` and `pricePerUnit` to each variant.
 * Storing them would change the catalog's digest. A regex is used, because parsing the JSON would dominate the cost of a product list.
 */
export function serializeProduct(json: string, currency: Currency, isSoldOut: SoldOutTest): string {
  const marked =
    isSoldOut === null
      ? json.replaceAll(',"options":{', ',"available":true,"options":{')
      : json.replace(
          variantPattern,
          (start, id: string) => `${start},"available":${!isSoldOut(JSON.parse(id) as VariantId)}`,
        )
  return addPricesPerUnit(marked.replace(pricePattern, `$&,"digits":${currency.digits}`), currency)
}

/** Copies only the fields that the schema declares, so that internal fields do not leak. */
function pick({ shape }: z.ZodObject, record: { readonly [name: string]: unknown }): object {
  const body: { [name: string]: unknown } = {}
  for (const name in shape) if (record[name] !== undefined) body[name] = record[name]
  return body
}

function serializeTaxes(taxes: readonly TaxLine[], currency: Currency) {
  return taxes.map(({ rate, net, tax }) => ({
    rate,
    net: serializeMoney(net, currency),
    tax: serializeMoney(tax, currency),
  }))
}

/** Serializes a shipping method with its price. */
export function serializeShippingOption({ name, price, deliveryDays }: ShippingOption, currency: Currency) {
  return { name, price: serializeMoney(price, currency), deliveryDays }
}

/** Serializes a quote as `totalsFields`. */
function serializeTotals(quote: Quote, currency: Currency) {
  const { pricesIncludeTax, shippingMethod, taxes } = quote
  return {
    pricesIncludeTax,
    subtotal: serializeMoney(quote.subtotal, currency),
    discount: serializeMoney(quote.discount, currency),
    discountCode: quote.discountCode?.code ?? null,
    shipping: shippingMethod && serializeShippingOption(shippingMethod, currency),
    taxes: serializeTaxes(taxes, currency),
    tax: serializeMoney(sum(taxes.map(({ tax }) => tax)), currency),
    total: serializeMoney(quote.total, currency),
  }
}

/** Serializes a credit. */
export function serializeCredit({ lines, shipping, fee, taxes, total }: Credit, currency: Currency): object {
  return {
    lines: lines.map((line) => ({ ...line, amount: serializeMoney(line.amount, currency) })),
    shipping: shipping === null ? null : serializeMoney(shipping, currency),
    ...(fee === undefined ? {} : { fee: serializeMoney(fee, currency) }),
    taxes: serializeTaxes(taxes, currency),
    total: serializeMoney(total, currency),
  }
}

function serializeHistory({ history }: OrderRecord, currency: Currency): object[] {
  return history.map(({ amount, credit, wasPending: _wasPending, ...entry }) => ({
    ...entry,
    ...(amount === undefined ? {} : { amount: serializeMoney(amount, currency) }),
    ...(credit === undefined ? {} : { credit: serializeCredit(credit, currency) }),
  }))
}

/** Returns whether a cart item is for sale and not sold out. */
export function isAvailable({ node }: AppContext, { variant, forSale }: CartItemView): boolean {
  return forSale && !node.stock.isSoldOut(variant)
}

/** Serializes a cart's quote: the totals, and the `hash` that orders the cart at this total. */
export function serializeCartQuote(
  { quote, missingForFreeShipping: missing, hash }: CartQuote,
  currency: Currency,
) {
  const missingForFreeShipping = missing === null ? null : serializeMoney(missing, currency)
  return Object.assign(serializeTotals(quote, currency), { missingForFreeShipping, hash })
}

/** Serializes a cart for the API, with its estimated totals. */
export function serializeCart(shop: AppContext, cart: CartView): z.output<typeof cartResponse> {
  const currency = shop.node.catalog.currency()
  const items = cart.items.map((item) => {
    const { variant, sku, handle, title, image, quantity, forSale, previousPrice } = item
    const unitPrice = serializeMoney(item.unitPrice, currency)
    const lineTotal = serializeMoney(item.lineTotal, currency)
    const available = isAvailable(shop, item)
    const pricePerUnit = serializePricePerUnit(
      item.unitPrice,
      shop.node.quotes.measurement(variant),
      currency,
    )
    const line = {
      variant,
      sku,
      handle,
      title,
      image,
      quantity,
      unitPrice,
      pricePerUnit,
      lineTotal,
      forSale,
      available,
    }
    return previousPrice === undefined
      ? line
      : { ...line, previousPrice: serializeMoney(previousPrice, currency) }
  })
  const { user, complete, ordering, merged, catalogVersion } = cart
  const home = toVisibleAddress(shop, cart.home)
  const estimate = serializeCartQuote(shop.node.quotes.estimate(cart), currency)
  return { user, items, ...estimate, complete, ordering, merged, home, catalogVersion }
}

/** Serializes an order for staff and integrations. */
export function serializeOrder(order: OrderRecord, currency: Currency): object {
  const quote = getQuote(order)
  const [taxes, returned] = [allocateTaxes(quote).lines, countReturned(order)]
  const lines = order.lines.map((line, index) => ({
    variant: line.variant,
    sku: line.sku,
    title: line.title,
    quantity: line.quantity,
    unitPrice: serializeMoney(line.unitPrice, currency),
    lineTotal: serializeMoney(line.unitPrice * line.quantity, currency),
    discount: serializeMoney(quote.lines[index]!.discount, currency),
    taxRate: quote.lines[index]!.rate,
    tax: serializeMoney(taxes[index]!, currency),
    returned: returned[index],
  }))
  const url = trackingUrl(order.shipment ?? {})
  const shipment = url === null ? order.shipment : { ...order.shipment, url }
  const { paid, refunded, refunding, credited, balance } = getLedger(order)
  return pick(orderResponse, {
    ...order,
    lines,
    shipment,
    // A pending or refused order has no quote, and its total is the one that the shopper saw.
    ...serializeTotals({ ...quote, total: order.total }, currency),
    paid: serializeMoney(paid, currency),
    refunded: serializeMoney(refunded, currency),
    refunding: refunding === 0 ? undefined : serializeMoney(refunding, currency),
    credited: serializeMoney(credited, currency),
    balance: serializeMoney(balance, currency),
    history: serializeHistory(order, currency),
  })
}

/** Serializes an order for its shopper, without staff names, payment references, holds and the erasure flag. */
export function serializeOrderForShopper(
  { erasure: _erasure, holds: _holds, ...order }: OrderRecord,
  currency: Currency,
): object {
  const history = order.history.map(
    ({ name: _name, reference: _reference, restock: _restock, ...entry }) => entry,
  )
  return serializeOrder({ ...order, history }, currency)
}

/** Adds `paymentUrl` or `paymentInstructions` to a serialized order for which money is due. */
export function withHowToPay({ node, payments }: AppContext, order: OrderRecord, body: object): object {
  const way = payments.howToPay(order)
  if (way === null) return body
  if (way.url !== null) return { ...body, paymentUrl: way.url }
  const amount = serializeMoney(way.amount, node.catalog.currency())
  return { ...body, paymentInstructions: { amount, reference: way.reference, text: way.instructions } }
}

/** Returns the ETag header of an order, which is its revision. */
export function orderHeaders(shop: AppContext, order: OrderRecord): HeaderList {
  return { ETag: `"${formatRevision(shop, order)}"` }
}

/** Returns the Souk-Stale header if no quorum confirmed the read, otherwise no headers. */
export function staleHeaders({ stale }: Read): HeaderList {
  return stale ? { 'Souk-Stale': 'true' } : {}
}

function markStale(shop: AppContext, body: object, found: Read, headers: HeaderList = {}): Response {
  const marked = found.stale ? { ...body, stale: true } : body
  return shop.responses.json(marked, 200, { ...headers, ...staleHeaders(found) })
}

type OrderSerializer = typeof serializeOrder

/** Returns the response for one order, with its ETag, payment URL and stale marker. */
export function toOrderResponse(
  shop: AppContext,
  found: OrderReadResult,
  serialize: OrderSerializer,
): Response {
  const { order } = found
  const body = serialize(order, shop.node.catalog.currency())
  return markStale(shop, withHowToPay(shop, order, body), found, orderHeaders(shop, order))
}

/** Returns the response for a page of orders, with its stale marker. */
export function toOrderPageResponse(shop: AppContext, page: OrderPage, serialize: OrderSerializer): Response {
  const currency = shop.node.catalog.currency()
  const items = page.items.map((order) => serialize(order, currency))
  return markStale(shop, { items, next: page.next }, page)
}

/** Serializes the price changes for which an order or a cart change was refused. */
export function serializePriceChanges({ node }: AppContext, changes: OrderRecord['changes'] = []): object[] {
  const currency = node.catalog.currency()
  return changes.map((change) => ({
    variant: change.variant,
    sku: change.sku,
    old: serializeMoney(change.old, currency),
    new: change.new === null ? null : serializeMoney(change.new, currency),
  }))
}
