// @module-tag slow

/**
 * Tests that listing a versioned bucket in a real SeaweedFS continues past more than a page of delete
 * markers.
 */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { TimelineId } from '#node/ops/backup/bucket/keys.ts'
import { listBucket, listChangesAfter } from '#node/ops/backup/bucket/listing.ts'
import { deleteSegments } from '#node/ops/backup/bucket/log-pruning.ts'
import { concurrentRequestsMax, type Bucket } from '#node/ops/backup/bucket/port.ts'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { s3Program, startS3Server, type S3Server } from '#test/fixtures/s3-server.ts'
import { createSegmentKey, fillerBytes } from '#test/fixtures/s3-stand-in.ts'
import { needs } from '#test/harness/requirements.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { ignoreExpected } from '#util/errors.ts'
import { openShop, sell } from './backed-up-shop.ts'
import { createBucket, expectRestorable } from './versioning.ts'

const copyTimeoutMs = 60_000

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

describe('SeaweedFS with versioning', needs(s3Program('seaweedfs')), () => {
  let server: S3Server
  beforeAll(async () => void (server = await startS3Server('seaweedfs')))
  afterAll(() => server.stop())

  test('finding and deleting log segments works even if more than 1,000 delete markers come first in the bucket’s listing', async () => {
    const { bucket, turnVersioningOn } = await createBucket(server, 'later')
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

  test('a restarted node and a restore find every order, even if more than 1,000 delete markers come first in the bucket’s listing', async () => {
    const { url, env, bucket, turnVersioningOn } = await createBucket(server, 'busy')
    await turnVersioningOn()
    await withCluster({ nodes: 1, env }, async (cluster) => {
      await openShop(cluster)
      const [timeline] = (await listBucket(bucket)).timelines
      await addDeletedSegments(bucket, timeline!, () => 0)
      await sell(cluster, copyTimeoutMs)
      const { through } = (await listBucket(bucket)).timelines[0]!.log.at(-1)!
      // A node lists the bucket after each start.
      await cluster.crash('n1')
      await cluster.restart('n1')
      await sell(cluster, copyTimeoutMs)
      expect(cluster.log('n1')).not.toContain('objects are missing')
      expect((await listBucket(bucket)).timelines[0]!.full).toEqual(timeline!.full)
      expect(
        (await listChangesAfter(bucket, timeline!, through, () => true)).log.at(-1)!.through,
      ).toBeGreaterThan(through)
    })
    await expectRestorable(server, url, /orders: 2,/)
  })
})
