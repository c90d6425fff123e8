/** Reads WooCommerce's product export: one row per product, and one per variation, which names its parent. */

import { listSpellings, listWordPressSlugs } from '#features/redirects/slugs.ts'
import { quote } from '#http/core/csv/cells.ts'
import { LineError, unreadable, type Column, type Header, type Row } from '#http/core/csv/table.ts'
import { splitLines } from '#node/shop/catalog/attributes.ts'
import type { ProductFields, ProductStatus } from '#node/shop/catalog/product.ts'
import type { Handle } from '#util/ids.ts'
import { withValues, type Message } from '#util/message.ts'
import type { FileProduct, FileRow, FormatContext, FormatReader, RowOwner, Rows } from './format.ts'
import {
  UniqueHandles,
  deriveHandle,
  identifyBySku,
  keepSkuSpellings,
  listSkuOwners,
  readCategoryPath,
  readKey,
} from './names.ts'
import { findWooColumns, type WooColumns, type WooReading } from './woocommerce-columns.ts'
import { listCopyKeys, selectLanguage } from './woocommerce-languages.ts'
import { readStock } from './woocommerce-stock.ts'
import { addParagraphs, decodeName, splitList, unescapeLines } from './woocommerce-text.ts'
import { pairTexts } from './woocommerce-translations.ts'
import {
  readAttributes,
  readKnownVariants,
  readVariant,
  readVariations,
  type Attribute,
} from './woocommerce-variants.ts'

/** Returns a row's type without `virtual` and `downloadable`. */
function readType(columns: WooColumns, row: Row): string {
  const types = splitList(row.text(columns.type)?.toLowerCase() ?? '')
  const type = types.find((one) => one !== 'virtual' && one !== 'downloadable')
  return type ?? (row.isFilled(columns.parent) ? 'variation' : 'simple')
}

function isVariation(columns: WooColumns, row: Row): boolean {
  return readType(columns, row).endsWith('variation')
}

/**
 * Assigns each row to a product. A WooCommerce export has no handles, so they are derived from the product
 * names. A variation finds its product by the parent's ID or SKU, or else by looking up its own SKU in the
 * catalog. A simple product with a known SKU belongs to the product that has that SKU.
 */
function createParents(columns: WooColumns, context: FormatContext) {
  /**
   * The lines of the simple products that change only the variant with their SKU, as the rows of a price list
   * do. That variant's product has another name, or further variants.
   */
  const variantLines = new Set<number>()

  const handles = new UniqueHandles()
  const byReference = new Map<string, Handle>()
  /**
   * Maps each reference to a translated product, such as its ID, to the key that the product shares with its
   * original. A translated variation finds the original product through this map.
   */
  const originals = new Map<string, string>()

  const identify = (row: FileRow): RowOwner => {
    if (isVariation(columns, row)) {
      const [handle, other] = listSkuOwners(context, row, columns.sku)
      return { parent: readKey(row, columns.parent), fallback: other === undefined ? handle : undefined }
    }
    const id = /^\d{1,20}$/.exec(row.textOrEmpty(columns.id))?.[0]
    const keys = listCopyKeys(columns, row)
    const references = id === undefined ? keys : [...keys, `id:${id}`]
    // If each cell holds all languages, a translation has the same line as its original.
    const key = keys[0] ?? `line ${row.line}`
    if (row.language) {
      for (const reference of references) originals.set(reference, key)
      return { parent: key }
    }
    if (columns.name === undefined) return identifyBySku(context, row, columns.sku)
    const name = decodeName(row.textOrEmpty(columns.name))
    const plain = deriveHandle(name)
    // If an earlier product in the file has the same name, append the WooCommerce ID to the handle: the
    // second "Mug" becomes `mug-42`. Also use `mug-42` if the catalog already has a "Mug" under that handle.
    // A later file may contain only the second mug, and must not overwrite the first.
    const withId = `${plain}-${id}` as Handle
    const needsId = id !== undefined && (handles.has(plain) || context.current(withId)?.title === name)
    const owners = readType(columns, row) === 'simple' ? listSkuOwners(context, row, columns.sku) : []
    const owner = owners.length === 1 ? owners[0] : undefined
    if (owner !== undefined) {
      const { title, variants } = context.current(owner)!
      if (variants.length > 1 || (title !== name && owner !== plain && owner !== withId)) {
        variantLines.add(row.line)
        return owner
      }
    }
    if (!name) throw row.toError('the name is empty')
    const handle = handles.claim(owner ?? (needsId ? withId : plain))
    for (const reference of [key, ...references]) byReference.getOrInsert(reference, handle)
    return handle
  }

  const findParent = (reference: string): Handle | undefined => {
    const lookUp = (key: string) => byReference.get(key) ?? byReference.get(originals.get(key) ?? '')
    return lookUp(reference) ?? lookUp(`id:${reference.replace(/^id: */i, '')}`)
  }
  return { variantLines, identify, findParent }
}

function readStatus({ columns, values }: WooReading, row: Row, type: string): ProductStatus | undefined {
  const draft = (message: Message): ProductStatus => {
    values.warn('unsupported', message)
    return 'draft'
  }
  if (type === 'external') return draft('External products are sold at another site, so they are drafts.')
  if (type !== 'simple' && type !== 'variable')
    return draft(
      withValues('Souk has no products of the type {type}, so they are drafts.', { type: quote(type) }),
    )
  const published = row.text(columns.published)
  // WooCommerce writes 0 for private, -1 for draft and 2 for pending.
  if (/^(?:(?:-1|2)(?:[.,]0+)?|draft|private|pending)$/i.test(published ?? '')) return 'draft'
  if (published && values.boolean(row, columns.published, { publish: true, published: true }) !== true)
    return 'draft'
  const visibility = row.text(columns.visibility)?.toLowerCase()
  if (visibility === 'hidden') return draft('Souk has no hidden products, so they are drafts.')
  if (visibility === 'catalog' || visibility === 'search')
    values.warn('unsupported', 'Products that were only in the catalog or only in search are now in both.')
  return published ? 'active' : undefined
}

/** Joins the short description and the description. */
function readDescription(
  { columns, values }: WooReading,
  row: Row,
  before: ProductFields | null,
): string | undefined {
  const short = unescapeLines(row.textOrEmpty(columns.shortDescription))
  const long = unescapeLines(row.textOrEmpty(columns.description))
  if (columns.description === undefined && before !== null) {
    values.ignore(row, columns.shortDescription)
    return undefined
  }
  const parts = [long.startsWith(short) ? '' : short, long].filter((part) => part !== '')
  const text = parts.join('\n\n')
  if (/\[\/[a-z][\w-]{1,40}\]|\[[a-z][\w-]{1,40} [\w-]{1,40}=/.test(text))
    values.warn(
      'markup',
      'Descriptions have WordPress shortcodes such as [gallery ids="1"], which pages show as text.',
    )
  return text.includes('\n') ? addParagraphs(text) : text
}

/** Returns the paths of a row's categories, without those that are only the parent of another. */
function listCategoryPaths(columns: WooColumns, row: Row): string[] {
  const paths = splitList(row.textOrEmpty(columns.categories))
  const ancestors = new Set(paths.map((path) => path.slice(0, Math.max(0, path.lastIndexOf('>'))).trim()))
  return paths.filter((path) => !ancestors.has(path))
}

/**
 * Reads the category and the tags. WooCommerce lists several categories, and Souk has one per product.
 * Parents of other listed categories are dropped. The first remaining category becomes the product's
 * category, and the rest become tags.
 */
function readCategoryAndTags({ columns, values }: WooReading, row: Row, before: ProductFields | null) {
  const names = listCategoryPaths(columns, row).map((path) => readCategoryPath(path, values.warn))
  const [category = '', ...others] = names.filter((name) => name !== '').map(decodeName)
  if (others.length > 0)
    values.warn('shortened', 'A product has one category in Souk. Its other categories became tags.')
  const given = row.text(columns.tags)
  const tags = [...(given === undefined ? (before?.tags ?? []) : splitList(decodeName(given))), ...others]
  if (tags.some((tag) => tag.includes(','))) values.warn('shortened', 'Commas were removed from tags.')
  return {
    category: columns.categories === undefined ? undefined : category,
    tags: tags.map((tag) => tag.replace(/, ?/g, ' ').trim()).filter(Boolean),
  }
}

function readFields(reading: WooReading, row: Row, before: ProductFields | null): FileProduct['fields'] {
  const { columns, values } = reading
  const readSeoText = (column: Column): string | undefined => {
    const text = row.text(column)
    return /%\w+%/.test(text ?? '') ? values.skip(column, 'free of placeholders such as %%title%%') : text
  }
  const brands = row.text(columns.brands)
  const [vendor = '', otherBrand] = splitList(decodeName(brands ?? ''))
  if (otherBrand !== undefined)
    values.warn('shortened', 'A product has one vendor in Souk. The first brand was kept.')
  return {
    title: decodeName(row.textOrEmpty(columns.name)),
    vendor: brands === undefined ? undefined : vendor,
    ...readCategoryAndTags(reading, row, before),
    seoTitle: readSeoText(columns.seoTitle),
    seoDescription: readSeoText(columns.seoDescription),
  }
}

/**
 * Imports a simple product without a price as a draft with the price 0. WooCommerce shows such a product but
 * doesn't sell it, and Souk would sell it for free. A product that already has a price in the catalog is left
 * alone.
 */
function draftIfUnpriced(
  { columns, values }: WooReading,
  product: FileProduct,
  before: ProductFields | null,
): FileProduct {
  const [variant] = product.variants
  const hadPrice = before?.variants.some(({ price }) => price.amount > 0)
  if (variant === undefined || variant.patch.price !== undefined) return product
  if (columns.regularPrice === undefined || hadPrice) return product
  values.warn(
    'unsupported',
    'Products without a price are drafts with the price 0. Set one before you publish them.',
  )
  const variants = [{ ...variant, patch: { ...variant.patch, price: values.zeroPrice() } }]
  return { ...product, fields: { ...product.fields, status: 'draft' }, variants }
}

/** Reads the variants of a product that has its own row in the file. */
function readVariants(
  reading: WooReading,
  row: Row,
  variations: readonly Row[],
  before: ProductFields | null,
  attributes: readonly Attribute[],
): Pick<FileProduct, 'variants' | 'optionNames'> {
  const { columns, values } = reading
  const isVariable = readType(columns, row).startsWith('variable') && !row.isFilled(columns.regularPrice)
  if (variations.length === 0 && !isVariable)
    return {
      variants: [{ line: row.line, patch: readVariant(reading, row), stock: readStock(reading, row) }],
      optionNames: [],
    }
  const { sku, barcode, pluginBarcode, regularPrice, salePrice } = columns
  for (const column of new Set([sku, barcode, pluginBarcode, regularPrice, salePrice]))
    values.ignore(row, column)
  if (columns.attributes.length === 0 && before !== null && before.options.length > 0)
    return { variants: readKnownVariants(reading, variations), optionNames: [] }
  return readVariations(reading, row, attributes, variations)
}

/**
 * Guesses a product's URL paths in the previous shop, because the export has no slugs unless a plugin adds
 * them. The guesses are `/?p=ID` and the slugs that WordPress would derive from the product's name. Slugs
 * that match Souk's handle need no redirect and are left out.
 */
function listOldPaths(columns: WooColumns, row: FileRow): string[] {
  const [id = '', name] = [row.text(columns.id), decodeName(row.textOrEmpty(columns.name))]
  // A translation does not give the product its handle.
  const handle = row.language ? '' : deriveHandle(name)
  const slugs = listWordPressSlugs(name).filter((slug) => !listSpellings(slug).includes(handle))
  return [...(/^\d{1,20}$/.test(id) ? [`/?p=${id}`] : []), ...slugs.map((slug) => `/products/${slug}`)]
}

function readProduct(
  reading: WooReading,
  rows: Rows,
  before: ProductFields | null,
  variantLines: ReadonlySet<number>,
): FileProduct {
  const { columns } = reading
  const named = rows.filter((one) => !isVariation(columns, one))
  const row = named.find(({ line }) => !variantLines.has(line))
  if (row === undefined || columns.name === undefined) {
    for (const one of named) reading.values.ignore(one, columns.name)
    return { fields: {}, images: [], optionNames: [], variants: readKnownVariants(reading, rows) }
  }
  if (named.length > 1)
    throw row.toError('another line changes this product by its SKU; import the two separately')
  const variations = rows.filter((one) => one !== row)
  const type = readType(columns, row)
  if (type === 'grouped')
    throw row.toError('Souk has no grouped products; the products in the group are imported separately')
  const attributes = readAttributes(reading, row)
  const filled = attributes.filter(({ values }) => values.length > 0)
  const { variants, optionNames } = readVariants(reading, row, variations, before, filled)
  if (variants.length === 0 && before === null)
    throw row.toError('the file has no variation of this product that is enabled and has a price')
  const options = [
    ...optionNames,
    ...(variants.length === 0 ? (before?.options ?? []).map((option) => option.name) : []),
  ]
  const others = attributes.filter(({ name }) => !options.includes(name))
  if (others.some(({ isVisible, values }) => !isVisible && values.length > 0))
    reading.values.warn('unsupported', 'Attributes that are neither options nor visible were not kept.')
  // Give an invisible attribute no values, which removes the attribute if an earlier import has published it.
  const shown = others.map(({ name, values, isVisible }) => ({
    name,
    values: isVisible ? values.flatMap(splitLines) : [],
  }))
  const description = readDescription(reading, row, before)
  const fields = {
    ...readFields(reading, row, before),
    description,
    attributes: shown,
    status: readStatus(reading, row, type),
  }
  // Image URLs may contain commas, so only a comma before a space or another URL separates them.
  const sources = row.textOrEmpty(columns.images).split(/(?<!\\),(?=\s|https?:|$)/)
  const images = sources.map((src) => ({ src: src.trim().replaceAll('\\,', ','), alt: '' }))
  const product = {
    fields,
    images: images.filter(({ src }) => src !== ''),
    optionNames,
    variants,
    oldPaths: listOldPaths(columns, row),
    mainRow: row,
    hasSeveralCategories: listCategoryPaths(columns, row).length > 1,
  }
  return variations.length === 0 ? draftIfUnpriced(reading, product, before) : product
}

/**
 * Rejects a new product if the catalog already has one of its SKUs. WooCommerce has each SKU once, so the two
 * are one product under two names, for example after staff have imported another language of the same shop.
 * @throws LineError
 */
function checkSkusAreNew({ findBySku }: FormatContext, { variants }: FileProduct): void {
  for (const { line, patch } of variants) {
    const [handle] = patch.sku ? findBySku(patch.sku) : []
    if (handle !== undefined)
      throw new LineError(
        line,
        withValues(
          'the product {handle} already has this SKU; to update its variants, delete the line of their parent',
          { handle },
        ),
      )
  }
}

/**
 * Returns the reader for the export of WooCommerce 3.1 and later.
 * @throws `invalid-request`
 */
export function openWooCommerce(header: Header, context: FormatContext): FormatReader {
  const columns = findWooColumns(header)
  if (columns.name === undefined && columns.sku === undefined)
    throw unreadable(
      'it is a WooCommerce export without the columns Name and SKU; export it again with all columns',
    )
  const { variantLines, identify, findParent } = createParents(columns, context)
  return {
    // Leave out the measures of unit prices, which a plugin writes with a point in every locale.
    numberColumns: [columns.regularPrice, columns.salePrice, columns.cost, columns.stock, columns.weight],
    dateColumns: [columns.saleStart, columns.saleEnd],
    selectRows: (rows, warnings) => selectLanguage(rows, header, columns, context, warnings),
    identify,
    findParent,
    pairTexts: (...parameters) => pairTexts(columns, ...parameters),
    read(rows, values, before) {
      const product = readProduct({ ...context, columns, values }, rows, before, variantLines)
      if (before === null) checkSkusAreNew(context, product)
      return keepSkuSpellings(product, before)
    },
  }
}
