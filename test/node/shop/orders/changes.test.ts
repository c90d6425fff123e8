/** Order transitions: no payment is lost, and none is applied twice. */

import { describe, expect, test } from 'vitest'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { publishHistory } from '#node/shop/orders/ledger/published.ts'
import type { OrderStep } from '#node/shop/orders/order.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { summarize } from '#test/fixtures/reports.ts'
import {
  createStateMachine,
  intent,
  orderId,
  otherUser,
  replace,
  user,
  variant,
  type TestStateMachine,
  type TestOutcome,
} from '#test/fixtures/stores.ts'
import { computeOrdersDigest } from './digest.ts'

function placed(unitPrice = 1_000): TestStateMachine {
  const shop = createStateMachine()
  shop.change(replace('lamp', { variants: [variant('lamp-sku', unitPrice)] }))
  shop.place({ lines: intent().lines.map((line) => ({ ...line, unitPrice })) })
  return shop
}

const change = (
  shop: TestStateMachine,
  to: OrderStep,
  more: Partial<Omit<OrderChange, 'to'>> = {},
  id?: string,
) => shop.run({ kind: 'order.transition', order: orderId(1), to, by: 'Ada', ...more }, id)

/** Applies a space-separated list of transitions, each with its own reference. */
function walk(shop: TestStateMachine, path: string): TestOutcome | null {
  const steps = path.split(' ') as OrderStep[]
  return steps.reduce<TestOutcome | null>(
    (_before, to, place) => change(shop, to, { reference: `${to} ${place}` }),
    null,
  )
}

const orderIn = (shop: TestStateMachine): OrderRecord => shop.shop.orders.get(orderId(1)) as OrderRecord

describe.each([2_000, 0])('an order with a total of %i', (total) => {
  const ways: [string, OrderRecord['status'], OrderRecord['payment']][] = [
    ['paid', 'paid', 'paid'],
    ['paid shipped', 'shipped', 'paid'],
    ['shipped', 'shipped', undefined],
    ['shipped paid', 'shipped', 'paid'],
    ['shipped paid refunded', 'refunded', 'refunded'],
    ['cancelled', 'cancelled', undefined],
    ['paid cancelled', 'cancelled', 'refund-due'],
    ['paid cancelled refunded', 'refunded', 'refunded'],
    ['cancelled paid', 'cancelled', 'refund-due'],
    ['paid refunded', 'refunded', 'refunded'],
    ['paid paid', 'paid', 'refund-due'],
    ['paid paid refunded', 'paid', 'paid'],
    ['paid paid cancelled refunded', 'cancelled', 'refund-due'],
    ['paid refunded paid', 'refunded', 'refund-due'],
  ]
  test.each(ways)(
    'after the steps “%s”, the order’s status is %s, and its payment state is %s',
    (path, status, payment) => {
      const shop = placed(total / 2)
      const outcome = walk(shop, path)
      expect(outcome?.result.ok).toBe(true)
      expect(orderIn(shop).status).toEqual(status)
      expect(orderIn(shop).payment).toEqual(payment)
      expect(outcome?.order).toEqual(orderIn(shop))
      expect(
        publishHistory(orderIn(shop))
          .map((entry) => entry.status)
          .join(' '),
      ).toBe(`pending placed ${path}`)
      expect(shop.shop.orders.state()).toEqual(computeOrdersDigest([orderIn(shop)]))
      const counts = ['placed', 'paid', 'shipped'].includes(status)
      const [hour] = summarize(shop.shop, '2026').hours
      expect([hour?.placed, hour?.total]).toEqual(counts ? [1, total] : [0, 0])
      const listed = payment === undefined ? [] : shop.shop.orders.page({ limit: 9, payment }).items
      expect(listed).toHaveLength(payment === undefined ? 0 : 1)
      const open = (['any', 'unpaid', 'paid'] as const).map((which) =>
        shop.shop.orders.page({ limit: 9, open: which }),
      )
      expect(open.map(({ items }) => items.length)).toEqual(status === 'paid' ? [1, 0, 1] : [0, 0, 0])
    },
  )

  const dead: [string, OrderStep[]][] = [
    ['', ['refunded']],
    ['shipped', ['shipped', 'cancelled', 'refunded']],
    ['cancelled', ['shipped', 'cancelled', 'refunded']],
    ['paid refunded', ['shipped', 'cancelled', 'refunded']],
  ]
  test.each(dead)('after the steps “%s”, the order can’t become any of %j', (path, steps) => {
    const shop = placed(total / 2)
    if (path !== '') walk(shop, path)
    const before = orderIn(shop)
    for (const to of steps)
      expect(change(shop, to, { reference: 'new' }).result).toMatchObject({
        code: 'conflict',
        data: { status: before.status },
      })
    expect(orderIn(shop)).toEqual(before)
  })
})

test('a payment is idempotent per reference, and each retry gets the first result', () => {
  const shop = placed()
  const first = change(shop, 'paid', { reference: 'pi_1' }).result
  expect(first).toMatchObject({ ok: true, value: { status: 'paid', payment: 'paid' } })
  change(shop, 'cancelled')
  change(shop, 'paid', { reference: 'pi_2' })
  expect(change(shop, 'paid', { reference: 'pi_1', revision: 2 }).result).toEqual(first)
  expect(orderIn(shop).history).toHaveLength(5)
  expect(change(shop, 'paid').result).toMatchObject({ code: 'conflict' })
})

test('a change with a stale revision is rejected', () => {
  const shop = placed()
  change(shop, 'paid', { reference: 'pi_1', revision: 2 })
  expect(change(shop, 'shipped', { revision: 2 }).result).toMatchObject({ code: 'precondition-failed' })
  expect(change(shop, 'shipped', { revision: 3, shipment: { tracking: '1' } }).result.ok).toBe(true)
  const corrected = { shipment: { tracking: '2' } }
  expect(change(shop, 'shipped', corrected).result).toMatchObject({ code: 'conflict' })
  expect(change(shop, 'shipped', { ...corrected, revision: 4 }).result.ok).toBe(true)
  expect(orderIn(shop).tracking?.[1]).toEqual({ tracking: '2' })
  expect(orderIn(shop).history.length).toBe(5)
})

test('an order’s history records who made each change, and a shopper can do nothing but cancel their own order', () => {
  const shop = placed()
  change(shop, 'paid', { reference: 'pi_1' })
  expect(orderIn(shop).history.at(-1)).toMatchObject({ by: 'admin', name: 'Ada', reference: 'pi_1' })
  const asShopper = (to: OrderStep, who = user) =>
    shop.run({ kind: 'order.transition', order: orderId(1), to, user: who }).result
  expect(asShopper('cancelled', otherUser)).toMatchObject({ code: 'not-found' })
  expect(asShopper('shipped')).toMatchObject({ code: 'forbidden' })
  expect(asShopper('cancelled')).toMatchObject({ value: { status: 'cancelled', payment: 'refund-due' } })
  expect(asShopper('cancelled')).toMatchObject({ value: { history: { length: 4 } } })
  expect(publishHistory(orderIn(shop)).at(-1)).toEqual({
    status: 'cancelled',
    at: expect.any(String),
    by: 'user',
  })
})

test('an order that was never placed accepts no payment', () => {
  const shop = placed()
  shop.place({ id: orderId(2), lines: [] })
  const paid = { kind: 'order.transition', to: 'paid', reference: 'pi_1' } as const
  expect(shop.run({ ...paid, order: orderId(2) }).result).toMatchObject({ code: 'conflict' })
  expect(shop.run({ ...paid, order: orderId(3) }).result).toMatchObject({ code: 'not-found' })
  const cancelled = { kind: 'order.transition', to: 'cancelled', order: orderId(3), user } as const
  expect(shop.run(cancelled).result).toMatchObject({ value: { status: 'cancelled', number: null } })
  expect(shop.run({ ...paid, order: orderId(3) }).result).toMatchObject({ code: 'conflict' })
})

test('an API client that records payments in a loop is stopped at 200 history entries, and all those payments can still be refunded', () => {
  const shop = placed()
  for (let count = 2; count < 200; count += 1) change(shop, 'paid', { reference: `pi_${count}` })
  expect(orderIn(shop).history).toHaveLength(200)
  expect(change(shop, 'paid', { reference: 'one more' }).result).toMatchObject({ code: 'conflict' })
  for (let count = 2; count < 200; count += 1) change(shop, 'refunded', { reference: `re_${count}` })
  expect(orderIn(shop)).toMatchObject({ status: 'refunded', payment: 'refunded' })
})
