/** The start and end of a sale as staff enter and read them. */

import type { AppContext } from '#http/core/context.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { toLastInstant, toStartOfDay } from '#http/core/ui/i18n/days.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import { readDay } from '#http/core/values/dates.ts'

/** Reads the day of a sale. The catalog stores only instants of this millennium. */
function readSaleDay(text: string): string | null {
  const day = readDay(text)
  return day?.startsWith('2') ? day : null
}

/**
 * Returns the instant at which a sale ends, given its `lastDay` in the shop's time zone. An empty `lastDay`
 * means that the sale has no end.
 */
export function readSaleEnd(
  { i18n, node }: AppContext,
  lastDay: string,
): { readonly endsAt: string | null } | { readonly error: string } {
  if (lastDay === '') return { endsAt: null }
  const day = readSaleDay(lastDay)
  if (day === null) return { error: t('Enter the last day as a date, such as 2027-01-31.') }
  const endsAt = toStartOfDay(day, i18n.timeZone, 1)
  return Date.parse(endsAt) > node.clusterTime.calendarMs()
    ? { endsAt }
    : { error: t('The last day of the sale has passed.') }
}

/** Returns the instant at which a sale starts: the beginning of `firstDay` in the shop's time zone. */
export function readSaleStart(
  { i18n }: AppContext,
  firstDay: string,
): { readonly startsAt: string } | { readonly error: string } {
  const day = readSaleDay(firstDay)
  return day !== null
    ? { startsAt: toStartOfDay(day, i18n.timeZone) }
    : { error: t('Enter the first day as a date, such as 2027-01-31.') }
}

/**
 * Formats a sale's end as its last minute, such as January 31, 23:59. That is clearer than February 1, 00:00.
 */
export function formatSaleEnd(i18n: I18n, endsAt: string): string {
  return i18n.time(toLastInstant(endsAt))
}
