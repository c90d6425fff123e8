/** The files of `--backup-to`. */

import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { BackupDirectory, readErasedIds } from '../../../node/process/backup-directory.ts'
import { createAccountId, type NodeName } from '../../../node/util/ids.ts'
import { temporaryDirectory } from '../../fixtures/stores.ts'

const noon = Date.UTC(2026, 0, 31, 12)

async function* pieces(...texts: (string | Error)[]): AsyncGenerator<Uint8Array> {
  for (const text of texts) {
    if (text instanceof Error) throw text
    yield Buffer.from(text)
  }
}

test('a backup is written atomically and is owner-only', async () => {
  const path = join(temporaryDirectory(), 'shared', 'back-ups')
  const [one, other] = ['n1', 'n2'].map((node) => new BackupDirectory(path, node as NodeName)) as [
    BackupDirectory,
    BackupDirectory,
  ]
  expect(await one.times()).toEqual([])
  expect(await one.write(noon, pieces('ab', 'c'))).toBe(3)
  const names: string[] = []
  const looking = async function* (): AsyncGenerator<Uint8Array> {
    yield Buffer.from('d')
    names.push(...readdirSync(path))
  }
  await other.write(noon + 1_000, looking())
  expect(names).toEqual(['shop-20260131T120000Z.backup', 'unfinished-n2.part'])
  expect(readFileSync(join(path, 'shop-20260131T120000Z.backup'), 'utf8')).toBe('abc')
  expect(statSync(join(path, 'shop-20260131T120000Z.backup')).mode & 0o777).toBe(0o600)
  // A file left by a crash does no harm, and other files are not touched.
  writeFileSync(join(path, 'unfinished-n1.part'), 'x')
  writeFileSync(join(path, 'notes.txt'), 'x')
  await expect(one.write(noon + 2_000, pieces('e', new Error('no space')))).rejects.toThrow('no space')
  expect(await one.times()).toEqual([noon + 1_000, noon])
  await one.delete(noon)
  expect(readdirSync(path)).toEqual(['notes.txt', 'shop-20260131T120001Z.backup'])
})

test('erased accounts are read from the lists of all nodes', async () => {
  const path = temporaryDirectory()
  const users = [1, 2, 3].map((number) => createAccountId(new Uint8Array(16).fill(number)))
  for (const [place, user] of users.entries())
    await new BackupDirectory(path, `n${place % 2}` as NodeName).noteErased(user)
  expect(readErasedIds(path).toSorted()).toEqual(users)
})
