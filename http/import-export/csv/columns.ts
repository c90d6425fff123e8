/** The columns of Shopify's product CSV that Souk reads. Other columns are ignored and reported. */

import { singleVariantTitle } from '../../../node/shop/catalog/variant.ts'

/** The most options that a file may have columns for. Shopify itself allows three. */
const optionColumnsMax = 10
/** The fewest options that an export has columns for, matching Shopify's exports. */
export const optionColumnsMin = 3

/** Returns the title of the column that holds the name of an option (1-based). */
export function optionNameColumn(position: number): string {
  return `Option${position} Name`
}
/** Returns the title of the column that holds the value of an option (1-based). */
export function optionValueColumn(position: number): string {
  return `Option${position} Value`
}

/** The option name that Shopify writes for a product without options. */
export const noOptionName = 'Title'
/** The option value that Shopify writes for a product without options. */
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
/** The most unknown CSV columns that an import reports, and the length to which their titles are truncated. */
const ignoredMax = 100
const nameLengthMax = 100

/** The header row of a CSV file. Looks up columns by title, case-insensitively. */
export class Header {
  readonly #positions = new Map<string, number>()
  readonly width: number
  /** Column titles that occur more than once. */
  readonly repeated: string[] = []
  /** The titles of unknown columns, at most 100. */
  readonly ignored: string[] = []
  /** The 1-based positions of the options that have a value column. */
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

  /** Returns a record's value in `column`, or undefined if the file has no such column. */
  get(fields: readonly string[], column: string): string | undefined {
    const position = this.#positions.get(column.toLowerCase())
    return position === undefined ? undefined : (fields[position] ?? '')
  }
}
