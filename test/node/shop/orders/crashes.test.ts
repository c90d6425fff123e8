// @module-tag quick

/** Orders across crashes between any two steps, lost responses and takeovers (guarantees P3 and P4). */

import { describe, expect, test } from 'vitest'
import { stockedCluster } from '#test/fixtures/simulated-cluster.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { SoukError } from '#util/errors.ts'
import { outcomeUnknown } from '#util/timing.ts'
import { Customer, newCustomer } from './customer.ts'

/** Returns a customer with a pending order of one lamp, because no primary was reachable. */
async function pending(homes = 1): Promise<Customer> {
  const customer = await newCustomer(homes)
  await customer.add()
  await customer.cluster.waitFor('all is delivered', () => customer.cluster.areCartsSettled())
  customer.loseVoters()
  const { order } = await customer.place('key-1')
  expect(order).toMatchObject({ status: 'pending', number: null, total: 1_000 })
  return customer
}

async function expectOneOrder(customer: Customer): Promise<void> {
  expect(await customer.cluster.until(() => customer.outbox().length === 0)).toBe(true)
  expect(customer.decided()).toMatchObject([{ status: 'placed', total: 1_000 }])
  await customer.cluster.run(customer.home.api.carts.view(customer.user))
  expect(customer.items()).toEqual({})
  expect(customer.home.parts.carts.peek(customer.user)?.pendingIntents()).toEqual([])
}

describe('a crash of the home server', () => {
  test.each([false, true])(
    'after a crash while a pending order is being stored, the outbox and the cart agree, and a retry places one order (write completed: %s)',
    async (after) => {
      const customer = await newCustomer()
      await customer.add()
      const { home, user, cluster } = customer
      customer.loseVoters()
      // Let all other writes finish first.
      await cluster.runFor(5_000)
      home.running.disk.failAtWrite(1, { kind: 'kill', after })
      void customer.order('key-1').catch(() => undefined)
      expect(await cluster.until(() => !home.isUp)).toBe(true)
      home.start()
      // The outbox and the cart agree in both cases.
      expect(customer.outbox()).toHaveLength(after ? 1 : 0)
      expect(home.parts.carts.peek(user)?.pendingIntents()).toHaveLength(after ? 1 : 0)
      customer.regainVoters()
      await customer.place('key-1')
      await expectOneOrder(customer)
    },
  )

  test('after a crash between storing a pending order and proposing it, the order is placed once', async () => {
    const customer = await pending()
    customer.home.kill()
    customer.regainVoters()
    customer.home.start()
    await expectOneOrder(customer)
  })

  test('after a crash before the order’s result arrives, the order is placed once', async () => {
    const customer = await newCustomer()
    await customer.add()
    customer.dropResponses()
    expect((await customer.place('key-1')).order.status).toBe('pending')
    expect(customer.decided()).toHaveLength(1)
    customer.home.kill()
    customer.cluster.heal()
    await customer.cluster.bringBack(customer.home)
    const { order } = await customer.place('key-1')
    expect(order).toMatchObject({ status: 'placed', number: 'S-000001' })
    await expectOneOrder(customer)
  })

  test('after a crash between the commit and the update of the cart, pulling the order’s outcome empties the cart', async () => {
    const customer = await newCustomer()
    await customer.add()
    const { home, cluster } = customer
    await cluster.runFor(5_000)
    home.running.disk.failAtWrite(1, { kind: 'kill', after: false })
    void customer.order('key-1').catch(() => undefined)
    expect(await cluster.until(() => !home.isUp)).toBe(true)
    home.start()
    expect(customer.decided().length).toBe(1)
    expect(customer.items()).toEqual({ LAMP: 1 })
    expect(await customer.cluster.until(() => customer.items()['LAMP'] === undefined)).toBe(true)
    await expectOneOrder(customer)
  })

  test('after a crash right after the response, the cart stays empty, even if no voter is reachable', async () => {
    const customer = await newCustomer()
    await customer.add()
    const { home, cluster, user } = customer
    expect((await customer.place('key-1')).order.status).toBe('placed')
    home.kill({ dark: true })
    customer.loseVoters()
    home.start()
    expect((await cluster.run(home.api.carts.view(user))).items).toEqual([])
  })

  test('after a crash between a pending order’s result and the update of the cart, the order is placed once', async () => {
    const customer = await pending()
    const { home } = customer
    home.parts.carts.applyOrderOutcome = () => new Promise(() => undefined)
    customer.regainVoters()
    expect(await customer.cluster.until(() => customer.decided().length === 1)).toBe(true)
    expect(customer.outbox()).toHaveLength(1)
    home.kill()
    home.start()
    await expectOneOrder(customer)
  })

  test('the next home server completes a pending order from its replica of the cart', async () => {
    const customer = await pending(2)
    const serving = await customer.cluster.findHome(customer.user, customer.home)
    const other = customer.homes.find((home) => home !== serving) as Host
    const undecided = (): number | undefined => other.parts.carts.peek(customer.user)?.pendingIntents().length
    expect(await customer.cluster.until(() => undecided() === 1)).toBe(true)
    serving.kill()
    customer.regainVoters()
    expect(await customer.cluster.until(() => undecided() === 0)).toBe(true)
    expect(customer.decided()).toHaveLength(1)
    expect(customer.items(other)).toEqual({})
    const again = await customer.place('key-1', {}, other)
    expect(again.order).toMatchObject({ status: 'placed', number: 'S-000001' })
  })
})

describe('the outbox', () => {
  test('the outbox retries an order through many failures, and promptly once there is a primary', async () => {
    const customer = await pending()
    const { cluster } = customer
    const { log } = customer.home.parts
    const run = log.propose.bind(log)
    let attempts = 0
    log.propose = async (...command) => {
      attempts += 1
      return await run(...command)
    }
    await cluster.runFor(60_000)
    // Capped backoff: it neither gives up nor floods.
    expect(attempts).toBeGreaterThan(5)
    expect(attempts).toBeLessThan(60)
    customer.regainVoters()
    await cluster.waitFor('there is a primary', () => cluster.primary !== null)
    const beganAtMs = cluster.nowMs
    expect(await cluster.until(() => customer.outbox().length === 0)).toBe(true)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(1_000)
    await expectOneOrder(customer)
  })

  test('the outbox stops retrying an order once this node has applied it from the log', async () => {
    const cluster = await stockedCluster(3)
    const home = cluster.hosts.find((host) => host !== cluster.primary) as Host
    let customer = new Customer(cluster, 3)
    while ((await cluster.findHome(customer.user, home)) !== home) customer = new Customer(cluster, 3)
    await customer.add('LAMP', 1, home)
    const { rpc } = home.parts
    const original = rpc.request.bind(rpc)
    // The primary's responses are lost, but log replication continues.
    rpc.request = async (to, called, request, options) => {
      const response = await original(to, called, request, options)
      if (called.kind === 'propose') throw outcomeUnknown()
      return response
    }
    const { order } = await customer.place('key-1', {}, home)
    expect(order.status).toBe('placed')
    expect(customer.items(home)).toEqual({})
  })

  test('if merging a stale cart brings back a finished pending order, the outbox resolves it again without a second order', async () => {
    const customer = await pending()
    const { home, user, cluster } = customer
    const stale = home.parts.carts.peek(user)?.encode() ?? new Uint8Array()
    customer.regainVoters()
    await expectOneOrder(customer)
    await cluster.run(home.parts.carts.mutate(user, (document) => document.merge(stale)))
    expect(await cluster.until(() => home.parts.carts.peek(user)?.pendingIntents().length === 0)).toBe(true)
    await expectOneOrder(customer)
  })

  test('the outbox retries a failed update of the cart, while the shopper already has the order’s result', async () => {
    const customer = await newCustomer()
    await customer.add()
    const { carts } = customer.home.parts
    const settle = carts.applyOrderOutcome.bind(carts)
    let failures = 3
    carts.applyOrderOutcome = async (...decision) => {
      failures -= 1
      if (failures >= 0) throw new SoukError('disk-full', 'no space left')
      await settle(...decision)
    }
    customer.dropResponses()
    const order = customer.order('key-1')
    expect(await customer.cluster.until(() => customer.outbox().length === 1)).toBe(true)
    customer.cluster.heal()
    expect((await customer.cluster.run(order)).order.status).toBe('placed')
    expect(customer.outbox()).toHaveLength(1)
    await expectOneOrder(customer)
  })
})

test('a pending order keeps its language across a crash, although a retry names another', async () => {
  const customer = await newCustomer()
  await customer.add()
  customer.loseVoters()
  expect((await customer.place('key-1', { locale: 'fr' })).order).toMatchObject({
    status: 'pending',
    locale: 'fr',
  })
  expect(customer.home.parts.carts.peek(customer.user)?.pendingIntents()).toMatchObject([
    { terms: { locale: 'fr' } },
  ])
  customer.home.kill()
  customer.regainVoters()
  customer.home.start()
  await expectOneOrder(customer)
  expect((await customer.place('key-1', { locale: 'de' })).order).toMatchObject({
    status: 'placed',
    locale: 'fr',
  })
})
