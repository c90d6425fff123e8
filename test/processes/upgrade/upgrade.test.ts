/** A rolling upgrade from the newest release to this tree, a rollback and a second upgrade, all while shoppers keep shopping. */

import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { until, withCluster } from '../../fixtures/real-cluster.ts'
import { temporaryDirectory } from '../../fixtures/stores.ts'
import { WebClient } from '../../fixtures/web-client.ts'
import { history, installRelease, newestRelease } from '../../formats/releases.ts'
import { needs } from '../../harness/requirements.ts'
import { root } from '../../repository/sources.ts'
import { BusyShopper, shopWhile } from '../busy-shopper.ts'
import { allAlive, fetchOrders, addSampleProducts, waitForConvergence } from '../cluster-state.ts'

const nodes = ['n1', 'n2', 'n3']
const entry = 'test/processes/upgrade/release.ts'

async function callModule(socketPath: string, path: string): Promise<unknown> {
  const [response] = (await once(get({ socketPath, path, agent: false }), 'response')) as [IncomingMessage]
  return await json(response)
}

test('two nodes are upgraded, go back, and then all are upgraded', needs(history), async () => {
  const [sockets, old] = [temporaryDirectory(), installRelease(newestRelease)]
  const call = (node: string, path: string) => callModule(join(sockets, node), path)
  const env = { TEST_VERSION: '1', TEST_SOCKETS: sockets }
  await withCluster({ nodes: 3, release: old, entry: join(old, entry), env }, async (cluster) => {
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
    const move = async (node: string, version: 1 | 2): Promise<void> => {
      for (const shopper of shoppers) shopper.goThrough(apps.filter(({ name }) => name !== node))
      await cluster.command('stop', node)
      cluster.release = version === 1 ? old : root
      Object.assign(cluster.env, { SOUK_ENTRY: join(cluster.release, entry), TEST_VERSION: String(version) })
      await cluster.command('start', node)
      await until(`all nodes see ${node} alive again`, () => allAlive(cluster, nodes))
      for (const shopper of shoppers) shopper.goThrough(apps)
      moves += 1
      const buyer = new BusyShopper(`buyer ${moves}`, apps, { ...options, seed: 100 + moves })
      await buyer.arrive()
      await buyer.order()
      expect([await call(node, '/version'), await call(node, '/add')]).toEqual([version, null])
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
