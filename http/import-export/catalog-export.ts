import { setImmediate } from 'node:timers/promises'
import type { Context } from 'hono'
import type { Product } from '../../node/shop/catalog/product.ts'
import type { FileFormat } from '../common/responses.ts'
import { serializeProduct } from '../common/serializers.ts'
import type { AppContext } from '../context.ts'
import { formatCsvHeader, formatCsvProduct } from './csv/export.ts'
import { optionColumnsMin } from './formats/shopify-columns.ts'

/** How many products are exported between yields to the event loop. Blocking for seconds would stop Raft heartbeats. */
const productsPerTick = 50

async function* products(shop: AppContext): AsyncGenerator<Product> {
  let count = 0
  for (const product of shop.node.catalog.allProducts()) {
    yield product
    count += 1
    if (count % productsPerTick === 0) await setImmediate()
  }
}

async function* exportChunks(shop: AppContext, format: FileFormat): AsyncGenerator<string> {
  const currency = shop.node.catalog.currency()
  if (format === 'jsonl') {
    for await (const product of products(shop))
      yield `${serializeProduct(JSON.stringify(product), currency)}\n`
    return
  }
  let columns = optionColumnsMin
  for await (const product of products(shop)) columns = Math.max(columns, product.options.length)
  yield formatCsvHeader(columns)
  for await (const product of products(shop)) yield formatCsvProduct(product, columns, currency.digits)
}

/** Streams the whole catalog as a CSV or JSON Lines download. */
export function exportCatalog(shop: AppContext, context: Context, format: FileFormat): Response {
  return shop.responses.file(context, 'catalog', format, exportChunks(shop, format))
}
