/** Continuous backup of real processes to real S3 servers. */

import { randomBytes } from 'node:crypto'
import { cpSync, existsSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import sharp from 'sharp'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import type { StoredTimeline } from '../../../node/ops/backup/bucket/keys.ts'
import { listBucket } from '../../../node/ops/backup/bucket/listing.ts'
import { concurrentRequestsMax } from '../../../node/ops/backup/bucket/port.ts'
import type { ClusterView } from '../../../node/ops/monitoring/status.ts'
import { createBackupKey } from '../../../node/process/backup/backup-key.ts'
import { checkBucket, openBucket } from '../../../node/process/backup/backup-target.ts'
import { mapConcurrently } from '../../../node/util/concurrency.ts'
import { ignoreExpected } from '../../../node/util/errors.ts'
import { soukCommand } from '../../fixtures/bundle.ts'
import { until, withCluster, type TestCluster } from '../../fixtures/real-cluster.ts'
import { s3Kinds, s3Program, startS3Server, type S3Server } from '../../fixtures/s3-server.ts'
import { souk } from '../../fixtures/souk.ts'
import { temporaryDirectory } from '../../fixtures/stores.ts'
import { needs } from '../../harness/requirements.ts'
import { runProgram } from '../../harness/run-program.ts'
import { root } from '../../repository/sources.ts'
import { ApiClient } from '../api-client.ts'
import { fetchStatus } from '../cluster-state.ts'
import { ApiShopper } from '../shopper.ts'

const nodes = ['n1', 'n2', 'n3'] as const
const withoutSecret = {
  code: 0,
  stderr: expect.stringMatching(/^Warning: .* without the shop’s secret .*\n$/),
}

async function readBackup(cluster: TestCluster): Promise<NonNullable<ClusterView['backup']>> {
  return ((await (await fetch(cluster.url('n1', '/api/cluster'))).json()) as ClusterView).backup!
}

/**
 * Places an order, waits at most the promised ten seconds until the bucket has it, and returns its number.
 */
async function sell(cluster: TestCluster, api: ApiClient): Promise<string> {
  const shopper = await ApiShopper.arrive(api)
  await shopper.add('LAMP', 1)
  const before = new Date().toISOString()
  const { order } = await shopper.order('*')
  await until(
    'the order is copied',
    async () => ((await readBackup(cluster)).copiedAt ?? '') >= before,
    10_000,
  )
  return order.number!
}

async function listNumbers(cluster: TestCluster, api: ApiClient): Promise<string[]> {
  const { text } = await api.request('n1', '/api/admin/orders/export?format=jsonl', {
    headers: cluster.adminHeaders(),
  })
  return [...text.matchAll(/"number":"(S-\d+)"/g)].map(([, number]) => number!).toSorted()
}

async function uploadImage(cluster: TestCluster): Promise<string> {
  const body = await sharp({ create: { width: 64, height: 64, channels: 3, background: 'red' } })
    .png()
    .toBuffer()
  const headers = { ...cluster.adminHeaders(), 'content-type': 'image/png' }
  const response = await fetch(cluster.url('n2', '/api/admin/images'), { method: 'POST', headers, body })
  return ((await response.json()) as { src: string }).src
}

async function wipe(cluster: TestCluster): Promise<void> {
  await Promise.all(nodes.map((node) => cluster.crash(node)))
  for (const node of nodes) rmSync(join(cluster.directory, node), { recursive: true })
}

for (const kind of s3Kinds)
  describe(`with ${kind}`, needs(s3Program(kind)), () => {
    let server: S3Server
    beforeAll(async () => void (server = await startS3Server(kind)))
    afterAll(() => server.stop())

    const toEnvironment = (prefix: string, credentialsFile = server.credentialsFile) => ({
      SOUK_BACKUP_TO: `${server.url}/${prefix}`,
      SOUK_S3_ENDPOINT: server.endpoint,
      SOUK_S3_CREDENTIALS_FILE: credentialsFile,
    })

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

    test('lists more than a page of nested keys, and only those of its prefix', async () => {
      const bucket = server.open('many')
      const keys = Array.from(
        { length: 2_100 },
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

    test('checkBucket leaves nothing behind, and names a missing bucket', async () => {
      expect(await checkBucket({ ...server.flags, backupTo: `${server.url}/new` })).toEqual({
        hasShop: false,
        canDelete: true,
      })
      expect(await Array.fromAsync(server.open('new').list(''))).toEqual([])
      await expect(checkBucket({ ...server.flags, backupTo: 's3://absent' })).rejects.toThrow(
        'create the bucket first',
      )
    })

    test('a shop that loses all hosts twice comes back, and then goes back to a time', async () => {
      const env = toEnvironment('twice')
      await withCluster({ nodes: 3, env }, async (cluster) => {
        const api = new ApiClient(cluster, nodes)
        const data = join(cluster.directory, 'n1')
        const restore = (...args: string[]) =>
          souk('restore', env.SOUK_BACKUP_TO, '--data', data, '--take-over', ...server.args, ...args)
        await until('the first full backup exists', async () => (await readBackup(cluster)).copiedAt)
        expect(await checkBucket({ ...server.flags, backupTo: env.SOUK_BACKUP_TO })).toEqual({
          hasShop: true,
          canDelete: true,
        })
        const image = await uploadImage(cluster)
        await api.putProduct('n1', 'lamp', 1_000)
        const numbers = [await sell(cluster, api)]
        const time = new Date().toISOString()
        for (let disasters = 0; disasters < 2; disasters += 1) {
          numbers.push(await sell(cluster, api))
          await wipe(cluster)
          expect(await runJob('restore', env.SOUK_BACKUP_TO, data)).toMatchObject(withoutSecret)
          await cluster.command('up')
          expect(await listNumbers(cluster, api)).toEqual(numbers.toSorted())
          expect((await fetch(cluster.url('n3', image))).status).toBe(200)
        }
        numbers.push(await sell(cluster, api))
        const verified = await runJob('verify', env.SOUK_BACKUP_TO, data)
        expect(verified).toMatchObject({ code: 0, stdout: expect.stringContaining('orders: 4') })
        expect((await listBucket(server.open('twice'))).images).toHaveLength(1)

        await wipe(cluster)
        const asked = await restore('--to', time)
        expect(asked.code).toBe(3)
        expect(existsSync(data)).toBe(false)
        expect(asked.stderr.match(/(?<=^ {2})S-\d+/gm)).toEqual(numbers.slice(1))
        expect(await restore('--to', time, '--yes')).toMatchObject(withoutSecret)
        await cluster.command('up')
        expect(await listNumbers(cluster, api)).toEqual(numbers.slice(0, 1))
      })
    })

    test('the launcher starts a copy beside the shop; backups with more orders go only by name', async () => {
      const env = toEnvironment('copied')
      await withCluster({ nodes: 1, env }, async (cluster) => {
        const api = new ApiClient(cluster, ['n1'])
        const data = join(cluster.directory, 'n1')
        const file = join(temporaryDirectory(), 'shop.backup')
        await api.putProduct('n1', 'lamp', 1_000)
        await until('the first full backup exists', async () => (await readBackup(cluster)).copiedAt)
        const download = await fetch(cluster.url('n1', '/api/admin/backup'), {
          headers: cluster.adminHeaders(),
        })
        writeFileSync(file, await download.bytes())
        const number = await sell(cluster, api)
        await withCluster({ nodes: 1, env }, async (copy) => {
          await copy.command('up', '3', '--fresh', '--copy-of', env.SOUK_BACKUP_TO)
          expect(await listNumbers(copy, new ApiClient(copy, nodes))).toEqual([number])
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
        await cluster.command('up', '1')
        await until('the status names the old cluster', async () =>
          (await (await fetch(cluster.url('n1', '/api/cluster'))).text()).includes(
            `backups of cluster ${old}`,
          ),
        )
        // A full backup is dated by the calendar, which is seconds behind after a restore.
        await until('the new cluster has a full backup', async () => (await readBackup(cluster)).copiedAt)
        await sell(cluster, api)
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

    test('wrong credentials show until SIGHUP, and a gap is refused by name', async () => {
      const file = join(temporaryDirectory(), 'credentials')
      const { accessKeyId, secretAccessKey } = server.credentials
      writeFileSync(file, server.credentialsText.replace(secretAccessKey, `${secretAccessKey}-wrong`))
      const env = toEnvironment('gap', file)
      await withCluster({ nodes: 1, env }, async (cluster) => {
        const api = new ApiClient(cluster, ['n1'])
        await api.putProduct('n1', 'lamp', 1_000)
        expect(await until('the error shows', async () => (await readBackup(cluster)).error)).toContain('403')
        writeFileSync(file, server.credentialsText)
        process.kill(cluster.pid('n1'), 'SIGHUP')
        await until('the first full backup exists', async () => (await readBackup(cluster)).copiedAt)
        for (let count = 0; count < 3; count += 1) await sell(cluster, api)
        expect(cluster.log('n1')).not.toMatch(new RegExp(`${accessKeyId}|${secretAccessKey}`))
      })
      const bucket = server.open('gap')
      const { key } = (await listBucket(bucket)).timelines[0]!.log.at(-2)!
      await bucket.delete(key)
      const data = temporaryDirectory()
      const args = [env.SOUK_BACKUP_TO, ...server.args]
      const refusal = { code: 1, stderr: expect.stringContaining(`${key.split('-')[0]}-* is missing`) }
      expect(await souk('backup', 'verify', ...args)).toMatchObject(refusal)
      const refused = await souk('restore', ...args, '--take-over', '--data', data)
      expect([refused, readdirSync(data)]).toMatchObject([refusal, []])
      const time = /--to (\S+)/.exec(refused.stderr)![1]!
      const restored = await souk('restore', ...args, '--take-over', '--data', data, '--to', time, '--yes')
      expect(restored).toMatchObject({ code: 0, stdout: expect.stringMatching(/orders: 1,.*after the gap/s) })
    })
  })

test(
  'a locked bucket restores after a burglar has deleted and overwritten its objects',
  needs(s3Program('seaweedfs')),
  async () => {
    const server = await startS3Server('seaweedfs')
    onTestFinished(server.stop)
    const headers = { 'x-amz-bucket-object-lock-enabled': 'true' }
    expect((await server.request('/locked', { method: 'PUT', headers })).status).toBe(200)
    const keyFile = join(temporaryDirectory(), 'key')
    writeFileSync(keyFile, await createBackupKey())
    const env = {
      SOUK_S3_ENDPOINT: server.endpoint,
      SOUK_S3_CREDENTIALS_FILE: server.credentialsFile,
      SOUK_BACKUP_TO: 's3://locked',
      SOUK_BACKUP_KEY_FILE: keyFile,
    }
    await withCluster({ nodes: 1, env }, async (cluster) => {
      const api = new ApiClient(cluster, ['n1'])
      await api.putProduct('n1', 'lamp', 1_000)
      await until('the first full backup exists', async () => (await readBackup(cluster)).copiedAt)
      for (let count = 0; count < 2; count += 1) await sell(cluster, api)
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
  },
)

test('a host from a snapshot goes on hold once its backup is mounted', async () => {
  const directory = join(temporaryDirectory(), 'backups')
  const snapshot = temporaryDirectory()
  await withCluster({ nodes: 1, env: { SOUK_BACKUP_TO: directory } }, async (cluster) => {
    const api = new ApiClient(cluster, ['n1'])
    const data = join(cluster.directory, 'n1')
    const restart = async (from: string, to: string): Promise<void> => {
      await cluster.crash('n1')
      rmSync(to, { recursive: true })
      cpSync(from, to, { recursive: true })
      await cluster.command('start', 'n1')
    }
    await api.putProduct('n1', 'lamp', 1_000)
    await sell(cluster, api)
    await restart(data, snapshot)
    await sell(cluster, api)

    renameSync(directory, `${directory}.unmounted`)
    await restart(snapshot, data)
    expect(await listNumbers(cluster, api)).toEqual(['S-000001'])
    renameSync(`${directory}.unmounted`, directory)
    const isOnHold = async () => (await fetchStatus(cluster, 'n1')).condition.troubles[0]?.kind === 'on-hold'
    await until('the shop is on hold', isOnHold)

    const refused = await souk('restore', directory, '--take-over', '--data', temporaryDirectory())
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('n1 responds at') })
  })
})
