/** Names the items that keep a cart from a shipping method. */

import type { AppContext } from '#http/core/context.ts'
import { countryName } from '#http/shop/addresses/countries.ts'
import { translateItemTitle } from '#http/shop/catalog/titles.ts'
import type { CartQuote } from '#http/shop/quotes/serializers.ts'
import type { CartItemView } from '#node/shop/carts/cart.ts'

/** How many items a message names before it counts the rest. */
const namedMax = 5

/** Returns the items of a quote's blockage, each variant once. */
export function listBlockedItems({ blockage, items }: CartQuote): CartItemView[] {
  const blocked = (blockage?.lines ?? []).flatMap((line) => items[line] ?? [])
  return [...new Map(blocked.map((item) => [item.variant, item])).values()]
}

/** Tells the shopper which items can't go to `country`, and what to do. It is empty without a blockage. */
export function describeBlockage(shop: AppContext, quoted: CartQuote, country: string | undefined): string {
  const { i18n, node } = shop
  const { blockage, quote, shippingOptions } = quoted
  if (blockage === undefined) return ''
  const titles = listBlockedItems(quoted).map((item) => translateItemTitle(shop, item))
  const values = {
    items: [...titles.slice(0, namedMax), ...(titles.length > namedMax ? ['…'] : [])].join(', '),
    country: countryName(i18n, country ?? node.quotes.checkoutSettings.country ?? ''),
    name: i18n.translate(quote.shippingMethod?.name ?? '', 'shipping'),
  }
  if (quote.shippingMethod !== null) return i18n.t('shipping.blocked.method', values)
  if (blockage.reason === 'stock' && shippingOptions.length > 0)
    return i18n.t('shipping.stock.pickup', values)
  // A single item has no method only if its store's rate does not cover the address.
  const isMixed = new Set(quoted.items.map(({ variant }) => variant)).size > 1
  if (blockage.reason === 'stock' && isMixed) return i18n.t('shipping.stock.separately', values)
  const problem = i18n.t(
    blockage.isSeparable ? 'shipping.blocked.together' : 'shipping.blocked.country',
    values,
  )
  return shippingOptions.length === 0 ? problem : `${problem} ${i18n.t('shipping.blocked.pickup')}`
}
