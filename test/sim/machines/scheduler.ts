/**
 * Virtual time for deterministic simulation, modeled on TigerBeetle's VOPR. Events run by time, then in
 * scheduling order, and microtasks drain between them.
 */

import { setImmediate } from 'node:timers'
import { promisify } from 'node:util'
import type { CancelTimer, Clock } from '#util/clock.ts'

/** Real time, even in tests that install fake timers. */
const sleep = promisify(setTimeout)
const realMs = (): number => Number(process.hrtime.bigint()) / 1e6

type Event = { atMs: number; order: number; run: (() => void) | null }

/** The wall time at which every simulation starts. */
export const wallStartMs = Date.UTC(2026, 0, 1)

/** Binary heap by (time, order). */
class EventQueue {
  readonly #events: Event[] = []

  get size(): number {
    return this.#events.length
  }

  push(event: Event): void {
    const events = this.#events
    let index = events.push(event) - 1
    while (index > 0) {
      const parent = (index - 1) >> 1
      if (!before(event, events[parent] as Event)) break
      events[index] = events[parent] as Event
      index = parent
    }
    events[index] = event
  }

  peek(): Event | undefined {
    return this.#events[0]
  }

  pop(): Event | undefined {
    const events = this.#events
    const first = events[0]
    const last = events.pop()
    if (first === undefined || last === undefined || events.length === 0) return first
    let index = 0
    for (;;) {
      let child = 2 * index + 1
      if (child >= events.length) break
      if (child + 1 < events.length && before(events[child + 1] as Event, events[child] as Event)) child += 1
      if (!before(events[child] as Event, last)) break
      events[index] = events[child] as Event
      index = child
    }
    events[index] = last
    return first
  }
}

function before(one: Event, other: Event): boolean {
  return one.atMs < other.atMs || (one.atMs === other.atMs && one.order < other.order)
}

/**
 * Events per iteration of the real event loop. Each is its own immediate, so microtasks still drain between
 * them. Polling for I/O after every event cost 10% of the run time.
 */
const eventsPerLoop = 32

/**
 * The most real time that virtual time makes up for in one step. Without a limit, each step on a busy machine
 * would take longer than the one before.
 */
const catchUpMaxMs = 25

/** The event queue and clock of a simulation. */
export class Scheduler {
  readonly #queue = new EventQueue()
  #nowMs = 0
  #order = 0
  #processed = 0
  /** The number of active `#pump` calls. More than one if runs are nested. */
  #pumps = 0
  #failure: { error: unknown } | null = null

  /** Virtual milliseconds since the simulation started. */
  get nowMs(): number {
    return this.#nowMs
  }

  get processed(): number {
    return this.#processed
  }

  /** Runs `callback` after `delayMs` of virtual time. */
  after(delayMs: number, callback: () => void): CancelTimer {
    const event: Event = { atMs: this.#nowMs + Math.max(0, delayMs), order: this.#order++, run: callback }
    this.#queue.push(event)
    return () => {
      event.run = null
    }
  }

  /** Aborts the simulation: the current run rejects with `error`. */
  fail(error: unknown): void {
    this.#failure ??= { error }
  }

  /** Runs one event and its microtasks. Returns false if the queue is empty. */
  async step(): Promise<boolean> {
    const before = this.#processed
    await this.#pump(() => (this.#processed > before || !this.#runNext() ? 'done' : 'more'))
    return this.#processed > before
  }

  /** Advances virtual time by `durationMs`. */
  async runFor(durationMs: number): Promise<void> {
    const untilMs = this.#nowMs + durationMs
    await this.#pump(() => {
      const next = this.#nextAtMs()
      if (next !== null && next <= untilMs) return this.#runNext() ? 'more' : 'done'
      this.#advanceTo(untilMs)
      return 'done'
    })
  }

  /** Runs until `condition` holds. Returns false if `limitMs` of virtual time pass first. */
  async runUntil(condition: () => boolean, limitMs: number): Promise<boolean> {
    const untilMs = this.#nowMs + limitMs
    let holds = false
    await this.#pump(() => {
      holds = condition()
      if (holds) return 'done'
      const next = this.#nextAtMs()
      if (next !== null && next <= untilMs) return this.#runNext() ? 'more' : 'done'
      this.#advanceTo(untilMs)
      holds = condition()
      return 'done'
    })
    return holds
  }

  /** Advances virtual time as if all machines were suspended. Events that fall due run late. */
  jump(durationMs: number): void {
    this.#nowMs += durationMs
  }

  #advanceTo(atMs: number): void {
    this.#nowMs = Math.max(this.#nowMs, atMs)
  }

  /** Runs the next event. The caller must let microtasks drain before it runs another. */
  #runNext(): boolean {
    if (this.#nextAtMs() === null) return false
    const event = this.#queue.pop() as Event
    this.#advanceTo(event.atMs)
    this.#processed += 1
    event.run?.()
    return true
  }

  /** Calls `turn` once per macrotask until it returns `done`. Concurrent callers take turns. */
  #pump(turn: () => 'more' | 'done'): Promise<void> {
    this.#pumps += 1
    return new Promise<void>((resolve, reject) => {
      let isOver = false
      const run = (): void => {
        try {
          if (this.#failure !== null) throw this.#failure.error
          isOver = turn() === 'done'
          if (isOver) resolve()
        } catch (error) {
          isOver = true
          reject(error)
        }
        if (isOver) this.#pumps -= 1
      }
      const more = (): void => {
        if (!isOver && this.#pumps === 1) run()
      }
      const loop = (): void => {
        if (!isOver) run()
        if (!isOver) schedule()
      }
      const schedule = (): void => {
        for (let event = 1; event < eventsPerLoop; event += 1) setImmediate(more)
        setImmediate(loop)
      }
      schedule()
    })
  }

  /** Runs until the promise settles. Throws when it does not within `limitMs` of virtual time. */
  async settle<T>(promise: Promise<T>, limitMs: number): Promise<T> {
    let done = false
    const mark = (): void => {
      done = true
    }
    promise.then(mark, mark)
    if (!(await this.runUntil(() => done, limitMs)))
      throw new Error(`nothing happened within ${limitMs} ms of virtual time`)
    return promise
  }

  /**
   * Advances virtual time at up to `speed` times real time, for real clients. Returns a function that stops
   * it.
   */
  runInRealTime(speed: number): () => Promise<void> {
    let isOver = false
    const going = async (): Promise<void> => {
      for (let beganMs = realMs(); !isOver; await sleep(1)) {
        const passedMs = realMs() - beganMs
        beganMs += passedMs
        await this.runFor(Math.min(passedMs, catchUpMaxMs) * speed)
      }
    }
    const gone = going()
    return async () => {
      isOver = true
      await gone
    }
  }

  #nextAtMs(): number | null {
    for (;;) {
      const next = this.#queue.peek()
      if (next === undefined) return null
      if (next.run !== null) return next.atMs
      this.#queue.pop()
    }
  }
}

export type SimClockOptions = {
  /** Speed of this node's monotonic clock against virtual time: 1.1 runs 10 % fast. */
  rate?: number
  /** The skew of this node's wall clock. */
  wallOffsetMs?: number
}

/**
 * The clock of one incarnation. While paused (SIGSTOP), due callbacks queue up. Once stopped (`kill -9`),
 * none runs again.
 */
export class SimClock implements Clock {
  readonly #scheduler: Scheduler
  readonly #rate: number
  #wallOffsetMs: number
  #held: (() => void)[] | null = null
  #stopped = false

  constructor(scheduler: Scheduler, options: SimClockOptions = {}) {
    this.#scheduler = scheduler
    this.#rate = options.rate ?? 1
    this.#wallOffsetMs = options.wallOffsetMs ?? 0
  }

  monotonicMs(): number {
    return Math.round(this.#scheduler.nowMs * this.#rate * 1e6) / 1e6
  }

  wallMs(): number {
    return wallStartMs + Math.floor(this.#scheduler.nowMs + this.#wallOffsetMs)
  }

  timer(delayMs: number, callback: () => void): CancelTimer {
    let cancelled = false
    const cancelEvent = this.#scheduler.after(delayMs / this.#rate, () => {
      this.run(() => {
        if (!cancelled) callback()
      })
    })
    return () => {
      cancelled = true
      cancelEvent()
    }
  }

  defer(callback: () => void): void {
    this.timer(0, callback)
  }

  /** Runs `callback` now, defers it if the clock is paused, or drops it if the clock is stopped. */
  run(callback: () => void): void {
    if (this.#stopped) return
    if (this.#held === null) callback()
    else this.#held.push(callback)
  }

  get paused(): boolean {
    return this.#held !== null
  }

  get isStopped(): boolean {
    return this.#stopped
  }

  pause(): void {
    this.#held ??= []
  }

  resume(): void {
    const held = this.#held
    if (held === null) return
    this.#held = null
    // Each callback is its own event, as in the real event loop, and runs before anything that arrives later.
    for (const callback of held) this.#scheduler.after(0, () => this.run(callback))
  }

  stop(): void {
    this.#stopped = true
    this.#held = null
  }

  jumpWall(byMs: number): void {
    this.#wallOffsetMs += byMs
  }
}

/** A clock that passes exceptions from its callbacks to `failed`. */
export class GuardedClock extends SimClock {
  readonly #failed: (error: unknown) => void

  constructor(scheduler: Scheduler, options: SimClockOptions, failed: (error: unknown) => void) {
    super(scheduler, options)
    this.#failed = failed
  }

  override run(callback: () => void): void {
    super.run(() => {
      try {
        callback()
      } catch (error) {
        this.#failed(error)
      }
    })
  }
}
