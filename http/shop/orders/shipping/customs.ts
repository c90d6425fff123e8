/** The items that a carrier's file declares to customs. */

import { sumBy } from 'es-toolkit/math'
import type { AppContext } from '#http/core/context.ts'
import type { Columns } from '#http/core/csv/report.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import { priceVariant } from '#node/shop/currency/prices.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import type { OrderRecord, OrderLine } from '#node/shop/orders/order.ts'
import { countUnshipped } from '#node/shop/orders/shipments/fulfillment.ts'
import { getHome } from '#node/shop/quotes/checkout-settings.ts'
import { parsePercent, scale, wholePercent } from '#node/shop/quotes/rounding.ts'
import { findTax } from '#node/shop/quotes/tax.ts'
import { allocateTaxes } from '#node/shop/quotes/totals.ts'
import { crossesCustoms } from '#node/shop/quotes/vat-area.ts'
import { getCurrentSku } from './ready.ts'

/** Returns whether an order's parcel crosses a customs border. An order without a country stays in the shop's. */
export function needsCustoms({ node }: AppContext, { contact = {} }: OrderRecord): boolean {
  const home = getHome(node.quotes.checkoutSettings)
  return crossesCustoms(
    home,
    contact.country === undefined ? { ...home, ...contact, country: home.country } : contact,
  )
}

/**
 * Returns what a unit of a free line would have cost in its order, without tax. `rate` is the line's tax rate.
 * A line without any stored price has that of today's catalog.
 */
function valueFreeUnit({ node }: AppContext, order: OrderRecord, line: OrderLine, rate: string): number {
  const { quote } = getCurrent(order)
  const variant = node.catalog.lines.getForLine(line.variant)?.variants[0]
  const listed = { price: line.catalogPrice ?? variant?.price.amount ?? 0, isGiftCard: false }
  const price = line.unitPrice || priceVariant(listed, { currency: order.conversion })
  if (!quote.pricesIncludeTax) return price
  // A price of the catalog still has the shop's own tax where the order's prices have lost it.
  const deducts =
    quote.isHomeTaxDeducted ??
    quote.isBuyerExempt ??
    findTax(node.quotes.taxRules(), order.contact ?? {}).rates.get(null)?.deductsHomeTax
  const hasHomeTax = rate === '0' && line.unitPrice === 0 && deducts && variant?.taxable !== false
  const included = hasHomeTax ? node.quotes.homeTaxRate(variant?.taxClass ?? null) : rate
  return scale(price, wholePercent, wholePercent + parsePercent(included), quote.amountStep)
}

/**
 * Returns the items of an order's next parcel. `value` is that of all their units, in the order's currency:
 * what the customer pays for them after discounts, without tax. Customs accept no value of 0, so a free item
 * has its price without tax.
 */
export function listCustomsItems(shop: AppContext, order: OrderRecord) {
  const { lines, quote } = getCurrent(order)
  const taxes = allocateTaxes(quote).lines
  const unshipped = countUnshipped(order)
  return lines.flatMap((line, index) => {
    const quantity = unshipped[line.line]!
    if (quantity === 0) return []
    const { amount, discount, rate } = quote.lines[index]!
    const paid = amount - discount - (quote.pricesIncludeTax ? taxes[index]! : 0)
    const value =
      Math.round((paid * quantity) / line.quantity) || valueFreeUnit(shop, order, line, rate) * quantity
    const { customsCode, originCountry, weightGrams } =
      shop.node.catalog.lines.getForLine(line.variant)?.variants[0] ?? {}
    const { digits } = order.conversion ?? shop.node.catalog.currency()
    const sku = getCurrentSku(shop, line)
    return {
      variant: line.variant,
      title: line.title,
      sku,
      quantity,
      value,
      digits,
      customsCode,
      originCountry,
      weightGrams,
    }
  })
}

/** An item of a parcel, as it is declared to customs. */
export type CustomsItem = ReturnType<typeof listCustomsItems>[number]

/** Returns the names of the data that customs need of an item, and that it lacks. */
export function listMissing(item: CustomsItem) {
  return (['customsCode', 'originCountry', 'weightGrams', 'value'] as const).filter((name) => !item[name])
}

/** Returns what the customer pays for an order's shipping, with surcharges and tax, and less what was credited. */
function formatPostage(order: OrderRecord, digits: number) {
  const { quote } = getCurrent(order)
  // Take the tax from the rate. The order's tax also falls with a credit that does not concern the shipping.
  const gross = sumBy(quote.shipping, ({ amount, rate }) =>
    quote.pricesIncludeTax
      ? amount
      : scale(amount, wholePercent + parsePercent(rate), wholePercent, quote.amountStep),
  )
  return { value: formatPrice(gross, digits) }
}

/**
 * Returns the number of the invoice that counts for an order, if it has one.
 * @throws `no-primary`
 */
export async function findInvoiceNumber(
  { node }: AppContext,
  order: OrderRecord,
): Promise<string | undefined> {
  const limit = (order.voidedDocuments ?? 0) + 1
  const { items } = await node.invoices.list({ order: order.id, oldest: true, limit })
  return items[limit - 1]?.number
}

function formatValue(item: CustomsItem | undefined, units = 1) {
  return item?.value ? { value: formatPrice(Math.round(item.value / units), item.digits) } : null
}

/** The columns of an item. They are empty for a parcel that needs no customs data. */
export const customsColumns: Columns<{
  readonly order: OrderRecord
  readonly item?: CustomsItem | undefined
  readonly invoice?: string | undefined
}> = {
  'Item description': ({ item }) => item?.title,
  'Item SKU': ({ item }) => item?.sku,
  'Item quantity': ({ item }) => item && { value: String(item.quantity) },
  'Item unit value': ({ item }) => formatValue(item, item?.quantity),
  'Item total value': ({ item }) => formatValue(item),
  'Item unit weight (kg)': ({ item }) =>
    item?.weightGrams ? { value: (item.weightGrams / 1_000).toFixed(3) } : null,
  // Write the code without the mark that protects a leading zero, because the carrier would declare the mark.
  'Customs code': ({ item }) => ({ code: item?.customsCode ?? '' }),
  'Country of origin': ({ item }) => item?.originCountry,
  'Shipping paid': ({ order, item }) => item && formatPostage(order, item.digits),
  'Invoice number': ({ invoice }) => (invoice === undefined ? null : { code: invoice }),
}
