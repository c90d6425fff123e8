/** The tables behind the search of orders: they change no result, follow each change, and fill themselves. */

import { expect, test, vi } from 'vitest'
import { customerReport } from '#features/customers/node/customer-report.ts'
import { formatOrderNumber } from '#node/shop/orders/order-number.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { pageReport } from '#node/shop/orders/reads/order-pages.ts'
import type { OrderPageQuery } from '#node/shop/orders/requests.ts'
import { batchLengthMin } from '#node/shop/orders/search/order-index.ts'
import { tailLengthMax } from '#node/shop/orders/search/order-search.ts'
import { listTail } from '#node/shop/orders/search/order-texts.ts'
import { indexAllOrders, runReport } from '#test/fixtures/reports.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import {
  intentLine,
  memoryStores,
  orderId,
  otherUser,
  user,
  type ShopDatabase,
} from '#test/fixtures/stores.ts'
import { Customer } from './customer.ts'

const at = '2026-01-01T00:00:00.000Z'

function createOrder(number: number, fields: Partial<OrderRecord> = {}): OrderRecord {
  return {
    id: orderId(number),
    number: formatOrderNumber(number),
    user: otherUser,
    status: 'placed',
    bodyHash: 'b',
    currency: 'USD',
    lines: [intentLine('mug', 1, 1)],
    total: 1,
    catalogVersion: 1,
    createdAt: at,
    history: [{ status: 'placed', at, by: 'system' }],
    ...fields,
  }
}

/** Returns a shop with these orders, of which the first `indexedCount` are indexed. */
function createShop(all: readonly Partial<OrderRecord>[], indexedCount = all.length): ShopDatabase {
  const { shop } = memoryStores()
  shop.transaction(({ orders, accounts }) => {
    accounts.put({ id: user, email: 'own@xn--bcher-kva.test', name: 'Kim', passwordHash: '', createdAt: at })
    for (const [position, fields] of all.entries()) {
      const order = createOrder(position + 1, fields)
      orders.insert(order, position + 1, [])
      if (order.tracking !== undefined) orders.setTracking(order)
      if (position + 1 === indexedCount) indexAllOrders(shop)
    }
  })
  return shop
}

function search(shop: ShopDatabase, query: Partial<OrderPageQuery>): number[] {
  const numbers = []
  for (let cursor: string | null | undefined; cursor !== null;) {
    const page = runReport(shop, pageReport, { limit: 1, ...query, cursor, timeline: null })
    numbers.push(...page.items.map(({ number }) => Number(number!.slice(2))))
    cursor = page.next
  }
  return numbers
}

const samples: Partial<OrderRecord>[] = [
  { contact: { name: 'Ann Groß', email: 'Ann@x.test' }, tracking: { 1: { tracking: '1Z 999 0001' } } },
  { contact: { name: 'Νίκος', email: 'joann@x.test' }, lines: [intentLine('sku-123456', 1, 1)] },
  { contact: { email: 'zoë@xn--mbel-5qa.test' }, note: 'A gift for ann@x.test. Like sku-123456 [*]' },
  { user, staffMetadata: { replaces: 'S-000001' }, metadata: { engraving: 'Mug' } },
  { contact: { email: 'ann@x.test' }, erasure: 'pending' },
  { tracking: { 1: { tracking: '1Z99900012', additionalTracking: ['00340434161094'] } } },
]
const results = {
  'ANN@x.test': [5, 3, 1],
  'nn@x.test': [5, 3, 2, 1],
  'ann@x.test gross': [1],
  'Zoë@möbel.test': [3],
  'zoe@xn--mbel-5qa.test': [3],
  '@möb': [3],
  'own@bücher.test': [4],
  'own@bücher.test mug': [4],
  'S-000001': [1, 4],
  s000002: [2],
  '1z9990001': [1],
  '1Z 999 0001': [1],
  '9990001': [6, 1],
  '00340434161094': [6],
  'sku-123456': [3, 2],
  ΝΙΚΟΣ: [2],
  mug: [4, 6, 5, 3, 1],
  '[*]': [3],
  '?': [],
  engraving: [],
}

test.each([0, 3, samples.length])('a search has the same results with %i orders indexed', (indexedCount) => {
  const shop = createShop(samples, indexedCount)
  for (const filter of [{}, { status: 'placed' }, { from: at }] as const) {
    const found = Object.keys(results).map((q) => [q, search(shop, { ...filter, q })])
    expect(Object.fromEntries(found)).toEqual(results)
  }
  expect(search(shop, { q: 'mug', oldest: true })).toEqual([4, 1, 3, 5, 6])
  const findCustomers = (q: string) =>
    runReport(shop, customerReport, { q, limit: 9 }).items.map(({ id }) => id)
  expect(['ann', 'gift', 'KIM', 'büch'].map(findCustomers)).toEqual([
    [orderId(2), orderId(1)],
    [],
    [user],
    [user],
  ])
})

test.for<[string, Partial<OrderRecord>]>([
  ['ann@x.test', { note: 'For “ann@x.test”...' }],
  ['ann@x.test', { note: "For 'ann@x.test'" }],
  ['S-000001', { staffMetadata: { case: 'RMA-S-000001' } }],
  ['S000001', { lines: [intentLine('S000001', 1, 1)] }],
  ['1Z9990001', { tracking: { 1: { tracking: '1Z9990001, 1Z9990002' } } }],
])('a search for the key %s of one order also finds another order that mentions it in %j', ([q, fields]) => {
  expect(search(createShop([samples[0]!, fields]), { q })).toEqual(expect.arrayContaining([1, 2]))
})

test.each(['joann@x.test', 'zoë@möbel.test', 'own@bücher.test', 'S-000002', '1Z 999 0001'])(
  'a search for %s examines one order',
  (q) => {
    const shop = createShop(samples)
    const filter = vi.spyOn(shop['connection'], 'filter')
    const found = JSON.stringify(search(shop, { q }))
    runReport(shop, customerReport, { q, limit: 9 })
    const reads = filter.mock.calls.filter(([, sql]) => sql.includes('order_texts'))
    expect(new Set(reads.map((values) => values.at(-1)))).toEqual(new Set([found]))
  },
)

test('each change of an indexed order updates the search tables, and an erasure leaves no personal data in them', () => {
  const shop = createShop(samples.slice(0, 1))
  const { orders } = shop
  const tables = ['order_texts', 'order_keys', 'uninvoiced_orders']
  const readTables = () =>
    JSON.stringify(tables.map((name) => shop['connection'].all(`SELECT * FROM ${name}`)))
  const changes = [
    () => orders.setContact(createOrder(1, { contact: { email: 'secret@x.test' } })),
    () => orders.setTracking(createOrder(1, { tracking: { 1: { tracking: 'secret123456' } } })),
    () => orders.setMetadata(createOrder(1, { metadata: { to: 'secret@x.test' } })),
    () => orders.rewrite(createOrder(1, { status: 'paid' }), 2),
    () => orders.rewrite(createOrder(1, { lines: [intentLine('cup', 1, 1)] }), 3),
    () => orders.markErasurePending(orderId(1)),
    () => orders.erasePersonalData(orderId(1)),
  ]
  for (const change of changes) {
    const before = readTables()
    shop.transaction(change)
    const after = readTables()
    expect(after).not.toBe(before)
    for (const name of tables) shop['connection'].run(`DELETE FROM ${name}`)
    indexAllOrders(shop)
    expect(after).toBe(readTables())
  }
  expect(readTables()).not.toMatch(/secret|ann/)
})

test('a search reports that its index is being built, and still finds every match meanwhile', () => {
  const length = tailLengthMax + 300
  const shop = createShop(
    Array.from({ length }, () => ({ contact: { name: 'Ada' } })),
    299,
  )
  const readFlags = () => ({
    orders: runReport(shop, pageReport, { q: 'ada', limit: 1, timeline: null }).isIndexing,
    customers: runReport(shop, customerReport, { q: 'eve', limit: 1 }).isIndexing,
  })
  const all = Array.from({ length }, (_, position) => position + 1)
  expect(readFlags()).toEqual({ orders: true, customers: true })
  expect(search(shop, { q: 'ada', limit: 700 })).toEqual(all.toReversed())
  expect(search(shop, { q: 'mug', limit: 700, oldest: true })).toEqual(all)
  indexAllOrders(shop)
  expect(readFlags()).toEqual({})
})

test('orders are indexed on all voters, also after a failover, and indexing does not count as a change that a backup must have', async () => {
  const cluster = await stockedCluster(3)
  await cluster.waitForVoters()
  const customer = new Customer(cluster, 3)
  const placeBatch = async (name: string): Promise<void> => {
    for (let count = 0; count < batchLengthMin; count += 1) {
      await customer.add()
      await customer.place(`${name}-${count}`)
    }
    await cluster.waitFor('all voters have the index', () =>
      cluster.up.every(({ stores }) => listTail(stores.connections.shop, 1).length === 0),
    )
  }
  await placeBatch('first')
  const first = cluster.primary!
  expect(first.stores.shop.lastChange()?.index).toBe(first.stores.shop.orders.newestIndex())
  first.kill()
  await cluster.waitFor('there is another primary', () => Boolean(cluster.primary))
  first.start()
  await cluster.waitFor('it is back', () => first.api.cluster.ready().ready)
  await placeBatch('second')
})
