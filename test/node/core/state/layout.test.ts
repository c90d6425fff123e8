/** What modules declare about their storage, and the mistakes that keep a node from starting. */

import { expect, test } from 'vitest'
import { defineApplication } from '#node/core/application.ts'
import { defineModule } from '#node/core/module.ts'
import { coreStorage } from '#node/core/state/core-schema.ts'
import { openStores } from '#node/core/state/databases.ts'
import { createLayout, select, type Declaration, type StorageDefinition } from '#node/core/state/layout.ts'
import { application } from '#server/modules.ts'
import { options } from '#test/fixtures/stores.ts'

const createNotes = 'CREATE TABLE notes (id INTEGER PRIMARY KEY)'

function owner(name: string, storage: Partial<StorageDefinition>): StorageDefinition & { name: string } {
  return { name, tables: {}, meta: {}, ...storage }
}

test.for<[string, Partial<StorageDefinition>[]]>([
  ['no module declares table notes of shop.db', [{ migrations: { shop: [createNotes] } }]],
  ['no module declares table notes of local.db', [{ migrations: { local: [createNotes] } }]],
  ['no migration creates table notes', [{ tables: { notes: 'voters' } }]],
  ['declares table members a second time', [{ tables: { members: 'voters' } }]],
  ['declares meta key total a second time', [{ meta: { total: 'voters' } }, { meta: { total: 'voters' } }]],
])('an application is rejected: %s', ([message, modules]) => {
  expect(() =>
    createLayout([coreStorage, ...modules.map((each, index) => owner(`m${index}`, each))]),
  ).toThrow(message)
})

test('two modules can’t have the same name, because migrations are tracked by module name', () => {
  expect(() => createLayout([owner('notes', {}), owner('notes', {})])).toThrow('name notes a second time')
})

test.for(application.modules)('module $name creates exactly the tables that it declares', (module) => {
  const listCreated = (database: 'shop' | 'local'): string[] => {
    const sql = JSON.stringify(module.migrations?.[database] ?? [])
    return Array.from(sql.matchAll(/CREATE TABLE (\w+)/g), ([, name]) => name!)
  }
  expect(listCreated('shop').sort()).toEqual(Object.keys(module.tables).sort())
  expect(listCreated('local').sort()).toEqual((module.local?.tables ?? []).toSorted())
})

const totals = defineModule({
  name: 'totals',
  tables: {},
  meta: { total: 'voters' },
  rows: ({ meta }) => ({ totals: meta }),
  localRows: ({ meta }) => ({ totals: meta }),
  create: () => ({}),
})

function openShopWithTotals() {
  const modules = [...application.modules, totals] as const
  const extended = defineApplication({ featureLevel: application.commands.featureLevel, modules })
  return openStores({ memory: {} }, { ...options(), application: extended })
}

test('writing a key of the meta table that no module declares throws', () => {
  const { shop, local } = openShopWithTotals()
  shop.totals.set('total', 1)
  expect(() => shop.totals.set('other', 1)).toThrow('no module declares the meta key other')
  expect(() => local.totals.set('total', 1)).toThrow('no module declares the meta key total')
})

test.for<[string, (each: Declaration) => boolean, string]>([
  [
    'sends to non-voters',
    ({ scope }) => scope === 'every-node',
    `availability catalog_versions former_variants members records record_products products redirects
     removed_members variants
     catalog cluster_id cluster_level currency former_members cluster_time_ms
     members_version placements timelines`,
  ],
  [
    'omits from backups',
    ({ backup }) => backup === false,
    `catalog_versions command_results members removed_members applied last_change cluster_id
     replication_mode members_version placements failed_command rivals
     log_checksum replay_barrier state_digests`,
  ],
  [
    'does not scrub',
    ({ scrub }) => scrub === false,
    `catalog_versions command_results idempotency_results former_variants
     accounts_digest applied last_change diverged replication_mode calendar cluster_time_ms
     orders_digest state_digests generations log_checksum replay_barrier`,
  ],
])('the shop %s exactly the listed tables and meta keys', ([, matches, names]) => {
  const { tables, meta } = application.layout
  expect([...select(tables, matches), ...select(meta, matches)].sort()).toEqual(names.split(/\s+/).sort())
})
