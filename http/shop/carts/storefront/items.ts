import { html } from 'hono/html'
import type { CartItemView, CartView } from '../../../../node/shop/carts/cart.ts'
import type { AppContext } from '../../../core/context.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { unitPriceNote } from '../../catalog/storefront/price-notes.ts'
import type { VariantSelector } from '../actions.ts'
import { isAvailable } from '../serializers.ts'

/** Returns the cart item that a form has named. */
export function findItem({ items }: CartView, selector: VariantSelector): CartItemView | undefined {
  if ('variant' in selector) return items.find(({ variant }) => variant === selector.variant)
  const named = items.filter(({ sku }) => sku === selector.sku)
  return named.find(({ forSale }) => forSale) ?? named[0]
}

/** Returns an item's title, or a placeholder if its variant was deleted so long ago that the title is lost. */
export function itemTitle(i18n: I18n, item: { readonly title: string } | undefined): string {
  return item?.title || i18n.t('cart.unknownItem')
}

/** Renders an item's unit price, if it has one. */
export function itemUnitPrice({ i18n, node }: AppContext, item: CartItemView, currency: string): Html | '' {
  return unitPriceNote(i18n, { amount: item.unitPrice, currency }, node.quotes.measurement(item.variant))
}

/** Renders the remark on an item that is unavailable, or whose price has changed. */
export function itemRemark(shop: AppContext, item: CartItemView, currency: string): Html | '' {
  const { i18n } = shop
  const remark = (text: string): Html => html`<small class="remark">${text}</small>`
  if (!isAvailable(shop, item)) return remark(i18n.t(item.forSale ? 'cart.soldOut' : 'cart.gone'))
  if (item.previousPrice === undefined) return ''
  return remark(i18n.t('cart.priceWas', { price: i18n.money(item.previousPrice, currency) }))
}
