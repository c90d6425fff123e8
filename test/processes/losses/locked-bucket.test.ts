/** Encrypted backups in a real SeaweedFS with Object Lock. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createBackupKey } from '#server/backup/backup-key.ts'
import { openBucket } from '#server/backup/backup-target.ts'
import { withCluster } from '#test/fixtures/real-cluster.ts'
import { s3Program, startS3Server, type S3Server } from '#test/fixtures/s3-server.ts'
import { souk } from '#test/fixtures/souk.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { needs } from '#test/harness/requirements.ts'
import { openShop, sell } from './backed-up-shop.ts'

describe('SeaweedFS with Object Lock', needs(s3Program('seaweedfs')), () => {
  let server: S3Server
  beforeAll(async () => void (server = await startS3Server('seaweedfs')))
  afterAll(() => server.stop())

  test('a shop can be restored from old object versions after an attacker has overwritten and deleted its backups', async () => {
    const headers = { 'x-amz-bucket-object-lock-enabled': 'true' }
    expect((await server.request('/locked', { method: 'PUT', headers })).status).toBe(200)
    const keyFile = join(temporaryDirectory(), 'key')
    writeFileSync(keyFile, await createBackupKey())
    const env = { ...server.toEnvironment('s3://locked'), SOUK_BACKUP_KEY_FILE: keyFile }
    await withCluster({ nodes: 1, env }, async (cluster) => {
      await openShop(cluster)
      for (let count = 0; count < 2; count += 1) await sell(cluster)
    })
    const bucket = openBucket({ ...server.flags, backupTo: env.SOUK_BACKUP_TO })
    const objects = await Array.fromAsync(bucket.list('shops/'))
    for (const { key } of objects) {
      expect(Buffer.from((await bucket.get(key))!).toString('latin1', 0, 18)).toBe('age-encryption.org')
      if (key.includes('/log/')) await bucket.put(key, Buffer.from('overwritten'))
      await bucket.delete(key)
    }
    const args = [env.SOUK_BACKUP_TO, ...server.args, '--backup-key-file', keyFile]
    expect(await souk('backup', 'verify', ...args)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('were read from old versions'),
    })
    expect(await souk('restore', ...args)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('orders: 2,'),
    })
  })
})
