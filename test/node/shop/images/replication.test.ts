// @module-tag quick

/** Status, member removal and backups account for images that are not fully replicated. */

import { expect, test } from 'vitest'
import { createChunkReader } from '#node/core/state/snapshots/format.ts'
import { verifyBackup } from '#node/ops/backup/file.ts'
import { nextWindow } from '#node/shop/images/fetch-window.ts'
import { ImageInventory, type ImageContext } from '#node/shop/images/inventory.ts'
import { describeBackup } from '#server/recovery/restore.ts'
import { takeBackup } from '#test/fixtures/backups.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { hasFullCases } from '#test/harness/settings.ts'
import { slowDownImages } from '#test/sim/faults/losses.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { MemoryImageStorage } from '#test/sim/machines/memory-image-storage.ts'
import { dayMs } from '#util/durations.ts'
import { formatImageUrl, type ImageName } from '#util/image.ts'
import { every } from '#util/timing.ts'

type Three = [Host, Host, Host]
const size = { width: 160, height: 160 }

async function upload(cluster: SimulatedCluster, host: Host, count: number): Promise<ImageName[]> {
  const uploads = Array.from({ length: count }, () =>
    host.api.images.add([{ ...size, bytes: cluster.random.bytes(32) }]),
  )
  return (await cluster.run(Promise.all(uploads))).map(({ name }) => name)
}

async function refer(cluster: SimulatedCluster, names: readonly ImageName[]): Promise<void> {
  const images = names.map((name) => ({ src: formatImageUrl({ name, ...size }), alt: '' }))
  await cluster.changeCatalog(replace('lamp', { images, variants: [variant('LAMP', 1_000)] }))
}

const readStatus = (host: Host): string => host.api.cluster.view().condition.sentence

async function waitUntilHealthy(cluster: SimulatedCluster): Promise<void> {
  await cluster.poll('all is well', () =>
    cluster.up.every((host) => readStatus(host) === 'The cluster is healthy.'),
  )
}

async function waitUntilCopied(cluster: SimulatedCluster, count: number): Promise<void> {
  await cluster.waitFor('all have the images', () =>
    cluster.up.every(({ images }) => images.files.size === count),
  )
  await waitUntilHealthy(cluster)
}

async function addSlowNode(cluster: SimulatedCluster, writeMs: number): Promise<Host> {
  const host = cluster.addHost()
  slowDownImages(host, writeMs)
  host.start()
  await cluster.waitFor('it is a member', () =>
    cluster.up.every(
      ({ parts }) => parts.members.get(host.id) !== null && parts.failureDetector.alive(host.id),
    ),
  )
  return host
}

test('replacing all three nodes one by one keeps all images, including those that no product refers to', async () => {
  const cluster = await stockedCluster(3)
  const old = [...cluster.hosts]
  await refer(cluster, (await upload(cluster, old[0] as Host, 300)).slice(0, 5))
  for (const leaving of old) {
    const added = await addSlowNode(cluster, 100)
    const startedAtMs = cluster.nowMs
    const isHealthy = (): boolean => cluster.up.some((host) => readStatus(host) === 'The cluster is healthy.')
    // A run with the full cases checks after every event.
    await cluster.poll('some node says that all is well', isHealthy, hasFullCases ? 0 : 20)
    expect(added.images.files.size).toBe(300)
    // Sequential transfers would take 30 seconds.
    expect(cluster.nowMs - startedAtMs).toBeLessThan(8_000)
    leaving.isRemoved = true
    await cluster.run(added.api.cluster.removeMember(leaving.name))
    leaving.kill()
  }
})

test('a new member reports that it is behind until it has fetched the image lists of its peers', async () => {
  const cluster = await stockedCluster(3)
  await upload(cluster, cluster.host('n1'), 5)
  await waitUntilCopied(cluster, 5)
  const added = cluster.addHost()
  const { rpc } = added.start().replica.parts
  const judge = rpc.validate.bind(rpc)
  const deafUntilMs = cluster.nowMs + 2_000
  rpc.validate = (topic, message, from) =>
    topic === 'heartbeat' && cluster.nowMs < deafUntilMs ? 'ignore' : judge(topic, message, from)
  await cluster.poll(
    'it is settled',
    () => added.api.cluster.ready().ready && added.api.cluster.view().settled,
  )
  expect(added.images.files.size).toBe(5)
})

test('the removal of a member waits, with a progress report, until the other members have all its images, and then finishes by itself', async () => {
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
  first.isRemoved = true
  await cluster.poll('it is removed', () => second.parts.members.isRemoved(first.id))
  expect(added.images.files.size).toBe(60)
  // A caller that repeats its request is told that it has succeeded.
  await cluster.run(second.api.cluster.removeMember(first.name))
  await cluster.waitFor('it knows', () => first.parts.members.isRemoved(first.id))
  await expect(upload(cluster, first, 1)).rejects.toMatchObject({ code: 'no-primary' })
})

test('continuous image uploads prevent neither a healthy status nor the removal of a member', async () => {
  const cluster = await stockedCluster(4)
  const [first, second] = cluster.hosts as Three
  for (const host of cluster.hosts) slowDownImages(host, 20)
  every(first.running.clock, 100, () => {
    first.api.images.add([{ ...size, bytes: cluster.random.bytes(32) }]).catch(() => undefined)
  })
  await cluster.runFor(2_000)
  await waitUntilHealthy(cluster)
  first.isRemoved = true
  await expect(cluster.run(second.api.cluster.removeMember(first.name))).resolves.toBeUndefined()
})

test.each([1, 2])(
  'an image upload that a member acknowledges while it is being removed is not lost (--cart-acks %i)',
  async (cartAcks) => {
    const cluster = await stockedCluster(4, { nodeConfig: { cartAcks } })
    const [first, leaving] = cluster.hosts as Three
    const acknowledged: ImageName[] = []
    slowDownImages(leaving, 20)
    every(leaving.running.clock, 10, () => {
      leaving.api.images.add([{ ...size, bytes: cluster.random.bytes(32) }]).then(
        ({ name }) => acknowledged.push(name),
        () => undefined,
      )
    })
    await cluster.runFor(50)
    leaving.isRemoved = true
    await cluster.run(first.api.cluster.removeMember(leaving.name))
    await cluster.runFor(20_000)
    expect(acknowledged).not.toEqual([])
    expect(acknowledged.filter((name) => !first.images.files.has(name))).toEqual([])
  },
)

test('a catalog change without new images does not make a node report an image backlog', async () => {
  const cluster = await stockedCluster(1)
  const first = cluster.host('n1')
  await waitUntilHealthy(cluster)
  const seen: boolean[] = []
  first.parts.catalogReplicator.changed.on(() => seen.push(first.api.cluster.view().settled))
  await refer(cluster, [])
  expect(seen).toEqual([true])
})

test('a single node is healthy again once its lost image is uploaded again', async () => {
  const cluster = await stockedCluster(1)
  const first = cluster.host('n1')
  const sizes = [{ ...size, bytes: cluster.random.bytes(32) }]
  const { name } = await cluster.run(first.api.images.add(sizes))
  await refer(cluster, [name])
  first.images.files.clear()
  await cluster.poll('it shows', () => readStatus(first) === 'Some data is on no live member (images: 1).')
  await cluster.run(first.api.images.add(sizes))
  expect(await cluster.until(() => readStatus(first) === 'The cluster is healthy.')).toBe(true)
})

test('the check for externally deleted image files yields to the event loop', async () => {
  const imageStorage = new MemoryImageStorage()
  for (let index = 0; index < 10_000; index += 1)
    imageStorage.files.set(String(index) as ImageName, { file: new Uint8Array(), neededAtMs: 0 })
  const lostByTurn = [0]
  const defer = (work: () => void): void => {
    lostByTurn.unshift(0)
    work()
  }
  const clock = { defer, monotonicMs: () => 0 }
  const context = { imageStorage, clock, logger: { warn: () => undefined } }
  const inventory = new ImageInventory(context as unknown as ImageContext)
  inventory.lost.on(() => (lostByTurn[0] = (lostByTurn[0] ?? 0) + 1))
  await inventory.load()
  imageStorage.files.clear()
  await inventory.checkFiles()
  expect(inventory.count).toBe(0)
  expect(Math.max(...lostByTurn)).toBeLessThanOrEqual(2_000)
})

test('removing a member detects image files that were just deleted from the other members’ disks', async () => {
  const cluster = await stockedCluster(3)
  const [first, ...others] = cluster.hosts as Three
  await upload(cluster, first, 3)
  await waitUntilCopied(cluster, 3)
  for (const { images } of others) images.files.clear()
  first.isRemoved = true
  await cluster.run(first.api.cluster.removeMember(first.name))
  expect(others.map(({ images }) => images.files.size)).toEqual([3, 3])
})

test('removing a dead member needs confirmation only if it may have the last copy of an image', async () => {
  const cluster = await stockedCluster(5)
  const [first, second, third] = cluster.hosts as Three
  const { cluster: control } = third.api
  const names = await upload(cluster, first, 2)
  await refer(cluster, names)
  await waitUntilCopied(cluster, 2)
  second.kill()
  await cluster.run(control.removeMember(second.name))
  first.kill()
  for (const { images } of cluster.up) images.files.delete(names[0] as ImageName)
  await cluster.poll('it is missed', () =>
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

test('an image that no member has is reported in the status and in backups until no product refers to it, but does not block removing a member', async () => {
  const cluster = await stockedCluster(4)
  const [first, second] = cluster.hosts as Three
  await upload(cluster, first, 2)
  await refer(cluster, ['0'.repeat(32) as ImageName])
  await cluster.poll('it shows', () => readStatus(first) === 'Some data is on no live member (images: 1).')
  expect(cluster.events.join('\n')).toMatch(/referenced images are missing from all members.*lamp/)
  const file = await cluster.run(takeBackup(second))
  const { summary } = verifyBackup(() => createChunkReader([file]))
  expect(summary).toMatchObject({ images: 2, missingImages: 1 })
  expect(describeBackup(summary, 0).at(-1)).toMatch(/^incomplete: /)
  second.isRemoved = true
  await cluster.run(first.api.cluster.removeMember(second.name))
  second.kill()
  await refer(cluster, [])
  await waitUntilHealthy(cluster)
})

test('the scrubber replaces an image file that was corrupted while the node was down', async () => {
  const cluster = await stockedCluster(3)
  const [first, second] = cluster.hosts as Three
  const [name] = (await upload(cluster, first, 1)) as [ImageName]
  await waitUntilCopied(cluster, 1)
  second.kill()
  const readFile = ({ images }: Host): Buffer => Buffer.from(images.files.get(name)?.file ?? [])
  second.images.files.set(name, { file: readFile(second).fill(0, 100), neededAtMs: 0 })
  await cluster.bringBack(second)
  expect(await cluster.until(() => readFile(second).equals(readFile(first)))).toBe(true)
})

test('an expired image is not resurrected by a member that has not deleted it yet', async () => {
  const cluster = await stockedCluster(3)
  const [first, second] = cluster.hosts as Three
  await upload(cluster, first, 1)
  await waitUntilCopied(cluster, 1)
  cluster.setClusterTime(91 * dayMs)
  await cluster.run(first.parts.imageMaintenance.collectGarbage())
  second.kill()
  await cluster.bringBack(second)
  await cluster.runFor(3_000)
  expect(first.images.files.size).toBe(0)
  expect(second.images.files.size).toBe(1)
})

test.each([
  ['doubles whatever the latency', [900, 910, 920, 930], 1_000, 8],
  ['shrinks when responses queue', [200, 400, 600, 1_000], 1_000, 1],
  ['bounds the bytes under way', [10, 10, 10, 10], 4 * 1024 * 1024, 3],
  ['starts again after a round without a response', [], 0, 1],
])('the number of concurrent image fetches %s', (_name, durationsMs, sizeBytes, expected) => {
  expect(nextWindow(durationsMs.map((durationMs) => ({ durationMs, sizeBytes })))).toBe(expected)
})
