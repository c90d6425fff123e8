/** Every scan of orders for a page ends when it is overdue, and its cursor loses and repeats nothing. */

import { expect, test } from 'vitest'
import { customerReport } from '#features/customers/node/customer-report.ts'
import type { Reader, Report } from '#node/core/state/reports/report.ts'
import { contactsPerStep, personOrdersReport } from '#node/shop/erasure/person-orders.ts'
import { balancePageReport } from '#node/shop/orders/balances/balance-page-report.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { pageReport, sliceLengths } from '#node/shop/orders/reads/order-pages.ts'
import { scanLengths } from '#node/shop/orders/search/order-search.ts'
import { indexAllOrders, runReport } from '#test/fixtures/reports.ts'
import { intentLine, memoryStores, orderId, user, type ShopDatabase } from '#test/fixtures/stores.ts'

const count = sliceLengths.later + 500
const createdAt = (second: number): string => new Date(Date.UTC(2026, 0, 1, 0, 0, second)).toISOString()

/** Ada placed the first and the last order, and the second has a product of her name. A tenth is unpaid. */
function createOrder(number: number): OrderRecord {
  const name = number === 1 || number === count ? 'Ada' : 'Eve'
  return {
    id: orderId(number),
    number: `S-${number}`,
    user,
    status: 'placed',
    bodyHash: 'b',
    currency: 'USD',
    lines: [{ ...intentLine('a', 1, 1), title: number === 2 ? 'Ada' : 't' }],
    contact: { name, email: `p${number}@x.test` },
    total: Number(number % 10 === 0),
    catalogVersion: 1,
    createdAt: createdAt(number),
    history: [{ status: 'placed', at: createdAt(number), by: 'system' }],
  }
}

let cached: ShopDatabase | undefined

function getShop(): ShopDatabase {
  if (cached !== undefined) return cached
  const { shop } = memoryStores()
  shop.transaction(({ orders }) => {
    for (let number = 1; number <= count; number += 1) orders.insert(createOrder(number), number, [])
  })
  indexAllOrders(shop)
  return (cached = shop)
}

/**
 * Follows the cursors of a report that is overdue after its first step.
 * Returns the pages, and the most rows that one of them has passed to a search's test.
 */
function readOverdue<Request, Page extends { next: unknown }>(
  report: Report<Request, Page>,
  toRequest: (cursor: NonNullable<Page['next']> | undefined) => NoInfer<Request>,
) {
  const connection = getShop()['connection']
  let testedRows = 0
  const reader: Reader = {
    one: connection.one.bind(connection),
    oneValue: connection.oneValue.bind(connection),
    number: connection.number.bind(connection),
    column: connection.column.bind(connection),
    all: connection.all.bind(connection),
    allJson: connection.allJson.bind(connection),
    numbers: connection.numbers.bind(connection),
    filter: (accepts, ...rest) =>
      connection.filter(
        (...row) => {
          testedRows += 1
          return accepts(...row)
        },
        ...rest,
      ),
  }
  const pages: Page[] = []
  let testedRowsMax = 0
  while (pages.at(-1)?.next !== null) {
    testedRows = 0
    const steps = report.read(reader, toRequest(pages.at(-1)?.next ?? undefined))
    const first = steps.next()
    const last = first.done === true ? first : steps.next(true)
    if (last.done !== true) throw new Error('the report goes on although it is overdue')
    pages.push(last.value)
    testedRowsMax = Math.max(testedRowsMax, testedRows)
  }
  expect(pages.length).toBeGreaterThan(1)
  return { pages, testedRowsMax }
}

const adas = [count, 1, 2].map(orderId)

test.each([
  [{ q: 'ada' }, adas],
  [{ q: 'ada', status: 'placed', from: createdAt(0) }, adas],
  [{ q: 'nowhere', oldest: true }, []],
  [{ open: 'paid', status: 'placed', user, to: createdAt(count), q: 'p1@' }, [orderId(1)]],
] as const)(
  'a search of orders with %j that runs out of time continues from its cursor, and finds each match once',
  (filter, ids) => {
    const { pages, testedRowsMax } = readOverdue(pageReport, (cursor) => ({
      ...filter,
      limit: 50,
      cursor,
      timeline: null,
    }))
    expect(pages.flatMap(({ items }) => items.map(({ id }) => id))).toEqual(ids)
    // A step may end one pass and begin the next.
    expect(testedRowsMax).toBeLessThan(2 * sliceLengths.first)
  },
)

test('a filtered list of orders that runs out of time continues from its cursor, and lists each match once', () => {
  const query = { open: 'unpaid', from: createdAt(0), limit: 200, timeline: null } as const
  const { pages } = readOverdue(pageReport, (cursor) => ({ ...query, cursor }))
  expect(pages[0]?.items).toHaveLength(sliceLengths.first / 10)
  expect(pages.flatMap(({ items }) => items)).toHaveLength(count / 10)
})

test('a search of customers that runs out of time continues from its cursor, and finds each match once', () => {
  const { pages, testedRowsMax } = readOverdue(customerReport, (cursor) => ({ q: 'ada', limit: 50, cursor }))
  expect(pages.flatMap(({ items }) => items.map(({ id }) => id))).toEqual([orderId(count), orderId(1)])
  expect(testedRowsMax).toBe(1)
})

test('one step of a search examines a bounded number of orders, even if SQLite’s prefilter rules none out', () => {
  const query = { q: 'x.test test zz', limit: 50, timeline: null }
  expect(readOverdue(pageReport, (cursor) => ({ ...query, cursor })).testedRowsMax).toBe(scanLengths.indexed)
})

test('the search for the orders of a person to erase examines a bounded number of contacts per step, and finds their order', () => {
  const request = { email: `p${count}@x.test`, account: null, limit: 9 }
  const { pages, testedRowsMax } = readOverdue(personOrdersReport, (afterIndex = 0) => ({
    ...request,
    afterIndex,
  }))
  expect(pages.flatMap(({ ids }) => ids)).toEqual([orderId(count)])
  expect(testedRowsMax).toBe(contactsPerStep)
})

test('a list of open balances that runs out of time continues from its cursor, and lists the same orders', () => {
  const before = createdAt(count + 1)
  const { pages } = readOverdue(balancePageReport, (after = 0) => ({ before, after }))
  const { items } = runReport(getShop(), balancePageReport, { before, after: 0 })
  expect(items).toHaveLength(count / 10)
  expect(pages.flatMap((page) => page.items)).toEqual(items)
})
