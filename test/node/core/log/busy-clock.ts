import { SimClock, type Scheduler } from '#test/sim/machines/scheduler.ts'
import type { CancelTimer } from '#util/clock.ts'

type Callback = () => void

/**
 * A clock whose event loop can be kept busy. Each iteration then runs libuv's phases in order: the timers
 * that are due, the I/O that was ready when the work began, and the deferred callbacks.
 */
export class BusyClock extends SimClock {
  readonly #scheduler: Scheduler
  #waiting: { timers: Callback[]; io: Callback[]; deferred: Callback[] } | null = null

  constructor(scheduler: Scheduler) {
    super(scheduler)
    this.#scheduler = scheduler
  }

  override timer(delayMs: number, callback: Callback): CancelTimer {
    // Node.js waits at least a millisecond.
    return super.timer(this.#waiting === null ? delayMs : Math.max(1, delayMs), callback)
  }

  override run(callback: Callback): void {
    if (this.#waiting === null) super.run(callback)
    else this.#waiting.timers.push(callback)
  }

  override defer(callback: Callback): void {
    if (this.#waiting === null) super.defer(callback)
    else this.#waiting.deferred.push(callback)
  }

  /** Runs the callback of a message that has arrived, or of an fsync that has ended. */
  onIo(callback: Callback): void {
    if (this.#waiting === null) super.run(callback)
    else this.#waiting.io.push(callback)
  }

  /** Runs `count` iterations, each with `workMs` of other work, and then lets the event loop idle again. */
  async work(count: number, workMs: number): Promise<void> {
    const { timers, io, deferred } = (this.#waiting = { timers: [], io: [], deferred: [] })
    for (let left = count; left > 0; left -= 1) {
      await this.#runPhase(timers, 0)
      await this.#runPhase(io, workMs)
      await this.#runPhase(deferred, 0)
    }
    this.#waiting = null
    await this.#runPhase([...timers, ...io, ...deferred], 0)
  }

  #runPhase(callbacks: Callback[], afterMs: number): Promise<void> {
    for (const callback of callbacks.splice(0)) this.#scheduler.after(afterMs, callback)
    return new Promise((resolve) => void this.#scheduler.after(afterMs, resolve))
  }
}
