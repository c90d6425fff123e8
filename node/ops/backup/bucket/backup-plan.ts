/**
 * Decides whether the next backup is a full or a differential one. A differential backup stores only the
 * changed carts, and relies on the uploaded log for all other changes.
 */

import { sumBy } from 'es-toolkit/math'
import { dayMs } from '#util/durations.ts'
import type { LogIndex } from '#util/ids.ts'
import { readSizeBytes, type Stored, type StoredObject, type StoredTimeline } from './keys.ts'

/**
 * By default, replaying the changes since the last full backup may make a restore 20% slower. Beyond that, a
 * new full backup is taken.
 */
const defaultReplayShareMax = 0.2
/**
 * Estimates of the time that a restore needs to apply changes: per downloaded object, per byte of log and per
 * byte of carts. The unit is the time to restore one byte of a full backup.
 */
const costs = { object: 32 * 1024, logByte: 8, cartByte: 2 }
/**
 * The most log segments (uploaded pieces of the log) that may follow the newest full backup. This bounds the
 * time to list the bucket. A shop that is busy around the clock writes 43,200 segments a day.
 */
export const segmentsMax = 50_000
/**
 * The next backup is a full one if more than this many log segments follow the last full backup. Even if the
 * busiest possible day then adds 43,200, the total stays within `segmentsMax`.
 */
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

/**
 * Returns the newest cart list that builds on the backup `full`. A cart list is an object that describes all
 * carts by their differences from a full backup.
 */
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
  // Take a full backup after an erasure of personal data. The erased data leaves the bucket only when the
  // full backup that contains it can be deleted.
  if (list === undefined || erasedIndex > full.index) return false
  // Take a full backup on each new UTC day, because retention keeps each day's first full backup.
  if (Math.floor(nowMs / dayMs) !== Math.floor(full.atMs / dayMs)) return false
  const segments = own.log.filter(({ through }) => through > full.index)
  const cost =
    costs.object * (segments.length + 1) +
    costs.logByte * sumBytes(segments) +
    costs.cartByte * sumBytes([list])
  const fullBytes = sumBytes(own.part.filter(({ upload }) => upload === full.upload))
  return segments.length <= segmentsPerFullMax && cost <= replayShareMax * fullBytes
}
