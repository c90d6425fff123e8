/** Steps that the tests of continuous backup share. */

import { onTestFinished } from 'vitest'
import { z } from 'zod'
import { decodeObject } from '#node/ops/backup/bucket/objects.ts'
import type { RestoreChoice } from '#node/restore/bucket-restore.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { extractShopDatabase } from '#test/fixtures/backups.ts'
import { isCopied, restoreInMemory, type BucketSpec } from '#test/fixtures/buckets.ts'
import {
  newCluster,
  stockedCluster,
  waitTimeoutMs,
  type ClusterSpec,
  type SimulatedCluster,
} from '#test/fixtures/simulated-cluster.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { SimBucket } from '#test/sim/machines/bucket.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { MemoryImageStorage } from '#test/sim/machines/memory-image-storage.ts'
import { wallStartMs } from '#test/sim/machines/scheduler.ts'
import { formatImageUrl, type ImageName } from '#util/image.ts'

/** Waits until the bucket has all changes. */
export async function waitForCopy(cluster: SimulatedCluster): Promise<void> {
  await cluster.poll('the bucket has all changes', () => isCopied(cluster))
}

/** Starts a shop with products, and waits until they are in its bucket. */
export async function startShop(
  nodes: number,
  settings: Omit<BucketSpec, 'bucket'> = {},
  spec: ClusterSpec = {},
) {
  const bucket = new SimBucket()
  const cluster = await stockedCluster(nodes, { ...spec, backup: { bucket, ...settings } })
  await waitForCopy(cluster)
  return { cluster, bucket }
}

/** Places an order at the primary. */
export async function sell(
  cluster: SimulatedCluster,
  email = 'guest@example.test',
  user = cluster.guest(),
): Promise<OrderRecord> {
  await cluster.waitFor('there is a primary', () => cluster.primary !== null)
  const host = cluster.primary!
  await cluster.add(user, host)
  const request = { key: cluster.random.bytes(8).toHex(), hash: '*', contact: { name: 'Guest', email } }
  return (await cluster.run(host.api.orders.place(user, request))).order
}

/** Places an order, and waits until the bucket has it. */
export async function sellAndCopy(...values: Parameters<typeof sell>): Promise<OrderRecord> {
  const order = await sell(...values)
  await waitForCopy(values[0])
  return order
}

/** Uploads an image at the last node, and adds a product that shows it. */
export async function addPoster(cluster: SimulatedCluster): Promise<ImageName> {
  const size = { width: 160, height: 160 }
  const { name } = await cluster.run(
    cluster.up.at(-1)!.api.images.add([{ ...size, bytes: cluster.random.bytes(99) }]),
  )
  const images = [{ src: formatImageUrl({ name, ...size }), alt: '' }]
  await cluster.changeCatalog(replace('poster', { images, variants: [variant('POSTER', 100)] }))
  return name
}

/**
 * Copies a host's disk. Returns the function that boots the host from that copy, without its later images.
 */
export function takeSnapshot(host: Host): () => void {
  const disk = host.image()
  return () => {
    host.kill()
    host.restore(disk)
    host.images = new MemoryImageStorage()
    host.start()
  }
}

/** Restores in memory, until the end of the test. */
export async function restore(bucket: SimBucket, choice: Partial<RestoreChoice> = {}) {
  const restored = await restoreInMemory(bucket, choice)
  onTestFinished(() => restored.stores.close(false))
  return { ...restored, ...restored.summary, shop: restored.stores.shop }
}

/**
 * Starts a restored shop with the same bucket, `afterMs` after the start of the first one. `keys` is its
 * secret.
 */
export async function bootFromBucket(
  backup: BucketSpec,
  afterMs: number,
  { isCopy = false, keys, ...choice }: Partial<RestoreChoice> & { isCopy?: boolean; keys?: string[] } = {},
): Promise<SimulatedCluster> {
  const cluster = newCluster({ nodes: 1, seed: Math.round(afterMs), backup })
  onTestFinished(() => cluster.close())
  await cluster.runFor(afterMs)
  const host = cluster.host('n1')
  const nowMs = wallStartMs + Math.round(afterMs)
  const { stores } = await restoreInMemory(backup.bucket, choice, {
    random: cluster.random,
    nowMs,
    isCopy,
    identity: { memberId: host.id, privateKey: new Uint8Array([1]) },
    storeImage: (name, file) => void host.images.write(name, file, nowMs),
  })
  host.restore(stores.serialize())
  stores.close(true)
  host.keys = keys ?? host.keys
  await cluster.boot(waitTimeoutMs)
  if (!isCopy) await waitForCopy(cluster)
  return cluster
}

/** Returns the sorted keys of one kind. */
export function listKeys({ objects }: SimBucket, kind: string): string[] {
  return [...objects.keys()].filter((key) => key.includes(`/${kind}/`)).toSorted()
}

/**
 * Returns the keys of the objects that contain a text when decompressed. Each full backup must have one part.
 */
export function findText({ objects }: SimBucket, text: string): string[] {
  const decompress = (key: string, bytes: Uint8Array) =>
    key.includes('/part/')
      ? extractShopDatabase(bytes)
      : JSON.stringify([...decodeObject(bytes, z.unknown())])
  return [...objects].flatMap(([key, bytes]) =>
    !/\/(images|fencing)\//.test(key) && decompress(key, bytes).includes(text) ? [key] : [],
  )
}
