// @module-tag load

/**
 * 200 shoppers use load balancers while nodes are killed and restarted. Every request must get the response
 * that the home server would give. Requests are spread over a random balancer, and nginx and HAProxy if
 * installed. SOUK_KILLS sets the number of kills.
 */

import { expect, test } from 'vitest'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { WebClient } from '#test/fixtures/web-client.ts'
import { findMissing } from '#test/harness/requirements.ts'
import { BusyShopper, shopWhile } from '#test/processes/busy-shopper.ts'
import { allAlive, addSampleProducts, fetchStatus, fetchStatuses } from '#test/processes/cluster-state.ts'
import { startRandomBalancer } from './random-balancer.ts'
import { shippedBalancers, type Balancer } from './shipped-balancers.ts'

/** By default, each node is killed once, then the primary. Use SOUK_KILLS=50 for the long run. */
const kills = Number(process.env['SOUK_KILLS'] ?? 3)
/** A start takes a second on a quiet machine, several on a busy one. */
const timeLimitMs = 120_000 + kills * 20_000
const shoppersCount = 200
/** Up to 200 changes per second leave a two-core machine enough CPU to restart nodes. */
const pauseMs = 1_000
const nodes = ['n1', 'n2', 'n3']
/** An offset into the cluster's port range that the launcher does not use for nodes. */
const balancerPortOffset = 20

// Without nginx or HAProxy, the test still runs through the other balancers.
const missing = findMissing(shippedBalancers.flatMap(({ requirements }) => requirements))
const installed = shippedBalancers.filter(({ requirements }) => requirements.every(({ isMet }) => isMet))

type OpenBalancer = Pick<Balancer, 'address' | 'close'>

async function startBalancers(cluster: TestCluster): Promise<OpenBalancer[]> {
  const places = nodes.map((node) => new URL(cluster.url(node)).host)
  const shipped = installed.map((balancer, index) => {
    const port = cluster.basePort + balancerPortOffset + 2 * index
    return balancer.start({ nodes: places, port, plainPort: port + 1 })
  })
  return await Promise.all([startRandomBalancer(places, 1), ...shipped])
}

/** Kills a node, lets the shoppers continue without it, and restarts it. */
async function killOne(
  cluster: TestCluster,
  victim: string,
  shoppers: readonly BusyShopper[],
): Promise<void> {
  await cluster.crash(victim)
  const before = new Map(shoppers.map((shopper) => [shopper, shopper.changes]))
  await until(`everybody shops without ${victim}`, () =>
    shoppers.every((shopper) => shopper.changes > (before.get(shopper) ?? 0)),
  )
  await cluster.restart(victim)
  await until(`all nodes see ${victim} alive again`, () => allAlive(cluster, nodes))
}

test(
  `${shoppersCount} shoppers behind load balancers see no error when nodes are killed ${kills} times, or when the primary is killed while they all order`,
  { timeout: timeLimitMs, meta: { missing } },
  async () => {
    await withCluster({ nodes: nodes.length, env: { SOUK_TRUSTED_PROXY: '127.0.0.1' } }, async (cluster) => {
      await addSampleProducts(cluster, nodes)
      const balancers = await startBalancers(cluster)
      const ways = balancers.map(({ address }) => new WebClient(address))
      const shoppers = Array.from({ length: shoppersCount }, (_, index) => {
        const options = { seed: index, isStrict: true, byCookie: index % 2 === 0, pauseMs }
        return new BusyShopper(`shopper ${index + 1}`, ways, options)
      })
      try {
        await Promise.all(shoppers.map((shopper) => shopper.arrive()))
        await shopWhile(shoppers, async () => {
          for (let kill = 0; kill < kills; kill += 1)
            await killOne(cluster, nodes[kill % nodes.length] as string, shoppers)
        })
        const primary = (await fetchStatus(cluster, 'n1')).primary?.node ?? 'n1'
        await Promise.all([cluster.crash(primary), ...shoppers.map((shopper) => shopper.order())])
        await cluster.restart(primary)
      } finally {
        for (const way of ways) way.close()
        await Promise.all(balancers.map((balancer) => balancer.close()))
      }
      await until('all nodes have one order of each shopper', async () => {
        const views = await fetchStatuses(cluster, nodes)
        return views?.every(({ settled, orders }) => settled && orders?.count === shoppersCount)
      })
      const statuses = new Set(shoppers.flatMap((shopper) => [...shopper.statuses]))
      expect([...statuses].filter((status) => ![200, 201, 202].includes(status))).toEqual([])
    })
  },
)
