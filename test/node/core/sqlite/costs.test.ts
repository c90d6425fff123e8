// @module-tag isolated

/** Bounds the fixed cost of a transaction, and checks that the savings skip no fsync. */

import * as fs from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Connection } from '#node/core/sqlite/connection.ts'
import { openFile, reopenFile } from '#node/core/sqlite/open.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'

vi.mock(import('node:fs'), { spy: true })

const schema = { title: 'notes', applicationId: 7, migrations: { test: ['CREATE TABLE notes (text TEXT)'] } }
const insert = "INSERT INTO notes VALUES ('a')"
/** The value of `PRAGMA synchronous` with which SQLite fsyncs each commit. */
const full = 2

function open(): Connection {
  const path = join(temporaryDirectory(), 'notes.db')
  const connection = new Connection(path, openFile(path, schema, true)).watchFiles()
  onTestFinished(() => connection.close())
  return connection
}

function writeUnflushed(connection: Connection): void {
  connection.transaction(() => connection.run(insert), { isFlushed: false })
}

const readSetting = ({ database }: Connection): unknown => database.pragma('synchronous', { simple: true })

test('a group commit compiles no pragma, and needs only 10 system calls to check that its files still exist', async () => {
  const connection = open()
  writeUnflushed(connection)
  await connection.flushed()
  const exec = vi.spyOn(connection.database, 'exec')
  const calls = [fs.statSync, fs.fstatSync, fs.readSync].map((call) => vi.mocked(call).mockClear())
  writeUnflushed(connection)
  await connection.flushed()
  expect(exec).not.toHaveBeenCalled()
  expect(calls.map(({ mock }) => mock.calls.length)).toEqual([3, 1, 6])
})

const durableWrites: { [name: string]: (connection: Connection) => void } = {
  'a statement': (connection) => void connection.run(insert),
  'a transaction': (connection) => void connection.transaction(() => connection.run(insert)),
  'a transaction around an unflushed one': (connection) =>
    connection.transaction(() => writeUnflushed(connection)),
  'a flush': (connection) => connection.flush(),
}

test.for(Object.keys(durableWrites))(
  '%s is fsynced even if the previous transaction had turned fsyncs off',
  (name) => {
    const connection = open()
    writeUnflushed(connection)
    expect(readSetting(connection)).not.toBe(full)
    durableWrites[name]?.(connection)
    expect(readSetting(connection)).toBe(full)
  },
)

test('a transaction with isFlushed: false still skips the fsync after the connection has switched to another database', () => {
  const connection = open()
  writeUnflushed(connection)
  const previous = connection.database
  connection.replace(reopenFile(connection.file, schema))
  previous.close()
  writeUnflushed(connection)
  expect(readSetting(connection)).not.toBe(full)
})
