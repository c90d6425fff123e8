/** Reads the variants of today's catalog, with their stock. */

import { readCached } from '#node/core/state/reports/cache.ts'
import type { Reader, Steps } from '#node/core/state/reports/report.ts'
import { isNoGiftCard, parseTitleAndVariants, titleAndVariants } from '#node/shop/catalog/canonical.ts'
import { fullTitle, type Product } from '#node/shop/catalog/product.ts'
import type { VariantSales } from './sales.ts'

/** A block of products is read in one step, and is cached until one of them changes. */
const block = 'products WHERE handle > ? ORDER BY handle LIMIT 200'
/** Leaves out gift cards, because their orders are no sales. */
const productsSql = `SELECT handle, vendor, category, status, ${titleAndVariants} AS json
  FROM (SELECT * FROM ${block}) WHERE ${isNoGiftCard}`
const stampSql = `SELECT max(handle) AS last, group_concat(row_hash) AS stamp
  FROM (SELECT handle, row_hash FROM ${block})`
/** Selects the tracked variants of a list, each with its position in the list as `key`. */
const stockSql = 'SELECT key, quantity FROM json_each(?) CROSS JOIN stock ON variant = value'

type Columns = Pick<Product, 'handle' | 'vendor' | 'category' | 'status'>

/** A variant as today's catalog has it. A deleted variant has only an `id`, a `title` and a `sku`. */
export type Listed = Pick<VariantSales, 'title' | 'sku'> & {
  readonly id: string
  readonly product?: (Columns & { readonly title: string }) | undefined
  readonly cost?: number | undefined
  readonly stock?: number | undefined
}

function readBlock(reader: Reader, after: string): Listed[] {
  return reader.all<Columns & { json: string }>(productsSql, after).flatMap(({ json, ...columns }) => {
    const { title, variants } = parseTitleAndVariants(json)
    const product = { ...columns, title }
    return variants.map(({ id, sku, cost, title: variantTitle }) => {
      return { id, sku, product, title: fullTitle({ title, variantTitle }), cost: cost?.amount }
    })
  })
}

/** Calls `visit` for each variant of the catalog. */
export function* scanCatalog(reader: Reader, visit: (variant: Listed) => void): Steps<void> {
  for (let after = ''; ;) {
    const { last, stamp } = reader.one<{ last: string | null; stamp: string }>(stampSql, after)!
    if (last === null) return
    const variants = readCached(reader, `products ${after}`, stamp, () => readBlock(reader, after))
    const ids = JSON.stringify(variants.map((variant) => variant.id))
    const tracked = reader.all<{ key: number; quantity: number }>(stockSql, ids)
    const levels = new Map(tracked.map(({ key, quantity }) => [key, quantity]))
    for (const [index, { id, sku, product, title, cost }] of variants.entries())
      visit({ id, sku, product, title, cost, stock: levels.get(index) })
    after = last
    yield
  }
}
