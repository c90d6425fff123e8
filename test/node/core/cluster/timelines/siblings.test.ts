/** Two live clusters with a common origin report each other in their status. */

import { expect, test } from 'vitest'
import { restoredCluster, restoreHost, takeBackup } from '#test/fixtures/backups.ts'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'

const sentence = (host: Host): string => host.api.cluster.view().condition.sentence
const seesSibling = (host: Host): boolean => sentence(host).startsWith('A second shop')

/** Restores a backup of `cluster` on a new host in the same network, without `--join`. */
async function restoreBeside(cluster: SimulatedCluster, keys: readonly string[]): Promise<Host> {
  const file = await cluster.run(takeBackup(cluster.host('n1')))
  const host = cluster.addHost()
  host.nodeConfig = { ...host.nodeConfig, join: [], expect: 1 }
  host.keys = keys
  restoreHost(host, file, { random: cluster.random })
  host.start()
  return host
}

test('two clusters restored from one backup report each other as a second shop, until one of them stops', async () => {
  const original = await stockedCluster(1)
  const file = await original.run(takeBackup(original.host('n1')))
  const cluster = await restoredCluster(file)
  const originals = [...cluster.hosts]
  const copy = cluster.addHost()
  restoreHost(copy, file, { random: cluster.random })
  // n3 learns of the sibling from the other members' heartbeats.
  cluster.cut(copy, cluster.host('n3'))
  copy.start()
  await cluster.poll('all nodes see the other shop', () => cluster.hosts.every(seesSibling))
  expect(sentence(cluster.host('n3'))).toBe(
    'A second shop with the same origin is running: n4 at http://n4.test.',
  )
  copy.kill()
  await cluster.poll('all is well again', () =>
    originals.every((host) => sentence(host) === 'The cluster is healthy.'),
  )
})

test('a restored cluster with a different secret still detects the original cluster, by a former member’s peer id', async () => {
  const cluster = await stockedCluster(1)
  const copy = await restoreBeside(cluster, ['another'])
  await cluster.waitFor('the copy sees the original', () => seesSibling(copy))
  expect(sentence(cluster.host('n1'))).toBe('The cluster is healthy.')
})

test('two nodes of one cluster that were recovered separately report each other as a second shop', async () => {
  const cluster = await stockedCluster(3)
  for (const host of cluster.hosts) host.kill()
  const survivors = cluster.hosts.slice(0, 2)
  for (const host of survivors) {
    await recoverHost(cluster, host)
    host.start()
  }
  expect(await cluster.until(() => survivors.every(seesSibling))).toBe(true)
})

test('a former member that stops because of a recovery is not reported as a second shop', async () => {
  const cluster = await stockedCluster(3)
  const [survivor, former] = cluster.hosts as [Host, Host]
  for (const host of cluster.hosts) host.kill()
  await recoverHost(cluster, survivor)
  survivor.start()
  former.start()
  expect(await cluster.until(() => seesSibling(survivor), 20_000)).toBe(false)
  expect(former.isUp).toBe(false)
})
