/** A cluster under measurement. It is driven only through its launcher, HTTP and /proc, so that it can be of any commit. */

import { readFileSync } from 'node:fs'
import type { ClusterView } from '../node/shop/monitoring/status.ts'
import { prepareCluster, type ClusterInfo, type TestCluster } from '../test/fixtures/real-cluster.ts'
import { HttpClient } from './http.ts'
import { quantile, sum } from './statistics.ts'

/** How a scenario's clusters start. */
export type ClusterOptions = {
  readonly nodes: number
  /** Whether to turn the rate limits off, for load that no shopper would be allowed to cause. */
  readonly disablesBudgets?: boolean
  /** More environment variables for the launcher and the nodes. */
  readonly env?: { readonly [name: string]: string }
}

/** The result of {@link Cluster.measure}. CPU time and written bytes are per operation, summed over all nodes. */
export type Load = {
  readonly perSecond: number
  readonly p99Ms: number
  readonly cpuMs: number
  readonly writtenKb: number
}

/** When a load ends, and how many operations it keeps in flight (32 by default). */
export type Limit = ({ readonly count: number } | { readonly durationMs: number }) & {
  readonly connections?: number
}

/** proc(5) counts CPU time in ticks of this length. */
const tickMs = 10

/** Older commits need the global Temporal, which some builds of Node.js lack. Both trees then load the polyfill. */
const preload =
  'Temporal' in globalThis
    ? {}
    : { NODE_OPTIONS: `--import=${import.meta.resolve('temporal-polyfill/global')}` }

/** The nodes of one commit, and a client for them. */
export class Cluster {
  readonly http = new HttpClient()
  readonly launcher: TestCluster
  readonly #close: (keep: boolean) => Promise<void>
  #nodes: ClusterInfo['nodes'] = []
  #seed = 1

  private constructor({ cluster, close }: Awaited<ReturnType<typeof prepareCluster>>) {
    this.launcher = cluster
    this.#close = close
  }

  /** Reserves ports and a directory for the Souk in `root`. A watchdog kills the nodes if this process dies. */
  static async prepare(root: string, { disablesBudgets = false, env }: ClusterOptions): Promise<Cluster> {
    const prepared = await prepareCluster({
      env: { ...preload, ...env, SOUK_DISABLE_BUDGETS: String(disablesBudgets) },
    })
    prepared.cluster.release = root
    return new Cluster(prepared)
  }

  /** Kills the nodes and deletes their data. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.http.disconnect()
    await this.#close(false)
  }

  /** Runs a command of the launcher, such as `launch('start', 'n1')`. */
  async launch(...args: string[]): Promise<void> {
    this.#nodes = (await this.launcher.command(...args)).nodes
  }

  get urls(): string[] {
    return this.#nodes.map(({ url }) => url)
  }

  get adminHeaders(): { authorization: string } {
    return this.launcher.adminHeaders()
  }

  /** Returns the URL of a random node. Every cluster draws the same sequence. */
  randomUrl(): string {
    this.#seed = (this.#seed * 48_271) % 2_147_483_647
    return this.#nodes[this.#seed % this.#nodes.length]?.url ?? ''
  }

  /** Returns the name, URL and process id of the primary. @throws If the first node knows none. */
  async primary(): Promise<{ readonly node: string; readonly url: string; readonly pid: number }> {
    const [view] = await this.views()
    const found = this.#nodes.find(({ node }) => node === view?.primary?.node)
    if (found === undefined || found.pid === null) throw new Error('the cluster has no primary')
    return { ...found, pid: found.pid }
  }

  /** Returns each node's view of the cluster. */
  views(): Promise<ClusterView[]> {
    const responses = this.urls.map((url) => this.http.expect(200, url, '/api/cluster'))
    return Promise.all(responses.map(async (response) => JSON.parse((await response).body) as ClusterView))
  }

  /** Returns the CPU time that all nodes have used. */
  cpuMs(): number {
    const fields = this.#readProc('stat').map((stat) => stat.slice(stat.lastIndexOf(')') + 2).split(' '))
    return tickMs * sum(fields.flatMap((all) => all.slice(11, 13).map(Number)))
  }

  /** Returns the CPU time that the main thread of each node has used. */
  eventLoopsMs(): number[] {
    return this.#readProc('schedstat').map((text) => Number.parseInt(text) / 1e6)
  }

  /** Returns the mean resident memory of a node. */
  memoryMib(): number {
    return this.#sumField('status', 'VmRSS') / 1_024 / this.#nodes.length
  }

  /** Runs numbered operations in a closed loop: each connection starts the next when its last one is done. */
  async measure(limit: Limit, operation: (number: number) => Promise<unknown>): Promise<Load> {
    const [cpuBeforeMs, bytesBefore] = [this.cpuMs(), this.#sumField('io', 'write_bytes')]
    const startedMs = performance.now()
    const latenciesMs: number[] = []
    let count = 0
    const isOver = (): boolean =>
      'count' in limit ? count >= limit.count : performance.now() - startedMs >= limit.durationMs
    const work = async (): Promise<void> => {
      while (!isOver()) {
        const sentMs = performance.now()
        await operation(count++)
        latenciesMs.push(performance.now() - sentMs)
      }
    }
    await Promise.all(Array.from({ length: limit.connections ?? 32 }, work))
    return {
      perSecond: (1_000 * count) / (performance.now() - startedMs),
      cpuMs: (this.cpuMs() - cpuBeforeMs) / count,
      writtenKb: (this.#sumField('io', 'write_bytes') - bytesBefore) / 1_000 / count,
      p99Ms: quantile(latenciesMs, 0.99),
    }
  }

  #sumField(file: string, field: string): number {
    const pattern = new RegExp(`^${field}:\\s+(\\d+)`, 'm')
    return sum(this.#readProc(file).map((text) => Number(pattern.exec(text)?.[1])))
  }

  #readProc(file: string): string[] {
    return this.#nodes.map(({ pid }) => readFileSync(`/proc/${pid}/${file}`, 'utf8'))
  }
}
