import type { Clock } from '#util/clock.ts'

/** The tasks of the voter that writes to the bucket. Each runs and fails independently. */
export type Task = 'log' | 'images' | 'listing' | 'full' | 'retention' | 'verification'

/** Returns the whole milliseconds since a monotonic time, or 0 without one. */
export function getElapsedMs(clock: Clock, sinceMs = Infinity): number {
  return Math.max(0, Math.round(clock.monotonicMs() - sinceMs))
}

/** Which of this node's tasks fail, and for how long its uploads have been running. */
export function createTaskStates(clock: Clock) {
  const failures = new Map<Task, { readonly reason: string; readonly sinceMs: number }>()
  const waitingSinceMs = new Map<Task, number>()

  /** Records the monotonic time since which a task's remaining data has been waiting for upload. */
  function setWaitingSince(task: Task, sinceMs: number): void {
    waitingSinceMs.set(task, sinceMs)
  }

  return {
    setWaitingSince,

    /**
     * Records why a task is failing, or with null that it works. Returns whether that differs from the
     * previous state.
     */
    setFailure(task: Task, reason: string | null): boolean {
      if (reason === null) return failures.delete(task)
      const before = failures.get(task)
      failures.set(task, { reason, sinceMs: before?.sinceMs ?? clock.monotonicMs() })
      return before?.reason !== reason
    },

    isFailing: (task: Task): boolean => failures.has(task),

    /** Whether all tasks that write to the bucket succeed. */
    get canWrite(): boolean {
      return failures.keys().every((task) => task === 'retention' || task === 'verification')
    },

    /** Returns the task failure that has been going on longest, or null. */
    findFailure(): { reason: string; failingMs: number } | null {
      const [first] = failures.values()
      return first ? { reason: first.reason, failingMs: getElapsedMs(clock, first.sinceMs) } : null
    },

    /** Times a task's upload until the result is disposed. */
    timeUpload(task: Task): Disposable {
      setWaitingSince(task, clock.monotonicMs())
      return { [Symbol.dispose]: () => void waitingSinceMs.delete(task) }
    },

    /** Returns how long the data that a task is uploading has waited, or 0. */
    getWaitedMs: (task: Task): number => getElapsedMs(clock, waitingSinceMs.get(task)),
  }
}

/** The object that `createTaskStates` returns. */
export type TaskStates = ReturnType<typeof createTaskStates>
