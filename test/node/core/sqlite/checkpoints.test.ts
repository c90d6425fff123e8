/** WAL checkpoints on the worker thread. */

import { existsSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, test, vi } from 'vitest'
import { Checkpointer } from '#node/core/sqlite/checkpoints.ts'
import { Connection } from '#node/core/sqlite/connection.ts'
import { openFile, type Schema } from '#node/core/sqlite/open.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { closing } from '#util/closing.ts'
import { StorageError } from '#util/errors.ts'

const schema: Schema = {
  title: 'test.db',
  applicationId: 1,
  migrations: { test: ['CREATE TABLE pages (number INTEGER PRIMARY KEY, text TEXT NOT NULL)'] },
}
const pagesPerTransaction = 100
/** The thread has a low priority, so a busy machine starts it late. */
const waitOptions = { timeout: 30_000 }

function open(isNew = true, directory = temporaryDirectory()): Connection {
  const path = join(directory, 'test.db')
  return new Connection(path, openFile(path, schema, isNew))
}

function write(connection: Connection, transactions: number): void {
  for (let count = 0; count < transactions; count += 1)
    connection.transaction(() => {
      for (let page = 0; page < pagesPerTransaction; page += 1)
        connection.run('INSERT INTO pages (text) VALUES (?)', 'x'.repeat(4_000))
    })
}

const moved = (connection: Connection): number =>
  connection.one<{ checkpointed: number }>('PRAGMA wal_checkpoint(NOOP)')?.checkpointed ?? 0

test('the worker thread checkpoints the WAL, and closing waits for it', async () => {
  const connection = open()
  write(connection, 16)
  await vi.waitFor(() => expect(moved(connection)).toBeGreaterThan(1_000), waitOptions)
  // The WAL restarts, and another checkpoint begins.
  write(connection, 16)
  connection.close()
  expect(existsSync(`${connection.file}-wal`)).toBe(false)
  const again = open(false, join(connection.file, '..'))
  expect(again.one('SELECT count(*) AS count FROM pages')).toEqual({ count: 32 * pagesPerTransaction })
  again.close()
})

test('a failed checkpoint makes the next transaction fail fatally', async () => {
  const connection = open()
  const failures: StorageError[] = []
  connection.onFailure((failure) => failures.push(failure))
  write(connection, 15)
  renameSync(connection.file, `${connection.file}-elsewhere`)
  write(connection, 1)
  await vi.waitFor(() => expect(() => write(connection, 1)).toThrow(StorageError), waitOptions)
  expect(failures.length).toBeGreaterThan(0)
  connection.close()
})

test('a write leaves a large WAL backlog to the checkpoint thread, but checkpoints the last few pages itself so that the WAL restarts', () => {
  const begin = vi.spyOn(Checkpointer.prototype, 'begin').mockReturnValue()
  const connection = open()
  using reader = closing(new Database(connection.file))
  using thread = closing(new Database(connection.file))
  const beginReading = () => reader.exec('BEGIN; SELECT 1 FROM pages')
  beginReading()
  write(connection, 170)
  reader.exec('COMMIT')
  begin.mockClear()
  write(connection, 16)
  expect(moved(connection)).toBeLessThan(1_000)
  expect(begin).toHaveBeenCalled()
  // The thread's checkpoint misses the transaction that commits while it runs.
  beginReading()
  write(connection, 1)
  thread.pragma('wal_checkpoint(PASSIVE)')
  reader.exec('COMMIT')
  write(connection, 1)
  expect(connection.one<{ log: number }>('PRAGMA wal_checkpoint(NOOP)')?.log).toBeLessThan(1_000)
  begin.mockRestore()
  connection.close()
})
