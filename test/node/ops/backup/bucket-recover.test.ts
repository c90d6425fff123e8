/** `souk recover` compares a survivor with the bucket, and a restore follows the takeovers in it. */

import { expect, test } from 'vitest'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { changeCatalog, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import {
  addPoster,
  bootFromBucket,
  listKeys,
  restore,
  sell,
  sellAndCopy,
  startShop,
  waitForCopy,
} from './bucket-shop.ts'

/** Starts a shop with one order, and kills a secondary. */
async function loseSecondary() {
  const { cluster, bucket } = await startShop(3)
  await sellAndCopy(cluster)
  const survivor = cluster.hosts.find((host) => host !== cluster.primary) as Host
  await cluster.waitFor('it has the order', () => survivor.stores.shop.orders.state().count === 1)
  survivor.kill()
  return { cluster, bucket, survivor }
}

function killAll({ hosts }: SimulatedCluster): void {
  for (const host of hosts) host.kill()
}

async function startAlone(cluster: SimulatedCluster, survivor: Host): Promise<void> {
  survivor.start()
  await cluster.waitFor('it is the primary', () => cluster.primary === survivor)
  await waitForCopy(cluster)
}

test('souk recover copies the newer orders and images from the bucket to the surviving node and keeps the order numbers, even if the cluster had removed that node', async () => {
  const { cluster, bucket, survivor } = await loseSecondary()
  const image = await addPoster(cluster)
  await cluster.run(cluster.primary!.api.cluster.removeMember(survivor.name, true))
  const { id, number } = await sellAndCopy(cluster)
  await cluster.poll('the image is copied', () => listKeys(bucket, 'images').length === 1)
  killAll(cluster)
  expect(await recoverHost(cluster, survivor, { bucket })).toMatch(/with 2 orders.+the bucket has more/s)
  await startAlone(cluster, survivor)
  expect(survivor.stores.shop.orders.get(id)?.number).toBe(number)
  expect(await cluster.run(survivor.api.images.file(image))).not.toBeNull()
  expect(survivor.parts.bucketPeers.listAbandoned()).toEqual([])
})

test('souk recover replaces an isolated primary’s uncommitted log entries with the entries in the bucket', async () => {
  const { cluster, bucket } = await startShop(3)
  const survivor = cluster.primary!
  const lastIndex = survivor.stores.log.lastIndex()
  cluster.network.partition([
    [survivor.id],
    cluster.hosts.flatMap((host) => (host === survivor ? [] : host.id)),
  ])
  changeCatalog(survivor).catch(() => null)
  await cluster.waitFor('it has appended an entry', () => survivor.stores.log.lastIndex() > lastIndex)
  survivor.kill()
  const { id } = await sellAndCopy(cluster)
  killAll(cluster)
  cluster.network.heal()
  expect(await recoverHost(cluster, survivor, { bucket })).not.toContain('not known to be committed')
  await startAlone(cluster, survivor)
  expect(survivor.stores.shop.orders.get(id)).not.toBeNull()
  expect([...survivor.stores.shop.products.texts()]).toHaveLength(2)
})

test('souk recover requires the -without-backup confirmation if the bucket has a gap, is damaged or is down', async () => {
  const { cluster, bucket, survivor } = await loseSecondary()
  await sellAndCopy(cluster)
  const segment = listKeys(bucket, 'log').at(-1)!
  await sellAndCopy(cluster)
  killAll(cluster)
  const disk = survivor.image()
  const recover = (more = {}) => recoverHost(cluster, survivor, { bucket, disk, ...more })
  bucket.objects.set(segment, bucket.objects.get(segment)!.toReversed())
  await expect(recover()).rejects.toThrow(new RegExp(`${segment} fails its checksum.+-without-backup$`))
  expect(await recover({ withoutBackup: true })).toMatch(/with 1 order:.+are not added/s)
  bucket.objects.delete(segment)
  await expect(recover()).rejects.toThrow(/THE BACKUP HAS CHANGES.+--confirm \w+-without-backup$/s)
  const failing = {
    list() {
      throw new Error('it is down')
    },
  }
  await expect(recover({ bucket: failing })).rejects.toThrow(/CAN'T BE READ.+it is down.+-without-backup$/s)
  expect(await recover({ withoutBackup: true })).toContain('with 1 order:')
})

test('if a restored cluster has replaced the shop by mistake, souk recover on the original node makes it the live shop again, and the restored cluster’s orders stay in the bucket', async () => {
  const { cluster, bucket } = await startShop(1)
  const host = cluster.host('n1')
  const mistake = await bootFromBucket({ bucket }, cluster.nowMs + 1_000)
  const stray = await sellAndCopy(mistake)
  const strayCluster = mistake.primary!.stores.shop.clusterId()
  await cluster.waitFor('the shop stops', () => !host.isUp)
  await expect(recoverHost(cluster, host, { bucket })).rejects.toThrow(
    new RegExp(`cluster ${strayCluster} has taken over.+LACKS: cluster ${strayCluster}`, 's'),
  )
  await recoverHost(cluster, host, { bucket, withoutBackup: true })
  await startAlone(cluster, host)
  await mistake.waitFor('the other one stops', () => mistake.up.length === 0)
  expect(host.parts.bucketPeers.listAbandoned()).toEqual([strayCluster])
  expect((await restore(bucket, { cluster: strayCluster })).shop.orders.get(stray.id)).not.toBeNull()
  // What an earlier cluster has is no reason to prefer the bucket.
  host.kill()
  expect(await recoverHost(cluster, host, { bucket })).not.toContain('LACKS')
})

test('if an old cluster kept taking orders after a new one replaced it, a restore chooses the new cluster once that has the newest backup data, and notes that the old cluster’s changes are missing', async () => {
  const { cluster, bucket } = await startShop(1)
  const old = cluster.primary!.stores.shop.clusterId()
  const successor = await bootFromBucket({ bucket }, cluster.nowMs + 1_000)
  // The old cluster misses the record for a while, as if it had just checked.
  bucket.findFault = (_node, key) => (key.includes('/fencing/') ? 'down' : null)
  await cluster.runFor(20_000)
  await sellAndCopy(cluster)
  await expect(restore(bucket)).rejects.toThrow(`${old}, written from`)
  await successor.runFor(40_000)
  const { id } = await sellAndCopy(successor)
  const { shop, notes } = await restore(bucket)
  expect(shop.orders.get(id)).not.toBeNull()
  expect(notes).toContain(`not in it: changes of cluster ${old}, which stay in the bucket`)
})

test('a node that souk recover --copy has turned into a test copy does not stop the live shop’s nodes, and stays a test copy after another souk recover without --copy', async () => {
  const { cluster, bucket, survivor } = await loseSecondary()
  for (const copy of [true, false]) {
    await recoverHost(cluster, survivor, { bucket, copy })
    survivor.start()
    await cluster.runFor(10_000)
    expect(survivor.api.isCopy()).toBe(true)
    expect(cluster.up.length).toBe(3)
    expect(cluster.hosts.flatMap(({ parts }) => parts.siblings.nodes())).toEqual([])
    survivor.kill()
  }
  await sell(cluster)
})
