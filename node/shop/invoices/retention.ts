/**
 * How long documents keep the name and address of an erased customer: whole years from the end of the year of
 * issue.
 */

import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { findDayStart } from '#node/shop/quotes/validation.ts'
import { Temporal } from '#util/temporal.ts'

type Retention = Pick<CheckoutSettings, 'invoiceRetentionYears' | 'timeZone'>

/** Sorts after every timestamp. */
export const endOfTime = '~'

/**
 * Returns the last day (`YYYY-12-31`) on which a document retains an erased customer's name and address.
 * Returns null if the shop has no retention period.
 */
export function getRetainedUntil(issuedAt: string, settings: Retention): string | null {
  const { invoiceRetentionYears: years, timeZone } = settings
  const { year } = Temporal.Instant.from(issuedAt).toZonedDateTimeISO(timeZone)
  return years === 0 ? null : `${year + years}-12-31`
}

/**
 * Returns the cutoff time for retention: the retention period is over for every document that was issued
 * before it.
 */
export function getRetentionCutoff(nowMs: number, settings: Retention): string {
  const { invoiceRetentionYears: years, timeZone } = settings
  if (years === 0) return endOfTime
  const { year } = Temporal.Instant.fromEpochMilliseconds(Math.floor(nowMs)).toZonedDateTimeISO(timeZone)
  return findDayStart(`${year - years}-01-01`, timeZone)
}
