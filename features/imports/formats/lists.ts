/** The rules for a list that a merchant or a supplier has written, in contrast to the export of a shop. */

import { mapValues, omit } from 'es-toolkit/object'
import { quote } from '#http/core/csv/cells.ts'
import { nameAmountColumns } from '#http/core/csv/currencies.ts'
import { Header, LineError, normalizeTitle, type Column } from '#http/core/csv/table.ts'
import type { ProductFields } from '#node/shop/catalog/product.ts'
import type { VariantPatch } from '#node/shop/catalog/variant.ts'
import { withValues } from '#util/message.ts'
import type { FileProduct, FileVariant, Rows, Shelves } from './format.ts'
import { getOptionTitles, optionColumnsMin, shopifyTitles, type Reading } from './shopify-columns.ts'

/** The titles of the columns that are options of a list, without anybody choosing them. */
const optionTitles = new Set(
  ['Size', 'Color', 'Colour', 'Größe', 'Grösse', 'Groesse', 'Farbe'].map(normalizeTitle),
)

/** The titles that people give the columns of a list. Each counts only if the list lacks the usual title. */
export const listTitles = {
  title: ['Product', 'Item', 'Artikel', 'Artikelname', 'Produkt', 'Produktname', 'Bezeichnung', 'Titel'],
  sku: ['Article number', 'Artikelnummer', 'Artikelnr.', 'Art.-Nr.'],
  price: ['Selling price', 'Preis', 'Verkaufspreis'],
  quantity: ['In stock', 'Inventory', 'Stock level', 'Stock quantity', 'Bestand', 'Lagerbestand', 'Anzahl'],
  description: ['Beschreibung'],
  published: ['Active', 'Aktiv'],
} as const

/** A weight's title, with nothing but a unit beside it. `Weight limit (kg)` is none. */
const weightTitle = /^(?:weight|gewicht)(?: ?[([][^()[\]]+[)\]]| in \S+| \S{1,3})?$/i

/** The usual title of each of those columns. It is none by which Shopify's own files are recognized. */
const usualTitles: Record<keyof typeof listTitles, string> = {
  title: 'Name',
  sku: 'SKU',
  price: 'Price',
  quantity: 'Stock',
  description: 'Description',
  published: 'Published',
}

/** Returns the header's names, with the usual titles in place of `listTitles`, and of a weight with a unit. */
function toUsualNames(given: Header): string[] {
  const header = given.has(shopifyTitles.price) ? given : nameAmountColumns(given, listTitles.price)
  const names = [...header.names]
  for (const field of Object.keys(listTitles) as (keyof typeof listTitles)[]) {
    const at = header.has(shopifyTitles[field]) ? undefined : header.find(listTitles[field])
    // A title such as `In stock?` asks for yes or no.
    if (at !== undefined && !names[at]!.endsWith('?')) names[at] = usualTitles[field]
  }
  if (header.has(shopifyTitles.grams, 'Variant Weight')) return names
  const weight = names.findIndex((name) => weightTitle.test(name))
  if (weight === -1) return names
  if (header.findUnit(weight) !== undefined) names[weight] = 'Variant Grams'
  else if (header.has('Weight unit')) names[weight] = 'Variant Weight'
  return names
}

/** A product's texts, each with its columns. The last column that is filled gives the text. */
const textColumns = {
  description: ['description'],
  vendor: ['vendor'],
  category: ['category', 'type'],
  tags: ['tags'],
  seoTitle: ['seoTitle'],
  seoDescription: ['seoDescription'],
} as const
const textFields = Object.keys(textColumns) as (keyof typeof textColumns)[]

/**
 * Returns the header in which a list's columns such as `Size` are the values of options. In a file with
 * handles, those columns and `Name` are not read, because there they would overwrite options and titles.
 */
export function nameListColumns(header: Header): Header {
  const hasHandles = header.has(shopifyTitles.handle)
  const names = hasHandles ? [...header.names] : toUsualNames(header)
  if (hasHandles) {
    const otherTitles = new Set(shopifyTitles.title.slice(1).map(normalizeTitle))
    for (const [at, name] of names.entries()) if (otherTitles.has(normalizeTitle(name))) names[at] = ''
  } else if (!header.has(getOptionTitles(0))) {
    const options = [...names.keys()].filter((at) => optionTitles.has(normalizeTitle(names[at]!)))
    for (const [index, at] of options.slice(0, optionColumnsMin).entries())
      names[at] = getOptionTitles(index)[1]
  }
  return new Header(header.titles, header.line, names)
}

/**
 * Returns the product without the texts that the shop keeps, and reports the cells that differ as ignored. A
 * supplier describes an article in its own words, such as "SCARF WOOL GRY".
 * @param chosen The fields whose columns staff have chosen. Those are imported.
 */
export function keepTexts(
  { columns, values }: Reading,
  rows: Rows,
  product: FileProduct,
  { before, chosen }: { before: ProductFields; chosen: readonly string[] },
): FileProduct {
  const head = rows.find((row) => row.isFilled(columns.title)) ?? rows[0]
  const kept = textFields.filter((field) => !chosen.includes(field))
  for (const field of kept) {
    const given = product.fields[field]
    if (given === undefined || String(given) === String(before[field])) continue
    values.ignore(
      head,
      textColumns[field].map((name) => columns[name]).findLast((column) => head.isFilled(column)),
    )
  }
  return { ...product, fields: omit(product.fields, kept) }
}

/** Returns what the title of a column of quantities says about the units of open orders, if anything. */
export function findMeaning({ titles }: Header, column: Column): Shelves['meaning'] {
  const title = normalizeTitle(titles[column ?? -1] ?? '')
  if (/onhand|^(?:counted|gezahlt|istbestand)$/.test(title)) return 'on-hand'
  return /^(?:available|verfugbar)/.test(title) ? 'available' : undefined
}

/** Returns the names of a variant's options in a form that can be compared. */
function joinNames(options: VariantPatch['options']): string {
  return JSON.stringify(Object.keys(options ?? {}).sort())
}

/** Gives option values that differ only by their letter case one spelling: the shop's, or else the first. */
function unifySpellings(variants: readonly FileVariant[], before: ProductFields | null): FileVariant[] {
  const spellings = new Map<string, string>()
  const spell = (value: string, name: string): string =>
    spellings.getOrInsert(`${name}\0${value.toLowerCase()}`, value)
  const known = new Set<string>()
  for (const { name, values } of before?.options ?? [])
    for (const value of values) {
      spell(value, name)
      known.add(`${name}\0${value}`)
    }
  return variants.map((variant) => {
    if (variant.patch.options === undefined) return variant
    const options = mapValues(variant.patch.options, (value, name) =>
      known.has(`${name}\0${value}`) ? value : spell(value, name),
    )
    return { ...variant, patch: { ...variant.patch, options } }
  })
}

/**
 * Adapts the options that are named after their columns. A variant that a row finds by its SKU keeps its
 * options, because a supplier may write "GRY" for "Gray". So does the only variant of a product without any.
 * @throws LineError if the variants would have different options, so that shoppers could not choose each
 */
export function fitOptions(
  { columns, values }: Reading,
  rows: Rows,
  product: FileProduct,
  before: ProductFields | null,
): FileProduct {
  if (!columns.options.some(({ title }) => title !== undefined)) return product
  const bySku = new Map(before?.variants.map((variant) => [variant.sku ?? '', variant]))
  bySku.delete('')
  const isSingle = product.variants.length === 1 && before?.options.length === 0
  const byLine = new Map(rows.map((row) => [row.line, row]))
  const fitted = unifySpellings(product.variants, before).map((variant) => {
    const known = bySku.get(variant.patch.sku ?? '') ?? (isSingle ? before.variants[0] : undefined)
    if (known === undefined) return { variant, options: variant.patch.options, isNew: true }
    const row = byLine.get(variant.line)!
    for (const { value } of columns.options)
      if (!Object.values(known.options).includes(row.textOrEmpty(value))) values.ignore(row, value)
    return { variant: { ...variant, patch: omit(variant.patch, ['options']) }, options: known.options }
  })
  const model = fitted.find(({ isNew }) => !isNew) ?? fitted.find(({ options }) => options !== undefined)
  const misfit = fitted.find(
    ({ isNew, options }) => isNew && joinNames(options) !== joinNames(model?.options),
  )
  if (misfit === undefined) return { ...product, variants: fitted.map(({ variant }) => variant) }
  throw new LineError(
    misfit.variant.line,
    withValues('this variant has other options than the one in line {line}; fill in the same columns', {
      line: model!.variant.line,
    }),
  )
}

/**
 * Rejects a product in which shoppers would choose between "S" and "S", unless they already do.
 * @throws LineError
 */
export function checkRepeatedOptions(variants: readonly FileVariant[], before: ProductFields | null): void {
  const toKey = ({ options = {} }: VariantPatch): string =>
    JSON.stringify(options, Object.keys(options).sort())
  const known = Map.groupBy(before?.variants ?? [], toKey)
  const lines = new Map<string, number>()
  for (const { line, patch } of variants) {
    const values = Object.values(patch.options ?? {})
    const key = toKey(patch)
    if (values.length === 0 || patch.title || (known.get(key)?.length ?? 0) > 1) continue
    const first = lines.getOrInsert(key, line)
    if (first !== line)
      throw new LineError(
        line,
        withValues('the variant {name} is also in line {line}', {
          name: quote(values.join(' / ')),
          line: first,
        }),
      )
  }
}

/** Returns a function that warns if a list adds several products with the same title. Call it for each product. */
export function createTitleCheck(): (reading: Reading, rows: Rows) => void {
  const firstLines = new Map<string, number>()
  return ({ columns, values }, [row]) => {
    const title = row.text(columns.title)?.slice(0, 500).toLowerCase()
    if (!title || row.isFilled(columns.handle) || firstLines.getOrInsert(title, row.line) === row.line) return
    values.warn(
      'assumption',
      'Rows with the same name and without an option value became separate products. To make them variants, choose the column that tells them apart as the value of an option.',
    )
  }
}
