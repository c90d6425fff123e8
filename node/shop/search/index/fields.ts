/** Which texts of a product are searched. */

import type { Attribute } from '#node/shop/catalog/attributes.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { singleVariantTitle, type Variant } from '#node/shop/catalog/variant.ts'
import { visitTerms } from '#node/shop/search/text/analyzer.ts'
import { extractText } from '#node/shop/search/text/html-text.ts'
import { toProductContext, toValueContext, type TextContext, type Translate } from '#util/text-contexts.ts'

/**
 * The bits that say which fields of a product contain a search term. If no bit is set, the term is only in
 * the description.
 */
export const fieldBits = { title: 1, options: 2, vendor: 4, category: 8, tags: 16 } as const
/** The number of bits in `fieldBits`. */
export const fieldBitsCount = 5
/** All of `fieldBits`. */
export const allFields = (1 << fieldBitsCount) - 1

/**
 * How many characters of a description are searched: about 1,500 words. Together with `listLengthMax`, it
 * bounds the cost of indexing one product.
 */
export const descriptionLengthMax = 10_000
/** How many characters of a product's option values, of its tags, and of its attributes are searched. */
const listLengthMax = 30_000
/** How many distinct option values fill `listLengthMax`, if they are short. Further values are not translated. */
const valuesMax = 6_000

const lastWord = /(?:^| )([^\s\d]{3,})$/

/** Returns the texts by which a shopper tells a variant from the others, translated. */
export function listVariantTexts(
  { options, title }: Variant,
  translate: Translate,
  productContext: TextContext,
): string[] {
  const values = Object.entries(options)
  if (values.length === 0) return title === singleVariantTitle ? [] : [translate(title, productContext)]
  return values
    .filter(([, value]) => value !== singleVariantTitle)
    .map(([name, value]) => translate(value, toValueContext(name)))
}

/**
 * Calls `add` with each term of a product and the bit of its field. A term may be repeated. With `translate`,
 * the terms are those of the translated texts.
 */
export function visitProductTerms(
  product: Product,
  add: (term: string, field: number) => void,
  translate: Translate = (text) => text,
): void {
  const visit = (text: string, field: number): void =>
    visitTerms(text, (term, isWeak) => add(term, isWeak ? 0 : field), field === fieldBits.title)
  const join = (texts: Iterable<string>): string => [...texts].join('; ').slice(0, listLengthMax)
  const context = toProductContext(product)
  const values = new Set<string>()
  for (const variant of product.variants)
    if (values.size < valuesMax)
      for (const text of listVariantTexts(variant, translate, context)) values.add(text)
  const title = translate(product.title, context)
  visit(title, fieldBits.title)
  // Index the title's last word also as if it were the category. That word tends to name the kind of product,
  // so a search for "dress" ranks "Red Dress" above "Dress Shirt".
  visit(lastWord.exec(title)?.[1] ?? '', fieldBits.category)
  visit(join(values), fieldBits.options)
  visit(product.vendor, fieldBits.vendor)
  visit(translate(product.category, 'category'), fieldBits.category)
  visit(join(product.tags.map((tag) => translate(tag, 'tag'))), fieldBits.tags)
  const { attributes } = product
  const translateValues = ({ name, values: all }: Attribute) =>
    all.map((one) => translate(one, toValueContext(name)))
  visit(join(attributes.flatMap(translateValues)), fieldBits.tags)
  visit(extractText(translate(product.description, context)).slice(0, descriptionLengthMax), 0)
  // Also index the names of the options and attributes, because shoppers type them too, as in "size 42".
  const named = values.size > 0 ? [...product.options, ...attributes] : attributes
  visit(join(named.map(({ name }) => translate(name, 'option'))), 0)
}
