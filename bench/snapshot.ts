import { setTimeout as sleep } from 'node:timers/promises'
import { until, type TestCluster } from '../test/fixtures/real-cluster.ts'
import { benchmark, fillCatalog, getJson, onCluster, repeat, watch } from './harness.ts'
import type { Report } from './report.ts'

/** The pause between rounds, for connections, caches and voters to settle. */
const restMs = 2_000
/** The interval of list requests to the other nodes during the transfer. */
const readEveryMs = 50

type View = {
  term: number
  catalog: { version: number; digest: string }
  members: { voter: boolean; node: string }[]
}
type Round = { readyS: number; longestListMs: number; elections: number }

/** Starts the nodes, and measures the time until they serve the catalog and the impact on the other nodes. */
async function round(
  cluster: TestCluster,
  started: readonly string[],
  others: readonly string[],
  start: () => Promise<unknown>,
): Promise<Round> {
  const viewAt = (node: string): Promise<View> => getJson<View>(cluster.url(node, '/api/cluster'))
  const hasCatalog = async (node: string): Promise<boolean> => {
    const ready = await fetch(cluster.url(node, '/readyz')).catch(() => null)
    await ready?.arrayBuffer()
    return ready?.status === 200 && (await viewAt(node)).catalog.digest === before.catalog.digest
  }
  await sleep(restMs)
  const before = await viewAt('n1')
  const shoppers = others.map((node) =>
    watch(readEveryMs, async (number) => {
      const url = cluster.url(node, `/api/products?limit=24&category=Category%20${number % 50}`)
      await (await fetch(url)).arrayBuffer()
    }),
  )
  const startedMs = performance.now()
  const starting = start()
  for (const node of started) await until(`${node} has the catalog`, () => hasCatalog(node), 600_000)
  const readyS = (performance.now() - startedMs) / 1_000
  await starting
  await until(
    'three voters',
    async () => (await viewAt('n1')).members.filter(({ voter }) => voter).length === 3,
  )
  await sleep(restMs)
  const listsMs = await Promise.all(shoppers.map((stop) => stop()))
  return {
    readyS,
    longestListMs: Math.max(...listsMs.flat()),
    elections: (await viewAt('n1')).term - before.term,
  }
}

function add(report: Report, what: string, rounds: readonly Round[]): void {
  const of = (name: keyof Round): number[] => rounds.map((one) => one[name])
  report.add(`${what}: ready after`, 's', of('readyS'))
  report.add(`${what}: longest wait for a list elsewhere`, 'ms', of('longestListMs'))
  report.add(`${what}: elections`, '', of('elections'), { target: { below: 1 } })
}

export const snapshot = benchmark({
  title: 'A large catalog for a new or a wiped node',
  options: { products: 100_000, runs: 5 },
  quick: { products: 1_000, runs: 1 },
  minutesMax: 20,
  async run(report, { products, runs }) {
    await onCluster({ nodes: 1 }, async (cluster) => {
      await fillCatalog(cluster, products)
      const two = await round(cluster, ['n2', 'n3'], ['n1'], () => cluster.command('up', '3'))
      add(report, 'two new nodes at once', [two])
      const fourth = await round(cluster, ['n4'], ['n1', 'n2', 'n3'], () => cluster.command('add'))
      add(report, 'a fourth node', [fourth])
      await cluster.command('remove', 'n4')
      const wiped = await repeat(runs, async () => {
        const { primary } = await cluster.status()
        const [node, other] = primary === 'n3' ? ['n2', 'n3'] : ['n3', 'n2']
        await cluster.command('wipe', node as string)
        return await round(cluster, [node as string], ['n1', other as string], () =>
          cluster.command('start', node as string),
        )
      })
      add(report, 'a wiped voter', wiped)
    })
  },
})
