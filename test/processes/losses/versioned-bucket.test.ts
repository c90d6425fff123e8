/** A real SeaweedFS with versioning, where deleted objects stay behind delete markers. */

import sharp from 'sharp'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { TimelineId } from '../../../node/ops/backup/bucket/keys.ts'
import { listBucket, listChangesAfter } from '../../../node/ops/backup/bucket/listing.ts'
import { deleteSegments } from '../../../node/ops/backup/bucket/log-pruning.ts'
import { concurrentRequestsMax, type Bucket } from '../../../node/ops/backup/bucket/port.ts'
import type { ClusterView } from '../../../node/ops/monitoring/status.ts'
import { openBucket } from '../../../node/process/backup/backup-target.ts'
import { mapConcurrently } from '../../../node/util/concurrency.ts'
import { ignoreExpected } from '../../../node/util/errors.ts'
import { until, withCluster, type TestCluster } from '../../fixtures/real-cluster.ts'
import { s3Program, startS3Server, type S3Server } from '../../fixtures/s3-server.ts'
import { createSegmentKey, fillerBytes } from '../../fixtures/s3-stand-in.ts'
import { souk } from '../../fixtures/souk.ts'
import { needs } from '../../harness/requirements.ts'
import { ApiClient } from '../api-client.ts'
import { ApiShopper } from '../shopper.ts'

/** SeaweedFS 4.18 ends a plain listing of a folder after about 1,000 deleted objects. */
const deletedCount = 1_100

/** Stores a segment with one log entry and without a valid content, and returns its key. */
async function putSegment(bucket: Bucket, id: TimelineId, index: number): Promise<string> {
  const key = createSegmentKey(id, index)
  // In its first seconds, SeaweedFS fails some concurrent uploads.
  await until('the segment is stored', () => bucket.put(key, fillerBytes).then(() => true, ignoreExpected))
  return key
}

/** Writes and deletes segments, as retention does in time. `toIndex` maps a count to a log index. */
async function addDeletedSegments(bucket: Bucket, id: TimelineId, toIndex: (count: number) => number) {
  await mapConcurrently(Array(deletedCount).keys(), concurrentRequestsMax, async (count) =>
    bucket.delete(await putSegment(bucket, id, toIndex(count))),
  )
}

/** Deletes every object, as a thief with the shop's key or an operator who empties the bucket would. */
async function deleteAll(bucket: Bucket): Promise<void> {
  for (const { key, isDeleted } of await Array.fromAsync(bucket.list('')))
    if (!isDeleted) await bucket.delete(key)
}

async function readBackup(cluster: TestCluster): Promise<NonNullable<ClusterView['backup']>> {
  return ((await (await fetch(cluster.url('n1', '/api/cluster'))).json()) as ClusterView).backup!
}

async function openShop(cluster: TestCluster): Promise<void> {
  await new ApiClient(cluster, ['n1']).putProduct('n1', 'lamp', 1_000)
  await until('the first full backup exists', async () => (await readBackup(cluster)).copiedAt)
}

/** Places an order, and waits until the bucket has it. */
async function sell(cluster: TestCluster): Promise<void> {
  const shopper = await ApiShopper.arrive(new ApiClient(cluster, ['n1']))
  await shopper.add('LAMP', 1)
  const before = new Date().toISOString()
  await shopper.order('*')
  await until('the order is copied', async () => ((await readBackup(cluster)).copiedAt ?? '') >= before)
}

async function uploadImage(cluster: TestCluster): Promise<void> {
  const body = await sharp({ create: { width: 64, height: 64, channels: 3, background: 'red' } })
    .png()
    .toBuffer()
  const headers = { ...cluster.adminHeaders(), 'content-type': 'image/png' }
  const response = await fetch(cluster.url('n1', '/api/admin/images'), { method: 'POST', headers, body })
  expect(response.ok).toBe(true)
}

describe('SeaweedFS with versioning', needs(s3Program('seaweedfs')), () => {
  let server: S3Server
  beforeAll(async () => void (server = await startS3Server('seaweedfs')))
  afterAll(() => server.stop())

  async function createBucket(name: string) {
    expect((await server.request(`/${name}`, { method: 'PUT' })).status).toBe(200)
    const url = `s3://${name}/shop`
    const turnVersioningOn = async (): Promise<void> => {
      const body = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
      expect((await server.request(`/${name}?versioning`, { method: 'PUT', body })).status).toBe(200)
    }
    const env = {
      SOUK_BACKUP_TO: url,
      SOUK_S3_ENDPOINT: server.endpoint,
      SOUK_S3_CREDENTIALS_FILE: server.credentialsFile,
    }
    return { url, env, bucket: openBucket({ ...server.flags, backupTo: url }), turnVersioningOn }
  }

  /** Asserts that verifying and restoring both succeed, and that both report `contents`. */
  async function expectRestorable(url: string, contents: RegExp): Promise<void> {
    const success = { code: 0, stdout: expect.stringMatching(contents) }
    expect(await souk('backup', 'verify', url, ...server.args, '--max-age', '1h')).toMatchObject(success)
    expect(await souk('restore', url, ...server.args)).toMatchObject(success)
  }

  test('later changes and expired segments are found behind more than 1,000 deleted segments', async () => {
    const { bucket, turnVersioningOn } = await createBucket('later')
    await turnVersioningOn()
    const id = { origin: 'a'.repeat(32), cluster: 'b'.repeat(32) } as TimelineId
    await addDeletedSegments(bucket, id, (count) => count + 1)
    const key = await putSegment(bucket, id, deletedCount + 1)
    const findLater = async (index: number) =>
      (await listChangesAfter(bucket, id, index, () => true)).log.filter(({ through }) => through > index)
    expect(await findLater(deletedCount)).toMatchObject([{ key }])
    expect(await findLater(deletedCount + 1)).toEqual([])
    expect((await findLater(5))[0]).toMatchObject({ from: 6, isDeleted: true })

    await deleteSegments(bucket, id, () => true, deletedCount + 1)
    expect(await bucket.get(key)).toBeNull()
  })

  test('more than 1,000 deleted segments hide no order from the node or from a restore', async () => {
    const { url, env, bucket, turnVersioningOn } = await createBucket('busy')
    await turnVersioningOn()
    await withCluster({ nodes: 1, env }, async (cluster) => {
      await openShop(cluster)
      const [timeline] = (await listBucket(bucket)).timelines
      await addDeletedSegments(bucket, timeline!, () => 0)
      await sell(cluster)
      const { through } = (await listBucket(bucket)).timelines[0]!.log.at(-1)!
      // A node lists the bucket after each start.
      await cluster.crash('n1')
      await cluster.command('start', 'n1')
      await sell(cluster)
      expect(cluster.log('n1')).not.toContain('objects are missing')
      expect((await listBucket(bucket)).timelines[0]!.full).toEqual(timeline!.full)
      expect(
        (await listChangesAfter(bucket, timeline!, through, () => true)).log.at(-1)!.through,
      ).toBeGreaterThan(through)
    })
    await expectRestorable(url, /orders: 2,/)
  })

  test('objects from before versioning neither fail a verification nor get lost to a thief', async () => {
    const { url, env, bucket, turnVersioningOn } = await createBucket('late')
    const retention = { SOUK_BACKUP_EVERY: '10s', SOUK_BACKUP_KEEP: '1', SOUK_BACKUP_KEEP_DAYS: '0' }
    await withCluster({ nodes: 1, env: { ...env, ...retention } }, async (cluster) => {
      await openShop(cluster)
      await uploadImage(cluster)
      await until('the image is copied', async () => (await listBucket(bucket)).images.length === 1)
      const { key } = (await listBucket(bucket)).timelines[0]!.full.at(-1)!
      await turnVersioningOn()
      await sell(cluster)
      await until('retention has deleted the backup', async () => (await bucket.get(key)) === null, 60_000)
    })
    await expectRestorable(url, /orders: 1,.*images: 1/)
    await deleteAll(bucket)
    await expectRestorable(url, /orders: 1,.*images: 1.*were read from old versions/s)
  })

  test('a shop that follows a trial in an emptied bucket is the one that is restored', async () => {
    const { url, env, bucket, turnVersioningOn } = await createBucket('reused')
    await turnVersioningOn()
    await withCluster({ nodes: 1, env }, openShop)
    await deleteAll(bucket)
    await withCluster({ nodes: 1, env }, async (cluster) => {
      await openShop(cluster)
      await sell(cluster)
    })
    await expectRestorable(url, /orders: 1,/)
    await deleteAll(bucket)
    await expectRestorable(url, /orders: 1,/)
  })
})
