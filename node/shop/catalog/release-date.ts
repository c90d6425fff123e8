import { z } from 'zod'

/** The field `today` of a command, which its proposer gets from `findCommandDay`. */
export const commandDayField = z.iso.date().optional()

/**
 * Returns a release date if it is still to come. `readToday` returns the day in the shop's time zone. It is
 * called only if there is a date, so that other cached pages don't depend on the day.
 */
export function findRelease(releaseDate: string | undefined, readToday: () => string): string | undefined {
  return releaseDate && releaseDate > readToday() ? releaseDate : undefined
}
