/** Translates the responses of the catalog's API. */

import type { SharedContext } from '#http/core/context.ts'
import { createFilterTranslator } from '#http/shop/catalog/storefront/translated-filters.ts'
import type { Attribute } from '#node/shop/catalog/attributes.ts'
import { translateVariantTitle } from '#node/shop/catalog/line-title.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import type { ProductFacets, ProductQuery, VariantFacets } from '#node/shop/search/product-query.ts'
import { toProductContext, type TextContext } from '#util/text-contexts.ts'
import { findNameContext, kindsByKey } from './node/product-texts.ts'

type Fields = Readonly<Record<string, unknown>>
type Facets = Partial<ProductFacets & VariantFacets>
/**
 * Where a value is in a response. `field` is the top-level field of a product or of the facets, and `handle`
 * is that of the enclosing product.
 */
type Position = {
  readonly field: string
  readonly option?: string | undefined
  readonly handle?: string | undefined
}

/** Says what a response holds, by the path of its endpoint. Other responses hold products. */
const contextsByPath: readonly (readonly [RegExp, TextContext])[] = [
  [/^\/api\/collections(\/[^/]+)?$/, 'collection'],
  [/^\/api\/categories$/, 'category'],
]

/** Returns an empty object in which any name, even `__proto__`, is an ordinary key. */
function createLabels<Value>(): Record<string, Value> {
  return Object.create(null) as Record<string, Value>
}

/** Returns the filters that the facets only repeat from the request, because no listed product matches them. */
function toUnmatchedQuery(facets: Facets = {}): ProductQuery {
  const listNames = (choices: Facets['tag'] = []) => choices.flatMap(({ name, count }) => (count ? [] : name))
  const [category] = listNames(facets.category)
  const [tag] = listNames(facets.tag)
  const { options = [] } = facets
  return {
    status: 'active',
    sort: 'title',
    limit: 1,
    ...(category && { category }),
    ...(tag && { tag }),
    options: options.flatMap(({ name, values }) => listNames(values).map((value) => ({ name, value }))),
  }
}

/**
 * Returns a response's JSON with its texts translated. Collections and facets name their texts as products
 * do, so the same keys apply to every response. `path` is the path of the endpoint.
 *
 * Categories, tags and options stay in the shop's own language, because filters take them. Their translations
 * are added in the field `labels`, as in `{ "Red": "Rouge" }`. The same word can have different translations
 * in different options, so `optionLabels` has the values by option, as in `{ "Color": { "Red": "Rouge" } }`.
 */
export function translateJson(shop: SharedContext, json: string, path: string): string {
  const { i18n } = shop
  const original = JSON.parse(json) as { facets?: Facets }
  const translateName = createFilterTranslator(shop, toUnmatchedQuery(original.facets))
  const context = contextsByPath.find(([pattern]) => pattern.test(path))?.[1] ?? 'product'
  const labels = createLabels<string>()
  const optionLabels = createLabels<Record<string, string>>()
  const addLabel = (name: string, { field, option }: Position): void => {
    const nameContext = findNameContext(field, option)
    const label = nameContext === undefined ? name : translateName(name, nameContext)
    if (label !== name || !(name in labels)) labels[name] = label
    if (option !== undefined) (optionLabels[option] ??= createLabels())[name] = label
  }
  const translate = (value: unknown, key: string, parent: Fields, outer: Position): unknown => {
    const kind = kindsByKey.get(key)
    if (typeof value === 'string' ? kind === undefined : typeof value !== 'object' || value === null)
      return value
    // Skip the `options` of a variant. Their keys are the merchant's option names, so a key such as `title`
    // is no text field. The product's own `options` lists the same names and values.
    if (key === 'options' && 'sku' in parent) return value
    if (Array.isArray(value)) return value.map((one) => translate(one, key, parent, outer))
    if (key === 'options' && 'handle' in parent) i18n.preload?.(value as Attribute)
    const option = key === 'values' ? String(parent['name']) : outer.option
    const { handle = outer.handle } = context === 'product' ? (parent as { handle?: string }) : {}
    const position = { field: findNameContext(key) || key === 'vendor' ? key : outer.field, option, handle }
    if (typeof value !== 'string') {
      const fields = value as { [name: string]: unknown }
      for (const name of Object.keys(fields)) fields[name] = translate(fields[name], name, fields, position)
      return fields
    }
    if (kind === 'name') {
      addLabel(value, position)
      return value
    }
    const own = handle === undefined ? context : toProductContext({ handle })
    const isVariantTitle = key === 'title' && 'sku' in parent
    return isVariantTitle ? translateVariantTitle(i18n, parent as Variant, own) : i18n.translate(value, own)
  }
  const body = translate(original, '', {}, { field: context }) as Fields
  return JSON.stringify({ ...body, labels, optionLabels })
}
