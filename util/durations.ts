/** Milliseconds in a minute. */
export const minuteMs = 60_000
/** Milliseconds in an hour. */
export const hourMs = 60 * minuteMs
/** Milliseconds in a day of 24 hours. */
export const dayMs = 24 * hourMs

/** Formats a duration for display, such as `2.1 s`, `45 s`, `12 min` or `3 h`. */
export function formatDuration(ms: number): string {
  if (ms < 10_000) return `${(ms / 1_000).toFixed(1)} s`
  if (ms < 2 * minuteMs) return `${Math.round(ms / 1_000)} s`
  return ms < 2 * hourMs ? `${Math.round(ms / minuteMs)} min` : `${Math.round(ms / hourMs)} h`
}
