/** Checkout honors what the shopper agreed to: changed prices, exact amounts, and sold entries. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { shownCartLengthMax } from '#node/shop/carts/cart.ts'
import {
  atShownPrices,
  cartHash,
  cartTotal,
  decodeCartToken,
  encodeCartToken,
} from '#node/shop/carts/pricing.ts'
import { createStateMachine, replace, variant } from '#test/fixtures/stores.ts'
import type { Host } from '#test/sim/machines/host.ts'
import { orderTotalMax, priceAmountMax } from '#util/money.ts'
import { newCustomer, type Customer } from './customer.ts'

const price = fc.oneof(
  fc.constantFrom(0, 1, 127, 128, 16_383, 16_384, priceAmountMax),
  fc.integer({ min: 0, max: priceAmountMax }),
)
const cart = fc.uniqueArray(
  fc.record({
    variant: fc.string({ minLength: 1 }),
    quantity: fc.integer({ min: 1, max: 999 }),
    unitPrice: price,
  }),
  { selector: (line) => line.variant, minLength: 1, maxLength: 30 },
)

describe('the cart token', () => {
  test('the cart token contains the prices, and does not depend on the order of the lines', async () => {
    await fc.assert(
      fc.property(cart, fc.integer({ min: 0, max: 29 }), price, (lines, at, other) => {
        const shown = encodeCartToken(lines, 'USD')
        expect(encodeCartToken(lines.toReversed(), 'USD')).toBe(shown)
        const { hash, prices } = decodeCartToken(shown)
        expect(hash).toBe(cartHash(lines, 'USD'))
        const unpriced = lines.map((line) => ({ ...line, unitPrice: 1 }))
        const agreed = atShownPrices(unpriced, prices) ?? []
        expect(cartHash(agreed, 'USD')).toBe(hash)
        const position = at % lines.length
        const moved = lines.map((line, index) => (index === position ? { ...line, unitPrice: other } : line))
        expect(encodeCartToken(moved, 'USD') === shown).toBe(other === lines[position]?.unitPrice)
      }),
    )
  })

  test('the cart token has a bounded size, and omits the prices of a cart that is too large to order', async () => {
    const lines = (count: number) =>
      Array.from({ length: count }, (_, index) => ({
        variant: `s${index}`,
        quantity: 1,
        unitPrice: priceAmountMax,
      }))
    expect(encodeCartToken(lines(500), 'USD').length).toBeLessThanOrEqual(shownCartLengthMax)
    expect(encodeCartToken(lines(501), 'USD')).toHaveLength(64)
    expect(encodeCartToken([], 'USD')).toHaveLength(64)
    const padded = Buffer.concat([Buffer.alloc(200, 0x80), Buffer.from([0])]).toString('base64url')
    expect(decodeCartToken(`hash.${padded}`)).toEqual({ hash: 'hash', prices: null })
    // A random string rarely decodes to prices.
    const priced = fc.uint8Array().map((bytes) => `hash.${Buffer.from(bytes).toString('base64url')}`)
    await fc.assert(
      fc.property(fc.oneof(fc.string(), priced), (text) => {
        for (const one of decodeCartToken(text).prices ?? [])
          expect(Number.isInteger(one) && one >= 0 && one <= priceAmountMax).toBe(true)
      }),
    )
  })
})

/** Kills the home server and returns its successor. */
async function nextHome(customer: Customer): Promise<Host> {
  const { cluster, user, home } = customer
  await cluster.waitFor('all is delivered', () => cluster.areCartsSettled())
  const serving = await cluster.findHome(user, home)
  serving.kill()
  return customer.homes.find((other) => other !== serving) as Host
}

describe('a changed price', () => {
  test('any home server reports a changed price with its old and new value, and ordering again accepts the new price', async () => {
    const customer = await newCustomer(2)
    await customer.add('LAMP', 2)
    await customer.add('SHADE')
    const hash = await customer.hash()
    await customer.setPrice('LAMP', 1_100)
    const next = await nextHome(customer)
    const { order } = await customer.place('key-1', { hash }, next)
    expect(order).toMatchObject({
      reason: 'price-changed',
      changes: [{ sku: 'LAMP', old: 1_000, new: 1_100 }],
    })
    expect(customer.items(next)).toEqual({ LAMP: 2, SHADE: 1 })
    const again = await customer.place('key-2', { hash: await customer.hash(next) }, next)
    expect(again.order).toMatchObject({ status: 'placed', total: 2_450 })
  })

  test('a refusal for a changed price leaves no cart entries reserved, even if the home server crashes right after it', async () => {
    const customer = await newCustomer(2)
    const { cluster, user, home, homes } = customer
    await customer.add('LAMP', 2)
    const hash = await customer.hash()
    await customer.setPrice('LAMP', 1_100)
    const serving = await cluster.findHome(user, home)
    const next = homes.find((other) => other !== serving) as Host
    // As if the outcome had been pulled before the cart had this intent.
    next.parts.carts.applyOrderOutcome = async () => undefined
    expect((await customer.place('key-1', { hash }, serving)).order.reason).toBe('price-changed')
    serving.kill()
    expect(await cluster.run(next.api.carts.view(user))).toMatchObject({
      items: [{ sku: 'LAMP', quantity: 2, previousPrice: 1_000 }],
      ordering: [],
    })
  })

  test('forged prices in the token have no effect', async () => {
    const customer = await newCustomer()
    await customer.add('LAMP')
    const cheap = encodeCartToken([{ variant: 'LAMP', quantity: 1, unitPrice: 1 }], 'USD')
    expect((await customer.place('key-1', { hash: cheap })).order).toMatchObject({
      reason: 'price-changed',
      changes: [{ sku: 'LAMP', old: 1, new: 1_000 }],
    })
    const [digest] = (await customer.hash()).split('.')
    const forged = `${digest}.${cheap.split('.')[1]}`
    // The hash covers the current prices, so those are what the shopper agreed to.
    const { order } = await customer.place('key-2', { hash: forged })
    expect(order).toMatchObject({ status: 'placed', total: 1_000 })
  })
})

describe('entries that were sold', () => {
  test('ordering the same cart again with a new key is refused and names the first order, even at another home server', async () => {
    const customer = await newCustomer(2)
    await customer.add('LAMP')
    const hash = await customer.hash()
    const { order } = await customer.place('key-1', { hash })
    for (const key of ['again', 'at the next home']) {
      const at = key === 'again' ? customer.home : await nextHome(customer)
      const second = await customer.place(key, { hash }, at)
      expect(second.order).toMatchObject({ status: 'refused', reason: 'already-sold', soldTo: order.id })
      expect((await customer.place(key, { hash }, at)).order).toEqual(second.order)
    }
    expect(customer.decided().filter(({ status }) => status === 'placed')).toHaveLength(1)
  })

  test('if two home servers check out the same cart, one order is placed, and the other is refused and names it', async () => {
    const customer = await newCustomer(2)
    await customer.add('LAMP')
    const [one, two] = await customer.separateHomes()
    await customer.add('SHADE', 1, two)
    const first = await customer.place('one', {}, one)
    const second = await customer.place('two', {}, two)
    expect(first.order).toMatchObject({ status: 'placed', total: 1_000 })
    expect(second.order).toMatchObject({ reason: 'already-sold', soldTo: first.order.id })
    // The unsold item can still be ordered; the sold one can't.
    expect(customer.items(two)).toEqual({ SHADE: 1 })
  })
})

describe('money is exact', () => {
  async function filled(amount: number, additions: number): Promise<Customer> {
    const customer = await newCustomer()
    const skus = Array.from({ length: additions }, (_, index) => `BIG-${index}`)
    for (let from = 0; from < additions; from += 100) {
      const variants = skus.slice(from, from + 100).map((one) => variant(one, amount))
      await customer.cluster.changeCatalog(replace(`big-${from}`, { variants }))
    }
    for (const one of skus) await customer.add(one, 999)
    return customer
  }

  test('a total just below the limit is exact', async () => {
    const price = Math.floor(orderTotalMax / (400 * 999))
    const customer = await filled(price, 400)
    const { order } = await customer.place('key-1')
    expect(order).toMatchObject({ status: 'placed', total: 400 * 999 * price })
  })

  test('a price of zero is valid', async () => {
    const customer = await filled(0, 1)
    expect((await customer.place('key-1')).order).toMatchObject({ status: 'placed', total: 0 })
  })

  test('an order whose total exceeds the safe integers fails with too-large, and reserves no cart entries', async () => {
    const customer = await filled(priceAmountMax, 10)
    // Only a merge of many carts could reach this total, so fake impossible prices instead.
    const { variants } = customer.home.parts.stores.shop
    const get = variants.get.bind(variants)
    variants.get = (one) => {
      const info = get(one)
      return info === null ? null : { ...info, price: 2 ** 42 }
    }
    await expect(customer.place('key-1')).rejects.toMatchObject({ code: 'too-large' })
    expect(customer.outbox()).toEqual([])
    expect(customer.home.parts.carts.peek(customer.user)?.pendingIntents()).toEqual([])
    expect(cartTotal([{ quantity: 999, unitPrice: 2 ** 50 }])).toBe(Number.MAX_SAFE_INTEGER)
  })

  test('the catalog and the log both reject a foreign currency', () => {
    const shop = createStateMachine()
    shop.change(replace('lamp'))
    expect(shop.place({ currency: 'EUR' }).order).toMatchObject({
      status: 'refused',
      reason: 'cart-changed',
    })
    const foreign = { ...variant('E-1', 5), price: { amount: 5, currency: 'EUR' } }
    const { result } = shop.change(replace('foreign', { variants: [foreign] }))
    expect(result).toMatchObject({ ok: true, value: { outcomes: [{ outcome: 'rejected' }] } })
  })
})
