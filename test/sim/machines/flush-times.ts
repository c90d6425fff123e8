import type { SeededRandom } from './random.ts'

const usualMs = [0.5, 6] as const
const busyMs = [10, 80] as const
const stalledMs = [100, 400] as const

/** Draws fsync latencies: usually a few milliseconds, sometimes tens, rarely hundreds. */
export class FlushTimes {
  readonly #random: SeededRandom
  /** Makes every fsync take hundreds of milliseconds. */
  isSlow = false

  constructor(random: SeededRandom) {
    this.#random = random
  }

  nextMs(): number {
    const draw = this.#random.next()
    const [minMs, maxMs] = this.isSlow || draw < 0.005 ? stalledMs : draw < 0.05 ? busyMs : usualMs
    return this.#random.between(minMs, maxMs)
  }
}
