/** Queries give the same answers whether none, some or all of the orders have their facts stored. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { clearCache } from '#node/core/state/reports/cache.ts'
import { balanceReport } from '#node/shop/orders/balances/balance-report.ts'
import { batchLengthMax } from '#node/shop/orders/facts/facts-table.ts'
import { withHold } from '#node/shop/orders/ledger/holds.ts'
import type { OrderPageQuery } from '#node/shop/orders/requests.ts'
import { application } from '#server/modules.ts'
import { zloty } from '#test/fixtures/currencies.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { LedgerShop, toLines } from '#test/fixtures/ledger-shop.ts'
import { reportSales, runReport, summarize } from '#test/fixtures/reports.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import {
  merge,
  orderId,
  remove,
  replace,
  sku,
  variant,
  variantId,
  type ShopDatabase,
} from '#test/fixtures/stores.ts'
import { cases, seed } from '#test/harness/settings.ts'
import { minuteMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'
import { goodsEvents, moneyEvents, otherEvents } from './model/order-events.ts'
import { Story } from './model/story.ts'

const lists: Partial<OrderPageQuery>[] = [
  { open: 'to-ship' },
  { open: 'unresolved' },
  { open: 'shipped-unpaid' },
  { undeliverable: true },
  { discount: 'TEN' },
  { discount: 'QUARTER' },
  { discount: 'TEN', open: 'to-ship' },
]
const variations: Partial<OrderPageQuery>[] = [{}, { oldest: true }, { from: '2000' }]

function setLevel(shop: ShopDatabase, level: number): void {
  shop.setClusterLevel({ ...shop.clusterLevel()!, level })
}

/** Returns a whole list, which it reads in pages of one order. */
function readList(shop: ShopDatabase, query: Partial<OrderPageQuery>): OrderId[] {
  const ids: OrderId[] = []
  let cursor: string | undefined
  do {
    const { items, next } = shop.orders.page({ ...query, cursor, limit: 1 })
    ids.push(...items.map(({ id }) => id))
    cursor = next ?? undefined
  } while (cursor !== undefined)
  return ids
}

function readAnswers(shop: ShopDatabase) {
  clearCache(shop['connection'])
  return {
    lists: lists.flatMap((list) => variations.map((more) => readList(shop, { ...list, ...more }))),
    summary: summarize(shop, '2000'),
    sales: reportSales(shop),
    discounts: reportSales(shop, { by: 'discount' }),
    balances: runReport(shop, balanceReport, { from: '2000', to: '3000', before: '3000' }),
  }
}

const readRows = (shop: ShopDatabase) => shop['connection'].all('SELECT * FROM order_facts')

/** Makes the orders before a log index look as if they had been placed at an earlier feature level. */
function unfill(shop: ShopDatabase, before: number): void {
  shop['connection'].run('DELETE FROM order_facts WHERE log_index < ?', before)
  shop['meta'].set('order_facts_from', before)
}

/** Checks the answers with each number of filled orders, and that filling them anew gives the same rows. */
function expectSameWhileFilling(shop: LedgerShop): void {
  const { shop: rows, index: last } = shop.voter
  const [answers, stored] = [readAnswers(rows), readRows(rows)]
  for (const index of [...rows['connection'].numbers('SELECT log_index FROM orders ORDER BY 1'), last]) {
    unfill(rows, index + 1)
    expect(readAnswers(rows)).toEqual(answers)
  }
  shop.run({ kind: 'orders.fill-facts' })
  expect(readRows(rows)).toEqual(stored)
}

/** Places orders with each fact in a shop at a feature level. */
function placeExamples(level: number) {
  const shop = new LedgerShop()
  setLevel(shop.voter.shop, level)
  const changes = ['film', 'song'].map((name) =>
    replace(name, { variants: [{ ...variant(name), requiresShipping: false, releaseDate: '2099-01-01' }] }),
  )
  shop.run({ kind: 'catalog.write', changes, by: 'test' })
  const preorder = (items: Record<string, number>): OrderId => {
    const id = orderId(shop.voter.index)
    const draft = { lines: toLines(items), contact: buyerContact, today: '2026-01-01' }
    shop.run({ kind: 'order.create', id, hash: id, draft })
    return shop.change(id, 'paid')
  }
  const ids = {
    plain: shop.change(shop.create({ mug: 1 }), 'paid'),
    discounted: shop.change(shop.create({ vase: 1 }, { discountCode: 'TEN' }), 'paid'),
    credited: shop.change(shop.create({ S: 2 }), 'paid', 'shipped', { to: 'refunded', amount: 500 }),
    overshipped: shop.change(shop.create({ M: 1 }), 'paid', 'refunded', {
      to: 'shipped',
      hasLeft: true,
      lines: [{ line: 0, quantity: 1 }],
    }),
    download: preorder({ film: 1 }),
    mixed: preorder({ mug: 1, film: 1 }),
    deleted: preorder({ song: 1 }),
    unpaid: shop.change(
      shop.create({ book: 1 }, { discountCode: 'TEN', paymentMethod: 'on-delivery' }),
      'shipped',
    ),
  }
  shop.run({ kind: 'catalog.write', changes: [remove('song')], by: 'test' })
  shop.sellIn(zloty)
  shop.create({ XL: 1 })
  return { shop, ids }
}

test.for([4, 5])('at feature level %i, the lists and the counts have the right orders', (level) => {
  const { shop, ids } = placeExamples(level)
  const rows = shop.voter.shop
  const list = (query: Partial<OrderPageQuery>) => readList(rows, { ...query, oldest: true })
  expect(list({ open: 'to-ship' })).toEqual([ids.plain, ids.discounted, ids.mixed])
  expect(list({ open: 'unresolved' })).toEqual([ids.overshipped])
  expect(list({ undeliverable: true })).toEqual([ids.deleted])
  expect(list({ discount: 'TEN' })).toEqual([ids.discounted, ids.unpaid])
  expect(list({ open: 'shipped-unpaid' })).toEqual([ids.unpaid])
  expect(summarize(rows, '2000')).toMatchObject({ toShip: 3, unresolved: 1, undeliverable: 1 })
  expect(rows.orders.facts.listPreordered().sort()).toEqual([ids.download, ids.mixed, ids.deleted])
})

test('a shop stores no fact below level 5, and then gives the same answers however many orders are filled', () => {
  const { shop } = placeExamples(4)
  const rows = shop.voter.shop
  const answers = readAnswers(rows)
  expect(readRows(rows)).toEqual([])
  expect(rows['connection'].all(`SELECT * FROM meta WHERE key = 'order_facts_from'`)).toEqual([])
  setLevel(rows, 5)
  shop.run({ kind: 'orders.fill-facts' })
  expect(readAnswers(rows)).toEqual(answers)
  expectSameWhileFilling(shop)
})

test('after each step of random histories, the stored facts and the answers equal those computed anew', () => {
  for (let run = seed; run < seed + cases(60, 4); run += 1) {
    const story = new Story(run, { isInZloty: run % 4 === 0 })
    for (let step = 0; step < 25; step += 1) {
      if (!story.apply(story.draw([...moneyEvents, ...goodsEvents, ...otherEvents]))) continue
      expect(() => expectSameWhileFilling(story.shop), `seed ${run}, step ${step}`).not.toThrow()
    }
  }
})

test('an old order that changes before it is filled gets the facts of its latest state', () => {
  const { shop, ids } = placeExamples(4)
  const rows = shop.voter.shop
  setLevel(rows, 5)
  const later = shop.create({ vase: 1 }, { discountCode: 'QUARTER' })
  shop.change(ids.mixed, 'shipped')
  shop.run({ kind: 'order.release-hold', order: ids.overshipped, hold: 'overshipped' })
  shop.run({ kind: 'orders.fill-facts' })
  expect(readList(rows, { open: 'to-ship' })).toEqual([ids.discounted, ids.plain])
  expect(readList(rows, { open: 'unresolved' })).toEqual([])
  expect(readList(rows, { discount: 'QUARTER' })).toEqual([later])
})

test('a restore, which changes orders before its cluster has a level, keeps their facts up to date', () => {
  const { shop, ids } = placeExamples(5)
  const rows = shop.voter.shop
  rows.setClusterLevel(null)
  rows.transaction(({ orders }) =>
    orders.rewrite(withHold(orders.read(ids.credited), 'disputed', true), null),
  )
  expect(readList(rows, { open: 'unresolved' })).toEqual([ids.overshipped, ids.credited])
})

test('an old order without a stored balance is listed as unpaid only if money is due', () => {
  const { shop, ids } = placeExamples(5)
  shop.change(shop.create({ S: 1 }, { paymentMethod: 'on-delivery' }), 'shipped', {
    to: 'credited',
    lines: [{ line: 0, quantity: 1 }],
    shipping: true,
  })
  shop.voter.shop['connection'].run('UPDATE order_balances SET balance = NULL')
  expect(readList(shop.voter.shop, { open: 'shipped-unpaid' })).toEqual([ids.unpaid])
})

test('placing, paying and shipping an order without facts runs no statement for them', () => {
  const shop = new LedgerShop()
  shop.create({ mug: 1 })
  const run = vi.spyOn(shop.voter.shop['connection'], 'run')
  shop.change(shop.place({ vase: 1 }), 'paid', 'shipped')
  expect(run).toHaveBeenCalled()
  expect(run.mock.calls.filter((call) => JSON.stringify(call).includes('order_facts'))).toEqual([])
  expect(shop.voter.shop.orders.facts.hasUnfilled()).toBe(false)
})

test('one command fills a bounded number of orders', () => {
  const shop = new LedgerShop()
  const rows = shop.voter.shop
  setLevel(rows, 4)
  shop.run({ kind: 'stock.update', changes: [{ variant: variantId('vase'), quantity: 1_000 }] })
  for (let count = 0; count <= batchLengthMax; count += 1) shop.create({ vase: 1 }, { discountCode: 'TEN' })
  setLevel(rows, 5)
  shop.run({ kind: 'orders.fill-facts' })
  expect([readRows(rows).length, rows.orders.facts.hasUnfilled()]).toEqual([batchLengthMax, true])
  shop.run({ kind: 'orders.fill-facts' })
  expect([readRows(rows).length, rows.orders.facts.hasUnfilled()]).toEqual([batchLengthMax + 1, false])
})

test('the primary fills the earlier orders by itself, once the cluster has level 5', async () => {
  const { commands } = application
  const { featureLevel } = commands
  onTestFinished(() => void Object.assign(commands, { featureLevel }))
  Object.assign(commands, { featureLevel: 4 })
  const cluster = await stockedCluster(1)
  const host = cluster.host('n1')
  const { api } = host
  const variants = [{ sku: sku('CUP'), title: 'Cup', price: { amount: 500, currency: 'USD' } }]
  await cluster.changeCatalog(merge('cup', { title: 'Cup', status: 'active', variants }))
  const user = cluster.guest()
  await cluster.run(api.carts.change(user, { kind: 'add', sku: sku('CUP'), quantity: 1 }))
  const { id } = (await cluster.run(api.orders.place(user, { key: 'key', hash: '*' }))).order
  await cluster.run(api.orders.change(id, { to: 'credited', reference: 'goodwill', amount: 100 }))
  host.kill()
  Object.assign(commands, { featureLevel })
  host.release = '2.0.0'
  host.start()
  await cluster.poll('the upgrade is pending', () => host.api.cluster.view().upgrade.state === 'pending')
  await cluster.fastForward(minuteMs)
  expect(readRows(host.stores.shop)).toEqual([])
  await cluster.run(host.api.cluster.finalizeUpgrade())
  await cluster.fastForward(minuteMs)
  expect(readRows(host.stores.shop)).toMatchObject([{ name: 'adjusted' }])
})
