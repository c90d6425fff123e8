/** Divides the objects of a cluster into its histories. */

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

/** Fits the longest record. A node reads records before it starts, and the bucket's key can plant one. */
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

/** The objects of one history. Those before a fork are the very same objects in both histories. */
export type History = StoredTimeline &
  HistoryRecord & {
    /** What `--cluster` takes: the cluster's id, or after a fork the id of the last generation. */
    readonly name: string
    /** Its newest record, or null if the bucket has none of this cluster. */
    readonly record: Stored<'history'> | null
  }

/** Returns whether an object was written by a history. One of 1.0.0-rc.2 has no stamp, and fits any. */
export function belongsTo(generations: Generations, stamp: Stamp | null): boolean {
  return stamp === null || (findGeneration(generations, stamp.index) ?? stamp.generation) === stamp.generation
}

/** Returns the objects of a cluster that a history has written, and those for which `isAdopted` holds. */
export function selectHistory(
  timeline: StoredTimeline,
  generations: Generations,
  isAdopted: (stamp: Stamp) => boolean = () => false,
): StoredTimeline {
  const isOwn = (stamp: Stamp | null): boolean => belongsTo(generations, stamp) || isAdopted(stamp!)
  // A part is stamped when its backup begins, which may be before the fork.
  const foreign = new Set(timeline.full.flatMap(({ stamp, upload }) => (isOwn(stamp) ? [] : upload)))
  const selected = filterObjects(timeline, ({ stamp }) => isOwn(stamp))
  return { ...selected, part: selected.part.filter(({ upload }) => !foreign.has(upload)) }
}

/** Returns the content of a record, or null if it is gone or damaged. Its writer then replaces it. */
async function readRecord(
  bucket: Bucket,
  { key, isWhole, versionId }: Stored<'history'>,
): Promise<HistoryRecord | null> {
  const bytes = isWhole && readSizeBytes(key) <= recordSizeBytesMax ? await bucket.get(key, versionId) : null
  if (bytes === null || !matchesKey(key, bytes)) return null
  try {
    return decodeObject(bytes, recordSchema, recordSizeBytesMax).next().value as HistoryRecord
  } catch {
    // Its checksum is right, so somebody has planted it.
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
  // A generation that went on after the fork has lost its record if the other side took it for its own.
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
  // If a record was deleted, only the running checksum can tell whom its objects continue.
  const known = new Set(tips.flatMap((tip) => [...tip.generations, ...tip.rivals].map(({ id }) => id)))
  const isOrphan = ({ generation }: Stamp): boolean => !known.has(generation)
  return tips.map((tip) => ({ ...selectHistory(timeline, tip.generations, isOrphan), ...tip, name }))
}

/** Returns whether a history has changes after its fork from another. */
export function hasOwnChanges(history: History, other: Generations): boolean {
  const foreign = filterObjects(history, ({ stamp }) => !belongsTo(other, stamp))
  return findLastChange(foreign) > findForkIndex(history.generations, other)
}

/**
 * Returns the histories that have changes which no other has, named for the operator. A clone that was
 * deleted before it changed anything is none.
 */
export function listDistinct(histories: readonly History[]): History[] {
  const kept = new Set(histories)
  // Of two with the same changes, the one with the newer carts stays.
  for (const one of histories.toSorted(ascending(findBackupTimeMs))) {
    const end = findLastChange(one)
    const covers = (other: History): boolean =>
      other !== one && end <= findForkIndex(one.generations, other.generations)
    if (kept.values().some(covers)) kept.delete(one)
  }
  return [...kept].map((one) => (kept.size === 1 ? one : nameByGeneration(one)))
}

/** Returns a history with the name that it has beside another one of its cluster. */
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

/** Returns whether a history is one of several of its cluster, and has changes that another log lacks. */
export function isSideHistory(history: History, own: Generations): boolean {
  return history.name !== history.cluster && hasOwnChanges(history, own)
}

/** Returns `cluster ID`, or after a fork `history ID of cluster ID`. */
export function formatName({ name, cluster }: History): string {
  return name === cluster ? `cluster ${cluster}` : `history ${name} of cluster ${cluster}`
}
