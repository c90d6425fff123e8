/** Backups to a real S3 server with wrong credentials, and with a missing segment. */

import { readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { s3Kinds, s3Program, startS3Server, type S3Server } from '#test/fixtures/s3-server.ts'
import { souk } from '#test/fixtures/souk.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { needs } from '#test/harness/requirements.ts'
import { hasFullCases } from '#test/harness/settings.ts'
import { ApiClient } from '#test/processes/api-client.ts'
import { readBackup, sell, waitForFullBackup } from './backed-up-shop.ts'

// Both servers would take twice as long, so only a soak uses both.
for (const kind of hasFullCases ? s3Kinds : (['rclone'] as const))
  describe(`with ${kind}`, needs(s3Program(kind)), () => {
    let server: S3Server
    beforeAll(async () => void (server = await startS3Server(kind)))
    afterAll(() => server.stop())

    test('the status reports wrong S3 credentials until SIGHUP reloads correct ones, and a restore refuses a backup with a missing log segment and names that segment', async () => {
      const file = join(temporaryDirectory(), 'credentials')
      const { accessKeyId, secretAccessKey } = server.credentials
      writeFileSync(file, server.credentialsText.replace(secretAccessKey, `${secretAccessKey}-wrong`))
      const env = { ...server.toEnvironment(`${server.url}/gap`), SOUK_S3_CREDENTIALS_FILE: file }
      await withCluster({ nodes: 1, env }, async (cluster) => {
        await new ApiClient(cluster, ['n1']).putProduct('n1', 'lamp', 1_000)
        expect(await until('the error shows', async () => (await readBackup(cluster)).error)).toContain('403')
        writeFileSync(file, server.credentialsText)
        process.kill(cluster.pid('n1'), 'SIGHUP')
        await waitForFullBackup(cluster)
        for (let count = 0; count < 3; count += 1) await sell(cluster)
        expect(cluster.log('n1')).not.toMatch(new RegExp(`${accessKeyId}|${secretAccessKey}`))
      })
      const bucket = server.open('gap')
      const { key } = (await listBucket(bucket)).timelines[0]!.log.at(-2)!
      await bucket.delete(key)
      const data = temporaryDirectory()
      const args = [env.SOUK_BACKUP_TO, ...server.args]
      const refusal = { code: 1, stderr: expect.stringContaining(`${key.split('-')[0]}-* is missing`) }
      expect(await souk('backup', 'verify', ...args)).toMatchObject(refusal)
      const restore = (...more: string[]) => souk('restore', ...args, '--take-over', '--data', data, ...more)
      const refused = await restore()
      expect([refused, readdirSync(data)]).toMatchObject([refusal, []])
      const time = /--to (\S+)/.exec(refused.stderr)![1]!
      const restored = await restore('--to', time, '--yes')
      expect(restored).toMatchObject({ code: 0, stdout: expect.stringMatching(/orders: 1,.*after the gap/s) })
    })
  })
