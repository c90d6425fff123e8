// @module-tag slow

/** A real cluster loses all its hosts, and is restored from a real S3 server. */

import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { listBucket } from '#node/ops/backup/bucket/listing.ts'
import { checkBucket } from '#server/backup/backup-target.ts'
import { soukCommand } from '#test/fixtures/bundle.ts'
import { withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import { s3Kinds, s3Program, startS3Server, type S3Server } from '#test/fixtures/s3-server.ts'
import { souk } from '#test/fixtures/souk.ts'
import { needs } from '#test/harness/requirements.ts'
import { runProgram } from '#test/harness/run-program.ts'
import { hasFullCases } from '#test/harness/settings.ts'
import { ApiClient } from '#test/processes/api-client.ts'
import { root } from '#test/repository/sources.ts'
import { listNumbers, sell, uploadImage, waitForFullBackup } from './backed-up-shop.ts'

const nodes = ['n1', 'n2', 'n3'] as const
const withoutSecret = {
  code: 0,
  stderr: expect.stringMatching(/^Warning: .* without the shop’s secret .*\n$/),
}

async function wipe(cluster: TestCluster): Promise<void> {
  await Promise.all(nodes.map((node) => cluster.crash(node)))
  for (const node of nodes) rmSync(join(cluster.directory, node), { recursive: true, force: true })
}

// Each server takes as long as the others, so only a soak uses all of them.
for (const kind of hasFullCases ? s3Kinds : (['seaweedfs'] as const))
  describe(`with ${kind}`, needs(s3Program(kind)), () => {
    let server: S3Server
    beforeAll(async () => void (server = await startS3Server(kind)))
    afterAll(() => server.stop())

    /** Runs the container's command of a Kubernetes manifest, with the variables of the guide's secret. */
    const runJob = (name: string, url: string, data: string) => {
      const shipped = readFileSync(join(root, `deploy/kubernetes/${name}.yaml`), 'utf8')
      // As the guide does.
      const manifest = shipped.replace('--copy]', '--take-over]')
      const args = /args: (.*)/
        .exec(manifest)![1]!
        .replace('$(SOUK_BACKUP_TO)', url)
        .replace('/var/lib/souk', data)
      const secret = {
        SOUK_BACKUP_TO: url,
        SOUK_S3_ENDPOINT: server.endpoint,
        AWS_ACCESS_KEY_ID: server.credentials.accessKeyId,
        AWS_SECRET_ACCESS_KEY: server.credentials.secretAccessKey,
      }
      return runProgram(soukCommand, parse(args) as string[], {
        env: { ...process.env, ...secret },
      })
    }

    test('a shop is restored from its bucket after each of two losses of all hosts, and can then be restored to an earlier point in time', async () => {
      const env = server.toEnvironment(`${server.url}/twice`)
      await withCluster({ nodes: 3, env }, async (cluster) => {
        const data = join(cluster.directory, 'n1')
        const restore = (...args: string[]) =>
          souk('restore', env.SOUK_BACKUP_TO, '--data', data, '--take-over', ...server.args, ...args)
        await waitForFullBackup(cluster)
        expect(await checkBucket({ ...server.flags, backupTo: env.SOUK_BACKUP_TO })).toEqual({
          hasShop: true,
          canDelete: true,
        })
        const image = await uploadImage(cluster, 'n2')
        await new ApiClient(cluster, ['n1']).putProduct('n1', 'lamp', 1_000)
        const numbers = [await sell(cluster)]
        const time = new Date().toISOString()
        const loseAndRestore = async (): Promise<void> => {
          numbers.push(await sell(cluster))
          await wipe(cluster)
          expect(await runJob('restore', env.SOUK_BACKUP_TO, data)).toMatchObject(withoutSecret)
        }
        const expectRestored = async (node: string): Promise<void> => {
          expect(await listNumbers(cluster)).toEqual(numbers.toSorted())
          expect((await fetch(cluster.url(node, image))).status).toBe(200)
          await waitForFullBackup(cluster)
        }
        await loseAndRestore()
        await cluster.command('up')
        await expectRestored('n3')
        await loseAndRestore()
        await cluster.restart('n1')
        await expectRestored('n1')
        numbers.push(await sell(cluster))
        const verified = await runJob('verify', env.SOUK_BACKUP_TO, data)
        expect(verified).toMatchObject({ code: 0, stdout: expect.stringContaining('orders: 4') })
        expect((await listBucket(server.open('twice'))).images).toHaveLength(1)

        await wipe(cluster)
        const asked = await restore('--to', time)
        expect(asked.code).toBe(3)
        expect(existsSync(data)).toBe(false)
        expect(asked.stderr.match(/(?<=^ {2})S-\d+/gm)).toEqual(numbers.slice(1))
        expect(await restore('--to', time, '--yes')).toMatchObject(withoutSecret)
        await cluster.restart('n1')
        expect(await listNumbers(cluster)).toEqual(numbers.slice(0, 1))
      })
    })
  })
