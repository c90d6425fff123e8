import { setImmediate as nextTick } from 'node:timers/promises'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Clock } from '#util/clock.ts'
import { TimeSlice, Watermark, alignedDelayMs } from '#util/timing.ts'

const wall = fc.integer({ min: 0, max: 10 ** 13 })
const clockAt = (wallMs: number): Clock => ({ wallMs: () => wallMs }) as Clock

test('periodic timers align with the shared 200 ms grid, close to their due time', async () => {
  await fc.assert(
    fc.property(wall, fc.integer({ min: 200, max: 100_000 }), (wallMs, intervalMs) => {
      const waitMs = alignedDelayMs(clockAt(wallMs), intervalMs)
      expect((wallMs + waitMs) % 200).toBe(0)
      expect(Math.abs(waitMs - intervalMs)).toBeLessThanOrEqual(100)
    }),
  )
})

test('timer intervals shorter than 200 ms are not aligned to the shared grid', async () => {
  await fc.assert(
    fc.property(wall, fc.integer({ min: 1, max: 199 }), (wallMs, intervalMs) => {
      expect(alignedDelayMs(clockAt(wallMs), intervalMs)).toBe(intervalMs)
    }),
  )
})

/** Runs a task for each name on the real event loop. Returns the names of the steps in each tick. */
async function runTasks(names: string, steps: number, stepMs: number): Promise<string[]> {
  let nowMs = 0
  const clock: Clock = { ...clockAt(0), monotonicMs: () => nowMs, defer: setImmediate }
  const ticks = ['']
  const countTicks = async (): Promise<void> => {
    while (ticks.join('').length < names.length * steps) {
      await nextTick()
      ticks.push('')
      // The time that other work takes in between does not count.
      nowMs += 50
    }
  }
  const run = async (name: string): Promise<void> => {
    await nextTick()
    const slice = new TimeSlice(clock)
    for (let step = 0; step < steps; step += 1) {
      await slice.step()
      nowMs += stepMs
      ticks.push(`${ticks.pop()}${name}`)
    }
  }
  await Promise.all([countTicks(), ...Array.from(names, run)])
  return ticks.slice(1, -1)
}

test.for([
  ['its steps', 0, [100, 100, 50]],
  ['its time', 0.125, [80, 80, 80, 10]],
] as const)('a time slice ends when it has used up %s', async ([, stepMs, expected]) => {
  expect((await runTasks('a', 250, stepMs)).map(({ length }) => length)).toEqual(expected)
})

test('long tasks take turns, so that one event loop iteration does not run a full time slice of each', async () => {
  expect((await runTasks('abc', 6, 5)).join(' ')).toBe('aa aa bb cc aa bb cc bb cc')
})

test('several short time slices run in the same event loop iteration', async () => {
  expect((await runTasks('abc', 200, 0)).map(({ length }) => length)).toEqual([100, 300, 200])
})

test('waiting for a Watermark ends when the target is reached or on timeout, and leaves no waiter behind', async () => {
  const timers = new Set<() => void>()
  const timer = (_delayMs: number, fire: () => void) => {
    timers.add(fire)
    return () => void timers.delete(fire)
  }
  let value = 1
  const watermark = new Watermark({ ...clockAt(0), timer }, () => value)
  const waits = [1, 2, 3].map((least) => watermark.reached(least, 1_000))
  value = 2
  watermark.notify()
  expect(watermark.waiterCount).toBe(1)
  expect(timers.size).toBe(1)
  for (const fire of timers) fire()
  const [one, two, three] = await Promise.all(waits)
  expect({ one, two, three }).toEqual({ one: true, two: true, three: false })
  expect(watermark.waiterCount).toBe(0)
})
