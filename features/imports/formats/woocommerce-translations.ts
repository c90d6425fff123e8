/** Finds out which text of a translated WooCommerce product belongs to which text of the original. */

import type { Warn } from '#features/imports/warnings.ts'
import type { EntryChange } from '#features/languages/write.ts'
import type { Handle } from '#util/ids.ts'
import { toProductContext, toValueContext, type TextContext } from '#util/text-contexts.ts'
import type { FileVariant, ProductCopy } from './format.ts'
import type { WooColumns } from './woocommerce-columns.ts'
import { listCopyKeys } from './woocommerce-languages.ts'

/**
 * Groups a product's variants by the key that their variation has in every language. If all languages share a
 * row, its line serves as the key.
 */
function groupVariants(columns: WooColumns, { rows, product }: ProductCopy) {
  const byLine = new Map(rows.map((row) => [row.line, row]))
  const inherited = listCopyKeys(columns, product.mainRow ?? rows[0])
  return Map.groupBy(
    product.variants,
    ({ line }) => listCopyKeys(columns, byLine.get(line)!).find((key) => !inherited.includes(key)) ?? line,
  )
}

/**
 * Returns the texts of `main` with their translations in `copy`. A text that is the same in both is left out.
 *
 * WooCommerce sorts a list by the names in its language, so "Blue, Red" is "Bleu, Rouge", but "Green, Red" is
 * "Rouge, Vert". Values of options are therefore paired through their variations. Tags are paired only if
 * exactly one unpaired tag is left in each language. The attributes themselves have the same position in
 * every language.
 */
export function pairTexts(
  columns: WooColumns,
  handle: Handle,
  main: ProductCopy,
  copy: ProductCopy,
  warn: Warn,
): EntryChange[] {
  const pairs: EntryChange[] = []
  const add = (context: TextContext, place: string, source = '', translation = ''): void => {
    if (source && translation && source !== translation) pairs.push({ context, place, source, translation })
  }
  const warnOfDoubt = (): void =>
    warn(
      'unsupported',
      'Some categories, tags or options got no translation, because the file does not show which belong together.',
    )
  // If each cell holds all languages, then the items of a list have the same order in all of them.
  const hasSameOrder = main.rows[0].line === copy.rows[0].line
  const addNames = (
    context: TextContext,
    place: string,
    own: readonly string[] = [],
    other: readonly string[] = [],
  ): void => {
    const sources = [...new Set(own).difference(new Set(other))]
    const translations = [...new Set(other).difference(new Set(own))]
    if (sources.length === translations.length && (sources.length === 1 || hasSameOrder))
      sources.forEach((source, at) => add(context, `${place}/${source}`, source, translations[at]))
    else if (sources.length > 0) warnOfDoubt()
  }
  for (const field of ['title', 'description', 'seoTitle', 'seoDescription'] as const)
    add(toProductContext({ handle }), `products/${handle}/${field}`, main.fields[field], copy.fields[field])
  if (!hasSameOrder && (main.product.hasSeveralCategories || copy.product.hasSeveralCategories)) warnOfDoubt()
  else {
    add('category', `categories/${main.fields.category}`, main.fields.category, copy.fields.category)
    addNames('tag', 'tags', main.fields.tags, copy.fields.tags)
  }
  // Skip attributes without values, because the import removes those.
  const listKept = ({ product }: typeof main) =>
    product.fields.attributes?.filter(({ values }) => values.length > 0) ?? []
  const [attributes, otherAttributes] = [listKept(main), listKept(copy)]
  if (attributes.length !== otherAttributes.length) warnOfDoubt()
  else
    for (const [at, { name, values }] of attributes.entries()) {
      add('option', `attributes/${name}`, name, otherAttributes[at]!.name)
      addNames(toValueContext(name), `attributes/${name}`, values, otherAttributes[at]!.values)
    }
  const names = main.product.optionNames
  const otherNames = copy.product.optionNames
  if (names.length !== otherNames.length) {
    warnOfDoubt()
    return pairs
  }
  const listValues = (variants: readonly FileVariant[] | undefined, name: string) =>
    variants?.map(({ patch }) => patch.options?.[name] ?? '')
  const otherVariants = groupVariants(columns, copy)
  for (const [at, name] of names.entries()) {
    add('option', `options/${name}`, name, otherNames[at])
    for (const [key, variants] of groupVariants(columns, main))
      addNames(
        toValueContext(name),
        `options/${name}`,
        listValues(variants, name),
        listValues(otherVariants.get(key), otherNames[at]!),
      )
  }
  return pairs
}
