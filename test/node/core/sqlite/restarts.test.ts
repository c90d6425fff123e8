/** WAL restarts whose fsyncs run off the event loop. */

import * as fs from 'node:fs'
import { basename, join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Checkpointer } from '#node/core/sqlite/checkpoints.ts'
import { Connection } from '#node/core/sqlite/connection.ts'
import { FileFlusher } from '#node/core/sqlite/file-flusher.ts'
import { openFile } from '#node/core/sqlite/open.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

const schema = { title: 'notes', applicationId: 7, migrations: { test: ['CREATE TABLE notes (text BLOB)'] } }

function open(): Connection {
  const path = join(temporaryDirectory(), 'notes.db')
  const connection = new Connection(path, openFile(path, schema, true)).watchFiles()
  onTestFinished(() => {
    connection.close()
    vi.restoreAllMocks()
  })
  return connection
}

function write(connection: Connection, pages: number): void {
  const insert = () => connection.run('INSERT INTO notes VALUES (zeroblob(?))', pages * 4_096)
  connection.transaction(insert, { isFlushed: false })
}

const readPages = ({ database }: Connection) =>
  (database.pragma('wal_checkpoint(NOOP)') as [{ log: number; checkpointed: number }])[0]

test('a writer that awaits pendingRestart never restarts the WAL itself or blocks on an fsync, even if the checkpoint thread lags', async () => {
  const connection = open()
  const blocking = vi.spyOn(FileFlusher.prototype, 'flush')
  const counts = { paused: 0, byWrites: 0 }
  const writeAll = async (transactions: number, afterWrite: () => void): Promise<void> => {
    for (let count = 0; count < transactions; count += 1) {
      const restart = connection.pendingRestart()
      await restart
      const before = readPages(connection)
      if (restart !== null && before.log === 1) counts.paused += 1
      write(connection, 100)
      if (readPages(connection).log < before.log + 100) counts.byWrites += 1
      afterWrite()
    }
  }
  const checkpoint = (): void => void connection.database.pragma('wal_checkpoint(PASSIVE)')
  // A checkpoint misses the write that begins it.
  const reader = new Database(connection.file)
  const begin = vi.spyOn(Checkpointer.prototype, 'begin')
  begin.mockImplementation(() => void reader.exec('BEGIN; SELECT 1 FROM notes'))
  await writeAll(176, () => {
    if (!reader.inTransaction) return
    checkpoint()
    reader.exec('COMMIT')
  })
  reader.close()
  expect(counts).toEqual({ paused: 1, byWrites: 0 })
  begin.mockReset().mockReturnValue()
  await writeAll(34, () => {
    if (begin.mock.calls.length > 0) checkpoint()
    begin.mockClear()
  })
  expect(counts).toEqual({ paused: 3, byWrites: 0 })
  expect(blocking).not.toHaveBeenCalled()
})

test('a WAL restart fsyncs the WAL, the database and the new WAL header, each before its next step', async () => {
  const connection = open()
  write(connection, 10)
  const { log } = readPages(connection)
  const flushed = vi.spyOn(FileFlusher.prototype, 'flushed')
  const seen: unknown[] = []
  flushed.mockImplementation(async () => void seen.push(readPages(connection)))
  await connection.wipe(async () => undefined)
  expect(seen).toMatchObject([
    { log, checkpointed: 0 },
    { log, checkpointed: log },
    { log: 1, checkpointed: 0 },
  ])
  const [first, second, third] = flushed.mock.contexts
  expect(first === second).toBe(false)
  expect(first === third).toBe(true)
  expect(connection.database.pragma('synchronous', { simple: true })).toBe(1)
})

test.for([2, 3])(
  'a write that interrupts fsync number %i of a WAL restart first completes that fsync synchronously',
  async (number) => {
    const connection = open()
    write(connection, 10)
    const blocking = vi.spyOn(FileFlusher.prototype, 'flush')
    const flushed = vi.spyOn(FileFlusher.prototype, 'flushed')
    flushed.mockImplementation(async () => {
      if (flushed.mock.calls.length === number) write(connection, 10)
    })
    await connection.wipe(async () => undefined)
    expect(blocking).toHaveBeenCalledOnce()
    expect(blocking.mock.contexts[0]).toBe(flushed.mock.contexts[number - 1])
  },
)

test('a power failure during a WAL restart, before the new header is durable, loses no row', async () => {
  const connection = open()
  for (let count = 0; count < 5; count += 1) write(connection, 2)
  connection.database.pragma('wal_checkpoint(PASSIVE)')
  const old = fs.readFileSync(`${connection.file}-wal`)
  await connection.pendingRestart()
  const current = fs.readFileSync(`${connection.file}-wal`)
  const sectorSizeBytes = 512
  const firstFrameEnd = 32 + 24 + 4_096
  expect(current.equals(old)).toBe(false)
  expect(current.subarray(firstFrameEnd).equals(old.subarray(firstFrameEnd))).toBe(true)
  for (let offset = 0; offset < firstFrameEnd; offset += sectorSizeBytes) {
    const path = join(temporaryDirectory(), basename(connection.file))
    const torn = Buffer.from(old)
    current.copy(torn, offset, offset, offset + sectorSizeBytes)
    fs.copyFileSync(connection.file, path)
    fs.writeFileSync(`${path}-wal`, torn)
    const database = openFile(path, schema, false)
    expect(database.prepare('SELECT count(*) FROM notes').pluck().get()).toBe(5)
    database.close()
  }
})
