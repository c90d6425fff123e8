/** The files of `--backup-to`. */

import { execFileSync } from 'node:child_process'
import { readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import type { FileRetention } from '../../../../node/ops/backup/schedule.ts'
import {
  BackupDirectory,
  listBeaconClusters,
  readErasedIds,
} from '../../../../node/process/backup/backup-directory.ts'
import { dayMs } from '../../../../node/util/durations.ts'
import { createAccountId, type ClusterId, type NodeName } from '../../../../node/util/ids.ts'
import { temporaryDirectory } from '../../../fixtures/stores.ts'

const noon = Date.UTC(2026, 0, 31, 12)
const origin = 'a'.repeat(32) as ClusterId

function label(shop: ClusterId, cluster = shop, index = 7) {
  return () => ({ origin: shop, cluster, index })
}

function retain(keep: number, more: Partial<FileRetention> = {}): FileRetention {
  return { origin, covered: { [origin]: Infinity }, damaged: null, keep, keepDays: 0, nowMs: noon, ...more }
}

function open(path: string, node: string, timeoutMs?: number): BackupDirectory {
  const directory = new BackupDirectory(path, node as NodeName, timeoutMs === undefined ? {} : { timeoutMs })
  onTestFinished(() => directory.close())
  return directory
}

async function* pieces(...texts: (string | Error)[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) {
    if (text instanceof Error) throw text
    yield Buffer.from(text)
  }
}

test('a backup is written atomically and is owner-only', async () => {
  const path = join(temporaryDirectory(), 'shared', 'back-ups')
  const [one, other] = ['n1', 'n2'].map((node) => open(path, node)) as [BackupDirectory, BackupDirectory]
  expect(await one.findNewest()).toBeNull()
  expect(await one.write(noon, pieces('ab', 'c'), label(origin))).toEqual({ sizeBytes: 3, sequence: 1 })
  const names: string[] = []
  const looking = async function* (): AsyncGenerator<Uint8Array> {
    yield Buffer.alloc(2_000_000)
    names.push(...readdirSync(path))
  }
  await other.write(noon + 1_000, looking(), label(origin))
  expect(names).toEqual(['shop-000001-20260131T120000Z-aaaaaaaa-aaaaaaaa-7.backup', 'unfinished-n2.part'])
  expect(readFileSync(join(path, 'shop-000001-20260131T120000Z-aaaaaaaa-aaaaaaaa-7.backup'), 'utf8')).toBe(
    'abc',
  )
  expect(statSync(join(path, 'shop-000001-20260131T120000Z-aaaaaaaa-aaaaaaaa-7.backup')).mode & 0o777).toBe(
    0o600,
  )
  // A file left by a crash does no harm, and other files are not touched.
  writeFileSync(join(path, 'unfinished-n1.part'), 'x')
  writeFileSync(join(path, 'notes.txt'), 'x')
  await expect(one.write(noon + 2_000, pieces('e', new Error('no space')), label(origin))).rejects.toThrow(
    'no space',
  )
  expect((await one.findNewest())?.atMs).toBe(noon + 1_000)
  await one.prune(retain(1))
  expect(readdirSync(path)).toEqual(['notes.txt', 'shop-000002-20260131T120001Z-aaaaaaaa-aaaaaaaa-7.backup'])
})

test('a backup is read back in pieces, and a damaged one is deleted instead of an intact one', async () => {
  const path = temporaryDirectory()
  const directory = open(path, 'n1')
  const texts = ['old', '0123456789'.repeat(250_000), 'new']
  for (const text of texts) await directory.write(noon, pieces(text), label(origin))
  const [old, damaged, newest] = readdirSync(path).toSorted()
  const read = await Array.fromAsync(directory.read(damaged!))
  expect(read).toHaveLength(3)
  expect(Buffer.concat(read).toString()).toBe(texts[1])
  await directory.prune(retain(2, { damaged: damaged! }))
  expect(readdirSync(path).toSorted()).toEqual([old, newest])
})

test('a backup dated by a wrong clock keeps its place in the listing, and is deleted in turn', async () => {
  const path = temporaryDirectory()
  const directory = open(path, 'n1')
  const read = (): string[] =>
    readdirSync(path)
      .toSorted()
      .map((name) => readFileSync(join(path, name), 'utf8'))
  for (const [text, days] of Object.entries({ future: 400, right: 0, past: -400 }))
    await directory.write(noon + days * dayMs, pieces(text), label(origin))
  expect(read()).toEqual(['future', 'right', 'past'])
  await directory.prune(retain(2))
  expect(read()).toEqual(['right', 'past'])
})

test('a shop deletes neither the backups of another shop nor those of 1.0.0-rc.1', async () => {
  const path = temporaryDirectory()
  const directory = open(path, 'n1')
  writeFileSync(join(path, 'shop-000007-20260101T000000Z.backup'), 'x')
  for (const shop of ['b'.repeat(32) as ClusterId, origin, origin])
    await directory.write(noon, pieces('x'), label(shop))
  await directory.prune(retain(1))
  expect(readdirSync(path).toSorted()).toEqual([
    'shop-000007-20260101T000000Z.backup',
    'shop-000008-20260131T120000Z-bbbbbbbb-bbbbbbbb-7.backup',
    'shop-000010-20260131T120000Z-aaaaaaaa-aaaaaaaa-7.backup',
  ])
})

test('the first file of each recent day stays too', async () => {
  const path = temporaryDirectory()
  const directory = open(path, 'n1')
  for (const days of [3.1, 2.1, 2, 1, 0.1, 0])
    await directory.write(noon - days * dayMs, pieces('x'), label(origin))
  await directory.prune(retain(1, { keepDays: 2 }))
  expect(readdirSync(path).map((name) => Number(name.split('-')[1]))).toEqual([2, 4, 5, 6])
})

test('the files of a replaced cluster are deleted only as far as its successor has them', async () => {
  const path = temporaryDirectory()
  const directory = open(path, 'n1')
  const successor = 'c'.repeat(32) as ClusterId
  for (const index of [5, 7, 9]) await directory.write(noon, pieces('x'), label(origin, origin, index))
  await directory.write(noon, pieces('x'), label(origin, successor, 100))
  const abandoned = await directory.prune(retain(1, { covered: { [origin]: 5, [successor]: Infinity } }))
  expect(abandoned).toEqual(['shop-000003-20260131T120000Z-aaaaaaaa-aaaaaaaa-9.backup'])
  expect(readdirSync(path).map((name) => /(\d+)\.backup/.exec(name)?.[1])).toEqual(['7', '9', '100'])
})

test('a takeover learns from the beacons which other clusters of the shop have run', async () => {
  const path = temporaryDirectory()
  const [sibling, other] = ['c', 'd'].map((digit) => digit.repeat(32)) as [ClusterId, ClusterId]
  const directory = open(path, 'n1')
  await directory.writeBeacon({ cluster: sibling, origin, description: '', nonce: '' })
  await directory.writeBeacon({ cluster: other, origin: other, description: '', nonce: '' })
  expect(listBeaconClusters(path, origin)).toEqual({ [sibling]: 0 })
})

test('erased accounts are read from the lists of all nodes, also after a truncated line', async () => {
  const path = temporaryDirectory()
  const users = [1, 2, 3].map((number) => createAccountId(new Uint8Array(16).fill(number)))
  writeFileSync(join(path, 'erased-accounts-n0.txt'), 'a0123')
  for (const [place, user] of users.entries()) await open(path, `n${place % 2}`).noteErased([user])
  expect(readErasedIds(path).toSorted()).toEqual(users)
})

test('a backup whose unfinished file is deleted meanwhile fails', async () => {
  const path = temporaryDirectory()
  const deleting = async function* (): AsyncGenerator<Uint8Array> {
    yield Buffer.alloc(2_000_000)
    rmSync(join(path, 'unfinished-n1.part'))
    yield Buffer.from('end')
  }
  await expect(open(path, 'n1').write(noon, deleting(), label(origin))).rejects.toThrow('was changed')
  expect(readdirSync(path)).toEqual([])
})

test(
  'calls that hang take no thread of this process, fail in time, and do not stop later calls',
  { tags: 'scale' },
  async () => {
    const path = temporaryDirectory()
    const list = join(path, 'erased-accounts-n1.txt')
    const user = createAccountId(new Uint8Array(16))
    // Opening a named pipe that nobody reads blocks in the kernel, as a hung mount does.
    execFileSync('mkfifo', [list])
    const directory = open(path, 'n1', 2_000)
    const hung = Promise.allSettled(Array.from({ length: 8 }, () => directory.noteErased([user])))
    expect(await Promise.race([readdir(path), hung])).toEqual(['erased-accounts-n1.txt'])
    for (const result of await hung)
      expect(result).toMatchObject({ reason: { message: expect.stringContaining('did not respond') } })
    rmSync(list)
    await expect.poll(() => directory.noteErased([user]).catch(String), { timeout: 20_000 }).toBeUndefined()
    expect(readErasedIds(path)).toEqual([user])
  },
)
