import { z } from '@hono/zod-openapi'
import { type Collection, toCollectionQuery } from '../../../node/shop/collections/collection.ts'
import type { ProductQuery } from '../../../node/shop/search/product-query.ts'
import { toProductQuery } from '../catalog/actions.ts'
import { productsQuery } from '../catalog/schemas.ts'

/** Converts the parameters of a product list to a query within a collection, whose order applies unless they give one. */
export function toScopedQuery(collection: Collection, query: z.output<typeof productsQuery>): ProductQuery {
  const wanted = toProductQuery(query, 'active')
  const hasOrder = wanted.q !== undefined || (query.sort ?? 'relevance') !== 'relevance'
  const sort = hasOrder ? wanted.sort : collection.sort
  return { ...toCollectionQuery(collection, query.limit), ...wanted, sort }
}

/** Returns the storefront path of a collection. */
export function collectionPath({ handle }: Pick<Collection, 'handle'>): string {
  return `/collections/${encodeURIComponent(handle)}`
}
