/** Forces a decision on whether each table and `meta` key goes to non-voters, which would otherwise silently lack it. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { openMemory } from '../../node/core/sqlite/open.ts'
import { publicMeta, publicTables, shopSchema } from '../../node/shop/schema/shop.ts'

const privateTables = [
  'accounts',
  'addresses',
  'adopted_guests',
  'catalog_history',
  'command_results',
  'day_results',
  'erased_accounts',
  'erasure_jobs',
  'erasures',
  'order_contacts',
  'order_hours',
  'orders',
  'revoked_tokens',
  'shop_events',
  'sold',
]
/** Includes the keys of `local.db`. */
const privateMeta = [
  'accounts_digest',
  'accounts_watermark',
  'applied',
  'diverged',
  'erased_index',
  'feed',
  'feed_begun',
  'order_number',
  'orders_digest',
  'purged_index',
  'sold_watermark',
  'state_marks',
  'webhooks',
]

test('each table of shop.db is in publicTables (shop-schema.ts) or in privateTables (here)', () => {
  const database = openMemory('shop.db', shopSchema, undefined)
  const sql = `SELECT name FROM pragma_table_list WHERE type <> 'shadow' AND name NOT GLOB 'sqlite_*'`
  const tables = database.prepare<[], string>(sql).pluck().all()
  database.close()
  expect(tables.toSorted()).toEqual(['meta', ...publicTables, ...privateTables].toSorted())
})

test('each key of meta is in publicMeta (shop-schema.ts) or in privateMeta (here)', () => {
  const keys = globSync(join(import.meta.dirname, '../../node/**/*.ts')).flatMap((file) =>
    [...readFileSync(file, 'utf8').matchAll(/(?:meta|this)\.set\('(\w+)'/g)].map(([, key]) => key),
  )
  expect(new Set(keys)).toEqual(new Set([...publicMeta, ...privateMeta]))
})
