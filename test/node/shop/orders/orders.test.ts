/** Placing orders: exactly one order per key, despite retries, lost messages and crashes. */

import { describe, expect, test } from 'vitest'
import { encodeCartToken } from '#node/shop/carts/pricing.ts'
import { SoukError } from '#util/errors.ts'
import type { Sku, VariantId } from '#util/ids.ts'
import { newCustomer } from './customer.ts'

describe('placing', () => {
  test('the cart that the shopper confirmed becomes an order, and is empty afterward', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP', 2)
    await customer.add('SHADE')
    const contact = { name: 'Ada', email: 'ada@example.test' }
    const hash = await customer.hash()
    const { order } = await customer.place('key-1', { hash, contact, note: 'ring twice' })
    expect(order).toMatchObject({ status: 'placed', number: 'S-000001', total: 2_250, currency: 'USD' })
    expect(order).toMatchObject({ contact, note: 'ring twice' })
    expect(order.lines).toEqual([
      { variant: 'LAMP', sku: 'LAMP', title: 'Lamp', quantity: 2, unitPrice: 1_000 },
      { variant: 'SHADE', sku: 'SHADE', title: 'Shade – Red', quantity: 1, unitPrice: 250 },
    ])
    expect(customer.items()).toEqual({})
    expect(customer.home.parts.carts.peek(customer.user)?.pendingIntents()).toEqual([])
    await customer.cluster.until(() => customer.outbox().length === 0)
    expect(customer.outbox()).toEqual([])
  })

  test('placing an order emits one event, which includes the contact', async () => {
    const customer = await newCustomer()
    const received = customer.listen()
    await customer.add('LAMP')
    const { order } = await customer.place('key-1', { note: 'n' })
    await customer.cluster.runFor(10_000)
    expect(received).toEqual([order])
  })

  test('an order succeeds even if the home server’s disk is full, and its items stay out of the cart after a restart', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    customer.home.running.disk.fill(['local'])
    expect((await customer.place('key-1')).order.status).toBe('placed')
    expect(customer.items()).toEqual({})
    expect(customer.outbox()).toEqual([])
    customer.home.running.disk.fill([])
    await customer.add('SHADE')
    customer.home.kill()
    await customer.cluster.bringBack(customer.home)
    await customer.cluster.run(customer.home.api.carts.view(customer.user))
    expect(customer.items()).toEqual({ SHADE: 1 })
  })

  test('the cart is locked while the order is proposed', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    const order = customer.order('key-1')
    const seen = customer.home.api.carts.view(customer.user)
    const added = customer.home.api.carts.change(customer.user, {
      kind: 'add',
      sku: 'SHADE' as Sku,
      quantity: 1,
    })
    const [placed, view] = await customer.cluster.run(Promise.all([order, seen, added]))
    expect(placed.order).toMatchObject({ status: 'placed', total: 1_000 })
    expect(view.items).toEqual([])
    expect(view.ordering).toEqual([])
    expect(customer.items()).toEqual({ SHADE: 1 })
  })

  test('the cart’s lock is released soon if the order does not commit', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    customer.loseVoters()
    const order = customer.order('key-1')
    const beganAtMs = customer.cluster.nowMs
    const view = await customer.cluster.run(customer.home.api.carts.view(customer.user))
    expect(customer.cluster.nowMs - beganAtMs).toBeLessThan(600)
    expect([view.items, view.ordering]).toMatchObject([[], [{ items: [{ sku: 'LAMP' }] }]])
    expect((await customer.cluster.run(order)).order.status).toBe('pending')
  })

  test('items added after checkout stay in the cart', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    customer.loseVoters()
    expect((await customer.place('key-1')).order.status).toBe('pending')
    await customer.add('SHADE', 3)
    customer.regainVoters()
    await customer.cluster.waitFor('the outbox is empty', () => customer.outbox().length === 0)
    expect(customer.items()).toEqual({ SHADE: 3 })
    expect(customer.decided()).toMatchObject([{ status: 'placed', total: 1_000 }])
  })
})

describe('refusals are committed to the log', () => {
  test('an order for an empty cart is refused', async () => {
    const customer = await newCustomer()
    const { order } = await customer.place('key-1')
    expect(order).toMatchObject({ status: 'refused', reason: 'empty-cart' })
    await customer.add('LAMP')
    expect((await customer.place('key-1')).order).toMatchObject({ reason: 'empty-cart' })
    expect(customer.decided()).toHaveLength(1)
  })

  test('an order for a cart that has changed is refused, and the response includes the untouched cart', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    const hash = await customer.hash()
    await customer.add('SHADE')
    const { order, cart } = await customer.place('key-1', { hash })
    expect(order).toMatchObject({ status: 'refused', reason: 'cart-changed' })
    expect(cart?.hash).toBe(await customer.hash())
    expect(customer.items()).toEqual({ LAMP: 1, SHADE: 1 })
  })

  test('an order whose price has changed is refused, and its items are back in the cart', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    const hash = await customer.hash()
    await customer.setPrice('LAMP', 1_100)
    const { order } = await customer.place('key-1', { hash })
    expect(order).toMatchObject({
      status: 'refused',
      reason: 'price-changed',
      changes: [{ sku: 'LAMP', old: 1_000, new: 1_100 }],
    })
    expect(customer.items()).toEqual({ LAMP: 1 })
    await customer.cluster.waitFor('the outbox is empty', () => customer.outbox().length === 0)
  })

  test('an order is refused with the old and new prices even if the home server has only the new price, because the cart token has the old one', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    const hash = encodeCartToken([{ variant: 'LAMP', quantity: 1, unitPrice: 900 }], 'USD')
    const { order } = await customer.place('key-1', { hash })
    expect(order).toMatchObject({
      status: 'refused',
      reason: 'price-changed',
      changes: [{ sku: 'LAMP', old: 900, new: 1_000 }],
    })
    await customer.add('LAMP')
    expect((await customer.place('key-2', { hash })).order.reason).toBe('cart-changed')
    expect((await customer.place('key-3', { hash: await customer.hash() })).order.status).toBe('placed')
  })

  test('if the home server’s copy of the cart may be incomplete and differs from what the shopper saw, the order is neither placed nor refused', async () => {
    const customer = await newCustomer(3)
    for (const home of customer.homes) home.kill()
    customer.home.start()
    await expect(customer.place('key-1')).rejects.toMatchObject({ code: 'no-home', retryAfterSeconds: 1 })
    await customer.add('LAMP')
    await expect(customer.place('key-1', { hash: 'other' })).rejects.toMatchObject({ code: 'no-home' })
    expect(customer.decided()).toEqual([])
    expect((await customer.place('key-1', { hash: await customer.hash() })).order.status).toBe('placed')
  })

  test('without a primary, an order whose cart differs from what the shopper saw is neither placed nor refused', async () => {
    const customer = await newCustomer()
    customer.loseVoters()
    await expect(customer.place('key-1')).rejects.toMatchObject({ code: 'no-primary' })
    expect(customer.outbox()).toEqual([])
    customer.regainVoters()
    await customer.add('LAMP')
    expect((await customer.place('key-1')).order.status).toBe('placed')
  })
})

describe('one idempotency key makes one order', () => {
  test('a retry gets the first result, even if the cart has changed', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    const hash = await customer.hash()
    const first = await customer.place('key-1', { hash })
    expect(await customer.place('key-1', { hash })).toEqual(first)
    await customer.add('LAMP')
    const third = await customer.place('key-1', { hash })
    expect(third.order.number).toBe(first.order.number)
    await customer.cluster.waitFor('the outbox is empty', () => customer.outbox().length === 0)
    expect(customer.items()).toEqual({ LAMP: 1 })
    expect(customer.decided()).toHaveLength(1)
  })

  test('retrying a placed order without a primary does not hide the items that were added to the cart since', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    await customer.place('key-1', { hash: '*' })
    await customer.add('LAMP')
    customer.loseVoters()
    await expect(customer.place('key-1', { hash: '*' })).rejects.toMatchObject({ code: 'no-primary' })
    expect(customer.items()).toEqual({ LAMP: 1 })
  })

  test('a retry waits for a primary as long as the first attempt would', async () => {
    const customer = await newCustomer(1, 10_000)
    await customer.add('LAMP')
    const first = await customer.place('key-1')
    customer.loseVoters()
    const retry = customer.order('key-1')
    await customer.cluster.runFor(5_000)
    customer.regainVoters()
    expect(await customer.cluster.run(retry)).toEqual(first)
  })

  test('concurrent requests with one key all get the same order', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    const results = await customer.cluster.run(
      Promise.all(Array.from({ length: 10 }, () => customer.order('key-1'))),
    )
    expect(new Set(results.map(({ order }) => `${order.status} ${order.number}`))).toEqual(
      new Set(['placed S-000001']),
    )
    expect(customer.decided()).toHaveLength(1)
  })

  test('of two concurrent orders with different keys, one gets the cart’s items, and the other finds the cart empty', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    const both = Promise.all([customer.order('one'), customer.order('two')])
    const results = await customer.cluster.run(both)
    expect(results.map(({ order }) => order.reason ?? order.status)).toEqual(['placed', 'empty-cart'])
  })

  test.each(['while it is decided', 'afterwards', 'while it is pending'])(
    'reusing an order’s idempotency key for another request is refused (%s)',
    async (when) => {
      const customer = await newCustomer()
      await customer.add('LAMP', 2)
      if (when === 'while it is pending') customer.loseVoters()
      const first = customer.order('key-1')
      if (when !== 'while it is decided') await customer.cluster.run(first)
      await expect(customer.place('key-1', { note: 'another' })).rejects.toMatchObject({
        code: 'key-reused',
      })
      if (when === 'while it is pending') customer.regainVoters()
      await customer.cluster.run(first)
      await customer.cluster.waitFor('the outbox is empty', () => customer.outbox().length === 0)
      expect(customer.decided()).toMatchObject([{ status: 'placed' }])
    },
  )

  test('if two home servers check out different carts under one key, one order is placed, and only its items leave the cart', async () => {
    const customer = await newCustomer(2)
    await customer.add('LAMP')
    const [one, two] = await customer.separateHomes()
    await customer.add('SHADE', 1, two)
    const both = Promise.all([customer.order('key-1', {}, one), customer.order('key-1', {}, two)])
    const results = await customer.cluster.run(both)
    expect(new Set(results.map(({ order }) => order.number))).toEqual(new Set(['S-000001']))
    // Either order may commit first.
    const sold = results[0].order.total === 1_000 ? { SHADE: 1 } : {}
    expect(customer.items(one)).toEqual({})
    expect(customer.items(two)).toEqual(sold)
    expect(customer.decided()).toHaveLength(1)
  })

  test('if two home servers get different requests with one key, the first to commit wins, and the other gets key-reused', async () => {
    const customer = await newCustomer(2)
    const [one, two] = await customer.separateHomes()
    for (const home of [one, two]) await customer.add('LAMP', 1, home)
    const both = [customer.order('key-1', { note: 'a' }, one), customer.order('key-1', { note: 'b' }, two)]
    const ends = await customer.cluster.run(Promise.allSettled(both))
    const loser = ends.findIndex(({ status }) => status === 'rejected')
    expect(ends[1 - loser]).toMatchObject({ value: { order: { status: 'placed' } } })
    expect(ends[loser]).toMatchObject({ reason: { code: 'key-reused' } })
    expect(customer.items(customer.homes[loser])).toEqual({ LAMP: 1 })
  })
})

describe('errors mean that nothing was ordered', () => {
  test('without a primary, an order that can’t be stored as pending leaves no trace', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    customer.loseVoters()
    await customer.cluster.waitFor('that is known', () => customer.home.parts.log.primary() === null)
    customer.home.running.disk.fill(['local'])
    const both = [customer.order('key-1'), customer.order('key-1')]
    const ended = await customer.cluster.run(Promise.allSettled(both))
    expect(ended).toMatchObject([{ reason: { code: 'disk-full' } }, { reason: { code: 'disk-full' } }])
    expect(customer.outbox()).toEqual([])
    customer.home.running.disk.fill([])
    expect(customer.items()).toEqual({ LAMP: 1 })
    customer.regainVoters()
    expect((await customer.place('key-1')).order.status).toBe('placed')
  })

  test('an order that was proposed may still commit even if storing it as pending fails', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    customer.dropResponses()
    customer.home.running.disk.fill(['local'])
    await expect(customer.place('key-1')).rejects.toMatchObject({ code: 'outcome-unknown' })
    expect(customer.decided()).toMatchObject([{ status: 'placed' }])
    customer.home.running.disk.fill([])
    customer.cluster.heal()
    expect((await customer.place('key-1')).order.number).toBe('S-000001')
    expect(customer.decided()).toHaveLength(1)
  })

  test('an overloaded log rejects the order, and no cart entries stay reserved', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    const { log } = customer.home.parts
    const run = log.propose.bind(log)
    log.propose = () => Promise.reject(new SoukError('overloaded', 'too much to do'))
    await expect(customer.place('key-1')).rejects.toMatchObject({ code: 'overloaded' })
    expect(customer.outbox()).toEqual([])
    expect(customer.items()).toEqual({ LAMP: 1 })
    log.propose = run
    expect((await customer.place('key-1')).order.status).toBe('placed')
  })

  test('a cart with too many lines is rejected', async () => {
    const customer = await newCustomer()
    const fill = customer.home.parts.carts.mutate(customer.user, (document, writer) => {
      for (let number = 0; number <= 500; number += 1)
        document.edit({ kind: 'add', variant: `SKU-${number}` as VariantId, quantity: 1 }, writer)
    })
    await customer.add()
    await customer.cluster.run(fill)
    await expect(customer.place('key-1')).rejects.toMatchObject({ code: 'too-large' })
    expect(customer.decided()).toEqual([])
    expect(customer.outbox()).toEqual([])
  })
})
