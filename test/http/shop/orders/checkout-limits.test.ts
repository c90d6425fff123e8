/**
 * The rate limits on guessed discount codes and on orders for sold-out items. No budget here refills during a
 * test.
 */

import { expect, test } from 'vitest'
import type { Budgets } from '#http/core/server/rate-limits/budgets.ts'
import { putCode, setStock } from '#test/fixtures/checkout.ts'
import { fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'

const only = (burst: number) => ({ perSecond: 1e-6, burst })

async function openWith(budgets: Partial<Budgets>): Promise<TestNode> {
  const { app } = await stockedShop({ http: { budgets } })
  await putCode(app.node, 'TEN')
  return app
}

async function newShopper(app: TestNode) {
  const { token } = await guest(app)
  const { json: cart } = await fetchFrom(app, '/api/cart/items', {
    token,
    json: { sku: 'LAMP', quantity: 1 },
  })
  const post = async (fields: object): Promise<number> => {
    const body = new URLSearchParams({
      ...ada,
      key: 'form',
      hash: String(cart['hash']),
      ...fields,
    }).toString()
    return (await fetchFrom(app, '/checkout', { token, body, type: 'application/x-www-form-urlencoded' }))
      .status
  }
  return {
    quote: async (discountCode?: string) =>
      (await fetchFrom(app, '/api/cart/quote', { token, json: { discountCode } })).status,
    order: async (discountCode?: string, key = `key-${discountCode}`) =>
      (
        await fetchFrom(app, '/api/orders', {
          token,
          json: { hash: '*', discountCode },
          headers: { 'idempotency-key': key },
        })
      ).status,
    apply: (code: string) => post({ step: 'apply', code }),
    update: (discountCode: string) => post({ step: 'update', discountCode }),
    submit: (discountCode: string) => post({ discountCode }),
  }
}

test.for(['quote', 'order', 'apply', 'update', 'submit'] as const)(
  'after too many wrong discount codes sent by way of %s, every endpoint returns 429 for valid and wrong codes alike',
  async (path) => {
    const app = await openWith({ discountCodes: { address: only(2) } })
    const guesser = await newShopper(app)
    for (let count = 0; count < 3; count += 1) expect(await guesser.quote('TEN')).toBe(200)
    for (const code of ['A', 'B']) expect(await guesser[path](code)).not.toBe(429)
    const next = await newShopper(app)
    for (const attempt of Object.values(next)) {
      expect(await attempt('TEN')).toBe(429)
      expect(await attempt('C')).toBe(429)
    }
    expect(await next.quote()).toBe(200)
    expect(await next.order()).toBe(201)
  },
)

test('concurrent quotes cannot exceed the limit on guessing discount codes, and the retry of an order is exempt from it', async () => {
  const shopper = await newShopper(await openWith({ discountCodes: { shopper: only(2) } }))
  expect(await shopper.order('TEN')).toBe(201)
  const statuses = await Promise.all(['A', 'B', 'C', 'D', 'E'].map(shopper.quote))
  expect(statuses.filter((status) => status === 200)).toHaveLength(2)
  expect(await shopper.order('TEN')).toBe(201)
})

test('concurrent orders cannot exceed the limit on guessing discount codes, and a valid code does not count toward it', async () => {
  const app = await openWith({ discountCodes: { address: only(2) } })
  for (let count = 0; count < 3; count += 1) expect(await (await newShopper(app)).order('TEN')).toBe(201)
  const guessers = await Promise.all(Array.from({ length: 6 }, () => newShopper(app)))
  const statuses = await Promise.all(guessers.map(({ order }, at) => order(`WRONG${at}`)))
  expect(statuses.toSorted((one, other) => one - other)).toEqual([409, 409, 429, 429, 429, 429])
})

test('sold-out refusals do not count toward an IP address’s limit on orders, but have their own limit per shopper', async () => {
  const app = await openWith({ orders: { address: only(2) }, refusedOrders: { shopper: only(2) } })
  await setStock(app.node, 'LAMP', 1)
  const statuses: number[] = []
  for (let count = 0; count < 5; count += 1) statuses.push(await (await newShopper(app)).order())
  expect(statuses).toEqual([201, 409, 409, 409, 409])
  const { order } = await newShopper(app)
  expect(await order()).toBe(409)
  expect(await order()).toBe(409)
  expect(await order()).toBe(429)
})
