import { LruMap } from '#util/lru.ts'

/**
 * The parameters of a token bucket: it holds up to `burst` tokens, and gains `perSecond` tokens each second.
 */
export type Rate = { readonly perSecond: number; readonly burst: number }

/** The most token buckets in memory, at about 150 bytes each. An evicted bucket counts as full again. */
const keysMax = 20_000

/**
 * One token bucket per key. A bucket may go into debt, because the cost of a request is often known only
 * afterward.
 */
export class TokenBuckets {
  readonly #burst: number
  readonly #msPerToken: number
  readonly #nowMs: () => number
  readonly #buckets = new LruMap<string, { fullAtMs: number }>(keysMax)

  /** @param nowMs A monotonic clock, in milliseconds. */
  constructor({ perSecond, burst }: Rate, nowMs: () => number) {
    this.#burst = burst
    this.#msPerToken = 1_000 / perSecond
    this.#nowMs = nowMs
  }

  /** Returns the time until the bucket has one token, or 0 if it has one now. */
  waitMs(key: string): number {
    const bucket = this.#buckets.get(key)
    if (bucket === undefined) return 0
    return Math.max(0, bucket.fullAtMs - this.#nowMs() - (this.#burst - 1) * this.#msPerToken)
  }

  /** Removes tokens, even if that overdraws the bucket. A negative number adds tokens, up to the burst. */
  charge(key: string, tokens: number): void {
    const bucket = this.#buckets.get(key)
    const fullAtMs = Math.max(bucket?.fullAtMs ?? 0, this.#nowMs()) + tokens * this.#msPerToken
    if (bucket === undefined) this.#buckets.set(key, { fullAtMs })
    else bucket.fullAtMs = fullAtMs
  }

  /** Fills the bucket. */
  reset(key: string): void {
    this.#buckets.delete(key)
  }
}
