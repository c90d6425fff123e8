import { writeDurably } from '#node/core/sqlite/group-commit.ts'
import type { Environment } from '#util/environment.ts'
import { WaitMeter } from '#util/wait-meter.ts'
import { calmProbeIntervalMs, DelaySamples } from './samples.ts'

/**
 * The duration of an fsync counts as a current measurement of the disk for this long after the fsync has
 * ended.
 */
const freshForMs = 2_000

/** The part of `local.db` that a probe of the disk uses. */
type ProbedDatabase = Parameters<typeof writeDurably>[0] & { rewritePage(): void }

/**
 * Measures how long this node's fsyncs take. It mostly observes the fsyncs of real requests, and makes a test
 * write only while the disk is idle, so that it never adds to a queue.
 */
export class DiskWaits {
  readonly #environment: Environment
  readonly #database: ProbedDatabase
  readonly #probeMeter: WaitMeter
  readonly #meters: readonly WaitMeter[]
  readonly #samples = new DelaySamples()

  /** `meters` measure the duration of the fsyncs that requests wait for. */
  constructor(environment: Environment, database: ProbedDatabase, meters: readonly WaitMeter[]) {
    this.#environment = environment
    this.#database = database
    this.#probeMeter = new WaitMeter(environment.clock)
    this.#meters = [...meters, this.#probeMeter]
  }

  /** Takes a sample, and returns the typical wait in milliseconds. Call it once a second. */
  sample(): number {
    const meters = this.#meters.map(({ idleMs, latestMs }) => ({ idleMs, latestMs }))
    const idleMs = Math.min(...meters.map((meter) => meter.idleMs))
    const fresh = meters.filter((meter) => meter.idleMs <= Math.max(idleMs, freshForMs))
    this.#samples.add(Math.max(...fresh.map(({ latestMs }) => latestMs)))
    if (idleMs >= (this.#samples.isCalm ? calmProbeIntervalMs : freshForMs)) void this.#probe()
    return this.#samples.medianMs
  }

  async #probe(): Promise<void> {
    this.#probeMeter.begin()
    try {
      await writeDurably(this.#database, () => this.#database.rewritePage())
    } catch (error) {
      // Only log a failed test write. The storage layer already stops a node whose disk has failed, and a
      // full disk is reported by the next real write.
      this.#environment.logger.debug({ reason: String(error) }, 'a probe of the disk failed')
    }
    this.#probeMeter.end()
  }
}
