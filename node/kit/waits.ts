/** Bounded waits, the two faults that end them, and the pauses between attempts. */
import { Fault } from './faults.ts'
import type { CancelTimer, Clock, Logger } from './clock.ts'

/** Rejects with a fault after `timeoutMs`; the work itself goes on. */
export async function withTimeout<T>(
  clock: Clock,
  work: Promise<T>,
  timeoutMs: number,
  fault: () => Fault,
): Promise<T> {
  let cancel: CancelTimer = () => undefined
  const timeout = new Promise<never>((_resolve, reject) => {
    cancel = clock.timer(timeoutMs, () => reject(fault()))
  })
  try {
    return await Promise.race([work, timeout])
  } finally {
    cancel()
  }
}

export function pause(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => void clock.timer(delayMs, resolve))
}

/** Resolves in the next turn of the event loop, after pending input. Long work awaits it between its slices. */
export function nextTurn(clock: Clock): Promise<void> {
  return new Promise((resolve) => clock.defer(resolve))
}

/** Waits for a number that grows, such as an index of the log or a version of the catalog. */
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

  /** True as soon as the number is at least `least`; false when it is not after `timeoutMs`. */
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

  /** Call this whenever the number may have grown. */
  moved(): void {
    if (this.#waiters.size === 0) return
    const value = this.#value()
    for (const waiter of this.#waiters) if (waiter.least <= value) waiter.end(true)
  }
}

/** All nodes do repeated work at the same moments, five times a second, because each time that an idle one wakes up costs. */
const beatMs = 200

/** The wait until the beat that is nearest to the end of `intervalMs`. Shorter intervals than a beat are kept as they are. */
export function untilBeatMs(clock: Clock, intervalMs: number): number {
  if (intervalMs < beatMs) return intervalMs
  const nowMs = clock.wallMs()
  return Math.round((nowMs + intervalMs) / beatMs) * beatMs - nowMs
}

/** Does `work` every `intervalMs`, or nearly so, until the node stops. */
export function every(clock: Clock, intervalMs: number, work: () => void): void {
  clock.timer(untilBeatMs(clock, intervalMs), () => {
    work()
    every(clock, intervalMs, work)
  })
}

/** The same for work that takes its time: never twice at once. When it fails, `complaint` is logged, and it is tried again. */
export function everyTurn(
  context: { readonly clock: Clock; readonly logger: Logger },
  intervalMs: number,
  work: () => Promise<unknown>,
  complaint: string,
): void {
  const { clock, logger } = context
  clock.timer(untilBeatMs(clock, intervalMs), () => {
    work()
      .catch((error: unknown) => {
        if (!clock.isStopped) logger.error({ error: String(error) }, complaint)
      })
      .finally(() => everyTurn(context, intervalMs, work, complaint))
  })
}

/** Does `work` in the turn of the event loop after it was asked for, never twice at once. `work` handles its errors. */
export class Turns {
  readonly #clock: Clock
  readonly #work: () => Promise<void>
  #isDue = false
  #isUnderWay = false

  constructor(clock: Clock, work: () => Promise<void>) {
    this.#clock = clock
    this.#work = work
  }

  /** Once more, if it is under way now. */
  soon(): void {
    if (this.#isDue) return
    this.#isDue = true
    if (!this.#isUnderWay) this.#clock.defer(() => void this.#begin())
  }

  async #begin(): Promise<void> {
    this.#isDue = false
    this.#isUnderWay = true
    await this.#work()
    this.#isUnderWay = false
    if (this.#isDue) this.#clock.defer(() => void this.#begin())
  }
}

/** It is not in the log and won't be because of this attempt. */
export function noPrimary(why: string): Fault {
  return new Fault('no-primary', why, {}, { retryAfterSeconds: 1 })
}

/** It may have happened: only a retry with the same id can tell. */
export function outcomeUnknown(): Fault {
  return new Fault('outcome-unknown', 'the change was sent to the log, but was not decided in time')
}

type BackOff = { readonly minMs: number; readonly maxMs: number }
/**
 * The first wait is about as long as an election. A primary that comes back is noticed at once anyway, so the longest one only
 * bounds idle work.
 */
export const backOff: BackOff = { minMs: 100, maxMs: 5_000 }
/** So that the power can't overflow. */
const doublingsMax = 10

/** Wait after so many failures in a row: doubles, capped; `chance` in [0, 1) spreads nodes that failed together. */
export function backOffMs(failures: number, chance: number, { minMs, maxMs } = backOff): number {
  const doubled = minMs * 2 ** Math.min(Math.max(0, failures - 1), doublingsMax)
  return Math.min(maxMs, doubled) * (0.5 + chance / 2)
}
