/** Translates the title of an order's line, which joins the titles of a product and a variant. */

import { toProductContext, toValueContext, type TextContext, type Translate } from '#util/text-contexts.ts'
import { fullTitle, type Product } from './product.ts'
import { type Variant, variantTitle } from './variant.ts'

/** The most pieces that an option's value may have to be translated as a whole. "Black / White" has two. */
const valuePiecesMax = 8

/**
 * Translates a variant's title. The usual title joins the variant's option values, as in "M / Blue". Those
 * values are translated one by one, so that the merchant need not translate every combination.
 */
export function translateVariantTitle(
  { translate }: { readonly translate: Translate },
  { title, options }: Pick<Variant, 'title' | 'options'>,
  productContext: TextContext,
): string {
  if (title !== variantTitle(options)) return translate(title, productContext)
  const translated = Object.entries(options).map(
    ([name, value]) => [name, translate(value, toValueContext(name))] as const,
  )
  return variantTitle(Object.fromEntries(translated))
}

/** Returns the translated `fullTitle` of a result of `ProductTable.getForLine`. */
export function translateFullTitle(translate: Translate, product: Product): string {
  const variant = product.variants[0]!
  const title = translate(product.title, toProductContext(product))
  if (fullTitle({ title: product.title, variantTitle: variant.title }) === product.title) return title
  return fullTitle({
    title,
    variantTitle: translateVariantTitle({ translate }, variant, toProductContext(product)),
  })
}

/**
 * Translates a title such as "Shirt – M / Blue" (see `fullTitle`) from the translations of its parts. That is
 * only for a line that was sold below feature level 3, and so has no stored translation. Only general entries
 * apply. Otherwise anybody who may translate products could write on such an order.
 *
 * The parts are found in the title itself, and not in the catalog, because the product may have been edited
 * or deleted since the order was placed. A part may itself contain a separator, as the color "Black / White"
 * does. So the longest beginning that has a translation is translated first, and then the rest in the same
 * way. The number of lookups is linear in the number of separators.
 */
export function translateLineTitle(translateText: Translate, title: string): string {
  const translate = (text: string): string => translateText(text, '')
  /** Returns up to `count` positions where a part from `start` may end: at a separator or the title's end. */
  const findEnds = (separator: RegExp, start: number, count: number): number[] => {
    const matches = title.slice(start).matchAll(separator).take(count)
    return [...matches.map(({ index }) => start + index), title.length].slice(0, count)
  }
  let translated = ''
  for (let start = 0, part = 0; start < title.length; part += 1) {
    // The first part is the product's title, which ends only at a dash. The second part may be a variant's
    // own title, which can have any number of separators.
    const ends = findEnds(part === 0 ? / – /g : / [–/] /g, start, part < 2 ? Infinity : valuePiecesMax)
    const read = (end: number): string => title.slice(start, end)
    const end = ends.findLast((one) => translate(read(one)) !== read(one)) ?? ends[0]!
    const next = end + ' – '.length
    translated += translate(read(end)) + title.slice(end, next)
    start = next
  }
  return translated
}
