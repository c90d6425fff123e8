import type { Clock } from '#util/clock.ts'

/** The tasks of the voter that writes to the bucket. Each runs and fails independently. */
export type Task = 'log' | 'images' | 'listing' | 'full' | 'retention' | 'verification'

/** Returns the whole milliseconds since a monotonic time, or 0 without one. */
export function getElapsedMs(clock: Clock, sinceMs = Infinity): number {
  return Math.max(0, Math.round(clock.monotonicMs() - sinceMs))
}

/** Which of this node's tasks fail, and for how long its uploads have been running. */
export class TaskStates {
  readonly #clock: Clock
  readonly #failures = new Map<Task, { readonly reason: string; readonly sinceMs: number }>()
  readonly #waitingSinceMs = new Map<Task, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Records why a task is failing, or with null that it works. Returns whether that differs from the previous
   * state.
   */
  setFailure(task: Task, reason: string | null): boolean {
    if (reason === null) return this.#failures.delete(task)
    const before = this.#failures.get(task)
    this.#failures.set(task, { reason, sinceMs: before?.sinceMs ?? this.#clock.monotonicMs() })
    return before?.reason !== reason
  }

  isFailing(task: Task): boolean {
    return this.#failures.has(task)
  }

  /** Whether all tasks that write to the bucket succeed. */
  get canWrite(): boolean {
    return this.#failures.keys().every((task) => task === 'retention' || task === 'verification')
  }

  /** Returns the task failure that has been going on longest, or null. */
  findFailure(): { reason: string; failingMs: number } | null {
    const [first] = this.#failures.values()
    return first ? { reason: first.reason, failingMs: getElapsedMs(this.#clock, first.sinceMs) } : null
  }

  /** Times a task's upload until the result is disposed. */
  timeUpload(task: Task): Disposable {
    this.setWaitingSince(task, this.#clock.monotonicMs())
    return { [Symbol.dispose]: () => void this.#waitingSinceMs.delete(task) }
  }

  /** Records the monotonic time since which a task's remaining data has been waiting for upload. */
  setWaitingSince(task: Task, sinceMs: number): void {
    this.#waitingSinceMs.set(task, sinceMs)
  }

  /** Returns how long the data that a task is uploading has waited, or 0. */
  getWaitedMs(task: Task): number {
    return getElapsedMs(this.#clock, this.#waitingSinceMs.get(task))
  }
}
