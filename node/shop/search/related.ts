import type { Product } from '#node/shop/catalog/product.ts'
import { statusCode, type ProductColumns } from './columns.ts'

/** What decides which products are related to one. */
export type RelatedQuery = Pick<Product, 'handle' | 'category' | 'vendor'>

/** How many related products a product has at most. */
const relatedMax = 4

/**
 * Returns the handles of the available products that follow a product by handle in its category, and then of
 * its vendor. So the result changes only with those neighbors, and each product is shown about equally often.
 * The columns may be behind.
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
