import { until } from '../test/fixtures/real-cluster.ts'
import { ApiClient } from '../test/processes/api-client.ts'
import { allAlive } from '../test/processes/cluster-state.ts'
import { ApiShopper, type CartBody } from '../test/processes/shopper.ts'
import { withNodeDown, type Signal } from './failover.ts'
import { benchmark, onCluster, putLamp, repeat, skus, type Benchmark } from './harness.ts'
import { quantile } from './report.ts'

const quantity = 3
/** A killed home server is detected at once by its closed port, a stopped one only by timeout. */
const targets = { SIGKILL: [{ below: 100 }, { below: 300 }], SIGSTOP: [undefined, { below: 1_500 }] } as const

/** Returns the milliseconds until a single request returns the cart from a new home server. */
async function timeToCart(shopper: ApiShopper, node: string, before: string): Promise<number> {
  const startedMs = performance.now()
  const { status, json, text } = await shopper.at(node, '/api/cart')
  const tookMs = performance.now() - startedMs
  const { home, items, complete } = json as CartBody
  if (status !== 200 || home.node === before) throw new Error(`${status}: ${text}`)
  if (items[0]?.quantity !== quantity) throw new Error(`served without what was acknowledged: ${complete}`)
  return tookMs
}

export function takeoverAfter(signal: Signal): Benchmark {
  return benchmark({
    title: `From ${signal} of a shopper's home to the cart served elsewhere`,
    options: { runs: 30 },
    quick: { runs: 3 },
    minutesMax: 15,
    async run(report, { runs }) {
      const tookMs = await onCluster({ nodes: 3 }, async (cluster, names) => {
        await putLamp(cluster)
        const api = new ApiClient(cluster, names, true)
        return await repeat(runs, async () => {
          // Each round must start on a healthy cluster.
          await until('all nodes know each other', () => allAlive(cluster, names))
          const shopper = await ApiShopper.arrive(api)
          await shopper.add(skus[0] as string, quantity)
          const { home } = await shopper.cart()
          const other = names.find((name) => name !== home.node) as string
          return await withNodeDown(cluster, home.node, signal, () => timeToCart(shopper, other, home.node))
        })
      })
      const [halfTarget, mostTarget] = targets[signal]
      report.add(`median of ${runs}`, 'ms', tookMs, { target: halfTarget })
      report.add('99th percentile', 'ms', [quantile(tookMs, 0.99)], { target: mostTarget })
    },
  })
}
