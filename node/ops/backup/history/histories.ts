/**
 * Divides a cluster's objects in the bucket into histories.
 *
 * A history is one sequence of log entries. A cluster normally has one, but a snapshot or clone of a host can
 * fork a second. Histories are told apart by their generations, the random ids of their Raft terms. Each
 * object's key is stamped with a generation, and a history record lists the generations of one history.
 */

import { z } from 'zod'
import {
  filterObjects,
  listObjects,
  matchesKey,
  readSizeBytes,
  type Stamp,
  type Stored,
  type StoredTimeline,
} from '#node/ops/backup/bucket/keys.ts'
import { decodeObject } from '#node/ops/backup/bucket/objects.ts'
import { ignoreRefused, type Bucket } from '#node/ops/backup/bucket/port.ts'
import { findLastChange } from '#node/ops/backup/bucket/retention.ts'
import { ascending } from '#util/comparators.ts'
import {
  findForkIndex,
  findGeneration,
  generationIdSchema,
  generationsSchema,
  type Generations,
} from '#util/generations.ts'
import { text } from '#util/id-schemas.ts'
import { historiesMax } from './commands.ts'

/**
 * The size limit of a history record (the list of a log's Raft terms), which is enough for the longest real
 * one. A starting node reads these records, and anybody with the bucket's access key could plant a huge one.
 */
const recordSizeBytesMax = 128 * 1024

const recordSchema = z.object({
  generations: generationsSchema,
  /**
   * The forked logs that the record's author has found in the bucket, each named by the random id of its last
   * Raft term.
   */
  rivals: z
    .array(z.object({ id: generationIdSchema }))
    .max(historiesMax)
    .readonly(),
  /** The cluster's `Timeline.replaces`, from feature level 4 on. It orders clusters without their clocks. */
  replaces: z.record(text(), z.int()).optional(),
})
/**
 * The content of a history record, an object in the bucket that lists the generations (the random ids of the
 * Raft terms) of one log.
 */
type HistoryRecord = z.infer<typeof recordSchema>

/**
 * The objects in the bucket that belong to one history (one sequence of log entries). If a log has forked,
 * the objects from before the fork are in both histories, as the same JavaScript objects.
 */
export type History = StoredTimeline &
  HistoryRecord & {
    /**
     * The name to pass to `--cluster`: the cluster's id, or the id of the history's last generation if the
     * cluster has several histories.
     */
    readonly name: string
    /** The history's newest record, or null if the bucket has no record of this cluster. */
    readonly record: Stored<'history'> | null
  }

/**
 * Returns whether an object belongs to the log with these `generations` (the random ids of its Raft terms).
 * It does if the log has the generation `stamp.generation` at `stamp.index`, or if `generations` doesn't go
 * back that far. An object without a stamp belongs to every log.
 */
export function belongsTo(generations: Generations, stamp: Stamp | null): boolean {
  return stamp === null || (findGeneration(generations, stamp.index) ?? stamp.generation) === stamp.generation
}

/**
 * Returns those of a cluster's objects that belong to the log with these `generations` (see `belongsTo`),
 * plus those for which `isAdopted` returns true.
 */
export function selectHistory(
  timeline: StoredTimeline,
  generations: Generations,
  isAdopted: (stamp: Stamp) => boolean = () => false,
): StoredTimeline {
  const isOwn = (stamp: Stamp | null): boolean => belongsTo(generations, stamp) || isAdopted(stamp!)
  // Leave out the parts of a full backup whose manifest belongs to a different fork of the log. The part's
  // own key can't decide that. It has the log position at which the backup began, and the log may have forked
  // after that position.
  const foreign = new Set(timeline.full.flatMap(({ stamp, upload }) => (isOwn(stamp) ? [] : upload)))
  const selected = filterObjects(timeline, ({ stamp }) => isOwn(stamp))
  return { ...selected, part: selected.part.filter(({ upload }) => !foreign.has(upload)) }
}

/**
 * Downloads a history record (the list of a log's Raft terms). Returns null if it is missing or damaged, or
 * if the bucket refuses to serve it. A running shop uploads its own record again in that case.
 */
async function readRecord(
  bucket: Bucket,
  { key, isWhole, versionId }: Stored<'history'>,
): Promise<HistoryRecord | null> {
  const bytes =
    isWhole && readSizeBytes(key) <= recordSizeBytesMax
      ? await bucket.get(key, versionId).catch(ignoreRefused)
      : null
  if (bytes === null || !matchesKey(key, bytes)) return null
  try {
    return decodeObject(bytes, recordSchema, recordSizeBytesMax).next().value as HistoryRecord
  } catch {
    // Ignore a record that matches its checksum but can't be decoded. Souk didn't write it, so somebody has
    // planted it.
    return null
  }
}

/**
 * Divides a cluster's objects into histories, one for each fork of its log. It returns at least one history,
 * and downloads one history record (the list of a log's Raft terms) for each.
 * @throws `storage-failed`
 */
export async function splitHistories(bucket: Bucket, timeline: StoredTimeline): Promise<History[]> {
  const ends = new Map<string, Stamp>()
  for (const { stamp } of listObjects(timeline))
    if (stamp !== null && stamp.index >= (ends.get(stamp.generation)?.index ?? 0))
      ends.set(stamp.generation, stamp)
  const tips: (HistoryRecord & { record: Stored<'history'> })[] = []
  let downloads = 0
  for (const record of timeline.history.toReversed()) {
    const end = record.stamp && ends.get(record.stamp.generation)!
    if (downloads === historiesMax || tips.some(({ generations }) => belongsTo(generations, end))) continue
    downloads += 1
    const content = await readRecord(bucket, record)
    if (content?.generations.length) tips.push({ ...content, record })
  }
  // Add the forks of the log whose record (the list of their Raft terms) was deleted. For example, the real
  // shop stays in term A, while a clone of it goes on to term B. The clone uploads the record [A, B] and
  // deletes the record [A] as outdated. The shop's record is then rebuilt from the clone's, by cutting it off
  // after A.
  for (const end of ends.values()) {
    if (tips.length >= historiesMax || tips.some(({ generations }) => belongsTo(generations, end))) continue
    const child = tips.find(({ generations }) => generations.some(({ id }) => id === end.generation))
    if (child === undefined) continue
    const length = child.generations.findIndex(({ id }) => id === end.generation) + 1
    const record = { ...child.record, index: 0, startedAtMs: 0 }
    tips.push({ generations: child.generations.slice(0, length), rivals: [], record })
  }
  const name = timeline.cluster
  if (tips.length === 0) return [{ ...timeline, name, generations: [], rivals: [], record: null }]
  // An object may come from a Raft term that no record lists, because the record was deleted. Add such an
  // object to every fork of the log. A restore finds out whether the object really fits, because it verifies
  // the log's running checksum.
  const known = new Set(tips.flatMap((tip) => [...tip.generations, ...tip.rivals].map(({ id }) => id)))
  const isOrphan = ({ generation }: Stamp): boolean => !known.has(generation)
  return tips.map((tip) => ({ ...selectHistory(timeline, tip.generations, isOrphan), ...tip, name }))
}

/**
 * Returns whether the log of `history` has changes after the point where it forked from another log. `other`
 * has that log's generations (the random ids of its Raft terms).
 */
export function hasOwnChanges(history: History, other: Generations): boolean {
  const foreign = filterObjects(history, ({ stamp }) => !belongsTo(other, stamp))
  return findLastChange(foreign) > findForkIndex(history.generations, other)
}

/**
 * Returns only those histories (forks of one cluster's log) that have changes which no other history has. For
 * example, it omits the history of a clone that never changed anything. Each result has the name that the
 * operator sees.
 */
export function listDistinct(histories: readonly History[]): History[] {
  const kept = new Set(histories)
  // Remove each fork of the log whose changes are all contained in another fork. If two forks have the same
  // changes, keep the one with the newer backup, because its carts are newer. That is why the loop starts
  // with the oldest backup.
  for (const one of histories.toSorted(ascending(findBackupTimeMs))) {
    const end = findLastChange(one)
    const covers = (other: History): boolean =>
      other !== one && end <= findForkIndex(one.generations, other.generations)
    if (kept.values().some(covers)) kept.delete(one)
  }
  return [...kept].map((one) => (kept.size === 1 ? one : nameByGeneration(one)))
}

/**
 * Returns `history` with the random id of its last Raft term as its name. The cluster id can't serve as the
 * name once the cluster's log has forked.
 */
export function nameByGeneration(history: History): History {
  return { ...history, name: history.generations.at(-1)!.id }
}

function findBackupTimeMs({ full }: History): number {
  return full.at(-1)?.atMs ?? 0
}

/**
 * Returns the histories (forks of the log) of the given clusters, without those that have no changes of their
 * own.
 * @throws `storage-failed`
 */
export async function listHistories(
  bucket: Bucket,
  timelines: readonly StoredTimeline[],
): Promise<History[]> {
  const histories: History[] = []
  for (const timeline of timelines) histories.push(...listDistinct(await splitHistories(bucket, timeline)))
  return histories
}

/**
 * Returns whether `history` is one of several forks of its cluster's log, and has changes that this node's
 * log lacks. `own` has the generations (the random ids of the Raft terms) of this node's log.
 */
export function isSideHistory(history: History, own: Generations): boolean {
  return history.name !== history.cluster && hasOwnChanges(history, own)
}

/** Returns `cluster ID`, or after a fork `history ID of cluster ID`. */
export function formatName({ name, cluster }: History): string {
  return name === cluster ? `cluster ${cluster}` : `history ${name} of cluster ${cluster}`
}
