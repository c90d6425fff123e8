/** Adapts the filters of a product list to another language than the shop's own. */

import type { SharedContext } from '#http/core/context.ts'
import { countProducts } from '#http/shop/catalog/actions.ts'
import { toOptionKey } from '#node/shop/search/option-keys.ts'
import type { ProductQuery } from '#node/shop/search/product-query.ts'
import { toValueContext, type Translate } from '#util/text-contexts.ts'

/**
 * Returns the function that translates the names in a list's filters. It leaves a name from the URL as it is,
 * unless an active product has that name. Otherwise a visitor could read the translations of drafts.
 */
export function createFilterTranslator(shop: SharedContext, query: ProductQuery): Translate {
  const isUsed = (filter: Partial<ProductQuery>): boolean =>
    countProducts(shop, { status: 'active', ...filter }) > 0
  return (text, context) => {
    const translation = shop.i18n.translate(text, context)
    if (translation === text) return text
    if (context === 'category' || context === 'tag')
      return query[context] !== text || isUsed({ [context]: text }) ? translation : text
    const options = (query.options ?? []).filter(({ name, value }) =>
      context === 'option' ? name === text : value === text && toValueContext(name) === context,
    )
    if (options.length === 0 || isUsed({ options })) return translation
    const hasProducts = shop.node.search
      .variantFacets(query)
      .options.some(({ name, values }) => name === text && values.some(({ count }) => count > 0))
    return hasProducts && context === 'option' ? translation : text
  }
}

/**
 * Adds the values that have the same translation as a selected value to a query. If "Rosa" and "Pink" are both
 * "Rose" in French, the filter has one choice, which finds both.
 */
export function withEqualValues<Query extends ProductQuery>(shop: SharedContext, query: Query): Query {
  if (!shop.inOwnLanguage || !query.options?.length) return query
  const facets = shop.node.search.variantFacets(query).options
  const equal = query.options.flatMap(({ name, value }) => {
    const toLabel = (text: string): string => shop.i18n.translate(text, toValueContext(name))
    const { values = [] } = facets.find((facet) => toOptionKey(facet.name) === toOptionKey(name)) ?? {}
    return values
      .filter((other) => other.name !== value && toLabel(other.name) === toLabel(value))
      .map((other) => ({ name, value: other.name }))
  })
  return equal.length === 0 ? query : { ...query, options: [...query.options, ...equal] }
}
