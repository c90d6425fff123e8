/** Where pictures are, in whole clusters in virtual time. */
import { expect, test } from 'vitest'
import { dayMs } from '../../../node/kit/ids.ts'
import { addressOf } from '../../../node/pictures/picture.ts'
import type { PictureName, PictureSize } from '../../../node/pictures/picture.ts'
import type { Host } from '../../sim/machines/host.ts'
import { restoredCluster, takeBackup } from '../../worlds/back-ups.ts'
import { stockedCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'
import { replace, variant } from '../../worlds/store-world.ts'

const sizesOf = (seed: number): PictureSize[] =>
  [160, 320].map((width) => ({ width, height: width, bytes: Buffer.alloc(width * 10, seed) }))

const holders = (cluster: SimulatedCluster, name: PictureName): string[] =>
  cluster.hosts.filter(({ pictures }) => pictures.files.has(name)).map((host) => host.name)

async function isServed(cluster: SimulatedCluster, host: Host, name: PictureName): Promise<boolean> {
  const size = await cluster.run(host.api.pictures.size(name, 320))
  return size !== null && Buffer.from(size.bytes).equals(sizesOf(1)[1]?.bytes ?? Buffer.alloc(0))
}

/** Gives the lamp this picture. */
async function show(cluster: SimulatedCluster, ...names: PictureName[]): Promise<void> {
  const images = names.map((name) => ({ src: addressOf({ name, width: 320, height: 320 }), alt: '' }))
  await cluster.changeCatalog(replace('lamp', { images, variants: [variant('LAMP', 1_000)] }))
}

test('a node dies right after it took a picture, and all others serve it', async () => {
  const cluster = await stockedCluster(5)
  const [first, ...others] = cluster.hosts as [Host, ...Host[]]
  const { name, acks, wanted } = await cluster.run(first.api.pictures.add(sizesOf(1)))
  first.kill()
  expect([acks, wanted]).toEqual([2, 2])
  for (const host of others)
    expect([host.name, await isServed(cluster, host, name)]).toEqual([host.name, true])
})

test('the answer says so when only one disk has a picture', async () => {
  const cluster = await stockedCluster(3)
  const [first, ...others] = cluster.hosts as [Host, ...Host[]]
  for (const host of others) cluster.cut(first, host)
  expect(await cluster.run(first.api.pictures.add(sizesOf(1)))).toMatchObject({ acks: 1, wanted: 2 })
})

test('of two disks one is in another zone', async () => {
  const cluster = await stockedCluster(5, { zones: 'aaaab' })
  const { name } = await cluster.run((cluster.hosts[0] as Host).api.pictures.add(sizesOf(1)))
  expect(holders(cluster, name)).toEqual(['n1', 'n5'])
})

test('every member gets the pictures that products name: those of today, a new one, and one that was away', async () => {
  const cluster = await stockedCluster(4)
  const [first, , , away] = cluster.hosts as [Host, Host, Host, Host]
  away.kill()
  const { name } = await cluster.run(first.api.pictures.add(sizesOf(1)))
  await show(cluster, name)
  await cluster.waitFor('all others have it', () => holders(cluster, name).length === 3)
  await cluster.bringBack(away)
  await cluster.join()
  expect(await cluster.until(() => holders(cluster, name).length === 5)).toBe(true)
})

test('a file that the disk can’t read keeps no other picture from coming', async () => {
  const cluster = await stockedCluster(2)
  const [first, second] = cluster.hosts as [Host, Host]
  const broken = await cluster.run(first.api.pictures.add(sizesOf(1)))
  const { name } = await cluster.run(first.api.pictures.add(sizesOf(2)))
  second.pictures.files.clear()
  const read = second.pictures.read.bind(second.pictures)
  second.pictures.read = async (asked, ...part) => {
    if (asked === broken.name) throw new Error('EIO: i/o error, read')
    return await read(asked, ...part)
  }
  await show(cluster, broken.name, name)
  expect(await cluster.until(() => second.pictures.files.has(name))).toBe(true)
})

test('many visitors who want what a node lacks cost one transfer', async () => {
  const cluster = await stockedCluster(2)
  const [first, second] = cluster.hosts as [Host, Host]
  const { name } = await cluster.run(first.api.pictures.add(sizesOf(1)))
  second.pictures.files.clear()
  cluster.sent.length = 0
  const asked = Array.from({ length: 50 }, async () => await second.api.pictures.size(name, 160))
  expect((await cluster.run(Promise.all(asked))).every((size) => size?.width === 160)).toBe(true)
  expect(cluster.sent.filter(({ request }) => request.kind === 'picture-get')).toHaveLength(1)
})

test('visitors who ask for what nobody has don’t keep a node from fetching its own pictures', async () => {
  const cluster = await stockedCluster(2)
  const [first, second] = cluster.hosts as [Host, Host]
  const { name } = await cluster.run(first.api.pictures.add(sizesOf(1)))
  second.pictures.files.clear()
  const strange = Array.from({ length: 50 }, (_, place) => String(place).padStart(32, '0') as PictureName)
  const asked = Promise.allSettled(strange.map((one) => second.api.pictures.size(one, 160)))
  expect(await cluster.run(second.parts.pictures.file(name))).not.toBeNull()
  expect((await cluster.run(asked)).map(({ status }) => status)).toContain('rejected')
})

test('a damaged picture is fetched again, and wrong bytes are refused', async () => {
  const cluster = await stockedCluster(2)
  const [first, second] = cluster.hosts as [Host, Host]
  const { name } = await cluster.run(first.api.pictures.add(sizesOf(1)))
  const kept = second.pictures.files.get(name)
  expect(kept).toBeDefined()
  kept?.file.subarray(-100).fill(0)
  expect(await isServed(cluster, second, name)).toBe(true)
  expect(second.pictures.files.get(name)?.file).toEqual(first.pictures.files.get(name)?.file)
  const file = Buffer.from('something else').toString('base64')
  const sent = cluster.ask(first, second, { kind: 'picture-keep', picture: name, file })
  await expect(cluster.run(sent)).rejects.toMatchObject({ code: 'invalid-request' })
  expect(await cluster.run(first.api.pictures.size('0'.repeat(32) as PictureName, 160))).toBeNull()
})

test('a picture is deleted when no product has named it for three months', async () => {
  const cluster = await stockedCluster(1)
  const [host] = cluster.hosts as [Host]
  const named = await cluster.run(host.api.pictures.add(sizesOf(1)))
  const forgotten = await cluster.run(host.api.pictures.add(sizesOf(2)))
  await show(cluster, named.name)
  const left = async (days: number): Promise<PictureName[]> => {
    cluster.setLogTime(days * dayMs)
    await cluster.run(host.parts.pictureKeeping.tidy())
    return [...host.pictures.files.keys()]
  }
  expect(await left(89)).toEqual([named.name, forgotten.name])
  expect(await left(91)).toEqual([named.name])
  await show(cluster)
  expect(await left(180)).toEqual([named.name])
  expect(await left(182)).toEqual([])
})

test('a back-up has the pictures of all products', async () => {
  const cluster = await stockedCluster(3)
  const { name } = await cluster.run((cluster.hosts[0] as Host).api.pictures.add(sizesOf(1)))
  await show(cluster, name)
  const file = await cluster.run(takeBackup(cluster.hosts[2] as Host))
  const restored = await restoredCluster(file)
  for (const host of restored.hosts) expect(await isServed(restored, host, name)).toBe(true)
})
