import type { Product } from '#node/shop/catalog/product.ts'
import { statusCode, type ProductColumns } from './columns.ts'

/** The fields of a product that determine its related products. */
export type RelatedQuery = Pick<Product, 'handle' | 'category' | 'vendor'>

/** How many related products a product has at most. */
const relatedMax = 4

/**
 * Returns the handles of a product's related products: the next available products in handle order (wrapping
 * around) that have the same category, and then those with the same vendor.
 *
 * With this rule, the result changes only when those neighbors do, and every product is recommended about
 * equally often. The columns are read as they are, so they may lag behind the database.
 */
export function findRelated(columns: ProductColumns, { handle, category, vendor }: RelatedQuery): string[] {
  if (!columns.isConsistent) return []
  const { status, soldOut, variants, orders } = columns
  const { ids } = orders.handle
  const active = statusCode('active')
  const [own = -1] = columns.findIds([handle])
  const start = ids.indexOf(own)
  const found = new Set<number>()
  const collect = (column: Int32Array, codes: readonly number[]): void => {
    for (let step = 1; step < ids.length && found.size < relatedMax; step += 1) {
      const id = ids[(start + step) % ids.length]!
      if (codes.includes(column[id]!) && status[id] === active && !soldOut.isSoldOut(variants, id))
        found.add(id)
    }
  }
  collect(columns.category, columns.categories.find(category))
  if (vendor !== '') collect(columns.vendor, columns.vendors.find(vendor))
  return Array.from(found, (id) => columns.getHandle(id))
}
