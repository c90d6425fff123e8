/** Shared by all benchmarks: their definition, load generation, clusters, and the CPU time and memory of nodes. */

import { fork, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { mapBounded } from '../cli/wait.ts'
import type { Sku } from '../node/util/ids.ts'
import { withCluster, type ClusterOptions, type TestCluster } from '../test/fixtures/real-cluster.ts'
import { seedCatalog } from '../test/processes/large-catalog.ts'
import { quantile, type Report } from './report.ts'

export type Options = { readonly [name: string]: number | string | readonly number[] }

export type Benchmark<O extends Options = Options> = {
  readonly title: string
  /** The options and their defaults. */
  readonly options: O
  /** Options for a smoke run of a few seconds, whose figures are meaningless. */
  readonly quick: Partial<NoInfer<O>>
  /** The timeout: several times the duration on an idle machine with two cores. */
  readonly minutesMax: number
  run(report: Report, options: NoInfer<O>): Promise<void>
}

export function benchmark<O extends Options>(described: Benchmark<O>): Benchmark {
  return described
}

/** Runs `task` `times` times in sequence and collects the results. */
export async function repeat<T>(times: number, task: (number: number) => Promise<T>): Promise<T[]> {
  const results: T[] = []
  for (let number = 0; number < times; number += 1) results.push(await task(number))
  return results
}

export type Load = {
  readonly tookMs: readonly number[]
  readonly seconds: number
  readonly perSecond: number
  readonly p99Ms: number
  /** This process's CPU time per operation, in microseconds. */
  readonly costUs: number
}

/** Generates closed-loop load: each worker runs one task at a time until the time is up or the work is done. */
export async function load(
  workers: number,
  until: { readonly seconds: number } | { readonly count: number },
  task: (worker: number) => Promise<unknown>,
): Promise<Load> {
  const tookMs: number[] = []
  const startedMs = performance.now()
  const beforeCpu = process.cpuUsage()
  const endsAtMs = 'seconds' in until ? startedMs + until.seconds * 1_000 : Infinity
  let left = 'count' in until ? until.count : Infinity
  const work = async (worker: number): Promise<void> => {
    for (let nowMs = startedMs; left > 0 && nowMs < endsAtMs;) {
      left -= 1
      await task(worker)
      const endedMs = performance.now()
      tookMs.push(endedMs - nowMs)
      nowMs = endedMs
    }
  }
  await Promise.all(Array.from({ length: workers }, (_, worker) => work(worker)))
  const seconds = (performance.now() - startedMs) / 1_000
  const { user, system } = process.cpuUsage(beforeCpu)
  return {
    tookMs,
    seconds,
    perSecond: tookMs.length / seconds,
    p99Ms: quantile(tookMs, 0.99),
    costUs: (user + system) / tookMs.length,
  }
}

/** Repeats `task` in the background. The returned function stops it and resolves to each duration in milliseconds. */
export function watch(everyMs: number, task: (number: number) => Promise<unknown>): () => Promise<number[]> {
  const tookMs: number[] = []
  let isOver = false
  const run = (async () => {
    for (let number = 0; !isOver; number += 1) {
      const startedMs = performance.now()
      await task(number)
      tookMs.push(performance.now() - startedMs)
      await sleep(everyMs)
    }
  })()
  return async () => {
    isOver = true
    await run
    return tookMs
  }
}

/** A response that takes longer fails the benchmark. */
const responseTimeoutMs = 30_000
const headEnd = '\r\n\r\n'

export type HttpResponse = { readonly status: number; readonly head: string; readonly body: string }
type HttpRequest = {
  readonly method?: string
  readonly headers?: { readonly [name: string]: string }
  readonly json?: unknown
}

export function getHeader({ head }: HttpResponse, name: string): string | undefined {
  return new RegExp(`\r\n${name}: ([^\r]+)`, 'i').exec(head)?.[1]
}

/** A minimal keep-alive HTTP client. Node's own client would use as much CPU time as the baseline server. */
class Connection {
  readonly #socket: Socket
  readonly #host: string
  #received = ''
  #settle: { resolve: (response: HttpResponse) => void; reject: (error: Error) => void } | null = null

  private constructor(socket: Socket, host: string) {
    this.#socket = socket
    this.#host = host
    socket.setNoDelay(true)
    // Content-Length counts bytes, so decode one character per byte.
    socket.setEncoding('latin1')
    socket.on('data', (text: string) => this.#take(text))
    socket.setTimeout(responseTimeoutMs, () => socket.destroy(new Error('no answer')))
    socket.on('error', (error) => this.#settle?.reject(error))
    socket.on('close', () => this.#settle?.reject(new Error('the server closed the connection')))
  }

  static async open(base: string): Promise<Connection> {
    const { host, hostname, port } = new URL(base)
    const socket = connect(Number(port), hostname)
    await once(socket, 'connect')
    return new Connection(socket, host)
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed
  }

  send(path: string, { method = 'GET', headers = {}, json }: HttpRequest): Promise<HttpResponse> {
    const body = json === undefined ? '' : JSON.stringify(json)
    const length = Buffer.byteLength(body)
    const content =
      json === undefined ? {} : { 'content-type': 'application/json', 'content-length': `${length}` }
    const lines = Object.entries({ host: this.#host, ...headers, ...content }).map(
      ([name, value]) => `\r\n${name}: ${value}`,
    )
    this.#socket.write(`${method} ${path} HTTP/1.1${lines.join('')}${headEnd}${body}`)
    return new Promise((resolve, reject) => {
      this.#settle = { resolve, reject }
    })
  }

  #take(text: string): void {
    this.#received += text
    const end = this.#received.indexOf(headEnd)
    if (end < 0) return
    const head = this.#received.slice(0, end)
    const length = Number(/\r\ncontent-length: (\d+)/i.exec(head)?.[1])
    const settle = this.#settle
    if (Number.isNaN(length)) settle?.reject(new Error('a response without a Content-Length'))
    const from = end + headEnd.length
    if (this.#received.length < from + length) return
    const body = this.#received.slice(from)
    this.#received = ''
    this.#settle = null
    settle?.resolve({ status: Number(head.slice('HTTP/1.1 '.length, 'HTTP/1.1 200'.length)), head, body })
  }
}

const idle = new Map<string, Connection[]>()

function idleAt(base: string): Connection[] {
  const connections = idle.get(base) ?? []
  idle.set(base, connections)
  return connections
}

/** Opens connections in advance, because a busy Node.js server accepts only one per event loop iteration. */
export async function openConnections(base: string, count: number): Promise<void> {
  // Stay below the kernel's listen backlog.
  const opened = await mapBounded(Array(count).fill(base), 100, () => Connection.open(base))
  idleAt(base).push(...opened)
}

/** Sends a request on an idle pooled connection. Throws if there is no response. */
export async function sendRequest(
  base: string,
  path: string,
  request: HttpRequest = {},
): Promise<HttpResponse> {
  const free = idleAt(base)
  let connection = free.pop()
  while (connection?.isOpen === false) connection = free.pop()
  connection ??= await Connection.open(base)
  const response = await connection.send(path, request)
  free.push(connection)
  return response
}

/** Sends a request, and throws unless the response has `status`. */
export async function expect(
  status: number,
  base: string,
  path: string,
  request: HttpRequest = {},
): Promise<HttpResponse> {
  const response = await sendRequest(base, path, request)
  if (response.status !== status) throw new Error(`${base}${path}: ${response.status} ${response.body}`)
  return response
}

/** Fetches JSON outside the connection pool, for occasional reads. */
export async function getJson<T>(url: string): Promise<T> {
  const response = await fetch(url, { signal: AbortSignal.timeout(responseTimeoutMs) })
  return (await response.json()) as T
}

/** Forks a script in `processes/` that exits with this process. Resolves with its first IPC message. */
export async function start<T>(file: string, argument: string): Promise<{ child: ChildProcess; message: T }> {
  const path = fileURLToPath(new URL(`processes/${file}`, import.meta.url))
  const child = fork(path, [argument], { env: { ...process.env, ...profiling() } })
  child.on('exit', (code) => {
    if (code !== null && code > 0) throw new Error(`${file} ended with ${code}`)
  })
  const [message] = (await once(child, 'message')) as [T]
  return { child, message }
}

/** Starts a baseline server, which reports its port. */
export async function startServer(
  file: string,
  database: string,
): Promise<{ base: string; stop: () => void }> {
  const { child, message } = await start<number>(file, database)
  return { base: `http://127.0.0.1:${message}`, stop: () => child.kill() }
}

/** Returns the value of an unlabeled metric. Throws if the node does not export it. */
export async function metric(base: string, name: string): Promise<number> {
  const { body } = await expect(200, base, '/metrics')
  const value = new RegExp(`^${name} (.+)$`, 'm').exec(body)?.[1]
  if (value === undefined) throw new Error(`${base} has no metric ${name}`)
  return Number(value)
}

/** The environment variable that names the directory for the nodes' CPU profiles (`--profile DIR`). */
export const profileVariable = 'SOUK_BENCH_PROFILE'

function profiling(): { readonly NODE_OPTIONS?: string } {
  const directory = process.env[profileVariable]
  return directory === undefined ? {} : { NODE_OPTIONS: `--cpu-prof --cpu-prof-dir=${directory}` }
}

/** Starts a cluster, runs the task, and shuts the cluster down. */
export async function onCluster<T>(
  options: ClusterOptions,
  task: (cluster: TestCluster, names: readonly string[]) => Promise<T>,
): Promise<T> {
  const env = { ...profiling(), ...options.env }
  return await withCluster({ ...options, env }, async (cluster, { nodes }) => {
    const result = await task(
      cluster,
      nodes.map(({ node }) => node),
    )
    // Profiles are written only on a graceful stop.
    if (process.env[profileVariable] !== undefined) await cluster.command('down')
    return result
  })
}

/** Loads a large catalog into a single-node cluster. */
export async function fillCatalog(cluster: TestCluster, products: number): Promise<void> {
  await cluster.command('stop', 'n1')
  seedCatalog(join(cluster.directory, 'n1'), products)
  await cluster.command('start', 'n1')
}

/** The variants of the single product that the cart benchmarks use. */
export const skus = Array.from({ length: 20 }, (_, number) => `SKU-${number}` as Sku)

/** Puts the lamp into the catalog, and returns the new version. */
export async function putLamp(
  cluster: TestCluster,
  { at = 'n1', sizes = skus.length, amount = 1_000 } = {},
): Promise<string> {
  const variants = skus.slice(0, sizes).map((sku) => ({
    sku,
    options: { Size: sku },
    price: { amount, currency: 'USD' },
  }))
  const options = [{ name: 'Size', values: skus.slice(0, sizes) }]
  const response = await expect(200, cluster.url(at), '/api/admin/products/lamp', {
    method: 'PUT',
    headers: cluster.adminHeaders(),
    json: { title: 'Lamp', options, variants },
  })
  return getHeader(response, 'souk-catalog-version') ?? ''
}

export type Guest = { readonly authorization: string; home: string }

/** Creates guests on the nodes in round-robin order. */
export async function createGuests(
  cluster: TestCluster,
  nodes: readonly string[],
  count: number,
): Promise<Guest[]> {
  const places = Array.from({ length: count }, (_, place) => nodes[place % nodes.length] as string)
  return await mapBounded(places, 16, async (node) => {
    const { body } = await expect(201, cluster.url(node), '/api/guests', { method: 'POST' })
    const { token, home } = JSON.parse(body) as { token: string; home: { url: string } }
    return { authorization: `Bearer ${token}`, home: home.url }
  })
}

/** Builds a request that adds a lamp, with an idempotency key as the storefront sends. */
export function addition({ authorization }: Guest, number: number): HttpRequest {
  return {
    method: 'POST',
    headers: { authorization, 'idempotency-key': `bench-${number}` },
    json: { sku: skus[number % skus.length], quantity: 1 },
  }
}

export async function addLamp(guest: Guest, number: number, at = guest.home): Promise<void> {
  const response = await expect(200, at, '/api/cart/items', addition(guest, number))
  // Rebalancing may have moved the guest to another home server.
  guest.home = getHeader(response, 'souk-home')?.split(' ')[1] ?? guest.home
}

/** Returns the process ids of the running nodes by name. */
export async function getPids(cluster: TestCluster): Promise<Map<string, number>> {
  const { nodes } = await cluster.status()
  return new Map(nodes.flatMap(({ node, pid }) => (pid === null ? [] : [[node, pid] as const])))
}

/** Returns the processes' total CPU time (proc(5), fields 14 and 15, in 10 ms ticks), or 0 outside Linux. */
export function cpuTimeMs(pids: ReadonlyMap<string, number>): number {
  if (process.platform !== 'linux') return 0
  const ticks = [...pids.values()].map((pid) => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
    return Number(fields[11]) + Number(fields[12])
  })
  return 10 * ticks.reduce((sum, one) => sum + one, 0)
}

/** Returns the resident memory in MiB, or NaN outside Linux. */
export function residentMib(pid: number): number {
  if (process.platform !== 'linux') return Number.NaN
  return Number(/^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024
}
