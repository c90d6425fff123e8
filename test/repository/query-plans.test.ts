/**
 * Checks the query plan of every SQL statement in the source and in the triggers. SQLite runs on the event
 * loop, so a statement that scans or sorts a growing table stalls its node. A statement whose text is built
 * at run time must be run by `runBuiltStatements`, so that this test sees it.
 */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type Database from 'better-sqlite3'
import { expect, test, vi } from 'vitest'
import { customerReport } from '#features/customers/node/customer-report.ts'
import * as storedProduct from '#node/shop/catalog/canonical.ts'
import { contactOrdersReport } from '#node/shop/erasure/contact-orders.ts'
import * as factSql from '#node/shop/orders/facts/fact-sql.ts'
import * as releasedIndexes from '#node/shop/orders/facts/released-indexes.ts'
import type { OrderPageQuery } from '#node/shop/orders/requests.ts'
import * as storedOrder from '#node/shop/orders/stored-order.ts'
import { systemClock } from '#server/runtime/system.ts'
import { findUnboundedSteps } from '#test/fixtures/query-plans.ts'
import { reportSales, runReport, summarize } from '#test/fixtures/reports.ts'
import { createStateMachine, memoryStores, orderId, user, type ShopDatabase } from '#test/fixtures/stores.ts'
import type { UserId } from '#util/ids.ts'
import { isSimulated, listProductFiles, root } from './sources.ts'
import { findStatements, unknownPart } from './statements.ts'

/** The files with pieces of SQL, which are checked as parts of the statements that use them. */
const sharedSql = {
  'node/shop/catalog/canonical.ts': storedProduct,
  'node/shop/orders/facts/fact-sql.ts': factSql,
  'node/shop/orders/facts/released-indexes.ts': releasedIndexes,
  'node/shop/orders/stored-order.ts': storedOrder,
}
/** Files that run in a snapshot, integrity or report thread, or while the node serves no requests. */
const offTheEventLoop = new RegExp(
  String.raw`(schema|table-schemas)\.ts$|/snapshots/(copy|jobs|public-rows)\.ts$|` +
    '/(recover|recovery|(bucket-)?restore|open|renumbering|' +
    String.raw`integrity-thread|free-pages|last-units|(month|balance)-report)\.ts$`,
)
/** Tables with a small fixed bound on their rows. */
const smallTables = new RegExp(
  '^SCAN (sqlite_schema|migrations|node|incarnations|peer_incarnations|members|' +
    String.raw`removed_members|outbox|catalog_versions)\b`,
)
/** The patterns of SQL that may each have one step that looks like a scan or a sort, with their reasons. */
const exceptions = [
  // Reads one end of the primary key, and stops at its limit.
  /SELECT [^()]* FROM \w+ ORDER BY (number|starts|log_index|account|(last_)?id)( DESC)? LIMIT (\?|1)/,
  /(max|min)\((number|"index"|starts|id)\)/,
  /\(SELECT ifnull\(max\(log_index\), 0\) FROM order_texts\)/,
  // Reads the start of a partial index in which every row matches.
  /remote_image_uses (ON image = id )?WHERE (state = 'stored'|is_stale = 1) ORDER BY [\w, ]+ LIMIT \?$/,
  // The scrubber's first range of a table, which stops at its limit.
  /FROM "\w+" WHERE true AND .* LIMIT \?$/,
  // Runs only in the snapshot worker thread.
  /^SELECT count\(\*\)( AS count)? FROM accounts$/,
  // An account has a bounded number of addresses.
  /FROM addresses WHERE account = \? ORDER BY number$/,
  // A shop has a bounded number of codes for collections.
  /FROM discounts INDEXED BY discounts_with_collections /,
  // An order has a bounded number of documents.
  /FROM invoices INDEXED BY invoices_by_order WHERE "order" = \? /,
  // Runs only in reports, and reads a partial index that has only the unpaid orders on invoice.
  /FROM order_debts INDEXED BY open_debts CROSS JOIN /,
  // Scans the result of a subquery, which has a limit.
  / LIMIT \d+\) later WHERE accepts\(later\.contact\)\)/,
  // Sorts less than one slice of orders.
  /FROM orders NOT INDEXED WHERE log_index IN \(SELECT value FROM json_each\(\?\)\) AND .* LIMIT \?$/,
]
/** The statements whose table is only known at run time, each with the reason why it is bounded. */
const unchecked = [
  // Clears the few rows that a new member has pulled, before it applies the log.
  `DELETE FROM "${unknownPart}"`,
  // Reads the first row of a table that no module declares, while a file is opened.
  `SELECT 1 FROM "${unknownPart}" LIMIT 1`,
]

async function runBuiltStatements(shop: ShopDatabase): Promise<void> {
  const account = {
    id: `a${'0'.repeat(32)}` as UserId,
    email: 'a@b.example',
    passwordHash: '',
    createdAt: '',
  }
  shop.transaction(({ accounts }) => accounts.put({ ...account, isEmailVerified: true }))
  shop.orders.findGuestOrders(account.email, 1)
  // A contact without an email address. It has no order, so the lookup of an order's key is mocked.
  shop['connection'].run(`INSERT INTO order_contacts (log_index, contact) VALUES (1, '{"name":"a"}')`)
  vi.spyOn(shop['connection'], 'one').mockReturnValueOnce({ key: '#1' })
  runReport(shop, contactOrdersReport, { order: orderId(1), afterIndex: 0, limit: 1 })
  for (const query of [{}, { q: 'a' }, { q: 'S-000001' }, { id: account.id }])
    runReport(shop, customerReport, { ...query, limit: 1 })
  const filters: Partial<OrderPageQuery>[] = [
    {},
    { user },
    { user: account.id, includesMatchedByEmail: true },
    { email: account.email },
    { status: 'placed' },
    { payment: 'paid' },
    { open: 'any' },
    { open: 'to-ship' },
    { pickup: 'to-collect' },
    { pickup: 'none' },
    { open: 'shipped-unpaid' },
    { open: 'unresolved' },
    { open: 'awaiting-return' },
    { undeliverable: true },
    { number: 'S-1' },
    { q: '1' },
    { discount: 'A' },
    { oldest: true },
  ]
  for (const one of filters)
    for (const other of filters)
      for (const period of [{}, { from: '2020' }]) shop.orders.page({ ...one, ...other, ...period, limit: 1 })
  for (const filter of [{}, { kind: 'invoice' as const }, { number: 'INV-1' }, { order: orderId(1) }])
    for (const oldest of [true, false]) shop.invoices.page({ ...filter, oldest, limit: 1 })
  summarize(shop, '2020')
  shop['connection'].run("INSERT INTO order_keys VALUES (0, 'a@b', 0)")
  shop.orders.page({ q: 'a@b', limit: 1 })
  for (const [table, { key }] of Object.entries(shop.layout.columns))
    shop.changesets.store([{ table, columns: key.join(), put: [], deleted: [key.map(() => 0)] }])
  shop.changesets.store([{ table: 'sold', columns: 'tag,log_index', put: [['tag', 1]] }])
  Array.from(shop.droppedFields.find([], [{ table: 'orders', columns: 'log_index,json', put: [[1, '{}']] }]))
  for (const table of shop.ranges.tables()) {
    const keys = shop['connection']
      .all<{ pk: number }>(`PRAGMA table_info("${table}")`)
      .filter(({ pk }) => pk > 0)
    for (const after of [null, keys.map(() => 0)]) {
      await shop.ranges.prefetch(systemClock(), table, after)
      shop.ranges.read(table, after)
    }
  }
  shop['connection'].run(
    `INSERT INTO orders VALUES (9, 'o', 'a', 'refused', 9, '[]', '{"createdAt":"2020"}')`,
  )
  reportSales(shop)
  shop['connection'].run(`UPDATE orders SET json = '{"history":[{"kind":"refused"}]}' WHERE log_index = 9`)
  shop.orders.briefsPage({ limit: 1 })
}

const bindTriggerRows = (sql: string): string => sql.replaceAll(/\b(new|old)\.[\w"]+/gi, '?')

function listTriggerStatements(database: Database.Database): string[] {
  const triggers = database
    .prepare<[], string>("SELECT sql FROM sqlite_schema WHERE type = 'trigger'")
    .pluck()
    .all()
  return triggers
    .flatMap((sql) => (/\bBEGIN\b(.*);\s*END$/s.exec(sql)?.[1] ?? sql).split(';'))
    .map((sql) => bindTriggerRows(sql.replaceAll(/--.*/g, '')))
}

const normalize = (sql: string): string => sql.replaceAll(/\s+/g, ' ').replaceAll('+?', '?').trim()

test('no SQL statement scans or sorts a table that can grow without bound', async () => {
  const databases = Object.values(memoryStores().connections).map(({ database }) => database)
  for (const database of databases) database.function('accepts', { varargs: true }, () => 1)
  const { shop } = createStateMachine()
  const prepare = vi.spyOn(shop['connection'].database, 'prepare')
  await runBuiltStatements(shop)
  const built = prepare.mock.calls.map(([sql]) => normalize(sql))
  const written = listProductFiles()
    .filter((path) => (isSimulated(path) || path.startsWith('server/')) && !offTheEventLoop.test(path))
    .filter((path) => !(path in sharedSql))
    .flatMap((path) =>
      findStatements(
        readFileSync(join(root, path), 'utf8'),
        Object.assign({}, ...Object.values(sharedSql)) as Record<string, unknown>,
      ),
    )
    // Of a trigger, only the body has a plan.
    .filter((sql) => !/^(UPDATE OF|CREATE TEMP TRIGGER) /.test(sql))
    .map(bindTriggerRows)
  const statements = new Set(
    [...written, ...built, ...databases.flatMap(listTriggerStatements)].map(normalize),
  )
  expect(statements.size).toBeGreaterThan(200)
  const problems = [...statements].flatMap((sql) => {
    const steps = sql.includes(unknownPart) ? null : explain(databases, sql)
    if (steps === null) {
      const pattern = new RegExp(
        sql
          .split(unknownPart)
          .map((part) => RegExp.escape(part))
          .join('.*'),
      )
      return built.some((other) => pattern.test(other)) || unchecked.includes(sql)
        ? []
        : [`not checked: ${sql}`]
    }
    const isOnlySmall = steps.every((step) => smallTables.test(step) || step.includes('TEMP B-TREE'))
    const isException = exceptions.some(
      (exception) => steps.length <= (sql.match(new RegExp(exception, 'g'))?.length ?? 0),
    )
    const isBounded = steps.length === 0 || isException || (isOnlySmall && smallTables.test(steps[0] ?? ''))
    return isBounded ? [] : [`${steps.join(', ')}: ${sql}`]
  })
  expect(problems).toEqual([])
})

/** Returns the unbounded steps of a statement, or null if no database accepts it. */
function explain(databases: readonly Database.Database[], sql: string): string[] | null {
  for (const database of databases)
    try {
      return findUnboundedSteps(database, sql)
    } catch {
      // The statement is for another database, or is only part of one.
    }
  return null
}
