/**
 * A cluster under measurement. It is driven only through its launcher, HTTP and /proc, so that it can be of
 * any commit.
 */

import { readFileSync, realpathSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { prepareCluster, type ClusterInfo, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { HttpClient } from './http.ts'
import { quantile, sum } from './statistics.ts'

/** How a scenario's clusters start. */
export type ClusterOptions = {
  /** Whether to turn the rate limits off, for load that no shopper would be allowed to cause. */
  readonly disablesBudgets?: boolean
  /** More environment variables for the launcher and the nodes. */
  readonly env?: Variables
}

/** The Souk in the directory `root`. `env` makes its launcher start a bundle, and is empty for the sources. */
export type Build = { readonly root: string; readonly env: Variables }

/** Environment variables by name. */
export type Variables = { readonly [name: string]: string }

/**
 * The result of {@link Cluster.measure}. CPU time and written bytes are per operation, summed over all nodes.
 */
type Load = {
  readonly perSecond: number
  readonly p99Ms: number
  readonly cpuMs: number
  readonly writtenKb: number
}

/** When a load ends, and how many operations it keeps in flight (32 by default). */
type Limit = ({ readonly count: number } | { readonly durationMs: number }) & {
  readonly connections?: number
}

/** proc(5) counts CPU time in ticks of this length. */
export const tickMs = 10

const startPollMs = 10
const startTimeoutMs = 120_000

/** Returns a number from a process's file in /proc that has lines of names and values. */
function readProcField(pid: number | null, file: 'status' | 'io', field: string): number {
  return Number(
    new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(readFileSync(`/proc/${pid}/${file}`, 'utf8'))?.[1],
  )
}

/** Returns a process's fields of proc_pid_stat(5), from the third on. */
export function readStat(pid: number | null): string[] {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
}

/** Returns the CPU time that all threads of a process have used. */
export function readCpuMs(pid: number | null): number {
  return tickMs * sum(readStat(pid).slice(11, 13).map(Number))
}

/** Runs numbered operations in a closed loop: each connection starts the next when its last one is done. */
export async function runLoad(limit: Limit, operation: (number: number) => Promise<unknown>) {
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
  const perSecond = (1_000 * count) / (performance.now() - startedMs)
  return { count, perSecond, p99Ms: quantile(latenciesMs, 0.99) }
}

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

  /** Reserves ports and a directory for a build. A watchdog kills the nodes if this process dies. */
  static async prepare(build: Build, options: ClusterOptions): Promise<Cluster> {
    const env = { ...build.env, ...options.env }
    const NODE_OPTIONS = [build.env['NODE_OPTIONS'], options.env?.['NODE_OPTIONS']].join(' ').trim()
    const SOUK_DISABLE_BUDGETS = String(options.disablesBudgets ?? false)
    const prepared = await prepareCluster({ env: { ...env, NODE_OPTIONS, SOUK_DISABLE_BUDGETS } })
    prepared.cluster.release = build.root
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

  /**
   * @throws Unless the nodes run the same Node.js as this process. A tree may prefer one that it has
   * installed.
   */
  checkRuntime(): void {
    const other = this.#nodes
      .map(({ pid }) => realpathSync(`/proc/${pid}/exe`))
      .find((path) => path !== process.execPath)
    if (other !== undefined) throw new Error(`a node runs ${other} instead of ${process.execPath}; remove it`)
  }

  /**
   * Starts the only node, which is down. Returns the time from the start of its process until it serves
   * `path`.
   */
  async timeStart(path: string): Promise<number> {
    const [url = ''] = this.urls
    const poll = async (): Promise<number> => {
      for (
        const endMs = performance.now() + startTimeoutMs;
        performance.now() < endMs;
        await sleep(startPollMs)
      )
        if ((await this.http.send(url, path).catch(() => null))?.status === 200) return performance.now()
      throw new Error(`${url} does not serve ${path}`)
    }
    const [servedMs] = await Promise.all([poll(), this.launch('start', 'n1')])
    const ageMs =
      1_000 * Number.parseFloat(readFileSync('/proc/uptime', 'utf8')) -
      tickMs * Number(readStat(this.#nodes[0]!.pid)[19])
    return ageMs - (performance.now() - servedMs)
  }

  get nodes(): ClusterInfo['nodes'] {
    return this.#nodes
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

  /**
   * Returns the name, URL and process id of the primary.
   * @throws If the first node knows none.
   */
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
    return sum(this.cpuByNodeMs())
  }

  /** Returns the CPU time that each node has used, in the order of `urls`. */
  cpuByNodeMs(): number[] {
    return this.#nodes.map(({ pid }) => readCpuMs(pid))
  }

  /**
   * Returns the private memory of each node: its resident memory without the files that processes share, such
   * as Node.js.
   */
  privateByNodeMib(): number[] {
    return this.#nodes.map(({ pid }) => readProcField(pid, 'status', 'RssAnon') / 1_024)
  }

  /** Like `runLoad`, and also returns what an operation costs the nodes. */
  async measure(limit: Limit, operation: (number: number) => Promise<unknown>): Promise<Load> {
    const cpuBeforeMs = this.cpuMs()
    const bytesBefore = this.#writtenBytes()
    const { count, perSecond, p99Ms } = await runLoad(limit, operation)
    return {
      perSecond,
      cpuMs: (this.cpuMs() - cpuBeforeMs) / count,
      writtenKb: (this.#writtenBytes() - bytesBefore) / 1_000 / count,
      p99Ms,
    }
  }

  #writtenBytes(): number {
    return sum(this.#nodes.map(({ pid }) => readProcField(pid, 'io', 'write_bytes')))
  }
}
