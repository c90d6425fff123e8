import { expect, test } from 'vitest'
import { getRetainedUntil, getRetentionCutoff } from '#node/shop/invoices/retention.ts'
import { restoredCluster, takeBackup } from '#test/fixtures/backups.ts'
import { buyer, buyerContact } from '#test/fixtures/invoices.ts'
import { stockedCluster, type SimulatedCluster } from '#test/fixtures/simulated-cluster.ts'
import { listInvoices, place, sell, setInvoicing } from './sales.ts'

/** Waits for the purge, and returns which of the buyer's details are still in the bytes of any database. */
async function findAfterPurge(cluster: SimulatedCluster): Promise<string[]> {
  const index = cluster.primary!.stores.shop.accounts.erasedIndex()
  await cluster.waitFor('all have purged', () =>
    cluster.up.every(({ stores }) => stores.local.revocations.purgedIndex() >= index),
  )
  const files = cluster.up.flatMap(({ stores }) => Object.values(stores.serialize()))
  const details = ['name', 'address', 'email', 'phone'] as const
  return details.filter((name) => files.some((bytes) => bytes.includes(buyerContact[name])))
}

async function waitForExpiry(cluster: SimulatedCluster): Promise<void> {
  await cluster.waitFor(
    'the buyer is deleted',
    () => cluster.primary!.stores.shop.invoices.get('INV-000001')?.buyer === null,
  )
}

test('an invoice’s retention period runs from the end of its year of issue, in the shop’s time zone', () => {
  const settings = { invoiceRetentionYears: 10, timeZone: 'Europe/Berlin' }
  expect(getRetainedUntil('2026-12-31T22:59:59.999Z', settings)).toBe('2036-12-31')
  expect(getRetainedUntil('2026-12-31T23:00:00.000Z', settings)).toBe('2037-12-31')
  expect(getRetentionCutoff(Date.parse('2036-12-31T22:59:59.999Z'), settings)).toBe(
    '2025-12-31T23:00:00.000Z',
  )
  expect(getRetentionCutoff(Date.parse('2036-12-31T23:00:00.000Z'), settings)).toBe(
    '2026-12-31T23:00:00.000Z',
  )
})

test('an erased customer’s name and address stay on their invoice, and are purged from every file when the retention period ends', async () => {
  const cluster = await stockedCluster(3)
  await setInvoicing(cluster)
  await sell(cluster)
  const [issued] = await listInvoices(cluster)
  await cluster.run(cluster.primary!.api.erasures.erase(buyerContact.email))
  expect(await findAfterPurge(cluster)).toEqual(['name', 'address'])
  expect(await listInvoices(cluster)).toEqual([{ ...issued, erasure: 'retained' }])
  await setInvoicing(cluster, { invoiceRetentionYears: 0 })
  await waitForExpiry(cluster)
  expect(await findAfterPurge(cluster)).toEqual([])
  expect(await listInvoices(cluster)).toEqual([{ ...issued, buyer: null }])
})

test('without a retention period, an erased customer’s invoice loses its buyer as soon as the open order closes', async () => {
  const cluster = await stockedCluster(1)
  await setInvoicing(cluster, { invoiceRetentionYears: 0 })
  const { orders, erasures } = cluster.primary!.api
  const id = await place(cluster)
  await cluster.run(orders.issueInvoice(id, 'Souk'))
  const report = await cluster.run(erasures.erase(buyerContact.email))
  expect(report).toMatchObject({ openOrders: 1, invoices: 1, invoicesRetainedUntil: null })
  expect(await listInvoices(cluster)).toMatchObject([{ buyer }])
  await cluster.run(orders.change(id, { to: 'cancelled' }))
  expect(await listInvoices(cluster)).toMatchObject([{ buyer: null }, { kind: 'credit-note', buyer: null }])
  expect(await findAfterPurge(cluster)).toEqual([])
})

test('a restore erases the buyers of erased orders again, and deletes their names only once the retention period is over', async () => {
  const cluster = await stockedCluster(1)
  await setInvoicing(cluster, { timeZone: 'America/New_York' })
  // The simulation begins on January 1, 2026 in UTC, which is still 2025 in New York.
  const erased = [await sell(cluster)]
  await sell(cluster)
  const file = await cluster.run(takeBackup(cluster.primary!))
  const before = await restoredCluster(file, { nodes: 1, erased, nowMs: Date.UTC(2036, 0, 1, 4) })
  expect(await findAfterPurge(before)).toContain('name')
  expect((await listInvoices(before))[0]).toMatchObject({ buyer, erasure: 'retained' })
  const after = await restoredCluster(file, { nodes: 1, erased, nowMs: Date.UTC(2036, 0, 1, 6) })
  // The backup may have a shorter period than staff had set since.
  await after.runFor(60_000)
  expect((await listInvoices(after))[0]).toMatchObject({ buyer })
  await after.run(after.primary!.api.review.finish({ issueDocuments: false, notify: false }))
  await waitForExpiry(after)
  expect(await listInvoices(after)).toMatchObject([{ buyer: null }, { buyer }])
})
