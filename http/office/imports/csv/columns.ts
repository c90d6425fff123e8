/** The columns of Shopify's product files that Souk reads. It ignores others, and reports them. */
import { singleVariantTitle } from '../../../../node/catalog/product.ts'

/** Shopify has three. */
export const optionColumnsMax = 10
/** Shopify's own exports always have these. */
export const optionColumnsMin = 3

export function optionNameColumn(position: number): string {
  return `Option${position} Name`
}
export function optionValueColumn(position: number): string {
  return `Option${position} Value`
}

/** How Shopify writes that a product has no options. */
export const noOptionName = 'Title'
export const noOptionValue = singleVariantTitle

const productColumns = ['Handle', 'Title', 'Body (HTML)', 'Vendor', 'Type', 'Tags', 'Published']
const variantColumns = ['Variant SKU', 'Variant Price', 'Image Src', 'Image Alt Text', 'Status']

/** Returns the names of all columns of a file with this many options, in the order of an export. */
export function listColumns(optionCount: number): string[] {
  const positions = Array.from({ length: optionCount }, (_, index) => index + 1)
  const options = positions.flatMap((position) => [optionNameColumn(position), optionValueColumn(position)])
  return [...productColumns, ...options, ...variantColumns]
}

const knownColumns = new Set(listColumns(optionColumnsMax).map((name) => name.toLowerCase()))
/** Bounds on the report of ignored columns. */
const ignoredMax = 100
const nameLengthMax = 100

/** Where each column is in a file. */
export class Header {
  readonly #positions = new Map<string, number>()
  readonly width: number
  /** Columns that occur twice. */
  readonly repeated: string[] = []
  /** The first columns that Souk does not read. */
  readonly ignored: string[] = []
  /** Positions 1… of the options that the file has. */
  readonly options: readonly number[]

  constructor(names: readonly string[]) {
    this.width = names.length
    names.forEach((raw, position) => {
      const name = raw.trim().toLowerCase()
      if (name === '') return
      if (this.#positions.has(name)) this.repeated.push(raw.trim())
      else this.#positions.set(name, position)
      if (!knownColumns.has(name) && this.ignored.length < ignoredMax)
        this.ignored.push(raw.trim().slice(0, nameLengthMax).toWellFormed())
    })
    const all = Array.from({ length: optionColumnsMax }, (_, index) => index + 1)
    this.options = all.filter((position) => this.has(optionValueColumn(position)))
  }

  has(column: string): boolean {
    return this.#positions.has(column.toLowerCase())
  }

  /** Undefined when the file does not have the column. */
  get(fields: readonly string[], column: string): string | undefined {
    const position = this.#positions.get(column.toLowerCase())
    return position === undefined ? undefined : (fields[position] ?? '')
  }
}
