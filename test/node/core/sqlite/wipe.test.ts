/** Wiping erases deleted rows from the files of an open database, and changes no other row. */

import { hash } from 'node:crypto'
import { closeSync, fstatSync, openSync, readFileSync, readSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, onTestFinished, test } from 'vitest'
import { Connection } from '#node/core/sqlite/connection.ts'
import { openFile } from '#node/core/sqlite/open.ts'
import { zeroUnusedBytes } from '#node/core/sqlite/unused-bytes.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { cases, seed } from '#test/harness/settings.ts'
import { seededRandom } from '#test/sim/machines/random.ts'

const tables = `
  CREATE TABLE people (id INTEGER PRIMARY KEY, email TEXT UNIQUE, more TEXT);
  CREATE TABLE keyed (email TEXT PRIMARY KEY, id INTEGER, more TEXT) WITHOUT ROWID;
  CREATE VIRTUAL TABLE words USING fts5 (text);
  CREATE TABLE padding (zeros BLOB)`
const schema = { title: 'test.db', applicationId: 1, migrations: { test: [tables] } }
const pageSizeBytes = 4_096
const rows = 1_500

/** Runs each statement in a file and in memory. The database in memory is never wiped. */
class Twins {
  readonly file = join(temporaryDirectory(), 'test.db')
  readonly connection = new Connection(this.file, openFile(this.file, schema, true)).watchFiles()
  /** Stays open, because closing a descriptor would release SQLite's locks. */
  readonly #descriptor = openSync(this.file, 'r+')
  readonly #model = new Database(':memory:').exec(tables)
  readonly below: (bound: number) => number
  #count = 0

  constructor(caseSeed: number) {
    const random = seededRandom(caseSeed)
    this.below = (bound) => random.below(bound)
    onTestFinished(() => {
      this.connection.close()
      closeSync(this.#descriptor)
      this.#model.close()
    })
  }

  run(sql: string, ...values: (string | number)[]): void {
    this.connection.run(sql, ...values)
    this.#model.prepare(sql).run(...values)
  }

  /** Some rows have overflow pages, and some have negative or very large ids. */
  insert(count: number, pickDomain = (): string => 'kept'): void {
    this.commit(() => {
      for (let made = 0; made < count; made += 1) {
        const email = `${hash('sha1', String((this.#count += 1))).slice(0, 12)}@${pickDomain()}.test`
        const id = (this.below(2 ** 20) * 2 ** 16 + this.#count) * (this.below(9) === 0 ? -1 : 1)
        const more = email.repeat(this.below(this.below(12) === 0 ? 500 : 12))
        this.run('INSERT INTO people VALUES (?, ?, ?)', id, email, more)
        this.run('INSERT INTO keyed VALUES (?, ?, ?)', email, id, more)
        if (made % 20 === 0) this.run('INSERT INTO words VALUES (?)', `word${this.#count} common`)
      }
    })
  }

  commit(work: () => void): void {
    this.connection.transaction(work, { isFlushed: false })
  }

  /** Makes one random change to the rows that are kept. */
  change(): void {
    const table = this.below(2) === 0 ? 'people' : 'keyed'
    const some = `id % ${3 + this.below(20)} = 1`
    const changes = [
      () => this.insert(this.below(150)),
      () => this.run(`UPDATE ${table} SET more = more || ? WHERE ${some}`, 'y'.repeat(this.below(200))),
      () => this.run(`UPDATE ${table} SET more = substr(more, 1, length(more) / 2) WHERE ${some}`),
      () => this.commit(() => this.run(`DELETE FROM ${table} WHERE ${some}`)),
      () => this.run('DELETE FROM words WHERE rowid % 7 = ?', this.below(7)),
      () => this.connection.database.exec(`BEGIN; DELETE FROM ${table} WHERE ${some}; ROLLBACK`),
      // The next commit restarts the write-ahead log.
      () => this.connection.database.pragma('wal_checkpoint(PASSIVE)'),
    ]
    changes[this.below(changes.length)]?.()
  }

  /**
   * Inserts rows, and deletes a fifth of them. The file takes several steps to wipe, and its first pages are
   * free.
   */
  fillAndDelete(): void {
    this.run('INSERT INTO padding VALUES (zeroblob(?))', 1_000 * pageSizeBytes)
    this.insert(rows, () => (this.below(5) === 0 ? 'gone' : 'kept'))
    this.commit(() => {
      for (const table of ['people', 'keyed']) {
        this.run(`UPDATE ${table} SET more = more || ?`, 'y'.repeat(40))
        this.run(`DELETE FROM ${table} WHERE email LIKE '%@gone.test'`)
      }
      this.run('DELETE FROM padding')
    })
    this.connection.endCheckpoint()
    this.connection.database.pragma('wal_checkpoint(TRUNCATE)')
  }

  /**
   * Plants a deleted row in the unallocated space of every leaf beyond the first step. SQLite itself leaves
   * few.
   */
  plantLeftovers(): void {
    const header = Buffer.alloc(8)
    const { size } = fstatSync(this.#descriptor)
    for (let offset = 1_024 * pageSizeBytes; offset < size; offset += pageSizeBytes) {
      readSync(this.#descriptor, header, 0, header.length, offset)
      const start = 8 + 2 * header.readUInt16BE(3)
      const end = header.readUInt16BE(5)
      if ([10, 13].includes(header.readUInt8(0)) && end - start > 40)
        writeSync(this.#descriptor, '@gone.test', offset + start + 20)
    }
    this.connection.database.pragma('shrink_memory')
  }

  hasDeleted(): boolean {
    const bytes = Buffer.alloc(fstatSync(this.#descriptor).size)
    readSync(this.#descriptor, bytes, 0, bytes.length, 0)
    return [bytes, readFileSync(`${this.file}-wal`)].some((one) => one.includes('@gone.test'))
  }

  inspect(): { integrity: unknown; hasAllRows: boolean } {
    const queries = ['people', 'keyed', "words('common')"].map((from) => `SELECT * FROM ${from}`)
    const digest = (database: Database.Database): string =>
      hash('sha1', JSON.stringify(queries.map((sql) => database.prepare(sql).raw().all())))
    // A new connection has no cached pages.
    const database = new Database(this.file, { readonly: true })
    const integrity = database.pragma('integrity_check', { simple: true })
    const hasAllRows = digest(database) === digest(this.#model)
    database.close()
    return { integrity, hasAllRows }
  }
}

test.each(Array.from({ length: cases(4) }, (_, number) => seed + number))(
  'erasing deleted rows while random writes continue loses no live row and leaves no deleted one (seed %i)',
  async (caseSeed) => {
    const twins = new Twins(caseSeed)
    const { connection } = twins
    twins.fillAndDelete()
    twins.plantLeftovers()
    expect(twins.hasDeleted()).toBe(true)
    let steps = 0
    await connection.wipe(async () => {
      steps += 1
      // Wait only every second time, so that a step may also run into a checkpoint in progress.
      if (steps % 2 === 0) connection.endCheckpoint()
      if (steps > 1 && steps < 5) for (let count = 0; count < 6; count += 1) twins.change()
    })
    expect(twins.hasDeleted()).toBe(false)
    expect(twins.inspect()).toEqual({ integrity: 'ok', hasAllRows: true })
    for (let count = 0; count < 6; count += 1) twins.change()
    expect(twins.hasDeleted()).toBe(false)
  },
)

test('erasing deleted rows waits for a reader with an older snapshot, and that reader still sees its rows', async () => {
  const twins = new Twins(1)
  const { connection } = twins
  twins.insert(100, () => 'gone')
  const reader = new Database(twins.file, { readonly: true })
  const count = (): unknown => reader.prepare('SELECT count(more) FROM people').pluck().get()
  reader.exec('BEGIN')
  count()
  for (const table of ['people', 'keyed']) twins.run(`DELETE FROM ${table}`)
  let steps = 0
  await connection.wipe(async () => {
    steps += 1
    if (steps !== 10) return
    expect(count()).toBe(100)
    reader.close()
  })
  expect(reader.open).toBe(false)
  expect(twins.hasDeleted()).toBe(false)
})

test('zeroing the unused bytes of a page whose header has a flipped bit never overwrites live data', () => {
  const file = join(temporaryDirectory(), 'test.db')
  const database = openFile(file, schema, true)
  database.exec(`PRAGMA secure_delete = OFF;
    WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < 1200)
    INSERT INTO people
      SELECT id, (id * 7919 % 1201) || printf('%.60c', 'e'), printf('%.*c', id % 90, 'x') FROM ids;
    DELETE FROM people WHERE id % 3 = 0 OR id BETWEEN 500 AND 800`)
  database.close()
  const bytes = readFileSync(file)
  const descriptor = openSync(file, 'r+')
  onTestFinished(() => closeSync(descriptor))
  const wipe = (page: Buffer): Buffer => {
    const after = Buffer.alloc(pageSizeBytes)
    writeSync(descriptor, page, 0, pageSizeBytes, pageSizeBytes)
    zeroUnusedBytes({ descriptor, pageSizeBytes }, [2])
    readSync(descriptor, after, 0, pageSizeBytes, pageSizeBytes)
    return after
  }
  const pages = Array.from({ length: bytes.length / pageSizeBytes }, (_, index) =>
    bytes.subarray(index * pageSizeBytes, (index + 1) * pageSizeBytes),
  )
  for (const type of [2, 5, 10, 13]) {
    const page = pages.find((one) => one[0] === type && !wipe(one).equals(one)) ?? Buffer.alloc(0)
    const intact = wipe(page)
    const freeblock = page.readUInt16BE(1)
    for (const at of [...Array(16).keys(), freeblock, freeblock + 1, freeblock + 2, freeblock + 3])
      for (let bit = 1; bit < 256; bit *= 2) {
        const damaged = Buffer.from(page)
        damaged[at] = (page[at] ?? 0) ^ bit
        const after = wipe(damaged)
        const lostAt = after.findIndex((byte, index) => byte !== damaged[index] && intact[index] !== 0)
        expect({ type, at, bit, lostAt }).toMatchObject({ lostAt: -1 })
      }
  }
})
