/** A rolling upgrade to the next feature level, a rollback and a second upgrade, all while shoppers keep shopping. */

import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { until, withCluster } from '../../fixtures/real-cluster.ts'
import { temporaryDirectory } from '../../fixtures/stores.ts'
import { WebClient } from '../../fixtures/web-client.ts'
import { BusyShopper, shopWhile } from '../busy-shopper.ts'
import { allAlive, fetchOrders, addSampleProducts, waitForConvergence } from '../cluster-state.ts'

const nodes = ['n1', 'n2', 'n3']
const entry = join(import.meta.dirname, 'release.ts')

test('two releases work together: two nodes are upgraded, go back, and then all are upgraded', async () => {
  const sockets = temporaryDirectory()
  const call = async (node: string, path: string): Promise<unknown> => {
    const request = get({ socketPath: join(sockets, node), path, agent: false })
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    return await json(response)
  }
  await withCluster({ nodes: 3, entry, env: { TEST_LEVEL: '1', TEST_SOCKETS: sockets } }, async (cluster) => {
    await addSampleProducts(cluster, nodes)
    const apps = nodes.map((node) => new WebClient(cluster.address(node)))
    const options = { isStrict: true, pauseMs: 40 }
    const shoppers = Array.from(
      { length: 4 },
      (_, seed) => new BusyShopper(`shopper ${seed + 1}`, apps, { ...options, seed }),
    )
    for (const shopper of shoppers) await shopper.arrive()
    let moves = 0
    /** Restarts a node on another release, and routes shoppers around it as a load balancer would. Then it orders and adds a memo. */
    const move = async (node: string, level: number): Promise<void> => {
      for (const shopper of shoppers) shopper.goThrough(apps.filter(({ name }) => name !== node))
      await cluster.command('stop', node)
      cluster.env['TEST_LEVEL'] = String(level)
      await cluster.command('start', node)
      await until(`all nodes see ${node} alive again`, () => allAlive(cluster, nodes))
      for (const shopper of shoppers) shopper.goThrough(apps)
      moves += 1
      const buyer = new BusyShopper(`buyer ${moves}`, apps, { ...options, seed: 100 + moves })
      await buyer.arrive()
      await buyer.order()
      expect([await call(node, '/level'), await call(node, '/add')]).toEqual([level, null])
      for (const reader of nodes) expect(await call(reader, '/count')).toBe(moves)
    }
    await shopWhile(shoppers, async () => {
      for (const node of ['n1', 'n2']) await move(node, 2)
      for (const node of ['n1', 'n2'])
        expect([await call(node, '/pin-all'), await call(node, '/count-pinned')]).toEqual([
          "conflict: not every member's release supports memos.pin yet",
          "conflict: not every member's release supports pinned-memo-count yet",
        ])
      for (const node of ['n2', 'n1']) await move(node, 1)
      for (const node of nodes) await move(node, 2)
      for (const node of nodes) await expect.poll(() => call(node, '/count-pinned')).toBe(0)
      expect(await call('n1', '/pin-all')).toBeNull()
      for (const node of nodes) expect(await call(node, '/count-pinned')).toBe(moves)
    })
    for (const shopper of shoppers) {
      await shopper.check()
      expect([...shopper.statuses].filter((status) => ![200, 201].includes(status))).toEqual([])
    }
    await waitForConvergence(cluster, nodes)
    for (const node of nodes) {
      expect((await fetchOrders(cluster, node)).size).toBe(moves)
      expect(cluster.log(node)).not.toMatch(/diverged|is damaged|rows differ/)
    }
  })
})
