/** Token buckets with one rate, one bucket per key. */
import { LruMap } from '../../node/kit/lru.ts'

/** A bucket holds up to `burst` tokens, and gains `perSecond` of them. */
export type Rate = { readonly perSecond: number; readonly burst: number }

/** Some 150 bytes each. The bucket that was used least recently is dropped, and is full when its key comes back. */
const keysMax = 20_000

/** A bucket may go into debt, because the cost of a request is often known only afterwards. */
export class TokenBuckets {
  readonly #burst: number
  readonly #msPerToken: number
  readonly #nowMs: () => number
  readonly #buckets = new LruMap<string, { fullAtMs: number }>(keysMax)

  /** `nowMs` is monotonic. */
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

  /** Removes tokens, also more than the bucket has. A negative number adds tokens, up to the burst. */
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
