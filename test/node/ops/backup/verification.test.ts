/** The shop finds damage in its backup, reports it, and repairs it. */

import { expect, test, vi } from 'vitest'
import type { SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { hourMs } from '#util/durations.ts'
import { addPoster, listKeys, restore, sell, sellAndCopy, startShop } from './bucket-shop.ts'

const everyMs = 20_000

function flip(bytes: Uint8Array, position = bytes.byteLength >> 1): Buffer {
  const copy = Buffer.from(bytes)
  copy[position]! ^= 1
  return copy
}

const listKinds = (cluster: SimulatedCluster): string[] => [
  ...new Set(cluster.up.flatMap(({ api }) => api.cluster.health().troubles.map(({ kind }) => kind))),
]

function waitForKind(cluster: SimulatedCluster, kind: string): Promise<void> {
  return cluster.poll(`the only trouble on every node is ${kind}`, () =>
    cluster.up.every(
      ({ api }) =>
        api.cluster
          .health()
          .troubles.map((trouble) => trouble.kind)
          .join() === kind,
    ),
  )
}

test('an emptied bucket is reported as damaged until it has a new backup, and as repaired for an hour afterward', async () => {
  const { cluster, bucket } = await startShop(3, { everyMs })
  await sellAndCopy(cluster)
  await cluster.runFor(everyMs + 5_000)
  bucket.objects.clear()
  bucket.findFault = () => 'full'
  await cluster.poll('the loss is found', () => listKinds(cluster).includes('backup-damaged'))
  await cluster.runFor(everyMs)
  expect(cluster.host('n2').api.cluster.health().sentence).toBe(
    'The backup is damaged. Cause: objects are missing from s3://bucket/shop.',
  )
  bucket.findFault = () => null
  await waitForKind(cluster, 'backup-repaired')
  expect((await restore(bucket, { checksAll: true })).orders).toBe(1)
  await cluster.runFor(everyMs)
  expect(listKinds(cluster)).toEqual(['backup-repaired'])
  cluster.setClusterTime(hourMs)
  await waitForKind(cluster, '')
})

test.each(['full', 'part', 'log', 'images'])(
  'verification finds a flipped bit in an object in %s/, and the backup is repaired',
  async (kind) => {
    const { cluster, bucket } = await startShop(1, { everyMs })
    await addPoster(cluster)
    await sellAndCopy(cluster)
    // Every object has been verified once by then, and the shop is idle.
    if (kind === 'full' || kind === 'part') await cluster.runFor(2.5 * everyMs)
    const key = listKeys(bucket, kind).at(-1)!
    bucket.objects.set(key, flip(bucket.objects.get(key)!))
    await expect(restore(bucket)).rejects.toThrow('fails its checksum')
    await waitForKind(cluster, 'backup-repaired')
    expect(cluster.primary!.api.cluster.health().sentence).toContain(key)
    expect(await restore(bucket)).toMatchObject({ orders: 1, images: 1 })
  },
)

test('if the node that found damage in the backup dies, another node repairs it without finding it again', async () => {
  const { cluster, bucket } = await startShop(3, { everyMs })
  await cluster.runFor(2.5 * everyMs)
  const key = listKeys(bucket, 'part').at(-1)!
  bucket.objects.set(key, flip(bucket.objects.get(key)!))
  bucket.findFault = (_node, name) => (name.includes('/part/') && name !== key ? 'hung' : null)
  await cluster.poll('all know', () => cluster.up.every(({ api }) => api.backupDamage.unrepaired() !== null))
  const writer = cluster.primary!
  writer.kill()
  const gets = vi.spyOn(bucket, 'get')
  bucket.findFault = () => null
  await cluster.bringBack(writer)
  await waitForKind(cluster, 'backup-repaired')
  expect(gets).not.toHaveBeenCalledWith(key)
  await restore(bucket)
})

test('verification reports no damage for a download corrupted in transit, for deletions by retention, or when another node takes over the backups', async () => {
  const { cluster, bucket } = await startShop(3, { everyMs: 5_000, keep: 1 })
  const seen = new Set<string>()
  vi.spyOn(bucket, 'get').mockImplementation(async (key) => {
    const bytes = bucket.objects.get(key) ?? null
    const isFirst = !seen.has(key) && !key.includes('/full/')
    seen.add(key)
    return bytes && isFirst ? flip(bytes) : bytes
  })
  for (const host of [...cluster.hosts, ...cluster.hosts]) {
    await cluster.makePrimary(host)
    await sell(cluster)
    await cluster.runFor(7_000)
  }
  expect([...seen].some((key) => key.includes('/part/'))).toBe(true)
  expect(listKinds(cluster)).toEqual([])
})

test('a verification round downloads a bounded amount, and the status reports a bucket that refuses the downloads', async () => {
  const { cluster, bucket } = await startShop(1, { everyMs })
  const { api, parts } = cluster.primary!
  const size = { width: 160, height: 160 }
  for (let count = 0; count < 8; count += 1)
    await cluster.run(api.images.add([{ ...size, bytes: Buffer.alloc(1_500_000, count) }]))
  const readMegabytes = (): number => Math.floor(parts.metrics.value('backup_verified_bytes_total') / 1e6)
  await cluster.poll('a round has begun', () => readMegabytes() > 0)
  await cluster.runFor(everyMs / 2)
  expect(readMegabytes()).toBe(4)
  bucket.findFault = (_node, key) => (key.includes('/images/') ? 'down' : null)
  await waitForKind(cluster, 'backup-behind')
})

test('an emptied bucket is detected even if a new full backup is uploaded before the next listing', async () => {
  const { cluster, bucket } = await startShop(1, { everyMs })
  await sellAndCopy(cluster)
  bucket.onPut = (key) => key.includes('/part/') && bucket.objects.clear()
  await waitForKind(cluster, 'backup-repaired')
  expect(cluster.primary!.api.cluster.health().sentence).toContain('missing')
})
