import { setImmediate } from 'node:timers/promises'
import type { Context } from 'hono'
import type { Product } from '../../../node/shop/catalog/product.ts'
import type { StockLevel } from '../../../node/shop/stock/stock.ts'
import { isSoukError } from '../../../node/util/errors.ts'
import type { VariantId } from '../../../node/util/ids.ts'
import type { AppContext } from '../../core/context.ts'
import { staleHeaders } from '../../core/routes/response-schemas.ts'
import type { FileFormat } from '../../core/routes/responses.ts'
import { getSoldOutTest, serializeProduct } from '../catalog/serializers.ts'
import { formatCsvHeader, formatCsvProduct } from './csv/export.ts'
import { optionColumnsMin } from './formats/shopify-columns.ts'

/** How many products are exported between yields to the event loop. Blocking for seconds would stop Raft heartbeats. */
const productsPerTick = 50
/** How long an export waits for a quorum before it does without stock. It outlasts an election. */
const stockTimeoutMs = 2_000

/** Whether any variant is tracked. It is `unknown` without a quorum. */
type Tracking = 'some' | 'none' | 'unknown'

async function readTracking({ node }: AppContext): Promise<Tracking> {
  try {
    const found = await node.stock.listTracked('tracked', '', 1, { timeoutMs: stockTimeoutMs })
    return found.length === 0 ? 'none' : 'some'
  } catch (error) {
    if (isSoukError(error) && error.code === 'no-primary') return 'unknown'
    throw error
  }
}

async function* readProducts({ node }: AppContext): AsyncGenerator<Product[]> {
  const products: Product[] = []
  for (const product of node.catalog.allProducts()) {
    if (products.push(product) < productsPerTick) continue
    yield products.splice(0)
    await setImmediate()
  }
  yield products
}

async function readLevels(
  { node }: AppContext,
  products: readonly Product[],
  tracking: Tracking,
): Promise<Map<VariantId, StockLevel | null>> {
  const ids = tracking === 'unknown' ? [] : products.flatMap(({ variants }) => variants.map(({ id }) => id))
  if (tracking !== 'some') return new Map(ids.map((id) => [id, null]))
  return new Map((await node.stock.getLevels(ids)).map(({ variant, level }) => [variant, level]))
}

function formatJsonLine(
  { node }: AppContext,
  product: Product,
  levels: ReadonlyMap<VariantId, StockLevel | null>,
): string {
  const variants = product.variants.map((variant) => ({ ...variant, stock: levels.get(variant.id) }))
  return `${serializeProduct(JSON.stringify({ ...product, variants }), node.catalog.currency(), getSoldOutTest(node))}\n`
}

async function* exportChunks(
  shop: AppContext,
  format: FileFormat,
  tracking: Tracking,
): AsyncGenerator<string> {
  const { digits } = shop.node.catalog.currency()
  let columns = optionColumnsMin
  if (format === 'csv') {
    for await (const products of readProducts(shop))
      columns = Math.max(columns, ...products.map(({ options }) => options.length))
    yield formatCsvHeader(columns)
  }
  for await (const products of readProducts(shop)) {
    const levels = await readLevels(shop, products, tracking)
    for (const product of products)
      yield format === 'csv'
        ? formatCsvProduct(product, columns, digits, levels)
        : formatJsonLine(shop, product, levels)
  }
}

/** Streams the whole catalog as a CSV or JSON Lines download. Without a quorum it has no stock, and is marked as stale. */
export async function exportCatalog(
  shop: AppContext,
  context: Context,
  format: FileFormat,
): Promise<Response> {
  const tracking = await readTracking(shop)
  const headers = staleHeaders({ stale: tracking === 'unknown' })
  return shop.responses.file(context, 'catalog', format, exportChunks(shop, format, tracking), headers)
}
