/** The texts of products and variants in the shopper's language. */

import type { Translator } from '#http/core/ui/i18n/translator.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { type Variant, variantTitle } from '#node/shop/catalog/variant.ts'

/**
 * Translates a variant's title. The usual title joins the variant's option values, as in "M / Blue". Those
 * values are translated one by one, so that the merchant need not translate every combination.
 */
export function translateVariantTitle(
  { translate }: Translator,
  { title, options }: Pick<Variant, 'title' | 'options'>,
): string {
  if (title !== variantTitle(options)) return translate(title)
  return variantTitle(
    Object.fromEntries(Object.entries(options).map(([name, value]) => [name, translate(value)])),
  )
}

/** Returns the title, the description and the texts for search engines of a product, translated. */
export function translateProductTexts({ translate }: Translator, product: Product) {
  const title = translate(product.title)
  const description = translate(product.description)
  return {
    title,
    description,
    seoTitle: translate(product.seoTitle),
    seoDescription: translate(product.seoDescription),
  }
}
