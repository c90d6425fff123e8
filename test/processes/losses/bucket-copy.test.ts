/**
 * Tests, with a real S3 server, that a restored copy of a shop leaves the shop's bucket alone, and how the
 * backups of a replaced cluster are discarded.
 */

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { StoredTimeline } from '#node/ops/backup/bucket/keys.ts'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { until, withCluster } from '#test/fixtures/real-cluster.ts'
import { s3Kinds, s3Program, startS3Server, type S3Server } from '#test/fixtures/s3-server.ts'
import { souk } from '#test/fixtures/souk.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { needs } from '#test/harness/requirements.ts'
import { hasFullCases } from '#test/harness/settings.ts'
import { listNumbers, openShop, readBackup, sell } from './backed-up-shop.ts'

const nodes = ['n1', 'n2', 'n3'] as const

// Both servers would take twice as long, so only a soak uses both.
for (const kind of hasFullCases ? s3Kinds : (['rclone'] as const))
  describe(`with ${kind}`, needs(s3Program(kind)), () => {
    let server: S3Server
    beforeAll(async () => void (server = await startS3Server(kind)))
    afterAll(() => server.stop())

    test('a copy of a shop writes nothing to the shop’s bucket, and a replaced cluster’s backups that hold extra orders are deleted only by a confirmed `souk backup discard`', async () => {
      const env = server.toEnvironment(`${server.url}/copied`)
      await withCluster({ nodes: 1, env }, async (cluster) => {
        const data = join(cluster.directory, 'n1')
        const file = join(temporaryDirectory(), 'shop.backup')
        await openShop(cluster)
        const download = await fetch(cluster.url('n1', '/api/admin/backup'), {
          headers: cluster.adminHeaders(),
        })
        writeFileSync(file, await download.bytes())
        const number = await sell(cluster)
        await withCluster({ nodes: 1, env }, async (copy) => {
          await copy.command('up', '3', '--fresh', '--copy-of', env.SOUK_BACKUP_TO)
          expect(await listNumbers(copy)).toEqual([number])
          for (const node of nodes)
            expect(await (await fetch(copy.url(node, '/'))).text()).toContain('copy-banner')
        })
        const [{ cluster: old }, ...others] = (await listBucket(server.open('copied'))).timelines as [
          StoredTimeline,
        ]
        expect(others).toEqual([])

        await cluster.crash('n1')
        rmSync(data, { recursive: true })
        expect(await souk('restore', file, '--data', data, '--take-over')).toMatchObject({ code: 0 })
        await cluster.restart('n1')
        await until('the status names the old cluster', async () =>
          (await (await fetch(cluster.url('n1', '/api/cluster'))).text()).includes(
            `backups of cluster ${old}`,
          ),
        )
        // A full backup is dated by the calendar, which is seconds behind after a restore.
        await until('the new cluster has a full backup', async () => (await readBackup(cluster)).copiedAt)
        await sell(cluster)
        const args = ['--backup-to', env.SOUK_BACKUP_TO, '--url', cluster.url('n1', ''), ...server.args]
        const discard = (...more: string[]) => souk('backup', 'discard', old, ...args, ...more)
        const live = (await listBucket(server.open('copied'))).timelines.find((one) => one.cluster !== old)!
        expect(await souk('backup', 'discard', live.cluster, ...args, '--yes')).toMatchObject({ code: 1 })
        expect(await discard()).toMatchObject({ code: 3, stderr: expect.stringContaining(`  ${number}  `) })
        expect(await discard('--yes')).toMatchObject({ code: 0 })
        expect((await listBucket(server.open('copied'))).timelines.map((one) => one.cluster)).not.toContain(
          old,
        )
      })
    })
  })
