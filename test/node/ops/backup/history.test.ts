// @module-tag quick

/** What the simulator's snapshots, clones and takeovers (`test/sim/faults/host-copies.ts`) don't check. */

import { expect, test } from 'vitest'
import { createKey, formatStem } from '../../../../node/ops/backup/bucket/keys.ts'
import { listBucket } from '../../../../node/ops/backup/bucket/listing.ts'
import { encodeBlock, encodeObject } from '../../../../node/ops/backup/bucket/objects.ts'
import { splitHistories } from '../../../../node/ops/backup/history/histories.ts'
import { fenceShop } from '../../../../node/ops/backup/history/takeover.ts'
import { initialCheckoutSettings } from '../../../../node/shop/quotes/checkout-settings.ts'
import { dayMs } from '../../../../node/util/durations.ts'
import { extendGenerations, findForkIndex } from '../../../../node/util/generations.ts'
import type { ClusterId } from '../../../../node/util/ids.ts'
import { seed } from '../../../harness/settings.ts'
import { copyFaults, runHostCopies, type CopyFault } from '../../../sim/faults/host-copies.ts'
import type { Host } from '../../../sim/machines/host.ts'
import { MemoryImageStorage } from '../../../sim/machines/memory-image-storage.ts'
import { SimKeyring } from '../../../sim/machines/network.ts'
import { addPoster, listKeys, restore, sell, sellAndCopy, startShop, waitForCopy } from './bucket-shop.ts'

/** Returns the function that boots the host from its present disk. */
function takeSnapshot(host: Host): () => void {
  const disk = host.image()
  return () => {
    host.kill()
    host.restore(disk)
    host.images = new MemoryImageStorage()
    host.start()
  }
}

test.for(Object.keys(copyFaults) as CopyFault[])(
  'one history after: %s',
  { tags: 'scale' },
  async (fault) => {
    expect((await runHostCopies(seed, { chosen: [fault] })).violations).toEqual([])
  },
)

test.for([
  ['a1 b5', 'a1 b5', Infinity],
  ['a1', 'a1 b5', 4],
  ['a1 b5', 'a1 c7', 4],
  ['a1 b5 c7 d9', 'c7 e8', 7],
  ['a1', 'c7 d9', 6],
] as const)('%s and %s agree through %d', ([one, other, index]) => {
  const parse = (text: string) => text.split(' ').map((word) => ({ id: word[0]!, index: Number(word[1]) }))
  expect(findForkIndex(parse(one), parse(other))).toBe(index)
  expect(findForkIndex(parse(other), parse(one))).toBe(index)
})

test('two upgrades of a log without generations fork at the earlier one', () => {
  const upgrade = (index: number, data: string) => extendGenerations([], [{ index, kind: 'noop', data }])
  expect(findForkIndex(upgrade(50, 'a'), upgrade(90, 'b'))).toBe(49)
})

test('a planted record that unpacks to more than any real one is not parsed', async () => {
  const { cluster, bucket } = await startShop(1)
  const list = async () => (await listBucket(bucket)).timelines[0]!
  const generations = [{ id: 'f'.repeat(16), index: 0 }]
  const stem = formatStem({ ...(await list()), writtenBy: generations }, 'history', {
    index: 9,
    startedAtMs: 0,
  })
  const bytes = encodeObject([encodeBlock([{ generations, rivals: [], padding: ' '.repeat(1e6) }])])
  await bucket.put(createKey(stem, bytes, cluster.random), bytes)
  expect(await splitHistories(bucket, await list())).toHaveLength(1)
})

test.for([1, 24])('a snapshot gets images, carts and erasures back, if %d backups are kept', async (keep) => {
  const { cluster } = await startShop(1, { everyMs: 10_000, keep })
  const host = cluster.primary!
  const { id } = await sellAndCopy(cluster, 'erased@example.test')
  const boot = takeSnapshot(host)
  const image = await addPoster(cluster)
  const user = cluster.guest()
  await cluster.run(host.api.orders.change(id, { to: 'shipped' }))
  await cluster.run(host.api.erasures.erase('erased@example.test'))
  await cluster.add(user, host, 2)
  await cluster.runFor(25_000)
  boot()
  await cluster.waitFor('it is ready', () => host.api.cluster.ready().ready)
  expect(host.stores.shop.orders.get(id)!.contact).toBeFalsy()
  expect(cluster.quantities(user)).toEqual([2])
  await cluster.poll('it has the image', () => host.parts.imageInventory.has(image))
  await cluster.poll('it is healthy', () => host.api.cluster.view().condition.state === 'well')
})

test('what the secret has not signed changes no node, and is a trouble', async () => {
  const { cluster } = await startShop(1)
  const host = cluster.primary!
  const boot = takeSnapshot(host)
  const { keys } = host
  host.changeKeys(['another'])
  const { id } = await sellAndCopy(cluster)
  host.changeKeys(keys)
  boot()
  await sellAndCopy(cluster)
  expect(host.stores.shop.orders.get(id)).toBeNull()
  expect(host.stores.shop.timelines.current()).toBeNull()
  expect(host.api.cluster.view().condition.sentence).toContain('second history')
})

test('a damaged segment does not keep the shop closed, and no number is given again', async () => {
  const { cluster, bucket } = await startShop(1)
  const host = cluster.primary!
  const boot = takeSnapshot(host)
  const kept = await sellAndCopy(cluster)
  const lost = await sellAndCopy(cluster)
  const key = listKeys(bucket, 'log').at(-1)!
  await bucket.put(key, bucket.objects.get(key)!.with(0, 0))
  boot()
  await cluster.poll('it has recorded the fork', () => host.stores.shop.rivals.get().index > 0)
  expect(host.starts).toBe(2)
  expect(host.stores.shop.orders.review.list(9)).toEqual([kept.id])
  expect((await sell(cluster)).number).not.toBe(lost.number)
})

test('a known history that has lost its record forks nothing, and stays out of a restore', async () => {
  const { cluster, bucket } = await startShop(1)
  const host = cluster.primary!
  const boot = takeSnapshot(host)
  boot()
  await sellAndCopy(cluster)
  const records = listKeys(bucket, 'history')
  bucket.findFault = () => 'down'
  boot()
  await sell(cluster)
  bucket.findFault = () => null
  await cluster.poll('it has recorded the fork', () => host.stores.shop.rivals.get().index > 0)
  await sellAndCopy(cluster)
  for (const key of records) await bucket.delete(key)
  await cluster.runFor(15_000)
  expect(host.stores.shop.rivals.get().rivals).toHaveLength(1)
  expect((await restore(bucket)).orders).toBe(2)
})

test('jobs wait for a bucket that is down at the start, but not for good', async () => {
  const { cluster, bucket } = await startShop(1)
  const host = cluster.primary!
  bucket.findFault = () => 'down'
  takeSnapshot(host)()
  await sell(cluster)
  expect(host.parts.log.mayRunJobs()).toBe(false)
  await cluster.fastForward(130_000)
  expect(host.parts.log.mayRunJobs()).toBe(true)
})

test('a snapshot does not cancel an order whose payment only the bucket has', async () => {
  const { cluster, bucket } = await startShop(1)
  const host = cluster.primary!
  const seller = { name: 'Kiln', address: '2 Market Street', taxId: '', note: '' }
  await cluster.run(host.api.quotes.configure({ ...initialCheckoutSettings, seller, payWithinHours: 1 }))
  const { id } = await sellAndCopy(cluster)
  const boot = takeSnapshot(host)
  await cluster.run(host.api.orders.change(id, { to: 'paid', reference: 'transfer' }))
  await waitForCopy(cluster)
  const invoices = host.stores.shop.invoices.listNumbers(id)
  expect(invoices).toHaveLength(1)
  host.kill()
  await cluster.runFor(dayMs / 12)
  bucket.findFault = () => 'down'
  boot()
  await cluster.runFor(150_000)
  expect(host.stores.shop.orders.get(id)!.status).toBe('placed')
  bucket.findFault = () => null
  await cluster.poll('it has caught up', () => cluster.primary?.stores.shop.orders.get(id)?.status === 'paid')
  expect(host.stores.shop.invoices.listNumbers(id)).toEqual(invoices)
})

test('a process that resumes a day later begins a generation', async () => {
  const { cluster } = await startShop(1)
  const { shop } = cluster.primary!.stores
  cluster.primary!.setClock(dayMs)
  expect(await cluster.until(() => shop.generations().length === 2)).toBe(true)
  await sellAndCopy(cluster)
})

test('members refuse a second process of a member that still runs', async () => {
  const { cluster } = await startShop(3)
  await cluster.runFor(2_000)
  const { incarnations, transport } = cluster.primary!.parts
  const { id, hello } = transport.connected()[0]!
  const end = { lastTerm: 99, lastIndex: 99 }
  const clone = { id, hello: { ...hello, ...end, starts: hello.starts + 1, incarnation: 'clone' as never } }
  expect(() => incarnations.admit(clone)).toThrow('is this host a clone?')
  cluster.host(id).kill({ dark: true })
  await cluster.runFor(3_000)
  incarnations.admit(clone)
})

test.for([null, ['another']])('a takeover with the secret %s says that it stops nobody', async (keys) => {
  const { cluster, bucket } = await startShop(1)
  const origin = cluster.primary!.stores.shop.clusterId()!
  const reported: string[] = []
  const fencing = fenceShop(
    { origin, members: [] },
    { id: 'f'.repeat(32) as ClusterId, replaces: { [origin]: 0 } },
    {
      bucket,
      random: cluster.random,
      sleep: (delayMs) => cluster.sleep(delayMs),
      isListening: async () => false,
      askShop: async () => 'https://shop.test',
      signer: keys && new SimKeyring(keys),
      isForced: true,
      report: (line) => void reported.push(line),
    },
  )
  expect(await cluster.run(fencing)).toBe(false)
  expect(reported).toEqual([expect.stringMatching(/can’t stop old hosts with.* secret/)])
})
