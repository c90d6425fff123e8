/**
 * The columns of Shopify's product CSV. Each list of titles begins with Shopify's classic title, which Souk's
 * export writes, followed by the titles in other versions of the format.
 */

import { mapValues } from 'es-toolkit/object'
import type { ValueReader } from '#features/imports/csv/values.ts'
import { type ColumnFields, labelFields } from '#http/core/csv/columns.ts'
import { normalizeTitle, type Column, type Header } from '#http/core/csv/table.ts'
import { msg } from '#http/core/ui/i18n/admin.ts'
import { listMetafields } from './metafields.ts'

/** The most options that a file may have columns for. Shopify itself allows three. */
const optionColumnsMax = 10
/** The fewest options that an export has columns for, matching Shopify's exports. */
export const optionColumnsMin = 3

/** The titles of the columns that are imported, apart from the option columns. */
export const shopifyTitles = {
  handle: ['Handle', 'URL handle'],
  title: ['Title', 'Name', 'Product name'],
  description: ['Body (HTML)', 'Description', 'Body'],
  vendor: ['Vendor'],
  type: ['Type', 'Custom Product Type', 'Product Type'],
  tags: ['Tags'],
  published: ['Published', 'Published on online store'],
  sku: ['Variant SKU', 'SKU'],
  grams: [
    'Variant Grams',
    'Weight value (grams)',
    'Weight (g)',
    'Weight (kg)',
    'Weight (lb)',
    'Weight (lbs)',
    'Weight (oz)',
  ],
  tracker: ['Variant Inventory Tracker', 'Inventory tracker'],
  quantity: [
    'Variant Inventory Qty',
    'Inventory quantity',
    'Variant Inventory Quantity',
    'Stock',
    'Quantity',
    'Qty',
  ],
  policy: ['Variant Inventory Policy', 'Continue selling when out of stock', 'Inventory policy'],
  price: ['Variant Price', 'Price'],
  compareAtPrice: ['Variant Compare At Price', 'Compare-at price'],
  requiresShipping: ['Variant Requires Shipping', 'Requires shipping'],
  taxable: ['Variant Taxable', 'Charge tax'],
  totalMeasure: ['Unit Price Total Measure'],
  totalMeasureUnit: ['Unit Price Total Measure Unit'],
  baseMeasure: ['Unit Price Base Measure'],
  baseMeasureUnit: ['Unit Price Base Measure Unit'],
  barcode: ['Variant Barcode', 'Barcode', 'Variant Barcodes', 'Barcodes'],
  imageSrc: ['Image Src', 'Product image URL'],
  imagePosition: ['Image Position'],
  imageAlt: ['Image Alt Text'],
  seoTitle: ['SEO Title'],
  seoDescription: ['SEO Description'],
  variantImage: ['Variant Image', 'Variant image URL'],
  /** A column that only Souk has. It holds a variant's title if that differs from its option values. */
  variantTitle: ['Variant Title'],
  /** A column that only Souk has. */
  taxClass: ['Variant Tax Class', 'Tax class'],
  /** The three columns of a scheduled sale, which only Souk has. */
  salePrice: ['Scheduled Sale Price'],
  saleStart: ['Scheduled Sale Start'],
  saleEnd: ['Scheduled Sale End'],
  cost: ['Cost per item', 'Cost', 'Variant Cost'],
  status: ['Status'],
  /**
   * A column that only Souk has. It lists a product's attributes if their order differs from that of their
   * columns.
   */
  attributeOrder: ['Attribute Order'],
  /** A column that only Souk has. It holds the end of the sale that is running. */
  currentSaleEnd: ['Sale End'],
  /** A column that only Souk has. See `exported-stock.ts`. */
  exportedStock: ['Stock At Export'],
  /** Three columns of JSON, which only Souk has. */
  focalPoint: ['Image Focal Point'],
  metadata: ['Product Metadata'],
  variantMetadata: ['Variant Metadata'],
  /** Shopify itself has these two columns only in its inventory export. */
  customsCode: ['Variant HS Code', 'HS Code', 'Customs code'],
  originCountry: ['Variant Country of Origin', 'Country of origin', 'COO'],
  /** A column that only Souk has. */
  releaseDate: ['Variant Release Date', 'Release date'],
  giftCard: ['Gift Card'],
  /** A column that only Souk has. See `exported-values.ts`. */
  exportedValues: ['Values At Export'],
  /** A column that only Souk has. */
  shippingClass: ['Variant Shipping Class', 'Shipping class'],
} as const

/** The name of a field that Souk's export writes and its import reads. */
export type ShopifyField = keyof typeof shopifyTitles

/** Returns the titles of an option's name and value columns. `index` is 0-based. */
export function getOptionTitles(index: number): [name: string, value: string] {
  return [`Option${index + 1} Name`, `Option${index + 1} Value`]
}

const categoryTitles = ['Product Category', 'Standardized Product Type', 'Standard Product Type', 'Category']

const optionLabels = [
  { name: msg('Name of option 1'), value: msg('Value of option 1') },
  { name: msg('Name of option 2'), value: msg('Value of option 2') },
  { name: msg('Name of option 3'), value: msg('Value of option 3') },
]

/**
 * Returns the import fields for the names and values of the first three options, so that staff can choose
 * their columns. `listTitles` returns the column titles for the option with a 0-based `index`.
 */
export function listOptionFields(
  listTitles: (index: number, part: 'name' | 'value') => string[],
): ColumnFields {
  const entries = optionLabels.flatMap(({ name, value }, index) => [
    [`option${index + 1}Name`, { label: name, titles: listTitles(index, 'name') }] as const,
    [`option${index + 1}Value`, { label: value, titles: listTitles(index, 'value') }] as const,
  ])
  return Object.fromEntries(entries)
}

/** The fields for which staff can choose a column. */
export const shopifyFields: ColumnFields = {
  ...labelFields(
    {
      ...shopifyTitles,
      stock: shopifyTitles.quantity,
      category: [...shopifyTitles.type, ...categoryTitles],
      image: shopifyTitles.imageSrc,
    },
    {
      handle: msg('Handle'),
      title: msg('Title'),
      description: msg('Description'),
      status: msg('Status'),
      sku: msg('SKU'),
      barcode: msg('Barcode'),
      price: msg('Price'),
      compareAtPrice: msg('Compare-at price'),
      cost: msg('Cost'),
      stock: msg('Stock'),
      grams: msg('Weight'),
      taxClass: msg('Tax class'),
      customsCode: msg('Customs code'),
      originCountry: msg('Country of origin'),
      releaseDate: msg('Release date'),
      category: msg('Category'),
      tags: msg('Tags'),
      vendor: msg('Vendor'),
      image: msg('Image'),
    },
  ),
  ...listOptionFields((index, part) => [getOptionTitles(index)[part === 'name' ? 0 : 1]]),
}

/** The context for reading one product. */
export type Reading = { readonly columns: ShopifyColumns; readonly values: ValueReader }

/** The position of each known column in a file. */
export type ShopifyColumns = ReturnType<typeof findShopifyColumns>

/**
 * Finds the position of each known column, and marks those that are imported, so that the others can be
 * reported as ignored.
 */
export function findShopifyColumns(header: Header, chosenMetafields?: string) {
  const kept = mapValues(shopifyTitles, (titles) => header.keep(titles)) as Record<ShopifyField, Column>
  const options = Array.from({ length: optionColumnsMax }, (_, index) => {
    const [name, value] = getOptionTitles(index)
    if (!header.has(value)) return []
    const linkedTo = header.find(`Option${index + 1} Linked To`)
    const column = header.keep(value)
    // A column with a title of its own, such as `Size`, gives that title to its option.
    const isTitled =
      !header.has(name) && !/^(?:option\d+value)?$/.test(normalizeTitle(header.titles[column!]!))
    const title = isTitled ? header.describe(column) : undefined
    return [{ index, name: header.keep(name), value: column, linkedTo, title }]
  })
  // Use the weight column only if the file has no grams column. Next to a column whose title has a unit, the
  // column of units only says how Shopify displays the weight.
  const weight = kept.grams === undefined ? header.keep('Variant Weight') : undefined
  const weighed = kept.grams ?? weight
  const needsUnit = weighed !== undefined && header.findUnit(weighed) === undefined
  const metafields = listMetafields(header, chosenMetafields).filter(({ isChosen }) => isChosen)
  for (const { column } of metafields) header.keepAt(column)
  return {
    ...kept,
    metafields,
    options: options.flat(),
    weight,
    weightUnit: needsUnit ? header.keep('Variant Weight Unit', 'Weight unit') : undefined,
    category: header.keep(categoryTitles),
    gender: header.keep('Google Shopping / Gender'),
    age_group: header.keep('Google Shopping / Age Group'),
    hasSeveralBarcodes: !header.has('Variant Barcode', 'Barcode'),
  }
}
