/** Amounts in a currency for which ISO 4217 has two digits, and the runtime's `Intl` has none. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, guest, startShop } from '#test/fixtures/shop.ts'

const price = { amount: 499_050, currency: 'PKR', digits: 2 }

async function startRupeeShop() {
  const { app } = await startShop({ nodeConfig: { currency: 'PKR' } })
  const body =
    'Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\nlamp,Lamp,currency,PKR,LAMP,4990.50'
  await fetchFrom(app, '/api/admin/import', { body, type: 'text/csv', headers: asAdmin })
  return app
}

function findAmounts(value: unknown): unknown[] {
  if (typeof value !== 'object' || value === null) return []
  return 'amount' in value ? [value] : Object.values(value).flatMap(findAmounts)
}

test('every amount in the API includes its number of decimals', async () => {
  const app = await startRupeeShop()
  const { token } = await guest(app)
  const cart = await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const order = await fetchFrom(app, '/api/orders', {
    token,
    json: { hash: '*' },
    headers: { 'idempotency-key': 'a' },
  })
  const paths = [
    '/api/products',
    '/api/products/lamp',
    '/api/suggestions?q=lamp',
    '/api/admin/products',
    '/api/admin/orders',
    '/api/admin/export?format=jsonl',
    '/api/admin/events?after=oldest&types=order',
  ]
  const responses = await Promise.all(
    paths.map(async (path) => await fetchFrom(app, path, { headers: asAdmin })),
  )
  for (const { text } of [cart, order, ...responses]) {
    const amounts = findAmounts(JSON.parse(text))
    expect(amounts).toContainEqual(price)
    for (const amount of amounts) expect([price, { ...price, amount: 0 }]).toContainEqual(amount)
  }
  const { json } = await fetchFrom(app, '/api/products/lamp')
  expect(json['variants']?.[0]?.['options']).toEqual({ currency: 'PKR' })
})

test('pages, structured data, filters and the CSV export use the shop’s stored number of decimals', async () => {
  const app = await startRupeeShop()
  const { text } = await fetchFrom(app, '/products/lamp')
  expect(text).toMatch(/PKR\s4,990\.50/)
  expect(text).toContain('"price":"4990.50"')
  expect((await fetchFrom(app, '/?from=4990&to=4991')).text).toContain('/products/lamp')
  expect((await fetchFrom(app, '/api/admin/export', { headers: asAdmin })).text).toContain(',4990.50,')
})

test('a price with a different number of decimals than the shop’s is refused', async () => {
  const app = await startRupeeShop()
  const put = async (digits: number) => {
    const json = { title: 'Lamp', variants: [{ sku: 'LAMP', price: { ...price, digits } }] }
    return await fetchFrom(app, '/api/admin/products/lamp', { method: 'PUT', headers: asAdmin, json })
  }
  expect((await put(0)).json).toMatchObject({ status: 400, errors: [{ path: 'variants.0.price.digits' }] })
  expect((await put(2)).status).toBe(200)
})
