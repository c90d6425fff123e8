/** Reads the columns that say whether a card is still good. */

import { parseBoolean } from '#http/core/csv/cells.ts'
import type { Table } from '#http/core/csv/open.ts'
import { normalizeTitle, type Column, type Row } from '#http/core/csv/table.ts'
import { toDay } from '#http/core/ui/i18n/days.ts'
import { toInstant, type WrittenDate } from '#http/core/values/dates.ts'
import { withValues } from '#util/message.ts'

/** What a column says yes to. */
export type StatusField = 'active' | 'disabled' | 'expired'

/** The time of the import, and the shop's time zone. */
export type Now = { readonly instant: string; readonly timeZone: string }

const toWords = (list: string): Set<string> => new Set(list.split(' ').map(normalizeTitle))
const goodWords = toWords(
  'active activated enabled valid open issued unused available partially-used partially-redeemed never unlimited ' +
    'aktiv aktiviert gültig offen nie unbegrenzt actif valide',
)
const endedWords = toWords(
  'inactive deactivated disabled invalid expired canceled cancelled void voided blocked locked frozen suspended ' +
    'closed lost stolen revoked deleted refunded inaktiv deaktiviert ungültig abgelaufen storniert gesperrt ' +
    'inactif désactivé expiré annulé',
)
/** These words may also mean "in part". So they agree only with a balance of 0. */
const spentWords = toWords('used redeemed spent empty depleted eingelöst verbraucht utilisé')

/** Returns whether a text is a status that ends a card, such as `disabled`. */
export function isEndedWord(text: string): boolean {
  return endedWords.has(normalizeTitle(text))
}

/** A card is good through the whole of its last day, unless the file gives an exact instant. */
function isPast(date: WrittenDate, { instant, timeZone }: Now): boolean {
  return date.offset === null ? date.day < toDay(instant, timeZone) : toInstant(date, timeZone) < instant
}

/**
 * Returns what a cell says about its card. The cell may have a status such as `disabled`, a yes or a no, or a
 * date: when the card was disabled, or else its last day. An empty cell says that the card is good.
 * @throws LineError if the cell is none of those, or has two readings
 */
export function readStatus(
  { header, dates }: Table,
  row: Row,
  [field, column]: readonly [StatusField, Column],
  now: Now,
): 'good' | 'ended' | 'spent' {
  const text = row.textOrEmpty(column)
  const word = normalizeTitle(text)
  if (word === '' || goodWords.has(word)) return 'good'
  if (endedWords.has(word)) return 'ended'
  if (spentWords.has(word)) return 'spent'
  const isYes = parseBoolean(text)
  if (isYes !== undefined) return isYes === (field === 'active') ? 'good' : 'ended'
  const date = dates.read(row, column)
  if (date === null)
    throw row.toError(
      withValues(
        'column {column} does not say whether the card is good; write active, disabled or its last day',
        {
          column: `${column! + 1} (${header.describe(column)})`,
        },
      ),
    )
  if (field === 'disabled') return 'ended'
  if ('day' in date) return isPast(date, now) ? 'ended' : 'good'
  const [first, second] = date.readings.map((reading) => isPast(reading, now))
  if (first !== second) throw row.toError(date.ambiguity)
  return first ? 'ended' : 'good'
}
