/** Writes products as Shopify's classic CSV, in a form that is safe to open in a spreadsheet program. */

import { formatExportedStock, type ExportedStock } from '#features/imports/exported-stock.ts'
import { formatExportedValues } from '#features/imports/exported-values.ts'
import {
  getOptionTitles,
  shopifyTitles,
  type ShopifyField,
} from '#features/imports/formats/shopify-columns.ts'
import { escapeText } from '#http/core/csv/cells.ts'
import type { ColumnKind } from '#http/core/csv/write-workbook.ts'
import { slugify } from '#http/core/ui/format.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import { mayLackZero, readBarcode } from '#http/core/values/codes.ts'
import type { Audience } from '#node/shop/catalog/fields.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { singleVariantTitle, type Variant } from '#node/shop/catalog/variant.ts'
import { ascending } from '#util/comparators.ts'
import { InvariantError } from '#util/errors.ts'
import type { VariantId } from '#util/ids.ts'
import type { Money } from '#util/money.ts'
import { getCustomTitle } from './patch.ts'

type Cells = { [field in ShopifyField]?: string }

const allFields = Object.keys(shopifyTitles) as ShopifyField[]
/** The index in `allFields` at which the option columns are inserted: just before the SKU. */
const optionsAt = allFields.indexOf('sku')

/**
 * Returns the fields that an audience gets. A hidden cost has no column at all, because importing its empty
 * cells would remove the costs.
 */
function listFields({ audience, hasShippingClasses = false }: CsvLayout): ShopifyField[] {
  return allFields.filter((field) =>
    field === 'shippingClass' ? hasShippingClasses : field !== 'cost' || audience === 'cost-readers',
  )
}

/** The 0-based position of each name among the attribute columns. The map is in the order of the columns. */
type AttributeColumns = ReadonlyMap<string, number>

/** The columns of an export. They depend on the audience, the number of options and the attributes. */
export type CsvLayout = {
  readonly audience: Audience
  /** The id of the cluster that writes the export. */
  readonly cluster: string | null
  /** Only a shop with a class gets their column. */
  readonly hasShippingClasses?: boolean
  readonly options: number
  readonly attributes: AttributeColumns
}

/**
 * Puts a cell in quotes if it needs them. That includes a cell with a semicolon or a tab, because spreadsheet
 * programs in some locales treat those as delimiters.
 */
function quoteCell(cell: string): string {
  return /[",\r\n;\t]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell
}

/**
 * Returns a line with a cell for each of the `names`. `attributes` is the text of the attribute cells, each of
 * which ends with its comma. Later fields follow them, because programs may read columns by their position.
 */
function formatLine(
  names: readonly ShopifyField[],
  fields: readonly string[],
  options: readonly string[],
  attributes: string,
): string {
  const attributesAt = names.indexOf('currentSaleEnd') - names.length
  const cells = fields.toSpliced(optionsAt, 0, ...options).map(quoteCell)
  return `${cells.slice(0, attributesAt).join(',')},${attributes}${cells.slice(attributesAt).join(',')}\n`
}

/**
 * Returns the header row. Without the byte order mark, Excel would not read UTF-8.
 */
export function formatCsvHeader(layout: CsvLayout): string {
  const options = Array.from({ length: layout.options }, (_, index) => getOptionTitles(index))
  const titles = listFields(layout).map((field): string => shopifyTitles[field][0])
  // Number a repeated key, because an import chooses columns by key. A slug never has an underscore.
  const keys = new Set<string>()
  const attributes = [...layout.attributes].map(([name, at]) => {
    const slug = slugify(name, 'en') || 'attribute'
    const key = keys.has(slug) ? `${slug}_${at + 1}` : slug
    keys.add(key)
    return `${quoteCell(escapeText(`${name} (product.metafields.souk.${key})`))},`
  })
  return `\uFEFF${formatLine(listFields(layout), titles, options.flat(), attributes.join(''))}`
}

const numberFields = [
  'price',
  'compareAtPrice',
  'cost',
  'salePrice',
  'grams',
  'quantity',
  'imagePosition',
] as const
const codeFields = ['sku', 'barcode', 'customsCode'] as const

/** Returns how a workbook stores the column with this title. */
export function getColumnKind(title: string): ColumnKind | undefined {
  const hasTitle = (field: ShopifyField): boolean => shopifyTitles[field][0] === title
  if (numberFields.some(hasTitle)) return 'number'
  return codeFields.some(hasTitle) ? 'code' : undefined
}

function formatBoolean(value: boolean): string {
  return value ? 'TRUE' : 'FALSE'
}

/**
 * Escapes a SKU or a barcode. An import removes any apostrophe before a code, so one that has its own gets a
 * second. A code that looks like a formatted number gets one too.
 */
function formatCode(code: string | null): string {
  return code && (code.startsWith("'") || readBarcode(code) !== code) ? `'${code}` : escapeText(code ?? '')
}

/** Marks a code as text if an import could otherwise not tell whether it has lost a leading zero. */
function formatCustomsCode(code: string): string {
  return mayLackZero(code) ? `'${code}` : escapeText(code)
}

/**
 * Appends a zero to a number such as 1.125. A spreadsheet program with a decimal comma would read that number
 * as 1125.
 */
function padDecimals(number: string): string {
  return /\.\d{3}$/.test(number) ? `${number}0` : number
}

function formatJson(value: object | undefined): string {
  return value === undefined ? '' : JSON.stringify(value)
}

function formatProduct(product: Product): Cells {
  return {
    title: escapeText(product.title),
    description: escapeText(product.description),
    vendor: escapeText(product.vendor),
    type: escapeText(product.category),
    tags: escapeText(product.tags.join(', ')),
    published: formatBoolean(product.status === 'active'),
    seoTitle: escapeText(product.seoTitle),
    seoDescription: escapeText(product.seoDescription),
    status: product.status,
    giftCard: formatBoolean(product.isGiftCard ?? false),
    metadata: formatJson(product.metadata),
  }
}

function formatVariant(variant: Variant, digits: number): Cells {
  const { unitPriceMeasurement: measurement, scheduledSale: sale } = variant
  const formatMoney = (money: Money | null | undefined) =>
    money ? padDecimals(formatPrice(money.amount, digits)) : ''
  return {
    sku: formatCode(variant.sku),
    grams: String(variant.weightGrams ?? ''),
    price: formatMoney(variant.price),
    compareAtPrice: formatMoney(variant.compareAtPrice),
    requiresShipping: formatBoolean(variant.requiresShipping),
    taxable: formatBoolean(variant.taxable),
    barcode: formatCode(variant.barcode),
    variantImage: escapeText(variant.image ?? ''),
    variantTitle: escapeText(getCustomTitle(variant)),
    taxClass: escapeText(variant.taxClass ?? ''),
    cost: formatMoney(variant.cost),
    currentSaleEnd: variant.saleEndsAt ?? '',
    variantMetadata: formatJson(variant.metadata),
    customsCode: formatCustomsCode(variant.customsCode ?? ''),
    originCountry: variant.originCountry ?? '',
    releaseDate: variant.releaseDate ?? '',
    shippingClass: escapeText(variant.shippingClass ?? ''),
    ...(sale && {
      salePrice: formatMoney(sale.price),
      saleStart: sale.startsAt,
      saleEnd: sale.endsAt ?? '',
    }),
    ...(measurement && {
      totalMeasure: padDecimals(String(measurement.quantityValue)),
      totalMeasureUnit: measurement.quantityUnit,
      baseMeasure: String(measurement.referenceValue),
      baseMeasureUnit: measurement.referenceUnit,
    }),
  }
}

/**
 * Returns a variant's stock cells. An untracked variant (null) gets an empty tracker and the quantity 0, as
 * in Shopify's export. If the stock is unknown (undefined), all cells are empty, so importing the file won't
 * change the stock.
 */
function formatStock(stock: ExportedStock | undefined): Cells {
  if (stock?.level === undefined) return {}
  const { level } = stock
  return {
    tracker: level === null ? '' : 'shopify',
    quantity: String(level?.quantity ?? 0),
    policy: level?.allowsOversell === true ? 'continue' : 'deny',
    exportedStock: formatExportedStock(stock),
  }
}

/**
 * Returns the option cells of one row. As in Shopify's format, only a product's first row has the option
 * names.
 */
function formatOptions({ options, variants }: Product, row: number, columns: number): string[] {
  const variant = variants[row]
  return Array.from({ length: columns }, (_, index) => {
    const name = options[index]?.name
    if (variant === undefined || (name === undefined && index > 0)) return ['', '']
    const value = name === undefined ? singleVariantTitle : (variant.options[name] ?? '')
    return [row === 0 ? escapeText(name ?? 'Title') : '', escapeText(value)]
  }).flat()
}

/**
 * Returns the attribute cells of a product's first row for `formatLine`, and the cell with their order. The
 * empty cells are written in runs, because a catalog may have thousands of names, and a product has few of
 * them.
 */
function formatAttributes({ handle, attributes }: Product, columns: AttributeColumns) {
  if (attributes.some(({ name }) => !columns.has(name)))
    throw new InvariantError(`${handle} gained attributes during the export`)
  const sorted = attributes.toSorted(ascending(({ name }) => columns.get(name)!))
  let text = ''
  let previous = 0
  for (const { name, values } of sorted) {
    const column = columns.get(name)!
    text += ','.repeat(column - previous) + quoteCell(escapeText(values.join('\n')))
    previous = column
  }
  const isInColumnOrder = sorted.every((attribute, at) => attribute === attributes[at])
  return {
    text: text + ','.repeat(columns.size - previous),
    order: isInColumnOrder ? '' : escapeText(attributes.map((attribute) => attribute.name).join('\n')),
  }
}

/** Returns a product's CSV rows: one per variant or image, with the product-level fields in the first. */
export function formatCsvProduct(
  product: Product,
  layout: CsvLayout,
  digits: number,
  levels: ReadonlyMap<VariantId, ExportedStock>,
): string {
  if (product.options.length > layout.options)
    throw new InvariantError(`${product.handle} gained options during the export`)
  const attributes = formatAttributes(product, layout.attributes)
  const fields = listFields(layout)
  const notes = formatExportedValues(product, layout.cluster, layout.audience)
  const lines = Array.from({ length: Math.max(product.variants.length, product.images.length) }, (_, row) => {
    const variant = product.variants[row]
    const image = product.images[row]
    const cells: Cells = {
      handle: escapeText(product.handle),
      ...(row === 0 && { ...formatProduct(product), attributeOrder: attributes.order }),
      ...(variant && formatVariant(variant, digits)),
      ...(variant && formatStock(levels.get(variant.id))),
      exportedValues: notes[row] ?? '',
      ...(image && {
        imageSrc: escapeText(image.src),
        imagePosition: String(row + 1),
        imageAlt: escapeText(image.alt),
        focalPoint: formatJson(image.focalPoint),
      }),
    }
    return formatLine(
      fields,
      fields.map((field) => cells[field] ?? ''),
      formatOptions(product, row, layout.options),
      row === 0 ? attributes.text : ','.repeat(layout.attributes.size),
    )
  })
  return lines.join('')
}
