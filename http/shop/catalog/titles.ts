/** The texts of products and variants in the shopper's language. */

import type { AppContext, SharedContext } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import type { Translator } from '#http/core/ui/i18n/translator.ts'
import { nameCardLine } from '#node/shop/catalog/card-names.ts'
import { translateFullTitle } from '#node/shop/catalog/line-title.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { VariantId } from '#util/ids.ts'
import { toProductContext } from '#util/text-contexts.ts'

/** Returns a product's title, translated. */
export function translateTitle({ translate }: Translator, product: Product): string {
  return translate(product.title, toProductContext(product))
}

/** Returns the title, the description and the texts for search engines of a product, translated. */
export function translateProductTexts({ translate }: Translator, product: Product) {
  const context = toProductContext(product)
  return {
    title: translate(product.title, context),
    description: translate(product.description, context),
    seoTitle: translate(product.seoTitle, context),
    seoDescription: translate(product.seoDescription, context),
  }
}

/** Returns how a gift card's amount is written in its name. */
export function getCardNaming(shop: SharedContext) {
  return {
    currency: getCurrency(shop),
    money: (amount: number, code: string) => shop.i18n.money(amount, code),
  }
}

/**
 * Translates the title of a cart's item, which joins the titles of its product and its variant. The title of
 * a deleted variant stays as it is, because its parts are no longer known.
 */
export function translateItemTitle(
  shop: AppContext,
  item: { readonly variant: VariantId; readonly title: string },
): string {
  const { i18n, node, inOwnLanguage, currencyCode } = shop
  const product = (inOwnLanguage ?? currencyCode) ? node.catalog.lines.getForLine(item.variant) : null
  if (product === null) return item.title
  const title = inOwnLanguage ? translateFullTitle(i18n.translate, product) : item.title
  return nameCardLine(title, product, getCardNaming(shop))
}
