/** Lets `souk recover` continue a survivor's log with the entries that only the bucket has. */

import type { ClusterIndexes } from '../../../core/cluster/timelines/timeline.ts'
import type { LogStore } from '../../../core/log/store.ts'
import { needsOldRules } from '../../../core/state/entry.ts'
import { mapConcurrently } from '../../../util/concurrency.ts'
import { SoukError } from '../../../util/errors.ts'
import { findForkIndex, type Generations } from '../../../util/generations.ts'
import type { LogIndex } from '../../../util/ids.ts'
import type { ImageName } from '../../../util/image.ts'
import { listRecords, readFencingRecords } from '../bucket/fencing.ts'
import type { TimelineId } from '../bucket/keys.ts'
import { extendLog, listBucket } from '../bucket/listing.ts'
import { describeOldSegment } from '../bucket/objects.ts'
import { concurrentRequestsMax, type Bucket } from '../bucket/port.ts'
import {
  dateHistories,
  BucketReader,
  describeTimeline,
  listClusters,
  readSegments,
} from '../bucket/reader.ts'
import { findReach, isAbandoned } from '../bucket/retention.ts'
import { appendCommitted } from '../history/catch-up.ts'
import { chooseHistory, hasOwnChanges, listHistories, stops, type History } from '../history/histories.ts'

/** A surviving node, as far as a comparison with its backup needs it. */
export type SurvivorPosition = TimelineId & {
  readonly appliedIndex: LogIndex
  /** The generations of the applied entries. */
  readonly generations: Generations
  /** The last entry of its log that is known to be committed, or null if it does not store the log. */
  readonly committedIndex: LogIndex | null
  /** What its cluster has replaced. */
  readonly replaces: ClusterIndexes | undefined
}

/** Where a recovery stores images. */
export type ImageTarget = {
  has(name: ImageName): boolean
  store(name: ImageName, file: Uint8Array): void
}

/** What the shop's backup has that a survivor lacks. */
export type BackupComparison = {
  /** The last committed entry that the survivor has after `catchUp`. */
  readonly reachIndex: LogIndex
  /** The other clusters of the shop that the backup knows. */
  readonly clusters: ClusterIndexes
  /** One line for each history that goes beyond the survivor's: its own cluster's, or a later one's. */
  readonly lacks: readonly string[]
  /**
   * Appends the entries through `reachIndex`, and stores the missing images. Returns damage that ends it
   * early.
   */
  catchUp(log: LogStore, images: ImageTarget): Promise<LogDamage | null>
}

/** An object that can't be read, and the last committed entry before it. */
export type LogDamage = { readonly description: string; readonly reachIndex: LogIndex }

/** Returns what a backup may have without being a reason to restore it instead. Earlier clusters are none. */
export function toCovered(
  { cluster, replaces = {} }: SurvivorPosition,
  reachIndex: LogIndex,
): ClusterIndexes {
  return { ...Object.fromEntries(Object.keys(replaces).map((one) => [one, Infinity])), [cluster]: reachIndex }
}

/**
 * Compares a survivor with the bucket. It changes neither.
 * @throws `storage-failed`
 */
export async function compareWithBucket(
  bucket: Bucket,
  survivor: SurvivorPosition,
): Promise<BackupComparison> {
  const { origin, cluster, appliedIndex, committedIndex, generations } = survivor
  const listing = await listBucket(bucket, { withDeleted: true })
  const records = listRecords(await readFencingRecords(bucket, origin))
  const histories = await listHistories(
    bucket,
    listing.timelines.filter((timeline) => timeline.origin === origin),
  )
  const related = dateHistories(histories, records).kept
  const continues = (one: History): boolean =>
    one.cluster === cluster && appliedIndex <= findForkIndex(generations, one.generations)
  const chosen = chooseHistory(related.filter(continues)) ?? undefined
  const own = chosen && (await extendLog(bucket, chosen, appliedIndex))
  const isLacked = (one: History): boolean => {
    if (one.cluster !== cluster || one === chosen) return isAbandoned(one, covered)
    return hasOwnChanges(one, own?.generations ?? generations) && !(own !== undefined && stops(own, one))
  }
  const reachIndex =
    own === undefined || committedIndex === null
      ? (committedIndex ?? 0)
      : findReach(own, { index: committedIndex, atMs: 0 }).index
  const covered = toCovered(survivor, reachIndex)
  const reader = new BucketReader(bucket)
  const catchUpLog = async (log: LogStore): Promise<LogDamage | null> => {
    // What the survivor only infers to be committed is compared too.
    let index = appliedIndex
    const needed = (own?.log ?? []).filter(({ from, through }) => through > index && from <= reachIndex)
    let damage = 'the bucket has changed'
    for await (const { from, through, entries } of readSegments(reader, needed)) {
      if (typeof entries === 'string') damage = entries
      else if (from <= Math.max(index, committedIndex!) + 1 && through > index) {
        const fresh = entries.slice(Math.max(0, index + 1 - from))
        const old = fresh.find(needsOldRules)
        if (old !== undefined) throw new SoukError('conflict', describeOldSegment(old.index))
        appendCommitted(log, fresh)
        index = through
      }
    }
    const reached = Math.max(index, committedIndex!)
    return reached < reachIndex ? { description: damage, reachIndex: reached } : null
  }
  return {
    reachIndex,
    clusters: listClusters(histories, records),
    lacks: related.filter(isLacked).map((timeline) => describeTimeline(timeline, records)),
    async catchUp(log, images) {
      const missing = listing.images.filter((image) => image.origin === origin && !images.has(image.name))
      await mapConcurrently(
        Map.groupBy(missing, ({ name }) => name),
        concurrentRequestsMax,
        async ([name, copies]) => {
          // The status names an image that is in use and that no member has.
          const file = await reader.read(copies)
          if (typeof file !== 'string') images.store(name, file)
        },
      )
      return committedIndex === null ? null : await catchUpLog(log)
    },
  }
}
