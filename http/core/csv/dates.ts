/** Settles the order of day and month in a file. */

import { readDates, type Order, type WrittenDate } from '#http/core/values/dates.ts'
import { withValues, type Message } from '#util/message.ts'
import { quote } from './cells.ts'
import type { TableChoice } from './choices.ts'
import type { Column, Row } from './table.ts'

/**
 * Reads the dates of one file. A date such as `05/04/2028` has two readings. The order that staff chose
 * settles it, or else the file's other dates do: beside `21/04/2028` it is in April. With points, the day
 * comes first unless the file shows otherwise, because no country writes the month first with points.
 */
export class DateReader {
  readonly #chosen: Order | undefined
  readonly #seen = new Set<Order>()

  constructor({ dateOrder }: TableChoice = {}) {
    this.#chosen = dateOrder
  }

  /** Learns from a row's dates. Call it for all rows of the file before reading any. */
  observe(row: Row, columns: readonly Column[]): void {
    for (const column of columns) {
      const [reading, other] = readDates(row.textOrEmpty(column))
      if (reading?.order && other === undefined) this.#seen.add(reading.order)
    }
  }

  /**
   * Returns a cell's date, null if the cell is empty or no date, or both readings with a message if nothing
   * settles them.
   */
  read(row: Row, column: Column): WrittenDate | { ambiguity: Message; readings: WrittenDate[] } | null {
    const text = row.textOrEmpty(column)
    const readings = readDates(text)
    const [first = null, second] = readings
    if (first === null || second === undefined || first.day === second.day) return first
    const [seen = /^'?\d+\./.test(text) ? 'day-first' : undefined, other] = this.#seen
    const order = this.#chosen ?? (other === undefined ? seen : undefined)
    if (order !== undefined) return order === first.order ? first : second
    const ambiguity = withValues('{value} can mean {first} or {second}; choose the order of day and month', {
      value: quote(text),
      first: first.day,
      second: second.day,
    })
    return { ambiguity, readings }
  }
}
