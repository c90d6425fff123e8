import type { BucketStatus } from '#node/ops/backup/bucket/status.ts'
import type { BackupDate } from '#server/recovery/restore.ts'
import { formatDuration } from '#util/durations.ts'

/** The inputs for deciding whether a backup is recent enough. */
export type Expectation = {
  readonly nowMs: number
  /** The interval between backups (`--backup-every`). */
  readonly everyMs: number
  /** The maximum age of the backup (`--max-age`), or null if the flag is not given. */
  readonly ageMsMax: number | null
  /** The backup status that a running node reported before the backup was read, or null if there is none. */
  readonly status: BucketStatus | null
}

/**
 * Returns why a backup is too old, or null if it is recent enough.
 *
 * An idle shop uploads nothing, so an old backup in a bucket is still current if a running node confirms
 * that. A backup file has no age limit unless `--max-age` is given.
 */
export function findStaleness(date: BackupDate, expected: Expectation): string | null {
  const { nowMs, everyMs, ageMsMax, status } = expected
  const ageMs = nowMs - date.atMs
  const age = `its newest state is ${formatDuration(Math.max(0, ageMs))} old`
  if (ageMsMax !== null && ageMs > ageMsMax) return `${age}, which is more than --max-age`
  if (status?.location === date.location) {
    if (status.isBehind)
      return (
        `${age}, ` +
        `and the shop’s uploads are ${status.error === null ? 'behind' : `failing: ${status.error}`}`
      )
    const isLost = status.copiedAt !== null && Date.parse(status.copiedAt) > date.atMs
    return isLost ? `${age}, but the shop has uploaded one of ${status.copiedAt}` : null
  }
  if (date.location === null || ageMsMax !== null || ageMs <= 2 * everyMs) return null
  return `${age}, and no node at --url confirms that nothing has changed since; pass --url or --max-age`
}
