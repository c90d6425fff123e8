/** Collects the values of a product file that are not imported, with the products that lose them. */

import type { IgnoredColumn } from '#features/imports/schemas.ts'
import { parseBoolean } from '#http/core/csv/cells.ts'
import type { Column, Header, Row } from '#http/core/csv/table.ts'
import { ascending } from '#util/lists.ts'
import { addTo } from '#util/numbers.ts'

/** The most distinct values that are listed for one column. All further values are counted together. */
const valuesMax = 10
/** The most products that are named for one value. */
const productsMax = 3
const valueLengthMax = 60

type Value = IgnoredColumn['values'][number]
type Product = Value['products'][number]

/** The values of one file that are not imported, by column. */
export class IgnoredValues {
  /** The number of cells that were not imported, by column. */
  readonly cellCounts = new Map<number, number>()
  readonly #values = new Map<number, Map<Value['value'], Value>>()
  /** The values that the current product has lost. A product counts once, however many rows have a value. */
  readonly #counted = new Set<Value>()
  #product: Product = { handle: '', line: 0 }
  #productCount = 0

  /** Sets the product to which the following calls of `add` refer. */
  beginProduct(product: Product): void {
    this.#product = product
    this.#productCount += 1
    this.#counted.clear()
  }

  /** Records that a cell of the current product is not imported. Does nothing for an empty cell. */
  readonly add = (row: Row, column: Column): void => {
    const text = row.text(column)?.slice(0, valueLengthMax).toWellFormed()
    if (column === undefined || !text) return
    addTo(this.cellCounts, column, 1)
    const values = this.#values.getOrInsertComputed(column, () => new Map())
    const value = values.size < valuesMax || values.has(text) ? text : null
    const entry = values.getOrInsert(value, { value, count: 0, products: [] })
    if (this.#counted.has(entry)) return
    this.#counted.add(entry)
    if ((entry.count += 1) <= productsMax) entry.products.push(this.#product)
  }

  /**
   * Returns the columns in file order. The rarest value of a column comes first, because an exception is what
   * staff look for.
   */
  list(header: Header): IgnoredColumn[] {
    return [...this.#values].sort(ascending(([column]) => column)).map(([column, byValue]) => {
      const values = [...byValue.values()].sort(ascending(({ value, count }) => (value ? count : Infinity)))
      const { value, count } = values[0]!
      // An empty cell means the same as 0 or FALSE, so a column that has only those values counts as uniform.
      const isUniform =
        values.length === 1 && (count === this.#productCount || parseBoolean(value!) === false)
      return { column: header.describe(column), isUniform, values }
    })
  }
}
