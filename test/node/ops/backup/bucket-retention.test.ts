/** The rules of retention that take too long to reach in a cluster. */

import { expect, test, vi } from 'vitest'
import { createEmptyTimeline, type StoredTimeline } from '#node/ops/backup/bucket/keys.ts'
import { findExpired, findExpiredImages } from '#node/ops/backup/bucket/retention.ts'
import { clusterId } from '#test/fixtures/stores.ts'
import { dayMs, hourMs } from '#util/durations.ts'
import type { ImageName } from '#util/image.ts'

/** Returns a timeline with a full backup at each of these log indexes, which are also their times. */
function createTimeline(...indexes: number[]): StoredTimeline {
  const timeline = createEmptyTimeline({ origin: clusterId, cluster: clusterId })
  for (const index of indexes) {
    const common = { isWhole: true, stamp: null, index, atMs: index, upload: index }
    timeline.part.push({ ...common, key: `part ${index}`, number: 0 })
    timeline.full.push({
      ...common,
      key: `full ${index}`,
      parts: 1,
      changedIndex: index,
      changedAtMs: index,
      erasedIndex: 0,
    })
  }
  return timeline
}

function listExpired(own: StoredTimeline, more: Partial<Parameters<typeof findExpired>[0]> = {}): string[] {
  const input = {
    own,
    others: [],
    replaces: {},
    keep: 1,
    keepDays: 0,
    everyMs: hourMs,
    nowMs: 2 * hourMs,
    ...more,
  }
  return Array.from(findExpired(input).objects, ({ key }) => key)
}

test('retention keeps the parts of an unfinished backup for as long as its upload may still complete', () => {
  const own = createTimeline(1, 2)
  own.full.shift()
  expect(listExpired(own)).toEqual([])
  expect(listExpired(own, { nowMs: 2 * dayMs })).toEqual(['part 1'])
})

test('retention does not delete an older backup in favor of a newer one that lacks a part', () => {
  const own = createTimeline(1, 2)
  own.part.pop()
  expect(listExpired(own)).toEqual([])
})

test('retention keeps the log segments that follow the oldest retained recent backup', () => {
  const input = { others: [], replaces: {}, keep: 2, keepDays: 0, everyMs: hourMs, nowMs: hourMs }
  expect(findExpired({ ...input, own: createTimeline(1, 3, 5) }).logThrough).toBe(3)
})

test('retention keeps daily backups for 30 to 31 days, and keeps the records of erased personal data back to the oldest of those backups', () => {
  const own = createTimeline()
  const hours = 40 * 24
  for (let hour = 1; hour <= hours; hour += 1) {
    const atMs = hour * hourMs
    const { full, part } = createTimeline(atMs)
    own.full.push({ ...full[0]!, key: `full ${String(hour).padStart(4, '0')}` })
    own.part.push(...part)
    own.erased.push({ key: `erased ${hour}`, isWhole: true, stamp: null, from: atMs, through: atMs })
    const expired = findExpired({
      own,
      others: [],
      replaces: {},
      keep: 24,
      keepDays: 30,
      everyMs: hourMs,
      nowMs: atMs,
    })
    for (const kind of ['full', 'part', 'erased'] as const)
      own[kind].splice(
        0,
        Infinity,
        ...(own[kind].filter((object) => !expired.objects.has(object)) as never[]),
      )
    if (hour < 32 * 24) continue
    const oldestMs = own.full[0]!.atMs
    expect(Math.floor((atMs - oldestMs) / dayMs)).toBe(30)
    expect(own.erased[0]!.from).toBe(oldestMs + hourMs)
  }
  expect(own.full.length).toBeLessThanOrEqual(24 + 31)
})

test('retention keeps another cluster’s backups if they have changes that the current cluster lacks, if they are newer than its backups, or if it has no backup yet', () => {
  const others = [createTimeline(2)]
  const through = (index: number) => ({ others, replaces: { [others[0]!.cluster]: index } })
  expect(listExpired(createTimeline(3), through(2))).toEqual(['full 2', 'part 2'])
  expect(listExpired(createTimeline(3), { ...through(2), keepDays: 1 })).toEqual([])
  expect(listExpired(createTimeline(3), through(1))).toEqual([])
  expect(listExpired(createTimeline(1), through(2))).toEqual([])
  expect(listExpired(createTimeline(), through(2))).toEqual([])
})

test('retention keeps one intact copy of each image that is in use, and can yield to the event loop at every image', async () => {
  const images = ['a3', 'a1', 'a2', 'b1', 'c1'].map((key) => ({
    key,
    origin: clusterId,
    name: key[0] as ImageName,
    isWhole: key !== 'a1',
  }))
  const step = vi.fn<() => Promise<void>>(async () => undefined)
  const expired = await findExpiredImages(images, new Set(['c']), { step })
  expect(expired.map(({ key }) => key)).toEqual(['a3', 'a1', 'c1'])
  expect(step.mock.calls.length).toBeGreaterThanOrEqual(images.length)
})
