import { slowDelayMsMin } from './verdict.ts'

/**
 * How many of the latest samples are used for the current delay (their median), and for the peak delay (their
 * maximum).
 */
const sampleCounts = { current: 5, peak: 30 }

/** The pause between two probes of a disk or a link that has shown no delay. */
export const calmProbeIntervalMs = 5_000

/**
 * Returns the median. For an even number of values that is the lower of the middle two, and for no values it
 * is 0.
 */
export function lowerMedian(values: readonly number[]): number {
  return values.toSorted((one, other) => one - other)[(values.length - 1) >> 1] ?? 0
}

/** The last samples of a delay, one per second. */
export class DelaySamples {
  readonly #delaysMs = Array.from({ length: sampleCounts.peak }, () => 0)

  add(delayMs: number): void {
    this.#delaysMs.shift()
    this.#delaysMs.push(Math.max(0, delayMs))
  }

  get medianMs(): number {
    return lowerMedian(this.#delaysMs.slice(-sampleCounts.current))
  }

  get peakMs(): number {
    return Math.max(...this.#delaysMs)
  }

  /** Whether all recent delays are short, so that infrequent probes are enough. */
  get isCalm(): boolean {
    return this.#delaysMs.slice(-sampleCounts.current).every((delayMs) => delayMs < slowDelayMsMin / 2)
  }
}
