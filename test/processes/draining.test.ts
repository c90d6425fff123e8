/** A home server is drained and rebalanced while shoppers keep shopping (guarantee P5). */

import { expect, test } from 'vitest'
import { shouldStartRebalancing, type Load } from '#node/core/homes/placement.ts'
import type { MemberStatus } from '#node/ops/monitoring/status.ts'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient } from './api-client.ts'
import { createClients, nodes, whileShopping } from './busy-cluster.ts'
import { BusyShopper } from './busy-shopper.ts'
import { addSampleProducts, fetchStatus } from './cluster-state.ts'

/** Rebalancing begins when an imbalance has lasted 15 seconds. */
const rebalancingTimeoutMs = 90_000

test('shoppers get only successful responses while a node is drained and restarted, and then gets its share of users back', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    await addSampleProducts(cluster, nodes)
    const api = new ApiClient(cluster, nodes)
    const draining = async (node: string, isDraining: boolean): Promise<void> => {
      const request = { method: 'PATCH', token: cluster.adminToken(), json: { draining: isDraining } }
      const { status } = await api.request('n1', `/api/admin/cluster/members/${node}`, request)
      expect(status).toBe(200)
    }
    // A node's own row is current, while the others' view of it may be a second old.
    const rowOf = async (node: string): Promise<MemberStatus> =>
      (await fetchStatus(cluster, node)).members.find((row) => row.node === node) as MemberStatus
    const options = { shoppers: 4, seed: 100, isStrict: true, pauseMs: 30 }
    const shoppers = await whileShopping(cluster, options, async (all) => {
      // Add many users who read their cart once and then stay idle.
      const everywhere = createClients(cluster)
      const idle = Array.from(
        { length: 75 },
        (_, seed) => new BusyShopper(`idle ${seed}`, everywhere, { ...options, seed }),
      )
      for (const shopper of idle) await shopper.arrive()
      const leaving = (all[0] as BusyShopper).home
      await draining(leaving, true)
      await until(`${leaving} has no users`, async () => (await rowOf(leaving)).users === 0)
      await until('all shop elsewhere', () => all.every(({ home }) => home !== leaving))
      // Route around the node, because its listener closes. Requests in flight there still complete.
      for (const shopper of all) shopper.goThrough(everywhere.filter(({ name }) => name !== leaving))
      await cluster.stop(leaving)
      await cluster.restart(leaving)
      for (const shopper of all) shopper.goThrough(everywhere)
      await draining(leaving, false)
      const loadOf = (node: string): Load => {
        const users = [...all, ...idle].filter(({ home }) => home === node).length
        return { users, loadPercent: 0, capacity: 1 }
      }
      // Only active users are rebalanced, so the idle ones return. A member that rebalances ends at most 2
      // users above the node. The other may not start, and stays at most 20 above it. So the node gets at
      // least 19 of the 79 users.
      await until(
        `${leaving} has its share of the users again`,
        async () => {
          await Promise.all(idle.map((shopper) => shopper.check()))
          const isStable = nodes.every((node) => !shouldStartRebalancing(loadOf(node), loadOf(leaving)))
          return isStable && loadOf(leaving).users >= 19
        },
        rebalancingTimeoutMs,
      )
      for (const shopper of idle) await shopper.check()
    })
    for (const shopper of shoppers) {
      await shopper.check()
      expect([...shopper.statuses].filter((status) => ![200, 201].includes(status))).toEqual([])
    }
  })
})
