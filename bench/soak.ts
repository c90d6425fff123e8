import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import Database from 'better-sqlite3'
import type { TestCluster } from '../test/fixtures/real-cluster.ts'
import { benchmark, metric, onCluster, getPids, residentMib } from './harness.ts'
import { kinds, visit, type Kind, type Sample } from './load.ts'
import { quantile, type Target, type Report } from './report.ts'

/** Think time that keeps the cluster below saturation, where queueing would mask trends. */
const pauseMs = 50
/** The part of the run in which caches fill and the log grows to its compaction threshold. */
const warmUpShare = 1 / 3
const databases = ['shop.db', 'log.db', 'local.db']
/** These databases grow with orders, products and shoppers. Everything else is bounded. */
const growing = ['shop.db', 'local.db']
/** Growth in percent below the normal variation between two garbage collections. */
const flat: Target = { below: 10 }
/** For heap samples, which depend on GC timing, and latencies, which depend on background load. */
const noisy: Target = { below: 25 }
/** For p99 latencies, which rest on a handful of samples per minute. */
const tail: Target = { below: 50 }
/** The ratio between the two halves of a run that random variation can explain. */
const halves: Target = { below: 1.15 }

type Latency = { readonly kind: Kind; readonly p50Ms: number; readonly p99Ms: number }
/** `sizes` has the MiB of memory and of each file, by name. */
type State = { readonly orders: number; readonly sizes: { readonly [what: string]: number } }
type Moment = {
  readonly hours: number
  readonly nodes: { readonly [node: string]: State }
  readonly latencies: readonly Latency[]
}
type Point = { readonly x: number; readonly y: number }

/** Fits a least-squares line. `growthPercent` is its rise from the first point to the last, relative to the mean. */
export function fitTrend(points: readonly Point[]): { slope: number; mean: number; growthPercent: number } {
  const count = points.length
  const meanX = points.reduce((sum, { x }) => sum + x, 0) / count
  const mean = points.reduce((sum, { y }) => sum + y, 0) / count
  const spread = points.reduce((sum, { x }) => sum + (x - meanX) ** 2, 0)
  if (count < 2 || spread === 0) return { slope: NaN, mean, growthPercent: NaN }
  const slope = points.reduce((sum, { x, y }) => sum + (x - meanX) * (y - mean), 0) / spread
  const xs = points.map(({ x }) => x)
  const rise = slope * (Math.max(...xs) - Math.min(...xs))
  return { slope, mean, growthPercent: rise === 0 ? 0 : (100 * rise) / mean }
}

/** Includes the pages in the WAL, because the file itself grows only at checkpoints. */
function databaseMib(path: string): number {
  const database = new Database(path, { readonly: true })
  const pages = Number(database.pragma('page_count', { simple: true }))
  const pageBytes = Number(database.pragma('page_size', { simple: true }))
  database.close()
  return (pages * pageBytes) / 2 ** 20
}

async function readState(cluster: TestCluster, node: string, pid: number): Promise<State> {
  const base = cluster.url(node)
  const files = databases.flatMap((file) => {
    const path = join(cluster.directory, node, file)
    return [
      [file, databaseMib(path)],
      [`${file}-wal`, statSync(`${path}-wal`).size / 2 ** 20],
    ]
  })
  const heapMib = (await metric(base, 'nodejs_heap_size_used_bytes')) / 2 ** 20
  return {
    orders: await metric(base, 'souk_orders_placed_total'),
    sizes: { 'resident memory': residentMib(pid), 'heap in use': heapMib, ...Object.fromEntries(files) },
  }
}

function computeLatencies(samples: readonly Sample[]): Latency[] {
  return [...Map.groupBy(samples, ({ kind }) => kind)].map(([kind, of]) => {
    const tookMs = of.map((sample) => sample.tookMs)
    return { kind, p50Ms: quantile(tookMs, 0.5), p99Ms: quantile(tookMs, 0.99) }
  })
}

function addSizes(report: Report, moments: readonly Moment[], nodes: readonly string[], what: string): void {
  const toPoints = (node: string): Point[] =>
    moments.map((moment) => ({ x: moment.hours, y: moment.nodes[node]?.sizes[what] ?? NaN }))
  const trends = nodes.map((node) => fitTrend(toPoints(node)))
  const means = trends.map(({ mean }) => mean)
  const slopes = trends.map(({ slope }) => slope)
  const most = Math.max(...trends.map(({ growthPercent }) => growthPercent))
  const target = what === 'heap in use' ? noisy : flat
  report.add(`${what}, mean`, 'MiB', means)
  report.add(`${what}: growth`, 'MiB an hour', slopes)
  report.add(`${what}: growth in this time, at the most`, '%', [most], { target })
}

/** Reports disk usage per order, which must not grow during the run. */
function addBytesPerOrder(
  report: Report,
  moments: readonly Moment[],
  nodes: readonly string[],
  file: string,
) {
  const bytesIn = (part: readonly Moment[], node: string): number => {
    const states = part.flatMap((moment) => moment.nodes[node] ?? [])
    return fitTrend(states.map(({ orders, sizes }) => ({ x: orders, y: (sizes[file] ?? NaN) * 2 ** 20 })))
      .slope
  }
  const middle = Math.floor(moments.length / 2)
  const [first, second] = [moments.slice(0, middle + 1), moments.slice(middle)]
  const ratios = nodes.map((node) => bytesIn(second, node) / bytesIn(first, node))
  const bytes = nodes.map((node) => bytesIn(moments, node))
  report.add(`${file}: growth with each order`, 'bytes', bytes)
  const what = `${file}: growth with each order, second half against the first`
  report.add(what, 'times', [Math.max(...ratios)], { target: halves })
}

function addLatencies(report: Report, moments: readonly Moment[], kind: Kind): void {
  const seen = moments.flatMap(({ hours, latencies }) =>
    latencies.filter((latency) => latency.kind === kind).map((latency) => ({ hours, ...latency })),
  )
  const growth = (of: 'p50Ms' | 'p99Ms'): number[] => [
    fitTrend(seen.map((latency) => ({ x: latency.hours, y: latency[of] }))).growthPercent,
  ]
  const p99Ms = seen.map((latency) => latency.p99Ms)
  const p50Ms = seen.map((latency) => latency.p50Ms)
  report.add(`${kind}, each minute's median`, 'ms', p50Ms, { p99Ms })
  report.add(`${kind}, median: growth in this time`, '%', growth('p50Ms'), { target: noisy })
  report.add(`${kind}, p99: growth in this time`, '%', growth('p99Ms'), { target: tail })
}

/** Samples the cluster periodically until the time is up, and writes the series to `bench/results/soak.jsonl`. */
async function watchNodes(
  cluster: TestCluster,
  { minutes, every }: { minutes: number; every: number },
  samples: Sample[],
): Promise<Moment[]> {
  const pids = await getPids(cluster)
  const moments: Moment[] = []
  const startedMs = performance.now()
  for (let dueS = every; dueS <= minutes * 60; dueS += every) {
    await sleep(Math.max(0, startedMs + dueS * 1_000 - performance.now()))
    const states = [...pids].map(async ([node, pid]) => [node, await readState(cluster, node, pid)] as const)
    const nodes = Object.fromEntries(await Promise.all(states))
    const hours = (performance.now() - startedMs) / 3_600_000
    moments.push({ hours, nodes, latencies: computeLatencies(samples.splice(0)) })
  }
  const directory = fileURLToPath(new URL('results', import.meta.url))
  mkdirSync(directory, { recursive: true })
  const lines = moments.map((moment) => `${JSON.stringify(moment)}\n`)
  writeFileSync(join(directory, 'soak.jsonl'), lines.join(''))
  return moments
}

export const soak = benchmark({
  title: 'Soak test: unbounded growth under steady load',
  options: { minutes: 30, every: 60, nodes: 3, shoppers: 12 },
  quick: { minutes: 0.5, every: 5 },
  minutesMax: 60,
  async run(report, { minutes, every, nodes, shoppers }) {
    await onCluster({ nodes, sample: true }, async (cluster, names) => {
      const samples: Sample[] = []
      const outcomes: { [outcome: string]: number } = {}
      const options = { nodes: names, minutes, shoppers, pauseMs }
      const [moments] = await Promise.all([
        watchNodes(cluster, { minutes, every }, samples),
        visit(cluster, options, (sample) => {
          samples.push(sample)
          const outcome = `${sample.kind}: ${sample.outcome}`
          outcomes[outcome] = (outcomes[outcome] ?? 0) + 1
        }),
      ])
      const rest = moments.slice(Math.floor(moments.length * warmUpShare))
      const sizes = Object.keys(rest[0]?.nodes['n1']?.sizes ?? {})
      for (const what of sizes.filter((name) => !growing.includes(name))) addSizes(report, rest, names, what)
      for (const file of growing) addBytesPerOrder(report, rest, names, file)
      for (const kind of kinds) addLatencies(report, rest, kind)
      report.note('Runs are the nodes, or the minutes of a latency, after the first third of the time.')
      const counts = Object.entries(outcomes).map(([outcome, count]) => `${outcome} ${count}`)
      report.note(`Answers: ${counts.join(', ')}.`)
    })
  },
})
