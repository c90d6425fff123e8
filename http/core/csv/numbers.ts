/** Hands the cells of a file to the readers of numbers in `../values/`. */

import { parseNumeral, type Mark, type Refusal, type Written } from '#http/core/values/numbers.ts'
import { withValues, type Message } from '#util/message.ts'
import { quote } from './cells.ts'
import type { TableChoice } from './choices.ts'
import type { Column, Header, Row } from './table.ts'

/**
 * Returns a cell's number with its unit. A workbook's number is its exact value, with the unit that its format
 * displays, as in `0.0 "kg"`.
 */
export function getNumberText(row: Row, column: Column): string {
  const shown = row.textOrEmpty(column)
  const value = row.value(column)
  if (value === undefined || value === shown || value.endsWith('%')) return value ?? shown
  return `${value} ${shown.replaceAll(/E[-+]\d+|\d\/\d|[\d\s().,'’-]/g, '')}`.trim()
}

/**
 * Returns the message for a refusal that concerns more than one cell, so that staff must make a choice or
 * change a title. Returns null for any other refusal.
 */
export function describeDoubt(refusal: Refusal, text: string): Message | null {
  if (refusal.refused === 'title')
    return withValues(
      'the column’s title says {unit}, which Souk can’t convert; change the values and the title',
      {
        unit: quote(refusal.unit),
      },
    )
  if (refusal.refused !== 'ambiguous') return null
  const values = { value: quote(text), small: refusal.small, large: refusal.large }
  return withValues('{value} can mean {small} or {large}; choose the file’s decimal mark', values)
}

/**
 * Knows the notation of one file. A number such as `1.299` has two readings. The decimal mark that staff chose
 * settles it, or else the file's other numbers do: beside `12,50` it is 1299. Those of its own column come
 * first, because the columns of a file may come from different programs.
 */
export class NumberReader {
  readonly #chosen: Mark | undefined
  readonly #seen = new Set<Mark>()
  readonly #seenByColumn = new Map<Column, Set<Mark>>()

  constructor({ decimalMark }: TableChoice = {}) {
    this.#chosen = decimalMark && (decimalMark === 'point' ? '.' : ',')
  }

  /** Learns from a row's numbers. Call it for all rows of the file before reading any. */
  observe(row: Row, columns: readonly Column[]): void {
    for (const column of columns) {
      const text = row.value(column) === undefined && row.text(column)
      const numeral = text ? parseNumeral(text) : null
      if (!numeral?.mark || numeral.isAmbiguous) continue
      this.#seen.add(numeral.mark)
      this.#seenByColumn.getOrInsertComputed(column, () => new Set()).add(numeral.mark)
    }
  }

  /** Returns a cell for a reader such as `readAmount`. With a `header`, the unit in the column's title counts. */
  toWritten(row: Row, column: Column, header?: Header): Written {
    return {
      text: getNumberText(row, column),
      titleUnit: header?.findUnit(column),
      settle: (mark, usual) => {
        const sure = usual?.isSure ? usual.reading : undefined
        // In kilograms or pounds, `1.250` is one and a quarter however the file writes prices.
        if (row.value(column) !== undefined || sure === 'decimals') return 'decimals'
        const [seen, other] = this.#seenByColumn.get(column) ?? this.#seen
        const decimalMark = this.#chosen ?? (other === undefined ? seen : undefined)
        if (decimalMark === undefined) return sure
        return decimalMark === mark ? 'decimals' : 'thousands'
      },
    }
  }
}
