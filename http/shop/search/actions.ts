import { z } from '@hono/zod-openapi'
import type { NodeApi } from '../../../node/api.ts'
import type { Product } from '../../../node/shop/catalog/product.ts'
import type { ProductPage } from '../../../node/shop/search/product-query.ts'
import { queryTextLengthMax } from '../../core/limits.ts'
import { serializeMoney } from '../../core/routes/money.ts'
import { findCheapestVariant, findLowestPrice } from '../catalog/prices.ts'
import { serializePricePerUnit } from '../catalog/unit-price.ts'

const productsMax = 6
const categoriesMax = 3
/** The top products and categories for a partial query. */
export type Suggestions = ReturnType<typeof suggest>

/** Returns the id of the variant that a search names in a listed product, and the URL of the image to show for it. */
export function findShownVariant({ matchedVariants }: ProductPage, { handle, variants, images }: Product) {
  const variant = variants.find(({ id }) => id === matchedVariants[handle])
  return { variant: variant?.id, image: variant?.image ?? images[0]?.src ?? null }
}

/** Returns the suggestions for a partial query. */
export function suggest({ catalog, search, stock }: NodeApi, typed: string) {
  const q = typed.trim()
  if (q === '') return { products: [], categories: [], total: 0, nearest: null }
  const query = { q, nearest: true, status: 'active', sort: 'relevance', limit: productsMax } as const
  const page = search.products(query)
  const { items, total, nearest } = page
  const products = items.map((text) => {
    const product = JSON.parse(text) as Product
    const { handle, title } = product
    const { price, hasOtherPrices } = findLowestPrice(product)
    const { unitPriceMeasurement } = findCheapestVariant(product)
    const shown = findShownVariant(page, product)
    return {
      handle,
      title,
      ...shown,
      price: serializeMoney(price.amount, catalog.currency()),
      pricePerUnit: serializePricePerUnit(price.amount, unitPriceMeasurement, catalog.currency()),
      hasOtherPrices,
      available: product.variants.some(({ id }) => !stock.isSoldOut(id)),
    }
  })
  return { products, categories: search.facets(query).category.slice(0, categoriesMax), total, nearest }
}

/** The query for search suggestions. */
export const suggestionsQuery = z.object({
  q: z.string().max(queryTextLengthMax).describe('The text typed so far'),
})
