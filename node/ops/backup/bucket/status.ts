import { hash } from 'node:crypto'
import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { BucketReport } from '#node/ops/backup/messages.ts'

/**
 * The backup is reported as behind if a change has waited this long for its upload, or if a task has been
 * failing this long.
 */
const lagMsMax = 10_000

/** The state of continuous backup, as `/api/cluster` shows it. */
export type BucketStatus = {
  /** A hash that tells buckets apart without revealing their names. See `hashBucketUrl`. */
  readonly location: string
  /** The time of the newest state that can be restored, or null if none is known. */
  readonly copiedAt: string | null
  readonly ageMs: number | null
  /**
   * How long the oldest change that is not in the bucket has waited. It is 0 in an idle shop, however old its
   * backup is.
   */
  readonly lagMs: number
  /** Why the last attempt failed, if no voter can use the bucket. */
  readonly error: string | null
  readonly isBehind: boolean
}

/** Returns the `location` of the bucket with this `s3://` URL, or of the directory with this id. */
export function hashBucketUrl(url: string): string {
  return hash('sha256', url).slice(0, 8)
}

/**
 * Returns the cluster's status from the reports of its live voters, or null if no member has a bucket.
 * `location` is that of this node's bucket.
 */
export function toBucketStatus(
  { clusterTime, failureDetector, shop }: Core,
  reports: readonly BucketReport[],
  location: string | null,
): BucketStatus | null {
  const report = reports.find(({ canWrite }) => canWrite) ?? reports[0]
  if (report === undefined) {
    const error = 'no live voter has this --backup-to'
    const isBehind = failureDetector.isWarmedUp()
    return location === null ? null : { location, copiedAt: null, ageMs: null, lagMs: 0, error, isBehind }
  }
  const { copied, error, failingMs } = report
  // Report a lag of at least 1 ms if this node has applied a change that, according to `report`, is not in
  // the bucket yet. The report's own `lagMs` may be two seconds old, and a lag of 0 must mean that everything
  // is backed up.
  const lagMs = Math.max(report.lagMs, Number(shop.lastChange().index > (copied?.index ?? 0)))
  return {
    location: report.location,
    copiedAt: copied && formatInstant(copied.atMs),
    ageMs: copied && Math.round(Math.max(lagMs, getTrustedMs(clusterTime) - copied.atMs)),
    lagMs,
    error,
    isBehind: Math.max(lagMs, failingMs) > lagMsMax,
  }
}
