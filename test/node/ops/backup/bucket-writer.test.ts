/** What reaches the bucket, when, and what leaves it. */

import { expect, test } from 'vitest'
import { productionLimits } from '#node/core/log/limits.ts'
import { saveMailProgress } from '#node/shop/mail/commands.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import {
  addPoster,
  findText,
  listKeys,
  restore,
  sell,
  sellAndCopy,
  startShop,
  waitForCopy,
} from './bucket-shop.ts'

const promisedMs = 10_000
const email = 'ada@example.test'

test('the first order of a new shop can be restored after ten seconds', async () => {
  const bucket = new SimBucket()
  const cluster = await stockedCluster(3, { backup: { bucket } })
  await sell(cluster)
  await cluster.runFor(promisedMs)
  expect((await restore(bucket)).orders).toBe(1)
  expect(listKeys(bucket, 'full').length).toBe(1)
})

const mishaps: Record<string, (writer: Host, bucket: SimBucket) => unknown> = {
  'is killed': (writer) => writer.kill(),
  'loses power': (writer) => writer.kill({ dark: true }),
  'is refused by the bucket': ({ name }, bucket) =>
    (bucket.findFault = (node) => (node === name ? 'down' : null)),
  'gets no response': ({ name }, bucket) => (bucket.findFault = (node) => (node === name ? 'hung' : null)),
  'uploads an image slowly': (_writer, bucket) =>
    (bucket.findFault = (_node, key) => (key.includes('/images/') ? 'hung' : null)),
}

test.each(Object.keys(mishaps))(
  'an order reaches the bucket within ten seconds even if the node that writes backups %s',
  async (mishap) => {
    const { cluster, bucket } = await startShop(3)
    await addPoster(cluster)
    await sell(cluster)
    expect((await restore(bucket)).orders).toBe(0)
    expect(cluster.primary!.api.cluster.view().backup?.lagMs).toBeGreaterThan(0)
    mishaps[mishap]!(cluster.primary!, bucket)
    await cluster.runFor(promisedMs)
    expect((await restore(bucket, { allowIncomplete: true })).orders).toBe(1)
    expect(listKeys(bucket, 'full').length).toBe(1)
  },
)

test.each([1, 3])(
  'stopping all %i nodes at once still uploads the last order and image to the bucket',
  async (nodes) => {
    const { cluster, bucket } = await startShop(nodes)
    await cluster.runFor(5_000)
    await sellAndCopy(cluster)
    await addPoster(cluster)
    await sell(cluster)
    await cluster.run(Promise.all(cluster.hosts.map((host) => host.stop())))
    expect(await restore(bucket)).toMatchObject({ orders: 2, images: 1 })
  },
)

test('an unresponsive bucket delays a node’s shutdown by at most three seconds', async () => {
  const { cluster, bucket } = await startShop(1)
  bucket.findFault = () => 'hung'
  await sell(cluster)
  const startMs = cluster.nowMs
  await cluster.run(cluster.primary!.stop())
  expect(cluster.nowMs - startMs).toBeLessThan(3_100)
})

test('a steady stream of new images does not increase the reported backup lag while the uploads keep up', async () => {
  const { cluster } = await startShop(1)
  const { api } = cluster.primary!
  for (const endMs = cluster.nowMs + 4_000; cluster.nowMs < endMs; await cluster.runFor(10))
    void api.images.add([{ width: 160, height: 160, bytes: cluster.random.bytes(99) }])
  expect(api.cluster.view().backup?.lagMs).toBeLessThan(1_500)
})

test('an idle shop stays healthy and writes nothing to the bucket, even after all its nodes have restarted', async () => {
  const { cluster, bucket } = await startShop(3, { everyMs: 10_000, keep: 2 })
  await addPoster(cluster)
  await sell(cluster)
  await cluster.runFor(25_000)
  const writes = [...bucket.writes]
  const index = cluster.primary!.parts.raftDriver.appliedIndex
  await cluster.makePrimary(cluster.hosts.find((host) => host !== cluster.primary)!)
  await cluster.runFor(30_000)
  expect(bucket.writes).toEqual(writes)
  for (const host of cluster.hosts) host.kill()
  for (const host of cluster.hosts) host.start()
  await cluster.fastForward(660_000)
  expect(bucket.writes).toEqual(writes)
  const { condition, backup, appliedIndex } = cluster.host('n2').api.cluster.view()
  expect(condition.state).toBe('well')
  expect(backup?.lagMs).toBe(0)
  expect(backup!.ageMs!).toBeGreaterThan(600_000)
  expect(appliedIndex).toBeGreaterThan(index)
  await sellAndCopy(cluster)
  expect((await restore(bucket, { checksAll: true })).orders).toBe(2)
})

test('saving the progress of the email queue causes no upload to the bucket', async () => {
  const { cluster, bucket } = await startShop(1)
  const writes = [...bucket.writes]
  const checkpoint = { revision: 0, writer: 'test', readers: [] }
  expect(await cluster.run(cluster.primary!.parts.log.submit(saveMailProgress, checkpoint))).toBe(true)
  await cluster.runFor(promisedMs)
  expect(bucket.writes).toEqual(writes)
})

test('a cart change is backed up at the next interval even if nothing else has changed', async () => {
  const { cluster, bucket } = await startShop(3, { everyMs: 10_000 })
  await cluster.runFor(15_000)
  await cluster.add(cluster.guest(), cluster.host('n2'))
  await cluster.runFor(15_000)
  expect((await restore(bucket)).carts).toBe(1)
})

test.each(['down', 'hung', 'full'] as const)(
  'a bucket that is %s delays no order, is reported by every node, and gets the missed orders when it recovers',
  async (fault) => {
    const limits = { ...productionLimits, logEntriesMax: 4, logStepEntriesMax: 2 }
    const { cluster, bucket } = await startShop(4, {}, { eligible: 3, limits })
    bucket.findFault = () => fault
    for (let count = 0; count < 10; count += 1) {
      const startMs = cluster.nowMs
      await sell(cluster)
      expect(cluster.nowMs - startMs).toBeLessThan(200)
      await cluster.runFor(1_500)
    }
    for (const { api } of cluster.hosts)
      expect(api.cluster.view().condition.sentence).toMatch(/the newest copy is \d\d s old/)
    bucket.findFault = () => null
    await waitForCopy(cluster)
    expect((await restore(bucket)).orders).toBe(10)
    expect(listKeys(bucket, 'full').length).toBe(1)
    await cluster.poll('all are healthy', () =>
      cluster.hosts.every(({ api }) => api.cluster.view().condition.state === 'well'),
    )
  },
)

test('erased personal data is purged from the node’s log even while the bucket is down, and a new full backup is taken when the bucket is back', async () => {
  const { cluster, bucket } = await startShop(3)
  const { api } = cluster.primary!
  const { id, history } = await sellAndCopy(cluster, email)
  const toMs = Date.parse(history.at(-1)!.at)
  bucket.findFault = () => 'down'
  await cluster.run(api.orders.change(id, { to: 'shipped' }))
  await cluster.run(api.erasures.erase(email))
  await cluster.poll('all have purged', () =>
    cluster.hosts.every(({ stores }) => stores.local.revocations.purgedIndex() > 0),
  )
  await sell(cluster)
  bucket.findFault = () => null
  await waitForCopy(cluster)
  expect((await restore(bucket, { checksAll: true })).orders).toBe(2)
  expect((await restore(bucket, { toMs })).shop.orders.get(id)!.contact).toBeUndefined()
  await expect(restore(bucket, { toMs: toMs + 5_000 })).rejects.toThrow('the log has a gap')
})

test('erased personal data disappears from the bucket of a quiet shop within --backup-keep + 2 backup intervals', async () => {
  const { cluster, bucket } = await startShop(1, { everyMs: 20_000, keep: 5 })
  const { api } = cluster.primary!
  await cluster.run(api.orders.change((await sell(cluster, email)).id, { to: 'shipped' }))
  await cluster.runFor(25_000)
  expect(findText(bucket, email).join()).toMatch(/\/log\/.*\/part\//)
  await cluster.run(api.erasures.erase(email))
  await cluster.runFor(7 * 20_000)
  expect(findText(bucket, email)).toEqual([])
  expect((await restore(bucket, { checksAll: true })).orders).toBe(1)
})

test('restoring a daily backup erases the personal data that was erased after it, even if retention has deleted the log of that time', async () => {
  const { cluster, bucket } = await startShop(1, { everyMs: 10_000, keep: 1, keepDays: 1 })
  const { api } = cluster.primary!
  const { id } = await sell(cluster, email)
  await cluster.run(api.orders.change(id, { to: 'shipped' }))
  await cluster.runFor(12_000)
  // The day's first backup is then the one with the order.
  for (const key of listKeys(bucket, 'full').slice(0, -1)) await bucket.delete(key)
  const toMs = wallStartMs + cluster.nowMs + 5_000
  await cluster.runFor(10_000)
  await cluster.run(api.erasures.erase(email))
  await cluster.runFor(25_000)
  await sellAndCopy(cluster)
  expect(findText(bucket, email)).toHaveLength(1)
  const refusal = await restore(bucket, { toMs }).catch(String)
  const time = /only full backups are kept.+--to (\S+)/.exec(refusal as string)![1]!
  const { shop, orders } = await restore(bucket, { toMs: Date.parse(time) })
  expect(orders).toBe(1)
  expect(shop.orders.get(id)!.contact).toBeUndefined()
})

test('the shop stays healthy if the bucket’s access key is not allowed to delete', async () => {
  const { cluster, bucket } = await startShop(1, { everyMs: 10_000, keep: 1 })
  bucket.canDelete = false
  await sellAndCopy(cluster)
  await cluster.runFor(30_000)
  expect(listKeys(bucket, 'full').length).toBeGreaterThan(1)
  expect(cluster.primary!.api.cluster.view().condition.state).toBe('well')
})

test('retention keeps the newest backups with their log and images, and leaves objects that Souk didn’t write', async () => {
  const { cluster, bucket } = await startShop(1, { everyMs: 10_000, keep: 2 })
  await bucket.put('shops/notes.txt', Buffer.from('mine'))
  const first = await addPoster(cluster)
  await cluster.runFor(15_000)
  const second = await addPoster(cluster)
  await cluster.run(cluster.primary!.parts.imageInventory.delete(first))
  const counts: number[] = []
  for (let count = 0; count < 4; count += 1) {
    await sell(cluster)
    await cluster.runFor(11_000)
    counts.push(listKeys(bucket, 'images').length)
  }
  await cluster.runFor(15_000)
  expect(counts).toEqual([2, 1, 1, 1])
  expect(bucket.writes.filter((write) => write.includes(second))).toHaveLength(1)
  expect(['full', 'part', 'log'].map((kind) => listKeys(bucket, kind).length)).toEqual([2, 2, 1])
  expect(bucket.objects.has('shops/notes.txt')).toBe(true)
  expect((await restore(bucket, { checksAll: true })).orders).toBe(4)
})

test.each(['log', 'part', 'full', 'images'])(
  'objects that somebody deleted from %s/ are uploaded again, even by an idle shop',
  async (kind) => {
    const { cluster, bucket } = await startShop(1)
    await addPoster(cluster)
    await sellAndCopy(cluster)
    await cluster.runFor(2_000)
    for (const key of listKeys(bucket, kind)) await bucket.delete(key)
    await cluster.fastForward(610_000)
    expect(await restore(bucket, { checksAll: true })).toMatchObject({ orders: 1, images: 1 })
  },
)

test('a large backup is uploaded in parts, and a failed part is retried under a new key', async () => {
  const { cluster, bucket } = await startShop(1, { everyMs: 20_000, keep: 1 })
  for (let count = 0; count < 100; count += 1)
    await cluster.changeCatalog(
      replace(`p${count}`, {
        description: cluster.random.bytes(30_000).toBase64(),
        variants: [variant(`P${count}`)],
      }),
    )
  let parts = 0
  bucket.findFault = (_node, key) => (key.includes('/part/') && ++parts === 2 ? 'unanswered' : null)
  await cluster.runFor(30_000)
  expect(listKeys(bucket, 'part').length).toBeGreaterThan(2)
  expect(listKeys(bucket, 'log')).toEqual([])
  expect((await restore(bucket, { checksAll: true })).catalogVersion).toBe(101)
})

test('a different shop with the same --backup-to writes nothing to the bucket, and its status says why', async () => {
  const { bucket } = await startShop(1)
  const writes = [...bucket.writes]
  const other = await stockedCluster(3, { seed: 2, backup: { bucket, everyMs: 1_000, keep: 1 } })
  await addPoster(other)
  await other.runFor(20_000)
  expect(bucket.writes).toEqual(writes)
  expect(other.primary!.api.cluster.view().condition.remedy).toContain('holds another shop')
})
