import { z } from '@hono/zod-openapi'
import type { SharedNode } from '#http/core/context.ts'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { listShownProducts } from '#http/shop/catalog/actions.ts'

const productsMax = 6
const categoriesMax = 3

/** Returns the top products and categories for a partial query. */
export function suggest(node: SharedNode, typed: string) {
  const { search } = node
  const q = typed.trim()
  if (q === '') return { products: [], categories: [], total: 0, nearest: null }
  const query = { q, nearest: true, status: 'active', sort: 'relevance', limit: productsMax } as const
  const page = search.products(query)
  const categories = search.facets(query).category.slice(0, categoriesMax)
  return { products: listShownProducts(node, page), categories, total: page.total, nearest: page.nearest }
}

/** The query for search suggestions. */
export const suggestionsQuery = z.object({
  q: z.string().max(queryTextLengthMax).describe('The text typed so far'),
})
