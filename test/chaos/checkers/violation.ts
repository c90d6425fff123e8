import type { History } from '#test/chaos/history.ts'
import type { Timeline } from '#test/chaos/timeline.ts'

export type Violation = {
  /**
   * The id of a guarantee, such as `P2`, or the kind of a scripted fault. `latency` is a missed availability
   * target, `progress` a state that the cluster did not reach in time, and `error` a step that failed.
   */
  readonly guarantee: string
  readonly text: string
  readonly atMs: number
}

export type Checker = {
  readonly name: string
  readonly check: (history: History, timeline: Timeline) => Violation[]
}
