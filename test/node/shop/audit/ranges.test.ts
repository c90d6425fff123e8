/** The summaries of the audit log change no result, and spare a search most entries. */

import { expect, test, vi } from 'vitest'
import { rangeLengthMax } from '#node/shop/audit/audit-table.ts'
import type { AuditEntry, AuditQuery } from '#node/shop/audit/entry.ts'
import { readAuditPage } from '#test/fixtures/reports.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { memoryStores, type ShopDatabase } from '#test/fixtures/stores.ts'

const count = 5 * rangeLengthMax + 10
/** The first and last entries of a range, one in the middle of another, and one in the tail. */
const rare = [count, 450, rangeLengthMax, 1]

/** The rare entries have another kind and actor, and a date from a clock that was set back. */
function createEntry(id: number): AuditEntry {
  const [at, action, name] = rare.includes(id)
    ? ['2025-06-01', 'discount.created', 'Zoë "Z" Ö']
    : ['2026-01-01', 'order.paid', 'Max']
  return { at, action, actor: { kind: 'person', name }, subject: `${id}`, changes: [] }
}

function appendAll(shop: ShopDatabase, create = createEntry): void {
  shop.transaction(({ audit }) => {
    for (let id = 1; id <= count; id += 1) audit.append(create(id))
  })
}

function createIndexedShop(create = createEntry): ShopDatabase {
  const { shop } = memoryStores()
  appendAll(shop, create)
  while (shop.audit.isRangeDue()) shop.transaction(({ audit }) => audit.addRange())
  return shop
}

function search(shop: ShopDatabase, query: Partial<AuditQuery>): number[] {
  const ids = []
  for (let cursor: string | null | undefined; cursor !== null;) {
    const page = readAuditPage(shop, { limit: 1, ...query, cursor })
    ids.push(...page.items.map(({ subject }) => Number(subject)))
    cursor = page.next
  }
  return ids
}

test.each([
  { type: 'discount' },
  { from: '2025-06-01', to: '2025-06-02' },
  { q: 'ö ZOË "z"' },
  { q: 'ount.cr' },
])(
  'a search of the audit log for %j reads only the unindexed newest entries and the indexed ranges that contain a match',
  (query) => {
    const shop = createIndexedShop()
    const one = vi.spyOn(shop['connection'], 'one')
    expect(search(shop, query)).toEqual(rare)
    const reads = one.mock.calls.filter(([sql]) => sql.includes('FROM audit_log'))
    expect(reads.length).toBe(2 * rangeLengthMax + 10)
  },
)

test('a search of the audit log finds an entry that is too large to index', () => {
  const changes = [{ field: 'css', before: null, after: `${'x'.repeat(300_000)} teal` }]
  const shop = createIndexedShop((id) => ({ ...createEntry(id), ...(id === 7 && { changes }) }))
  expect(search(shop, { q: 'teal' })).toEqual([7])
  expect(search(shop, { limit: 150 })).toHaveLength(count)
})

test('a search of the audit log finds an entry that was rewritten after it was indexed, as a recovery does', () => {
  const shop = createIndexedShop()
  shop['connection'].run(`UPDATE audit_log SET json = json_set(json, '$.subject', '77777') WHERE id = 300`)
  expect(search(shop, { q: '77777' })).toEqual([77_777])
  expect(search(shop, { limit: 150 })).toHaveLength(count)
})

test('the primary indexes existing audit entries in the background, such as those that an earlier release wrote', async () => {
  const cluster = await stockedCluster(1)
  const { shop } = cluster.primary!.stores
  appendAll(shop)
  await cluster.waitFor('no range is due', () => !shop.audit.isRangeDue())
  expect(search(shop, { type: 'discount' })).toEqual(rare)
})
