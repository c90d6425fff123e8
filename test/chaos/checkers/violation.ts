/** The types of a checker and of its findings. */
import type { History } from '../history.ts'
import type { Timeline } from '../timeline.ts'

export type Violation = {
  /** P1 to P12 of ARCHITECTURE.md, or `progress`. */
  readonly promise: string
  readonly text: string
  readonly atMs: number
}

export type Checker = {
  readonly name: string
  readonly check: (history: History, timeline: Timeline) => Violation[]
}
