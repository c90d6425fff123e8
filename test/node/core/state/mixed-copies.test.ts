/** A data directory that was copied twice to the same place, as `rsync` does without `--delete`. */

import { copyFileSync, cpSync, existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { describe, expect, test } from 'vitest'
import { openStores } from '#node/core/state/databases.ts'
import { openForRecovery } from '#node/core/state/recovery.ts'
import { findDirectoryRefusal, peekClusterId, storeNames } from '#node/core/state/storage.ts'
import { clusterId, options, setCluster, temporaryDirectory } from '#test/fixtures/stores.ts'
import { closing } from '#util/closing.ts'

const refusal = 'it has files of an earlier copy'

/** Returns an original directory and a place for its copy. The watermark stands for a node's newest data. */
function createMove() {
  const original = join(temporaryDirectory(), 'n1')
  const target = join(temporaryDirectory(), 'n1')
  const start = (watermark: number) => {
    const stores = openStores(original, options())
    if (stores.log.identity().clusterId === null) setCluster(stores)
    stores.local.sales.setWatermark(watermark)
    return stores
  }
  return { original, target, start, copy: () => cpSync(original, target, { recursive: true }) }
}

/** Returns a directory that was copied at watermark 1, and again after a clean stop at watermark 2. */
function createMixedCopy(): string {
  const { target, start, copy } = createMove()
  const stores = start(1)
  copy()
  stores.local.sales.setWatermark(2)
  stores.close()
  copy()
  return target
}

function readWatermark(directory: string): number {
  using stores = closing(openStores(directory, options()))
  return stores.local.sales.watermark()
}

function readFiles(directory: string): string[] {
  return readdirSync(directory).map((name) => `${name} ${readFileSync(join(directory, name), 'base64')}`)
}

describe('WAL files left from an earlier copy of the data directory, next to cleanly closed databases,', () => {
  test.each([
    ['a start', (directory: string) => openStores(directory, options())],
    ['a recovery', (directory: string) => openForRecovery(options().application, directory)],
    ['a look at the cluster id', peekClusterId],
  ])('make %s fail before it changes any file', (_, open) => {
    const directory = createMixedCopy()
    const before = readFiles(directory)
    expect(() => open(directory)).toThrow(refusal)
    expect(readFiles(directory)).toEqual(before)
  })

  test('can be deleted without losing data, as the error message advises', () => {
    const directory = createMixedCopy()
    const named = findDirectoryRefusal(directory)?.match(/\w+\.db-wal/g) ?? []
    expect(named).toEqual(['log.db-wal', 'shop.db-wal', 'local.db-wal'])
    for (const name of named) rmSync(join(directory, name))
    expect(readWatermark(directory)).toBe(2)
  })

  test('are refused even if only one is left, without its -shm file', () => {
    const directory = createMixedCopy()
    for (const name of ['log.db-wal', 'local.db-wal', 'shop.db-shm']) rmSync(join(directory, name))
    expect(findDirectoryRefusal(directory)).toContain('delete shop.db-wal.')
  })

  test('are refused if they come from an earlier run of the node', () => {
    const { target, start, copy } = createMove()
    const stores = start(1)
    copy()
    stores.close()
    start(2).close()
    copy()
    expect(findDirectoryRefusal(target)).toContain(refusal)
  })

  test('are refused if they are newer than the databases, because an old copy was put back after a crash', () => {
    const { original, target, start, copy } = createMove()
    start(1).close()
    const backup = join(temporaryDirectory(), 'backup')
    cpSync(original, backup, { recursive: true })
    using _ = closing(start(2))
    copy()
    cpSync(backup, target, { recursive: true })
    expect(findDirectoryRefusal(target)).toContain(refusal)
  })

  test('don’t block a start that replaces the databases with the copies that the node saved itself', () => {
    const directory = createMixedCopy()
    for (const name of storeNames) {
      const path = join(directory, `${name}.db`)
      copyFileSync(path, `${path}.rescued`)
      writeFileSync(`${path}.unusable`, 'was replaced while the node ran')
    }
    expect(readWatermark(directory)).toBe(2)
  })
})

describe('a copied data directory opens with its newest data', () => {
  test('if it was copied after a clean stop, and again after a crash', () => {
    const { target, start, copy } = createMove()
    start(1).close()
    copy()
    using _ = closing(start(2))
    copy()
    expect(readWatermark(target)).toBe(2)
  })

  test('if an older release has run in it since the clean stop, and has crashed', () => {
    const { original, target, start, copy } = createMove()
    start(1).close()
    // Every release sets this pragma before it writes.
    using older = closing(new Database(join(original, 'local.db')))
    older.exec('PRAGMA journal_mode = WAL; CREATE TABLE newest (id)')
    copy()
    using stores = closing(openStores(target, options()))
    expect(stores.connections.local.all('SELECT id FROM newest')).toEqual([])
  })

  test('if another program had a database open during the stop', () => {
    const { original, target, start, copy } = createMove()
    const stores = start(1)
    using reader = closing(new Database(join(original, 'local.db'), { readonly: true }))
    reader.pragma('user_version')
    copy()
    stores.local.sales.setWatermark(2)
    stores.close()
    copy()
    expect(existsSync(join(original, 'local.db-wal'))).toBe(true)
    for (const name of findDirectoryRefusal(target)?.match(/\w+\.db-wal/g) ?? []) rmSync(join(target, name))
    expect(readWatermark(target)).toBe(2)
  })

  test('if it has empty WALs and old -shm files', () => {
    const directory = createMixedCopy()
    for (const name of storeNames) writeFileSync(join(directory, `${name}.db-wal`), '')
    expect(peekClusterId(directory)).toBe(clusterId)
    expect(readWatermark(directory)).toBe(2)
  })
})
