/** The whole catalog as a file. */
import { setImmediate } from 'node:timers/promises'
import type { Context } from 'hono'
import type { Product } from '../../../node/catalog/product.ts'
import type { FileFormat } from '../../kit/answers.ts'
import { serializeProduct } from '../../kit/views.ts'
import type { Shop } from '../../shop.ts'
import { optionColumnsMin } from './csv/columns.ts'
import { headerText, productText } from './csv/export.ts'

/** Products read before others have a turn: a large catalog takes seconds, and the node has a lease to keep. */
const productsPerTurn = 50

async function* products(shop: Shop): AsyncGenerator<string> {
  let count = 0
  for (const text of shop.replica.catalog.allProducts()) {
    yield text
    count += 1
    if (count % productsPerTurn === 0) await setImmediate()
  }
}

async function* texts(shop: Shop, format: FileFormat): AsyncGenerator<string> {
  const currency = shop.replica.catalog.currency()
  if (format === 'jsonl') {
    for await (const text of products(shop)) yield `${serializeProduct(text, currency)}\n`
    return
  }
  let columns = optionColumnsMin
  for await (const text of products(shop))
    columns = Math.max(columns, (JSON.parse(text) as Product).options.length)
  yield headerText(columns)
  for await (const text of products(shop))
    yield productText(JSON.parse(text) as Product, columns, currency.digits)
}

export function exportCatalog(shop: Shop, context: Context, format: FileFormat): Response {
  return shop.answers.file(context, 'catalog', format, texts(shop, format))
}
