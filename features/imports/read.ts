/** Phase 1 of an import: validates the file and spools its changes to disk, before the catalog is touched. */

import { setImmediate } from 'node:timers/promises'
import { z } from 'zod'
import { toCanonicalPath, urlLengthMax } from '#features/redirects/node/redirect.ts'
import { redirectsOf } from '#features/redirects/service.ts'
import type { AppContext } from '#http/core/context.ts'
import type { Table } from '#http/core/csv/open.ts'
import { listFieldErrors, parseJson } from '#http/core/routes/input.ts'
import { parseInput } from '#http/core/routes/parse-input.ts'
import { findUnsupportedMarkup } from '#http/core/ui/description/unsupported.ts'
import { findImageUrl } from '#http/core/ui/image.ts'
import { productPath } from '#http/shop/catalog/paths.ts'
import { toProductPatch } from '#http/shop/catalog/product-input.ts'
import { handleField, productPatchBody, variantPatchBody } from '#http/shop/catalog/schemas.ts'
import { needsPriorPrice } from '#http/shop/catalog/shown-prices.ts'
import { giftCardSetting } from '#node/shop/catalog/gift-cards.ts'
import { productChangeSchema, type ProductFields, type ProductPatch } from '#node/shop/catalog/product.ts'
import { matchVariants } from '#node/shop/catalog/variant-matching.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { stripBom } from '#util/bom.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import { compiled, omitUndefined } from '#util/id-schemas.ts'
import type { Handle } from '#util/ids.ts'
import { atField, withValues, type Message } from '#util/message.ts'
import { changeSizeBytesMax, type LineChange } from './batches.ts'
import { readCsvProducts, type CsvOptions } from './csv/products.ts'
import { selectByOrigin, selectEdits } from './export-edits.ts'
import { parseExportedStock, selectStock } from './exported-stock.ts'
import { markOrigins, parseExportedValues } from './exported-values.ts'
import type { FileVariant } from './formats/format.ts'
import { listChosenFields } from './kinds.ts'
import { checkCount } from './limits.ts'
import { reportCounts, type Run } from './run.ts'
import type { FileKind } from './schemas.ts'
import { createLocationFinder, resolveShelves } from './shelves.ts'
import { createShippingClassRule } from './shipping-classes.ts'
import { Spool, readLines } from './spool.ts'
import { type MergeChange, stockField } from './stock.ts'
import { createTaxClassRule } from './tax-classes.ts'
import type { Translations } from './translations.ts'
import { checkUndoing, editsQuestion } from './undoing.ts'
import type { Warn } from './warnings.ts'

/** A CSV file or a workbook, with the kind of its content. */
export type OpenedFile = Table & { readonly kind: FileKind }

/** A file of products that has been read. */
export type Spooled = Translations & {
  /** Each line is a `LineChange`. */
  readonly changes: Spool
  /** Each line is `[line, redirect]`. */
  readonly redirects: Spool
  /** The number of products. */
  count: number
}

/** The product in a line of JSON Lines. */
type JsonProduct = {
  readonly handle: Handle
  readonly previousHandle: Handle | undefined
  readonly fields: Omit<ProductPatch, 'variants'>
  readonly variants: readonly FileVariant[]
}

/** Yield to the event loop after this many products. */
const productsPerTick = 100
/** The length limit of a line in a JSON Lines import. It is well above the size limit of a product. */
const lineLengthMax = 8 * 1024 * 1024

const exportedStockField = z
  .string()
  .refine(
    (note) => parseExportedStock(note) !== undefined,
    'must stay as it was exported; edit stock instead',
  )
  .transform(parseExportedStock)

const exportedValuesField = z
  .string()
  .refine((note) => parseExportedValues(note) !== undefined, 'must stay as it was exported')
  .transform(parseExportedValues)

/** One line of a JSON Lines import. */
export const productLine = productPatchBody.extend({
  handle: handleField,
  previousHandle: handleField.optional(),
  variants: z
    .array(
      variantPatchBody.extend({
        stock: stockField,
        stockAtExport: exportedStockField.optional(),
        valuesAtExport: exportedValuesField.optional(),
      }),
    )
    .min(1)
    .max(variantsMax)
    .optional(),
})

/**
 * Yields the changes in file order.
 * @throws `invalid-request` for a malformed file
 */
async function* readCsvChanges(run: Run, csv: OpenedFile): AsyncGenerator<LineChange> {
  const { shop, choice, deletesVariants, restores, tally, questions } = run
  const { catalog, settings } = shop.node
  const { timeZone, locale } = shop.i18n
  const options: CsvOptions = {
    ...choice,
    kind: csv.kind,
    isChosen: (choice.kind ?? choice.columns) !== undefined,
    chosenFields: listChosenFields(csv.header, choice.columns),
    deletesVariants,
    restores,
    keepsShop: (product) => questions.ask(editsQuestion, product) === 'keep',
    cluster: shop.node.clusterId(),
    formerClusters: shop.node.listFormerClusters(),
    currency: catalog.currency(),
    sellsGiftCards: settings.read(giftCardSetting).value.isMultiPurpose,
    current: (handle) => catalog.product(handle),
    findBySku: (sku) => catalog.variantsBySkuInAnyCase(sku, 2).map((variant) => variant.handle),
    findStock: createLocationFinder(run),
    nowMs: shop.now(),
    timeZone,
    hasShippingClasses: shop.node.shippingClasses.all.classes.length > 0,
    taxClasses: shop.node.quotes.taxClasses(),
    locale,
  }
  await using rows = await Spool.open()
  yield* readCsvProducts(csv, rows, options, tally)
}

async function* readJsonLines(run: Run): AsyncGenerator<LineChange> {
  const { shop, file, tally } = run
  const seen = new Set<string>()
  let line = 0
  for await (const raw of readLines(file(), 'the file', lineLengthMax)) {
    line += 1
    // Yield here too, because rejected lines never reach the caller.
    if (line % productsPerTick === 0) await setImmediate()
    const text = line === 1 ? stripBom(raw) : raw
    if (text.trim() === '') continue
    const product = parseJsonProduct(text, line, shop)
    if ('reason' in product) tally.reject({ line, reason: product.reason })
    else if (seen.has(product.handle)) tally.reject({ line, reason: 'the handle occurs twice in the file' })
    else {
      checkCount(seen.add(product.handle).size)
      const item = toJsonChange(run, product, line)
      if (item !== null) yield item
    }
  }
}

/**
 * Returns the stock to import for each variant of a line. Of an export, only the edits apply to a variant
 * that the shop has or had, because a deleted variant keeps its stock.
 */
function readStocks(
  { node: { catalog } }: AppContext,
  variants: readonly FileVariant[],
  before: ProductFields | null,
): LineChange['stock'] {
  const findMatches = () =>
    matchVariants(
      variants.map(({ patch }) => patch),
      before?.variants ?? [],
    )
  let matches: ReturnType<typeof findMatches> | undefined
  return variants.map(({ patch: { id }, stock, exportedStock }, at) => {
    if (exportedStock === undefined) return stock
    const isKnown = id ? catalog.variantLabel(id).title !== '' : (matches ??= findMatches())[at] !== undefined
    return selectStock(stock, exportedStock, !isKnown)
  })
}

/** Returns the line's product, or an error message. */
function parseJsonProduct(text: string, line: number, shop: AppContext): JsonProduct | { reason: Message } {
  try {
    const parsed = parseInput(compiled(productLine), parseJson(text, 'the line'))
    if (!parsed.success) return { reason: describeFirstIssue(parsed.error) }
    const { handle, previousHandle, variants: given, ...body } = parsed.data
    // As in a CSV file, a weight of 0 means no weight.
    const plain = given?.map(
      ({ stock: _stock, stockAtExport: _level, valuesAtExport: _values, ...variant }) =>
        variant.weightGrams === 0 ? { ...variant, weightGrams: null } : variant,
    )
    const { variants: patches = [], ...fields } = toProductPatch(
      { ...body, variants: plain },
      shop.node.catalog.currency(),
    )
    const variants = patches.map((patch, at): FileVariant => {
      const { stock, stockAtExport: exportedStock, valuesAtExport: exportedValues } = given![at]!
      return {
        line,
        patch,
        stock: stock === null ? 'untracked' : (stock ?? null),
        exportedStock,
        exportedValues,
      }
    })
    return { handle, previousHandle, fields, variants }
  } catch (error) {
    rethrowUnexpected(error)
    return { reason: error.source.message }
  }
}

/** Returns the change of a line, or null if there is nothing to send. */
function toJsonChange(
  { shop, tally, restores, questions }: Run,
  product: JsonProduct,
  line: number,
): LineChange | null {
  const { handle, previousHandle } = product
  const { catalog, clusterId, listFormerClusters } = shop.node
  const clusters = { cluster: clusterId(), formerClusters: listFormerClusters() }
  const exportedHandle = previousHandle ?? handle
  const isExported = product.variants.some((one) => (one.exportedStock ?? one.exportedValues) !== undefined)
  const before = isExported ? (catalog.product(exportedHandle) ?? catalog.product(handle)) : null
  const warn: Warn = (code, message) => tally.warnings.add(code, message, { handle, line })
  const edits = selectByOrigin(
    product,
    { before, ...markOrigins(clusters, exportedHandle), restores, warn },
    () => questions.ask(editsQuestion, { handle, line }) === 'keep',
    (comparison) => selectEdits(product, comparison),
  )
  if (edits === null) return tally.leaveAlone({ handle, line }, [])
  const variants = edits.variants.map(({ patch }) => patch)
  const fields = { ...edits.fields, ...(variants.length > 0 && { variants }) }
  const change = { op: 'merge', handle, ...omitUndefined({ previousHandle }), fields } as const
  return { line, change, stock: readStocks(shop, edits.variants, before) }
}

function describeFirstIssue(error: z.ZodError): Message {
  const { path = '', message = 'not valid' } = listFieldErrors(error)[0] ?? {}
  return path === '' ? message : atField(path, message)
}

/**
 * Warns of values that are imported but have no effect: markup that pages don't show, and images without a
 * full URL.
 */
function warnOfUnused({ description = '', images = [], variants = [] }: ProductPatch, warn: Warn): void {
  for (const name of findUnsupportedMarkup(description))
    warn(
      'markup',
      withValues("Descriptions have markup that is kept, but that pages don't show: {name}.", { name }),
    )
  const sources = [...images.map((image) => image.src), ...variants.flatMap(({ image }) => image ?? [])]
  if (sources.some((src) => findImageUrl(src) === null))
    warn('unsupported', "Images without a full URL (https://…) were kept, but pages don't show them.")
}

const priorPriceAssumption =
  'The compare-at prices of new products are shown as they are. In the EU, each must be the lowest price at which you offered it in the 30 days before its reduction.'

const redirectedAssumption =
  'New products have URLs that redirect to other products. If you have changed their handles in Souk, change them in the file too, or they will exist twice.'

function isRedirected(shop: AppContext, change: MergeChange): boolean {
  if (change.previousHandle !== undefined) return false
  const target = redirectsOf(shop).findTarget(toCanonicalPath(productPath(change.handle)))
  return target?.startsWith('/products/') === true && !shop.node.catalog.hasProduct(change.handle)
}

function hasReduction({ variants = [] }: ProductPatch): boolean {
  return variants.some(({ price, compareAtPrice }) => (compareAtPrice?.amount ?? 0) > (price?.amount ?? 0))
}

/** Yields the changes as they would be sent, each with the warnings of the rules for tax and shipping classes. */
async function* readChanges(run: Run, csv: OpenedFile | null) {
  const applyTaxClassRule = createTaxClassRule(run.shop)
  const applyShippingClassRule = createShippingClassRule(run.shop)
  for await (const item of csv ? readCsvChanges(run, csv) : readJsonLines(run)) {
    const taxed = applyTaxClassRule(item.change)
    const { change, warnings } = applyShippingClassRule(taxed.change)
    const wanted: MergeChange = { ...change, ...(!run.deletesVariants && { keepsOtherVariants: true }) }
    yield { ...item, change: wanted, warnings: [...taxed.warnings, ...warnings] }
  }
}

/** Returns an item as JSON. A product that is too large only with its stamps goes without them. */
function formatLine(item: LineChange): string {
  const text = JSON.stringify(item)
  if (Buffer.byteLength(text) <= changeSizeBytesMax) return text
  return JSON.stringify({ ...item, change: { ...item.change, stamps: undefined } })
}

/** Writes the valid changes of a file to `spooled`. `csv` is null for JSON Lines. */
export async function spoolChanges(run: Run, csv: OpenedFile | null, spooled: Spooled): Promise<void> {
  const { shop, tally } = run
  // Looking up a redirect costs a hash and a query for each product, which a shop without any can skip.
  const hasRedirects = (await redirectsOf(shop).list({ limit: 1 })).items.length > 0

  for await (const item of resolveShelves(run, checkUndoing(run, readChanges(run, csv)))) {
    const {
      line,
      change,
      stock = [],
      stockLines,
      expectedQuantities,
      storeChanges,
      oldPaths,
      warnings,
    } = item
    const isNewAndReduced = hasReduction(change.fields) && !shop.node.catalog.hasProduct(change.handle)
    const wanted = { ...change, ...(isNewAndReduced && { trustsCompareAtPrices: true }) }
    const checked = compiled(productChangeSchema).safeParse(wanted)
    const stockPart = (storeChanges !== undefined || stock.some((one) => one !== null)) && {
      stock,
      stockLines,
      ...omitUndefined({ expectedQuantities, storeChanges }),
    }
    const text = checked.success
      ? formatLine({ line, change: checked.data as MergeChange, ...stockPart })
      : ''
    if (!checked.success) tally.reject({ line, reason: describeFirstIssue(checked.error) })
    else if (Buffer.byteLength(text) > changeSizeBytesMax)
      tally.reject({ line, reason: 'the product is too large' })
    else {
      const warn: Warn = (code, message) => tally.warnings.add(code, message, { handle: change.handle, line })
      for (const message of warnings) warn('assumption', message)
      warnOfUnused(change.fields, warn)
      if (isNewAndReduced && needsPriorPrice(shop.node)) warn('assumption', priorPriceAssumption)
      if (hasRedirects && isRedirected(shop, change)) warn('assumption', redirectedAssumption)
      await spooled.changes.appendLine(text)
      const target = productPath(change.handle)
      for (const path of target.length > urlLengthMax ? [] : new Set(oldPaths))
        await spooled.redirects.appendLine(JSON.stringify([line, { path, target }]))
      for (const one of item.translations ?? []) {
        spooled.languages.add(one.language)
        await spooled.translations.appendLine(JSON.stringify(one))
      }
      if ((spooled.count += 1) % productsPerTick !== 0) continue
      reportCounts(run, spooled.count, false)
      await setImmediate()
    }
  }
  reportCounts(run, spooled.count, false)
}
