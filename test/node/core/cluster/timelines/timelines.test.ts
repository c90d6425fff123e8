// @module-tag quick

/**
 * Every restore and recovery uses number ranges of its own, and cursors from other timelines are recognized.
 */

import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { skipAhead } from '#node/core/cluster/timelines/timeline.ts'
import type { SerializedStores } from '#node/core/state/storage.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { recoverHost } from '#test/fixtures/recovered-host.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { checkTimelines, recordTimelines } from '#test/sim/checkers/timelines.ts'
import { probeCluster, sellLamp } from '#test/sim/faults/second-restore.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { ClusterId } from '#util/ids.ts'

const first = (cluster: SimulatedCluster): Host => cluster.up[0] as Host
const backUp = (cluster: SimulatedCluster): Promise<Buffer> => cluster.run(takeBackup(first(cluster)))
const newestEvent = (cluster: SimulatedCluster): number => first(cluster).stores.shop.events.newest()
const read = (cluster: SimulatedCluster, after: number) =>
  cluster.run(first(cluster).api.feed.read({ after, types: [], limit: 100 }))

async function recover(cluster: SimulatedCluster, survivor: Host, images?: SerializedStores): Promise<void> {
  for (const host of cluster.up) host.kill()
  await recoverHost(cluster, survivor, images && { disk: images })
  survivor.start()
  await cluster.waitFor('the survivor is primary', () => cluster.primary === survivor)
}

test('shops restored from the same, older or later backups never reuse each other’s order numbers, event numbers or versions', async () => {
  const original = await stockedCluster(1)
  const older = await backUp(original)
  expect(await sellLamp(original)).toBe('S-000001')
  const newer = await backUp(original)
  const shops = [original]
  for (const file of [newer, newer, older])
    shops.push(await restoredCluster(file, { nodes: 1, seed: shops.length + 1 }))
  shops.push(await restoredCluster(await backUp(shops[1] as SimulatedCluster), { nodes: 1, seed: 9 }))
  const numbers: (string | null)[] = []
  for (const shop of shops) numbers.push(await sellLamp(shop))
  expect(numbers.slice(0, 2)).toEqual(['S-000002', expect.stringMatching(/^S-\d{12}$/)])
  const record = await recordTimelines(shops.map((shop, index) => probeCluster(`shop ${index}`, shop)))
  expect(record.resumptions.length).toBe(40)
  expect(checkTimelines(record)).toEqual([])
  // Catalog versions and log indexes are used as ETags.
  const views = shops.map((shop) => first(shop).api.cluster.view())
  for (const values of [views.map(({ catalog }) => catalog.version), views.map((view) => view.appliedIndex)])
    expect(new Set(values.map((value) => Math.floor(value / 1e9))).size).toBe(shops.length)
})

test('after a restore, the event feed continues from a position in the backup, and rejects a later position with the last shared event', async () => {
  const cluster = await stockedCluster(1)
  await sellLamp(cluster)
  const fork = newestEvent(cluster)
  const file = await backUp(cluster)
  await sellLamp(cluster)
  const restored = await restoredCluster(file, { nodes: 1 })
  await sellLamp(restored)
  const { events } = await read(restored, fork - 1)
  expect(events).toMatchObject([{ number: fork }, { type: 'shop.restored', fork }, { type: 'order.placed' }])
  await expect(read(restored, fork + 1)).rejects.toMatchObject({ code: 'other-timeline', data: { fork } })
  const foreign = read(cluster, newestEvent(restored))
  await expect(foreign).rejects.toMatchObject({ code: 'other-timeline', data: { fork: null } })
})

test('recovering from a node that lacks the latest order reuses no order or event number, even if it is done twice from one disk', async () => {
  const cluster = await stockedCluster(3)
  const survivor = cluster.up.findLast((host) => host !== cluster.primary) as Host
  const numbers = [await sellLamp(cluster)]
  await cluster.waitFor('it has the order', () => survivor.stores.shop.orders.state().count === 1)
  survivor.kill()
  const copy = survivor.image()
  numbers.push(await sellLamp(cluster))
  const lost = newestEvent(cluster)
  const version = first(cluster).api.catalog.version()
  for (let count = 0; count < 2; count += 1) {
    await recover(cluster, survivor, copy)
    numbers.push(await sellLamp(cluster))
    await expect(read(cluster, lost + 1)).rejects.toMatchObject({ code: 'other-timeline' })
    expect(survivor.api.catalog.version()).toBeGreaterThan(version + 1e9)
  }
  expect(new Set(numbers).size).toBe(4)
})

test('when an isolated primary is recovered, its uncommitted order gets a new number, since the other nodes may have used the old one', async () => {
  const cluster = await stockedCluster(3)
  const survivor = cluster.primary as Host
  const others = cluster.hosts.filter((host) => host !== survivor)
  const guest = cluster.findGuestWithServerSet(survivor.name)
  await cluster.add(guest, survivor)
  cluster.isolate(survivor)
  const { order } = await cluster.run(survivor.api.orders.place(guest, { key: 'alone', hash: '*' }))
  expect(order.status).toBe('pending')
  survivor.kill()
  await cluster.waitFor('the others have a primary', () => others.includes(cluster.primary as Host))
  expect(await sellLamp(cluster)).toBe('S-000001')
  for (const host of others) host.kill()
  await recoverHost(cluster, survivor)
  expect(survivor.start().stores.shop.orders.get(order.id)?.number).toMatch(/^S-\d{12}$/)
})

test('an acknowledged order keeps its number when the cluster is recovered from a follower that had not applied it yet', async () => {
  const cluster = await stockedCluster(3)
  const primary = cluster.primary as Host
  const [survivor, other] = cluster.hosts.filter((host) => host !== primary) as [Host, Host]
  const guest = cluster.findGuestWithServerSet(primary.name)
  await cluster.add(guest, primary)
  other.kill()
  const placing = primary.api.orders.place(guest, { key: 'last', hash: '*' })
  await cluster.waitFor('the primary has applied it', () => primary.stores.shop.orders.state().count === 1)
  expect(survivor.stores.shop.orders.state().count).toBe(0)
  survivor.kill()
  const { order } = await cluster.run(placing)
  await recover(cluster, survivor)
  expect(survivor.stores.shop.orders.get(order.id)?.number).toBe('S-000001')
})

test('a cluster recovered from a non-voter does not start its order and event numbers from the beginning', async () => {
  const cluster = await stockedCluster(2, { eligible: 1 })
  await sellLamp(cluster)
  const known = newestEvent(cluster)
  await recover(cluster, cluster.host('n2'))
  expect(await sellLamp(cluster)).toMatch(/^S-\d{12}$/)
  await expect(read(cluster, known)).rejects.toMatchObject({ code: 'too-old' })
})

test('over a thousand consecutive restores, counters skip more than a billion each time and stay within 15 digits', () => {
  let newest = 0
  for (let count = 0; count < 1_000; count += 1) {
    const id = createHash('md5').update(String(count)).digest('hex') as ClusterId
    const next = skipAhead(newest, id)
    expect(next - newest).toBeGreaterThan(1e9)
    newest = next
  }
  expect(newest).toBeLessThan(1e15)
})
