import type { Logger } from './clock.ts'
import { LruMap } from './lru.ts'

/**
 * The most distinct log lines tracked for throttling, so that a hostile peer can't exhaust memory by varying
 * them.
 */
const keysMax = 1_000

type Fields = { readonly peer?: string; readonly [name: string]: unknown }

/**
 * Rate-limits log lines that peers or clients can trigger at will. Each combination of message and key (by
 * default the peer) is logged at most once per interval.
 */
export class ThrottledLog {
  readonly #logger: Logger
  readonly #intervalMs: number
  readonly #nowMs: () => number
  readonly #lines = new LruMap<string, { count: number; loggedAtMs: number }>(keysMax)

  /** `nowMs` is monotonic. */
  constructor(logger: Logger, intervalMs: number, nowMs: () => number) {
    this.#logger = logger
    this.#intervalMs = intervalMs
    this.#nowMs = nowMs
  }

  /**
   * Logs the line with a `count` of its occurrences since it was last logged, unless that was too recently.
   */
  log(level: 'info' | 'warn' | 'error', data: Fields, message: string, key = data.peer ?? ''): void {
    const line = this.#lines.get(message + key) ?? { count: 0, loggedAtMs: -Infinity }
    const nowMs = this.#nowMs()
    line.count += 1
    if (nowMs - line.loggedAtMs < this.#intervalMs) return
    this.#logger[level]({ count: line.count, ...data }, message)
    this.#lines.set(message + key, { count: 0, loggedAtMs: nowMs })
  }
}
