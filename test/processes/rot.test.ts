/** Real processes: a row that changed on the disk of a node while it was down is noticed, said, and mended. */
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, test } from 'vitest'
import { until, withCluster } from '../worlds/real-cluster.ts'
import type { TestCluster } from '../worlds/real-cluster.ts'
import { ApiClient } from './api-client.ts'
import { viewOf } from './cluster-state.ts'

/** The node may be starting. */
async function answerAt(cluster: TestCluster, node: string, path: string): Promise<string | null> {
  try {
    const response = await fetch(cluster.url(node, path), { signal: AbortSignal.timeout(2_000) })
    return await response.text()
  } catch {
    return null
  }
}

function rot(cluster: TestCluster, node: string): void {
  const database = new Database(join(cluster.directory, node, 'shop.db'))
  const changed = database
    .prepare(`UPDATE products SET json = replace(json, 'Product', 'Wrong') WHERE handle = 'lamp-3'`)
    .run()
  database.close()
  expect(changed.changes).toBe(1)
}

test('a rotten row of a voter and of a member on the broadcast is replaced from the others', async () => {
  await withCluster({ nodes: 4, eligible: 3 }, async (cluster) => {
    const api = new ApiClient(cluster, ['n1'])
    for (let number = 0; number < 6; number += 1) await api.putProduct('n1', `lamp-${number}`, 100)
    const { catalog } = await viewOf(cluster, 'n1')
    for (const node of ['n4', 'n2']) {
      await until(
        `${node} has it`,
        async () => (await viewOf(cluster, node)).catalog.digest === catalog.digest,
      )
      await cluster.crash(node)
      rot(cluster, node)
      await cluster.restart(node)
      await until(`${node} is mended`, async () =>
        (await answerAt(cluster, node, '/api/products/lamp-3'))?.includes('Product lamp-3'),
      )
      await until(`${node} is well`, async () => (await viewOf(cluster, node)).halted === null)
      expect((await viewOf(cluster, node)).catalog).toEqual(catalog)
      expect(await answerAt(cluster, node, '/metrics')).toMatch(/souk_catalog_repairs_total\S* 1\b/)
      expect(cluster.log(node)).toContain('are not those of its digest')
    }
  })
})
