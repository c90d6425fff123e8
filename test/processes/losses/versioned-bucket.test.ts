// @module-tag slow

/** A real SeaweedFS with versioning, where deleted objects stay behind delete markers. */

import { afterAll, beforeAll, describe, test } from 'vitest'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { type Bucket } from '#node/ops/backup/bucket/port.ts'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { s3Program, startS3Server, type S3Server } from '#test/fixtures/s3-server.ts'
import { needs } from '#test/harness/requirements.ts'
import { openShop, sell, uploadImage } from './backed-up-shop.ts'
import { createBucket, expectRestorable } from './versioning.ts'

const copyTimeoutMs = 60_000

/** Deletes every object, as a thief with the shop's key or an operator who empties the bucket would. */
async function deleteAll(bucket: Bucket): Promise<void> {
  for (const { key, isDeleted } of await Array.fromAsync(bucket.list('')))
    if (!isDeleted) await bucket.delete(key)
}

describe('SeaweedFS with versioning', needs(s3Program('seaweedfs')), () => {
  let server: S3Server
  beforeAll(async () => void (server = await startS3Server('seaweedfs')))
  afterAll(() => server.stop())

  test('a backup that was begun before versioning was turned on can be restored, even after all its objects are deleted', async () => {
    const { url, env, bucket, turnVersioningOn } = await createBucket(server, 'late')
    const retention = { SOUK_BACKUP_EVERY: '10s', SOUK_BACKUP_KEEP: '1', SOUK_BACKUP_KEEP_DAYS: '0' }
    await withCluster({ nodes: 1, env: { ...env, ...retention } }, async (cluster) => {
      await openShop(cluster)
      await uploadImage(cluster, 'n1')
      await until('the image is copied', async () => (await listBucket(bucket)).images.length === 1)
      const { key } = (await listBucket(bucket)).timelines[0]!.full.at(-1)!
      await turnVersioningOn()
      await sell(cluster, copyTimeoutMs)
      await until('retention has deleted the backup', async () => (await bucket.get(key)) === null, 60_000)
    })
    await expectRestorable(server, url, /orders: 1,.*images: 1/)
    await deleteAll(bucket)
    await expectRestorable(server, url, /orders: 1,.*images: 1.*were read from old versions/s)
  })

  test('if a trial shop’s bucket is emptied and reused for a new shop, a restore picks the new shop and not the trial’s old object versions', async () => {
    const { url, env, bucket, turnVersioningOn } = await createBucket(server, 'reused')
    await turnVersioningOn()
    await withCluster({ nodes: 1, env }, openShop)
    await deleteAll(bucket)
    await withCluster({ nodes: 1, env }, async (cluster) => {
      await openShop(cluster)
      await sell(cluster, copyTimeoutMs)
    })
    await expectRestorable(server, url, /orders: 1,/)
    await deleteAll(bucket)
    await expectRestorable(server, url, /orders: 1,/)
  })
})
