/** Orders through crashes between any two steps, lost answers, and other nodes' carts (P3, P4). */
import { describe, expect, test } from 'vitest'
import { Fault } from '../../../node/kit/faults.ts'
import { outcomeUnknown } from '../../../node/kit/waits.ts'
import type { Host } from '../../sim/machines/host.ts'
import { stockedCluster } from '../../worlds/simulated-cluster.ts'
import { Customer, newCustomer } from './customer.ts'

/** Whose home froze a cart of one lamp and could not reach a primary. */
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
  expect(customer.home.parts.carts.peek(customer.user)?.undecidedIntents()).toEqual([])
}

describe('a crash', () => {
  test.each([false, true])('at the write that freezes the cart, after it: %s', async (after) => {
    const customer = await newCustomer()
    await customer.add()
    const { home, user, cluster } = customer
    customer.loseVoters()
    // Nothing else is to be written meanwhile.
    await cluster.runFor(5_000)
    home.running.disk.strikeAtWrite(1, { kind: 'kill', after })
    void customer.order('key-1').catch(() => undefined)
    expect(await cluster.until(() => !home.isUp)).toBe(true)
    home.start()
    // The outbox and the cart agree, whichever moment it was.
    expect(customer.outbox()).toHaveLength(after ? 1 : 0)
    expect(home.parts.carts.peek(user)?.undecidedIntents()).toHaveLength(after ? 1 : 0)
    customer.regainVoters()
    await customer.place('key-1')
    await expectOneOrder(customer)
  })

  test('with the cart frozen, but nothing sent', async () => {
    const customer = await pending()
    customer.home.kill()
    customer.regainVoters()
    customer.home.start()
    await expectOneOrder(customer)
  })

  test('before the decision was heard: the same order, once', async () => {
    const customer = await newCustomer()
    await customer.add()
    customer.loseAnswers()
    expect((await customer.place('key-1')).order.status).toBe('pending')
    expect(customer.decided()).toHaveLength(1)
    customer.home.kill()
    customer.cluster.heal()
    await customer.cluster.bringBack(customer.home)
    const { order } = await customer.place('key-1')
    expect(order).toMatchObject({ status: 'placed', number: 'S-000001' })
    await expectOneOrder(customer)
  })

  test('with the order placed, but the cart not written: a sold notice empties it', async () => {
    const customer = await newCustomer()
    await customer.add()
    const { home, cluster } = customer
    await cluster.runFor(5_000)
    home.running.disk.strikeAtWrite(1, { kind: 'kill', after: false })
    void customer.order('key-1').catch(() => undefined)
    expect(await cluster.until(() => !home.isUp)).toBe(true)
    home.start()
    expect([customer.decided().length, customer.items()]).toEqual([1, { LAMP: 1 }])
    expect(await customer.cluster.until(() => customer.items()['LAMP'] === undefined)).toBe(true)
    await expectOneOrder(customer)
  })

  test('right after the answer: the cart stays empty, though no voter can tell of the order', async () => {
    const customer = await newCustomer()
    await customer.add()
    const { home, cluster, user } = customer
    expect((await customer.place('key-1')).order.status).toBe('placed')
    home.kill({ dark: true })
    customer.loseVoters()
    home.start()
    expect((await cluster.run(home.api.carts.view(user))).items).toEqual([])
  })

  test('with the decision on a frozen cart heard, but the cart not settled', async () => {
    const customer = await pending()
    const { home } = customer
    home.parts.carts.settle = () => new Promise(() => undefined)
    customer.regainVoters()
    expect(await customer.cluster.until(() => customer.decided().length === 1)).toBe(true)
    expect(customer.outbox()).toHaveLength(1)
    home.kill()
    home.start()
    await expectOneOrder(customer)
  })

  test('of a home whose cart another home has: that one finishes it from the cart alone', async () => {
    const customer = await pending(2)
    const serving = await customer.cluster.homeOf(customer.user, customer.home)
    const other = customer.homes.find((home) => home !== serving) as Host
    const undecided = (): number | undefined =>
      other.parts.carts.peek(customer.user)?.undecidedIntents().length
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

describe('forwarding', () => {
  test('goes on through many failures, and soon when there is a primary again', async () => {
    const customer = await pending()
    const { cluster } = customer
    const { log } = customer.home.parts
    const run = log.run.bind(log)
    let attempts = 0
    log.run = async (...command) => {
      attempts += 1
      return await run(...command)
    }
    await cluster.runFor(60_000)
    // Capped back-off: neither given up nor hammering.
    expect(attempts).toBeGreaterThan(5)
    expect(attempts).toBeLessThan(60)
    customer.regainVoters()
    await cluster.waitFor('there is a primary', () => cluster.primary !== null)
    const beganAtMs = cluster.nowMs
    expect(await cluster.until(() => customer.outbox().length === 0)).toBe(true)
    expect(cluster.nowMs - beganAtMs).toBeLessThan(1_000)
    await expectOneOrder(customer)
  })

  test('a decision that this node applies itself ends it', async () => {
    const cluster = await stockedCluster(3)
    const home = cluster.hosts.find((host) => host !== cluster.primary) as Host
    let customer = new Customer(cluster, 3)
    while ((await cluster.homeOf(customer.user, home)) !== home) customer = new Customer(cluster, 3)
    await customer.add('LAMP', 1, home)
    const { peers } = home.parts
    const ask = peers.ask.bind(peers)
    // Answers of the primary are lost; the log itself goes on.
    peers.ask = async (to, request, options) => {
      const answer = await ask(to, request, options)
      if (request.kind === 'propose') throw outcomeUnknown()
      return answer
    }
    const { order } = await customer.place('key-1', {}, home)
    expect(order.status).toBe('placed')
    expect(customer.items(home)).toEqual({})
  })

  test('an intent that a merge brings back is asked about again', async () => {
    const customer = await pending()
    const { home, user, cluster } = customer
    const stale = home.parts.carts.peek(user)?.encode() ?? new Uint8Array()
    customer.regainVoters()
    await expectOneOrder(customer)
    await cluster.run(home.parts.carts.mutate(user, (document) => document.merge(stale)))
    expect(await cluster.until(() => home.parts.carts.peek(user)?.undecidedIntents().length === 0)).toBe(true)
    await expectOneOrder(customer)
  })

  test('settling that fails is tried again; the shopper has the decision meanwhile', async () => {
    const customer = await newCustomer()
    await customer.add()
    const { carts } = customer.home.parts
    const settle = carts.settle.bind(carts)
    let failures = 3
    carts.settle = async (...decision) => {
      failures -= 1
      if (failures >= 0) throw new Fault('disk-full', 'no space left')
      await settle(...decision)
    }
    customer.loseAnswers()
    const order = customer.order('key-1')
    expect(await customer.cluster.until(() => customer.outbox().length === 1)).toBe(true)
    customer.cluster.heal()
    expect((await customer.cluster.run(order)).order.status).toBe('placed')
    expect(customer.outbox()).toHaveLength(1)
    await expectOneOrder(customer)
  })
})
