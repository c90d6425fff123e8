/**
 * With real processes: a corrupt `shop.db` that is too large for the startup check is repaired automatically.
 */

import { closeSync, openSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, test } from 'vitest'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient } from '#test/processes/api-client.ts'
import { fetchOrders, waitForConvergence, fetchStatus } from '#test/processes/cluster-state.ts'
import { ApiShopper } from '#test/processes/shopper.ts'

const nodes = ['n1', 'n2', 'n3']
const pageSizeBytes = 4_096

/** Grows the file past 64 MiB, and zeroes the root page of an index. */
function zeroIndex(path: string, index: string): void {
  const database = new Database(path)
  database.exec('CREATE TABLE padding AS SELECT zeroblob(66 * 1024 * 1024); DROP TABLE padding')
  const page = database
    .prepare('SELECT rootpage FROM sqlite_schema WHERE name = ?')
    .pluck()
    .get(index) as number
  database.close()
  const descriptor = openSync(path, 'r+')
  writeSync(descriptor, Buffer.alloc(pageSizeBytes), 0, pageSizeBytes, (page - 1) * pageSizeBytes)
  closeSync(descriptor)
}

test('a node repairs a zeroed page of shop.db, whether a query or the background integrity check finds it', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const api = new ApiClient(cluster, nodes)
    await api.putProduct('n1', 'lamp', 6_990)
    await waitForConvergence(cluster, nodes)
    const shopper = await ApiShopper.arrive(api)
    await shopper.add('LAMP', 1)
    const { order } = await shopper.order((await shopper.cart()).hash)
    await waitForConvergence(cluster, nodes)
    const cases = [
      // A running voter reads this index all the time.
      {
        node: 'n2',
        index: 'orders_by_changed',
        logged: 'it is rebuilt from the log or from another member',
        kinds: [],
      },
      // The status reports what the background check has found for an hour, also after the repair.
      { node: 'n3', index: 'orders_by_payment', logged: 'installed a snapshot', kinds: ['data-diverged'] },
    ]
    for (const { node, index, logged, kinds } of cases) {
      await cluster.crash(node)
      zeroIndex(join(cluster.directory, node, 'shop.db'), index)
      const logLength = cluster.log(node).length
      await cluster.launch(node)
      await until(`${node} has repaired it`, () => cluster.log(node).includes(logged, logLength))
      await until(`${node} serves its orders again`, async () => {
        const view = await fetchStatus(cluster, node).catch(() => null)
        const listed = view?.condition.troubles.map(({ kind }) => kind)
        return listed?.join() === kinds.join() && view?.halted === null && view.orders?.count === 1
      })
      expect(cluster.log(node).slice(logLength)).toContain('shop.db is damaged')
      expect((await fetchOrders(cluster, node)).get(order.id)?.total.amount).toBe(6_990)
    }
  })
})
