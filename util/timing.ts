import type { Clock, Logger } from './clock.ts'
import { hasErrorCode, SoukError } from './errors.ts'

/** Awaits `work`, or rejects with `createError()` after `timeoutMs`. It does not cancel the work. */
export async function withTimeout<T>(
  clock: Clock,
  work: Promise<T>,
  timeoutMs: number,
  createError: () => SoukError,
): Promise<T> {
  const timeout = Promise.withResolvers<never>()
  const cancel = clock.timer(timeoutMs, () => timeout.reject(createError()))
  try {
    return await Promise.race([work, timeout.promise])
  } finally {
    cancel()
  }
}

/** Resolves after `delayMs`, or never if the clock stops first. */
export function pause(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => void clock.timer(delayMs, resolve))
}

/** How long a background task may block the event loop before it yields. Its last step may run longer. */
const timeSliceMs = 10

/**
 * The queue of long tasks that wait for their next time slice, oldest first. Each event loop iteration
 * resumes tasks until they have together taken `timeSliceMs`, so more tasks do not make an iteration longer.
 */
class RunQueue {
  readonly #clock: Clock
  readonly #waiting: (() => void)[] = []
  /** When this tick resumed its first task, or null if it has resumed none. */
  #startedMs: number | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get isEmpty(): boolean {
    return this.#waiting.length === 0
  }

  /**
   * Queues a task, and schedules one deferred callback for it. A single callback can't resume several tasks
   * within a time limit: a resumed task runs only after the callback has returned, so the callback could not
   * measure how long the task took.
   */
  add(resume: () => void): void {
    this.#waiting.push(resume)
    this.#clock.defer(() => this.#resumeOldest())
  }

  #resumeOldest(): void {
    const nowMs = this.#clock.monotonicMs()
    if (this.#startedMs === null) {
      this.#startedMs = nowMs
      this.#clock.defer(() => (this.#startedMs = null))
    } else if (nowMs - this.#startedMs >= timeSliceMs) return this.#clock.defer(() => this.#resumeOldest())
    this.#waiting.shift()?.()
  }
}

/**
 * One run queue per clock. Each clock represents one node's event loop, and the simulator runs many nodes in
 * one process.
 */
const runQueues = new WeakMap<Clock, RunQueue>()

function getRunQueue(clock: Clock): RunQueue {
  return runQueues.getOrInsertComputed(clock, () => new RunQueue(clock))
}

/**
 * Resolves after pending I/O, and after the tasks that yielded earlier have each had a time slice. Long tasks
 * await it between their slices. Callbacks of `Clock.defer` do not wait in this queue.
 */
export function yieldToEventLoop(clock: Clock): Promise<void> {
  return new Promise((resolve) => getRunQueue(clock).add(resolve))
}

/**
 * Like `yieldToEventLoop`, but lets the due timers fire too, such as that of the heartbeats. Await it between
 * two steps that may each take 100 ms.
 */
export async function yieldToTimers(clock: Clock): Promise<void> {
  // The first wait may end in the same iteration of the event loop, whose timers have already run.
  await yieldToEventLoop(clock)
  await yieldToEventLoop(clock)
}

/**
 * Splits a long loop into slices, between which it yields to the event loop. A slice ends after 10 ms or
 * after `stepsMax` steps. Counting steps is not enough, because a row that is read from disk takes hundreds
 * of times as long as a cached row. Measuring time is not enough either, because work takes no time in the
 * simulator.
 */
export class TimeSlice {
  readonly #clock: Clock
  readonly #stepsMax: number
  #steps = 0
  #startedMs: number

  constructor(clock: Clock, stepsMax = 100) {
    this.#clock = clock
    this.#stepsMax = stepsMax
    this.#startedMs = clock.monotonicMs()
  }

  /**
   * Await it before each step. Yields to the event loop once the slice has used up its time or its steps, and
   * before the first step if other tasks are waiting.
   */
  async step(): Promise<void> {
    const isOver = this.#steps >= this.#stepsMax || this.#clock.monotonicMs() - this.#startedMs >= timeSliceMs
    if (isOver || (this.#steps === 0 && !getRunQueue(this.#clock).isEmpty)) {
      await yieldToEventLoop(this.#clock)
      this.#steps = 0
      this.#startedMs = this.#clock.monotonicMs()
    }
    this.#steps += 1
  }

  /** Like `Array.map`, with a `step` before each item. */
  async map<Item, Result>(items: Iterable<Item>, convert: (item: Item, index: number) => Result) {
    const results: Result[] = []
    for (const item of items) {
      await this.step()
      results.push(convert(item, results.length))
    }
    return results
  }
}

/**
 * How many event loop iterations `afterBurst` waits. An iteration that has nothing to do takes microseconds.
 */
const burstTurns = 4
/**
 * `afterBurst` stops waiting for further event loop iterations once this much time has passed. An iteration
 * can be slow, because it may include a time slice of a long task.
 */
const burstMsMax = 3

/**
 * Calls `flush` after a few event loop iterations, so that the work that is already under way can join a
 * batch. Batches grow with the load, and an idle node waits for no timer.
 */
export function afterBurst(clock: Clock, flush: () => void): void {
  const deadlineMs = clock.monotonicMs() + burstMsMax
  let turns = 0
  const endTurn = (): void => {
    turns += 1
    if (turns < burstTurns && clock.monotonicMs() < deadlineMs) clock.defer(endTurn)
    else flush()
  }
  clock.defer(endTurn)
}

/** Lets callers wait until a growing number, such as a log index or catalog version, reaches a target. */
export class Watermark {
  readonly #clock: Clock
  readonly #value: () => number
  readonly #waiters = new Set<{ readonly least: number; end(isReached: boolean): void }>()

  constructor(clock: Clock, value: () => number) {
    this.#clock = clock
    this.#value = value
  }

  get waiterCount(): number {
    return this.#waiters.size
  }

  /** Resolves to true once the number is at least `least`, or to false after `timeoutMs`. */
  reached(least: number, timeoutMs: number): Promise<boolean> {
    if (this.#value() >= least) return Promise.resolve(true)
    return new Promise((resolve) => {
      const end = (isReached: boolean): void => {
        cancel()
        this.#waiters.delete(waiter)
        resolve(isReached)
      }
      const waiter = { least, end }
      const cancel = this.#clock.timer(timeoutMs, () => end(false))
      this.#waiters.add(waiter)
    })
  }

  /** Wakes the waiters whose target is reached. Call it whenever the number may have grown. */
  notify(): void {
    if (this.#waiters.size === 0) return
    const value = this.#value()
    for (const waiter of this.#waiters) if (waiter.least <= value) waiter.end(true)
  }
}

/**
 * Periodic timers fire on multiples of this interval, so that an idle node wakes up less often and saves CPU.
 */
const timerAlignmentMs = 200

/**
 * Rounds a delay so that it ends on a multiple of 200 ms of wall time. A delay under 200 ms is left
 * unchanged.
 */
export function alignedDelayMs(clock: Clock, intervalMs: number): number {
  if (intervalMs < timerAlignmentMs) return intervalMs
  const nowMs = clock.wallMs()
  return Math.round((nowMs + intervalMs) / timerAlignmentMs) * timerAlignmentMs - nowMs
}

/** Runs `work` about every `intervalMs` until the node stops. */
export function every(clock: Clock, intervalMs: number, work: () => void): void {
  clock.timer(alignedDelayMs(clock, intervalMs), () => {
    work()
    every(clock, intervalMs, work)
  })
}

/**
 * Runs async `work` repeatedly, pausing about `intervalMs` between runs. A failed run logs `failureMessage`.
 */
export function repeatingTask(
  context: { readonly clock: Clock; readonly logger: Logger },
  intervalMs: number,
  work: () => Promise<unknown>,
  failureMessage: string,
): void {
  const { clock, logger } = context
  clock.timer(alignedDelayMs(clock, intervalMs), () => {
    work()
      .catch((error: unknown) => {
        // Log only a warning if there is no primary or quorum. That is reported elsewhere, and the task
        // succeeds again once it is fixed.
        const isTransient = hasErrorCode(error, 'no-primary', 'outcome-unknown')
        if (!clock.isStopped) logger[isTransient ? 'warn' : 'error']({ error: String(error) }, failureMessage)
      })
      .finally(() => repeatingTask(context, intervalMs, work, failureMessage))
  })
}

/**
 * Coalesces requests into one run of `work` on the next event loop iteration. Runs never overlap, and `work`
 * must not reject.
 */
export class CoalescedTask {
  readonly #clock: Clock
  readonly #work: () => Promise<void>
  #isScheduled = false
  #isRunning = false

  constructor(clock: Clock, work: () => Promise<void>) {
    this.#clock = clock
    this.#work = work
  }

  /** Schedules a run. If a run is in progress, another follows it. */
  schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    if (!this.#isRunning) this.#clock.defer(() => void this.#run())
  }

  /** Like `schedule`, but does not wait for the next iteration. */
  runNow(): void {
    this.#isScheduled = true
    void this.#run()
  }

  async #run(): Promise<void> {
    if (this.#isRunning || !this.#isScheduled) return
    this.#isScheduled = false
    this.#isRunning = true
    await this.#work()
    this.#isRunning = false
    if (this.#isScheduled) this.#clock.defer(() => void this.#run())
  }
}

/** Creates a `no-primary` error: this attempt did not commit the command and never will. */
export function noPrimary(why: string): SoukError {
  return new SoukError('no-primary', why, {}, { retryAfterSeconds: 1 })
}

/** Creates an `overloaded` error: the request had no effect, and can be retried later. */
export function overloaded(why: string, retryAfterSeconds = 1): SoukError {
  return new SoukError('overloaded', why, {}, { retryAfterSeconds })
}

/**
 * Creates an `outcome-unknown` error: the command may have committed, and only a retry with the same id can
 * tell.
 */
export function outcomeUnknown(): SoukError {
  return new SoukError('outcome-unknown', 'the change was sent to the log, but did not commit in time')
}

/**
 * The default range of retry delays. The minimum is about as long as an election. The high maximum does not
 * slow a failover, because callers are notified of a new primary without waiting for the delay.
 */
export const defaultBackoff = { minMs: 100, maxMs: 5_000 }
/** The most times that a backoff delay doubles, which keeps the exponentiation from overflowing. */
const doublingsMax = 10

/**
 * Returns the delay after `failures` consecutive failures. It is `minMs` after the first failure, and doubles
 * after each further one, up to `maxMs`.
 */
export function exponentialDelayMs(failures: number, { minMs, maxMs }: typeof defaultBackoff): number {
  return Math.min(maxMs, minMs * 2 ** Math.min(Math.max(0, failures - 1), doublingsMax))
}

/** Returns between half and all of `exponentialDelayMs`. `jitter` is a random number in [0, 1). */
export function backoffMs(failures: number, jitter: number, range = defaultBackoff): number {
  return exponentialDelayMs(failures, range) * (0.5 + jitter / 2)
}
