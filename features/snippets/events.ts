/**
 * Builds the data that snippets can read, and the e-commerce events of Google Analytics 4. Amounts are
 * decimal numbers, and amounts in events exclude tax. None of the data is personal.
 */

import { sum, sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import type { SharedContext } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import type { View } from '#http/core/ui/layouts/layout.ts'
import { additionNotices } from '#http/shop/carts/slots.ts'
import { addsTax } from '#http/shop/catalog/shown-prices.ts'
import { productViews, type ShownProduct } from '#http/shop/catalog/slots.ts'
import { toFeedId } from '#http/shop/catalog/storefront/structured-data.ts'
import type { CartItemView } from '#node/shop/carts/cart.ts'
import { fullTitle } from '#node/shop/catalog/product.ts'
import { getCurrent } from '#node/shop/orders/ledger/current.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { parsePercent, scale, wholePercent } from '#node/shop/quotes/rounding.ts'
import { allocateTaxes, sumTax } from '#node/shop/quotes/totals.ts'
import { listEnabled } from './actions.ts'

type Line = Pick<CartItemView, 'variant' | 'title' | 'quantity'>
type SnippetData = NonNullable<View['snippetData']>

function toDecimal(shop: SharedContext, amount: number): number {
  return Number(formatPrice(amount, getCurrency(shop).digits))
}

function withoutTax(gross: number, rate: string): number {
  return scale(gross, wholePercent, wholePercent + parsePercent(rate))
}

/**
 * Returns the amount per unit, as a decimal number. It has up to six decimals, so that multiplying it by the
 * quantity gives the original amount.
 */
function toUnitAmount(shop: SharedContext, amount: number, quantity: number): number {
  return Number((toDecimal(shop, amount) / quantity).toFixed(6))
}

/**
 * Converts a line to an analytics item. `net` is the whole line's amount without tax. The item's id is the
 * same as in the product feed.
 */
function toItem(shop: SharedContext, { variant, title, quantity }: Line, net: number) {
  return { item_id: toFeedId(variant), item_name: title, price: toUnitAmount(shop, net, quantity), quantity }
}

function describeLine(shop: SharedContext, line: Line, net: number) {
  const currency = getCurrency(shop).code
  return { currency, value: toDecimal(shop, net), items: [toItem(shop, line, net)] }
}

/** Returns what the snippets of a product's page get: `souk.product`, and the event `view_item`. */
function describeProduct(shop: SharedContext, { product, variant }: ShownProduct): SnippetData {
  const { handle, title, vendor } = product
  const { id, sku, price, taxable, taxClass } = variant
  const { node } = shop
  const hasTax = taxable && (node.quotes.checkoutSettings.pricesIncludeTax || addsTax(node))
  const net = hasTax ? withoutTax(price.amount, node.quotes.homeTaxRate(taxClass)) : price.amount
  const line = { variant: id, title: fullTitle({ title, variantTitle: variant.title }), quantity: 1 }
  const params = describeLine(shop, line, net)
  const shown = { price: toDecimal(shop, price.amount), currency: params.currency }
  return {
    product: { handle, title, vendor, variant: id, sku, ...shown },
    event: { name: 'view_item', params },
  }
}

/** Gives the product page the data for its snippets. */
export const productSnippetData = productViews.fill({
  extend: (shop, view, shown) => ({ ...view, snippetData: describeProduct(shop, shown) }),
})

/**
 * Adds a hidden element to the "added to cart" notice if the shop has snippets. `browser/page.js` reads it
 * and emits the event `add_to_cart`.
 */
export const additionMark = additionNotices.fill({
  render(shop, { cart, item, quantity }) {
    if (item === undefined || listEnabled(shop).length === 0) return ''
    const { quotes } = shop.node
    const rate = quotes.listHomeTaxRates({ ...cart, items: [item] })[0]!
    const amount = item.unitPrice * quantity
    const net = quotes.checkoutSettings.pricesIncludeTax ? withoutTax(amount, rate) : amount
    const params = JSON.stringify(describeLine(shop, { ...item, quantity }, net))
    return html`<span hidden data-add-to-cart="${params}"></span>`
  },
})

/** Returns what the snippets of the confirmation get: `souk.order`, and the event `purchase`. */
export function describePurchase(visited: SharedContext, order: OrderRecord): SnippetData {
  const { number, currency } = order
  const shop = { ...visited, currencyCode: currency }
  const { lines, quote } = getCurrent(order)
  const total = toDecimal(shop, quote.total)
  const tax = toDecimal(shop, sumTax(quote.taxes))
  const shipping = sumBy(quote.shipping, ({ amount }) => amount)
  const included = quote.pricesIncludeTax ? allocateTaxes(quote) : null
  const nets = quote.lines.map(({ amount, discount }, at) => amount - discount - (included?.lines[at] ?? 0))
  const items = lines.map((line, at) => {
    const { discount, rate } = quote.lines[at]!
    const netDiscount = included === null ? discount : withoutTax(discount, rate)
    const reduction = discount > 0 && { discount: toUnitAmount(shop, netDiscount, line.quantity) }
    return { ...toItem(shop, line, nets[at]!), ...reduction }
  })
  const params = {
    transaction_id: number,
    currency,
    value: toDecimal(shop, sum(nets)),
    tax,
    shipping: toDecimal(shop, shipping - (included?.shipping ?? 0)),
    ...(quote.discountCode && { coupon: quote.discountCode.code }),
    items,
  }
  return {
    order: { number, total, tax, shipping: toDecimal(shop, shipping), currency },
    event: { name: 'purchase', params },
  }
}
