/** The checks of latency excuse time spent waiting for a core. With too much of it, they show nothing. */

import type { History } from '#test/chaos/history.ts'

/** A run that counts less than this share of its time is inconclusive on latency. */
const countedShareMin = 4 / 5

/** How long the clients worked under faults, and how much of that counts for latency. */
export type CountedTime = {
  readonly totalMs: number
  readonly countedMs: number
  readonly isConclusive: boolean
}

/**
 * Measures the time from the first poll of the nodes, with which the faults begin, until the clients stop.
 */
export function measureCountedTime({ run, views, stalls }: History): CountedTime {
  const fromMs = views[0]?.calledMs
  if (fromMs === undefined) return { totalMs: 0, countedMs: 0, isConclusive: false }
  // A run that is aborted stops polling early.
  const polledMs = (views.at(-1)?.atMs ?? fromMs) - fromMs
  const totalMs = Math.min(polledMs, (run.minutes ?? Infinity) * 60_000)
  // A stall of the clients and one of a node may overlap. Both count, because both are excused.
  const stalledMs = stalls
    .map(({ atMs, lastedMs }) => Math.min(atMs, fromMs + totalMs) - Math.max(atMs - lastedMs, fromMs))
    .reduce((sum, overlapMs) => sum + Math.max(0, overlapMs), 0)
  const countedMs = Math.max(0, totalMs - stalledMs)
  return { totalMs, countedMs, isConclusive: countedMs >= countedShareMin * totalMs }
}
