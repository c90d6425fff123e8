/**
 * The data for snippets, and GA4's e-commerce events. Amounts are decimal numbers. None of it is personal.
 */

import { html } from 'hono/html'
import type { CartItemView } from '../../../node/shop/carts/cart.ts'
import { fullTitle } from '../../../node/shop/catalog/product.ts'
import { getQuote } from '../../../node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import { sum } from '../../../node/shop/quotes/rounding.ts'
import type { SharedContext } from '../../core/context.ts'
import { formatPrice } from '../../core/ui/i18n/price.ts'
import type { View } from '../../core/ui/layouts/layout.ts'
import { additionNotices } from '../carts/slots.ts'
import { toShownItems } from '../catalog/shown-prices.ts'
import { productViews, type ShownProduct } from '../catalog/slots.ts'
import { listEnabled } from './actions.ts'

type Line = Pick<CartItemView, 'variant' | 'sku' | 'title' | 'unitPrice' | 'quantity'>
type SnippetData = NonNullable<View['snippetData']>

function toDecimal({ node }: SharedContext, amount: number): number {
  return Number(formatPrice(amount, node.catalog.currency().digits))
}

function toItem(shop: SharedContext, { variant, sku, title, unitPrice, quantity }: Line) {
  return { item_id: sku ?? variant, item_name: title, price: toDecimal(shop, unitPrice), quantity }
}

function describeLine(shop: SharedContext, line: Line) {
  const value = toDecimal(shop, line.unitPrice * line.quantity)
  return { currency: shop.node.catalog.currency().code, value, items: [toItem(shop, line)] }
}

/** Returns what the snippets of a product's page get: `souk.product`, and the event `view_item`. */
function describeProduct(shop: SharedContext, { product, variant }: ShownProduct): SnippetData {
  const { handle, title, vendor } = product
  const { id, sku, price } = variant
  const line = {
    variant: id,
    sku,
    title: fullTitle({ title, variantTitle: variant.title }),
    unitPrice: price.amount,
    quantity: 1,
  }
  const params = describeLine(shop, line)
  const { value, currency } = params
  return {
    product: { handle, title, vendor, variant: id, sku, price: value, currency },
    event: { name: 'view_item', params },
  }
}

/** Gives the product page the data for its snippets. */
export const productSnippetData = productViews.fill({
  extend: (shop, view, shown) => ({ ...view, snippetData: describeProduct(shop, shown) }),
})

/** The element from which the page takes the event `add_to_cart`, in a shop with snippets. */
export const additionMark = additionNotices.fill({
  render(shop, { cart, item, quantity }) {
    if (item === undefined || listEnabled(shop).length === 0) return ''
    const shown = toShownItems(shop.node, cart)[cart.items.indexOf(item)]!
    const params = JSON.stringify(describeLine(shop, { ...shown, quantity }))
    return html`<span hidden data-add-to-cart="${params}"></span>`
  },
})

/** Returns what the snippets of the confirmation get: `souk.order`, and the event `purchase`. */
export function describePurchase(shop: SharedContext, order: OrderRecord): SnippetData {
  const { number, currency } = order
  const quote = getQuote(order)
  const total = toDecimal(shop, order.total)
  const tax = toDecimal(shop, sum(quote.taxes.map((line) => line.tax)))
  const shipping = toDecimal(shop, sum(quote.shipping.map(({ amount }) => amount)))
  const items = order.lines.map((line) => toItem(shop, line))
  const params = { transaction_id: number, currency, value: total, tax, shipping, items }
  return { order: { number, total, tax, shipping, currency }, event: { name: 'purchase', params } }
}
