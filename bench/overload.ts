import { setTimeout as sleep } from 'node:timers/promises'
import type { TestCluster } from '../test/fixtures/real-cluster.ts'
import {
  addition,
  createGuests,
  sendRequest,
  benchmark,
  getJson,
  getHeader,
  load,
  onCluster,
  openConnections,
  putLamp,
  repeat,
  watch,
  type Guest,
} from './harness.ts'
import { median, quantile, type Report } from './report.ts'

/** The fraction of its peak goodput that an overloaded node must sustain. */
const goodputShareMin = 0.8
/** The fraction of the intended load that the clients must manage to offer. */
const offeredShareMin = 0.9
/** A stall of the machine may cause a few rejections. */
const refusedShareMax = 0.01
/** The connection pool of the open-loop clients. Time spent waiting for a connection counts as latency. */
const openLoopConnections = 1_000
const watchEveryMs = 50
/** Searches filter by a unique price above this value, so they match everything and are never cached. */
const priceFar = 10_000_000

/** Each kind is reported separately, because a cached page costs little more than a rejection. */
const kinds = ['page', 'search', 'addition'] as const
type Kind = (typeof kinds)[number]
type Sample = {
  readonly kind: Kind
  readonly response: 'done' | 'refused' | 'other'
  readonly tookMs: number
}
type Round = { readonly samples: readonly Sample[]; readonly seconds: number }

/** The workload for one node: 3/8 cached pages, 3/8 unique searches and 2/8 cart additions. */
class Shoppers {
  readonly #base: string
  readonly #guests: readonly Guest[]
  readonly #handles: readonly string[]
  #number = 0
  #samples: Sample[] = []

  constructor(base: string, guests: readonly Guest[], handles: readonly string[]) {
    this.#base = base
    this.#guests = guests
    this.#handles = handles
  }

  async #send(dueMs: number): Promise<void> {
    const number = (this.#number += 1)
    const kind: Kind = number % 4 === 0 ? 'addition' : number % 8 < 4 ? 'page' : 'search'
    const guest = this.#guests[number % this.#guests.length] as Guest
    const request = {
      page: () => sendRequest(this.#base, `/api/products/${this.#handles[number % this.#handles.length]}`),
      search: () =>
        sendRequest(
          this.#base,
          `/api/products?limit=24&q=${'aeiot'[number % 5]}&maxPrice=${priceFar + number}`,
        ),
      addition: () => sendRequest(this.#base, '/api/cart/items', addition(guest, number)),
    }[kind]()
    const response = await request.then(
      (given) => {
        if (given.status === 200) return 'done'
        return given.status === 503 && getHeader(given, 'retry-after') !== undefined ? 'refused' : 'other'
      },
      () => 'other' as const,
    )
    this.#samples.push({ kind, response, tookMs: performance.now() - dueMs })
  }

  /** Closed loop: each connection sends its next request when the last one completes. */
  async runClosedLoop(connections: number, seconds: number): Promise<Round> {
    this.#samples = []
    const done = await load(connections, { seconds }, () => this.#send(performance.now()))
    return { samples: this.#samples, seconds: done.seconds }
  }

  /** Open loop: sends `perSecond` requests per second regardless of responses. */
  async runOpenLoop(perSecond: number, seconds: number): Promise<Round> {
    await openConnections(this.#base, openLoopConnections)
    this.#samples = []
    const startedMs = performance.now()
    let due = 0
    const done = await load(openLoopConnections, { seconds }, async () => {
      const dueMs = startedMs + (due++ * 1_000) / perSecond
      const waitMs = dueMs - performance.now()
      if (waitMs > 0) await sleep(waitMs)
      await this.#send(dueMs)
    })
    return { samples: this.#samples, seconds: done.seconds }
  }
}

const selectSamples = ({ samples }: Round, response: Sample['response'], kind?: Kind): readonly Sample[] =>
  samples.filter((sample) => sample.response === response && (kind === undefined || sample.kind === kind))

/** Summarizes the matching samples as throughput and p99 latency. */
function computeLoad(
  round: Round,
  response: Sample['response'],
  kind?: Kind,
): { perSecond: number; p99Ms: number } {
  const samples = selectSamples(round, response, kind)
  const tookMs = samples.map((sample) => sample.tookMs)
  return { perSecond: samples.length / round.seconds, p99Ms: quantile(tookMs, 0.99) }
}

const computePeak = (rounds: readonly Round[], kind?: Kind): number =>
  median(rounds.map((round) => computeLoad(round, 'done', kind).perSecond))

/** Reports goodput in total and per kind, so that serving only cheap requests cannot pass. `best` sets the targets. */
function addWork(report: Report, what: string, rounds: readonly Round[], best?: readonly Round[]): void {
  const target = (kind?: Kind) =>
    best === undefined ? undefined : { least: goodputShareMin * computePeak(best, kind) }
  const work = rounds.map((round) => computeLoad(round, 'done'))
  report.addLoads(what, work, { target: target() })
  for (const kind of kinds) {
    const runs = rounds.map((round) => computeLoad(round, 'done', kind).perSecond)
    report.add(`of it: ${kind}`, 'a second', runs, { target: target(kind) })
  }
}

/** Finds the node's capacity: the concurrency with the highest goodput and almost no rejections. */
async function bestConnections(
  report: Report,
  shoppers: Shoppers,
  { connections: steps, seconds }: { connections: readonly number[]; seconds: number },
): Promise<number> {
  // The first run warms up.
  await shoppers.runClosedLoop(steps[0] as number, seconds)
  const tried = await repeat(steps.length, async (step) => {
    const connections = steps[step] as number
    const round = await shoppers.runClosedLoop(connections, seconds)
    const refusedShare = selectSamples(round, 'refused').length / round.samples.length
    const { perSecond } = computeLoad(round, 'done')
    const refused = `${(100 * refusedShare).toFixed(1)} % refused`
    report.note(`${connections} connections: ${Math.round(perSecond)} a second, ${refused}.`)
    return { connections, perSecond, refusedShare }
  })
  const able = tried.filter(({ refusedShare }) => refusedShare <= refusedShareMax)
  const best = able.toSorted((one, other) => other.perSecond - one.perSecond)[0]
  if (best === undefined) throw new Error(`the node refuses at ${steps.join(', ')} connections: try fewer`)
  return best.connections
}

/** Polls the health and status endpoints on new connections, as monitoring does. They must respond under any load. */
function startMonitoring(cluster: TestCluster): () => Promise<number[]> {
  return watch(watchEveryMs, async (number) => {
    const url = cluster.url('n1', number % 2 === 0 ? '/healthz' : '/api/cluster')
    const response = await fetch(url, { headers: { connection: 'close' } })
    await response.arrayBuffer()
    if (response.status !== 200) throw new Error(`${url} returned ${response.status}`)
  })
}

function addOverload(report: Report, times: number, loaded: readonly Round[], best: readonly Round[]): void {
  const offered = loaded.map(({ samples, seconds }) => samples.length / seconds)
  const least = offeredShareMin * times * computePeak(best)
  report.add(`offered load, at ${times} times that`, 'a second', offered, { target: { least } })
  addWork(report, 'goodput under overload', loaded, best)
  // A slower response is useless, because the shopper has left.
  const waitsMs = loaded.map((round) => computeLoad(round, 'done').p99Ms)
  report.add('latency of successful requests, 99th percentile', 'ms', waitsMs, { target: { below: 1_000 } })
  const refused = loaded.map((round) => computeLoad(round, 'refused'))
  report.addLoads('refused: 503 with Retry-After', refused)
  const others = loaded.map((round) => selectSamples(round, 'other').length)
  report.add('other responses and timeouts', '', others, { target: { below: 1 } })
}

/** Measures load shedding on one node. The clients use the other core. */
export const overload = benchmark({
  title: 'One node at several times its capacity',
  options: { times: 5, seconds: 10, runs: 5, connections: [8, 16, 32, 64, 128, 256], shoppers: 2_000 },
  quick: { seconds: 1, runs: 1, connections: [32, 128], shoppers: 100 },
  minutesMax: 20,
  async run(report, { times, seconds, runs, connections: steps, shoppers: count }) {
    await onCluster({ nodes: 1, sample: true }, async (cluster) => {
      const url = cluster.url('n1')
      const { items } = await getJson<{ items: { handle: string }[] }>(`${url}/api/products?limit=200`)
      const handles = items.map(({ handle }) => handle)
      await putLamp(cluster)
      const shoppers = new Shoppers(url, await createGuests(cluster, ['n1'], count), handles)
      const connections = await bestConnections(report, shoppers, { connections: steps, seconds })
      const best: Round[] = []
      const rounds = await repeat(runs, async () => {
        best.push(await shoppers.runClosedLoop(connections, seconds))
        const stop = startMonitoring(cluster)
        const loaded = await shoppers.runOpenLoop(times * computePeak(best), seconds)
        return { loaded, healthMs: await stop() }
      })
      addWork(report, `peak goodput, at ${connections} connections`, best)
      const loaded = rounds.map((round) => round.loaded)
      addOverload(report, times, loaded, best)
      const longestMs = rounds.map(({ healthMs }) => Math.max(...healthMs))
      const p99Ms = rounds.map(({ healthMs }) => quantile(healthMs, 0.99))
      const what = 'health and status checks meanwhile, longest wait'
      report.add(what, 'ms', longestMs, { p99Ms, target: { below: 1_000 } })
    })
  },
})
