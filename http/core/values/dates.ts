/** Reads dates and times as people and programs spell them. */

import { Temporal } from '#util/temporal.ts'

/**
 * A date as it was written. `day` is `YYYY-MM-DD`, `time` is `HH:MM:SS` with any fraction, and `offset` `+01:00`.
 */
export type WrittenDate = {
  readonly day: string
  readonly time: string | null
  readonly offset: string | null
}

/** Whether the day or the month comes first in a date such as 05/04/2028. */
export type Order = 'day-first' | 'month-first'
/**
 * A possible meaning of a text. It has an `order` if the text has its day and month as numbers before the
 * year.
 */
type Reading = WrittenDate & { readonly order?: Order }

const textLengthMax = 60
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
 * century. A year such as 0027 is refused, because a browser's date field makes it of a typed 27.
 */
function toDays(year: string, month: string | number, day: string): string[] {
  const text = `${year.padStart(4, '20')}-${String(month).padStart(2, '0')}-${day.padStart(2, '0')}`
  return !text.startsWith('0') && new Date(text).toJSON()?.startsWith(text) ? [text] : []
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

/** Returns each meaning that a text can have as a date: none, one, or two for a date such as 05/04/2028. */
export function readDates(written: string): Reading[] {
  if (written === '' || written.length > textLengthMax) return []
  const whole = simplify(written).replace(/^'/, '')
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
export function toInstant({ day, time, offset }: WrittenDate, timeZone: string): string {
  const local = `${day}T${time ?? '00:00:00'}`
  return new Date(
    offset === null
      ? Temporal.PlainDateTime.from(local).toZonedDateTime(timeZone).epochMilliseconds
      : local + offset,
  ).toISOString()
}

/** Returns the day on which a date falls in `timeZone`. 23:00 in UTC is the next day in Berlin. */
export function toLocalDay(date: WrittenDate, timeZone: string): string {
  if (date.offset === null) return date.day
  return Temporal.Instant.from(toInstant(date, timeZone))
    .toZonedDateTimeISO(timeZone)
    .toPlainDate()
    .toString()
}

/** Reads a field for a day, and returns `YYYY-MM-DD`. Returns null unless the text is clearly one whole day. */
export function readDay(text: string): string | null {
  const [first, second = first] = readDates(text.trim())
  return first?.time === null && first.day === second?.day ? first.day : null
}
