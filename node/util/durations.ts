/** Formats a duration for display, such as `2.1 s`, `45 s`, `12 min` or `3 h`. */
export function formatDuration(ms: number): string {
  if (ms < 10_000) return `${(ms / 1_000).toFixed(1)} s`
  if (ms < 120_000) return `${Math.round(ms / 1_000)} s`
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`
}

/** One day in milliseconds. */
export const dayMs = 86_400_000

/** Milliseconds in an hour. */
export const hourMs = 3_600_000
