/** Collects the values of a product file that are not imported, with the products that lose them. */

import type { IgnoredColumn } from '#features/imports/schemas.ts'
import { parseBoolean } from '#http/core/csv/cells.ts'
import type { Column, Header, Row } from '#http/core/csv/table.ts'
import { ascending } from '#util/comparators.ts'

/** The most distinct values that are listed for one column. All further values are counted together. */
const valuesMax = 10
/** The most products that are named for one value. */
const productsMax = 3
const valueLengthMax = 60

type Value = IgnoredColumn['values'][number]
type Product = Value['products'][number]

/** Returns the collector for one file. */
export function collectIgnored() {
  /** The number of cells that were not imported, by column. */
  const cellCounts = new Map<number, number>()
  const byColumn = new Map<number, Map<Value['value'], Value>>()
  /** The values that the current product has lost. A product counts once, however many rows have a value. */
  const counted = new Set<Value>()
  let current: Product = { handle: '', line: 0 }
  let productCount = 0

  return {
    cellCounts,

    /** Sets the product to which the following calls of `add` refer. */
    beginProduct(product: Product): void {
      current = product
      productCount += 1
      counted.clear()
    },

    /** Records that a cell of the current product is not imported. Does nothing for an empty cell. */
    add: (row: Row, column: Column): void => {
      const text = row.text(column)?.slice(0, valueLengthMax).toWellFormed()
      if (column === undefined || !text) return
      cellCounts.set(column, (cellCounts.get(column) ?? 0) + 1)
      const values = byColumn.getOrInsertComputed(column, () => new Map())
      const value = values.size < valuesMax || values.has(text) ? text : null
      const entry = values.getOrInsert(value, { value, count: 0, products: [] })
      if (counted.has(entry)) return
      counted.add(entry)
      if ((entry.count += 1) <= productsMax) entry.products.push(current)
    },

    /**
     * Returns the columns in file order. The rarest value of a column comes first, because an exception is what
     * staff look for.
     */
    list(header: Header): IgnoredColumn[] {
      return [...byColumn].sort(ascending(([column]) => column)).map(([column, byValue]) => {
        const values = [...byValue.values()].sort(ascending(({ value, count }) => (value ? count : Infinity)))
        const { value, count } = values[0]!
        // An empty cell means the same as 0 or FALSE, so a column that has only those values counts as uniform.
        const isUniform = values.length === 1 && (count === productCount || parseBoolean(value!) === false)
        return { column: header.describe(column), isUniform, values }
      })
    },
  }
}
