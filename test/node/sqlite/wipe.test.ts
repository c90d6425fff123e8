/** Deleted rows leave the bytes of a database's files while it is in use, and no other row changes. */
import { hash } from 'node:crypto'
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, onTestFinished, test } from 'vitest'
import { Connection } from '../../../node/sqlite/connection.ts'
import { openFile } from '../../../node/sqlite/open.ts'
import { temporaryDirectory } from '../../worlds/store-world.ts'

const table = 'CREATE TABLE people (id INTEGER PRIMARY KEY, email TEXT UNIQUE, more TEXT)'
const schema = { title: 'test.db', applicationId: 1, migrations: [table] }
const rows = 3_000

/** Every fifth row is deleted later. Some rows have overflow pages. */
function fill(): { connection: Connection; findDeleted: () => string[] } {
  const directory = temporaryDirectory()
  const file = join(directory, 'test.db')
  const connection = new Connection(file, openFile(file, schema, true)).watchFiles()
  onTestFinished(() => connection.close())
  connection.transaction(() => {
    for (let id = 0; id < rows; id += 1) {
      const email = `${hash('sha1', String(id)).slice(0, 12)}@${id % 5 === 0 ? 'gone' : 'kept'}.test`
      const more = id % 20 === 0 ? email.repeat(1_500) : 'x'.repeat(100 + (id % 50))
      connection.run('INSERT INTO people VALUES (?, ?, ?)', id, email, more)
    }
    connection.run('UPDATE people SET more = more || ?', 'y'.repeat(40))
  })
  const findDeleted = (): string[] =>
    readdirSync(directory).filter((name) => readFileSync(join(directory, name)).includes('@gone.test'))
  return { connection, findDeleted }
}

// FAST leaves free pages as they are, as in the files of release 0.5.
test.each(['ON', 'FAST'])('with secure_delete = %s, and writes between the steps', async (mode) => {
  const { connection, findDeleted } = fill()
  const { database } = connection
  database.pragma(`secure_delete = ${mode}`)
  connection.run('DELETE FROM people WHERE id % 5 = 0')
  database.pragma('wal_checkpoint(TRUNCATE)')
  expect(findDeleted()).toEqual(['test.db'])
  const read = (): unknown[] => connection.all('SELECT email, more FROM people ORDER BY id')
  const before = read()
  let steps = 0
  const changeEveryPage = (): void => {
    for (const change of ["more || 'z'", 'substr(more, 1, length(more) - 1)'])
      connection.run(`UPDATE people SET more = ${change} WHERE id % 7 = 0`)
  }
  await connection.wipe(async () => {
    steps += 1
    connection.endCheckpoint()
    changeEveryPage()
  })
  changeEveryPage()
  expect(steps).toBeGreaterThan(1)
  expect(findDeleted()).toEqual([])
  expect(database.pragma('integrity_check', { simple: true })).toBe('ok')
  expect(read()).toEqual(before)
})

test('it waits for a reader of earlier rows, who still gets them', async () => {
  const { connection, findDeleted } = fill()
  const reader = new Database(connection.file, { readonly: true })
  const count = (): unknown => reader.prepare('SELECT count(more) FROM people').pluck().get()
  reader.exec('BEGIN')
  count()
  connection.run('DELETE FROM people WHERE id % 5 = 0')
  let steps = 0
  await connection.wipe(async () => {
    connection.endCheckpoint()
    steps += 1
    if (steps !== 10) return
    expect(count()).toBe(rows)
    reader.close()
  })
  expect([reader.open, findDeleted()]).toEqual([false, []])
})
