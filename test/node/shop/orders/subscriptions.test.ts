/** Order events reach shoppers on any node, including non-voters. */

import { describe, expect, test } from 'vitest'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { SoukError } from '#util/errors.ts'
import { Customer, newCustomer } from './customer.ts'

/** Subscribes on one home server and orders on the other. */
async function orderedElsewhere(): Promise<{ customer: Customer; other: Host; received: OrderRecord[] }> {
  const customer = await newCustomer(2)
  const other = customer.homes[1] as Host
  const received = customer.listen(other)
  await customer.add()
  await customer.place('key-1', { note: 'ring' })
  return { customer, other, received }
}

const statuses = (received: readonly OrderRecord[]): string[] => received.map(({ status }) => status)

describe('order events', () => {
  test('each status is emitted once, with the committed order', async () => {
    const { customer, received } = await orderedElsewhere()
    const { cluster, home } = customer
    await cluster.waitFor('the subscriber is notified', () => received.length > 0)
    expect(received).toMatchObject([{ status: 'placed', note: 'ring' }])
    await cluster.run(home.api.orders.change((received[0] as OrderRecord).id, { to: 'shipped' }))
    await cluster.runFor(5_000)
    expect(statuses(received)).toEqual(['placed', 'shipped'])
  })

  test('order events reach a listener on a node without the cart, even after the home server crashes', async () => {
    const customer = await newCustomer(5)
    const { cluster, user, homes } = customer
    const app = homes.find((host) => !cluster.serverSet(user).includes(host)) as Host
    const { home } = await cluster.add(user, cluster.serverSet(user)[0] as Host)
    expect(home).not.toBe(app)
    const received = customer.listen(app)
    await customer.place('key-1', {}, home)
    await cluster.waitFor('the order is emitted', () => received.length > 0)
    home.kill()
    const next = (): Host | undefined => cluster.up.find(({ parts }) => parts.homes.isHome(user))
    await cluster.waitFor('there is another home', () => next() !== undefined)
    await cluster.run((next() as Host).api.orders.cancel(user, (received[0] as OrderRecord).id))
    await cluster.waitFor('its outcome is emitted', () => received.length > 1)
    await customer.add('LAMP', 1, next())
    await customer.place('key-2', { note: 'again' }, next())
    await cluster.waitFor('the next order is emitted', () => received.length > 2)
    expect(statuses(received)).toEqual(['placed', 'cancelled', 'placed'])
    expect(received.at(-1)).toMatchObject({ note: 'again' })
  })

  test('order events reach a listener on a non-voter without waiting for the primary’s periodic announcement', async () => {
    const { customer, received } = await orderedElsewhere()
    const { cluster, home } = customer
    await cluster.waitFor('the subscriber is notified', () => received.length > 0)
    for (const key of ['key-2', 'key-3', 'key-4']) {
      await customer.add()
      const { order } = await customer.place(key)
      await cluster.run(home.api.orders.change(order.id, { to: 'shipped' }))
      const isShipped = () => received.some(({ id, status }) => id === order.id && status === 'shipped')
      expect(await cluster.until(isShipped, 300)).toBe(true)
    }
  })

  test('no order is read for a user without a listener', async () => {
    const customer = await newCustomer(2)
    await customer.add()
    await customer.place('key-1')
    customer.cluster.sent.length = 0
    await customer.cluster.runFor(5_000)
    expect(customer.cluster.sent.filter(({ request }) => request.kind === 'voter-query')).toEqual([])
  })

  test('a changed order is read again while there is no quorum, and an outdated status is never emitted', async () => {
    const { customer, other, received } = await orderedElsewhere()
    const { cluster, home, user } = customer
    await cluster.waitFor('the subscriber is notified', () => received.length > 0)
    const reads = other.parts.log
    const query = reads.query.bind(reads)
    // The node learns of the change, but linearizable reads fail.
    reads.query = async ({ response }, _request, options) => {
      if (options?.isLinearizable !== false) throw new SoukError('no-primary', 'there is no primary')
      return await response.parseAsync(received[0])
    }
    await cluster.run(home.api.orders.cancel(user, (received[0] as OrderRecord).id))
    await cluster.runFor(10_000)
    expect(statuses(received)).toEqual(['placed'])
    reads.query = query
    await cluster.waitFor('the next is emitted', () => received.length > 1)
    expect(statuses(received)).toEqual(['placed', 'cancelled'])
  })

  test('many concurrent changes are read with bounded concurrency, and all are emitted', async () => {
    const { cluster } = await newCustomer(2)
    const other = cluster.hosts[1] as Host
    const customers = Array.from({ length: 40 }, () => new Customer(cluster, 2))
    const { log } = other.parts
    const query = log.query.bind(log)
    let now = 0
    let most = 0
    log.query = async (...args) => {
      now += 1
      most = Math.max(most, now)
      return await query(...args).finally(() => (now -= 1))
    }
    const received = customers.map((customer) => customer.listen(other))
    for (const customer of customers) await customer.add()
    await cluster.run(Promise.all(customers.map((customer) => customer.order('key-1'))))
    await cluster.waitFor('all are notified', () => received.every((orders) => orders.length === 1))
    expect(most).toBeGreaterThan(1)
    expect(most).toBeLessThanOrEqual(8)
  })
})
