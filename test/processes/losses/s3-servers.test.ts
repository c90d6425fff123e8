/**
 * Runs the requests whose responses differ between S3 implementations against each S3 server. The other tests
 * each use only one server.
 */

import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { concurrentRequestsMax } from '#node/ops/backup/bucket/port.ts'
import { checkBucket, openBucket } from '#server/backup/backup-target.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { s3Kinds, s3Program, startS3Server, type S3Server } from '#test/fixtures/s3-server.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { needs } from '#test/harness/requirements.ts'
import { cases } from '#test/harness/settings.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { ignoreExpected } from '#util/errors.ts'

for (const kind of s3Kinds)
  describe(`with ${kind}`, needs(s3Program(kind)), () => {
    let server: S3Server
    beforeAll(async () => void (server = await startS3Server(kind)))
    afterAll(() => server.stop())

    test('a listing returns all keys below its prefix and no others, even if they fill more than one page', async () => {
      const bucket = server.open('many')
      const keys = Array.from(
        { length: cases(2_100, 1_050) },
        (_, index) => `shops/${index % 3}/${['log', 'full'][index % 2]}/${randomBytes(8).toHex()}`,
      )
      // In its first seconds, SeaweedFS fails some concurrent uploads.
      const put = (key: string) => bucket.put(key, Buffer.from('abc')).then(() => true, ignoreExpected)
      await mapConcurrently(keys, concurrentRequestsMax, (key) =>
        until('the object is stored', () => put(key)),
      )
      await server.open('many-more').put(keys[0]!, Buffer.from('other'))
      const listed = await Array.fromAsync(bucket.list('shops/'))
      expect(listed.map(({ key, sizeBytes }) => `${key} ${sizeBytes}`).toSorted()).toEqual(
        keys.map((key) => `${key} 3`).toSorted(),
      )
      for (let times = 0; times < 2; times += 1) await bucket.delete(keys[0]!)
      expect(await bucket.get(keys[0]!)).toBeNull()
    })

    test('checkBucket leaves no test object behind, and reports a bucket that does not exist', async () => {
      expect(await checkBucket({ ...server.flags, backupTo: `${server.url}/new` })).toEqual({
        hasShop: false,
        canDelete: true,
      })
      expect(await Array.fromAsync(server.open('new').list(''))).toEqual([])
      await expect(checkBucket({ ...server.flags, backupTo: 's3://absent' })).rejects.toThrow(
        'create the bucket first',
      )
    })

    test('wrong credentials are refused with 403', async () => {
      const file = join(temporaryDirectory(), 'credentials')
      const { secretAccessKey } = server.credentials
      writeFileSync(file, server.credentialsText.replace(secretAccessKey, `${secretAccessKey}-wrong`))
      const bucket = openBucket({ ...server.flags, s3CredentialsFile: file, backupTo: server.url })
      await expect(bucket.put('refused', Buffer.from('abc'))).rejects.toThrow('403')
      await expect(Array.fromAsync(bucket.list('shops/'))).rejects.toThrow('403')
    })
  })
