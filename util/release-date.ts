/**
 * Returns a release date if it is still to come. Days begin in UTC here, so that pages and the state machine,
 * which knows no time zones, agree. `readNowMs` is called only if there is a date, so that other cached pages
 * don't depend on the day.
 */
export function findRelease(releaseDate: string | undefined, readNowMs: () => number): string | undefined {
  // oxlint-disable-next-line no-restricted-globals -- This reads no clock, and ECMAScript fixes the format.
  return releaseDate && Date.parse(releaseDate) > readNowMs() ? releaseDate : undefined
}
