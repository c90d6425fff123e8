/** Decides whether the next backup is a full or a differential one. */

import { dayMs } from '#util/durations.ts'
import type { LogIndex } from '#util/ids.ts'
import { sumBy } from '#util/lists.ts'
import { readSizeBytes, type Stored, type StoredObject, type StoredTimeline } from './keys.ts'

/** The default of `replayShareMax`. */
const defaultReplayShareMax = 0.2
/** Estimates of what a restore spends on changes, in the bytes of a full backup that take as long. */
const costs = { object: 32 * 1024, logByte: 8, cartByte: 2 }
/**
 * The most segments after the newest full backup, which bounds the writer's listing. A shop that never rests
 * writes 43,200 a day.
 */
export const segmentsMax = 50_000
/** With this many before the 43,200 of the busiest day, all of that day stays within `segmentsMax`. */
const segmentsPerFullMax = 5_000

/** The shop's state when a backup is due. */
type Present = {
  readonly nowMs: number
  readonly erasedIndex: LogIndex
  readonly replayShareMax?: number | undefined
}

function sumBytes(objects: readonly StoredObject[]): number {
  return sumBy(objects, ({ key }) => readSizeBytes(key))
}

/** Returns the newest cart list of a full backup. */
export function findCartList({ carts }: StoredTimeline, full: Stored<'full'>): Stored<'carts'> | undefined {
  return carts.findLast(({ upload }) => upload === full.upload)
}

/** Returns whether a differential backup on top of `full` is enough. */
export function isDifferentialEnough(
  own: StoredTimeline,
  full: Stored<'full'>,
  { nowMs, erasedIndex, replayShareMax = defaultReplayShareMax }: Present,
): boolean {
  const list = findCartList(own, full)
  // Erased data can leave the bucket only with the full backup that has it.
  if (list === undefined || erasedIndex > full.index) return false
  // Retention keeps each day's first full backup.
  if (Math.floor(nowMs / dayMs) !== Math.floor(full.atMs / dayMs)) return false
  const segments = own.log.filter(({ through }) => through > full.index)
  const cost =
    costs.object * (segments.length + 1) +
    costs.logByte * sumBytes(segments) +
    costs.cartByte * sumBytes([list])
  const fullBytes = sumBytes(own.part.filter(({ upload }) => upload === full.upload))
  return segments.length <= segmentsPerFullMax && cost <= replayShareMax * fullBytes
}
