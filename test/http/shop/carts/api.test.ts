// @module-tag quick

import { describe, expect, test } from 'vitest'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import {
  asAdmin,
  fetchFrom,
  guest,
  lamp,
  stockedShop,
  type TestNode,
  type TestShop,
  type ShopOptions,
} from '#test/fixtures/shop.ts'
import type { UserId } from '#util/ids.ts'

async function shop(options?: ShopOptions): Promise<TestShop & { n1: TestNode }> {
  const made = await stockedShop(options)
  return { ...made, n1: made.app }
}

const variant = expect.stringMatching(/^var_/)

describe('the cart', () => {
  test('items can be added, set to a quantity, removed and cleared', async () => {
    const { n1 } = await shop()
    const { token } = await guest(n1)
    const added = await fetchFrom(n1, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity: 2 } })
    expect(added.status).toBe(200)
    expect(added.headers.get('souk-cart-acks')).toBe('1/2')
    expect(added.json).toMatchObject({
      items: [
        {
          sku: 'SHIRT-S',
          handle: 'shirt',
          quantity: 2,
          unitPrice: { amount: 4900, currency: 'USD' },
          lineTotal: { amount: 9800 },
          forSale: true,
        },
      ],
      total: { amount: 9800, currency: 'USD' },
      complete: true,
      ordering: [],
      home: { node: 'n1' },
    })
    const set = await fetchFrom(n1, '/api/cart/items/SHIRT-S', {
      method: 'PUT',
      token,
      json: { quantity: 5 },
    })
    expect(set.json['total']).toEqual({ amount: 24_500, currency: 'USD', digits: 2 })
    expect(
      (await fetchFrom(n1, '/api/cart/items/SHIRT-S', { method: 'PUT', token, json: { quantity: 0 } })).json[
        'items'
      ],
    ).toEqual([])
    expect((await fetchFrom(n1, '/api/cart/items/NEVER%2FTHERE', { method: 'DELETE', token })).status).toBe(
      200,
    )
    await fetchFrom(n1, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    expect((await fetchFrom(n1, '/api/cart', { method: 'DELETE', token })).json['items']).toEqual([])
    expect((await fetchFrom(n1, '/api/cart', { token })).json['items']).toEqual([])
  })

  test.each([0, 1000, 1.5, -1, '2', null, Infinity, true])('rejects the quantity %j', async (quantity) => {
    const { n1 } = await shop()
    const { token } = await guest(n1)
    const body = `{"sku":"LAMP","quantity":${quantity === Infinity ? '1e400' : JSON.stringify(quantity)}}`
    const response = await fetchFrom(n1, '/api/cart/items', { token, body, type: 'application/json' })
    expect(response.status).toBe(400)
    expect(response.json['errors']?.[0]?.['path']).toBe('quantity')
  })

  test('adding an unknown SKU or a draft product fails, and an addition counts once per idempotency key', async () => {
    const { n1 } = await shop()
    const { token } = await guest(n1)
    const add = async (sku: string, headers: { [name: string]: string } = {}) =>
      await fetchFrom(n1, '/api/cart/items', { token, json: { sku, quantity: 1 }, headers })
    expect((await add('NOTHING')).status).toBe(404)
    const draft = await add('SECRET')
    expect(draft.status).toBe(409)
    expect(draft.json['type']).toBe('/problems/not-for-sale')
    expect(draft.json['changes']).toEqual([
      { variant, sku: 'SECRET', old: { amount: 1, currency: 'USD', digits: 2 }, new: null },
    ])
    await add('LAMP', { 'idempotency-key': 'k' })
    const again = await add('LAMP', { 'idempotency-key': 'k' })
    expect(again.json['items']).toMatchObject([{ quantity: 1 }])
    expect((await add('SHIRT-S', { 'idempotency-key': 'k' })).json['type']).toBe('/problems/key-reused')
    for (const key of ['x'.repeat(201), 'a b', 'é'])
      expect((await add('LAMP', { 'idempotency-key': key })).status).toBe(400)
  })
})

describe('orders', () => {
  async function shopping(options?: ShopOptions) {
    const made = await shop(options)
    const { token, user } = await guest(made.n1)
    const cart = await fetchFrom(made.n1, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 2 } })
    const order = async (json: unknown, key = 'k1') =>
      await fetchFrom(made.n1, '/api/orders', { token, json, headers: { 'idempotency-key': key } })
    return { ...made, token, user, hash: String(cart.json['hash']), order }
  }

  test('a shopper can place an order once per idempotency key, read it and cancel it, and no other shopper can', async () => {
    const { n1, token, order, hash, user } = await shopping()
    const body = { hash, contact: { name: 'Ada', email: 'ada@example.org' }, note: 'Ring twice' }
    const placed = await order(body)
    expect(placed.status).toBe(201)
    expect(placed.json).toMatchObject({
      number: 'S-000001',
      user,
      status: 'placed',
      contact: body.contact,
      note: body.note,
      lines: [
        {
          sku: 'LAMP',
          quantity: 2,
          unitPrice: { amount: 12_999 },
          lineTotal: { amount: 25_998, currency: 'USD' },
        },
      ],
      total: { amount: 25_998, currency: 'USD' },
    })
    expect((await order(body)).json).toEqual(placed.json)
    expect((await order({ ...body, note: 'other' })).status).toBe(422)
    const id = String(placed.json['id'])
    expect((await fetchFrom(n1, `/api/orders/${id}`, { token })).json).toEqual(placed.json)
    expect((await fetchFrom(n1, '/api/orders', { token })).json).toEqual({ items: [placed.json], next: null })
    const otherGuest = await guest(n1)
    for (const path of [`/api/orders/${id}`, '/api/orders/nonsense', `/api/orders/o${'0'.repeat(32)}`])
      expect((await fetchFrom(n1, path, { token: otherGuest.token })).status).toBe(404)
    expect(
      (await fetchFrom(n1, `/api/orders/${id}/cancel`, { method: 'POST', token: otherGuest.token })).status,
    ).toBe(404)
    expect((await fetchFrom(n1, `/api/orders/${id}`, { headers: asAdmin })).status).toBe(200)
    const cancelled = await fetchFrom(n1, `/api/orders/${id}/cancel`, { method: 'POST', token })
    expect(cancelled.status).toBe(200)
    expect(cancelled.json['status']).toBe('cancelled')
    expect((await fetchFrom(n1, `/api/orders/${id}/cancel`, { method: 'POST', token })).json).toEqual(
      cancelled.json,
    )
    expect((await order(body)).status).toBe(201)
  })

  test('refusals include the details that the shopper needs', async () => {
    const { n1, order, token, hash } = await shopping()
    const changed = await order({ hash: 'x' })
    expect(changed.status).toBe(409)
    expect(changed.json['type']).toBe('/problems/cart-changed')
    expect(changed.json['cart']?.['hash']).toEqual(hash)
    expect((await order({ hash: 'x' })).status).toBe(409)
    const lampNow = {
      title: 'Brass Lamp',
      status: 'archived',
      variants: [{ sku: 'LAMP', price: { amount: 1, currency: 'USD' } }],
    }
    await fetchFrom(n1, '/api/admin/products/lamp', { method: 'PUT', headers: asAdmin, json: lampNow })
    const gone = await order({ hash: '*' }, 'k2')
    expect(gone.json['type']).toBe('/problems/not-for-sale')
    expect(gone.json['changes']).toEqual([
      { variant, sku: 'LAMP', old: { amount: 1, currency: 'USD', digits: 2 }, new: null },
    ])
    await fetchFrom(n1, '/api/cart', { method: 'DELETE', token })
    expect((await order({ hash: '*' }, 'k3')).json['type']).toBe('/problems/empty-cart')
    await fetchFrom(n1, '/api/admin/products/lamp', { method: 'PUT', headers: asAdmin, json: lamp })
    const filled = await fetchFrom(n1, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    const dearer = { ...lampNow, status: 'active' }
    await fetchFrom(n1, '/api/admin/products/lamp', { method: 'PUT', headers: asAdmin, json: dearer })
    expect((await order({ hash: filled.json['hash'] }, 'k4')).json).toMatchObject({
      type: '/problems/price-changed',
      changes: [{ sku: 'LAMP', old: { amount: 12_999 }, new: { amount: 1, currency: 'USD' } }],
    })
    const { json: now } = await fetchFrom(n1, '/api/cart', { token })
    const { json: sold } = await order({ hash: now['hash'] }, 'k5')
    expect((await order({ hash: now['hash'] }, 'k6')).json).toMatchObject({
      type: '/problems/already-sold',
      order: sold['id'],
    })
  })

  test('returns 202 while the order is pending, and the cart lists the reserved items', async () => {
    const { cluster, n1, order, token, user } = await shopping({ nodes: 3, nodeConfig: { orderWaitMs: 100 } })
    for (const host of cluster.hosts.slice(1)) host.kill()
    const pending = await order({ hash: '*' })
    expect(pending.status).toBe(202)
    expect(pending.json['number']).toBeNull()
    expect(pending.json['status']).toBe('pending')
    const cart = await fetchFrom(n1, '/api/cart', { token })
    expect(cart.json['ordering']).toEqual([
      { order: pending.json['id'], items: [{ variant, sku: 'LAMP', title: 'Brass Lamp', quantity: 2 }] },
    ])
    const { items } = await n1.node.orders.list({ user: user as UserId, limit: 1 })
    const cancelled = { ...items[0], status: 'cancelled' } as OrderRecord
    n1.node.orders.place = async () => await Promise.resolve({ order: cancelled })
    expect((await order({ hash: '*' })).json['type']).toBe('/problems/conflict')
  })

  test('requires an idempotency key and a valid body', async () => {
    const { n1, token, order } = await shopping()
    expect((await fetchFrom(n1, '/api/orders', { token, json: { hash: '*' } })).status).toBe(400)
    for (const body of [
      {},
      { hash: 1 },
      { hash: '*', note: 'x'.repeat(2001) },
      { hash: '*', contact: 'Ada' },
    ])
      expect((await order(body)).status).toBe(400)
  })

  test('staff can list and ship orders and read carts through the admin API, but cannot cancel a shipped order', async () => {
    const { n1, token, order, user } = await shopping()
    const { json } = await order({ hash: '*' })
    const id = String(json['id'])
    const list = async (query: string) =>
      (await fetchFrom(n1, `/api/admin/orders?${query}`, { headers: asAdmin })).json['items']
    expect(await list('')).toHaveLength(1)
    expect(await list(`status=placed&user=${user}&local=true`)).toHaveLength(1)
    expect(await list('status=shipped')).toEqual([])
    for (const query of ['user=x', 'status=x', 'local=maybe', 'limit=0'])
      expect((await fetchFrom(n1, `/api/admin/orders?${query}`, { headers: asAdmin })).status).toBe(400)
    const patch = async (status: string) =>
      await fetchFrom(n1, `/api/admin/orders/${id}`, { method: 'PATCH', headers: asAdmin, json: { status } })
    expect((await patch('placed')).status).toBe(409)
    expect((await patch('shipped')).json).toMatchObject({
      status: 'shipped',
      history: [{ status: 'pending' }, { status: 'placed' }, { status: 'shipped', by: 'admin' }],
    })
    expect((await patch('cancelled')).json['type']).toBe('/problems/conflict')
    const { user: newcomer } = await guest(n1)
    expect(
      (await fetchFrom(n1, `/api/admin/carts/${newcomer}?local=true`, { headers: asAdmin })).status,
    ).toBe(404)
    await fetchFrom(n1, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    for (const query of ['', '?local=true'])
      expect(
        (await fetchFrom(n1, `/api/admin/carts/${user}${query}`, { headers: asAdmin })).json['items'],
      ).toHaveLength(1)
    expect((await fetchFrom(n1, '/api/admin/carts/nobody', { headers: asAdmin })).status).toBe(404)
    expect((await fetchFrom(n1, `/api/admin/carts/${user}`, { token })).status).toBe(403)
  })
})
