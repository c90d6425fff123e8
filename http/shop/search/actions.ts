import { z } from '@hono/zod-openapi'
import type { ProductPage } from '../../../node/shop/search/product-query.ts'
import type { SharedContext } from '../../core/context.ts'
import { queryTextLengthMax } from '../../core/limits.ts'
import { parseProducts } from '../catalog/actions.ts'

const productsMax = 6
const categoriesMax = 3

/** A product in a list. `variant` is the id of the one that the search names, and `image` the URL to show for it. */
export type ListedProduct = ReturnType<typeof listShownProducts>[number]

/** Returns the products on a page of a list, as the storefront shows them. */
export function listShownProducts(page: ProductPage) {
  return parseProducts(page).map((product) => {
    const variant = product.variants.find(({ id }) => id === page.matchedVariants[product.handle])
    return { product, variant: variant?.id, image: variant?.image ?? product.images[0]?.src ?? null }
  })
}

/** Returns the top products and categories for a partial query. */
export function suggest({ search }: SharedContext['node'], typed: string) {
  const q = typed.trim()
  if (q === '') return { products: [], categories: [], total: 0, nearest: null }
  const query = { q, nearest: true, status: 'active', sort: 'relevance', limit: productsMax } as const
  const page = search.products(query)
  const categories = search.facets(query).category.slice(0, categoriesMax)
  return { products: listShownProducts(page), categories, total: page.total, nearest: page.nearest }
}

/** The query for search suggestions. */
export const suggestionsQuery = z.object({
  q: z.string().max(queryTextLengthMax).describe('The text typed so far'),
})
