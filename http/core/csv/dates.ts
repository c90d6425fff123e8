/** Reads dates and times as people and programs spell them. */

import { withValues, type Message } from '#util/message.ts'
import { Temporal } from '#util/temporal.ts'
import { quote } from './cells.ts'
import type { TableChoice } from './choices.ts'
import type { Column, Row } from './table.ts'

/**
 * A date from a cell. `day` is `YYYY-MM-DD`, `time` is `HH:MM:SS` with any fraction, and `offset` `+01:00`.
 */
export type FileDate = { readonly day: string; readonly time: string | null; readonly offset: string | null }

type Order = NonNullable<TableChoice['dateOrder']>
/**
 * A possible meaning of a cell. It has an `order` if the cell has its day and month as numbers before the
 * year.
 */
type Reading = FileDate & { readonly order?: Order }

const cellLengthMax = 60
const timeAtEnd =
  /(?:t|,? (?:at |um )?)(\d\d?):(\d\d)(?::(\d\d)(\.\d{1,9})?)?(?: ?([ap])\.?m\.?| uhr)?(?: ?(z|utc|gmt)?(?:([+-]\d\d):?(\d\d)?)?)$/
const yearFirst = /^(\d{4})(?:[-./年] ?(\d\d?)[-./月] ?(\d\d?)[.日]?|(\d\d)(\d\d))$/
const yearLast = /^(\d\d?)[-./] ?(\d\d?)[-./] ?(\d{4}|\d\d)\.?$/
const monthLanguages = 'en de fr es it nl pt pl cs sv da nb fi tr ro'.split(' ')

const simplify = (text: string): string => text.normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase()

let monthsByName: Map<string, number> | undefined

/** Returns the number of a month by its name or abbreviation. If languages disagree, the earlier one wins. */
function findMonth(name: string): number | undefined {
  monthsByName ??= new Map(
    monthLanguages.toReversed().flatMap((language) =>
      (['long', 'short'] as const).flatMap((month) => {
        const format = new Intl.DateTimeFormat(language, { day: 'numeric', month, timeZone: 'UTC' })
        return Array.from({ length: 12 }, (_, at) => {
          const part = format.formatToParts(Date.UTC(2000, at)).find((part) => part.type === 'month')
          return [simplify(part!.value).replace('.', ''), at + 1] as const
        })
      }),
    ),
  )
    .set('mrz', 3)
    .set('mar', 3)
  return monthsByName.get(name)
}

/**
 * Returns a day as `YYYY-MM-DD`, or nothing if the calendar lacks it. A year of two digits is in this
 * century.
 */
function toDays(year: string, month: string | number, day: string): string[] {
  const text = `${year.padStart(4, '20')}-${String(month).padStart(2, '0')}-${day.padStart(2, '0')}`
  return new Date(text).toJSON()?.startsWith(text) ? [text] : []
}

/** Parses a date such as "25 March 2028", "Sat, Mar 25th, 2028" or "25-Mar-28". */
function parseWithName(text: string): string[] {
  const [first = '', second = '', third] = text.match(/\d+/g) ?? []
  // Take the last name of a month, because a weekday comes first, and "mar." is Tuesday in French.
  const month = text
    .match(/\p{L}{3,}/gu)
    ?.map(findMonth)
    .findLast(Boolean)
  const [year, day] = first.length === 4 ? [first, second] : [second, first]
  const isDate = month !== undefined && third === undefined && /^(?:\d\d){1,2}$/.test(year)
  return isDate ? toDays(year, month, day) : []
}

function parseReadings(cell: string): Reading[] {
  if (cell === '' || cell.length > cellLengthMax) return []
  const whole = simplify(cell).replace(/^'/, '')
  const clock = timeAtEnd.exec(whole)
  const [, hours = '', minutes, seconds = '00', fraction = '', half, utc, offsetHours, offsetMinutes] =
    clock ?? []
  const hour = half ? (Number(hours) % 12) + (half === 'p' ? 12 : 0) : Number(hours)
  const time = clock && `${String(hour).padStart(2, '0')}:${minutes}:${seconds}${fraction}`
  const offset = offsetHours ? `${offsetHours}:${offsetMinutes ?? '00'}` : utc ? '+00:00' : null
  if (time !== null && (hour > 23 || Number.isNaN(Date.parse(`2000-01-01T${time}${offset ?? ''}`)))) return []
  const text = whole.slice(0, clock?.index).trim()
  const iso = yearFirst.exec(text)
  if (iso) return toDays(iso[1]!, iso[2] ?? iso[4]!, iso[3] ?? iso[5]!).map((day) => ({ day, time, offset }))
  const [, first, second = '', year = ''] = yearLast.exec(text) ?? []
  if (first === undefined) return parseWithName(text).map((day) => ({ day, time, offset }))
  return [
    ...toDays(year, second, first).map((day): Reading => ({ day, time, offset, order: 'day-first' })),
    ...toDays(year, first, second).map((day): Reading => ({ day, time, offset, order: 'month-first' })),
  ]
}

/**
 * Returns a date's instant in RFC 3339. Without an offset it is in `timeZone`, and without a time at 0:00.
 */
export function toInstant({ day, time, offset }: FileDate, timeZone: string): string {
  const local = `${day}T${time ?? '00:00:00'}`
  return new Date(
    offset === null
      ? Temporal.PlainDateTime.from(local).toZonedDateTime(timeZone).epochMilliseconds
      : local + offset,
  ).toISOString()
}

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
      const [reading, other] = parseReadings(row.textOrEmpty(column))
      if (reading?.order && other === undefined) this.#seen.add(reading.order)
    }
  }

  /**
   * Returns a cell's date, null if the cell is empty or no date, or both readings with a message if nothing
   * settles them.
   */
  read(row: Row, column: Column): FileDate | { ambiguity: Message; readings: FileDate[] } | null {
    const text = row.textOrEmpty(column)
    const readings = parseReadings(text)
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
