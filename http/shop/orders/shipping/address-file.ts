/** The file of addresses from which a carrier's software prints labels. */

import { sumBy } from 'es-toolkit/math'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { formatHeader, formatRows, type Cell, type Columns, type DecimalMark } from '#http/core/csv/report.ts'
import { formatPages } from '#http/core/routes/responses.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderPage } from '#node/shop/orders/requests.ts'
import { getAmountToCollect } from '#node/shop/orders/shipments/cash-on-delivery.ts'
import { isFullyShipped, listUnshippedLines, needsDelivery } from '#node/shop/orders/shipments/fulfillment.ts'
import { conflict } from '#util/errors.ts'
import {
  customsColumns,
  findInvoiceNumber,
  listCustomsItems,
  needsCustoms,
  type CustomsItem,
} from './customs.ts'
import { splitStreet } from './house-number.ts'
import { isReadyToShip, readOrdersToShip, awaitsRelease } from './ready.ts'

/** Returns whether an order needs a label now. */
export function needsLabel(shop: AppContext, order: OrderRecord): boolean {
  return isReadyToShip(shop, order) && needsDelivery(order) && !isFullyShipped(order)
}

/**
 * Returns the CSV cell for a text that a carrier prints on a label. The CSV writer normally adds a protective
 * mark to a value that a spreadsheet would misread, such as the postal code `01067`. This cell omits the
 * mark, because the carrier would print it. Text that starts with a symbol, and so could be a formula, still
 * gets the mark.
 */
function toPrinted(text: string | undefined): Cell {
  return text !== undefined && /^[\p{L}\d(]/u.test(text) ? { code: text } : text
}

function listLines({ contact }: OrderRecord): string[] {
  return (contact?.address ?? '').split('\n').map((text) => text.trim())
}

/** Returns whether the file leaves an order's house number empty, because it is missing or uncertain. */
export function lacksHouseNumber(order: OrderRecord): boolean {
  return splitStreet(listLines(order), order.contact?.country) === null
}

function toRow({ node }: AppContext, order: OrderRecord) {
  const { contact = {} } = order
  const [line = '', ...more] = listLines(order)
  const lines = listUnshippedLines(order)
  const grams = sumBy(lines, ({ variant, quantity }) => (node.quotes.weightGrams(variant) ?? NaN) * quantity)
  const collect = getAmountToCollect(order)
  const toCollect =
    collect === 0 ? null : { value: formatPrice(collect, node.currency.resolve(order.currency).digits) }
  return {
    order,
    contact,
    line,
    more,
    lines,
    grams,
    toCollect,
    classes: node.shippingClasses.listNames(lines),
    method: order.quote?.shippingMethod,
    parts: splitStreet([line, ...more], contact.country),
  }
}

type Row = ReturnType<typeof toRow> & {
  readonly item?: CustomsItem | undefined
  readonly invoice?: string | undefined
}

const columns: Columns<Row> = {
  Reference: ({ order }) => order.number,
  Name: ({ contact }) => toPrinted(contact.name),
  Company: ({ contact }) => (contact.billingAddress === undefined ? toPrinted(contact.company) : null),
  'Address 1': ({ line }) => toPrinted(line),
  'Address 2': ({ more }) => toPrinted(more.join(', ')),
  Street: ({ parts, line }) => toPrinted(parts?.street ?? line),
  'House number': ({ parts }) => toPrinted(parts?.number),
  'Postal code': ({ contact }) => toPrinted(contact.postalCode),
  City: ({ contact }) => toPrinted(contact.city),
  Region: ({ contact }) => toPrinted(contact.region),
  Country: ({ contact }) => contact.country,
  Email: ({ contact }) => contact.email,
  Phone: ({ contact }) => toPrinted(contact.phone?.replace(/^\+/, '00')),
  'Shipping method': ({ method }) => method?.name,
  Units: ({ lines }) => ({ value: String(sumBy(lines, (line) => line.quantity)) }),
  // Leave the weight empty if any item's weight is unknown. A partial sum would make the merchant buy too
  // little postage.
  'Weight (kg)': ({ grams }) => (Number.isNaN(grams) ? null : { value: (grams / 1_000).toFixed(3) }),
  'Cash on delivery': ({ toCollect }) => toCollect,
  Currency: ({ order }) => order.currency,
  'House number addition': ({ parts }) => toPrinted(parts?.addition),
  Warning: ({ parts, grams, item }) =>
    [
      parts === null && 'Check the house number',
      Number.isNaN(grams) && 'Enter the weight',
      item && !(item.value && item.customsCode && item.originCountry) && 'Complete the customs data',
    ]
      .filter((part) => typeof part === 'string')
      .join('. '),
  // An extension's `code` names either a service or a pickup point. Each gets a column, because a carrier's
  // software sends a parcel to a pickup point whenever that field is filled in.
  'Service code': ({ method }) => (method?.isPickupPoint ? null : toPrinted(method?.code)),
  'Pickup point ID': ({ method }) => (method?.isPickupPoint ? toPrinted(method.code) : null),
}

/** Only a shop with shipping classes gets this column. It is the last, because programs may count columns. */
const classColumns: Columns<Row> = {
  'Shipping classes': ({ classes }) => classes.join(', '),
}

/**
 * Streams a CSV file with a row for each order that needs a shipping label, and marks those orders as being
 * packed. It covers the `selected` orders or, by default, all orders to ship. With `customs`, a parcel that
 * crosses a customs border has a row for each item.
 * @throws `no-primary`, `conflict` if a selected order has changed meanwhile
 */
export async function exportAddresses(
  { shop, context }: AppRequest,
  { decimalMark, customs }: { readonly decimalMark: DecimalMark; readonly customs?: boolean | undefined },
  selected?: OrderRecord[],
): Promise<Response> {
  const invoices = new Map<string, string | undefined>()
  const pack = async ({ items, next }: Pick<OrderPage, 'items' | 'next'>) => {
    const ready = items.filter(
      (order) => needsLabel(shop, order) && (selected !== undefined || !awaitsRelease(shop, order)),
    )
    for (const order of ready)
      if (customs && needsCustoms(shop, order)) invoices.set(order.id, await findInvoiceNumber(shop, order))
    return { items: await shop.node.orders.pack(ready), next }
  }
  const first = await pack(
    selected === undefined ? await readOrdersToShip(shop) : { items: selected, next: null },
  )
  if (first.items.length < (selected?.length ?? 0))
    throw conflict('an order has changed meanwhile; select the orders again')
  const hasClasses = shop.node.shippingClasses.all.classes.length > 0
  const shown: Columns<Row> = { ...columns, ...(customs && customsColumns), ...(hasClasses && classColumns) }
  const format = (order: OrderRecord): string => {
    const row = toRow(shop, order)
    const items = customs && needsCustoms(shop, order) ? listCustomsItems(shop, order) : [undefined]
    return formatRows(
      shown,
      items.map((item) => ({ ...row, item, invoice: invoices.get(order.id) })),
      decimalMark,
    )
  }
  const read = async (cursor: string) => await pack(await readOrdersToShip(shop, cursor))
  return shop.responses.file(
    context,
    'addresses',
    'csv',
    formatPages(first, read, ({ number }) => number!, format, formatHeader(shown, decimalMark)),
  )
}
