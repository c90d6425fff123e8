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
import type { Bucket } from '#node/ops/backup/bucket/port.ts'
import { findLastChange } from '#node/ops/backup/bucket/retention.ts'
import {
  findForkIndex,
  findGeneration,
  generationIdSchema,
  generationsSchema,
  type Generations,
} from '#util/generations.ts'
import { ascending } from '#util/lists.ts'
import { historiesMax } from './commands.ts'

/**
 * The size limit of a history record, which is enough for the longest real one. A starting node reads these
 * records, and anybody with the bucket's access key could plant a huge one.
 */
const recordSizeBytesMax = 128 * 1024

const recordSchema = z.object({
  generations: generationsSchema,
  /** The other histories that this history has seen, each named by its last generation. */
  rivals: z
    .array(z.object({ id: generationIdSchema }))
    .max(historiesMax)
    .readonly(),
})
/** The content of a history record. */
type HistoryRecord = z.infer<typeof recordSchema>

/**
 * The objects of one history. Two histories share the objects from before their fork, as the same JavaScript
 * objects.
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
 * Returns whether an object with this `stamp` was written by the history with these `generations`. An object
 * from release 1.0.0-rc.2 has no stamp, and belongs to every history.
 */
export function belongsTo(generations: Generations, stamp: Stamp | null): boolean {
  return stamp === null || (findGeneration(generations, stamp.index) ?? stamp.generation) === stamp.generation
}

/**
 * Returns the objects of a cluster that the history with these `generations` has written, plus those for
 * which `isAdopted` returns true.
 */
export function selectHistory(
  timeline: StoredTimeline,
  generations: Generations,
  isAdopted: (stamp: Stamp) => boolean = () => false,
): StoredTimeline {
  const isOwn = (stamp: Stamp | null): boolean => belongsTo(generations, stamp) || isAdopted(stamp!)
  // Leave out the parts of backups whose manifest belongs to another history. A part's own stamp isn't
  // enough, because it dates from the start of the backup, which may be before the fork.
  const foreign = new Set(timeline.full.flatMap(({ stamp, upload }) => (isOwn(stamp) ? [] : upload)))
  const selected = filterObjects(timeline, ({ stamp }) => isOwn(stamp))
  return { ...selected, part: selected.part.filter(({ upload }) => !foreign.has(upload)) }
}

/**
 * Downloads a history record. Returns null if it is missing or damaged; the history's writer then uploads it
 * again.
 */
async function readRecord(
  bucket: Bucket,
  { key, isWhole, versionId }: Stored<'history'>,
): Promise<HistoryRecord | null> {
  const bytes = isWhole && readSizeBytes(key) <= recordSizeBytesMax ? await bucket.get(key, versionId) : null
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
 * Returns every history of a cluster, at least one. It downloads one record for each.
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
  // Reconstruct the histories that have no record. A history that stayed in the same generation after a fork
  // shares its record with the other side, whose retention may have deleted it as outdated. Its generations
  // are then a prefix of the other side's.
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
  // Give objects of an unknown generation, whose record was deleted, to every history. Only the log's running
  // checksum, which a restore verifies, can tell which history they continue.
  const known = new Set(tips.flatMap((tip) => [...tip.generations, ...tip.rivals].map(({ id }) => id)))
  const isOrphan = ({ generation }: Stamp): boolean => !known.has(generation)
  return tips.map((tip) => ({ ...selectHistory(timeline, tip.generations, isOrphan), ...tip, name }))
}

/** Returns whether `history` has changes after its fork from the history with the generations `other`. */
export function hasOwnChanges(history: History, other: Generations): boolean {
  const foreign = filterObjects(history, ({ stamp }) => !belongsTo(other, stamp))
  return findLastChange(foreign) > findForkIndex(history.generations, other)
}

/**
 * Returns the histories that have changes which no other history has, each with the name that the operator
 * sees. For example, this omits a clone that was deleted before it changed anything.
 */
export function listDistinct(histories: readonly History[]): History[] {
  const kept = new Set(histories)
  // Remove each history whose changes another history has too. Start with the oldest backup, so that of two
  // histories with the same changes, the one with the newer carts remains.
  for (const one of histories.toSorted(ascending(findBackupTimeMs))) {
    const end = findLastChange(one)
    const covers = (other: History): boolean =>
      other !== one && end <= findForkIndex(one.generations, other.generations)
    if (kept.values().some(covers)) kept.delete(one)
  }
  return [...kept].map((one) => (kept.size === 1 ? one : nameByGeneration(one)))
}

/** Returns the history named after its last generation, for use when its cluster has several histories. */
export function nameByGeneration(history: History): History {
  return { ...history, name: history.generations.at(-1)!.id }
}

function findBackupTimeMs({ full }: History): number {
  return full.at(-1)?.atMs ?? 0
}

/**
 * Returns the distinct histories of some clusters.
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
 * Returns whether a history is one of several in its cluster, and has changes that the log with the
 * generations `own` lacks.
 */
export function isSideHistory(history: History, own: Generations): boolean {
  return history.name !== history.cluster && hasOwnChanges(history, own)
}

/** Returns `cluster ID`, or after a fork `history ID of cluster ID`. */
export function formatName({ name, cluster }: History): string {
  return name === cluster ? `cluster ${cluster}` : `history ${name} of cluster ${cluster}`
}
