/** A real SeaweedFS with versioning, where deleted objects stay behind delete markers. */

import { randomBytes } from 'node:crypto'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createKey, formatStem, type TimelineId } from '../../../node/ops/backup/bucket/keys.ts'
import { listChangesAfter } from '../../../node/ops/backup/bucket/listing.ts'
import { concurrentRequestsMax, type Bucket } from '../../../node/ops/backup/bucket/port.ts'
import { openBucket } from '../../../node/process/backup/backup-target.ts'
import { mapConcurrently } from '../../../node/util/concurrency.ts'
import { ignoreExpected } from '../../../node/util/errors.ts'
import { until } from '../../fixtures/real-cluster.ts'
import { s3Program, startS3Server, type S3Server } from '../../fixtures/s3-server.ts'
import { needs } from '../../harness/requirements.ts'

/** SeaweedFS 4.18 ends a plain listing of a folder after about 1,000 deleted objects. */
const deletedCount = 1_100

/** Stores a segment with one log entry and without a valid content, and returns its key. */
async function putSegment(bucket: Bucket, id: TimelineId, index: number): Promise<string> {
  const bytes = Buffer.of(1)
  const stem = formatStem(id, 'log', { from: index, through: index, atMs: 1, lastCrc: 0 })
  const key = createKey(stem, bytes, { bytes: randomBytes, next: Math.random })
  // In its first seconds, SeaweedFS fails some concurrent uploads.
  await until('the segment is stored', () => bucket.put(key, bytes).then(() => true, ignoreExpected))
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

  async function createBucket(name: string) {
    expect((await server.request(`/${name}`, { method: 'PUT' })).status).toBe(200)
    const url = `s3://${name}/shop`
    const turnVersioningOn = async (): Promise<void> => {
      const body = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
      expect((await server.request(`/${name}?versioning`, { method: 'PUT', body })).status).toBe(200)
    }
    return { url, bucket: openBucket({ ...server.flags, backupTo: url }), turnVersioningOn }
  }

  test('a later change is found behind more than 1,000 deleted segments', async () => {
    const { bucket, turnVersioningOn } = await createBucket('later')
    await turnVersioningOn()
    const id = { origin: 'a'.repeat(32), cluster: 'b'.repeat(32) } as TimelineId
    await addDeletedSegments(bucket, id, (count) => count + 1)
    const key = await putSegment(bucket, id, deletedCount + 1)
    const findLater = async (index: number) =>
      (await listChangesAfter(bucket, id, index)).log.filter(({ through }) => through > index)
    expect(await findLater(deletedCount)).toMatchObject([{ key }])
    expect(await findLater(deletedCount + 1)).toEqual([])
    expect((await findLater(5))[0]).toMatchObject({ from: 6, isDeleted: true })
  })
})
