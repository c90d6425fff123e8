import { setTimeout as sleep } from 'node:timers/promises'
import { until, type TestCluster } from '../test/fixtures/real-cluster.ts'
import { changeProduct, warmUpChanges } from './catalog/broadcast.ts'
import {
  benchmark,
  expect,
  getJson,
  load,
  metric,
  onCluster,
  getPids,
  cpuTimeMs,
  repeat,
  residentMib,
} from './harness.ts'
import { median, quantile, type Report } from './report.ts'

const connections = 50
const settledWithinMs = 120_000

type Round = {
  readonly startS: number
  readonly processorPercent: number
  readonly residentMib: number
  readonly idleGossip: number
  readonly changesMs: readonly number[]
  readonly gossipPerChange: number
  readonly reads: { readonly perSecond: number; readonly p99Ms: number }
}

async function isSettled(url: string): Promise<boolean> {
  const ready = await fetch(`${url}/readyz`)
  await ready.arrayBuffer()
  return ready.ok && (await getJson<{ settled: boolean }>(`${url}/api/cluster`)).settled
}

/** Measures the kilobytes of gossip that all nodes send during `task`, including forwarded messages. */
async function gossipDuring<T>(urls: readonly string[], task: () => Promise<T>) {
  const sent = async (): Promise<number> => {
    const bytes = urls.map((url) => metric(url, 'souk_gossip_sent_bytes_total'))
    return (await Promise.all(bytes)).reduce((sum, one) => sum + one, 0) / 1_000
  }
  const [before, startedMs] = [await sent(), performance.now()]
  const result = await task()
  const seconds = (performance.now() - startedMs) / 1_000
  return { result, seconds, kilobytes: (await sent()) - before }
}

/** Returns a mix of product and category URLs. */
async function collectPaths(url: string): Promise<string[]> {
  const products = await getJson<{ items: { handle: string }[] }>(`${url}/api/products?limit=200`)
  const categories = await getJson<{ items: { name: string }[] }>(`${url}/api/categories`)
  return products.items.flatMap(({ handle }, place) => {
    const category = encodeURIComponent(categories.items[place % categories.items.length]?.name ?? '')
    return [`/api/products/${handle}`, `/api/products?limit=24&category=${category}`]
  })
}

/** `calm` is the number of seconds that nodes get to collect their startup garbage before the measurement. */
type Times = { readonly calm: number; readonly seconds: number; readonly changes: number }

async function measure(cluster: TestCluster, urls: readonly string[], { seconds, changes }: Times) {
  const pids = await getPids(cluster)
  const idle = await gossipDuring(urls, async () => {
    const beforeMs = cpuTimeMs(pids)
    await sleep(seconds * 1_000)
    return cpuTimeMs(pids) - beforeMs
  })
  const resident = [...pids.values()].map(residentMib).reduce((sum, one) => sum + one, 0)
  await changeProduct(cluster, warmUpChanges)
  const changing = await gossipDuring(urls, () => changeProduct(cluster, changes))
  const idleGossip = idle.kilobytes / idle.seconds
  const paths = await collectPaths(urls[0] as string)
  let number = 0
  const read = async (worker: number): Promise<void> => {
    const url = urls[worker % urls.length] as string
    await expect(200, url, paths[number++ % paths.length] as string)
  }
  await load(connections, { seconds: seconds / 5 }, read)
  return {
    processorPercent: idle.result / 10 / idle.seconds / urls.length,
    residentMib: resident / urls.length,
    idleGossip,
    changesMs: changing.result,
    gossipPerChange: (changing.kilobytes - idleGossip * changing.seconds) / changes,
    reads: await load(connections, { seconds }, read),
  }
}

async function round(nodes: number, times: Times): Promise<Round> {
  const startedMs = performance.now()
  return await onCluster({ nodes, sample: true }, async (cluster, names) => {
    const urls = names.map((name) => cluster.url(name))
    const areSettled = async (): Promise<boolean> =>
      (await Promise.all(urls.map(isSettled))).every((settled) => settled)
    await until('all nodes are settled', areSettled, settledWithinMs)
    const startS = (performance.now() - startedMs) / 1_000
    await sleep(times.calm * 1_000)
    return { startS, ...(await measure(cluster, urls, times)) }
  })
}

function add(report: Report, nodes: number, rounds: readonly Round[]): void {
  const of = nodes === 1 ? '1 node' : `${nodes} nodes`
  const all = <T>(pick: (one: Round) => T): T[] => rounds.map(pick)
  report.add(
    `${of}: from nothing to ready and settled`,
    's',
    all(({ startS }) => startS),
    { target: { below: 30 } },
  )
  report.add(
    `${of}: processor of an idle node`,
    '% of a core',
    all((one) => one.processorPercent),
  )
  report.add(
    `${of}: resident memory of an idle node`,
    'MiB',
    all((one) => one.residentMib),
  )
  report.add(
    `${of}: gossip of an idle node`,
    'kB a second',
    all(({ idleGossip }) => idleGossip / nodes),
  )
  if (nodes > 1) {
    const p99Ms = all(({ changesMs }) => quantile(changesMs, 0.99))
    const halfMs = all(({ changesMs }) => median(changesMs))
    report.add(`${of}: a change, acknowledged, until all show it`, 'ms', halfMs, { p99Ms })
    report.add(
      `${of}: gossip for a change`,
      'kB',
      all((one) => one.gossipPerChange),
    )
  }
  report.addLoads(
    `${of}: reads in total`,
    all(({ reads }) => reads),
  )
}

/** Measures the cost of larger clusters. All nodes share this machine, so its CPU soon limits the read throughput. */
export const scaling = benchmark({
  title: 'More nodes: what they bring and cost',
  options: { nodes: [3, 10, 25], runs: 3, calm: 40, seconds: 10, changes: 100 },
  quick: { nodes: [1, 3], runs: 1, calm: 0, seconds: 3, changes: 10 },
  minutesMax: 45,
  async run(report, { nodes: sizes, runs, ...times }) {
    for (const nodes of sizes) add(report, nodes, await repeat(runs, () => round(nodes, times)))
    report.note(
      `Gossip is what is sent, repetitions included. That of a change is of all nodes, beyond what they send at rest.`,
    )
  },
})
