import fc from 'fast-check'
import { expect, test } from 'vitest'
import type { Clock } from '../../../node/util/clock.ts'
import { TimeSlice, Watermark, alignedDelayMs } from '../../../node/util/timing.ts'

const wall = fc.integer({ min: 0, max: 10 ** 13 })
const clockAt = (wallMs: number): Clock => ({ wallMs: () => wallMs }) as Clock

test('periodic timers align with the shared 200 ms grid, close to their due time', () => {
  fc.assert(
    fc.property(wall, fc.integer({ min: 200, max: 100_000 }), (wallMs, intervalMs) => {
      const waitMs = alignedDelayMs(clockAt(wallMs), intervalMs)
      expect((wallMs + waitMs) % 200).toBe(0)
      expect(Math.abs(waitMs - intervalMs)).toBeLessThanOrEqual(100)
    }),
  )
})

test('intervals shorter than the grid are not aligned', () => {
  fc.assert(
    fc.property(wall, fc.integer({ min: 1, max: 199 }), (wallMs, intervalMs) => {
      expect(alignedDelayMs(clockAt(wallMs), intervalMs)).toBe(intervalMs)
    }),
  )
})

test.for([
  ['its steps', 0, [100, 100, 50]],
  ['its time', 0.125, [80, 80, 80, 10]],
] as const)('a time slice ends when it has used up %s', async ([, stepMs, expected]) => {
  let nowMs = 0
  const stepsByTick = [0]
  const defer = (callback: () => void): void => {
    stepsByTick.push(0)
    // The time that other work takes in between does not count.
    nowMs += 50
    callback()
  }
  const slice = new TimeSlice({ monotonicMs: () => nowMs, defer } as Clock)
  for (let step = 0; step < 250; step += 1) {
    await slice.step()
    nowMs += stepMs
    stepsByTick.push((stepsByTick.pop() ?? 0) + 1)
  }
  expect(stepsByTick).toEqual(expected)
})

test('a watermark wait ends when the target is reached or on timeout, and leaks no waiter', async () => {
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
