/**
 * SQLite runs on the event loop, so a statement that scans or sorts a growing table stalls its node. This checks each statement
 * whose text is constant. Order lists, whose text depends on the filters, have `test/node/shop/orders/order-pages.test.ts`.
 */

import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { logSchema } from '../../node/core/log/store.ts'
import { openMemory } from '../../node/core/sqlite/open.ts'
import { application } from '../../node/shop/modules.ts'
import { findUnboundedSteps } from '../fixtures/query-plans.ts'

/** Tables with a small fixed bound on their rows. */
const smallTables =
  /^SCAN (sqlite_schema|node|lives|peer_lives|members|removed_members|preferences|outbox|catalog_versions)\b/
/** The statements that may have one step that looks like a scan or a sort, each with its reason. */
const exceptions = [
  // Reads one end of the primary key, and stops at its limit.
  /SELECT [^()]* FROM \w+ ORDER BY (number|starts|decided_index|account)( DESC)? LIMIT (\?|1)/,
  /max\((number|"index"|starts|id)\)/,
  // Prefixes of statements whose full text is checked separately.
  /^SELECT .* (USING \(decided_index\)|INDEXED BY products_by_id|AS payment FROM orders)$/,
  // Runs only in the snapshot worker thread.
  /^SELECT count\(\*\)( AS count)? FROM accounts$/,
  // Runs only in `souk recover`, while the node is stopped.
  // An account has a bounded number of addresses.
  /FROM addresses WHERE account = \? ORDER BY number$/,
]

/** Returns the SQL strings of a source file, with its own string constants filled in. */
function findStatements(source: string): string[] {
  const constants = new Map(
    [...source.matchAll(/const (\w+) =\s+(?:([`'])(.*?)\2|(\d+))\n/gs)].map((found) => [
      found[1],
      found[3] ?? found[4],
    ]),
  )
  return [...source.matchAll(/([`'"])((?:SELECT|UPDATE|DELETE FROM|INSERT INTO|\$\{\w+\} WHERE) .*?)\1/gs)]
    .map(([, , sql = '']) =>
      sql.replaceAll(/\$\{(\w+)\}/g, (all, name: string) => constants.get(name) ?? all),
    )
    .filter((sql) => !sql.includes('${'))
    .map((sql) => sql.replaceAll(/\s+/g, ' '))
}

test('no statement scans or sorts a table that grows', () => {
  const databases = [application.layout.schemas.shop, application.layout.schemas.local, logSchema].map(
    (schema) => openMemory(schema.title, schema, undefined),
  )
  onTestFinished(() => databases.forEach((database) => database.close()))
  const statements = globSync(join(import.meta.dirname, '../../node/**/*.ts'))
    // These files run in a worker thread, or before the node serves requests.
    .filter(
      (file) => !/-schema\.ts$|\/snapshots\/|\/(recovery|restoring|open|integrity-thread)\.ts$/.test(file),
    )
    .flatMap((file) => findStatements(readFileSync(file, 'utf8')))
  const plans = statements.flatMap((sql) =>
    databases.flatMap((database) => {
      try {
        return [{ sql, steps: findUnboundedSteps(database, sql) }]
      } catch {
        // The statement is for another database.
        return []
      }
    }),
  )
  expect(plans.length).toBeGreaterThan(100)
  const unbounded = plans.filter(({ sql, steps }) => {
    const isException = steps.length === 1 && exceptions.some((exception) => exception.test(sql))
    return steps.length > 0 && !smallTables.test(steps[0] ?? '') && !isException
  })
  expect(unbounded).toEqual([])
})
