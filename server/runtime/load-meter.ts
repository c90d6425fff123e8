import { performance } from 'node:perf_hooks'
import type { Clock } from '#util/clock.ts'
import { every } from '#util/timing.ts'
import { createIdleCollector, processHeap } from './idle-gc.ts'

/** The sampling interval of event loop utilization. */
const loadIntervalMs = 1_000

/**
 * Starts sampling event loop utilization, in percent, and returns a getter. It also triggers GC while the
 * node is idle.
 */
export function startLoadMeter(clock: Clock): () => number {
  const collectIfIdle = createIdleCollector(processHeap())
  let last = performance.eventLoopUtilization()
  let percent = 0
  every(clock, loadIntervalMs, () => {
    const now = performance.eventLoopUtilization()
    percent = performance.eventLoopUtilization(now, last).utilization * 100
    last = now
    collectIfIdle(percent)
  })
  return () => percent
}

/** Returns the CPU time that the calling thread has used. */
export function readCpuTimeMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}
