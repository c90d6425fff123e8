// @module-tag quick

/** A command runs once, and its rows reach every node and release. The commands here run any SQL. */

import * as fc from 'fast-check'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { z } from 'zod'
import { defineApplication } from '#node/core/application.ts'
import { command, defineModule, succeeded } from '#node/core/module.ts'
import type { LogEntry } from '#node/core/raft/types.ts'
import { CachedMax } from '#node/core/sqlite/cached-max.ts'
import { changesetLengthMax } from '#node/core/sqlite/changesets.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import type { Migration } from '#node/core/sqlite/migrations.ts'
import { openStores } from '#node/core/state/databases.ts'
import { appendCommands, applyLog } from '#test/fixtures/log-entries.ts'
import { options } from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import { SoukError } from '#util/errors.ts'
import type { CommandId } from '#util/ids.ts'

const runSql = command('sql', {
  level: 1,
  body: z.object({ statements: z.array(z.string()) }),
  apply({ sql, newest }: { sql: Connection; newest: CachedMax }, { statements }) {
    for (const statement of statements) sql.database.exec(statement)
    newest.invalidate()
    return succeeded(newest.get())
  },
})

const createTables = `CREATE TABLE notes (id INTEGER PRIMARY KEY, name TEXT UNIQUE, value);
  CREATE TABLE deletions (name TEXT, id INTEGER, count INTEGER, PRIMARY KEY (id, name)) WITHOUT ROWID`
const countDeletions = {
  after: 'DELETE ON notes',
  run: `INSERT INTO deletions VALUES (ifnull(old.name, ''), old.id, 1)
    ON CONFLICT DO UPDATE SET count = count + 1`,
}

function defineRelease(featureLevel: number, later: Migration[] = [], tables = {}) {
  const module = defineModule({
    name: 'notes',
    tables: { notes: 'voters', deletions: 'voters', ...tables },
    migrations: { shop: [createTables, ...later] },
    triggers: [countDeletions],
    rows: ({ connection }) => ({
      sql: connection,
      newest: new CachedMax(connection, 'SELECT max(id) AS max FROM notes'),
    }),
    commands: [runSql],
    create: () => ({}),
  })
  return defineApplication({ featureLevel, modules: [module] })
}

const first = defineRelease(1)
const third = defineRelease(
  3,
  [
    { level: 2, additive: "ALTER TABLE notes ADD COLUMN color TEXT NOT NULL DEFAULT 'white'" },
    { level: 3, additive: 'CREATE TABLE pins (id INTEGER PRIMARY KEY)' },
  ],
  { pins: 'voters' },
)

function open(application = first, level = 1) {
  const stores = openStores({ memory: {} }, { ...options(), application })
  onTestFinished(() => stores.close())
  stores.shop.setClusterLevel({ level, release: '1.0.0', index: 0, upgradedAtMs: 0 })
  return stores
}
type Node = ReturnType<typeof open>

/** Runs one command for each list of statements, and returns the results. */
function propose(node: Node, ...commands: string[][]) {
  const bodies = commands.map((statements) => ({ kind: runSql.kind, statements }))
  return appendCommands(node, bodies).map(({ result }) => result)
}

function replicate(from: Node, to: Node, alter = (entry: LogEntry) => entry) {
  const append = from.log.entries(to.log.lastIndex() + 1, Infinity, Infinity).map(alter)
  to.log.persist({ hardState: null, truncateFrom: null, append })
  return applyLog(to)
}

function dump({ shop }: Node) {
  return { notes: shop.sql.all('SELECT * FROM notes'), deletions: shop.sql.all('SELECT * FROM deletions') }
}

const add = 'INSERT INTO notes DEFAULT VALUES'

test('a voter that stores the captured rows gets the same result as running the SQL statements, and each trigger fires only once', async () => {
  const id = fc.integer({ min: 1, max: 4 })
  const value = fc.constantFrom('NULL', '1', '-0.5', '9007199254740991', "''", "'007'", `'"ü\\'`)
  const statement = fc
    .tuple(id, id, value)
    .chain(([one, other, text]) =>
      fc.constantFrom(
        `INSERT OR REPLACE INTO notes VALUES (${one}, 'n${other}', ${text})`,
        `UPDATE OR IGNORE notes SET id = ${one} WHERE id = ${other}`,
        `UPDATE OR REPLACE notes SET name = 'n${one}' WHERE id = ${other}`,
        `UPDATE notes SET value = ${text} WHERE id >= ${one}`,
        `DELETE FROM notes WHERE id = ${one}`,
        'DELETE FROM notes',
        `SAVEPOINT part; DELETE FROM notes; ${add}; ROLLBACK TO part; RELEASE part`,
      ),
    )
  const property = fc.property(fc.array(fc.array(statement), { minLength: 2 }), (commands) => {
    const primary = open()
    const voter = open()
    const model = open()
    for (const statements of commands) propose(primary, statements)
    model.shop.sql.database.exec(commands.flat().join(';'))
    replicate(primary, voter)
    expect(dump(voter)).toEqual(dump(model))
  })
  await fc.assert(property, { numRuns: cases(300) })
})

test('a command sees the writes of earlier uncommitted entries, but ordinary reads and caches don’t', () => {
  const primary = open()
  expect([...propose(primary, [add], [add]), ...propose(primary, [add])]).toMatchObject([
    { value: 1 },
    { value: 2 },
    { value: 3 },
  ])
  expect(dump(primary).notes).toEqual([])
  expect(primary.shop.newest.get()).toBe(0)
  expect(primary.shop.clusterTimeMs()).toBe(0)
  applyLog(primary, 2)
  expect(primary.shop.newest.get()).toBe(2)
})

test('a large entry is compressed, and the next command waits until it is applied', () => {
  const primary = open()
  expect(propose(primary, ['INSERT INTO notes (value) VALUES (hex(zeroblob(500000)))'], [add])).toHaveLength(
    1,
  )
  expect(primary.log.entries(1, 1, 0)[0]!.data.length).toBeLessThan(10_000)
  applyLog(primary)
  expect(primary.shop.sql.numbers('SELECT length(value) FROM notes')).toEqual([1_000_000])
  expect(propose(primary, [add])).toMatchObject([{ value: 2 }])
})

test.for([
  { what: 'writes a value that the log can’t carry', value: "x'00'", code: 'internal' },
  { what: 'writes too much', value: `hex(zeroblob(${changesetLengthMax / 2}))`, code: 'too-large' },
  { what: 'does not fit a message', value: 'hex(randomblob(3500000))', code: 'too-large' },
])(
  'a command that $what fails and changes nothing, while the other commands in its batch succeed',
  ({ value, code }) => {
    const primary = open()
    const results = propose(primary, [add], [add, `UPDATE notes SET value = ${value} WHERE id = 1`], [add])
    expect(results).toMatchObject([{ value: 1 }, { code }, { value: 2 }])
    applyLog(primary)
    expect(dump(primary).notes).toMatchObject([{ value: null }, { value: null }])
    expect(primary.shop.failedCommand() !== null).toBe(code === 'internal')
  },
)

test.for([new TypeError('a bug'), 'a text', null])(
  'a command that throws %s fails without being run again, and the next command succeeds',
  (error) => {
    const primary = open()
    using apply = vi.spyOn(first.commands.get(runSql), 'apply').mockImplementationOnce(() => {
      primary.shop.sql.run(add)
      throw error
    })
    expect(propose(primary, [add], [add])).toMatchObject([{ code: 'internal' }, { value: 1 }])
    applyLog(primary)
    expect(apply).toHaveBeenCalledTimes(2)
    expect(primary.shop.failedCommand()?.kind).toBe('sql')
    // Its id can be tried again after a fix.
    expect(primary.shop.results.get('c1' as CommandId)).toBeNull()
  },
)

test.for([new SoukError('disk-full', 'full'), Object.assign(new Error('locked'), { code: 'SQLITE_BUSY' })])(
  'a storage error (disk $message) is thrown to the caller, and the command or log entry succeeds when retried',
  (error) => {
    const primary = open()
    const failOnce = () =>
      vi.spyOn(primary.shop.sql, 'run').mockImplementationOnce(() => {
        throw error
      })
    failOnce()
    expect(() => propose(primary, [add])).toThrow(error)
    expect(propose(primary, [add])).toMatchObject([{ value: 1 }])
    failOnce()
    expect(() => applyLog(primary)).toThrow(error)
    expect(applyLog(primary).applied.index).toBe(1)
  },
)

test.for([
  ['"v":2', '"v":3', 'a format that this release does not read'],
  ['"term":1', '"term":2', 'computed for entry 3 of term 2'],
  ['"previousChecksum":', '"previousChecksum":-', 'computed on another history'],
  ['"table":"notes"', '"table":"migrations"', 'table migrations'],
  ['name,value', 'name,other', 'column notes.other'],
] as const)('a voter halts before a log entry in which %s was replaced by %s', ([from, to, reason]) => {
  const primary = open()
  const voter = open()
  propose(primary, [add], [add], [add], [add])
  const alter = (entry: LogEntry) =>
    entry.index === 3 ? { ...entry, data: entry.data.replace(from, to) } : entry
  expect(replicate(primary, voter, alter).halted).toContain(reason)
  expect(dump(voter).notes).toHaveLength(2)
})

describe('between releases', () => {
  const usesNewer = [["UPDATE notes SET color = 'red'"], ['INSERT INTO pins VALUES (1)']]

  test('a release opens the data of a release that is two feature levels older, and applies its remaining log entries', () => {
    const older = open()
    propose(older, [add], [add])
    applyLog(older, 1)
    const newer = openStores({ memory: older.serialize() }, { ...options(), application: third })
    applyLog(newer)
    expect(dump(newer).notes).toMatchObject([{ color: 'white' }, { color: 'white' }])
    newer.close()
  })

  test('a newer primary refuses commands that write columns or tables which an older voter lacks', () => {
    const primary = open(third)
    const voter = open()
    expect(propose(primary, [add], ...usesNewer)).toMatchObject([
      { value: 1 },
      { code: 'conflict' },
      { code: 'conflict' },
    ])
    expect(replicate(primary, voter).applied.index).toBe(3)
    expect(dump(voter).notes).toEqual([{ id: 1, name: null, value: null }])
  })

  test('a primary may write new columns and tables once the cluster has reached their feature level', () => {
    const primary = open(third, 3)
    propose(primary, [add], ...usesNewer)
    applyLog(primary)
    expect(primary.shop.sql.all('SELECT color FROM notes JOIN pins USING (id)')).toEqual([{ color: 'red' }])
  })

  test.for([
    [{ additive: 'UPDATE notes SET value = 1' }, 'is not additive'],
    [{ additive: 'ALTER TABLE notes RENAME COLUMN value TO text' }, 'is not additive'],
    [{ additive: 'CREATE UNIQUE INDEX by_value ON notes (value)' }, 'is not additive'],
    [{ additive: 'ALTER TABLE notes ADD COLUMN parent REFERENCES notes' }, 'a foreign key'],
    ['CREATE TRIGGER twice AFTER INSERT ON notes BEGIN DELETE FROM deletions; END', 'has a trigger'],
    [{ level: 2, additive: 'ALTER TABLE notes ADD COLUMN color' }, 'feature level of notes.color'],
  ] as const)('defining a release throws if it has the unsafe migration %j', ([migration, reason]) => {
    expect(() => defineRelease(1, [migration])).toThrow(reason)
  })
})
