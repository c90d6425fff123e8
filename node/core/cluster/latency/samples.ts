import { slowDelayMsMin } from './verdict.ts'

/** How many samples tell the current delay, and how many its peak. */
const sampleCounts = { current: 5, peak: 30 }

/** The pause between two probes of a disk or a link that has shown no delay. */
export const calmProbeIntervalMs = 5_000

/** Returns the middle value, the lower one of two, or 0 without values. */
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

  /** Whether no sample gives a reason to probe more often. */
  get isCalm(): boolean {
    return this.#delaysMs.slice(-sampleCounts.current).every((delayMs) => delayMs < slowDelayMsMin / 2)
  }
}
