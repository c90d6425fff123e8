// @module-tag isolated

/** A wipe does not make the event loop wait for pages that are not cached. */

import type * as fs from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Connection } from '#node/core/sqlite/connection.ts'
import { openFile } from '#node/core/sqlite/open.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

const reads = vi.hoisted(() => ({
  pageSizeBytes: 4_096,
  prefetched: [] as { start: number; end: number }[],
  counts: { cached: 0, uncached: 0 },
}))

vi.mock('node:fs', async (load) => {
  const real = await load<typeof fs>()
  type Range = [descriptor: number, buffer: Buffer, offset: number, length: number, position: number]
  const read = (...[descriptor, buffer, offset, length, start, done]: [...Range, fs.NoParamCallback]): void =>
    real.read(descriptor, buffer, offset, length, start, (error) => {
      reads.prefetched.push({ start, end: start + length })
      done(error)
    })
  const readSync = (...range: Range): number => {
    const [, , , length, position] = range
    const isCached = reads.prefetched.some(({ start, end }) => start <= position && position + length <= end)
    if (length === reads.pageSizeBytes) reads.counts[isCached ? 'cached' : 'uncached'] += 1
    return real.readSync(...range)
  }
  return { ...real, read, readSync }
})

test('when deleted rows are erased from a file, every step but the first reads only pages that were prefetched', async () => {
  const file = join(temporaryDirectory(), 'test.db')
  const schema = {
    title: 'test.db',
    applicationId: 1,
    migrations: { test: ['CREATE TABLE padding (zeros BLOB)'] },
  }
  const connection = new Connection(file, openFile(file, schema, true))
  onTestFinished(() => connection.close())
  connection.run('INSERT INTO padding VALUES (zeroblob(?))', 2_500 * reads.pageSizeBytes)
  connection.database.pragma('wal_checkpoint(TRUNCATE)')
  reads.counts = { cached: 0, uncached: 0 }
  await connection.wipe(async () => undefined)
  expect(reads.counts.uncached).toBe(1_024)
  expect(reads.counts.cached).toBeGreaterThanOrEqual(2_500 - 1_024)
})
