/** A Prometheus metric family. */
export type Metric = {
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly name: string
  readonly help: string
  readonly samples: readonly Sample[]
}
/** One value of a metric, with its labels. */
export type Sample = {
  readonly labels?: { readonly [name: string]: string }
  readonly value: number | LatencyHistogram
}

type MetricFactory = (name: string, help: string, value: Sample['value']) => Metric
/** Returns a factory for metrics with one unlabeled sample. It adds the `souk_` prefix. */
const single =
  (type: Metric['type']): MetricFactory =>
  (name, help, value) => ({ type, name: `souk_${name}`, help, samples: [{ value }] })
/** Creates a counter metric with one sample. */
export const counter = single('counter')
/** Creates a gauge metric with one sample. */
export const gauge = single('gauge')
/** Creates a histogram metric with one sample. */
export const histogram = single('histogram')

/** The upper bounds of the histogram buckets. */
const boundsMs = [0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, 10_000] as const

/** A histogram of durations. */
export class LatencyHistogram {
  /** One count per bucket, followed by the overflow bucket. */
  readonly #counts = Array<number>(boundsMs.length + 1).fill(0)
  #sumMs = 0

  add(durationMs: number): void {
    const above = boundsMs.findIndex((boundMs) => durationMs <= boundMs)
    const bucket = above < 0 ? boundsMs.length : above
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1
    this.#sumMs += durationMs
  }

  get count(): number {
    return this.#counts.reduce((sum, count) => sum + count, 0)
  }

  /** Returns a copy of the bucket counts, for use as the `before` argument of `quantileMs`. */
  counts(): readonly number[] {
    return [...this.#counts]
  }

  /** Estimates a quantile (0 to 1) of the samples added since `before`. Returns null if there are none. */
  quantileMs(quantile: number, before: readonly number[] = []): number | null {
    const since = this.#counts.map((count, bucket) => count - (before[bucket] ?? 0))
    const all = since.reduce((sum, count) => sum + count, 0)
    if (all === 0) return null
    let left = quantile * all
    const bucket = since.findIndex((count) => (left -= count) <= 0)
    const fromMs = boundsMs[bucket - 1] ?? 0
    const toMs = boundsMs[bucket] ?? fromMs
    // Interpolate linearly within the bucket.
    return toMs + ((toMs - fromMs) * left) / (since[bucket] ?? 1)
  }

  get sumSeconds(): number {
    return this.#sumMs / 1_000
  }

  /** Returns the cumulative count for each bucket bound, as Prometheus expects. */
  cumulativeBuckets(): { boundSeconds: number; count: number }[] {
    let count = 0
    return boundsMs.map((boundMs, bucket) => {
      count += this.#counts[bucket] ?? 0
      return { boundSeconds: boundMs / 1_000, count }
    })
  }
}
