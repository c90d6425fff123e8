/** Staff reopen a canceled or expired order, which takes back its stock and its code. */

import { expect, test } from 'vitest'
import type { DiscountFields } from '#node/shop/discounts/discount.ts'
import type { OrderChange } from '#node/shop/orders/changes/order-change.ts'
import { getLedger } from '#node/shop/orders/ledger/ledger.ts'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import { variantId } from '#test/fixtures/stores.ts'
import { listInvoices, setInvoicing } from '#test/node/shop/invoices/sales.ts'
import { hourMs } from '#util/durations.ts'
import type { OrderId } from '#util/ids.ts'

const lamp = variantId('LAMP')
const discount: DiscountFields = {
  code: 'TEN',
  value: { type: 'percent', percent: '10' },
  isEnabled: true,
  subtotalMin: null,
  startsAt: null,
  endsAt: null,
  usesMax: null,
  isOncePerCustomer: false,
}

/** Starts a shop with `quantity` lamps and a code, and places an order that uses both. */
async function startShop(quantity: number, limits: Partial<DiscountFields> = {}) {
  const cluster = await stockedCluster(1)
  const host = cluster.primary!
  const { api, stores } = host
  await setInvoicing(cluster, { payWithinHours: 1 })
  await cluster.run(api.stock.update([{ variant: lamp, quantity }]))
  await cluster.run(api.discounts.put({ ...discount, ...limits }))
  const place = async () => {
    const guest = cluster.guest()
    await cluster.add(guest, host)
    const request = { key: 'k', hash: '*', contact: buyerContact, discountCode: 'TEN' }
    return (await cluster.run(api.orders.place(guest, request))).order
  }
  const { id } = await place()
  let hours = 0
  return {
    cluster,
    api,
    id,
    place,
    change: (change: OrderChange, order: OrderId = id) => cluster.run(api.orders.change(order, change)),
    count: () => ({
      left: stores.shop.stock.get(lamp)?.quantity,
      uses: stores.shop.discounts.get('TEN')?.uses,
    }),
    expire: async () => {
      cluster.setClusterTime((hours += 2) * hourMs)
      await cluster.waitFor('it expires', () => stores.shop.orders.get(id)?.status === 'cancelled')
    },
  }
}

test('a reopened order takes its stock and its discount code once, and can expire again', async () => {
  const { change, count, expire } = await startShop(3)
  await expire()
  for (const _ of [1, 2]) expect(await change({ to: 'reopened' })).toMatchObject({ status: 'placed' })
  expect(count()).toEqual({ left: 2, uses: 1 })
  await expire()
  expect(count()).toEqual({ left: 3, uses: 0 })
})

test('the order of an erased guest is not reopened', async () => {
  const { cluster, api, change, expire } = await startShop(3)
  await expire()
  await cluster.run(api.erasures.erase(buyerContact.email))
  await expect(change({ to: 'reopened' })).rejects.toThrow(/erased/)
})

test('a transfer that arrives after the expiry pays for the reopened order, which gets a new invoice', async () => {
  const { cluster, api, id, place, change, count, expire } = await startShop(2, { isOncePerCustomer: true })
  await cluster.run(api.orders.issueInvoice(id, 'Souk'))
  await expire()
  expect(await change({ to: 'paid', reference: 'late' })).toMatchObject({ payment: 'refund-due' })
  expect(await change({ to: 'reopened' })).toMatchObject({ status: 'paid', payment: 'paid' })
  expect(count()).toEqual({ left: 1, uses: 1 })
  expect((await listInvoices(cluster)).map(({ kind }) => kind)).toEqual(['invoice', 'credit-note', 'invoice'])
  expect(await place()).toMatchObject({ discountRefusal: { reason: 'already-used' } })
})

test.for([
  [1, {}, 'fewer are in stock'],
  [2, { usesMax: 1 }, 'used up'],
  [2, { isOncePerCustomer: true }, 'used up'],
] as const)(
  'with %i in stock and a code with %j, an order can’t be reopened after another order took what it needs, unless staff override that',
  async ([quantity, limits, why]) => {
    const { place, change, count, expire } = await startShop(quantity, limits)
    await expire()
    await change({ to: 'paid', reference: 'other' }, (await place()).id)
    await expect(change({ to: 'reopened' })).rejects.toThrow(why)
    expect(count()).toEqual({ left: quantity - 1, uses: 1 })
    await change({ to: 'reopened', ignoreLimits: true })
    expect(count()).toEqual({ left: quantity - 2, uses: 2 })
  },
)

test('a canceled order can be reopened even after its refund, and the customer then owes the money again', async () => {
  const { change, count } = await startShop(1)
  await change({ to: 'paid', reference: 'payment' })
  await change({ to: 'cancelled' })
  expect(await change({ to: 'reopened' })).toMatchObject({ status: 'paid', payment: 'paid' })
  await change({ to: 'cancelled' })
  await change({ to: 'refunded', reference: 'refund' })
  expect(getLedger(await change({ to: 'reopened' }))).toMatchObject({ status: 'placed', balance: 1_390 })
  expect(count()).toEqual({ left: 0, uses: 1 })
})
