import { z } from 'zod'

/**
 * The field `today` of a command that adds lines to an order, or ships it. Its proposer gets it from
 * `readToday`, because only the command knows all the order's lines, such as its gifts.
 */
export const commandDayField = z.iso.date().optional()

/**
 * Returns a release date if it is still to come. `readToday` returns the day in the shop's time zone. It is
 * called only if there is a date, so that other cached pages don't depend on the day.
 */
export function findRelease(releaseDate: string | undefined, readToday: () => string): string | undefined {
  return releaseDate && releaseDate > readToday() ? releaseDate : undefined
}
