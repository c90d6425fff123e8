/** A directory in `--backup-to`. */

import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createKey, formatStem } from '#node/ops/backup/bucket/keys.ts'
import { encodeBlock, encodeObject } from '#node/ops/backup/bucket/objects.ts'
import { BackupKey, createBackupKey } from '#server/backup/backup-key.ts'
import { readBesideFile } from '#server/backup/beside-file.ts'
import { DirectoryBucket } from '#server/backup/directory-bucket.ts'
import { encryptBucket } from '#server/backup/encrypted-bucket.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { hourMs } from '#util/durations.ts'
import { createAccountId, type ClusterId } from '#util/ids.ts'

const origin = 'a'.repeat(32) as ClusterId
const bytes = Buffer.from('content')

function open(...values: ConstructorParameters<typeof DirectoryBucket>): DirectoryBucket {
  const directory = new DirectoryBucket(...values)
  onTestFinished(() => directory.close())
  return directory
}

test('hosts that share a backup directory see the same id and the same objects, which only the owner can read', async () => {
  const path = join(temporaryDirectory(), 'new')
  const [one, other] = [open(path), open(`${path}/`)]
  await Promise.all([one.put('shops/a/log/1', bytes), other.put('shops/b/log/1', bytes)])
  expect(await one.identify()).toBe(await other.identify())
  expect(await one.identify()).not.toBe(await open(temporaryDirectory()).identify())
  expect(await Array.fromAsync(other.list('shops/a'))).toEqual([{ key: 'shops/a/log/1', sizeBytes: 7 }])
  expect(await other.get('shops/a/log/1')).toEqual(bytes)
  expect(statSync(join(path, 'shops/a/log/1')).mode & 0o077).toBe(0)
  for (const host of [one, other]) await host.delete('shops/a/log/1')
  expect(await one.get('shops/a/log/1')).toBeNull()
  expect(await Array.fromAsync(one.list(''))).toHaveLength(1)
})

test('an unmounted backup directory is treated as an outage, also after a restart, until the operator creates the marker folder', async () => {
  const path = join(temporaryDirectory(), 'mount')
  const options = { stateFile: `${path}.state` }
  const running = open(path, options)
  await running.put('shops/1', bytes)
  renameSync(path, `${path}.away`)
  mkdirSync(path)
  for (const directory of [running, open(path, options)]) {
    await expect(directory.put('shops/2', bytes)).rejects.toThrow('is not mounted')
    await expect(directory.get('shops/1')).rejects.toThrow('is not mounted')
    await expect(Array.fromAsync(directory.list('shops/'))).rejects.toMatchObject({ code: 'storage-failed' })
  }
  expect(readdirSync(path)).toEqual([])
  mkdirSync(join(path, '.souk-backups'))
  await running.put('shops/2', bytes)
  await open(`${path}.other`, options).put('shops/3', bytes)
})

test('the file of an interrupted write is deleted after an hour', async () => {
  const path = temporaryDirectory()
  const directory = open(path)
  const id = await directory.identify()
  const marker = join(path, '.souk-backups')
  writeFileSync(join(marker, '1.part'), '')
  await directory.identify()
  expect(readdirSync(marker)).toEqual(['1.part', id])
  const twoHoursAgo = new Date(Date.now() - 2 * hourMs)
  utimesSync(join(marker, '1.part'), twoHoursAgo, twoHoursAgo)
  await directory.identify()
  expect(readdirSync(marker)).toEqual([id])
})

test('restoring a backup file finds the later erasures and clusters in the backup directory that contains the file', async () => {
  const path = temporaryDirectory()
  const users = [1, 2].map((number) => createAccountId(new Uint8Array(16).fill(number)))
  const cluster = 'b'.repeat(32) as ClusterId
  const key = new BackupKey(await createBackupKey())
  for (const index of [1, 2]) {
    const list = encodeObject([encodeBlock([{ index, ids: [users[index - 1]] }])])
    const stem = formatStem({ origin, cluster }, 'erased', { from: index, through: index })
    await encryptBucket(open(path), index === 1 ? null : key).put(
      createKey(stem, list, seededRandom(1)),
      list,
    )
  }
  const found = await readBesideFile(join(path, 'shop.backup'), key)
  expect(found).toMatchObject({ erased: users, notes: [] })
  expect(found.listReplaced?.(origin)).toEqual({ [cluster]: 0 })
  expect((await readBesideFile(join(path, 'shop.backup'), null)).notes.join()).toContain('may come back')
})

test('calls to a hung file system time out, and block neither this process’s thread pool nor later calls', async () => {
  const path = temporaryDirectory()
  // Opening a named pipe that nobody writes blocks in the kernel, as a hung mount does.
  execFileSync('mkfifo', [join(path, 'pipe')])
  const directory = open(path, { timeoutMs: 2_000 })
  const hung = Promise.allSettled(Array.from({ length: 8 }, () => directory.get('pipe')))
  expect(await Promise.race([readdir(path), hung])).toEqual(['pipe'])
  const reason = { code: 'storage-failed', message: expect.stringContaining('did not respond') }
  for (const result of await hung) expect(result).toMatchObject({ reason })
  rmSync(join(path, 'pipe'))
  await expect.poll(() => directory.put('file', bytes).catch(String), { timeout: 20_000 }).toBeUndefined()
})
