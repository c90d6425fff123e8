/** Two nodes join one that has a large shop, as after a restore. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '#bench/cluster.ts'
import { fill, findRealShop } from '#bench/large/fill.ts'
import { toSize } from '#bench/large/rows.ts'
import { defineScenario, noise } from '#bench/scenario.ts'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { minuteMs } from '#util/durations.ts'

const orders = 100_000
const products = 50_000
const pollMs = 250
const timeoutMs = 10 * minuteMs

/** Returns the seconds from `startedMs` until the first node's view of the cluster meets a condition. */
async function timeUntil({ http, urls }: Cluster, startedMs: number, isMet: (view: ClusterView) => boolean) {
  for (; performance.now() - startedMs < timeoutMs; await sleep(pollMs)) {
    const { body } = await http.expect(200, urls[0]!, '/api/cluster')
    if (isMet(JSON.parse(body) as ClusterView)) return (performance.now() - startedMs) / 1_000
  }
  throw new Error('the join has not ended in time')
}

const countVoters = ({ members }: ClusterView): number => members.filter(({ voter }) => voter).length

async function measure(cluster: Cluster, carts: number) {
  // A node that waited for the other side would lose its files from the page cache.
  await cluster.launch('start', 'n1')
  await cluster.waitForRest()
  const cpuBeforeMs = cluster.cpuMs()
  const startedMs = performance.now()
  const watch = async () => {
    const joinedSeconds = await timeUntil(cluster, startedMs, ({ members }) => members.length > 1)
    const time = (isMet: (view: ClusterView) => boolean) =>
      timeUntil(cluster, startedMs + 1_000 * joinedSeconds, isMet)
    return {
      copySeconds: await time((view) => countVoters(view) > 1),
      settledSeconds: await time((view) => countVoters(view) === 3 && view.settled),
    }
  }
  // The launcher's own wait may end before the nodes are ready.
  const [times] = await Promise.all([watch(), cluster.launcher.run('up', '3')])
  await cluster.launch('status')
  const cpuSeconds = (cluster.cpuMs() - cpuBeforeMs) / 1_000
  for (const url of cluster.urls) {
    const { body } = await cluster.http.expect(200, url, '/metrics')
    if (!body.includes(`souk_carts_held ${carts}\n`)) throw new Error(`${url} does not have ${carts} carts`)
  }
  await Promise.all(cluster.nodes.map(({ node }) => cluster.launcher.crash(node)))
  return { ...times, cpuSeconds }
}

/** How long the orders stay on one disk, and what the whole join costs. */
export const join = defineScenario({
  cluster: { nodes: 1 },
  figures: {
    copySeconds: {
      name: 'until the orders are on a second voter',
      unit: 's',
      ratio: noise.latency,
      ratioToFixedBase: { max: 0.5 },
    },
    settledSeconds: { name: 'until all nodes have all carts too', unit: 's', ratio: noise.latency },
    cpuSeconds: { name: 'CPU time', unit: 's', ratio: noise.cost, ratioToFixedBase: { max: 0.85 } },
  },
  async run({ clusters, scale }) {
    await using cleanup = new AsyncDisposableStack()
    const size = { ...toSize(scale(orders)), products: scale(products), expiredGuests: 0 }
    const built = await findRealShop(clusters.base, size)
    const prepare = async (tree: Cluster): Promise<Cluster> => {
      const cluster = cleanup.use(await tree.prepareAnother({ nodes: 3, disablesBudgets: true }))
      await fill(cluster, clusters.base, built)
      return cluster
    }
    const shops = { base: await prepare(clusters.base), head: await prepare(clusters.head) }
    return { base: [await measure(shops.base, size.carts)], head: [await measure(shops.head, size.carts)] }
  },
})
