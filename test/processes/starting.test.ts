/** Tests how a real node behaves after its start, while it waits for a member that does not respond. */

import { globSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { fetchStatus } from './cluster-state.ts'

const gaveUpWaiting = 'serving users without contact to some running members'

/** Restarts n3 while n2 hangs, and returns once n3 has reached n1. It then waits for n2 for five seconds. */
async function startBesideHungMember(cluster: TestCluster): Promise<void> {
  const isAlive = async (): Promise<boolean> =>
    (await fetchStatus(cluster, 'n1')).members.some(({ node, alive }) => node === 'n3' && alive)
  await cluster.crash('n3')
  await until('n1 knows that n3 is dead', async () => !(await isAlive()))
  await cluster.pause('n2')
  await cluster.launch('n3')
  await until('n3 has reached n1', isAlive)
}

/** Returns the first response to `path` at n3, which refuses connections until then. */
function fetchOnceOpen(cluster: TestCluster, path: string): Promise<Response> {
  return until('n3 accepts connections', () => fetch(cluster.url('n3', path)).catch(() => null))
}

test('a starting node refuses HTTP connections while it waits for the other members, instead of accepting requests that would hang', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    await startBesideHungMember(cluster)
    const readiness = await (await fetchOnceOpen(cluster, '/readyz')).text()
    expect(readiness).not.toContain('is connecting to the other members')
    await until('n3 says why it waited', () => cluster.log('n3').includes(gaveUpWaiting))
  })
})

test('if a node’s database is deleted while it waits for the other members, it opens its HTTP port and reports storage-failed', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    await startBesideHungMember(cluster)
    rmSync(join(cluster.directory, 'n3', 'local.db'))
    await until('n3 is fenced', () => cluster.log('n3').includes('it has stopped serving'))
    expect(await (await fetchOnceOpen(cluster, '/readyz')).text()).toContain('storage-failed')
  })
})

test('a node writes the compile cache before it contacts other members, so that it does not stall once it serves', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const cache = join(cluster.directory, 'compile-cache')
    cluster.env['NODE_COMPILE_CACHE'] = cache
    await startBesideHungMember(cluster)
    await cluster.crash('n3')
    expect(globSync('*/*', { cwd: cache })).not.toEqual([])
  })
})

test('a node stops gracefully while it is still waiting for the other members', async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    await startBesideHungMember(cluster)
    await cluster.command('stop', 'n3')
    expect(cluster.log('n3')).toContain('"msg":"stopped"')
  })
})

test('a node that is configured to use the same port twice fails to start before it accepts peers', async () => {
  await withCluster({ nodes: 1 }, async (cluster) => {
    await cluster.crash('n1')
    const { port } = cluster.address('n1')
    for (const taken of [port, port + 1_000]) {
      const logged = cluster.log('n1').length
      cluster.env['SOUK_ADMIN_HTTP'] = `127.0.0.1:${taken}`
      await expect(cluster.restart('n1')).rejects.toThrow('EADDRINUSE')
      expect(cluster.log('n1').slice(logged)).not.toContain('accepting peers')
    }
  })
})
