/** Measures a shop that consists of several processes, such as a server, a worker and a database. */

import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { readStat, tickMs } from '#bench/cluster.ts'
import { sum } from '#bench/statistics.ts'

/** A shop is at rest once it has used hardly more than its idle share for this long. */
const quietMs = 1_000
const quietCpuMs = 40
const settlingMaxMs = 600_000

/** Returns the sum of `read` over some processes and their descendants. A process that has just ended counts 0. */
function sumOverTrees(pids: readonly number[], read: (pid: number) => number): number {
  const readTree = (pid: number): number => {
    try {
      const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? []
      return read(pid) + sumOverTrees(children.map(Number), read)
    } catch (error) {
      if (!['ENOENT', 'ESRCH'].includes(String((error as NodeJS.ErrnoException).code))) throw error
      return 0
    }
  }
  return sum(pids.map(readTree))
}

/** Reads the CPU time and the memory of some processes and their descendants. */
export class Meter {
  readonly #pids: readonly number[]
  /** The lowest share of a core that was measured at rest. */
  #idleShare = Infinity

  constructor(pids: readonly number[]) {
    this.#pids = pids
  }

  /** Returns the private memory. It leaves out PostgreSQL's shared buffers, like the page cache that serves SQLite. */
  readMemoryMib(): number {
    const readKib = (pid: number): number =>
      Number(/^Pss_Anon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1] ?? 0)
    return sumOverTrees(this.#pids, readKib) / 1_024
  }

  /** Waits, and returns the milliseconds of CPU time in a second. Call it once before `measure`. */
  async measureRest(durationMs: number): Promise<number> {
    const share = (await this.#useWhileWaiting(durationMs)) / durationMs
    this.#idleShare = Math.min(this.#idleShare, share)
    return 1_000 * share
  }

  /** Returns the CPU time of `work` and of all that it leaves to the background, less the use at rest. */
  async measure(work: () => Promise<unknown>): Promise<number> {
    const [beforeMs, startedMs] = [this.#readCpuMs(), performance.now()]
    await work()
    while ((await this.#useWhileWaiting(quietMs)) > quietCpuMs + quietMs * this.#idleShare)
      if (performance.now() - startedMs > settlingMaxMs) throw new Error('a shop does not come to rest')
    return this.#readCpuMs() - beforeMs - this.#idleShare * (performance.now() - startedMs)
  }

  async #useWhileWaiting(durationMs: number): Promise<number> {
    const beforeMs = this.#readCpuMs()
    await sleep(durationMs)
    return this.#readCpuMs() - beforeMs
  }

  /** Includes the time of the children that have ended, such as PostgreSQL's process for a closed connection. */
  #readCpuMs(): number {
    return sumOverTrees(this.#pids, (pid) => tickMs * sum(readStat(pid).slice(11, 15).map(Number)))
  }
}
