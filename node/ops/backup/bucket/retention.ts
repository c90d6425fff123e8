/** Decides from a listing what can be restored, and what may be deleted. */

import type { ClusterIndexes } from '#node/core/cluster/timelines/timeline.ts'
import { dayMs } from '#util/durations.ts'
import type { LogIndex } from '#util/ids.ts'
import type { TimeSlice } from '#util/timing.ts'
import { findCartList } from './backup-plan.ts'
import {
  createEmptyTimeline,
  listObjects,
  type Stored,
  type StoredImage,
  type StoredObject,
  type StoredTimeline,
} from './keys.ts'
import type { BucketSettings } from './port.ts'

/**
 * How long the upload of a full backup may take. Parts without a manifest are deleted after twice this time.
 */
export const uploadMsMax = dayMs / 2

/** A log index, and the time of the shop's state at that index. */
export type Position = { readonly index: LogIndex; readonly atMs: number }

/**
 * Returns the full backups that have all their parts, oldest first. A manifest that was uploaded twice counts
 * once.
 */
export function listCompleteBackups({ full, part }: StoredTimeline): Stored<'full'>[] {
  const numbers = new Map<number, Set<number>>()
  for (const { upload, number, isWhole } of part)
    if (isWhole) numbers.getOrInsertComputed(upload, () => new Set()).add(number)
  return full.filter(
    ({ upload, parts, isWhole }) => isWhole && numbers.get(upload)?.size === parts && numbers.delete(upload),
  )
}

/**
 * Returns the last log position that a restore can reach from `backup`, by replaying log segments until the
 * first gap.
 */
export function findReach({ log }: Pick<StoredTimeline, 'log'>, backup: Position): Position {
  let { index, atMs } = backup
  for (const segment of log) {
    if (!segment.isWhole || segment.from > index + 1 || segment.through <= index) continue
    index = segment.through
    atMs = segment.atMs
  }
  return { index, atMs }
}

/** Returns the times of a timeline's oldest and newest object, which are infinite if it has none. */
export function findSpan({ full, part, log }: StoredTimeline): { startMs: number; endMs: number } {
  // Date a full backup no earlier than its last change. The date in its key and in those of its parts can be
  // too early, because the cluster's clock may lag the real time just after a start.
  const backups = full.map(({ atMs, changedAtMs }) => ({ atMs: Math.max(atMs, changedAtMs) }))
  const span = { startMs: Infinity, endMs: -Infinity }
  for (const { atMs } of [...backups, ...log, ...(full.length === 0 ? part : [])])
    span.startMs = Math.min(span.startMs, atMs)
  for (const { atMs } of [...backups, ...log, ...part]) span.endMs = Math.max(span.endMs, atMs)
  return span
}

/**
 * Returns the log index of a cluster's last change in the bucket, or 0. The change counts even if a gap in
 * the log keeps it from being restored.
 */
export function findLastChange({ full, log }: StoredTimeline): LogIndex {
  const indexes = [...full.map((stored) => stored.changedIndex), ...log.map((stored) => stored.through)]
  return indexes.reduce((one, other) => Math.max(one, other), 0)
}

/**
 * Returns whether another cluster has changes in the bucket that the current cluster lacks, and that the
 * operator has not agreed to lose. For each earlier cluster, `replaces` gives the log index through which its
 * changes were either taken over or knowingly discarded.
 */
export function isAbandoned(timeline: StoredTimeline, replaces: ClusterIndexes = {}): boolean {
  return findLastChange(timeline) > (replaces[timeline.cluster] ?? 0)
}

type AnyBackup = Stored<'full'> | Stored<'carts'>

/**
 * Returns each of the `full` backups, followed by its differential backups. A differential backup that was
 * uploaded twice is listed once.
 */
export function listBackups({ carts }: StoredTimeline, full: readonly Stored<'full'>[]): AnyBackup[] {
  const differential = carts.filter(({ number, isWhole }) => number > 0 && isWhole)
  const distinct = new Map(differential.map((list) => [`${list.upload}-${list.atMs}`, list]))
  const byUpload = Map.groupBy(distinct.values(), ({ upload }) => upload)
  return full.flatMap((backup) => [backup, ...(byUpload.get(backup.upload) ?? [])])
}

/**
 * Returns the cart lists (the objects of differential backups) that may be deleted. Two kinds of list stay:
 * - A list that is among the `recent` backups, if its full backup is `kept`.
 * - The last list of the `newest` full backup, because the next differential backup is computed from it.
 */
function findExpiredLists(
  own: StoredTimeline,
  recent: readonly AnyBackup[],
  kept: readonly Stored<'full'>[],
  newest: Stored<'full'>,
): Stored<'carts'>[] {
  const uploads = new Set(kept.map((stored) => stored.upload))
  const needed = new Set([...recent.filter(({ upload }) => uploads.has(upload)), findCartList(own, newest)])
  const listed = new Set(own.full.map((stored) => stored.upload))
  // If the manifest of a cart list's full backup isn't in the listing, delete the list only if it is older
  // than the newest full backup. A newer list may belong to a backup that was completed during the listing,
  // which isn't atomic.
  return own.carts.filter(
    (list) => !needed.has(list) && (listed.has(list.upload) || list.index < newest.index),
  )
}

type RetentionInput = Omit<BucketSettings, 'bucket'> & {
  readonly own: StoredTimeline
  /** The objects of the shop's other clusters, such as those from before a restore. */
  readonly others: readonly StoredTimeline[]
  /**
   * Other logs, of this or another cluster, with changes that the running shop lacks. Their objects must not
   * be deleted.
   */
  readonly abandoned?: readonly StoredTimeline[]
  /** The objects that have this cluster's id but come from a forked log, such as a cloned host's. */
  readonly foreign?: StoredTimeline
  readonly replaces: ClusterIndexes | undefined
  readonly nowMs: number
}

/** What retention deletes. */
export type Expired = {
  readonly objects: Set<StoredObject>
  /** The log segments that end at or before this index have expired, unless an `abandoned` log needs them. */
  readonly logThrough: LogIndex
  /** The earlier clusters whose log segments have all expired. `objects` has their other objects. */
  readonly replaced: readonly StoredTimeline[]
}

/**
 * Returns what retention should delete. However stale the listing is, the result never includes the newest
 * complete backup, the log after it, or another cluster's changes that the running shop lacks.
 */
export function findExpired({
  own,
  others,
  abandoned = [],
  foreign = createEmptyTimeline(own),
  replaces,
  nowMs,
  keep,
  keepDays,
  everyMs,
  directory,
}: RetentionInput): Expired {
  const complete = listCompleteBackups(own)
  const newest = complete.at(-1)
  if (newest === undefined) return { objects: new Set(), logThrough: 0, replaced: [] }
  const isOld = (atMs: number): boolean => nowMs - atMs >= keep * everyMs
  // Find the latest erasure of personal data that has been in a backup for `keep` backup intervals. The
  // backups from before that erasure no longer count as recent. A quiet shop takes few backups, so a limit on
  // their number alone would keep the erased data indefinitely.
  const erasedIndex = complete.findLast(({ atMs }) => isOld(atMs))?.erasedIndex ?? 0
  const recent = listBackups(own, complete).slice(-keep)
  const recentUploads = new Set(recent.map((backup) => backup.upload))
  const kept = complete.filter(({ index, upload }) => index >= erasedIndex && recentUploads.has(upload))
  // Also keep the first backup of each UTC day, as far back as needed to restore the state of `keepDays` days
  // ago. Skip a backup that a wrong clock dated in the future. It would be kept until after that date, along
  // with any personal data that has since been erased.
  const dated = complete.filter(
    ({ atMs }) => keepDays > 0 && atMs <= nowMs && nowMs - atMs < (keepDays + 1) * dayMs,
  )
  const daily = [...Map.groupBy(dated, ({ atMs }) => Math.floor(atMs / dayMs)).values()].map(
    ([first]) => first!,
  )
  // Keep the log segments back to the oldest of the `kept` backups. The lists of erased personal data (below)
  // must go back to the oldest `daily` backup too, because a restore of any backup must repeat all later
  // erasures.
  const oldest = kept[0] ?? newest
  // In a backup directory, keep all lists of erasures, because the directory may also hold backup files of
  // any age.
  const erasedThrough = directory ? 0 : Math.min(oldest.index, daily[0]?.index ?? Infinity)
  const uploads = new Set([...kept, ...daily].map((stored) => stored.upload))
  const superseded = own.full.filter(({ key, upload }) => key < newest.key && !uploads.has(upload))
  const supersededUploads = new Set(superseded.map((stored) => stored.upload))
  const mayReplace = recent.length >= keep || isOld(complete[0]!.atMs)
  const replaced = others.filter((other) => {
    const { endMs } = findSpan(other)
    const isPast = isOld(endMs) && nowMs - endMs >= keepDays * dayMs
    const isNeeded =
      isAbandoned(other, replaces) || abandoned.some(({ cluster }) => cluster === other.cluster)
    return mayReplace && isPast && endMs < newest.atMs && !isNeeded
  })
  // A clone of a host writes objects under this cluster's id (`foreign`). Delete them once they are old, but
  // only if the clone made no changes of its own, such as taking an order.
  const foreignEndMs = foreign.history.reduce(
    (endMs, { startedAtMs }) => Math.max(endMs, startedAtMs),
    findSpan(foreign).endMs,
  )
  const isEmpty = foreign.log.length === 0 && !abandoned.some(({ cluster }) => cluster === own.cluster)
  const isAlone = others.length + abandoned.length === 0
  const needed = new Set(abandoned.flatMap(listObjects).map((object) => object.key))
  const expired = [
    ...superseded,
    // Delete the parts of superseded backups. Delete other parts only after twice the upload time limit,
    // because they may belong to an upload in progress.
    ...own.part.filter(
      ({ upload, index, atMs }) =>
        supersededUploads.has(upload) ||
        (!uploads.has(upload) && index <= newest.index && nowMs - atMs > 2 * uploadMsMax),
    ),
    ...findExpiredLists(own, recent, kept, newest),
    ...own.erased.filter(({ through }) => isAlone && through <= erasedThrough),
    ...replaced.flatMap((other) => listObjects({ ...other, log: [] })),
    ...own.history.filter(
      ({ index }) => index < (own.history.findLast(({ isWhole }) => isWhole)?.index ?? 0),
    ),
    ...(own.history.some(({ isWhole }) => isWhole) ? own.history.filter(({ isWhole }) => !isWhole) : []),
    ...(isEmpty && isOld(foreignEndMs) ? listObjects(foreign) : []),
  ]
  return {
    objects: new Set(expired.filter(({ key }) => !needed.has(key))),
    logThrough: oldest.index,
    replaced,
  }
}

/**
 * Returns the `unused` images, and the extra copies that retries and concurrent writers leave. Every writer
 * keeps the same copy.
 */
export async function findExpiredImages(
  images: readonly StoredImage[],
  unused: ReadonlySet<string>,
  slice: Pick<TimeSlice, 'step'>,
): Promise<StoredImage[]> {
  const first = new Map<string, string>()
  for (const { name, key, isWhole } of images) {
    await slice.step()
    if (isWhole && key <= (first.get(name) ?? key)) first.set(name, key)
  }
  const expired: StoredImage[] = []
  for (const image of images) {
    await slice.step()
    if (unused.has(image.name) || image.key !== (first.get(image.name) ?? image.key)) expired.push(image)
  }
  return expired
}
