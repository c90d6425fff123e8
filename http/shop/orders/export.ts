import type { z } from '@hono/zod-openapi'
import { memoize } from 'es-toolkit/function'
import { sumBy } from 'es-toolkit/math'
import type { Contact } from '#crdt/order-details.ts'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { formatHeader, formatRows, type Cell, type Columns } from '#http/core/csv/report.ts'
import { staleHeaders } from '#http/core/routes/response-schemas.ts'
import { formatPages } from '#http/core/routes/responses.ts'
import { toLocalTimestamp } from '#http/core/ui/i18n/days.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import { findTender } from '#http/shop/carts/gift-cards.ts'
import { toBookTaxes } from '#node/shop/invoices/books.ts'
import { getRemainder, getEditedTotal, listStoredCredits } from '#node/shop/orders/ledger/credits.ts'
import { getCurrent, type CurrentItems, deductCredits } from '#node/shop/orders/ledger/current.ts'
import { findLatest, getLatest } from '#node/shop/orders/ledger/events.ts'
import { listCardTransfers, sumCardPayments, sumCards } from '#node/shop/orders/ledger/gift-cards.ts'
import { getCashLedger } from '#node/shop/orders/ledger/ledger.ts'
import { countReturned } from '#node/shop/orders/ledger/places.ts'
import { listTransfers } from '#node/shop/orders/ledger/references.ts'
import { findLastMethod } from '#node/shop/orders/ledger/tenders.ts'
import { getStaffMetadata } from '#node/shop/orders/metadata.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderPage } from '#node/shop/orders/requests.ts'
import {
  countShipped,
  findShippedAt,
  listShipments,
  listTrackingNumbers,
} from '#node/shop/orders/shipments/shipments.ts'
import { restate } from '#node/shop/quotes/credits.ts'
import { allocateTaxes, getAdjustment, sumGross, sumTax, type TaxLine } from '#node/shop/quotes/totals.ts'
import type { Currency } from '#util/currencies.ts'
import { SoukError } from '#util/errors.ts'
import type { Address } from '#util/postal-address.ts'
import { toOrderQuery } from './filters.ts'
import { type orderExportQuery } from './schemas.ts'
import { serializeOrder } from './serializers.ts'

/** One CSV row of the order export. `line` is undefined for an order without lines. */
type Row = {
  readonly order: OrderRecord
  readonly contact: Contact
  readonly billing: Address
  readonly total: number
  readonly line: CurrentItems['lines'][number] | undefined
  readonly index: number
  /** Null for an order that was never placed. */
  readonly accounts: Accounts | null
  readonly price: (amount: number) => Cell
  readonly time: (iso: string | undefined) => Cell
}
type Accounts = ReturnType<typeof computeAccounts>

/**
 * Computes the amounts and quantities for an order's CSV rows. The items in the second argument may already
 * have some credits (returns and other reductions) subtracted. That amount is reported as `deducted`. It is
 * left out of `credited`, and its units out of `returned`, so that nothing is counted twice.
 */
function computeAccounts(order: OrderRecord, { lines, quote, total }: CurrentItems) {
  const ledger = getCashLedger(order)
  const returned = countReturned(order)
  const shipped = countShipped(order)
  return {
    ...ledger,
    quote,
    taxes: allocateTaxes(quote),
    credited: ledger.credited - order.total + total,
    creditedTax: sumTax(quote.taxes) - sumTax(getRemainder(order).taxes),
    deducted: getEditedTotal(order) - total,
    returned: lines.map(({ line, quantity }) => returned[line]! - order.lines[line]!.quantity + quantity),
    shipped: lines.map(({ line }) => shipped[line]),
  }
}

function amountColumn(read: (accounts: Accounts) => number) {
  return ({ accounts, price }: Row) => accounts && price(read(accounts))
}

function lineColumn(read: (accounts: Accounts, row: Row) => Cell) {
  return (row: Row) => row.line && row.accounts && read(row.accounts, row)
}

/**
 * Returns an order's payments, or else its refunds and chargebacks. It skips those that staff have voided.
 */
function findSteps(order: OrderRecord, step: 'paid' | 'refunded') {
  return listTransfers(order).filter(({ kind }) => (kind === 'paid') === (step === 'paid'))
}

/** Returns the comma-separated references, such as payment ids, of an order's payments or refunds. */
function joinReferences(order: OrderRecord, step: 'paid' | 'refunded'): string {
  return findSteps(order, step)
    .flatMap((step) => step.reference ?? [])
    .join(', ')
}

/**
 * One row per order line, repeating the order's fields, so that a spreadsheet can filter and sum the rows.
 * Accounting programs import this file, so its columns don't change.
 */
const orderedColumns: Columns<Row> = {
  Number: ({ order }) => order.number,
  Id: ({ order }) => order.id,
  User: ({ order }) => order.user,
  Status: ({ order }) => order.status,
  Reason: ({ order }) => order.reason,
  'Created at': ({ order, time }) => time(order.createdAt),
  'Placed at': ({ order, time }) => time(order.placedAt),
  'Changed at': ({ order, time }) => time(getLatest(order).at),
  Currency: ({ order }) => order.currency,
  Total: ({ total, price }) => price(total),
  'Line SKU': ({ line }) => line?.sku,
  'Line title': ({ line }) => line?.title,
  'Line quantity': ({ line }) => line && { value: String(line.quantity) },
  'Line price': ({ line, price }) => line && price(line.unitPrice),
  'Line total': ({ line, price }) => line && price(line.unitPrice * line.quantity),
  'Contact name': ({ contact }) => contact.name,
  'Contact e-mail': ({ contact }) => contact.email,
  'Contact address': ({ contact }) => contact.address,
  'Contact postal code': ({ contact }) => contact.postalCode,
  'Contact city': ({ contact }) => contact.city,
  'Contact region': ({ contact }) => contact.region,
  'Contact country': ({ contact }) => contact.country,
  'Contact phone': ({ contact }) => contact.phone,
  Note: ({ order }) => order.note,
  Carrier: ({ order }) =>
    [...new Set(listShipments(order).flatMap(({ carrier }) => carrier ?? []))].join(', '),
  'Tracking number': ({ order }) => listShipments(order).flatMap(listTrackingNumbers).join(', '),
  Payment: ({ order }) => order.payment,
  'Paid at': ({ order, time }) => time(findSteps(order, 'paid')[0]?.at),
  'Payment reference': ({ order }) => joinReferences(order, 'paid'),
  'Refunded at': ({ order, time }) => time(findSteps(order, 'refunded')[0]?.at),
  'Refund reference': ({ order }) => joinReferences(order, 'refunded'),
  'Prices include tax': ({ accounts }) => accounts && { code: String(accounts.quote.pricesIncludeTax) },
  Subtotal: amountColumn(({ quote }) => quote.subtotal),
  'Discount code': ({ order }) => (order.quote?.discountCode ?? order.quote?.inheritedCode)?.code,
  Discount: amountColumn(({ quote }) => quote.discount),
  'Shipping method': ({ order }) => order.quote?.shippingMethod?.name,
  Shipping: amountColumn(({ quote }) => sumBy(quote.shipping, ({ amount }) => amount)),
  'Shipping tax': amountColumn(({ taxes }) => taxes.shipping),
  Tax: amountColumn(({ quote }) => sumTax(quote.taxes)),
  Credited: amountColumn(({ credited }) => credited),
  'Credited tax': amountColumn(({ creditedTax }) => creditedTax),
  Paid: amountColumn(({ paid }) => paid),
  Refunded: amountColumn(({ refunded }) => refunded),
  'Amount due': amountColumn(({ balance }) => Math.max(0, balance)),
  'Refund due': amountColumn(({ balance }) => Math.max(0, -balance)),
  'Line number': ({ index }) => ({ value: String(index + 1) }),
  'Line discount': lineColumn(({ quote }, { index, price }) => price(quote.lines[index]!.discount)),
  'Line tax rate': lineColumn(({ quote }, { index }) => ({ value: quote.lines[index]!.rate })),
  'Line tax': lineColumn(({ taxes }, { index, price }) => price(taxes.lines[index]!)),
  'Line returned': lineColumn(({ returned }, { index }) => ({ value: String(returned[index]) })),
  'Payment method': ({ order }) => findLastMethod(order),
  Holds: ({ order }) => order.holds?.join(', '),
  Company: ({ contact }) => contact.company,
  'VAT ID': ({ contact }) => contact.vatId,
  'Billing name': ({ billing }) => billing.name,
  'Billing address': ({ billing }) => billing.address,
  'Billing postal code': ({ billing }) => billing.postalCode,
  'Billing city': ({ billing }) => billing.city,
  'Billing region': ({ billing }) => billing.region,
  'Billing country': ({ billing }) => billing.country,
  'Line requires shipping': ({ line }) => line && { code: String(line.requiresShipping ?? true) },
  'Line backordered': ({ line }) => line && { value: String(line.backordered ?? 0) },
  'Line metadata': ({ line }) => JSON.stringify(line?.metadata),
  // Write the order's metadata only in its first row. Repeating it for each line would make the file very
  // large for an order with many lines and much metadata.
  Metadata: ({ order, index }) => (index === 0 ? JSON.stringify(getStaffMetadata(order)) : undefined),
  'Line shipped': lineColumn(({ shipped }, { index }) => ({ value: String(shipped[index]) })),
  'Shipped at': ({ order, time }) => time(findShippedAt(order) ?? undefined),
  'Exchange for': ({ order }) => order.exchangeFor?.number,
  'Exchange offset': amountColumn(({ offset }) => offset),
}

const currentColumns: Columns<Row> = {
  ...orderedColumns,
  Adjustment: amountColumn(({ quote }) => getAdjustment(quote)),
  Deducted: amountColumn(({ deducted }) => deducted),
}

/** These columns come last in both kinds of file, so that every earlier column keeps its position. */
const promotionColumns: Columns<Row> = {
  Promotions: ({ order }) => order.quote?.promotions?.map(({ code }) => code).join(', '),
  'Line promotion': lineColumn(({ quote }, { index }) => quote.lines[index]!.promotion),
}

/** The gift cards' parts of `Paid` and `Refunded`. Only a shop that has issued a card has these columns. */
const cardColumns: Columns<Row> = {
  'Paid by gift card': ({ order, accounts, price }) => accounts && price(sumCardPayments(order)),
  'Refunded to gift card': ({ order, accounts, price }) =>
    accounts && price(sumCards({ giftCards: listCardTransfers(order, 'refunded') })),
}

/**
 * Returns whether an order may be in a further currency. Only then do exports have the columns of the books, so
 * that the files of a shop with one currency stay the same.
 */
export function hasForeignOrders({ currency }: AppContext['node']): boolean {
  return currency.listFurther().some(({ isUsed }) => isUsed)
}

/** Returns the columns in the shop's currency, at each order's book rate. */
function listBookColumns({ code, digits }: Currency): Columns<Row> {
  const column =
    (add: (taxes: readonly TaxLine[]) => number, isCredited = false) =>
    ({ order, accounts }: Row): Cell => {
      const book = (taxes: readonly TaxLine[]): number => add(toBookTaxes(taxes, order.conversion))
      const amount =
        accounts && book(accounts.quote.taxes) - (isCredited ? book(getRemainder(order).taxes) : 0)
      return amount === null ? null : { value: formatPrice(amount, digits) }
    }
  return {
    'Book currency': () => code,
    'Book rate': ({ order, accounts }) => accounts && { value: order.conversion?.bookRate ?? '1' },
    'Book total': column(sumGross),
    'Book tax': column(sumTax),
    'Book credited': column(sumGross, true),
    'Book credited tax': column(sumTax, true),
  }
}

/**
 * Returns an order's items as they were when it was placed or last edited. Credits that belong to no item are
 * not subtracted here, because the `Credited` column reports them.
 */
function getEditedItems(order: OrderRecord): CurrentItems {
  const revision = (findLatest(order, 'edited', 'repriced')?.index ?? -1) + 1
  const items = deductCredits(order, listStoredCredits(order, revision))
  if (getAdjustment(items.quote) === 0) return items
  const quote = { ...items.quote, ...restate(items.quote, items.quote) }
  return { ...items, quote, total: quote.total }
}

function toRows(order: OrderRecord, { digits }: Currency, timeZone: string, isCurrent: boolean): Row[] {
  const price = (amount: number): Cell => ({ value: formatPrice(amount, digits) })
  const items = isCurrent ? getCurrent(order) : getEditedItems(order)
  const lines = items.lines.length === 0 ? [undefined] : items.lines
  // Each row repeats the order's times, and converting those is the dearest part of a row.
  const time = memoize((iso: string | undefined): Cell => iso && { code: toLocalTimestamp(iso, timeZone) })
  const accounts = order.number === null ? null : computeAccounts(order, items)
  const { contact = {} } = order
  const billing = contact.billingAddress ?? {}
  return lines.map((line, index) => ({
    order,
    contact,
    billing,
    total: items.total,
    line,
    index,
    accounts,
    price,
    time,
  }))
}

/**
 * How many orders the export reads at a time. Validating a page of orders blocks the event loop: with 200
 * orders, that took over 100 ms in a newly started process.
 */
const ordersPerPage = 100

/**
 * Streams the matching orders as CSV or JSON Lines. If the first page was read without a quorum, the response
 * headers mark the file as stale. If only a later page is stale, the download is aborted.
 *
 * The first page is read before streaming starts, so that a failure to read it can be sent as an error
 * response.
 */
export async function exportOrders(
  { shop, context }: AppRequest,
  { format, decimalMark, items, ...query }: z.output<typeof orderExportQuery>,
): Promise<Response> {
  const filter = toOrderQuery(shop, { ...query, limit: ordersPerPage })
  const first = await shop.node.orders.list(filter)
  const columns: Columns<Row> = {
    ...(items === 'current' ? currentColumns : orderedColumns),
    ...promotionColumns,
    Language: ({ order }) => order.locale ?? shop.branding.brand.locale,
    ...(hasForeignOrders(shop.node) && listBookColumns(shop.node.catalog.currency())),
    ...(findTender(shop) && cardColumns),
  }
  const toText = (order: OrderRecord): string => {
    const currency = shop.node.currency.resolve(order.currency)
    return format === 'csv'
      ? formatRows(columns, toRows(order, currency, shop.i18n.timeZone, items === 'current'), decimalMark)
      : `${JSON.stringify(serializeOrder(order, currency))}\n`
  }
  const read = async (cursor: string): Promise<OrderPage> => {
    const page = await shop.node.orders.list({ ...filter, cursor })
    // Abort the download if a later page is stale, because the headers that would mark it so are already
    // sent.
    if (page.stale && !first.stale)
      throw new SoukError('no-primary', 'the cluster lost its quorum during the export; download it again')
    return page
  }
  const header = format === 'csv' ? formatHeader(columns, decimalMark) : ''
  const texts = formatPages(first, read, ({ number, id }) => number ?? id, toText, header)
  return shop.responses.file(context, 'orders', format, texts, staleHeaders(first))
}
