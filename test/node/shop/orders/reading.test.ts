/** Reading, cancelling and shipping orders, committed or pending. */

import { describe, expect, test } from 'vitest'
import { frameSizeBytesMax } from '#node/core/network/frames.ts'
import { orderLinesMax } from '#node/shop/carts/cart.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { createStateMachine, intentLine, orderId, user } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { SoukError } from '#util/errors.ts'
import type { OrderId } from '#util/ids.ts'
import { newCustomer, type Customer } from './customer.ts'

const contact = { name: 'Ada' }
const order: OrderRecord = {
  id: orderId(1),
  number: null,
  user,
  status: 'placed',
  bodyHash: '',
  currency: 'USD',
  lines: [],
  total: 1_000,
  catalogVersion: 1,
  createdAt: '2026-01-01T00:00:00.000Z',
  history: [{ status: 'placed', at: '2026-01-01T00:00:00.000Z', by: 'system' }],
}

/** Returns the user's home server and another node. */
async function findNodes({ cluster, homes, user }: Customer): Promise<[Host, Host]> {
  const home = await cluster.findHome(user, homes[0] as Host)
  return [home, homes.find((one) => one !== home) as Host]
}

describe('reading', () => {
  test('any node returns a committed order, with its contact', async () => {
    const customer = await newCustomer(2)
    const { cluster, user } = customer
    await customer.add()
    const { order } = await customer.place('key-1', { contact })
    const [, { api }] = await findNodes(customer)
    expect(await cluster.run(api.orders.get(order.id))).toEqual({ order, stale: false })
    const page = { items: [order], next: null, stale: false }
    expect(await cluster.run(api.orders.list({ user, limit: 10 }))).toEqual(page)
    await expect(cluster.run(api.orders.get(orderId(9)))).rejects.toMatchObject({ code: 'not-found' })
    const none = await cluster.run(api.orders.list({ user: cluster.guest(), limit: 10 }))
    expect(none).toEqual({ items: [], next: null, stale: false })
  })

  test('a page of orders fits into one message, however large its orders are', () => {
    const { shop } = createStateMachine()
    const line = { ...intentLine('lamp-sku', 1, 1_000), title: 'ランプ'.repeat(50) }
    shop.transaction(({ orders }) => {
      for (let number = 1; number <= 60; number += 1)
        orders.insert({ ...order, id: orderId(number), lines: Array(orderLinesMax).fill(line) }, number, [])
    })
    const found: string[] = []
    for (let cursor: string | null | undefined; cursor !== null;) {
      const page = shop.orders.page({ limit: 60, ...(cursor === undefined ? {} : { cursor }) })
      expect(Buffer.byteLength(JSON.stringify(page))).toBeLessThan(frameSizeBytesMax)
      found.push(...page.items.map(({ id }) => id))
      cursor = page.next
    }
    expect(found.length).toBe(60)
    expect(new Set(found).size).toBe(60)
  })

  test('a pending order is fetched from its home server', async () => {
    const customer = await newCustomer(2)
    const { cluster, user, voters } = customer
    await customer.add()
    const placed = (await customer.place('key-0')).order
    await customer.add('SHADE')
    const [home, other] = await findNodes(customer)
    // Cut the home server off from the voters, so that its order stays pending.
    for (const voter of voters) cluster.cut(voter, home)
    const { order } = await customer.place('key-1', { note: 'later' }, home)
    expect(order).toMatchObject({ status: 'pending', note: 'later' })
    const asOtherGuest = cluster.run(other.api.orders.get(order.id, cluster.guest()))
    await expect(asOtherGuest).rejects.toMatchObject({ code: 'not-found' })
    for (const stale of [false, true]) {
      if (stale) customer.loseVoters()
      expect(await cluster.run(other.api.orders.get(order.id, user))).toEqual({ order, stale })
      const { items, ...page } = await cluster.run(other.api.orders.list({ user, limit: 10 }))
      // Only the voters have the committed order.
      const known = stale ? [] : [[placed.id, 'placed']]
      expect(items.map(({ id, status }) => [id, status])).toEqual([[order.id, 'pending'], ...known])
      expect(page.stale).toBe(stale)
      const open = await cluster.run(other.api.orders.list({ user, status: 'pending', limit: 10 }))
      expect(open).toEqual({ items: [order], next: null, stale })
    }
  })

  test('a committed order takes precedence over a pending intent', async () => {
    const customer = await newCustomer(2)
    const { cluster, user, voters } = customer
    await customer.add()
    const [home, { api }] = await findNodes(customer)
    for (const voter of voters) cluster.network.block(voter.id, home.id)
    const { order } = await customer.place('key-1', {}, home)
    expect(order.status).toBe('pending')
    const found = await cluster.run(api.orders.get(order.id, user))
    expect(found).toMatchObject({ order: { status: 'placed' }, stale: false })
    const { items } = await cluster.run(api.orders.list({ user, limit: 10 }))
    expect(items.map(({ status }) => status)).toEqual(['placed'])
    expect((await cluster.run(api.orders.list({ user, status: 'pending', limit: 10 }))).items).toEqual([])
  })

  test('a list omits the pending orders of a crashed home server instead of failing', async () => {
    const customer = await newCustomer(2)
    const { cluster, user, voters } = customer
    await customer.add()
    const [home, { api }] = await findNodes(customer)
    for (const other of cluster.hosts) if (other !== home) cluster.cut(other, home)
    await customer.place('key-1', {}, home)
    home.kill()
    expect(voters.every(({ isUp }) => isUp)).toBe(true)
    const list = await cluster.run(api.orders.list({ user, limit: 10 }))
    expect(list).toEqual({ items: [], next: null, stale: false })
  })

  test('without a quorum, known orders are marked as stale, and unknown orders are not reported as missing', async () => {
    const customer = await newCustomer(2)
    const { cluster, user, voters } = customer
    await customer.add()
    const { order } = await customer.place('key-1')
    await cluster.runFor(1_000)
    for (const voter of voters.slice(1)) voter.kill()
    const [, { api }] = await findNodes(customer)
    expect(await cluster.run(api.orders.get(order.id))).toEqual({ order, stale: true })
    const filters = [{}, { user }, { number: 'S-000001' }, { q: 'LAM' }, { from: '2020-01-01T00:00:00.000Z' }]
    for (const filter of filters)
      expect(await cluster.run(api.orders.list({ ...filter, limit: 10 }))).toEqual({
        items: [order],
        next: null,
        stale: true,
      })
    await expect(cluster.run(api.orders.get(orderId(9)))).rejects.toMatchObject({ code: 'no-primary' })
  })
})

describe('cancelling', () => {
  test('canceling a placed order does not put its items back into the cart', async () => {
    const customer = await newCustomer(2)
    const { cluster, user } = customer
    await customer.add()
    const { order } = await customer.place('key-1', { contact })
    const [home, other] = await findNodes(customer)
    const cancelled = await cluster.run(other.api.orders.cancel(user, order.id))
    expect(cancelled).toMatchObject({ status: 'cancelled', number: order.number, contact })
    expect(customer.items(home)).toEqual({})
    expect(await cluster.run(home.api.orders.cancel(user, order.id))).toEqual(cancelled)
    // The key still maps to its order.
    expect((await customer.place('key-1', { contact })).order.number).toBe(order.number)
    expect(customer.items(home)).toEqual({})
  })

  test('canceling a pending order returns its items to the cart, and the order is never placed', async () => {
    const customer = await newCustomer()
    const { cluster, home, user } = customer
    await customer.add()
    customer.loseVoters()
    const { order } = await customer.place('key-1')
    // The cancellation commits first, while the order is backing off.
    const { log } = home.parts
    const run = log.propose.bind(log)
    log.propose = async (command, ...rest) => {
      if (command.kind === 'order.place') throw new SoukError('no-primary', 'there is no primary')
      return await run(command, ...rest)
    }
    await cluster.runFor(20_000)
    customer.regainVoters()
    await cluster.waitFor('there is a primary', () => cluster.primary !== null)
    expect(await cluster.run(home.api.orders.cancel(user, order.id))).toMatchObject({
      status: 'cancelled',
      number: null,
    })
    log.propose = run
    expect(await cluster.until(() => customer.outbox().length === 0)).toBe(true)
    expect(customer.items()).toEqual({ LAMP: 1 })
    expect((await customer.place('key-1')).order).toMatchObject({ status: 'cancelled' })
    expect(customer.items()).toEqual({ LAMP: 1 })
    expect((await customer.place('key-2')).order.status).toBe('placed')
  })

  test('canceling fails for another user’s order, and for a missing, refused or shipped order', async () => {
    const customer = await newCustomer()
    const { cluster, user } = customer
    const { orders } = customer.home.api
    const cancel = (who: typeof user, id: OrderId) => cluster.run(orders.cancel(who, id))
    const refused = (await customer.place('empty')).order
    await customer.add()
    const { order } = await customer.place('key-1')
    await expect(cancel(cluster.guest(), order.id)).rejects.toMatchObject({ code: 'not-found' })
    await expect(cancel(user, orderId(9))).rejects.toMatchObject({ code: 'not-found' })
    await expect(cancel(user, refused.id)).rejects.toMatchObject({ code: 'conflict' })
    expect(await cluster.run(orders.change(order.id, { to: 'shipped' }))).toMatchObject({ status: 'shipped' })
    await expect(cancel(user, order.id)).rejects.toMatchObject({ code: 'conflict' })
    expect(customer.decided()).toHaveLength(2)
  })

  test('shipping an order returns it with its contact, and changing a shipped or unknown order fails', async () => {
    const customer = await newCustomer()
    const { cluster } = customer
    const { orders } = customer.home.api
    const received = customer.listen()
    await customer.add()
    const { order } = await customer.place('key-1', { contact: { address: 'Lane 1' } })
    const shipped = await cluster.run(orders.change(order.id, { to: 'shipped' }))
    expect(shipped).toMatchObject({ status: 'shipped', contact: { address: 'Lane 1' } })
    const again = cluster.run(orders.change(order.id, { to: 'shipped' }))
    await expect(again).rejects.toMatchObject({ code: 'conflict' })
    const unknown = cluster.run(orders.change(orderId(9), { to: 'cancelled' }))
    await expect(unknown).rejects.toMatchObject({ code: 'not-found' })
    await cluster.runFor(5_000)
    expect(received.map(({ status }) => status)).toEqual(['placed', 'shipped'])
  })
})
