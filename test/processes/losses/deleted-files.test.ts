/** Real processes: files are deleted under running nodes (as in etcd issue 13521). */

import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { storeNames } from '#node/core/state/storage.ts'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient, outcome } from '#test/processes/api-client.ts'
import { fetchOrders, waitForConvergence, fetchStatus } from '#test/processes/cluster-state.ts'
import { ApiShopper } from '#test/processes/shopper.ts'

const nodes = ['n1', 'n2', 'n3']

function deleteDatabases(cluster: TestCluster, node: string): void {
  const directory = join(cluster.directory, node)
  for (const name of readdirSync(directory)) if (name.includes('.db')) rmSync(join(directory, name))
}

test('running nodes whose files are deleted stop acknowledging writes, report why, and have lost nothing after a restart', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const api = new ApiClient(cluster, nodes)
    await api.putProduct('n1', 'lamp', 6_990)
    await waitForConvergence(cluster, nodes)
    const shopper = await ApiShopper.arrive(api)
    await shopper.add('LAMP', 1)
    const { order } = await shopper.order((await shopper.cart()).hash)
    await shopper.add('LAMP', 2)
    const isRescued = async (node: string): Promise<boolean> =>
      (await api.request(node, '/healthz').catch(() => null))?.status === 503

    rmSync(join(cluster.directory, 'n3', 'images'), { recursive: true })
    await until('n1 says why n3 is gone', async () => {
      const { troubles } = (await fetchStatus(cluster, 'n1')).condition
      return troubles.some(({ kind, nodes: named }) => kind === 'storage-failed' && named.includes('n3'))
    })

    deleteDatabases(cluster, 'n1')
    rmSync(join(cluster.directory, 'n2'), { recursive: true })
    const addition = { method: 'POST', json: { sku: 'LAMP', quantity: 1 } }
    expect(await shopper.at('n1', '/api/cart/items', addition).then(outcome, String)).not.toMatch(/^2/)
    for (const node of nodes) await until(`${node} has rescued its databases`, () => isRescued(node))
    const copies = ['n1', 'n2'].flatMap((node) => storeNames.map((name) => join(node, `${name}.db.rescued`)))
    await until('all copies are there', () =>
      copies.every((copy) => existsSync(join(cluster.directory, copy))),
    )
    for (const path of ['/readyz', '/api/cluster', '/api/products'])
      expect(await api.outcomes(path)).toEqual(nodes.map(() => '503 storage-failed'))
    expect((await api.request('n1', '/readyz')).json['detail']).toMatch(/\.db\S*: was deleted/)
    expect(cluster.log('n1')).toContain('it has stopped serving')

    await Promise.all(nodes.map((node) => cluster.crash(node)))
    await Promise.all(nodes.map((node) => cluster.restart(node)))
    for (const node of nodes)
      await until(`${node} has the order`, async () => (await fetchOrders(cluster, node)).has(order.id))
    expect((await shopper.cart()).items[0]?.quantity).toBeGreaterThanOrEqual(2)
  })
})
