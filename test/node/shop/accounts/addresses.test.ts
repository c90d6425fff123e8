/** Saved addresses, and the orders of linked guests. */

import { describe, expect, test } from 'vitest'
import { addressesMax } from '#node/shop/accounts/account.ts'
import {
  createStateMachine,
  orderId,
  otherUser,
  replace,
  user,
  variant,
  type CommandBody,
} from '#test/fixtures/stores.ts'
import { newCustomer } from '#test/node/shop/orders/customer.ts'
import type { Host } from '#test/sim/machines/host.ts'
import type { UserId } from '#util/ids.ts'
import type { Address } from '#util/postal-address.ts'

const account = { id: user, email: 'ada@example.test', passwordHash: 'h1', createdAt: '' }
const address: Address = {
  name: 'Ada',
  address: 'Lane 1',
  postalCode: '10117',
  city: 'Berlin',
  country: 'DE',
}
const erase = { kind: 'account.erase', user, previousHash: 'h1' } as const
const guest = `g1-${'0'.repeat(24)}` as UserId

describe('commands', () => {
  test('an account’s addresses can be saved, replaced and deleted, and are erased with the account', () => {
    const backend = createStateMachine()
    const { shop } = backend
    const run = (body: CommandBody) => backend.run(body)
    const save = (id: string, more: Address = {}): CommandBody => ({
      kind: 'address.save',
      user,
      address: { ...address, ...more, id },
    })
    expect(run(save('home')).result).toMatchObject({ code: 'not-found' })
    run({ kind: 'account.create', account })
    const before = shop.accounts.digest()
    run(save('home'))
    run(save('work', { city: 'Potsdam' }))
    run(save('home', { phone: '030 1' }))
    expect(shop.addresses.addresses(user)).toEqual([
      { ...address, phone: '030 1', id: 'home' },
      { ...address, city: 'Potsdam', id: 'work' },
    ])
    for (let count = 2; count < addressesMax; count += 1) run(save(`a${count}`))
    expect([run(save('more')).result, run(save('home')).result]).toMatchObject([
      { code: 'conflict' },
      { ok: true },
    ])
    for (const { id } of shop.addresses.addresses(user)) run({ kind: 'address.delete', user, id })
    expect(shop.accounts.digest()).toBe(before)
    run(save('home'))
    run(erase)
    expect(shop.addresses.addresses(user)).toEqual([])
    expect(shop.accounts.digest()).toEqual('0'.repeat(64))
  })

  test('a guest’s orders, including later ones, belong to the first account that the guest was linked to', () => {
    const backend = createStateMachine()
    const { shop } = backend
    const run = (body: CommandBody) => backend.run(body)
    backend.change(replace('lamp', { variants: [variant('lamp-sku')] }))
    const contact = { name: 'Ada' }
    backend.place({ user: guest, contact })
    run({ kind: 'account.create', account })
    run({ kind: 'account.create', account: { ...account, id: otherUser, email: 'eve@example.test' } })
    run({ kind: 'guest.link', guest, account: user })
    run({ kind: 'guest.link', guest, account: otherUser })
    backend.place({ id: orderId(2), tags: ['k:late' as never], user: guest, contact })
    const ordersOf = (owner: UserId): string[] =>
      shop.orders.page({ user: owner, limit: 9 }).items.map(({ id }) => id)
    expect(ordersOf(user)).toEqual([orderId(2), orderId(1)])
    expect(ordersOf(otherUser)).toEqual([])
    const cancel = { kind: 'order.transition', order: orderId(1), to: 'cancelled' } as const
    expect(run({ ...cancel, user: otherUser }).result).toMatchObject({ code: 'not-found' })
    expect(run({ ...cancel, user }).result).toMatchObject({ ok: true })
    run(erase)
    // An order can ship after its customer was erased.
    run({ kind: 'order.transition', order: orderId(2), to: 'shipped', shipment: { tracking: '0034' } })
    const { items } = shop.orders.page({ limit: 9 })
    expect(items).toHaveLength(2)
    for (const order of items) expect([order.contact, order.tracking]).toEqual([undefined, undefined])
  })
})

test('a guest who registers after ordering sees the order on any node', async () => {
  const customer = await newCustomer(2)
  const { cluster } = customer
  await customer.add()
  const { order } = await customer.place('key-1', { contact: { name: 'Ada' } })
  const registration = { email: account.email, password: 'correct horse', guest: customer.user }
  const { user: own } = await cluster.run(customer.home.api.users.register(registration))
  for (const { api } of cluster.hosts) {
    const { items } = await cluster.run(api.orders.list({ user: own.id, limit: 9 }))
    expect(items).toMatchObject([{ id: order.id, user: own.id, contact: { name: 'Ada' } }])
    expect((await cluster.run(api.orders.get(order.id, own.id))).order.user).toBe(own.id)
  }
  expect(await cluster.run(customer.home.api.orders.cancel(own.id, order.id))).toMatchObject({
    status: 'cancelled',
    user: own.id,
  })
})

test('erasing an account also deletes the cart of the guest who logged in to it', async () => {
  const customer = await newCustomer(2)
  const { cluster } = customer
  await customer.add()
  customer.loseVoters()
  const { order } = await customer.place('key-1', { contact: { name: 'Ada' } })
  expect(order.status).toBe('pending')
  customer.regainVoters()
  await cluster.waitFor('the order is decided', () => customer.outbox().length === 0)
  const password = 'correct horse'
  const { users, erasures } = customer.home.api
  const registration = { email: account.email, password, guest: customer.user }
  const { user: own } = await cluster.run(users.register(registration))
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  const holders = (): Host[] => customer.homes.filter(({ parts }) => parts.carts.peek(customer.user) !== null)
  expect(holders()).toHaveLength(2)
  await cluster.run(erasures.deleteAccount({ user: own.id, password }))
  expect(await cluster.until(() => holders().length === 0)).toBe(true)
})

test('an order that a guest submitted during an outage is visible to the account after login, and is placed once the voters return', async () => {
  const customer = await newCustomer()
  const { cluster, home } = customer
  cluster.mayLog = /Orders are waiting/
  const own = cluster.account()
  await customer.add()
  customer.loseVoters()
  const { order } = await customer.place('key-1')
  await cluster.run(home.parts.carts.mergeGuest(customer.user, own))
  const found = await cluster.run(home.api.orders.get(order.id, own))
  expect(found.order).toMatchObject({ status: 'pending', user: own })
  customer.regainVoters()
  await cluster.waitFor('it is placed', () => customer.decided()[0]?.status === 'placed')
})
