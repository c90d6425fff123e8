/**
 * Reads Shopify's product CSV: one row per variant or image, with the product's own fields in the row that
 * has its title.
 */

import type { z } from 'zod'
import { parseExportedStock, type ExportedStock } from '#features/imports/exported-stock.ts'
import { parseExportedValues, type ExportedValues } from '#features/imports/exported-values.ts'
import { parseBoolean, quote } from '#http/core/csv/cells.ts'
import type { Row } from '#http/core/csv/table.ts'
import { toPropertyKey } from '#http/shop/catalog/properties.ts'
import { splitLines } from '#node/shop/catalog/attributes.ts'
import type { ProductFields, ProductStatus } from '#node/shop/catalog/product.ts'
import { singleVariantTitle, type VariantPatch, deliveryNames } from '#node/shop/catalog/variant.ts'
import type { ImportedStock } from '#node/shop/stock/stock.ts'
import { ascending } from '#util/comparators.ts'
import { focalPointSchema } from '#util/image.ts'
import { tryParseJson } from '#util/json.ts'
import { nested, withValues } from '#util/message.ts'
import { metadataPatchSchema } from '#util/metadata.ts'
import type { CsvFormat, FileProduct, Rows } from './format.ts'
import { checkRepeatedOptions, createTitleCheck, findMeaning } from './lists.ts'
import { readMetafields, toFeedMetadata, toWords } from './metafields.ts'
import { checkOptionNames, readCategoryPath } from './names.ts'
import { findShopifyColumns, shopifyTitles, type ShopifyColumns, type Reading } from './shopify-columns.ts'
import { createIdentifier, fitToList, isListBySku } from './shopify-handles.ts'

/** The columns of Shopify's app for Google, named as in the product feed. */
const audienceColumns = ['gender', 'age_group'] as const
const productColumns = [
  ...audienceColumns,
  'title',
  'description',
  'vendor',
  'type',
  'category',
  'tags',
  'published',
  'status',
  'seoTitle',
  'seoDescription',
  'metadata',
  'giftCard',
] as const
const attributeColumns = [
  'tracker',
  'quantity',
  'policy',
  'compareAtPrice',
  'currentSaleEnd',
  'salePrice',
  'cost',
  'barcode',
  'grams',
  'weight',
  'taxable',
  'requiresShipping',
  'variantImage',
  'variantTitle',
  'taxClass',
  'totalMeasure',
  'totalMeasureUnit',
  'baseMeasure',
  'baseMeasureUnit',
  'variantMetadata',
  ...deliveryNames,
] as const

const numberFields = [
  'price',
  'compareAtPrice',
  'salePrice',
  'cost',
  'quantity',
  'grams',
  'weight',
  'totalMeasure',
  'baseMeasure',
] as const

function readStatus({ columns, values }: Reading, row: Row): ProductStatus | undefined {
  const status = row.text(columns.status)?.toLowerCase() ?? ''
  const published = row.textOrEmpty(columns.published)
  if (status === '' && published === '') return undefined
  if (!['active', 'draft', 'archived', 'unlisted', ''].includes(status))
    throw row.toError(
      withValues('{value} is not a valid status; use active, draft or archived', { value: quote(status) }),
    )
  const isPublished = published === '' || parseBoolean(published)
  if (isPublished === undefined)
    throw row.toError(withValues('Published must be TRUE or FALSE, not {value}', { value: quote(published) }))
  if (status === 'unlisted') values.warn('unsupported', 'Souk has no unlisted products, so they are drafts.')
  if (status === 'archived') return 'archived'
  return isPublished && (status === 'active' || status === '') ? 'active' : 'draft'
}

/**
 * Returns the product's category: the merchant's own "Type" if it is given, or else the last level of the
 * category in Shopify's taxonomy.
 */
function readCategory({ columns, values }: Reading, row: Row): string | undefined {
  const type = row.text(columns.type)
  const path = row.text(columns.category)
  if (!path) return type ?? path
  const isId = /^(?:\d+|gid:.*|[a-z]{2}(?:-\d+)+)$/.test(path)
  if (!type && !isId) return readCategoryPath(path.replace(/^\d+ - /, ''), values.warn)
  values.ignore(row, columns.category)
  return type
}

/** Reads a cell of JSON. Returns undefined if the cell is empty or invalid. */
function readJson<Value>(
  { columns, values }: Reading,
  row: Row,
  field: 'metadata' | 'variantMetadata' | 'focalPoint',
  schema: z.ZodType<Value>,
): Value | undefined {
  const text = row.text(columns[field])
  if (!text) return undefined
  const { success, data } = schema.safeParse(tryParseJson(text))
  return success ? data : values.skip(columns[field], 'JSON as in the export')
}

/**
 * Returns a product's metadata, with its gender and age group, and with what its metafields and its linked
 * options mean to the product feed.
 */
function readMetadata(reading: Reading, head: Row): FileProduct['fields']['metadata'] {
  const { metafields, options } = reading.columns
  const links = options.map(({ name, linkedTo }) => ({
    name: head.textOrEmpty(name),
    id: head.textOrEmpty(linkedTo),
  }))
  const meanings = toFeedMetadata([...metafields.filter(({ column }) => head.isFilled(column)), ...links])
  for (const field of audienceColumns) {
    // Drop a note in parentheses, as in "Adult (13+ years old)".
    const value = head.text(reading.columns[field])?.split('(')[0]!.trim()
    if (value) meanings[toPropertyKey(field)] = value
  }
  const metadata = readJson(reading, head, 'metadata', metadataPatchSchema)
  return Object.keys(meanings).length > 0 ? { ...meanings, ...metadata } : metadata
}

function readFields(reading: Reading, head: Row, before: ProductFields | null): FileProduct['fields'] {
  const { columns, values } = reading
  const isGiftCard = parseBoolean(head.textOrEmpty(columns.giftCard))
  const isHeldBack = isGiftCard === true && !values.sellsGiftCards && !before?.isGiftCard
  if (isHeldBack)
    values.warn(
      'unsupported',
      'Gift cards are imported as drafts. To sell them, confirm in their settings how they are taxed, and import the file again.',
    )
  const status = readStatus(reading, head)
  const order = splitLines(head.textOrEmpty(columns.attributeOrder))
  const tags = head.text(columns.tags)?.split(',')
  return {
    title: head.text(columns.title),
    description: head.verbatim(columns.description),
    vendor: head.text(columns.vendor),
    category: readCategory(reading, head),
    tags: tags?.map((tag) => tag.trim()).filter(Boolean),
    status: isHeldBack && status !== 'archived' ? 'draft' : status,
    ...(!isHeldBack && isGiftCard === !before?.isGiftCard && { isGiftCard }),
    seoTitle: head.verbatim(columns.seoTitle),
    seoDescription: head.verbatim(columns.seoDescription),
    metadata: readMetadata(reading, head),
    attributes: readMetafields(columns.metafields, values, head, before?.attributes ?? []).sort(
      ascending(({ name }) => order.indexOf(name)),
    ),
  }
}

/**
 * Counts the product-level values in `row`, such as a vendor, as ignored, because those fields are read only
 * from the product's main row, `head`. Values that merely repeat `head` are not counted.
 */
function ignoreProductFields({ columns, values }: Reading, row: Row, head: Row | undefined): void {
  const all = [
    ...productColumns.map((field) => columns[field]),
    ...columns.metafields.map((metafield) => metafield.column),
  ]
  for (const column of all) if (row.text(column) !== head?.text(column)) values.ignore(row, column)
}

function readImages(reading: Reading, rows: Rows): ProductFields['images'] {
  const { columns, values } = reading
  const found = new Map<string, { image: ProductFields['images'][number]; position: number }>()
  for (const row of rows) {
    const src = row.text(columns.imageSrc)
    const alt = row.verbatim(columns.imageAlt) ?? ''
    const position = Number(row.text(columns.imagePosition)) || Number.MAX_SAFE_INTEGER
    const focalPoint = readJson(reading, row, 'focalPoint', focalPointSchema)
    // An empty cell removes the focal point. Without a valid cell, the image keeps its focal point.
    const focus = (focalPoint !== undefined || row.text(columns.focalPoint) === '') && { focalPoint }
    // Skip duplicate images, because hand-written files often repeat an image in each variant's row.
    if (src) found.getOrInsert(`${position} ${src}`, { image: { src, alt, ...focus }, position })
    else for (const column of [columns.imageAlt, columns.focalPoint]) values.ignore(row, column)
  }
  return [...found.values()].sort(ascending(({ position }) => position)).map(({ image }) => image)
}

/**
 * Returns the rows that describe a variant, which are those with a SKU, price or option value. Any other row
 * only adds an image. If no row has any of the three, each row with another variant field, such as a
 * quantity, counts as a variant.
 */
function selectVariantRows({ columns, values }: Reading, rows: Rows): Row[] {
  const isNamed = (row: Row): boolean =>
    row.isFilled(columns.price) ||
    row.isFilled(columns.sku) ||
    columns.options.some(({ value }) => row.isFilled(value))
  const listAttributes = (row: Row) => attributeColumns.filter((field) => row.isFilled(columns[field]))
  if (!rows.some(isNamed)) return rows.filter((row) => listAttributes(row).length > 0)
  return rows.filter((row) => {
    if (isNamed(row)) return true
    for (const field of listAttributes(row)) values.ignore(row, columns[field])
    return false
  })
}

/**
 * Returns a row's option values by option name, or undefined if it has none. `names` is in the order of
 * `columns.options`.
 */
function readOptions(columns: ShopifyColumns, names: readonly string[], row: Row): VariantPatch['options'] {
  let options: VariantPatch['options']
  for (const [at, { index, value: column }] of columns.options.entries()) {
    const name = names[at]
    const value = row.text(column)
    if (!value) continue
    if (!name) throw row.toError(withValues('option {number} has a value but no name', { number: index + 1 }))
    options ??= {}
    options[name] = value
  }
  return options
}

/**
 * Turns the internal names of the `linked` options into words, so that a filter has one choice for them and
 * for the attributes of other products. A name that the product already has stays, so that its variants still
 * match.
 */
function spellLinked(
  options: VariantPatch['options'],
  linked: readonly string[],
  before: ProductFields | null,
) {
  for (const name of linked) {
    const value = options?.[name]
    if (!value) continue
    const known = before?.options.flatMap(({ values }) => values) ?? []
    const words = toWords(value) || value
    if (!known.includes(value))
      options[name] = known.find((one) => one.toLowerCase() === words.toLowerCase()) ?? words
  }
  return options
}

/** Returns whether the rows have only Shopify's placeholder for a product without options. */
function isPlain({ options }: ShopifyColumns, rows: readonly Row[]): boolean {
  return rows.every((row) =>
    options.every(
      ({ index, value }) => !row.isFilled(value) || (index === 0 && row.text(value) === singleVariantTitle),
    ),
  )
}

function readBarcode({ columns, values }: Reading, row: Row): VariantPatch['barcode'] {
  const code = values.barcode(row, columns.barcode)
  if (!code || !columns.hasSeveralBarcodes) return code
  const [first = null, second] = code
    .split(/[;,]/)
    .map((one) => one.trim())
    .filter(Boolean)
  if (second !== undefined) values.warn('shortened', 'A variant has one barcode in Souk. The first was kept.')
  return first
}

/**
 * Reads the start or the end of a sale. Returns undefined after a warning.
 * @throws LineError if the end of a running sale has two readings, because its price would apply without an
 * end
 */
function readSaleTime(
  { columns, values }: Reading,
  row: Row,
  field: 'saleStart' | 'saleEnd' | 'currentSaleEnd',
): string | undefined {
  const { instants, ambiguity } = values.saleTimes(row, columns[field], field !== 'saleStart')
  if (ambiguity !== undefined && field === 'currentSaleEnd') throw row.toError(ambiguity)
  if (ambiguity !== undefined) return values.skipAmbiguous(columns[field], ambiguity)
  return (
    instants.find((instant) => instant.startsWith('2')) ??
    values.skip(columns[field] ?? columns.salePrice, 'a date such as 2027-01-31')
  )
}

function readScheduledSale(reading: Reading, row: Row): VariantPatch['scheduledSale'] {
  const { columns, values } = reading
  const price = values.optionalPrice(row, columns.salePrice)
  if (!price) return price
  const startsAt = readSaleTime(reading, row, 'saleStart')
  const endsAt = row.isFilled(columns.saleEnd) ? readSaleTime(reading, row, 'saleEnd') : null
  return startsAt === undefined || endsAt === undefined ? undefined : { price, startsAt, endsAt }
}

function isOwnExport(columns: ShopifyColumns): boolean {
  return columns.attributeOrder !== undefined
}

function readWeight({ columns, values }: Reading, row: Row): VariantPatch['weightGrams'] {
  if (columns.weight !== undefined)
    return values.grams(row, columns.weight, row.textOrEmpty(columns.weightUnit))
  // Take 0 literally in Souk's own export, which leaves the cell empty for a variant without a weight.
  return isOwnExport(columns) && row.text(columns.grams) === '0'
    ? 0
    : values.grams(row, columns.grams, row.text(columns.weightUnit))
}

function readVariant(reading: Reading, row: Row): VariantPatch {
  const { columns, values } = reading
  const image = row.text(columns.variantImage)
  const saleEnd = row.text(columns.currentSaleEnd)
  return {
    sku: values.sku(row, columns.sku),
    title: row.verbatim(columns.variantTitle),
    price: values.price(row, columns.price),
    compareAtPrice: values.optionalPrice(row, columns.compareAtPrice),
    saleEndsAt: saleEnd === '' ? null : saleEnd && readSaleTime(reading, row, 'currentSaleEnd'),
    scheduledSale: readScheduledSale(reading, row),
    // Round a cost, because an average purchase price often has more decimal places than the currency.
    cost: values.optionalPrice(row, columns.cost, true),
    image: image === '' ? null : image,
    barcode: readBarcode(reading, row),
    weightGrams: readWeight(reading, row),
    taxable: values.boolean(row, columns.taxable),
    requiresShipping: values.boolean(row, columns.requiresShipping),
    taxClass: values.taxClass(row, columns.taxClass, isOwnExport(columns)),
    unitPriceMeasurement: values.measurement(row, columns),
    metadata: readJson(reading, row, 'variantMetadata', metadataPatchSchema),
    ...values.customs(row, columns),
    releaseDate: values.day(row, columns.releaseDate),
    shippingClass: values.shippingClass(row, columns.shippingClass),
  }
}

/** @throws LineError if the cell was changed, because the edits of the stock are then unknown */
function readExportedStock({ columns }: Reading, row: Row): ExportedStock | undefined {
  const note = row.text(columns.exportedStock)
  if (note === undefined) return undefined
  const exported = parseExportedStock(note)
  if (exported !== undefined) return exported
  throw row.toError(
    'the column Stock At Export was edited; enter the stock under Variant Inventory Qty instead',
  )
}

/** @throws LineError if the cell was changed, because the edits of the row are then unknown */
function readExportedValues({ columns }: Reading, row: Row): ExportedValues | undefined {
  const note = row.text(columns.exportedValues)
  if (!note) return undefined
  const exported = parseExportedValues(note)
  if (exported !== undefined) return exported
  throw row.toError(
    'the column Values At Export was edited; undo that, or empty the cell to import the whole row',
  )
}

/**
 * Reads a variant's stock, or returns null to leave it unchanged. As in Shopify, a quantity next to an empty
 * tracker cell means that the variant is not tracked. If both cells are empty, tracking is neither started
 * nor stopped. Souk exports a variant that `wasUntracked` with the quantity 0, so any other quantity is a
 * count.
 */
function readStock({ columns, values }: Reading, row: Row, wasUntracked: boolean): ImportedStock | null {
  const tracker = row.text(columns.tracker)
  const quantity = values.quantity(row, columns.quantity)
  const allowsOversell = values.boolean(row, columns.policy, { deny: false, continue: true })
  if (wasUntracked && !tracker) return quantity ? { quantity, allowsOversell } : 'untracked'
  if (tracker === '' || parseBoolean(tracker ?? '') === false || tracker?.toLowerCase() === 'not tracked') {
    if (quantity)
      values.warn(
        'assumption',
        'Variants without an inventory tracker always sell, so their quantities were not kept. Enter "shopify" as the tracker to keep them.',
      )
    return quantity === undefined && tracker === '' ? null : 'untracked'
  }
  if (tracker !== undefined && !row.isFilled(columns.quantity))
    values.warn(
      'assumption',
      'Tracked variants have no quantity, as in the export of a shop with several locations. Their quantity stays as it is, and new ones are not tracked. Import the inventory export next, and then this file again if any of them sell when out of stock.',
    )
  return (quantity ?? allowsOversell) === undefined ? null : { quantity, allowsOversell }
}

function readProduct(reading: Reading, rows: Rows, before: ProductFields | null): FileProduct {
  const { columns, values } = reading
  // Find the row with the product's own fields, which is the row with a title. If no row has a title, the
  // file only continues an existing product, and its empty cells must not clear that product's fields.
  const head = rows.find((row) => columns.title === undefined || row.isFilled(columns.title))
  if (head === undefined && before === null) throw rows[0].toError('the title is empty')
  for (const row of rows) if (row !== head) ignoreProductFields(reading, row, head)
  const variantRows = selectVariantRows(reading, rows)
  const optionNames = columns.options.map(({ index, name, value, title }) => {
    const given = rows.find((row) => row.isFilled(name))?.text(name)
    if (given !== undefined || !rows.some((row) => row.isFilled(value))) return given ?? ''
    const names = before?.options.map((option) => option.name) ?? []
    const findName = (text = '') => names.find((one) => one.toLowerCase() === text.toLowerCase())
    // A column whose title the product lacks, such as `Colour` for "Color", stands for the option at its place.
    const isFree = !columns.options.some((other) => findName(other.title) === names[index])
    return findName(title) ?? (isFree ? names[index] : undefined) ?? title ?? ''
  })
  checkOptionNames(rows[0], optionNames)
  const linked = optionNames.filter((_, at) =>
    rows.some((row) => row.isFilled(columns.options[at]!.linkedTo)),
  )
  if (linked.length > 0) {
    const problem =
      'Options are linked to Shopify metafields, so the file has only internal names such as "sky-blue"'
    values.warn(
      'linked-options',
      withValues('{problem}. Give their values the names that shoppers should see.', {
        problem: nested(problem),
      }),
    )
  }
  const hasNoOptions = isPlain(columns, variantRows)
  const variants = variantRows.map((row) => {
    const patch = readVariant(reading, row)
    if (!hasNoOptions) patch.options = spellLinked(readOptions(columns, optionNames, row), linked, before)
    else if (row.isFilled(columns.options[0]?.value)) patch.options = {}
    const exportedStock = readExportedStock(reading, row)
    return {
      line: row.line,
      patch,
      stock: readStock(reading, row, exportedStock?.level === null),
      exportedStock,
      exportedValues: readExportedValues(reading, row),
    }
  })
  const fields = head === undefined ? {} : readFields(reading, head, before)
  const images = readImages(reading, rows)
  return { fields, images, optionNames, variants, isContinuation: head === undefined }
}

/** Shopify's product CSV, in its classic and current editions. It is also the format of Souk's export. */
export const shopify: CsvFormat = (header, context) => {
  const { handle, title, price } = shopifyTitles
  const isKnown = header.has(handle) || (header.has(title) && header.has(price)) || isListBySku(header)
  if (!isKnown) return null
  const columns = findShopifyColumns(header, context.metafields)
  const isShopify = header.has(handle, 'Body (HTML)', 'Variant Price', 'Published on online store')
  const hasVariantValues = (['price', ...attributeColumns] as const).some(
    (name) => columns[name] !== undefined,
  )
  const keepsTexts = !isShopify && columns.sku !== undefined && hasVariantValues
  const chosen = context.chosenFields ?? []
  const checkTitle = createTitleCheck()
  const shelves = {
    meaning: isOwnExport(columns) ? 'available' : findMeaning(header, columns.quantity),
  } as const
  return {
    numberColumns: numberFields.map((field) => columns[field]),
    dateColumns: [columns.saleStart, columns.saleEnd, columns.currentSaleEnd, columns.releaseDate],
    identify: createIdentifier(columns, context),
    read: (rows, values, before) => {
      const reading = { columns, values }
      const given = readProduct(reading, rows, before)
      const product = fitToList(reading, rows, given, { before, keepsTexts, chosen })
      if (before === null && !isShopify) checkTitle(reading, rows)
      if (!isOwnExport(columns)) checkRepeatedOptions(product.variants, before)
      return { ...product, shelves }
    },
  }
}
