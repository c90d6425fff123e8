/** Each migration runs in its own transaction, so a failed one leaves the previous version. */

import { join } from 'node:path'
import type Database from 'better-sqlite3'
import { describe, expect, test } from 'vitest'
import { logSchema } from '../../../../node/core/log/store.ts'
import { Connection } from '../../../../node/core/sqlite/connection.ts'
import { readFormat, openFile, type Schema, type Migration } from '../../../../node/core/sqlite/open.ts'
import { ShopDatabase } from '../../../../node/core/state/shop.ts'
import { application, type ShopStores } from '../../../../node/shop/modules.ts'
import { summarize } from '../../../fixtures/reports.ts'
import { orderId, tag, temporaryDirectory, user } from '../../../fixtures/stores.ts'

describe('format versions', () => {
  const step1 = 'CREATE TABLE a (b INTEGER); INSERT INTO a VALUES (1);'
  const schema = (...migrations: Migration[]): Schema => ({ title: 'x.db', applicationId: 99, migrations })

  test('older ones migrate step by step, once', () => {
    const path = join(temporaryDirectory(), 'x.db')
    openFile(path, schema(step1), true).close()
    const three = schema(step1, 'ALTER TABLE a ADD COLUMN c INTEGER DEFAULT 2', 'UPDATE a SET b = b + c')
    for (const isNew of [false, false]) {
      const database = openFile(path, three, isNew)
      expect(database.prepare('SELECT * FROM a').all()).toEqual([{ b: 3, c: 2 }])
      expect(readFormat(database).version).toBe(3)
      database.close()
    }
  })

  test('an older release can use the file while all later migrations are additive', () => {
    const path = join(temporaryDirectory(), 'x.db')
    const newer = schema(step1, { additive: 'ALTER TABLE a ADD COLUMN c INTEGER' })
    openFile(path, newer, true).close()
    const earlier = openFile(path, schema(step1), false)
    earlier.exec('INSERT INTO a (b) VALUES (2)')
    earlier.close()
    const again = openFile(path, newer, false)
    expect(again.prepare('SELECT * FROM a').raw().all()).toEqual([
      [1, null],
      [2, null],
    ])
    again.close()
    openFile(path, schema(step1, { additive: '' }, 'DROP TABLE a'), false).close()
    for (const release of [schema(step1), newer])
      expect(() => openFile(path, release, false)).toThrow('format 3 is newer than this release')
  })

  test('a failed migration leaves the previous version', () => {
    const path = join(temporaryDirectory(), 'x.db')
    openFile(path, schema(step1), true).close()
    expect(() =>
      openFile(path, schema(step1, 'UPDATE a SET b = 7; SELECT nothing FROM nowhere'), false),
    ).toThrow('syntax error')
    const database = openFile(path, schema(step1), false)
    expect(database.prepare('SELECT * FROM a').all()).toEqual([{ b: 1 }])
    database.close()
  })

  test('a migration that hits a full disk leaves the previous version, and succeeds later', () => {
    const path = join(temporaryDirectory(), 'x.db')
    openFile(path, schema(step1), true).close()
    const large = `CREATE TABLE big (text TEXT); INSERT INTO big VALUES (zeroblob(200000));`
    const full = schema(
      step1,
      'ALTER TABLE a ADD COLUMN c INTEGER DEFAULT 2',
      `PRAGMA max_page_count = 5; ${large}`,
    )
    expect(() => openFile(path, full, false)).toThrow(expect.objectContaining({ code: 'disk-full' }))
    // The earlier migration is kept, as after a crash between two migrations, and the next start resumes from it.
    const halfway = openFile(path, schema(step1, 'never run again'), false)
    expect([readFormat(halfway).version, halfway.prepare('SELECT * FROM a').all()]).toEqual([
      2,
      [{ b: 1, c: 2 }],
    ])
    halfway.close()
    const database = openFile(path, schema(step1, 'never run again', large), false)
    expect(readFormat(database).version).toBe(3)
    expect(database.prepare('SELECT length(text) AS length FROM big').get()).toEqual({ length: 200_000 })
    database.close()
  })

  test.each([
    ['log.db', logSchema],
    ['shop.db', application.layout.schemas.shop],
    ['local.db', application.layout.schemas.local],
  ] as const)('a %s of every earlier version becomes what a new one is', (name, current) => {
    const directory = temporaryDirectory()
    const tables = (database: Database.Database): unknown =>
      database.prepare('SELECT type, name, sql FROM sqlite_schema ORDER BY type, name').all()
    const fresh = openFile(join(directory, name), current, true)
    for (let version = 1; version < current.migrations.length; version += 1) {
      const path = join(directory, `${version}-${name}`)
      openFile(path, { ...current, migrations: current.migrations.slice(0, version) }, true).close()
      const migrated = openFile(path, current, false)
      expect(tables(migrated)).toEqual(tables(fresh))
      migrated.close()
    }
    expect(readFormat(fresh).version).toBe(current.migrations.length)
    fresh.close()
  })

  test('adding the counters to local.db counts its existing rows', () => {
    const path = join(temporaryDirectory(), 'local.db')
    const before = openFile(
      path,
      {
        ...application.layout.schemas.local,
        migrations: application.layout.schemas.local.migrations.slice(0, 2),
      },
      true,
    )
    before.exec(`
      INSERT INTO carts VALUES ('a', x'00', 'h', '{}', NULL, 'set', 0), ('b', x'00', 'h', '{}', NULL, 'set', 0);
      INSERT INTO sessions VALUES ('a', 1, 'm1', '[]', 0), ('b', 1, 'm2', '[]', 0), ('c', 1, 'm2', '[]', 0);
    `)
    before.close()
    const database = openFile(path, application.layout.schemas.local, false)
    expect(database.prepare('SELECT name, count FROM counts').raw().all()).toEqual([
      ['carts', 2],
      ['home m1', 1],
      ['home m2', 2],
    ])
    database.close()
  })
  test('orders, their contacts and sold cart entries survive the migration of shop.db', () => {
    const path = join(temporaryDirectory(), 'shop.db')
    const before = openFile(
      path,
      {
        ...application.layout.schemas.shop,
        migrations: application.layout.schemas.shop.migrations.slice(0, 7),
      },
      true,
    )
    const more = { createdAt: '2026-01-01T07:59:00.000Z', total: 5, lines: [], status: 'placed' }
    const row = (number: number, index: number): string => {
      const id = orderId(number)
      return `('${id}', '${user}', 'placed', ${index}, ${index}, '["t${number}"]', '${JSON.stringify({ id, ...more })}')`
    }
    before.exec(`
      INSERT INTO orders (id, user, status, decided_index, changed_index, tags, json) VALUES ${row(2, 7)}, ${row(1, 9)};
      INSERT INTO order_contacts VALUES ('${orderId(1)}', '${user}', NULL, 'ring twice');
      INSERT INTO sold VALUES ('t1', '${user}', '${orderId(1)}'), ('t2', '${user}', '${orderId(2)}');
    `)
    before.close()
    const connection = new Connection(path, openFile(path, application.layout.schemas.shop, false))
    const shop = new ShopDatabase(application, connection, null) as ShopStores['shop']
    const { orders } = shop
    const [second, first] = [
      { id: orderId(2), ...more },
      { id: orderId(1), ...more, note: 'ring twice' },
    ]
    expect(orders.page({ user, limit: 9 }).items).toEqual([first, second])
    expect([1, 2].map((number) => orders.soldTo(tag(`t${number}`)))).toEqual([first.id, second.id])
    expect(orders.updatesSince(7, 9).map(({ index, tags }) => [index, tags])).toEqual([[9, ['t1']]])
    expect(summarize(shop, '2026')).toMatchObject({
      toShip: 2,
      hours: [{ hour: '2026-01-01T07', placed: 2, refused: 0, total: 10 }],
    })
    connection.close()
  })
})
