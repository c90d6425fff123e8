import type { BucketStatus } from '#node/ops/backup/bucket/status.ts'
import type { BackupDate } from '#server/recovery/restore.ts'
import { formatDuration } from '#util/durations.ts'

/** What tells whether a backup is recent enough. */
export type Expectation = {
  readonly nowMs: number
  /** `--backup-every`. */
  readonly everyMs: number
  /** `--max-age`, or null if it is not given. */
  readonly ageMsMax: number | null
  /** What a running node said about its bucket before the backup was read, or null. */
  readonly status: BucketStatus | null
}

/**
 * Returns why a backup is stale, or null. An idle shop uploads nothing, so only its nodes know whether an old
 * copy in the bucket is current. A single file is as old as its owner wants it to be.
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
