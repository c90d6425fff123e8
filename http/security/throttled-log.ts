import type { Logger } from '../../node/util/clock.ts'
import { throttledLogIntervalMs } from '../common/limits.ts'

/** Logs a warning at most once per `throttledLogIntervalMs`, with a count, so that clients cannot flood the log. */
export class ThrottledLog {
  readonly #logger: Logger
  readonly #message: string
  readonly #nowMs: () => number
  #count = 0
  #loggedAtMs = Number.NEGATIVE_INFINITY

  /** `nowMs` is monotonic. */
  constructor(logger: Logger, message: string, nowMs: () => number = () => performance.now()) {
    this.#logger = logger
    this.#message = message
    this.#nowMs = nowMs
  }

  /** Counts an occurrence, and logs it with `data` unless the warning was logged recently. */
  record(data: object): void {
    this.#count += 1
    const nowMs = this.#nowMs()
    if (nowMs - this.#loggedAtMs < throttledLogIntervalMs) return
    this.#logger.warn({ count: this.#count, ...data }, this.#message)
    this.#loggedAtMs = nowMs
    this.#count = 0
  }
}
