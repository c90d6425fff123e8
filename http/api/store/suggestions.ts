import type { NodeApi } from '../../../node/api.ts'
import type { Product } from '../../../node/shop/catalog/product.ts'
import { findLowestPrice } from '../../common/price.ts'
import { serializeMoney } from '../../common/serializers.ts'

const productsMax = 6
const categoriesMax = 3
/** The top products and categories for a partial query. */
export type Suggestions = ReturnType<typeof suggest>

/** Returns the suggestions for a partial query. */
export function suggest(catalog: NodeApi['catalog'], typed: string) {
  const q = typed.trim()
  if (q === '') return { products: [], categories: [], total: 0, nearest: null }
  const query = { q, nearest: true, status: 'active', sort: 'relevance', limit: productsMax } as const
  const { items, total, nearest } = catalog.products(query)
  const products = items.map((text) => {
    const product = JSON.parse(text) as Product
    const { handle, title, images } = product
    const { price, hasOtherPrices } = findLowestPrice(product)
    const image = images[0]?.src ?? null
    return { handle, title, image, price: serializeMoney(price.amount, catalog.currency()), hasOtherPrices }
  })
  return { products, categories: catalog.facets(query).category.slice(0, categoriesMax), total, nearest }
}
