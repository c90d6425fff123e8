import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  advanceClusterTimeMs,
  applyClusterTimeMs,
  initialClusterTimeMs,
  followClusterTimeMs,
  nextTimestampMs,
} from '#node/core/log/cluster-time.ts'
import { dayMs } from '#util/durations.ts'

const startMs = Date.UTC(2026, 0, 1)
/** Steps of a few seconds, each with an arbitrary wall clock reading. */
const steps = fc.array(
  fc.record({
    passedMs: fc.double({ min: 0, max: 60_000, noNaN: true }),
    wallMs: fc.integer({ min: 0, max: startMs + 10_000 * dayMs }),
  }),
  { minLength: 1, maxLength: 50 },
)

test('a day of cluster time lasts a day to within 10%, whatever the wall clock reads', async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      let timeMs = startMs
      let passedMs = 0
      for (const step of all) {
        timeMs = advanceClusterTimeMs(timeMs, step.wallMs, step.passedMs)
        passedMs += step.passedMs
        expect(timeMs - startMs).toBeGreaterThanOrEqual(passedMs * 0.9 - 1)
        expect(timeMs - startMs).toBeLessThanOrEqual(passedMs * 1.1 + 1)
      }
    }),
  )
})

test('cluster time converges on a correct wall clock', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: -600_000, max: 600_000 }),
      fc.integer({ min: 10_000, max: 60_000 }),
      (offMs, stepMs) => {
        let wallMs = startMs
        let timeMs = startMs + offMs
        for (let passedMs = 0; passedMs <= 11 * Math.abs(offMs); passedMs += stepMs) {
          wallMs += stepMs
          timeMs = advanceClusterTimeMs(timeMs, wallMs, stepMs)
        }
        expect(timeMs).toBeCloseTo(wallMs, 0)
      },
    ),
  )
})

test('a monotonic clock that jumps by weeks moves cluster time only by minutes', () => {
  const timeMs = advanceClusterTimeMs(startMs, startMs + 40 * dayMs, 40 * dayMs)
  expect(timeMs - startMs).toBeLessThanOrEqual(11 * 60_000)
})

test('an announcement advances cluster time by at most twice the elapsed time, and never reverses it', () => {
  expect(followClusterTimeMs(startMs, startMs + 1_000, 1_000)).toBe(startMs + 1_000)
  expect(followClusterTimeMs(startMs, startMs + 40 * dayMs, 1_000)).toBe(startMs + 2_000)
  expect(followClusterTimeMs(startMs, startMs - 40 * dayMs, 1_000)).toBe(startMs)
})

test('a cluster bootstrapped with a 1970 clock starts in this century', () => {
  expect(initialClusterTimeMs(0)).toBeGreaterThan(Date.UTC(2024, 0, 1))
  expect(initialClusterTimeMs(startMs)).toBe(startMs)
})

test('timestamps stay ordered across a small clock correction, and follow a large one', () => {
  expect(nextTimestampMs(startMs, startMs - 1_000)).toBe(startMs)
  expect(nextTimestampMs(startMs + 40 * dayMs, startMs)).toBe(startMs)
  expect(nextTimestampMs(startMs, startMs + 1)).toBe(startMs + 1)
})

test('the persisted cluster time advances in steps of at least a second', () => {
  expect(applyClusterTimeMs(0, startMs)).toBe(startMs)
  expect(applyClusterTimeMs(startMs, startMs + 999)).toBe(startMs)
  expect(applyClusterTimeMs(startMs, startMs + 1_000)).toBe(startMs + 1_000)
  expect(applyClusterTimeMs(startMs, startMs - dayMs)).toBe(startMs)
})
