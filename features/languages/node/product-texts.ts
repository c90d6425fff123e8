/** Finds the translatable texts of products, as `node/shop/catalog/fields.ts` declares them. */

import { productRules, variantRules, type FieldRules, type FieldValues } from '#node/shop/catalog/fields.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { variantTitle } from '#node/shop/catalog/variant.ts'
import { toValueContext, type TextContext } from '#util/text-contexts.ts'
import type { Original } from './texts.ts'

/**
 * Lists the translatable fields. For a list of objects, such as `images`, `kinds` has the translatable keys
 * of each object, such as `alt`. Otherwise its only key is the field itself.
 *
 * A name is shared by many products, so its place is not below a product. That place begins with `group`, as
 * in `tags/summer`.
 */
function listTranslatable(rules: FieldRules) {
  return Object.entries(rules).flatMap(([field, rule]) => {
    if (rule === 'private' || rule.translation === 'none') return []
    const { translation } = rule
    const isNested = typeof translation === 'object'
    const kinds = Object.entries(isNested ? translation : { [field]: translation }).filter(
      ([, kind]) => kind !== 'none',
    )
    return { field, isNested, kinds, group: field === 'category' ? 'categories' : field }
  })
}

const productFields = listTranslatable(productRules)
const variantFields = listTranslatable(variantRules)
const allFields = [...productFields, ...variantFields]

/** How the catalog's API translates a string, by the key under which the string appears in JSON. */
export const kindsByKey = new Map(allFields.flatMap(({ kinds }) => kinds))

/** The context of the names in each field, by the field's name in a product or in the facets of a list. */
const nameContexts: Readonly<Record<string, TextContext>> = {
  category: 'category',
  categories: 'category',
  tags: 'tag',
  tag: 'tag',
  options: 'option',
  attributes: 'option',
}

/**
 * Returns the context of a name in a product's `field`. For a value of an option or an attribute,
 * `optionName` is its name. Options and attributes share their contexts, because they share their filters.
 */
export function findNameContext(field: string, optionName?: string): TextContext | undefined {
  return optionName === undefined ? nameContexts[field] : toValueContext(optionName)
}

/** Returns the texts of a product and its variants, followed by its names, such as its tags. */
export function listProductTexts(product: Product): Original[] {
  const texts: Original[] = []
  const names: Original[] = []
  const add = (fields: typeof allFields, place: string, values: FieldValues): void => {
    for (const { field, isNested, kinds, group } of fields)
      for (const [index, owner] of (isNested ? (values[field] as FieldValues[]) : [values]).entries())
        for (const [key, kind] of kinds) {
          const path = isNested ? `${field}/${index}/${key}` : key
          const option = key === 'values' ? (owner['name'] as string) : undefined
          const context = findNameContext(field, option) ?? 'product'
          const start = option === undefined ? group : `${group}/${option}`
          for (const [at, source] of ([owner[key]].flat().filter(Boolean) as string[]).entries())
            if (kind === 'name') {
              const position = `${field}/${key === 'name' ? index : at}`
              names.push({ source, context, place: `${start}/${source}`, position })
            } else texts.push({ source, context, place: `${place}/${path}`, isHtml: kind === 'html' })
        }
  }
  const place = `products/${product.handle}`
  add(productFields, place, product)
  for (const variant of product.variants) {
    // A variant's usual title joins its option values, and so needs no translation of its own.
    const own = variant.title === variantTitle(variant.options) ? { ...variant, title: '' } : variant
    add(variantFields, `${place}/variants/${variant.id}`, own)
  }
  return [...texts, ...names]
}
