/** Status, removal and backups know of images that are not on every member yet. Whole clusters in virtual time. */
import { expect, test } from 'vitest'
import { checkBackup } from '../../../node/backup/file.ts'
import { dayMs } from '../../../node/kit/ids.ts'
import { every } from '../../../node/kit/waits.ts'
import type { PictureContext } from '../../../node/pictures/context.ts'
import { nextWindow } from '../../../node/pictures/fetch-window.ts'
import { ImageInventory } from '../../../node/pictures/inventory.ts'
import { addressOf } from '../../../node/pictures/picture.ts'
import type { PictureName } from '../../../node/pictures/picture.ts'
import { describe as describeBackup } from '../../../node/process/restore.ts'
import { readerOf } from '../../../node/state/snapshots/format.ts'
import { slowDownImages } from '../../sim/faults/losses.ts'
import type { Host } from '../../sim/machines/host.ts'
import { PictureMemory } from '../../sim/machines/picture-memory.ts'
import { takeBackup } from '../../worlds/back-ups.ts'
import { stockedCluster } from '../../worlds/simulated-cluster.ts'
import type { SimulatedCluster } from '../../worlds/simulated-cluster.ts'
import { replace, variant } from '../../worlds/store-world.ts'

type Three = [Host, Host, Host]
const size = { width: 160, height: 160 }

async function upload(cluster: SimulatedCluster, host: Host, count: number): Promise<PictureName[]> {
  const uploads = Array.from({ length: count }, () =>
    host.api.pictures.add([{ ...size, bytes: cluster.random.bytes(32) }]),
  )
  return (await cluster.run(Promise.all(uploads))).map(({ name }) => name)
}

async function refer(cluster: SimulatedCluster, names: readonly PictureName[]): Promise<void> {
  const images = names.map((name) => ({ src: addressOf({ name, ...size }), alt: '' }))
  await cluster.changeCatalog(replace('lamp', { images, variants: [variant('LAMP', 1_000)] }))
}

const readStatus = (host: Host): string => host.api.cluster.view().condition.sentence

async function waitUntilWell(cluster: SimulatedCluster): Promise<void> {
  await cluster.waitFor('all is well', () => cluster.up.every((host) => readStatus(host) === 'All is well.'))
}

async function waitUntilCopied(cluster: SimulatedCluster, count: number): Promise<void> {
  await cluster.waitFor('all have the images', () =>
    cluster.up.every(({ pictures }) => pictures.files.size === count),
  )
  await waitUntilWell(cluster)
}

async function addSlowNode(cluster: SimulatedCluster, writeMs: number): Promise<Host> {
  const host = cluster.addHost()
  slowDownImages(host, writeMs)
  host.start()
  await cluster.waitFor('it is a member', () =>
    cluster.up.every(({ parts }) => parts.members.get(host.id) !== null && parts.presence.alive(host.id)),
  )
  return host
}

test('a move to three new machines keeps all images, also those that no product refers to', async () => {
  const cluster = await stockedCluster(3)
  const old = [...cluster.hosts]
  await refer(cluster, (await upload(cluster, old[0] as Host, 300)).slice(0, 5))
  for (const leaving of old) {
    const added = await addSlowNode(cluster, 100)
    const startedAtMs = cluster.nowMs
    await cluster.waitFor('some node says that all is well', () =>
      cluster.up.some((host) => readStatus(host) === 'All is well.'),
    )
    expect(added.pictures.files.size).toBe(300)
    // One at a time they would take 30 seconds.
    expect(cluster.nowMs - startedAtMs).toBeLessThan(8_000)
    leaving.isRemoved = true
    await cluster.run(added.api.cluster.removeMember(leaving.name))
    leaving.kill()
  }
})

test('a new member does not count as complete before it has heard which images the others have', async () => {
  const cluster = await stockedCluster(3)
  await upload(cluster, cluster.host('n1'), 5)
  await waitUntilCopied(cluster, 5)
  const added = cluster.addHost()
  const { peers } = added.start().replica.parts
  const judge = peers.judge.bind(peers)
  const deafUntilMs = cluster.nowMs + 2_000
  peers.judge = (topic, message, from) =>
    topic === 'presence' && cluster.nowMs < deafUntilMs ? 'ignore' : judge(topic, message, from)
  await cluster.waitFor(
    'it is settled',
    () => added.api.cluster.ready().ready && added.api.cluster.view().settled,
  )
  expect(added.pictures.files.size).toBe(5)
})

test('a removal is refused with the progress until the other members have the images', async () => {
  const cluster = await stockedCluster(3)
  const [first, second] = cluster.hosts as Three
  await upload(cluster, first, 60)
  await waitUntilCopied(cluster, 60)
  const added = await addSlowNode(cluster, 2_000)
  const progress = /n4 \(images: \d+ of 60 left\)/
  await expect(cluster.run(second.api.cluster.removeMember(first.name, true, true))).rejects.toMatchObject({
    code: 'conflict',
    message: expect.stringMatching(progress),
    data: { awaitedBy: ['n4'] },
  })
  expect(readStatus(second)).toMatch(progress)
  expect(second.api.cluster.view().fetching).toEqual(['n4'])
  expect(second.parts.members.get(first.id)?.eligible).toBe(true)
  await waitUntilWell(cluster)
  first.isRemoved = true
  await cluster.run(second.api.cluster.removeMember(first.name))
  expect(added.pictures.files.size).toBe(60)
  await cluster.waitFor('it knows', () => first.parts.members.isRemoved(first.id))
  await expect(upload(cluster, first, 1)).rejects.toMatchObject({ code: 'no-primary' })
})

test('steady uploads keep neither the status from being well nor a removal from ending', async () => {
  const cluster = await stockedCluster(4)
  const [first, second] = cluster.hosts as Three
  for (const host of cluster.hosts) slowDownImages(host, 20)
  every(first.running.clock, 100, () => {
    first.api.pictures.add([{ ...size, bytes: cluster.random.bytes(32) }]).catch(() => undefined)
  })
  await cluster.runFor(2_000)
  await waitUntilWell(cluster)
  first.isRemoved = true
  await expect(cluster.run(second.api.cluster.removeMember(first.name))).resolves.toBeUndefined()
})

test.each([1, 2])(
  'no upload that a member acknowledges during its removal is lost (--cart-acks %i)',
  async (cartAcks) => {
    const cluster = await stockedCluster(4, { settings: { cartAcks } })
    const [first, leaving] = cluster.hosts as Three
    const acknowledged: PictureName[] = []
    slowDownImages(leaving, 20)
    every(leaving.running.clock, 10, () => {
      leaving.api.pictures.add([{ ...size, bytes: cluster.random.bytes(32) }]).then(
        ({ name }) => acknowledged.push(name),
        () => undefined,
      )
    })
    await cluster.runFor(50)
    leaving.isRemoved = true
    await cluster.run(first.api.cluster.removeMember(leaving.name))
    await cluster.runFor(20_000)
    expect(acknowledged).not.toEqual([])
    expect(acknowledged.filter((name) => !first.pictures.files.has(name))).toEqual([])
  },
)

test('a catalog change without new images leaves a node settled', async () => {
  const cluster = await stockedCluster(1)
  const first = cluster.host('n1')
  await waitUntilWell(cluster)
  const seen: boolean[] = []
  first.parts.catalogFeed.changed.on(() => seen.push(first.api.cluster.view().settled))
  await refer(cluster, [])
  expect(seen).toEqual([true])
})

test('a single node is well again as soon as its lost image is uploaded again', async () => {
  const cluster = await stockedCluster(1)
  const first = cluster.host('n1')
  const sizes = [{ ...size, bytes: cluster.random.bytes(32) }]
  const { name } = await cluster.run(first.api.pictures.add(sizes))
  await refer(cluster, [name])
  first.pictures.files.clear()
  await cluster.waitFor('it shows', () => readStatus(first) === 'Some data is on no live member (images: 1).')
  await cluster.run(first.api.pictures.add(sizes))
  expect(await cluster.until(() => readStatus(first) === 'All is well.')).toBe(true)
})

test('the check for deleted files takes many short turns', async () => {
  const pictureDisk = new PictureMemory()
  for (let index = 0; index < 10_000; index += 1)
    pictureDisk.files.set(String(index) as PictureName, { file: new Uint8Array(), neededAtMs: 0 })
  const lostByTurn = [0]
  const defer = (work: () => void): void => {
    lostByTurn.unshift(0)
    work()
  }
  const context = { pictureDisk, clock: { defer }, logger: { warn: () => undefined } }
  const inventory = new ImageInventory(context as unknown as PictureContext)
  inventory.lost.on(() => (lostByTurn[0] = (lostByTurn[0] ?? 0) + 1))
  await inventory.load()
  pictureDisk.files.clear()
  await inventory.checkFiles()
  expect(inventory.count).toBe(0)
  expect(Math.max(...lostByTurn)).toBeLessThanOrEqual(2_000)
})

test('a removal finds image files that were deleted under the other members a moment ago', async () => {
  const cluster = await stockedCluster(3)
  const [first, ...others] = cluster.hosts as Three
  await upload(cluster, first, 3)
  await waitUntilCopied(cluster, 3)
  for (const { pictures } of others) pictures.files.clear()
  first.isRemoved = true
  await cluster.run(first.api.cluster.removeMember(first.name))
  expect(others.map(({ pictures }) => pictures.files.size)).toEqual([3, 3])
})

test('giving up a dead member needs a confirmation only if it may have the last copy of an image', async () => {
  const cluster = await stockedCluster(5)
  const [first, second, third] = cluster.hosts as Three
  const { cluster: control } = third.api
  const names = await upload(cluster, first, 2)
  await refer(cluster, names)
  await waitUntilCopied(cluster, 2)
  second.kill()
  await cluster.run(control.removeMember(second.name))
  first.kill()
  for (const { pictures } of cluster.up) pictures.files.delete(names[0] as PictureName)
  await cluster.waitFor('it is missed', () =>
    control.view().condition.troubles.some(({ kind }) => kind === 'unavailable'),
  )
  const refusal = { code: 'needs-confirmation', data: { confirm: 'data-loss' } }
  await expect(cluster.run(control.removeMember(first.name, true))).rejects.toMatchObject(refusal)
  await expect(cluster.run(control.patchMember(first.name, { replaceable: true }))).rejects.toMatchObject(
    refusal,
  )
  await cluster.run(control.patchMember(first.name, { replaceable: true }, false, true))
  await cluster.bringBack(first)
  await waitUntilCopied(cluster, 2)
})

test('an image that no member has shows in status and backups until its product changes, and blocks no removal', async () => {
  const cluster = await stockedCluster(4)
  const [first, second] = cluster.hosts as Three
  await upload(cluster, first, 2)
  await refer(cluster, ['0'.repeat(32) as PictureName])
  await cluster.waitFor('it shows', () => readStatus(first) === 'Some data is on no live member (images: 1).')
  expect(cluster.events.join('\n')).toMatch(/no member has some images that are in use.*lamp/)
  const file = await cluster.run(takeBackup(second))
  const { summary } = checkBackup(() => readerOf([file]))
  expect(summary).toMatchObject({ pictures: 2, missingImages: 1 })
  expect(describeBackup(summary, 0).at(-1)).toMatch(/^incomplete: /)
  second.isRemoved = true
  await cluster.run(first.api.cluster.removeMember(second.name))
  second.kill()
  await refer(cluster, [])
  await waitUntilWell(cluster)
})

test('the scrubber replaces a file that was damaged while the node was down', async () => {
  const cluster = await stockedCluster(3)
  const [first, second] = cluster.hosts as Three
  const [name] = (await upload(cluster, first, 1)) as [PictureName]
  await waitUntilCopied(cluster, 1)
  second.kill()
  const readFile = ({ pictures }: Host): Buffer => Buffer.from(pictures.files.get(name)?.file ?? [])
  second.pictures.files.set(name, { file: readFile(second).fill(0, 100), neededAtMs: 0 })
  await cluster.bringBack(second)
  expect(await cluster.until(() => readFile(second).equals(readFile(first)))).toBe(true)
})

test('an expired image does not come back from a member that has yet to delete it', async () => {
  const cluster = await stockedCluster(3)
  const [first, second] = cluster.hosts as Three
  await upload(cluster, first, 1)
  await waitUntilCopied(cluster, 1)
  cluster.setLogTime(91 * dayMs)
  await cluster.run(first.parts.pictureKeeping.tidy())
  second.kill()
  await cluster.bringBack(second)
  await cluster.runFor(3_000)
  expect([first.pictures.files.size, second.pictures.files.size]).toEqual([0, 1])
})

test.each([
  ['doubles whatever the latency', [900, 910, 920, 930], 1_000, 8],
  ['shrinks when responses queue', [200, 400, 600, 1_000], 1_000, 1],
  ['bounds the bytes under way', [10, 10, 10, 10], 4 * 1024 * 1024, 3],
  ['starts again after a round without a response', [], 0, 1],
])('the fetch window %s', (_name, durationsMs, sizeBytes, expected) => {
  expect(nextWindow(durationsMs.map((durationMs) => ({ durationMs, sizeBytes })))).toBe(expected)
})
