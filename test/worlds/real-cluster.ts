/**
 * Real clusters for tests, made by scripts/launch-cluster.sh in a temporary directory with ports of their
 * own. Use `withCluster`: it takes the cluster down at the end, and shows the logs when the test failed.
 */
import { spawn } from 'node:child_process'
import type { ChildProcessByStdio } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Writable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { placesOf, readRecord } from '../../scripts/cluster/directory.ts'
import type { ClusterRecord, NodePlace } from '../../scripts/cluster/directory.ts'
import { checkPorts } from '../../scripts/cluster/ports.ts'
import { killNode, livePid, pauseNode } from '../../scripts/cluster/process.ts'
import { launch, readyWaitMs, waitReady } from '../../scripts/cluster/start.ts'
import { claimBasePort } from './ports.ts'
import { root } from '../repository/sources.ts'
import type { WebAddress } from './web-client.ts'
import { runProgram, type Outcome } from '../harness/run-program.ts'

type NodeState = 'ready' | 'starting' | 'paused' | 'stopped' | 'dead'
type NodeInfo = { node: string; url: string; pid: number | null; state: NodeState }
export type ClusterInfo = {
  shop: string | null
  nodes: NodeInfo[]
  primary: string | null
  adminTokenFile: string
}

export type ClusterOptions = {
  readonly nodes: number
  readonly eligible?: number
  /** Load the sample catalog; default false, because most tests bring products of their own. */
  readonly sample?: boolean
  /** Another program in place of node/main.ts, and more environment for it. */
  readonly entry?: string
  readonly env?: { readonly [name: string]: string }
  /** Another release that the cluster begins with. */
  readonly release?: string
}

/** Tests and benchmarks have one address, and their shoppers do more than a person could. */
const withoutLimits = { SOUK_SHOPPERS_PER_ADDRESS: '1000000', SOUK_DISABLE_BUDGETS: 'true' }

const logTailLines = 40
const waitTimeoutMs = 60_000
const waitIntervalMs = 50

export class TestCluster {
  readonly directory: string
  readonly basePort: number
  /** Where the release is whose launcher runs: nodes start with its program. */
  release = root
  readonly #env: NodeJS.ProcessEnv

  constructor(directory: string, basePort: number, env: NodeJS.ProcessEnv) {
    this.directory = directory
    this.basePort = basePort
    this.#env = env
  }

  /** Runs the launcher with any arguments; never throws because of its exit code. */
  async run(...args: string[]): Promise<Outcome> {
    const script = join(this.release, 'scripts/launch-cluster.sh')
    const place = ['--data', this.directory, '--base-port', String(this.basePort)]
    return await runProgram(script, [...args, ...place], { env: this.#env })
  }

  /** Runs a verb with --json, such as `verb('kill', 'n1')`. Throws with the launcher's words when it fails. */
  async verb(...args: string[]): Promise<ClusterInfo> {
    const { code, stdout, stderr } = await this.run(...args, '--json')
    if (code !== 0) throw new Error(`launch-cluster.sh ${args.join(' ')} ended with ${code}:\n${stderr}`)
    return JSON.parse(stdout) as ClusterInfo
  }

  status(): Promise<ClusterInfo> {
    return this.verb('status')
  }

  /** Returns the process id of a node. Throws if the node does not run. */
  pid(name: string): number {
    const pid = livePid(this.#place(name))
    if (pid === null) throw new Error(`${name} does not run in ${this.directory}`)
    return pid
  }

  /** The address that all nodes serve together. */
  get shop(): string {
    return `http://127.0.0.1:${this.basePort}`
  }

  /** `url('n1', '/api/products')`, also while the node is down. */
  url(name: string, path = ''): string {
    return `http://127.0.0.1:${this.basePort + Number(name.slice(1))}${path}`
  }

  /** For a `WebClient`. */
  address(name: string): WebAddress {
    return { name, host: '127.0.0.1', port: Number(new URL(this.url(name)).port) }
  }

  adminToken(): string {
    return readFileSync(join(this.directory, 'admin-token'), 'utf8').trim()
  }

  adminHeaders(): { authorization: string } {
    return { authorization: `Bearer ${this.adminToken()}` }
  }

  #record(): ClusterRecord {
    const record = readRecord(this.directory)
    if (record === null) throw new Error(`no cluster in ${this.directory}`)
    return record
  }

  #place(name: string): NodePlace {
    const place = placesOf(this.directory, this.#record()).find((candidate) => candidate.name === name)
    if (place === undefined) throw new Error(`no node ${name} in ${this.directory}`)
    return place
  }

  /** Kills a node, as the launcher's `kill` does, without the cost of starting the launcher. */
  async crash(name: string): Promise<void> {
    await killNode(this.#place(name))
  }

  /** Stops a node with SIGSTOP, and resolves when all its threads have stopped. */
  async pause(name: string): Promise<void> {
    await pauseNode(this.#place(name))
  }

  /** Starts a node that is down, or continues a paused one. Does not wait until it is ready. */
  async launch(name: string): Promise<void> {
    const [record, place] = [this.#record(), this.#place(name)]
    if (livePid(place) === null) await checkPorts(this.directory, record, [place])
    await launch(this.directory, record, place, this.#env)
  }

  /** Launches a node and waits until it is ready. Throws the launcher's error, with the end of the log, if it is not. */
  async restart(name: string, timeoutMs = readyWaitMs): Promise<void> {
    await this.launch(name)
    await waitReady(timeoutMs, this.#place(name))
  }

  log(name: string): string {
    const path = join(this.directory, `${name}.log`)
    return existsSync(path) ? readFileSync(path, 'utf8') : ''
  }

  /** The ends of all logs, for a failed test's message. */
  logTails(): string {
    const record = join(this.directory, 'cluster.json')
    if (!existsSync(record)) return ''
    const { nodes } = JSON.parse(readFileSync(record, 'utf8')) as { nodes: number[] }
    const tail = (name: string): string =>
      this.log(name).trimEnd().split('\n').slice(-logTailLines).join('\n')
    return nodes.map((index) => `--- n${index}.log\n${tail(`n${index}`)}`).join('\n')
  }
}

/** Kills the nodes and removes the directory if this process ends before it says that it is done. */
function startReaper(directory: string): ChildProcessByStdio<Writable, null, null> {
  const program = fileURLToPath(new URL('reaper.ts', import.meta.url))
  // Detached, because Ctrl-C ends the whole group.
  const reaper = spawn(process.execPath, [program, directory], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  reaper.unref()
  return reaper
}

/** A cluster that is not started yet: an empty directory and free ports. `close` kills whatever runs there. */
export async function prepareCluster(options: Omit<ClusterOptions, 'nodes'>): Promise<{
  readonly cluster: TestCluster
  readonly close: (keep: boolean) => Promise<void>
}> {
  const base = await claimBasePort()
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'souk-test-')))
  const entry = options.entry === undefined ? {} : { SOUK_ENTRY: options.entry }
  const cluster = new TestCluster(directory, base.port, {
    ...process.env,
    ...withoutLimits,
    ...entry,
    ...options.env,
  })
  const reaper = startReaper(directory)
  const close = async (keep: boolean): Promise<void> => {
    const record = readRecord(directory)
    if (record !== null) await Promise.all(placesOf(directory, record).map(killNode))
    if (!keep) rmSync(directory, { recursive: true, force: true })
    await base.release()
    reaper.stdin.end('done')
  }
  return { cluster, close }
}

/** Starts a cluster, runs the test, and takes the cluster down. A failure carries the ends of all logs. */
export async function withCluster<T>(
  options: ClusterOptions,
  task: (cluster: TestCluster, info: ClusterInfo) => Promise<T>,
): Promise<T> {
  const { cluster, close } = await prepareCluster(options)
  let failed = true
  try {
    const eligible = options.eligible === undefined ? [] : ['--eligible', String(options.eligible)]
    const sample = options.sample === true ? [] : ['--no-sample']
    cluster.release = options.release ?? root
    const info = await cluster.verb('up', String(options.nodes), ...eligible, ...sample)
    const result = await task(cluster, info)
    failed = false
    return result
  } catch (error) {
    console.error(error, `cluster kept in ${cluster.directory}\n${cluster.logTails()}`)
    throw error
  } finally {
    await close(failed)
  }
}

/** Waits until the check gives something other than undefined, false or null. Says what was awaited if it doesn't. */
export async function until<T>(
  what: string,
  check: () => Promise<T | undefined | false | null> | T | undefined | false | null,
  timeoutMs = waitTimeoutMs,
): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs
  for (;;) {
    const value = await check()
    if (value !== undefined && value !== false && value !== null) return value
    if (performance.now() > deadlineMs) throw new Error(`waited ${timeoutMs} ms in vain until ${what}`)
    await sleep(waitIntervalMs)
  }
}
