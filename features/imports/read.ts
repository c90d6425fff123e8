/** Phase 1 of an import: validates the file and spools its changes to disk, before the catalog is touched. */

import { setImmediate } from 'node:timers/promises'
import { z } from 'zod'
import { toCanonicalPath, urlLengthMax } from '#features/redirects/node/redirect.ts'
import { redirectsOf } from '#features/redirects/service.ts'
import type { AppContext } from '#http/core/context.ts'
import { importProductsMax } from '#http/core/csv/limits.ts'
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
import { productChangeSchema, type ProductPatch } from '#node/shop/catalog/product.ts'
import { matchVariants } from '#node/shop/catalog/variant-matching.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import { stripBom } from '#util/bom.ts'
import { SoukError, isSoukError } from '#util/errors.ts'
import { compiled, omitUndefined } from '#util/id-schemas.ts'
import type { Sku } from '#util/ids.ts'
import { atField, withValues, type Message } from '#util/message.ts'
import { changeSizeBytesMax, type ImportTally, type LineChange } from './batches.ts'
import { readCsvProducts } from './csv/products.ts'
import { parseExportedStock, selectStock } from './exported-stock.ts'
import type { FormatContext, ProductLookup } from './formats/format.ts'
import { Spool, readLines } from './spool.ts'
import { type MergeChange, stockField } from './stock.ts'
import { createTaxClassRule } from './tax-classes.ts'
import type { Translations } from './translations.ts'
import type { Warn } from './warnings.ts'

/**
 * An uploaded file. `csv` is null for JSON Lines. If `deletesVariants` is set and the file lists some
 * variants of a product, the product's other variants are deleted.
 */
export type ImportSource = Readonly<{ file: Spool; csv: Table | null; deletesVariants: boolean }> &
  Pick<FormatContext, 'kind' | 'isChosen' | 'language' | 'metafields'>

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

/** One line of a JSON Lines import. */
export const productLine = productPatchBody.extend({
  handle: handleField,
  previousHandle: handleField.optional(),
  variants: z
    .array(variantPatchBody.extend({ stock: stockField, stockAtExport: exportedStockField.optional() }))
    .min(1)
    .max(variantsMax)
    .optional(),
})

/**
 * Yields the changes in file order.
 * @throws `invalid-request` for a malformed file
 */
async function* readChanges(
  shop: AppContext,
  { csv, file, ...format }: ImportSource,
  tally: ImportTally,
): AsyncGenerator<LineChange> {
  const currency = shop.node.catalog.currency()
  if (csv === null)
    return yield* readJsonLines(readLines(file.chunks(), 'the file', lineLengthMax), shop, tally)
  const current: ProductLookup = (handle) => shop.node.catalog.product(handle)
  const findBySku = (sku: Sku) => shop.node.catalog.variantsBySkuInAnyCase(sku, 2).map(({ handle }) => handle)
  await using rows = await Spool.open()
  const { timeZone, locale } = shop.i18n
  const sellsGiftCards = shop.node.settings.read(giftCardSetting).value.isMultiPurpose
  const options = {
    currency,
    sellsGiftCards,
    current,
    findBySku,
    ...format,
    nowMs: shop.now(),
    timeZone,
    locale,
  }
  yield* readCsvProducts(csv, rows, options, tally)
}

async function* readJsonLines(
  lines: AsyncIterable<string>,
  shop: AppContext,
  tally: ImportTally,
): AsyncGenerator<LineChange> {
  const seen = new Set<string>()
  let line = 0
  for await (const raw of lines) {
    line += 1
    // Yield here too, because rejected lines never reach the caller.
    if (line % productsPerTick === 0) await setImmediate()
    const text = line === 1 ? stripBom(raw) : raw
    if (text.trim() === '') continue
    const product = parseJsonChange(text, shop)
    if ('reason' in product) tally.reject({ line, reason: product.reason })
    else if (seen.has(product.change.handle))
      tally.reject({ line, reason: 'the handle occurs twice in the file' })
    else {
      if (seen.size >= importProductsMax)
        throw new SoukError(
          'too-large',
          withValues('an import can have at most {count} products', { count: importProductsMax }),
        )
      seen.add(product.change.handle)
      yield { line, ...product }
    }
  }
}

/**
 * Returns the stock to import for each variant of a line. Of an export, only the edits apply to a variant
 * that the shop has or had, because a deleted variant keeps its stock.
 */
function readStocks(
  { node: { catalog } }: AppContext,
  { handle, previousHandle = handle, variants = [] }: z.output<typeof productLine>,
): LineChange['stock'] {
  const findMatches = () =>
    matchVariants(
      variants.map(({ id, sku, title, options }) => ({ id, sku, title, options })),
      (catalog.product(previousHandle) ?? catalog.product(handle))?.variants ?? [],
    )
  let matches: ReturnType<typeof findMatches> | undefined
  return variants.map(({ id, stock, stockAtExport }, at) => {
    const given = stock === null ? 'untracked' : (stock ?? null)
    if (stockAtExport === undefined) return given
    const isKnown = id ? catalog.variantLabel(id).title !== '' : (matches ??= findMatches())[at] !== undefined
    return selectStock(given, stockAtExport, !isKnown)
  })
}

/** Returns the line's change, or an error message. */
function parseJsonChange(text: string, shop: AppContext): Omit<LineChange, 'line'> | { reason: Message } {
  try {
    const parsed = parseInput(compiled(productLine), parseJson(text, 'the line'))
    if (!parsed.success) return { reason: describeFirstIssue(parsed.error) }
    const { handle, previousHandle, variants, ...patch } = parsed.data
    // As in a CSV file, a weight of 0 means no weight.
    const withoutStock = variants?.map(({ stock: _stock, stockAtExport: _exported, ...variant }) =>
      variant.weightGrams === 0 ? { ...variant, weightGrams: null } : variant,
    )
    const fields = toProductPatch({ ...patch, variants: withoutStock }, shop.node.catalog.currency())
    const stock = readStocks(shop, parsed.data)
    return { change: { op: 'merge', handle, ...omitUndefined({ previousHandle }), fields }, stock }
  } catch (error) {
    if (isSoukError(error)) return { reason: error.source.message }
    throw error
  }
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
  const sources = [...images.map(({ src }) => src), ...variants.flatMap(({ image }) => image ?? [])]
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

/**
 * Writes the valid changes to `changes` as `LineChange`s, and their redirects to `redirects` as
 * `[line, redirect]`. Passes their translations to `translations`, and their running count to `onProgress`.
 */
export async function spoolChanges(
  shop: AppContext,
  source: ImportSource,
  {
    changes,
    redirects,
    translations,
  }: Readonly<{ changes: Spool; redirects: Spool; translations: Translations }>,
  tally: ImportTally,
  onProgress: (count: number) => void,
): Promise<void> {
  const applyTaxClassRule = createTaxClassRule(shop)
  // Looking up a redirect costs a hash and a query for each product, which a shop without any can skip.
  const hasRedirects = (await redirectsOf(shop).list({ limit: 1 })).items.length > 0
  let count = 0
  for await (const item of readChanges(shop, source, tally)) {
    const { line, stock = [], stockLines, oldPaths } = item
    const { change, warnings } = applyTaxClassRule(item.change)
    const isNewAndReduced = hasReduction(change.fields) && !shop.node.catalog.hasProduct(change.handle)
    const wanted = {
      ...change,
      ...(!source.deletesVariants && { keepsOtherVariants: true }),
      ...(isNewAndReduced && { trustsCompareAtPrices: true }),
    }
    const checked = compiled(productChangeSchema).safeParse(wanted)
    const stockPart = stock.some((one) => one !== null) && { stock, stockLines }
    const text = checked.success ? JSON.stringify({ line, change: checked.data, ...stockPart }) : ''
    if (!checked.success) tally.reject({ line, reason: describeFirstIssue(checked.error) })
    else if (Buffer.byteLength(text) > changeSizeBytesMax)
      tally.reject({ line, reason: 'the product is too large' })
    else {
      const subject = { handle: change.handle, line }
      for (const message of warnings) tally.warnings.add('assumption', message, subject)
      warnOfUnused(change.fields, (code, message) => tally.warnings.add(code, message, subject))
      if (isNewAndReduced && needsPriorPrice(shop.node))
        tally.warnings.add('assumption', priorPriceAssumption, subject)
      if (hasRedirects && isRedirected(shop, change))
        tally.warnings.add('assumption', redirectedAssumption, subject)
      await changes.appendLine(text)
      const target = productPath(change.handle)
      for (const path of target.length > urlLengthMax ? [] : new Set(oldPaths))
        await redirects.appendLine(JSON.stringify([line, { path, target }]))
      for (const one of item.translations ?? []) await translations.add(one)
      count += 1
      if (count % productsPerTick !== 0) continue
      onProgress(count)
      await setImmediate()
    }
  }
  onProgress(count)
}
