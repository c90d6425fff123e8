import { setImmediate } from 'node:timers/promises'
import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { workbookType } from '#http/core/csv/choices.ts'
import { importProductsMax, importSizeBytesMax } from '#http/core/csv/limits.ts'
import { toWorkbook } from '#http/core/csv/write-workbook.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { partQuery, sendImportable } from '#http/core/routes/importable.ts'
import { staleHeaders } from '#http/core/routes/response-schemas.ts'
import { toChunks, type ExportPart, type FileFormat } from '#http/core/routes/responses.ts'
import { listMatchingHandles, productFilterQuery } from '#http/shop/catalog/filter.ts'
import { toApiProduct, toAudience } from '#http/shop/catalog/serializers.ts'
import type { NodeApi } from '#node/api.ts'
import { parseProduct } from '#node/shop/catalog/canonical.ts'
import type { Audience } from '#node/shop/catalog/fields.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { batches } from '#util/batches.ts'
import { conflict, rethrowUnless } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import type { Handle, VariantId } from '#util/ids.ts'
import { getColumnKind, formatCsvHeader, formatCsvProduct, type CsvLayout } from './csv/export.ts'
import { formatExportedStock, type ExportedStock } from './exported-stock.ts'
import { formatExportedValues } from './exported-values.ts'
import { optionColumnsMin } from './formats/shopify-columns.ts'
import { attributeCellsMax, attributeColumnsMax } from './limits.ts'

/** How much is exported between yields to the event loop. Blocking for seconds would stop Raft heartbeats. */
const perTick = { countMax: 50, sizeBytesMax: 256 * 1024 }
/**
 * The most bytes that the export of a variant or an image adds to twice its stored JSON: empty cells or
 * default values, the stock, and the note of the exported values.
 */
export const rowSizeBytesMax = 1_000
/**
 * How long an export waits for a quorum of voters before it exports without stock levels. This is longer than
 * an election takes.
 */
const stockTimeoutMs = 2_000

/** Whether the shop tracks the stock of any variant. It is `unknown` if no quorum of voters responded. */
type Tracking = 'some' | 'none' | 'unknown'

async function readTracking(node: NodeApi): Promise<Tracking> {
  try {
    const found = await node.stock.listTracked('tracked', '', 1, { timeoutMs: stockTimeoutMs })
    return found.length === 0 ? 'none' : 'some'
  } catch (error) {
    rethrowUnless(error, 'no-primary')
    return 'unknown'
  }
}

/** Yields the JSON of the products with these `handles`, except for those that were deleted meanwhile. */
function* readProducts({ catalog }: NodeApi, handles: readonly Handle[]): Iterable<string> {
  for (const handle of handles) {
    const product = catalog.product(handle)
    if (product !== null) yield JSON.stringify(product)
  }
}

/** The handles of the products to export, or null for all products. */
type Selection = readonly Handle[] | null

/** Yields the JSON of the products in batches, and lets the event loop turn between them. */
async function* readBatches(node: NodeApi, selection: Selection): AsyncGenerator<string[]> {
  const all = selection === null ? node.catalog.allProductJson() : readProducts(node, selection)
  for (const texts of batches(all, perTick, ({ length }) => length)) {
    yield texts
    await setImmediate()
  }
}

/** The stock of each variant. A variant whose stock is unknown is absent. */
type Levels = ReadonlyMap<VariantId, ExportedStock>

async function readLevels({ stock }: NodeApi, products: Product[], tracking: Tracking): Promise<Levels> {
  const ids =
    tracking === 'unknown' ? [] : products.flatMap(({ variants }) => variants.map((variant) => variant.id))
  // Read the edits even if nothing is tracked, because a variant keeps its round when its tracking stops.
  const [levels, edits] = await Promise.all([
    tracking === 'some' ? stock.getLevels(ids) : ids.map((variant) => ({ variant, level: null })),
    stock.listEdits(ids),
  ])
  const getRound = (variant: VariantId): number => (edits.get(variant)?.at(-1)?.round ?? -1) + 1
  return new Map(levels.map(({ variant, level }) => [variant, { level, round: getRound(variant) }]))
}

function formatJsonLine(shop: AppContext, product: Product, levels: Levels, audience: Audience): string {
  const shown = toApiProduct(shop, product, audience)
  const notes = formatExportedValues(product, shop.node.clusterId(), audience)
  for (const [index, { id }] of product.variants.entries()) {
    const stock = levels.get(id)
    if (stock !== undefined)
      Object.assign(shown.variants[index]!, { stock: stock.level, stockAtExport: formatExportedStock(stock) })
    Object.assign(shown.variants[index]!, { valuesAtExport: notes[index] })
  }
  return `${JSON.stringify(shown)}\n`
}

/**
 * Returns the number of options and, for CSV, the attributes. `isSmall` says that an import certainly takes the
 * file.
 * @throws `conflict` if the attributes need more columns or cells than an import can read
 */
async function survey(node: NodeApi, selection: Selection, format: FileFormat) {
  let options = optionColumnsMin
  let rowsCount = 0
  let sizeBytes = 0
  const attributes = new Map<string, number>()
  for await (const texts of readBatches(node, selection)) {
    for (const text of texts) {
      const product = parseProduct(text)
      const rows = Math.max(product.variants.length, product.images.length)
      options = Math.max(options, product.options.length)
      rowsCount += rows
      sizeBytes += 2 * Buffer.byteLength(text) + rows * (rowSizeBytesMax + Buffer.byteLength(product.handle))
      if (format === 'csv')
        for (const { name } of product.attributes) attributes.getOrInsert(name, attributes.size)
    }
    if (attributes.size > attributeColumnsMax || attributes.size * rowsCount > attributeCellsMax)
      throw conflict(
        'the attributes have too many different names for the columns of a CSV file; export JSON Lines instead',
      )
  }
  const isSmall =
    sizeBytes + attributes.size * rowsCount <= importSizeBytesMax && rowsCount <= importProductsMax
  return { options, attributes, isSmall, hasShippingClasses: node.shippingClasses.all.classes.length > 0 }
}

/** Yields the parts of the file. JSON Lines needs only the audience of the `layout`. */
async function* exportChunks(
  shop: AppContext,
  selection: Selection,
  format: FileFormat,
  layout: CsvLayout,
  tracking: Tracking,
): AsyncGenerator<ExportPart> {
  const { node } = shop
  const { digits } = node.catalog.currency()
  if (format === 'csv') yield formatCsvHeader(layout)
  for await (const texts of readBatches(node, selection)) {
    const products = texts.map((text) => parseProduct(text))
    const levels = await readLevels(node, products, tracking)
    for (const product of products)
      yield {
        id: product.handle,
        format: () =>
          format === 'csv'
            ? formatCsvProduct(product, layout, digits, levels)
            : formatJsonLine(shop, product, levels, layout.audience),
      }
  }
}

/** The query of the export. */
export const catalogExportQuery = productFilterQuery.extend({
  format: z
    .enum(['csv', 'jsonl', 'xlsx'])
    .default('csv')
    .describe('`xlsx` is a workbook with the columns of the CSV file'),
  ...partQuery.shape,
})

/**
 * Sends the products that match a filter as CSV, as JSON Lines or as a workbook. If no quorum of voters
 * responds, the export omits the stock levels, and its headers mark it as stale.
 * @throws `conflict` if the products don't fit into the format, or into one import
 */
export async function exportCatalog(
  visit: AdminVisit,
  { format: wanted, part, ...filter }: z.output<typeof catalogExportQuery>,
): Promise<Response> {
  const { shop, context } = visit
  const { node, responses } = shop
  if (wanted === 'xlsx' && part !== undefined) throw invalidField('part', 'a workbook has no parts')
  const format = wanted === 'xlsx' ? 'csv' : wanted
  const isFiltered = Object.values(filter).some((value) => value !== undefined)
  const selection = isFiltered ? (await listMatchingHandles(shop, filter)).sort() : null
  const stem = isFiltered ? 'catalog-filtered' : 'catalog'
  const tracking = await readTracking(node)
  const headers = staleHeaders({ stale: tracking === 'unknown' })
  const { isSmall, ...columns } = await survey(node, selection, format)
  const layout = { ...columns, cluster: node.clusterId(), audience: toAudience(visit.staff) }
  const read = () => exportChunks(shop, selection, format, layout, tracking)
  if (wanted !== 'xlsx') return await sendImportable(visit, { stem, format, read, isSmall, headers })
  const csv = toChunks(responses.formatParts(`${stem}.csv`, read()))
  const chunks = await toWorkbook(csv, 'Products', getColumnKind)
  return responses.download(context, `${stem}.xlsx`, chunks, { 'Content-Type': workbookType, ...headers })
}
