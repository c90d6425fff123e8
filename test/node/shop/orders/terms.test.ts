/** Orders with terms: a shipping method, a code and the total that the shopper saw. */

import { expect, test } from 'vitest'
import type { OrderRequest } from '#node/shop/orders/requests.ts'
import { configure, putCode, setStock, shippingRate } from '#test/fixtures/checkout.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { Customer, newCustomer } from './customer.ts'

const contact = { country: 'US', region: 'NY', email: 'ada@example.org' }
const choices = { shippingMethod: 'Express', discountCode: 'TEN' }
/** Two lamps for 20.00, less 10%, with 10% tax and express shipping for 15.00. */
const total = 3_480

async function quoted(
  homes = 1,
): Promise<{ customer: Customer; request: Partial<OrderRequest>; voter: Host }> {
  const customer = await newCustomer(homes)
  const { cluster, home, user } = customer
  await cluster.run(configure(home.api))
  await cluster.run(putCode(home.api, 'TEN', { usesMax: 1 }))
  await customer.add('LAMP', 2)
  const cart = await cluster.run(home.api.carts.view(user))
  const { hash, quote } = await cluster.run(home.api.quotes.quote(cart, { destination: contact, ...choices }))
  expect(quote.total).toBe(total)
  return { customer, request: { hash, contact, ...choices }, voter: customer.voters[0] as Host }
}

/** Places the order while no home server reaches a voter. */
async function placePending(customer: Customer, request: Partial<OrderRequest>): Promise<void> {
  for (const home of customer.homes) for (const voter of customer.voters) customer.cluster.cut(home, voter)
  expect((await customer.place('key', request)).order).toMatchObject({ status: 'pending', total })
}

async function awaitOutcome(customer: Customer) {
  customer.cluster.heal()
  await customer.cluster.waitFor('the order has an outcome', () => customer.decided().length > 0)
  return customer.decided()[0]
}

test('a retry returns the order with its original quote, even after the settings have changed and its code is used up', async () => {
  const { customer, request } = await quoted()
  const { order } = await customer.place('key', request)
  expect(order).toMatchObject({
    status: 'placed',
    total,
    quote: { discount: 200, shippingMethod: { name: 'Express' } },
  })
  await customer.cluster.run(configure(customer.home.api, { shippingRates: [] }))
  expect((await customer.place('key', request)).order).toEqual(order)
  await expect(customer.place('key', { ...request, shippingMethod: 'Standard' })).rejects.toMatchObject({
    code: 'key-reused',
  })
})

test.for([
  [
    'a higher rate',
    { shippingRates: [shippingRate('Express', 1_501)] },
    { reason: 'total-changed', total, newTotal: total + 1 },
  ],
  ['a lower total', { taxRates: [] }, { reason: 'total-changed', newTotal: 3_300 }],
  ['a deleted method', { shippingRates: [shippingRate('Other', 1_500)] }, { reason: 'not-shippable' }],
  [
    'a change that costs nothing',
    { shippingRates: [shippingRate('Express', 1_500)] },
    { status: 'placed', total },
  ],
])(
  'after %s since the quote, the order is placed only if its shipping method and its total are still valid',
  async ([, changes, expected]) => {
    const { customer, request } = await quoted()
    await customer.cluster.run(configure(customer.home.api, changes as object))
    expect((await customer.place('key', request)).order).toMatchObject(expected as object)
  },
)

test('an order with a cart hash from before the shop had rates is refused, and the hash `*` accepts any total', async () => {
  const customer = await newCustomer()
  await customer.add('LAMP')
  const hash = await customer.hash()
  await customer.cluster.run(configure(customer.home.api))
  expect((await customer.place('old', { hash })).order).toMatchObject({
    reason: 'total-changed',
    newTotal: 1_600,
  })
  expect((await customer.place('any')).order).toMatchObject({ status: 'placed', total: 1_600 })
})

test('another home server finishes a pending order from its replica of the cart, with the same total, shipping method and code', async () => {
  const { customer, request } = await quoted(2)
  const { cluster, user, homes } = customer
  const serving = await cluster.findHome(user, customer.home)
  const next = homes.find((home) => home !== serving) as Host
  await placePending(customer, request)
  await cluster.waitFor(
    'the intent is replicated',
    () => next.parts.carts.peek(user)?.pendingIntents().length === 1,
  )
  expect(next.parts.carts.peek(user)?.pendingIntents()[0]?.terms).toMatchObject({ total, ...choices })
  serving.kill()
  expect(await awaitOutcome(customer)).toMatchObject({
    status: 'placed',
    total,
    quote: { discountCode: { code: 'TEN' } },
  })
})

test.for([
  ['total-changed', ({ api }: Host) => configure(api, { taxRates: [] })],
  ['discount-invalid', ({ api }: Host) => api.discounts.delete('TEN')],
  ['out-of-stock', ({ api }: Host) => setStock(api, 'LAMP', 1)],
] as const)(
  'a pending order that is refused as %s returns its items to the cart',
  async ([reason, change]) => {
    const { customer, request, voter } = await quoted()
    await placePending(customer, request)
    await customer.cluster.run(change(voter))
    expect(await awaitOutcome(customer)).toMatchObject({
      status: 'refused',
      reason,
      contact,
      lines: [{ quantity: 2 }],
    })
    await customer.cluster.waitFor('the items are back', () => customer.items()['LAMP'] === 2)
    expect((await customer.place('key', request)).order.reason).toBe(reason)
  },
)

test('a pending order is refused if its variant sold out meanwhile, even if the variant’s stock is no longer tracked', async () => {
  const { customer, request, voter } = await quoted()
  const { cluster } = customer
  await placePending(customer, request)
  await cluster.run(setStock(voter.api, 'LAMP', 0))
  await cluster.run(voter.api.stock.update([{ variant: 'LAMP' as never, isTracked: false }]))
  expect(await awaitOutcome(customer)).toMatchObject({ shortages: [{ requested: 2, available: 2 }] })
})

test('a single-use code is refused for a second customer', async () => {
  const { customer, request } = await quoted()
  const other = new Customer(customer.cluster, 1)
  await other.add('LAMP', 2)
  await customer.place('key', request)
  expect((await other.place('key', request)).order.discountRefusal).toEqual({ reason: 'used-up' })
})

test('a non-voter knows whether the shop has any discount code', async () => {
  const { cluster, home } = (await quoted()).customer
  await cluster.waitFor('the code is known', () => home.api.discounts.hasAny())
  await cluster.run(home.api.discounts.delete('TEN'))
  expect(await cluster.until(() => !home.api.discounts.hasAny())).toBe(true)
})
