/** The expiry of unpaid orders. */

import { expect, test } from 'vitest'
import type { OrderIntent } from '#crdt/types.ts'
import { expireOrder } from '#node/shop/orders/commands.ts'
import { getDeadline } from '#node/shop/orders/ledger/lifecycle.ts'
import { initialCheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { createStateMachine, intent, orderId, replace, variant, variantId } from '#test/fixtures/stores.ts'
import { hourMs } from '#util/durations.ts'
import { newCustomer } from './customer.ts'

const settings = { ...initialCheckoutSettings, payWithinHours: 1 }

function placeOrder(terms?: OrderIntent['terms']) {
  const voter = createStateMachine()
  voter.change(replace('lamp', { variants: [variant('lamp-sku')] }))
  voter.shop.transaction(({ pricing }) => pricing.putSettings(settings, voter.index))
  voter.run({ kind: 'order.place', intent: intent({ contact: { name: 'Ada' }, ...(terms && { terms }) }) })
  const order = orderId(1)
  return {
    voter,
    expire: () => voter.run({ kind: 'order.expire', order }),
    pay: (amount: number) =>
      voter.run({ kind: 'order.transition', order, to: 'paid', reference: 'p', amount }),
  }
}

test('an unpaid order expires once and not before its deadline, and a payment after that is due for a refund', () => {
  const { voter, expire, pay } = placeOrder()
  expect(expire().result).toMatchObject({ value: false })
  voter.extraTimeMs = hourMs
  expect(expire().order?.history.at(-1)).toMatchObject({ kind: 'expired', by: 'system' })
  expect(expire().result).toMatchObject({ value: false })
  expect(pay(2_000).order).toMatchObject({ status: 'cancelled', payment: 'refund-due' })
})

test.for([1, 2_000])(
  'a payment of %i prevents the expiry if it reaches the log first, even after the deadline',
  (amount) => {
    const { voter, expire, pay } = placeOrder()
    voter.extraTimeMs = hourMs
    pay(amount)
    expect(expire().result).toMatchObject({ value: false })
    expect(voter.shop.deadlines.listDue(Infinity, 9)).toEqual([])
  },
)

test('an order does not get its payment deadline back when a partial payment is refunded', () => {
  const { voter, expire, pay } = placeOrder()
  expect(getDeadline(voter.shop.orders.get(orderId(1))!)).not.toBeNull()
  pay(1)
  const { order } = voter.run({
    kind: 'order.transition',
    order: orderId(1),
    to: 'refunded',
    reference: 'r',
    amount: 1,
  })
  voter.extraTimeMs = hourMs
  expect([order?.status, getDeadline(order!), expire().result]).toMatchObject([
    'placed',
    null,
    { value: false },
  ])
})

test.for([
  ['bank-transfer', 'cancelled'],
  ['on-delivery', 'placed'],
] as const)('an unpaid order with the method %s is %s after the deadline', ([paymentMethod, status]) => {
  const { voter, expire } = placeOrder({ paymentMethod, availabilityIndex: 0 })
  voter.extraTimeMs = hourMs
  expire()
  expect(voter.shop.orders.get(orderId(1))).toMatchObject({ paymentMethod, status })
})

test.for([
  ['online', 45 * 60_000],
  ['bank-transfer', 7 * 24 * hourMs],
  [undefined, 7 * 24 * hourMs],
] as const)('in a new shop, an order with the method %s expires after %i ms', ([paymentMethod, withinMs]) => {
  const voter = createStateMachine()
  voter.change(replace('lamp'))
  const { id, placedAt, payBy } = voter.place({ terms: { paymentMethod, availabilityIndex: 0 } }).order!
  expect(Date.parse(payBy!) - Date.parse(placedAt!)).toBe(withinMs)
  voter.extraTimeMs = withinMs
  expect(voter.run({ kind: 'order.expire', order: id }).order?.status).toBe('cancelled')
})

test('a pending order keeps its payment method while it waits for a primary, and once it is placed', async () => {
  const customer = await newCustomer()
  const { cluster, home, user } = customer
  await cluster.run(home.api.quotes.configure(settings))
  await customer.add('LAMP')
  customer.loseVoters()
  const request = { key: 'key', hash: '*', paymentMethod: 'on-delivery' } as const
  const { order } = await cluster.run(home.api.orders.place(user, request))
  expect(order).toMatchObject({ status: 'pending', paymentMethod: 'on-delivery' })
  expect(home.parts.carts.peek(user)?.pendingIntents()).toMatchObject([
    { terms: { paymentMethod: 'on-delivery' } },
  ])
  customer.regainVoters()
  await cluster.waitFor('the outbox is empty', () => customer.outbox().length === 0)
  expect(customer.decided()).toMatchObject([{ status: 'placed', paymentMethod: 'on-delivery' }])
  expect(customer.decided()[0]).not.toHaveProperty('payBy')
})

test('when an erased customer’s order expires, its personal data is deleted', () => {
  const { voter, expire } = placeOrder()
  voter.run({ kind: 'orders.erase', orders: [orderId(1)] })
  expect(voter.shop.orders.get(orderId(1))?.erasure).toBe('pending')
  voter.extraTimeMs = hourMs
  expect(expire().order).not.toHaveProperty('contact')
  expect(voter.shop.orders.get(orderId(1))).not.toHaveProperty('contact')
})

test('after a failover, the new primary expires an order, and a duplicate proposal does not restock it twice', async () => {
  const customer = await newCustomer()
  const { cluster, home } = customer
  const lamp = variantId('LAMP')
  await cluster.run(home.api.quotes.configure(settings))
  await cluster.run(home.api.stock.update([{ variant: lamp, quantity: 5 }]))
  await customer.add('LAMP', 2)
  const { order } = await customer.place('key')
  cluster.primary?.kill()
  cluster.setClusterTime(hourMs)
  await cluster.waitFor(
    'it expires',
    () => cluster.primary?.stores.shop.orders.get(order.id)?.status === 'cancelled',
  )
  const { log } = home.parts
  expect(await cluster.run(log.propose(expireOrder, log.freshCommandId(), { order: order.id }))).toBe(false)
  expect(await cluster.run(home.api.stock.getLevels([lamp]))).toMatchObject([{ level: { quantity: 5 } }])
})
