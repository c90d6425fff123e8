import { performance } from 'node:perf_hooks'
import type { Clock } from '#util/clock.ts'
import { every } from '#util/timing.ts'
import { createIdleCollector, processHeap } from './idle-gc.ts'

/** The sampling interval of event loop utilization. */
const loadIntervalMs = 1_000
/**
 * The weight of a new sample in the moving average. Under a steady load, single samples differ by 30 points,
 * and nodes would pass shoppers back and forth.
 */
const sampleWeight = 1 / 3

/**
 * Starts sampling event loop utilization, and returns a getter of its moving average, in percent. It also triggers GC while the
 * node is idle.
 */
export function startLoadMeter(clock: Clock): () => number {
  const collectIfIdle = createIdleCollector(processHeap())
  let last = performance.eventLoopUtilization()
  let percent = 0
  every(clock, loadIntervalMs, () => {
    const now = performance.eventLoopUtilization()
    const samplePercent = performance.eventLoopUtilization(now, last).utilization * 100
    percent += sampleWeight * (samplePercent - percent)
    last = now
    collectIfIdle(samplePercent)
  })
  return () => percent
}

/** Returns the CPU time that the calling thread has used. */
export function readCpuTimeMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}
