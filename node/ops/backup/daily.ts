import { dayMs } from '../../util/durations.ts'

/**
 * Returns the first backup of each UTC day, as far back as needed to restore the state of `days` days ago.
 * None is older than `days` + 1 days. `backups` are in the order in which they were written.
 */
export function selectDaily<Backup extends { readonly atMs: number }>(
  backups: readonly Backup[],
  days: number,
  nowMs: number,
): Backup[] {
  // A backup that a wrong clock dated in the future would keep erased data until then.
  const recent = backups.filter(({ atMs }) => days > 0 && atMs <= nowMs && nowMs - atMs < (days + 1) * dayMs)
  return [...Map.groupBy(recent, ({ atMs }) => Math.floor(atMs / dayMs)).values()].map(([first]) => first!)
}
