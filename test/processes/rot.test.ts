/** A row that was corrupted while its node was down is detected, reported and repaired. */

import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, test } from 'vitest'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { ApiClient } from './api-client.ts'
import { fetchStatus } from './cluster-state.ts'

/** Fetches a path. Returns null on failure, because the node may still be starting. */
async function tryFetch(cluster: TestCluster, node: string, path: string): Promise<string | null> {
  try {
    const response = await fetch(cluster.url(node, path), { signal: AbortSignal.timeout(2_000) })
    return await response.text()
  } catch {
    return null
  }
}

function corruptRow(cluster: TestCluster, node: string): void {
  const database = new Database(join(cluster.directory, node, 'shop.db'))
  const changed = database
    .prepare(`UPDATE products SET json = replace(json, 'Product', 'Wrong') WHERE handle = 'lamp-3'`)
    .run()
  database.close()
  expect(changed.changes).toBe(1)
}

test('a corrupt row on a voter and on a non-voter is repaired from the other members', async () => {
  await withCluster({ nodes: 4, eligible: 3 }, async (cluster) => {
    const api = new ApiClient(cluster, ['n1'])
    for (let number = 0; number < 6; number += 1) await api.putProduct('n1', `lamp-${number}`, 100)
    const { catalog } = await fetchStatus(cluster, 'n1')
    for (const node of ['n4', 'n2']) {
      await until(
        `${node} has it`,
        async () => (await fetchStatus(cluster, node)).catalog.digest === catalog.digest,
      )
      await cluster.crash(node)
      corruptRow(cluster, node)
      await cluster.restart(node)
      await until(`${node} is repaired`, async () =>
        (await tryFetch(cluster, node, '/api/products/lamp-3'))?.includes('Product lamp-3'),
      )
      await until(`${node} is well`, async () => (await fetchStatus(cluster, node)).halted === null)
      expect((await fetchStatus(cluster, node)).catalog).toEqual(catalog)
      expect(await tryFetch(cluster, node, '/metrics')).toMatch(/souk_state_divergences_total\S* 1\b/)
      expect(cluster.log(node)).toContain("rows of table products differ from the majority's")
    }
  })
})
