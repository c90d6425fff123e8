/** Reads the variants of a WooCommerce product from its own row, or from the rows of its variations. */

import { parseBoolean } from '#http/core/csv/cells.ts'
import { LineError, Row, type Column } from '#http/core/csv/table.ts'
import { variantsMax, type VariantPatch, type Variant } from '#node/shop/catalog/variant.ts'
import { ascending } from '#util/comparators.ts'
import { withValues } from '#util/message.ts'
import type { FileProduct, FileVariant } from './format.ts'
import { checkOptionNames } from './names.ts'
import type { WooReading } from './woocommerce-columns.ts'
import { readStock, type Variation, withStock } from './woocommerce-stock.ts'
import { decodeName, splitList } from './woocommerce-text.ts'

/**
 * An attribute, such as size, in one row. In a variation's row, an empty `values` means "any of the parent
 * product's values".
 */
export type Attribute = {
  readonly name: string
  readonly values: readonly string[]
  readonly isVisible: boolean
}

/**
 * Returns a row's attributes. If the row has a value but no attribute name, the name is taken from the same
 * column of the `parent` row.
 */
export function readAttributes({ columns, values }: WooReading, row: Row, parent?: Row): Attribute[] {
  return columns.attributes.flatMap(({ name: nameColumn, value, visible }) => {
    const text = decodeName(row.textOrEmpty(value))
    const name = decodeName(row.text(nameColumn) || (text && parent?.text(nameColumn)) || '')
    if (name === '') {
      values.ignore(row, value)
      return []
    }
    const list =
      parent === undefined ? splitList(text) : [text.replaceAll('\\,', ',')].filter((text) => text !== '')
    return [{ name, values: list, isVisible: parseBoolean(row.textOrEmpty(visible)) !== false }]
  })
}

/**
 * Returns a sale's start and end, null if the sale is over, or undefined after a warning if its dates are
 * unclear. `startsAt` is null if the sale is already running. Two readings of a date don't matter if both
 * have passed.
 */
function readPeriod({ columns, values, nowMs }: WooReading, row: Row) {
  const now = new Date(nowMs).toISOString()
  const read = (column: Column, isEnd: boolean): string | null | undefined => {
    if (!row.isFilled(column)) return null
    const { instants, ambiguity } = values.saleTimes(row, column, isEnd)
    if (ambiguity !== undefined && instants.some((instant) => instant > now))
      return values.skipAmbiguous(column, ambiguity)
    return instants[0] ?? values.skip(column, 'a date such as 2027-01-31')
  }
  const endsAt = read(columns.saleEnd, true)
  if (endsAt && endsAt <= now) return null
  const startsAt = read(columns.saleStart, false)
  if (startsAt === undefined || endsAt === undefined) return undefined
  if (startsAt !== null && endsAt !== null && endsAt <= startsAt) return null
  return { startsAt: startsAt !== null && startsAt > now ? startsAt : null, endsAt }
}

function readPrices(reading: WooReading, row: Row): VariantPatch {
  const { columns, values } = reading
  // Round prices with extra decimal places instead of rejecting them. WooCommerce stores net prices with more
  // decimal places than it shows.
  const regular = values.price(row, columns.regularPrice, true)
  const sale = values.price(row, columns.salePrice, true)
  if (columns.salePrice === undefined || (regular ?? sale) === undefined) return { price: regular }
  // If the file has a sale start column, clear any scheduled sale unless this row sets one. Importing a newer
  // export then cancels a sale that was removed in WooCommerce since the first import.
  const unscheduled = columns.saleStart === undefined ? {} : { scheduledSale: null }
  const unreduced = { price: regular, compareAtPrice: null, ...unscheduled }
  if (sale === undefined) return unreduced
  const period = sale.amount < (regular?.amount ?? Infinity) ? readPeriod(reading, row) : null
  if (!period || (period.startsAt !== null && regular === undefined)) {
    values.warn(
      'unsupported',
      'Sale prices that do not clearly apply today were not kept. The regular price applies.',
    )
    return unreduced
  }
  const { startsAt, endsAt } = period
  if (startsAt !== null) return { ...unreduced, scheduledSale: { price: sale, startsAt, endsAt } }
  const reduced = { price: sale, compareAtPrice: regular, ...unscheduled }
  if (endsAt === null) return reduced
  if (regular !== undefined) return { ...reduced, saleEndsAt: endsAt }
  values.warn(
    'unsupported',
    'The end dates of sales were not kept. The sale price applies until you set its last day.',
  )
  return reduced
}

/**
 * Reads a row's tax class. The value `parent` means the tax class in the parent product's row. If the file
 * lacks that row, the variant's tax class is left unchanged.
 */
function readTaxClass(reading: WooReading, row: Row, parent: Row): VariantPatch['taxClass'] {
  const name = reading.values.taxClass(row, reading.columns.taxClass)
  if (name?.toLowerCase() !== 'parent') return name
  return row === parent ? undefined : readTaxClass(reading, parent, parent)
}

/**
 * Reads what a simple product and a variation have in common. A variation inherits its weight, its cost, its
 * tax status, its shipping class, its customs data and the measures of its unit price.
 */
export function readVariant(reading: WooReading, row: Row, parent = row): VariantPatch {
  const { columns, values } = reading
  const taxStatus = row.text(columns.taxStatus) || parent.text(columns.taxStatus)
  const weighed = /[^0.,]/.test(row.textOrEmpty(columns.weight)) ? row : parent
  const inherited = new Row(
    row.line,
    row.cells.map((cell, at) => cell || (parent.cell(at) ?? '')),
    row.values && {
      ...Object.fromEntries(Object.entries(parent.values ?? {}).filter(([at]) => !row.cell(Number(at)))),
      ...row.values,
    },
  )
  const { barcode, pluginBarcode } = columns
  const barcodeColumn = !row.isFilled(barcode) && row.isFilled(pluginBarcode) ? pluginBarcode : barcode
  if (row.text(pluginBarcode) !== row.text(barcodeColumn)) values.ignore(row, pluginBarcode)
  const type = row.text(columns.type)
  return {
    sku: values.sku(row, columns.sku),
    options: {},
    ...readPrices(reading, row),
    cost: values.optionalPrice(inherited, columns.cost, true),
    barcode: values.barcode(row, barcodeColumn),
    weightGrams: values.grams(weighed, columns.weight, columns.weightUnit),
    taxable: taxStatus ? !/^(none|shipping)$/i.test(taxStatus) : undefined,
    requiresShipping: type ? !/virtual/i.test(type) : undefined,
    taxClass: readTaxClass(reading, row, parent),
    shippingClass: values.shippingClass(inherited, columns.shippingClass),
    ...values.customs(inherited, columns),
    unitPriceMeasurement: values.measurement(inherited, {
      ...columns,
      baseMeasureUnit: columns.totalMeasureUnit,
    }),
  }
}

/** Returns the variation's patch, or null if WooCommerce does not sell it. */
function readVariation(reading: WooReading, row: Row, parent: Row): VariantPatch | null {
  const { columns, values } = reading
  const patch = readVariant(reading, row, parent)
  const isDisabled = (one: Row): boolean => parseBoolean(one.textOrEmpty(columns.published)) === false
  const isUnpriced = patch.price === undefined && columns.regularPrice !== undefined
  if (isUnpriced || (isDisabled(row) && !isDisabled(parent))) {
    values.warn('unsupported', 'Variations that are disabled or have no price were left out.')
    return null
  }
  const { description, shortDescription, categories, tags, brands } = columns
  for (const column of [description, shortDescription, categories, tags, brands])
    if (row.text(column) !== parent.text(column)) values.ignore(row, column)
  if (columns.images === undefined) return patch
  const [image = null, second] = splitList(row.textOrEmpty(columns.images))
  if (second !== undefined) values.warn('shortened', 'A variant has one image in Souk. The first was kept.')
  return { ...patch, image }
}

/**
 * Reads rows that update existing variants, which they identify by SKU. Values that a row would inherit from
 * its parent, such as the weight, are left unchanged.
 */
export function readKnownVariants(reading: WooReading, rows: readonly Row[]): FileVariant[] {
  const { columns, values } = reading
  const { published, description, shortDescription, categories, tags, brands, images } = columns
  const unread = [published, description, shortDescription, categories, tags, brands, images]
  unread.push(
    columns.seoTitle,
    columns.seoDescription,
    ...columns.attributes.map((attribute) => attribute.value),
  )
  return rows.map((row) => {
    for (const column of unread) values.ignore(row, column)
    const { options: _options, cost, weightGrams, unitPriceMeasurement, ...patch } = readVariant(reading, row)
    return {
      line: row.line,
      patch: {
        ...patch,
        cost: cost ?? undefined,
        weightGrams: weightGrams ?? undefined,
        unitPriceMeasurement: unitPriceMeasurement ?? undefined,
      },
      stock: readStock(reading, row),
    }
  })
}

function tooManyVariants(row: Row): LineError {
  return row.toError(
    withValues('the variations make more than {count} variants; split the product', { count: variantsMax }),
  )
}

/**
 * Returns each combination of one value per option.
 * @throws LineError if there are too many
 */
function combine(row: Row, choices: readonly (readonly [string, readonly string[]])[]): Variant['options'][] {
  let all: Variant['options'][] = [{}]
  for (const [name, options] of choices) {
    if (all.length * options.length > variantsMax) throw tooManyVariants(row)
    if (options.length > 0) all = all.flatMap((some) => options.map((value) => ({ ...some, [name]: value })))
  }
  return all
}

/**
 * Converts a product's variation rows to variants. A variation for "any size" becomes one variant for each
 * size that has no variation of its own.
 */
export function readVariations(
  reading: WooReading,
  parent: Row,
  attributes: readonly Attribute[],
  rows: readonly Row[],
): Pick<FileProduct, 'variants' | 'optionNames'> {
  const { warn } = reading.values
  const getPosition = (row: Row): number => Number(row.text(reading.columns.position)) || 0
  const toKey = ({ name }: Attribute): string => name.toLowerCase()
  const variations = rows.toSorted(ascending(getPosition)).map((row) => ({
    row,
    own: new Map(readAttributes(reading, row, parent).map((one) => [toKey(one), one])),
  }))
  const used = new Map(variations.flatMap(({ own }) => [...own]))
  const declared = new Map(attributes.filter((one) => used.has(toKey(one))).map((one) => [toKey(one), one]))
  for (const [key, one] of used) declared.getOrInsert(key, { ...one, values: [] })
  const optionNames = [...declared.values()].map((attribute) => attribute.name)
  checkOptionNames(parent, optionNames)
  const variants = new Map<string, Variation & { readonly isAny: boolean }>()
  let count = 0
  const toPairs = (one: Attribute): string[] =>
    one.values.map((value) => `${one.name}=${value}`.toLowerCase())
  const listed = new Set(attributes.flatMap(toPairs))
  for (const { row, own } of variations) {
    // WooCommerce keeps a variation after its value was taken off the product, but no longer offers it.
    const checked = [...own.values()].filter((one) => declared.get(toKey(one))?.values.length)
    if (!checked.flatMap(toPairs).every((pair) => listed.has(pair))) {
      warn('unsupported', 'Variations with a value that their product does not list were left out.')
      continue
    }
    const patch = readVariation(reading, row, parent)
    if (patch === null) continue
    const choices = [...declared].map(([key, { name, values }]) => {
      const chosen = own.get(key)?.values ?? []
      return [name, chosen.length > 0 ? chosen : values] as const
    })
    const combinations = combine(row, choices)
    count += combinations.length
    if (count > 2 * variantsMax) throw tooManyVariants(row)
    const isAny = combinations.length > 1
    if (isAny) warn('assumption', 'A variation for any value of an attribute became one variant per value.')
    for (const options of combinations) {
      const key = optionNames.length === 0 ? String(row.line) : JSON.stringify(options)
      const earlier = variants.get(key)
      if (earlier === undefined || (earlier.isAny && !isAny))
        variants.set(key, { row, patch: { ...patch, options }, isAny })
      else if (earlier.isAny === isAny)
        warn('unsupported', 'Of variations with the same attribute values, the first was kept.')
    }
  }
  return { variants: withStock(reading, parent, [...variants.values()]), optionNames }
}
