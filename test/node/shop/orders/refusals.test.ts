/** A refused order leaves little behind, however large its cart is. */

import { expect, test } from 'vitest'
import { encodeCartToken } from '#node/shop/carts/pricing.ts'
import { evidenceLinesMax } from '#node/shop/orders/placing/refusals.ts'
import type { OrderRequest } from '#node/shop/orders/requests.ts'
import { merge, replace, variant } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { newCustomer, type Customer } from './customer.ts'

const skus = Array.from({ length: 60 }, (_, index) => `BULK-${index}`)
const personal = { contact: { name: 'Ada Lovelace' }, note: 'n'.repeat(2_000) }
/** The whole intent of this cart has more than 10 kB. */
const sizeBytesMax = 1_600
/** An entry has the order's row, and also those of its event and its counters. */
const entrySizeBytesMax = 3_100

async function newCustomerWithLargeCart(): Promise<Customer> {
  const customer = await newCustomer()
  await customer.cluster.changeCatalog(replace('bulk', { variants: skus.map((sku) => variant(sku, 500)) }))
  await customer.cluster.run(
    Promise.all(
      skus.map((sku) =>
        customer.home.api.carts.change(customer.user, { kind: 'add', variant: variant(sku).id, quantity: 1 }),
      ),
    ),
  )
  return customer
}

/** Each case makes the log refuse the cart, and returns the hash to order with. */
const causes: { readonly [reason: string]: (customer: Customer) => Promise<OrderRequest['hash']> } = {
  'cart-changed': async () => 'wrong',
  'price-changed': async () =>
    encodeCartToken(
      skus.map((sku) => ({ variant: sku, quantity: 1, unitPrice: 1 })),
      'USD',
    ),
  'not-for-sale': async (customer) => {
    await customer.cluster.changeCatalog(merge('bulk', { status: 'archived' }))
    return '*'
  },
  'already-sold': async (customer) => {
    const hash = await customer.hash()
    await customer.place('first', { hash })
    return hash
  },
}

test.each(Object.entries(causes))(
  'an order that is refused as %s takes little space in the log, in shop.db and in the cart',
  async (reason, cause) => {
    const customer = await newCustomerWithLargeCart()
    const request = { ...personal, hash: await cause(customer) }
    const { log, shop } = (customer.voters[0] as Host).stores
    const firstIndex = log.lastIndex() + 1

    const { order } = await customer.place('key', request)
    await customer.cluster.waitFor('the voter has applied it', () => shop.orders.get(order.id) !== null)

    expect(order).toMatchObject({ status: 'refused', reason })
    const left = {
      log: log
        .entries(firstIndex, log.lastIndex(), Infinity)
        .filter((entry) => JSON.stringify(entry).includes(order.id)),
      row: shop.orders.get(order.id),
      cart: customer.home.parts.carts
        .peek(customer.user)
        ?.intents()
        .filter(({ id }) => id === order.id),
    }
    expect(left.log).toHaveLength(1)
    for (const value of Object.values(left)) {
      expect(JSON.stringify(value).length).toBeLessThan(value === left.log ? entrySizeBytesMax : sizeBytesMax)
      expect(JSON.stringify(value)).not.toContain('Lovelace')
    }
    await customer.add('LAMP')
    expect((await customer.place('key', request)).order).toEqual(order)
  },
)

test('a refusal lists an item that is no longer for sale first, even if more prices have changed than it can list', async () => {
  const customer = await newCustomerWithLargeCart()
  await customer.add('SHADE')
  const hash = await customer.hash()
  await customer.cluster.changeCatalog(replace('bulk', { variants: skus.map((sku) => variant(sku, 600)) }))
  await customer.cluster.changeCatalog(merge('shade', { status: 'archived' }))
  const { order } = await customer.place('key', { hash })
  expect(order.reason).toBe('not-for-sale')
  expect(order.changes).toHaveLength(evidenceLinesMax)
  expect(order.changes?.[0]).toMatchObject({ sku: 'SHADE', new: null })
})

test('a home server with an outdated catalog does not refuse an order that the log accepts', async () => {
  const customer = await newCustomer()
  await customer.add('LAMP')
  await customer.add('SHADE')
  const hash = await customer.hash()
  const { variants } = customer.home.parts.stores.shop
  const get = variants.get.bind(variants)
  variants.get = (wanted) => {
    const info = get(wanted)
    return info !== null && wanted === 'LAMP' ? { ...info, price: 1 } : info
  }
  const { order } = await customer.place('key', { hash })
  expect(order).toMatchObject({ status: 'placed', lines: [{ sku: 'LAMP' }, { sku: 'SHADE' }] })
})
