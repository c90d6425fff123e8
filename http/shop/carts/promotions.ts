/** The promotions of a cart's quote, as its shopper sees them. */

import type { AppContext } from '#http/core/context.ts'
import { translateItemTitle } from '#http/shop/catalog/titles.ts'
import type { CartQuote } from '#http/shop/quotes/serializers.ts'

/** Returns a quote whose promotions have their titles in the shopper's language. */
export function translatePromotions({ i18n }: AppContext, quoted: CartQuote): CartQuote {
  const promotions = quoted.quote.promotions?.map((one) => ({
    ...one,
    title: i18n.translate(one.title, 'promotion'),
  }))
  return promotions === undefined ? quoted : { ...quoted, quote: { ...quoted.quote, promotions } }
}

/** Returns the gifts that an order of the cart would get. `promotion` is the title of each gift's promotion. */
export function listGifts(shop: AppContext, { quote: { promotions = [] } }: CartQuote) {
  const { catalog } = shop.node
  return promotions.flatMap(({ variant, title: promotion }) => {
    if (variant === undefined) return []
    const { sku, title } = catalog.variantLabel(variant)
    const image = catalog.variant(variant)?.image ?? null
    return { variant, sku, title: translateItemTitle(shop, { variant, title }), image, promotion }
  })
}
