/**
 * Converts a product from an import file to a patch for the catalog's product. Fields that the file omits are
 * left unchanged.
 */

import type { FileProduct, FileVariant } from '#features/imports/formats/format.ts'
import { regularPriceWarning, type Warn } from '#features/imports/warnings.ts'
import { excelCellLengthMax, looksConverted, normalizeCell, quote } from '#http/core/csv/cells.ts'
import { LineError } from '#http/core/csv/table.ts'
import { setAttributes } from '#node/shop/catalog/attributes.ts'
import { deriveOptions } from '#node/shop/catalog/merge.ts'
import { descriptionLengthMax, type ProductFields, type ProductPatch } from '#node/shop/catalog/product.ts'
import { matchVariants } from '#node/shop/catalog/variant-matching.ts'
import {
  findFormerPrice,
  variantTitle,
  variantsMax,
  type Variant,
  type VariantPatch,
} from '#node/shop/catalog/variant.ts'
import { ascending } from '#util/comparators.ts'
import { nested, withValues } from '#util/message.ts'
import type { ValueReader } from './values.ts'

/**
 * The length limits of `productFieldsSchema`. A longer text is truncated with a warning, so that the whole
 * product is not rejected.
 */
const textLimits = [
  ['title', 'Titles', 500],
  ['description', 'Descriptions', descriptionLengthMax],
  ['vendor', 'Vendors', 255],
  ['category', 'Categories', 255],
  ['seoTitle', 'SEO titles', 500],
  ['seoDescription', 'SEO descriptions', 2_000],
] as const
const listLengthMax = 250
/** No more tags of a cell are read, because far fewer are kept. */
const tagsReadMax = 10_000
const urlLengthMax = 2_000

function shorten(text: string, lengthMax: number, name: string, warn: Warn): string {
  if (text.length <= lengthMax) return text
  warn(
    'shortened',
    withValues('{what} were cut to {count} characters.', { what: nested(name), count: lengthMax }),
  )
  return text.slice(0, lengthMax).replace(/\p{Cs}$/u, '')
}

function fitList<Item>(items: Item[], name: string, warn: Warn): Item[] {
  if (items.length > listLengthMax)
    warn(
      'shortened',
      withValues('Only the first {count} {what} were kept.', { count: listLengthMax, what: nested(name) }),
    )
  return items.slice(0, listLengthMax)
}

function isUrlKept(url: string, warn: Warn): boolean {
  if (url.length > urlLengthMax)
    warn(
      'shortened',
      withValues('Image URLs of more than {count} characters were not kept.', { count: urlLengthMax }),
    )
  return url.length <= urlLengthMax
}

/**
 * Returns whether `cell` is the `stored` text as a spreadsheet program saves it. Such a program changes the
 * kind of line breaks, and Excel cuts a long text.
 */
function isResaved(cell: string, stored: string): boolean {
  if (cell === stored) return true
  const [given, before] = [normalizeCell(cell), normalizeCell(stored)]
  return given === before || (cell.length === excelCellLengthMax && before.startsWith(given))
}

function fitFields(given: FileProduct['fields'], before: ProductFields | null, warn: Warn): ProductPatch {
  const fields = { ...given }
  const { description = '', tags } = fields
  if (description.length > descriptionLengthMax && description.includes(';base64,')) {
    warn('shortened', 'Images that were embedded in very long descriptions were not kept.')
    fields.description = description.replace(/<img\b[^<>]{0,500};base64,[^<>]*>/gi, '')
  }
  for (const [field, name, lengthMax] of textLimits) {
    const text = fields[field]
    if (text === undefined) continue
    fields[field] =
      before && isResaved(text, before[field]) ? before[field] : shorten(text, lengthMax, name, warn)
  }
  if (/[ÃÂ][\u0080-\u00bf]|â€/.test(`${fields.title} ${fields.description}`))
    warn(
      'assumption',
      'Texts have characters such as "Ã©", which were kept. A program has probably misread the file as it opened it.',
    )
  if (tags !== undefined)
    fields.tags = fitList([...new Set(tags.slice(0, tagsReadMax))], 'tags', warn).map((tag) =>
      shorten(tag, 255, 'Tags', warn),
    )
  return fields
}

/** Returns the texts of a product that look as if a spreadsheet program had converted them. */
function listConverted(fields: FileProduct['fields'], variants: readonly VariantPatch[]) {
  const values = variants.flatMap(({ sku, options = {} }) => [sku, ...Object.values(options)])
  const attributeValues = fields.attributes?.flatMap((attribute) => attribute.values) ?? []
  return [fields.title, fields.description, fields.seoDescription, ...values, ...attributeValues].filter(
    looksConverted,
  )
}

function warnOfConversions(
  { fields, variants }: FileProduct,
  before: ProductFields | null,
  warn: Warn,
): void {
  const converted = listConverted(
    fields,
    variants.map((variant) => variant.patch),
  )
  if (converted.length === 0) return
  const known = new Set(before && listConverted(before, before.variants))
  if (converted.some((text) => !known.has(text)))
    warn(
      'assumption',
      'Values such as "4-Mar" were kept. A spreadsheet program has probably taken text for a date.',
    )
}

/**
 * Returns a variant's title if it differs from the title derived from its option values, and otherwise an
 * empty string.
 */
export function getCustomTitle({ title, options }: Pick<Variant, 'title' | 'options'>): string {
  return title === variantTitle(options) ? '' : title
}

/**
 * Returns, for each variant in the file, the existing variant that it updates, or undefined if it is new. A
 * CSV file has no variant ids, so variants are matched by their other fields. Titles are compared only if the
 * file has a column for them.
 */
function findMatches({ variants }: FileProduct, known: readonly Variant[]): (Variant | undefined)[] {
  if (known.length === 0) return []
  const patches = variants.map((variant) => variant.patch)
  const hasTitles = patches.some(({ title }) => title !== undefined)
  const byId = new Map(known.map((item) => [item.id, item]))
  const comparable = known.map((variant) => ({ ...variant, title: hasTitles ? getCustomTitle(variant) : '' }))
  return matchVariants(patches, comparable).map((match) => match && byId.get(match.id))
}

/**
 * Rejects a product if two of its rows have the same SKU and no options or title to tell them apart. That
 * happens in a stock list with one row per warehouse.
 * @throws LineError
 */
function checkRepeatedSkus(variants: readonly FileVariant[]): void {
  const lines = new Map<string, number>()
  for (const { line, patch } of variants) {
    if (!patch.sku || (patch.id ?? patch.options ?? patch.title) !== undefined) continue
    const first = lines.getOrInsert(patch.sku, line)
    if (first !== line)
      throw new LineError(
        line,
        withValues('the SKU {sku} is also in line {line}', { sku: quote(patch.sku), line: first }),
      )
  }
}

/**
 * Sorts a file's variants into the existing product's order if the file has no product title. Such a file is
 * only a price or stock list, and should not reorder the variants.
 */
export function keepVariantOrder(product: FileProduct, before: ProductFields | null): FileProduct {
  if (before === null || product.fields.title !== undefined) return product
  const positions = new Map(before.variants.map(({ id }, position) => [id, position]))
  const matches = findMatches(product, before.variants)
  const positioned = product.variants.map((variant, index) => {
    const match = matches[index]
    return { variant, position: (match && positions.get(match.id)) ?? positions.size }
  })
  positioned.sort(ascending(({ position }) => position))
  return { ...product, variants: positioned.map(({ variant }) => variant) }
}

/**
 * Gives the stock 0 to each new variant whose quantity could not be read. Without a quantity, the variant would
 * be untracked, and sell without a limit.
 */
export function trackUnreadableStock(
  product: FileProduct,
  before: ProductFields | null,
  { unreadableStockLines, warn }: ValueReader,
): FileProduct {
  if (unreadableStockLines.size === 0) return product
  const matches = findMatches(product, before?.variants ?? [])
  const variants = product.variants.map((variant, at) => {
    const { line, stockLine = line, stock } = variant
    if (matches[at] !== undefined || stock === 'untracked' || !unreadableStockLines.has(stockLine))
      return variant
    warn('assumption', 'New variants whose quantity could not be read have the stock 0.')
    return { ...variant, stock: { ...(typeof stock === 'object' && stock), quantity: 0 } }
  })
  return { ...product, variants }
}

function chooseTitle({ title, options }: VariantPatch, match: Variant | undefined): string | undefined {
  if (title) return title
  if (match === undefined) return variantTitle(options ?? {})
  const derived = variantTitle(options ?? match.options)
  if (getCustomTitle(match) !== '') return title === undefined ? undefined : derived
  return derived === variantTitle(match.options) ? undefined : derived
}

/**
 * Returns the product's options in the order of the file's columns, or undefined if no variant's options
 * change.
 */
function chooseOptions(
  { optionNames, variants }: FileProduct,
  matches: readonly (Variant | undefined)[],
  known: readonly Variant[],
): ProductPatch['options'] {
  const all = variants.map(({ patch }, index) => ({ options: patch.options ?? matches[index]?.options }))
  const isSame = all.every(
    ({ options }, index) =>
      known[index] !== undefined && JSON.stringify(options) === JSON.stringify(known[index].options),
  )
  if (isSame || variants.every(({ patch }) => patch.options === undefined)) return undefined
  return deriveOptions(all).sort(ascending(({ name }) => optionNames.indexOf(name)))
}

/**
 * Copies each stored image's focal point to the imported image with the same `src`, unless the file has a
 * cell for the focal point. Only Souk's export has that column, so other files would erase the focal points.
 */
function keepFocalPoints(images: ProductFields['images'] | undefined, stored: ProductFields['images'] = []) {
  return images?.map((image) => ({ ...stored.find((item) => item.src === image.src), ...image }))
}

/**
 * Returns the product's new image list: the images in `kept`, followed by the file's other images. Returns
 * undefined if the file adds no image.
 *
 * If the file has only some of the product's rows, the caller passes the existing images as `kept`. Otherwise
 * `kept` is empty, so the file's images replace the existing ones.
 */
function chooseImages(product: FileProduct, kept: ProductFields['images'], warn: Warn) {
  const known = new Set(kept.map(({ src }) => src))
  const added = product.images.filter(({ src }) => !known.has(src) && isUrlKept(src, warn))
  if (added.length === 0) return undefined
  const images = added.map((image) => ({ ...image, alt: shorten(image.alt, 500, 'Alt texts', warn) }))
  return fitList([...kept, ...images], 'images', warn)
}

/** Returns whether a patch changes the price of a variant that is on sale, and leaves its regular price. */
function setsSalePrice({ price, compareAtPrice }: VariantPatch, match: Variant | undefined): boolean {
  if (match === undefined || price === undefined || compareAtPrice !== undefined) return false
  return price.amount !== match.price.amount && price.amount < (findFormerPrice(match)?.amount ?? 0)
}

/**
 * Returns the patch for a product that begins on `line`.
 * @throws LineError
 */
export function toPatch(
  product: FileProduct,
  before: ProductFields | null,
  { line, warn, deletesVariants }: { line: number; warn: Warn; deletesVariants: boolean },
): ProductPatch {
  const { fields, variants } = product
  if (before === null) {
    if (fields.title === undefined)
      throw new LineError(line, 'there is no such product, and a new one needs a title')
    const unpriced =
      variants.length === 0 ? { line } : variants.find(({ patch }) => patch.price === undefined)
    if (unpriced !== undefined) throw new LineError(unpriced.line, 'the price is missing')
  }
  if (variants.length > variantsMax)
    throw new LineError(
      line,
      withValues('the product has {count} variants, and Souk allows {max}; split it', {
        count: variants.length,
        max: variantsMax,
      }),
    )
  if (fields.title === undefined) checkRepeatedSkus(variants)
  const known = before?.variants ?? []
  const matches = findMatches(product, known)
  warnOfConversions(product, before, warn)
  if (variants.some(({ patch }, at) => setsSalePrice(patch, matches[at])))
    warn('assumption', regularPriceWarning)
  const { attributes = [], ...others } = fields
  const patch = fitFields(others, before, warn)
  if (attributes.length > 0) patch.attributes = setAttributes(before?.attributes ?? [], attributes)
  const keepsVariants =
    variants.length > 0 &&
    !deletesVariants &&
    matches.filter((match) => match !== undefined).length < known.length
  const isPartial = keepsVariants || product.isContinuation === true
  patch.images = keepFocalPoints(
    chooseImages(product, isPartial ? (before?.images ?? []) : [], warn),
    before?.images,
  )
  if (variants.length === 0) return patch
  patch.options = chooseOptions(product, matches, known)
  patch.variants = variants.map(({ patch: variant }, index) => ({
    ...variant,
    id: matches[index]?.id,
    title: chooseTitle(variant, matches[index]),
    image: variant.image && !isUrlKept(variant.image, warn) ? undefined : variant.image,
  }))
  return patch
}
