/** Each module numbers its own migrations, and all that a file lacks run in one transaction. */

import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Connection } from '#node/core/sqlite/connection.ts'
import { countMigrations, type Migrations } from '#node/core/sqlite/migrations.ts'
import { openFile } from '#node/core/sqlite/open.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { closing } from '#util/closing.ts'

const createA = 'CREATE TABLE a (b INTEGER); INSERT INTO a VALUES (1);'
const addColumn = 'ALTER TABLE a ADD COLUMN c INTEGER DEFAULT 2'

/**
 * Creates a file with table `a`. The returned function opens it as a release with `migrations`, runs `sql`,
 * and reads `a`.
 */
function createFile() {
  const path = join(temporaryDirectory(), 'x.db')
  const schema = { title: 'x.db', applicationId: 99 }
  openFile(path, { ...schema, migrations: { first: [createA] } }, true).close()
  return (migrations: Migrations, sql = '') => {
    using database = closing(openFile(path, { ...schema, migrations }, false))
    const rows = database.exec(sql).prepare('SELECT * FROM a').all()
    return { rows, count: countMigrations(new Connection('x.db', database)) }
  }
}

test('each migration runs once, in order', () => {
  const open = createFile()
  const release = { first: [createA, addColumn, 'UPDATE a SET b = b + c'] }
  for (const _ of [1, 2]) expect(open(release)).toEqual({ rows: [{ b: 3, c: 2 }], count: 3 })
})

test('modules migrate in their order, each from its own version', () => {
  const open = createFile()
  open({ first: [createA], second: ['UPDATE a SET b = b + 10'] })
  const release = { first: [createA, addColumn], second: ['never run again', 'UPDATE a SET b = b * c'] }
  expect(open(release)).toEqual({ rows: [{ b: 22, c: 2 }], count: 4 })
})

test('an older release can use the file while all later migrations are additive', () => {
  const open = createFile()
  const older = { first: [createA] }
  const newer = { first: [createA, { additive: addColumn }], added: ['CREATE TABLE d (e)'] }
  open(newer)
  expect(open(older, 'INSERT INTO a (b) VALUES (5)').count).toBe(3)
  expect(open(newer).rows).toEqual([
    { b: 1, c: 2 },
    { b: 5, c: 2 },
  ])
  open({ ...newer, added: [...newer.added, 'DROP TABLE d', { additive: '' }] })
  for (const release of [older, newer])
    expect(() => open(release)).toThrow('schema 3 of module added is newer than this release')
})

test('after a failed migration, the previous release can still use the file', () => {
  const open = createFile()
  const release = { first: [createA, addColumn], second: ['UPDATE a SET b = 7; SELECT nothing FROM nowhere'] }
  expect(() => open(release)).toThrow('syntax error')
  expect(open({ first: [createA] })).toEqual({ rows: [{ b: 1 }], count: 1 })
})

test('a migration that hits a full disk changes nothing, and succeeds later', () => {
  const open = createFile()
  const large = 'UPDATE a SET b = zeroblob(200000); UPDATE a SET b = length(b)'
  expect(() => open({ first: [createA, addColumn, `PRAGMA max_page_count = 5; ${large}`] })).toThrow(
    expect.objectContaining({ code: 'disk-full' }),
  )
  expect(open({ first: [createA] })).toEqual({ rows: [{ b: 1 }], count: 1 })
  expect(open({ first: [createA, addColumn, large] })).toEqual({ rows: [{ b: 200_000, c: 2 }], count: 3 })
})
