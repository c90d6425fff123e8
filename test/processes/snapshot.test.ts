// @module-tag load

/** New and wiped nodes install snapshots under write load, and the primary keeps its lease. */

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { prepareCluster, until, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { waitForPrimary, waitForConvergence, fetchStatus, voterNames } from './cluster-state.ts'
import { seedCatalog } from './large-catalog.ts'

/** Large enough that a snapshot taken on the event loop would block it for longer than a heartbeat. */
const products = 5_000
const writeEveryMs = 20

async function installed(cluster: TestCluster, node: string): Promise<number> {
  const text = await (await fetch(cluster.url(node, '/metrics'))).text()
  return Number(/snapshots_installed_total\S* (\d+)/.exec(text)?.[1] ?? 0)
}

/**
 * Starts changing products continuously. The returned function stops that and resolves with the number of
 * acknowledged changes.
 */
function writer(cluster: TestCluster): () => Promise<number> {
  let ended = false
  const run = async (): Promise<number> => {
    let number = 0
    for (; !ended; number += 1) {
      const response = await fetch(cluster.url('n1', `/api/admin/products/product-${number % products}`), {
        method: 'PATCH',
        headers: { ...cluster.adminHeaders(), 'content-type': 'application/merge-patch+json' },
        body: JSON.stringify({ vendor: `changed ${number}` }),
      })
      expect(response.status).toBe(200)
      await response.arrayBuffer()
      await sleep(writeEveryMs)
    }
    return number
  }
  const running = run()
  // The stop function rethrows errors. If the test fails earlier, closing the cluster must not cause an
  // unhandled rejection.
  running.catch(() => undefined)
  return async () => {
    ended = true
    return await running
  }
}

test('new and wiped nodes catch up from a Raft snapshot under write load, without causing an election', async () => {
  const { cluster, close } = await prepareCluster({})
  let failed = true
  try {
    await cluster.command('up', '1', '--no-sample')
    await cluster.stop('n1')
    seedCatalog(join(cluster.directory, 'n1'), products)
    await cluster.restart('n1')
    // A node is ready before it has won the election that follows its start.
    await waitForPrimary(cluster, ['n1'])
    const before = await fetchStatus(cluster, 'n1')
    const stop = writer(cluster)
    await cluster.command('up', '3')
    const threeVoters = async (): Promise<boolean> =>
      voterNames(await fetchStatus(cluster, 'n1')).length === 3
    await until('there are three voters', threeVoters)
    await cluster.command('wipe', 'n3')
    await cluster.restart('n3')
    await until('there are three voters again', threeVoters)
    const changes = await stop()
    expect(changes).toBeGreaterThan(0)
    const agreed = await waitForConvergence(cluster, ['n1', 'n2', 'n3'])
    expect(agreed[0]?.catalog.version).toBe(before.catalog.version + changes)
    expect(agreed.map(({ term }) => term)).toEqual([before.term, before.term, before.term])
    for (const node of ['n2', 'n3']) expect(await installed(cluster, node)).toBeGreaterThan(0)
    failed = false
  } catch (error) {
    console.error(`cluster kept in ${cluster.directory}\n${cluster.logTails()}`)
    throw error
  } finally {
    await close(failed)
  }
})
