import type { SeededRandom } from './random.ts'

const usualMs = [0.5, 6] as const
const busyMs = [10, 80] as const
const stalledMs = [100, 400] as const

/** How long a disk's fsyncs take: as on a real disk, always a few milliseconds, or always hundreds. */
export type DiskPace = 'varying' | 'fast' | 'slow'

/** Draws fsync latencies: usually a few milliseconds, sometimes tens, rarely hundreds. */
export class FlushTimes {
  readonly #random: SeededRandom
  pace: DiskPace = 'varying'

  constructor(random: SeededRandom) {
    this.#random = random
  }

  nextMs(): number {
    const draw = this.#random.next()
    const varying = draw < 0.005 ? stalledMs : draw < 0.05 ? busyMs : usualMs
    const [minMs, maxMs] = { varying, fast: usualMs, slow: stalledMs }[this.pace]
    return this.#random.between(minMs, maxMs)
  }
}
