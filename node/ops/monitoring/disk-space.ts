/** Warns before a disk is full. All hosts store the same data, so their disks fill up together. */

import { sum } from 'es-toolkit/math'
import type { DiskSpace } from '#util/clock.ts'
import { dayMs, hourMs, minuteMs } from '#util/durations.ts'
import { withValues, type Message } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'

/** The free space of the last days, oldest first. Times are cluster time, which a wrong clock can't move. */
export type DiskSamples = readonly (readonly [atMs: number, freeBytes: number])[]

const sampleIntervalMs = 10 * minuteMs
/**
 * The time scales on which the disk's trend is measured. Each scale compares the free space at intervals of
 * `stepMs`, and warns if the disk will be full within `horizonMs`. The free space must have shrunk in each of
 * the last three intervals, so a single large import is not a trend.
 */
const trends = [
  { stepMs: sampleIntervalMs, horizonMs: 6 * hourMs },
  { stepMs: 2 * hourMs, horizonMs: 3 * dayMs },
  { stepMs: dayMs, horizonMs: 7 * dayMs },
]
const stepCount = 3
const samplesMax = stepCount * (dayMs / sampleIntervalMs + 1) + 1
/**
 * Factors by which the free space, or the time until the disk is full, must exceed the warning threshold
 * before the warning ends.
 */
const hysteresis = { space: 1.2, time: 2 }

/** Returns the space that should stay free: 10 GB, but between 5% and 10% of the disk. */
function computeReserveBytes(sizeBytes: number): number {
  return Math.min(Math.max(10e9, 0.05 * sizeBytes), 0.1 * sizeBytes)
}

/**
 * Returns how fast the disk has filled, in bytes per millisecond, in each of the last three intervals of
 * `stepMs`. Returns null if the samples don't go back that far.
 */
function listRates(samples: DiskSamples, now: DiskSamples[number], stepMs: number): number[] | null {
  const rates: number[] = []
  let later = now
  while (rates.length < stepCount) {
    const [laterMs, laterBytes] = later
    const earlier = samples.findLast(([atMs]) => atMs <= laterMs - stepMs)
    if (earlier === undefined) return null
    rates.push((earlier[1] - laterBytes) / (laterMs - earlier[0]))
    later = earlier
  }
  return rates
}

/**
 * Tracks the free space of one node's disk, and forecasts when it will be full. The caller passes in all
 * times. `samples` are those that `save` was last called with, so that a restart does not forget the trend.
 */
export function createDiskForecast(node: string, samples: DiskSamples, save: (samples: DiskSamples) => void) {
  let isLow = false
  let isFilling = false

  function describe(percent: number, fullInMs: number): Message {
    const values = { node, percent }
    if (fullInMs === Infinity) return withValues('The disk of {node} is {percent}% full.', values)
    if (fullInMs > 2 * dayMs) {
      const days = Math.ceil(fullInMs / dayMs)
      return withValues('The disk of {node} is {percent}% full, and fills up within {days} days.', {
        ...values,
        days,
      })
    }
    const hours = Math.max(1, Math.ceil(fullInMs / hourMs))
    return withValues('The disk of {node} is {percent}% full, and fills up within {hours} h.', {
      ...values,
      hours,
    })
  }

  function record(freeBytes: number, nowMs: number): void {
    const [lastMs = -Infinity] = samples.at(-1) ?? []
    if (Math.abs(nowMs - lastMs) < sampleIntervalMs) return
    // Drop samples that are dated in the future, which happens when a recovery sets cluster time back.
    const earlier = samples.filter(([atMs]) => atMs < nowMs)
    samples = [...earlier, [nowMs, freeBytes] as const].slice(-samplesMax)
    if (earlier.length > 0) save(samples)
  }

  /** Returns the time until the disk is full, or Infinity if no trend gets there within its horizon. */
  function forecast(freeBytes: number, nowMs: number): number {
    const forecasts = trends.map(({ stepMs, horizonMs }) => {
      const rates = listRates(samples, [nowMs, freeBytes], stepMs) ?? [0]
      // To start a warning, the disk must have filled fast enough in every interval, so use the lowest rate.
      // To continue a warning, use the average rate, so that one quiet interval, such as a Sunday, doesn't
      // end it.
      const rate = isFilling ? sum(rates) / stepCount : Math.min(...rates)
      const limitMs = horizonMs * (isFilling ? hysteresis.time : 1)
      return freeBytes < rate * limitMs ? freeBytes / rate : Infinity
    })
    return Math.min(...forecasts)
  }

  return {
    /** Records a reading, and returns a trouble if the disk is nearly full, or will be full within days. */
    check({ freeBytes, sizeBytes }: DiskSpace, nowMs: number): Trouble[] {
      record(freeBytes, nowMs)
      const fullInMs = forecast(freeBytes, nowMs)
      isFilling = fullInMs !== Infinity
      isLow = freeBytes < computeReserveBytes(sizeBytes) * (isLow ? hysteresis.space : 1)
      if (!isLow && !isFilling) return []
      const sentence = describe(Math.round(100 * (1 - freeBytes / sizeBytes)), fullInMs)
      const remedy = 'Free up space, or enlarge the disk. Orders stop when most hosts have none left.'
      return [{ kind: 'disk-low', nodes: [node], sentence, remedy }]
    },
  }
}
