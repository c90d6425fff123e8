/**
 * Compaction bounds the log by count and size, but keeps unapplied entries and those that a live member
 * needs.
 */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import {
  retainedEntriesMax,
  retainedSizeBytesMax,
  logSizeBytesMax,
  stepSizeBytesMax,
  compactionIndex,
  type LogExtent,
} from '#node/core/log/compaction.ts'
import { logEntriesMax, stepEntriesMax } from '#node/core/log/limits.ts'

const extent = (more: Partial<LogExtent>): LogExtent => ({
  snapshotIndex: 0,
  lastIndex: 100,
  appliedIndex: more.lastIndex ?? 100,
  sizeBytes: 100_000,
  needed: [],
  erasedIndex: 0,
  ...more,
})

/** Compacts until nothing more is due, and returns the new snapshot index. */
function compactAll(start: LogExtent): number {
  let { snapshotIndex } = start
  for (;;) {
    const entries = start.lastIndex - snapshotIndex
    const sizeBytes = (start.sizeBytes / (start.lastIndex - start.snapshotIndex)) * entries
    const through = compactionIndex({ ...start, snapshotIndex, sizeBytes })
    if (through === null) return snapshotIndex
    snapshotIndex = through
  }
}

describe('log compaction', () => {
  test('leaves a small log alone', () => {
    expect(compactionIndex(extent({}))).toBeNull()
    expect(compactionIndex(extent({ lastIndex: logEntriesMax, sizeBytes: logSizeBytesMax }))).toBeNull()
    expect(compactionIndex(extent({ lastIndex: 0, sizeBytes: 8_192 }))).toBeNull()
  })

  test('retains the newest entries, by count and by size', () => {
    expect(compactAll(extent({ lastIndex: 100_000, sizeBytes: 1_000_000 }))).toBe(100_000 - logEntriesMax)
    const large = compactAll(extent({ lastIndex: 1_000, sizeBytes: 100 * 1024 * 1024 }))
    expect((1_000 - large) * 102.4 * 1024).toBeLessThan(logSizeBytesMax + stepSizeBytesMax)
    expect((1_000 - large) * 102.4 * 1024).toBeGreaterThanOrEqual(logSizeBytesMax - 103 * 1024)
  })

  test('retains what a live member needs, up to a limit', () => {
    const behind = { lastIndex: 100_000, sizeBytes: 1_000_000, needed: [5_500, 90_000] }
    expect(compactAll(extent(behind))).toBe(5_500)
    const far = { ...behind, lastIndex: retainedEntriesMax + 50_000 }
    expect(far.lastIndex - compactAll(extent(far))).toBeGreaterThan(retainedEntriesMax - stepEntriesMax)
    expect(compactAll(extent(far))).toBeGreaterThan(5_500)
    const heavy = { lastIndex: 1_000, sizeBytes: retainedSizeBytesMax + 64 * 1024 * 1024, needed: [0] }
    expect(compactAll(extent(heavy))).toBeGreaterThan(0)
  })

  test('removes the entries that hold an erased account’s data even from a small log, unless a live member needs them', () => {
    expect(compactAll(extent({ erasedIndex: 60 }))).toBe(60)
    expect(compactAll(extent({ erasedIndex: 60, appliedIndex: 40 }))).toBe(40)
    expect(compactAll(extent({ erasedIndex: 60, needed: [30, 90] }))).toBe(30)
    expect(compactAll(extent({ erasedIndex: 60, snapshotIndex: 70 }))).toBe(70)
  })

  test('works in small steps, and never removes unapplied or needed entries', async () => {
    const number = fc.integer({ min: 0, max: 500_000 })
    await fc.assert(
      fc.property(
        number,
        number,
        number,
        fc.nat(1_000_000_000),
        fc.array(number),
        fc.oneof(fc.constant(0), number),
        (a, b, c, sizeBytes, needed, erasedIndex) => {
          const [snapshotIndex, appliedIndex, lastIndex] = [a, b, c].sort((x, y) => x - y) as [
            number,
            number,
            number,
          ]
          const given = { snapshotIndex, appliedIndex, lastIndex, sizeBytes, needed, erasedIndex }
          const through = compactionIndex(given)
          if (through === null) return
          const entries = lastIndex - snapshotIndex
          expect(through).toBeGreaterThan(snapshotIndex)
          expect(through).toBeLessThanOrEqual(appliedIndex)
          expect(through - snapshotIndex).toBeLessThanOrEqual(stepEntriesMax)
          const left = lastIndex - through
          const isLongStill = left >= logEntriesMax || (left * sizeBytes) / entries >= logSizeBytesMax * 0.999
          expect(isLongStill || through <= erasedIndex).toBe(true)
          const isOverHeld = entries > retainedEntriesMax || sizeBytes > retainedSizeBytesMax
          for (const index of needed) expect(index >= through || isOverHeld).toBe(true)
        },
      ),
    )
  })
})
