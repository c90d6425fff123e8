// @module-tag quick

/** What the state machine lets one client reserve without paying (P23). */

import { expect, test, vi } from 'vitest'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import {
  TestStateMachine,
  intentLine,
  memoryStores,
  orderId,
  replace,
  tag,
  variant,
  variantId,
} from '#test/fixtures/stores.ts'
import { dayMs } from '#util/durations.ts'
import type { UserId } from '#util/ids.ts'

const names = Array.from({ length: 20 }, (_, index) => `v${index}`)
const code = { code: 'FREE', value: { type: 'percent', percent: '100' }, isEnabled: true } as const
const conditions = { subtotalMin: null, startsAt: null, endsAt: null, isOncePerCustomer: false }

/** Opens a shop with default settings, and `quantity` units of each of 20 variants. */
function openShop(quantity: number) {
  const stores = memoryStores()
  const voter = new TestStateMachine(stores.shop).begin()
  voter.change(...[...names, 'untracked'].map((name) => replace(name, { variants: [variant(name)] })))
  voter.run({ kind: 'stock.update', changes: names.map((name) => ({ variant: variantId(name), quantity })) })
  /** Orders as a new guest. */
  const order = (units: { [name: string]: number }, terms: object = {}): OrderRecord =>
    voter.place({
      id: orderId(voter.index),
      user: `g${String(voter.index).padStart(32, '0')}` as UserId,
      tags: [tag(`w.${voter.index}`)],
      lines: Object.entries(units).map(([name, count]) => intentLine(name, count, 1_000)),
      terms: { client: 'one', availabilityIndex: voter.index, ...terms },
    }).order!
  const outcome = (...values: Parameters<typeof order>): string => {
    const { unpaidLimit, reason, status } = order(...values)
    return unpaidLimit?.limit ?? reason ?? status
  }
  const countRows = () =>
    stores.connections.shop.numbers(
      'SELECT count(*) FROM unpaid_orders UNION ALL SELECT count(*) FROM unpaid_totals',
    )
  return { voter, order, outcome, countRows }
}

test('one client’s unpaid orders can hold at most 300 stock-tracked units, across guests and payment methods', () => {
  const { voter, order, outcome } = openShop(1_000)
  expect(order(Object.fromEntries(names.map((name) => [name, 200]))).unpaidLimit).toEqual({
    limit: 'units',
    max: 300,
  })
  expect(outcome({ v0: 200 }, { paymentMethod: 'on-delivery' })).toBe('placed')
  expect(outcome({ v1: 101 })).toBe('units')
  expect(outcome({ v1: 100 })).toBe('placed')
  expect(outcome({ v2: 1 })).toBe('units')
  expect(outcome({ v2: 300 }, { client: 'other' })).toBe('placed')
  voter.run({ kind: 'stock.update', changes: [{ variant: variantId('v3'), allowsOversell: true }] })
  expect(outcome({ untracked: 999, v3: 999 })).toBe('placed')
  voter.run({ kind: 'checkout.configure', settings: { ...initialCheckoutSettings, unpaidUnitsMax: 301 } })
  expect(outcome({ v2: 1 })).toBe('placed')
  expect(outcome({ v2: 1 })).toBe('units')
})

test('placing an order for well-stocked goods does not read all of its client’s other unpaid items', () => {
  const { voter, outcome } = openShop(1_000)
  const getTotals = vi.spyOn(voter.shop.unpaid, 'getTotals')
  expect(names.map((name) => outcome({ [name]: 1 }))).toEqual(names.map(() => 'placed'))
  expect(getTotals).not.toHaveBeenCalled()
})

test('one client’s unpaid orders can take the whole stock of at most five variants, and half the stock of the others', () => {
  const { voter, outcome } = openShop(10)
  for (let round = 0; round < 10; round += 1) for (const name of names) outcome({ [name]: 1 })
  const left = names.map((name) => voter.shop.stock.get(variantId(name))?.quantity)
  expect(left).toEqual(names.map((_, index) => (index < 5 ? 0 : 5)))
  expect(outcome({ v5: 1 })).toBe('scarce-variants')
  expect(outcome({ v5: 5 }, { client: 'other' })).toBe('placed')
})

test('one client’s unpaid or free orders can use a limited code ten times, and an unlimited code any number of times', () => {
  const { voter, outcome } = openShop(10)
  const use = (client = 'one') => outcome({ untracked: 1 }, { discountCode: 'FREE', client })
  voter.run({ kind: 'discount.put', fields: { ...code, ...conditions, usesMax: 100 } })
  expect(Array.from({ length: 11 }, () => use())).toEqual([...Array(10).fill('placed'), 'code-uses'])
  expect(use('other')).toBe('placed')
  voter.run({ kind: 'discount.put', fields: { ...code, ...conditions, usesMax: null } })
  expect(use()).toBe('placed')
})

test.for(['paid', 'shipped', 'cancelled', 'expired'] as const)(
  'an order that is %s no longer counts toward its client’s limits, and the client’s rows are deleted',
  (to) => {
    const { voter, order, outcome, countRows } = openShop(1_000)
    const { id } = order({ v0: 300 })
    expect(JSON.stringify(voter.shop.orders.get(id))).not.toContain('"one"')
    if (to === 'paid') voter.run({ kind: 'order.transition', order: id, to, reference: 'short', amount: 1 })
    expect(outcome({ v1: 1 })).toBe('units')
    expect(countRows()).toEqual([1, 1])
    voter.extraTimeMs = 7 * dayMs
    voter.run(
      to === 'expired'
        ? { kind: 'order.expire', order: id }
        : { kind: 'order.transition', order: id, to, reference: 'r' },
    )
    expect(countRows()).toEqual([0, 0])
    expect(outcome({ v1: 300 })).toBe('placed')
  },
)

test('a refused order reveals the quantity in stock only if five or fewer are left', () => {
  const { order } = openShop(6)
  expect(order({ v0: 7 }).shortages).toMatchObject([{ requested: 7, available: null }])
  order({ v0: 1 })
  expect(order({ v0: 7 }).shortages).toMatchObject([{ requested: 7, available: 5 }])
})

test('an order above the limit on unpaid units gets the same refusal whether or not the stock covers it', () => {
  expect(openShop(6).outcome({ v1: 500 })).toBe('units')
  expect(openShop(600).outcome({ v1: 500 })).toBe('units')
})
