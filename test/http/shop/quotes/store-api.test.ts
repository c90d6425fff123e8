/**
 * The store API between cart and order: estimates, quotes, and the refusals for stock, totals, codes and
 * shipping.
 */

import { describe, expect, test } from 'vitest'
import { configure, putCode, setStock, taxRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { ada } from '#test/fixtures/shopper.ts'

const usd = (amount: number) => ({ amount, currency: 'USD', digits: 2 })

/** Returns a guest with shirts for 49.00 each in the cart. */
async function withCart(quantity = 1) {
  const { app } = await stockedShop()
  const { token, user } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity } })
  let keys = 0
  return {
    app,
    user,
    cart: async () => (await fetchFrom(app, '/api/cart', { token })).json,
    quote: async (json: object) => (await fetchFrom(app, '/api/cart/quote', { token, json })).json,
    order: async (json: object, key = `key-${(keys += 1)}`) =>
      (await fetchFrom(app, '/api/orders', { token, json, headers: { 'idempotency-key': key } })).json,
  }
}

describe('the cart', () => {
  test('of a shop without shipping or tax rates has the sum of its lines as its total, and the plain hash of its items', async () => {
    const { app, user, cart } = await withCart()
    const { hash } = await app.node.carts.view(user as never)
    expect(await cart()).toMatchObject({
      hash,
      subtotal: usd(4_900),
      total: usd(4_900),
      shipping: null,
      items: [{ available: true }],
    })
  })

  test('includes estimated shipping and tax, and an order with its hash is placed only at that total', async () => {
    const { app, user, cart, order } = await withCart()
    await configure(app.node)
    const { hash } = await cart()
    const estimate = {
      hash,
      total: usd(5_890),
      tax: usd(490),
      shipping: { name: 'Standard' },
      missingForFreeShipping: usd(5_100),
    }
    expect(await cart()).toMatchObject(estimate)
    expect((await fetchFrom(app, `/api/admin/carts/${user}`, { headers: asAdmin })).json).toMatchObject(
      estimate,
    )
    expect(await order({ hash: 'other' })).toMatchObject({ type: '/problems/cart-changed', cart: estimate })
    expect(await order({ hash, contact: { country: 'DE' } })).toMatchObject({
      type: '/problems/total-changed',
      old: usd(5_890),
      new: usd(6_900),
    })
    expect(await order({ hash })).toMatchObject({ status: 'placed', total: usd(5_890) })
    expect(await cart()).toMatchObject({ total: usd(0), shipping: null, missingForFreeShipping: null })
  })
})

describe('a quote', () => {
  test('returns the shipping options, and the hash with which the order can be placed', async () => {
    const { app, quote, order } = await withCart()
    await configure(app.node)
    await putCode(app.node, 'TEN')
    const choices = {
      contact: { ...ada, region: 'New York' },
      shippingMethod: 'Express',
      discountCode: ' ten ',
    }
    const quoted = await quote(choices)
    const totals = { discount: usd(490), discountCode: 'TEN', tax: usd(441), total: usd(6_351) }
    expect(quoted).toMatchObject({ ...totals, shippingRefusal: null, discountRefusal: null })
    expect(quoted['shippingOptions']).toEqual([
      { name: 'Standard', price: usd(500), deliveryDays: { min: 3, max: 5 } },
      { name: 'Express', price: usd(1_500), deliveryDays: { min: 1, max: 1 } },
    ])
    expect(await order({ ...choices, hash: quoted['hash'] })).toMatchObject({ ...totals, status: 'placed' })
  })

  test('gives the same reason as an order for a discount code that does not apply', async () => {
    const { app, quote, order } = await withCart()
    const startsAt = '2999-01-01T00:00:00.000Z'
    await putCode(app.node, 'BIG', { subtotalMin: 5_000 })
    await putCode(app.node, 'SOON', { startsAt })
    await putCode(app.node, 'OFF', { isEnabled: false })
    const refusals = {
      NONE: { reason: 'unknown' },
      BIG: { reason: 'below-minimum', subtotalMin: usd(5_000) },
      SOON: { reason: 'not-started', startsAt },
      OFF: { reason: 'expired' },
    }
    for (const [discountCode, discountRefusal] of Object.entries(refusals)) {
      expect(await quote({ discountCode })).toMatchObject({ discountRefusal, total: usd(4_900) })
      expect(await order({ hash: '*', discountCode })).toMatchObject({
        type: '/problems/discount-invalid',
        ...discountRefusal,
      })
    }
  })

  test('gives the same reason as an order for a cart that cannot be shipped', async () => {
    const { app, quote, order } = await withCart(5)
    await configure(app.node)
    for (const [choices, reason, options] of [
      [{ contact: { country: 'JP' } }, 'country-not-served', 0],
      [{ contact: { country: 'DE' } }, 'no-rate', 0],
      [{ shippingMethod: 'Drone' }, 'method-unavailable', 2],
    ] as const) {
      expect(await quote(choices)).toMatchObject({ shippingRefusal: { reason } })
      const problem = await order({ hash: '*', ...choices })
      expect(problem['type']).toBe('/problems/not-shippable')
      expect(problem['reason']).toEqual(reason)
      expect(problem['shippingOptions']?.length).toEqual(options)
    }
  })
})

test('in a shop with shipping or tax rates, an address needs a country, unless the request retries an earlier order', async () => {
  const { app, quote, order } = await withCart()
  const contact = { address: '1 Rue de Rivoli, Paris' }
  const { id } = await order({ hash: '*', contact }, 'before')
  await configure(app.node)
  const problem = { status: 400, errors: [{ path: 'contact.country' }] }
  expect([await quote({ contact }), await order({ hash: '*', contact })]).toMatchObject([problem, problem])
  expect(await order({ hash: '*', contact }, 'before')).toMatchObject({ id, status: 'placed' })
})

test('an order must have the region and postal code that its tax depends on, while a quote may omit them', async () => {
  const { app, quote, order } = await withCart()
  const city = taxRate('US', '20', { region: 'NY', postalPrefix: '100' })
  await configure(app.node, { taxRates: [taxRate('US', '10', { region: 'NY' }), city] })
  for (const [place, missing] of [
    [{ name: 'Ada, 1 Lane, New York' }, ['region', 'postalCode']],
    [{ address: '1 Lane, New York, NY 10001' }, ['region', 'postalCode']],
    [{ postalCode: '10001' }, ['region']],
    [{ region: 'new york' }, ['postalCode']],
  ] as const) {
    const contact = { country: 'US', ...place }
    expect(await quote({ contact })).toMatchObject({ shipping: { name: 'Standard' } })
    const errors = missing.map((name) => ({ path: `contact.${name}` }))
    expect(await order({ hash: '*', contact })).toMatchObject({ status: 400, errors })
  }
  const contact = { country: 'US', region: 'OR' }
  expect(await order({ hash: '*', contact })).toMatchObject({ status: 'placed', tax: usd(0) })
})

test('`out-of-stock` has the same fields whether too few units or none are left, and the cart is unchanged', async () => {
  const { app, cart, order } = await withCart(3)
  const variant = (await cart())['items']?.[0]?.['variant']
  for (const available of [2, 0]) {
    await setStock(app.node, 'SHIRT-S', available)
    const { status, shortages } = await order({ hash: '*' })
    expect(status).toBe(409)
    expect(shortages).toEqual([{ variant, sku: 'SHIRT-S', requested: 3, available }])
    expect(await cart()).toMatchObject({ items: [{ quantity: 3, available: available > 0 }] })
  }
  expect(app.host.stores.shop.orders.page({ limit: 9 }).items).toHaveLength(1)
})

test('anybody can list the countries that are shipped to', async () => {
  const { app } = await stockedShop()
  const list = async () => (await fetchFrom(app, '/api/shipping-countries')).json
  expect((await list())['countries']).toContain('JP')
  await configure(app.node)
  expect(await list()).toEqual({ countries: ['DE', 'US'], shopCountry: 'US' })
})
