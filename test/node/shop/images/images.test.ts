/** Image storage and replication in simulated clusters. */

import { expect, test } from 'vitest'
import { imageStoreRpc } from '#node/shop/images/messages.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { slowDownImages } from '#test/sim/faults/losses.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { dayMs } from '#util/durations.ts'
import { formatImageUrl, type ImageName, type ImageSize } from '#util/image.ts'

const createSizes = (seed: number): ImageSize[] =>
  [160, 320].map((width) => ({ width, height: width, bytes: Buffer.alloc(width * 10, seed) }))

const holders = (cluster: SimulatedCluster, name: ImageName): string[] =>
  cluster.hosts.filter(({ images }) => images.files.has(name)).map((host) => host.name)

async function isServed(cluster: SimulatedCluster, host: Host, name: ImageName): Promise<boolean> {
  const size = await cluster.run(host.api.images.size(name, 320))
  return size !== null && Buffer.from(size.bytes).equals(createSizes(1)[1]?.bytes ?? Buffer.alloc(0))
}

/** Sets the images of the test product. */
async function setProductImages(cluster: SimulatedCluster, ...names: ImageName[]): Promise<void> {
  const images = names.map((name) => ({ src: formatImageUrl({ name, width: 320, height: 320 }), alt: '' }))
  await cluster.changeCatalog(replace('lamp', { images, variants: [variant('LAMP', 1_000)] }))
}

test('an image survives the crash of the node that acknowledged it', async () => {
  const cluster = await stockedCluster(5)
  const [first, ...others] = cluster.hosts as [Host, ...Host[]]
  const { name, acks, wanted } = await cluster.run(first.api.images.add(createSizes(1)))
  first.kill()
  expect(acks).toBe(2)
  expect(wanted).toBe(2)
  for (const host of others) {
    expect(await isServed(cluster, host, name), host.name).toBe(true)
  }
})

test.each(['the receiving node', 'a replica'])(
  'an image upload responds only after %s has written the file',
  async (who) => {
    const cluster = await stockedCluster(3)
    const [first, ...others] = cluster.hosts as [Host, ...Host[]]
    const slow = who === 'a replica' ? others : [first]
    for (const host of slow) slowDownImages(host, 200)
    const { name, acks } = await cluster.run(first.api.images.add(createSizes(1)))
    expect(acks).toBe(2)
    expect(slow.some(({ images }) => images.files.has(name))).toBe(true)
  },
)

test('the upload result reports when there is only one replica', async () => {
  const cluster = await stockedCluster(3)
  const [first, ...others] = cluster.hosts as [Host, ...Host[]]
  for (const host of others) cluster.cut(first, host)
  expect(await cluster.run(first.api.images.add(createSizes(1)))).toMatchObject({ acks: 1, wanted: 2 })
})

test('an uploaded image’s second replica is placed in another zone', async () => {
  const cluster = await stockedCluster(5, { zones: 'aaaab' })
  const { name } = await cluster.run((cluster.hosts[0] as Host).api.images.add(createSizes(1)))
  expect(holders(cluster, name)).toEqual(['n1', 'n5'])
})

test('existing, new and returning members all get the referenced images', async () => {
  const cluster = await stockedCluster(4)
  const [first, , , away] = cluster.hosts as [Host, Host, Host, Host]
  away.kill()
  const { name } = await cluster.run(first.api.images.add(createSizes(1)))
  await setProductImages(cluster, name)
  await cluster.waitFor('all others have it', () => holders(cluster, name).length === 3)
  await cluster.bringBack(away)
  await cluster.join()
  expect(await cluster.until(() => holders(cluster, name).length === 5)).toBe(true)
})

test('an unreadable file does not block the replication of other images', async () => {
  const cluster = await stockedCluster(2)
  const [first, second] = cluster.hosts as [Host, Host]
  const broken = await cluster.run(first.api.images.add(createSizes(1)))
  const { name } = await cluster.run(first.api.images.add(createSizes(2)))
  second.images.files.clear()
  const read = second.images.read.bind(second.images)
  second.images.read = async (requested, ...part) => {
    if (requested === broken.name) throw new Error('EIO: i/o error, read')
    return await read(requested, ...part)
  }
  await setProductImages(cluster, broken.name, name)
  expect(await cluster.until(() => second.images.files.has(name))).toBe(true)
})

test('concurrent requests for a missing image share one transfer', async () => {
  const cluster = await stockedCluster(2)
  const [first, second] = cluster.hosts as [Host, Host]
  const { name } = await cluster.run(first.api.images.add(createSizes(1)))
  second.images.files.clear()
  cluster.sent.length = 0
  const requests = Array.from({ length: 50 }, async () => await second.api.images.size(name, 160))
  expect((await cluster.run(Promise.all(requests))).every((size) => size?.width === 160)).toBe(true)
  expect(cluster.sent.filter(({ request }) => request.kind === 'image-get')).toHaveLength(1)
})

test('requests for unknown images do not starve replication', async () => {
  const cluster = await stockedCluster(2)
  const [first, second] = cluster.hosts as [Host, Host]
  const { name } = await cluster.run(first.api.images.add(createSizes(1)))
  second.images.files.clear()
  const strange = Array.from({ length: 50 }, (_, place) => String(place).padStart(32, '0') as ImageName)
  const requests = Promise.allSettled(strange.map((one) => second.api.images.size(one, 160)))
  expect(await cluster.run(second.parts.images.file(name))).not.toBeNull()
  expect((await cluster.run(requests)).map(({ status }) => status)).toContain('rejected')
})

test('a corrupt image is fetched again, and a file with a wrong hash is rejected', async () => {
  const cluster = await stockedCluster(2)
  const [first, second] = cluster.hosts as [Host, Host]
  const { name } = await cluster.run(first.api.images.add(createSizes(1)))
  const kept = second.images.files.get(name)
  expect(kept).toBeDefined()
  kept?.file.subarray(-100).fill(0)
  expect(await isServed(cluster, second, name)).toBe(true)
  expect(second.images.files.get(name)?.file).toEqual(first.images.files.get(name)?.file)
  second.images.files.clear()
  first.parts.images.readLocal = async () => Buffer.from('something else')
  const sent = cluster.request(first, second, imageStoreRpc, { name })
  await expect(cluster.run(sent)).rejects.toMatchObject({ code: 'not-found' })
  expect(second.images.files.has(name)).toBe(false)
  expect(await cluster.run(second.api.images.size('0'.repeat(32) as ImageName, 160))).toBeNull()
})

test('an image is deleted after nothing has referred to it for 90 days', async () => {
  const cluster = await stockedCluster(1)
  const [host] = cluster.hosts as [Host]
  const named = await cluster.run(host.api.images.add(createSizes(1)))
  const forgotten = await cluster.run(host.api.images.add(createSizes(2)))
  await setProductImages(cluster, named.name)
  const left = async (days: number): Promise<ImageName[]> => {
    cluster.setClusterTime(days * dayMs)
    await cluster.run(host.parts.imageMaintenance.collectGarbage())
    return [...host.images.files.keys()]
  }
  expect(await left(89)).toEqual([named.name, forgotten.name])
  expect(await left(91)).toEqual([named.name])
  await setProductImages(cluster)
  expect(await left(180)).toEqual([named.name])
  expect(await left(182)).toEqual([])
})

test('a backup contains the images of all products', async () => {
  const cluster = await stockedCluster(3)
  const { name } = await cluster.run((cluster.hosts[0] as Host).api.images.add(createSizes(1)))
  await setProductImages(cluster, name)
  const file = await cluster.run(takeBackup(cluster.hosts[2] as Host))
  const restored = await restoredCluster(file)
  for (const host of restored.hosts) expect(await isServed(restored, host, name)).toBe(true)
})
