/** The translation of SQLite's errors. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { Connection } from '#node/core/sqlite/connection.ts'
import { openFile } from '#node/core/sqlite/open.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { StorageError } from '#util/errors.ts'

describe('disk errors', () => {
  test('a full disk throws disk-full, rolls back fully, and recovers', () => {
    const path = join(temporaryDirectory(), 'x.db')
    const schema = { title: 'x', applicationId: 7, migrations: { test: ['CREATE TABLE a (b TEXT)'] } }
    const connection = new Connection(path, openFile(path, schema, true))
    connection.run("INSERT INTO a VALUES ('kept')")
    const pages = connection.one<{ page_count: number }>('PRAGMA page_count')?.page_count ?? 0
    connection.one(`PRAGMA max_page_count = ${pages + 3}`)
    const fill = (): void =>
      connection.transaction(() => {
        for (let n = 0; n < 50; n += 1) connection.run('INSERT INTO a VALUES (?)', 'x'.repeat(2_000))
      })
    for (let attempt = 1; attempt <= 3; attempt += 1) {
      expect(fill).toThrow(
        expect.objectContaining({ name: 'SoukError', code: 'disk-full', retryAfterSeconds: 5 }),
      )
      expect(connection.all('SELECT b FROM a')).toEqual([{ b: 'kept' }])
    }
    connection.one('PRAGMA max_page_count = 1000')
    fill()
    expect(connection.all('SELECT b FROM a')).toHaveLength(51)
    connection.close()
  })

  test('corruption found after opening is a StorageError, and other errors pass through', () => {
    const path = join(temporaryDirectory(), 'x.db')
    const schema = {
      title: 'x',
      applicationId: 7,
      migrations: { test: ['CREATE TABLE a (b TEXT PRIMARY KEY)'] },
    }
    const connection = new Connection(path, openFile(path, schema, true))
    for (let n = 0; n < 500; n += 1) connection.run('INSERT INTO a VALUES (?)', `${n}${'x'.repeat(500)}`)
    connection.one('PRAGMA wal_checkpoint(TRUNCATE)')
    connection.run('PRAGMA cache_size = 1')
    expect(() => connection.run('INSERT INTO a VALUES (?)', `1${'x'.repeat(500)}`)).toThrow('UNIQUE')
    writeFileSync(path, readFileSync(path).fill(0xa5, 8_192))
    const read = (): unknown => connection.all('SELECT count(*), max(length(b)) FROM a')
    // The listener runs before the throw, so that the process can exit before a caller catches the error.
    const received: string[] = []
    connection.onFailure(({ message }) => received.push(message))
    expect(read).toThrow(StorageError)
    expect(received).toEqual([expect.stringContaining('SQLITE_CORRUPT')])
    expect(read).toThrow(path)
    connection.close()
  })
})
