/** Backups that upload only the carts that have changed. */

import { expect, test } from 'vitest'
import type { ShopStores } from '#node/modules.ts'
import { isDifferentialEnough } from '#node/ops/backup/bucket/backup-plan.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { dayMs } from '#util/durations.ts'
import { findText, listKeys, restore, sell, sellAndCopy, startShop } from './bucket-shop.ts'

const everyMs = 10_000
const email = 'ada@example.test'

async function start(nodes: number, keep = 24) {
  const { cluster, bucket } = await startShop(nodes, { everyMs, keep, replayShareMax: Infinity })
  const backUp = () => cluster.runFor(everyMs + 4_000)
  const addCart = (user = cluster.guest()) => cluster.add(user, cluster.primary!).then(() => user)
  const startDay = async (day: number): Promise<void> => {
    cluster.setClusterTime(day * dayMs)
    await sell(cluster)
    await backUp()
  }
  return { cluster, bucket, backUp, addCart, startDay }
}

function listCarts({ local: { carts } }: Pick<ShopStores, 'local'>): string[] {
  return carts.users(null, 1_000).map((user) => `${user} ${carts.head(user)!.hash}`)
}

test('differential backups restore added, changed and deleted carts, and upload few unchanged carts even after the writing node changes', async () => {
  const { cluster, bucket, backUp, addCart, startDay } = await start(3)
  const users = Array.from({ length: 250 }, () => cluster.guest())
  for (const user of users) await addCart(user)
  await backUp()
  const readListBytes = (): number => bucket.objects.get(listKeys(bucket, 'carts').at(-1)!)!.byteLength
  const allBytes = readListBytes()
  await startDay(1)
  await addCart(users[0])
  await backUp()
  await cluster.makePrimary(cluster.hosts.find((host) => host !== cluster.primary)!)
  for (const { stores } of cluster.hosts) stores.local.carts.delete(users[1]!)
  await addCart()
  await backUp()
  const { stores, carts } = await restore(bucket, { checksAll: true })
  expect(listCarts(stores)).toEqual(listCarts(cluster.primary!.stores))
  expect(carts).toBe(251)
  expect(listKeys(bucket, 'full')).toHaveLength(2)
  expect(readListBytes()).toBeLessThan(allBytes / 2)
  const writes = bucket.writes.length
  await backUp()
  expect(bucket.writes).toHaveLength(writes)
})

test('restoring to a time before an order brings back the cart that was checked out', async () => {
  const { cluster, bucket, backUp, addCart } = await start(1)
  const user = await addCart()
  await backUp()
  const before = listCarts(cluster.primary!.stores)
  await sell(cluster, email, user)
  const toMs = cluster.primary!.stores.shop.lastChange().atMs - 1
  await backUp()
  const { stores, orders } = await restore(bucket, { toMs })
  expect({ orders, carts: listCarts(stores) }).toEqual({ orders: 0, carts: before })
  expect(listKeys(bucket, 'full')).toHaveLength(1)
})

test('retention keeps a full backup and its log for as long as a recent differential backup builds on them', async () => {
  const { cluster, bucket, backUp, addCart, startDay } = await start(1, 3)
  await sellAndCopy(cluster)
  const toMs = wallStartMs + cluster.nowMs
  const addBackups = async (count: number): Promise<void> => {
    for (let left = count; left > 0; left -= 1) await addCart().then(backUp)
  }
  await addBackups(4)
  expect(listKeys(bucket, 'carts')).toHaveLength(3)
  await startDay(1)
  expect((await restore(bucket, { toMs })).orders).toBe(1)
  await addBackups(3)
  expect(['full', 'carts', 'log'].map((kind) => listKeys(bucket, kind).length)).toEqual([1, 3, 0])
  expect(await restore(bucket, { checksAll: true })).toMatchObject({ orders: 2, carts: 9 })
  expect(cluster.primary!.api.backupDamage.latest()).toBeNull()
})

test('erased personal data disappears from the log segments and the differential backups within --backup-keep + 2 backup intervals', async () => {
  const { cluster, bucket, backUp } = await start(1, 4)
  const { api } = cluster.primary!
  const { id, user } = await sell(cluster, email)
  await cluster.run(api.orders.change(id, { to: 'shipped' }))
  await backUp()
  expect(findText(bucket, user).join()).toContain('/carts/')
  await cluster.run(api.erasures.erase(email))
  await cluster.runFor(6 * everyMs)
  expect(findText(bucket, email)).toEqual([])
  expect(findText(bucket, user).join()).not.toContain('/carts/')
})

test('a restore names a damaged differential backup, and the shop replaces one that is damaged or deleted', async () => {
  const { cluster, bucket, backUp, addCart } = await start(1)
  await addCart().then(backUp)
  await addCart().then(backUp)
  await bucket.delete(listKeys(bucket, 'carts').at(-1)!)
  await backUp()
  expect((await restore(bucket)).carts).toBe(2)
  const key = listKeys(bucket, 'carts').at(-1)!
  bucket.objects.set(key, bucket.objects.get(key)!.toReversed())
  await expect(restore(bucket)).rejects.toThrow(`${key} fails its checksum`)
  expect((await restore(bucket, { allowIncomplete: true })).carts).toBe(1)
  await cluster.poll('it is repaired', () =>
    Boolean(cluster.primary!.api.backupDamage.latest()?.repairedAtMs),
  )
  expect((await restore(bucket)).carts).toBe(2)
})

test('a shop of 70 MB takes a full backup instead of a differential one after many log segments or a large import', async () => {
  const { bucket } = await start(1)
  const own = (await listBucket(bucket)).timelines[0]!
  const full = own.full[0]!
  const isEnough = (length: number, sizeBytes: number): boolean => {
    const part = [{ ...own.part[0]!, key: 'part-70000000-nonce-checksum' }]
    const segment = { ...own.log[0]!, through: full.index + 1, key: `log-${sizeBytes}-nonce-checksum` }
    const log = Array.from({ length }, () => segment)
    return isDifferentialEnough({ ...own, part, log }, full, { nowMs: full.atMs, erasedIndex: 0 })
  }
  expect(isEnough(273, 2_000)).toBe(true)
  expect(isEnough(1_000, 500)).toBe(false)
  expect(isEnough(1, 5e6)).toBe(false)
})
