/** Metadata on products, variants, cart lines and orders. */

import { randomUUID } from 'node:crypto'
import { expect, test, vi } from 'vitest'
import { orderSummary } from '#http/shop/orders/mail/blocks.ts'
import { allowBackorders, setStock } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, guest, lamp, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { Shopper } from '#test/fixtures/shopper.ts'
import type { OrderId } from '#util/ids.ts'
import { AdminClient, readFormFields } from './admin-client.ts'

const productPath = '/api/admin/products/lamp'
const read = (app: TestNode, path: string) => fetchFrom(app, path, { headers: asAdmin })
const patch = (app: TestNode, path: string, json: object) =>
  fetchFrom(app, path, { method: 'PATCH', headers: asAdmin, json })
const fill = (count: number, value = 'v', prefix = 'k') =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [`${index}`.padStart(40, prefix), value]))

async function openCart(app: TestNode) {
  const { token, user } = await guest(app)
  const send = (method: string, path: string, json?: unknown, key: string = randomUUID()) =>
    fetchFrom(app, path, { method, token, json, headers: { 'idempotency-key': key } })
  return {
    user,
    send,
    add: (metadata?: unknown, quantity = 1, key?: string) =>
      send('POST', '/api/cart/items', { sku: 'LAMP', quantity, metadata }, key),
    order: (json: object = {}, key?: string) => send('POST', '/api/orders', { hash: '*', ...json }, key),
  }
}

test('a patch merges the metadata of a product and its variants, and only staff see it', async () => {
  const { app } = await stockedShop()
  const tricky = {
    erp: 'SECRET-1',
    options: '{"}',
    requiresShipping: 'false',
    x: '"requiresShipping":false\\',
  }
  await patch(app, productPath, {
    metadata: { ...tricky, a: '1', b: '2' },
    variants: [{ sku: 'LAMP', metadata: tricky }],
  })
  const { json } = await patch(app, productPath, { metadata: { a: '', b: null, toString: 'c' } })
  expect(json['metadata']).toEqual({ ...tricky, toString: 'c' })
  expect(json['variants']![0]!['metadata']).toEqual(tricky)
  expect(app.host.stores.shop.products.hasItemWithoutShipping()).toBe(false)
  expect((await read(app, `${productPath}/history`)).json['items']![0]!['fields']).toContainEqual({
    field: 'metadata[a]',
    before: '1',
    after: null,
  })
  for (const path of ['/api/admin/products', '/api/admin/events', '/api/admin/export?format=jsonl'])
    expect((await read(app, path)).text).toContain('SECRET-1')
  for (const path of ['/api/products', '/api/products/lamp', '/products/lamp', '/', '/api/products?q=lamp']) {
    const { text } = await fetchFrom(app, path)
    expect(text).toContain('Brass Lamp')
    expect(text).not.toContain('SECRET-1')
  }
  expect((await fetchFrom(app, '/api/products?q=SECRET-1')).json['total']).toBe(0)
  expect((await patch(app, productPath, { metadata: null })).json['metadata']).toBeUndefined()
  const replaced = await fetchFrom(app, productPath, { method: 'PUT', headers: asAdmin, json: lamp })
  expect(replaced.text).not.toContain('metadata')
})

test('metadata that exceeds a limit is refused with an error that names the field', async () => {
  const { app } = await stockedShop()
  const cart = await openCart(app)
  const proto: unknown = JSON.parse('{"__proto__":"x"}')
  const keys = ['', 'constructor', 'a[b]', 'k'.repeat(41)].map((key) => ({ [key]: 'v' }))
  for (const metadata of [
    fill(51),
    { a: 'v'.repeat(501) },
    { a: 1 },
    { a: '\0' },
    ['a'],
    'a',
    proto,
    ...keys,
  ])
    for (const response of [
      await cart.add(metadata),
      await cart.order({ metadata }),
      await patch(app, productPath, { metadata }),
    ]) {
      expect(response.status).toBe(400)
      expect(response.text).toEqual(expect.stringContaining('metadata'))
    }
  expect((await patch(app, productPath, { metadata: fill(50) })).status).toBe(200)
  expect((await patch(app, productPath, { metadata: { more: 'v' } })).status).toBe(400)
  const largest = fill(50, 'v'.repeat(500))
  const variants = Array.from({ length: 20 }, (_, n) => ({
    ...lamp.variants[0],
    sku: `V${n}`,
    metadata: largest,
  }))
  expect((await patch(app, productPath, { variants })).text).toContain('bytes of metadata')
  expect((await cart.add(largest)).status).toBe(200)
  expect((await cart.add(largest)).status).toBe(200)
  expect((await cart.add(fill(50, 'w'.repeat(500)))).json['type']).toBe('/problems/too-large')
  expect((await cart.order({ metadata: largest })).status).toBe(201)
})

test('a product’s metadata survives the product form, a bulk change and a CSV round trip, and can be edited in the form', async () => {
  const { app } = await stockedShop()
  const metadata = { 'a:b': ' two\r\nlines', erp: '1', quoted: '"x"' }
  await patch(app, productPath, { metadata, variants: [{ sku: 'LAMP', metadata }] })
  const admin = await AdminClient.at(app)
  const save = async (edit: (fields: { [name: string]: string }) => object) => {
    const fields = readFormFields((await admin.get('/admin/products/lamp')).text, 'product-edit')
    return (await admin.post('/admin/products/lamp', { ...fields, ...edit(fields) })).status
  }
  expect(await save(() => ({ title: 'Lamp', 'price.0': '5' }))).toBe(303)
  const body = (await read(app, '/api/admin/export')).text.replace('Lamp', 'Light')
  await fetchFrom(app, '/api/admin/import', { headers: asAdmin, body, type: 'text/csv' })
  const bulk = { handles: ['lamp'], change: { kind: 'status', status: 'draft' } }
  await fetchFrom(app, '/api/admin/products/bulk', { headers: asAdmin, json: bulk })
  const kept = { title: 'Light', status: 'draft', metadata, variants: [{ metadata }] }
  expect((await read(app, productPath)).json).toMatchObject(kept)
  expect(await save(() => ({ metadata: 'no colon' }))).toBe(400)
  await save((fields) => ({
    metadata: fields['metadata']!.replace('erp: 1', 'url: https://a'),
    'metadata.0': '',
  }))
  const { json } = await read(app, productPath)
  expect(json['metadata']).toEqual({ ...metadata, erp: undefined, url: 'https://a' })
  expect(json['variants']![0]!['metadata']).toBeUndefined()
})

test('adding a variant with different metadata creates a separate cart line with its own id', async () => {
  const { app } = await stockedShop()
  const cart = await openCart(app)
  await cart.add({ text: 'Ada', font: 'serif' }, 1, 'first')
  expect((await cart.add({ text: 'Bob' }, 1, 'first')).json['type']).toBe('/problems/key-reused')
  await cart.add({ font: 'serif', text: 'Ada', blank: '' })
  const { json } = await cart.add({ text: 'Bob' })
  expect(json['items']).toMatchObject([{ quantity: 2 }, { quantity: 1, metadata: { text: 'Bob' } }])
  const ids = json['items']!.map((item) => String(item['id']))
  const ambiguous = await cart.send('DELETE', '/api/cart/items/LAMP')
  expect(ambiguous.status).toBe(409)
  expect(ambiguous.json['lines']).toEqual(ids)
  await cart.add({})
  await cart.send('PUT', '/api/cart/items/LAMP', { quantity: 7 })
  await cart.send('PUT', `/api/cart/items/${ids[0]}`, { quantity: 5 })
  for (const _attempt of [1, 2]) {
    const removed = await cart.send('DELETE', `/api/cart/items/${ids[1]}`, undefined, 'remove')
    expect(removed.json['items']).toMatchObject([{ quantity: 7 }, { id: ids[0], quantity: 5 }])
  }
})

test('an order is refused if its metadata differs from the cart that the shopper saw, or from the first request with the same key', async () => {
  const { app } = await stockedShop()
  const cart = await openCart(app)
  const { hash } = (await cart.add({ text: 'Ada' })).json
  await cart.send('DELETE', '/api/cart')
  const current = (await cart.add({ text: 'Bob' })).json['hash']
  expect((await cart.order({ hash })).json['type']).toBe('/problems/cart-changed')
  for (const _attempt of [1, 2])
    expect((await cart.order({ hash: current, metadata: { a: '1' } }, 'key')).json).toMatchObject({
      metadata: { a: '1' },
      lines: [{ metadata: { text: 'Bob' } }],
    })
  const other = await cart.order({ hash: current, metadata: { a: '2' } }, 'key')
  expect(other.json['type']).toBe('/problems/key-reused')
})

test('cart lines of the same variant with different metadata share that variant’s stock', async () => {
  const { app } = await stockedShop()
  await setStock(app.node, 'LAMP', 3)
  const cart = await openCart(app)
  await cart.add({ text: 'Ada' }, 2)
  const variant = (await cart.add({ text: 'Bob' }, 2)).json['items']![0]!['variant']
  expect((await cart.order()).json['shortages']).toEqual([
    { variant, sku: 'LAMP', requested: 4, available: 3 },
  ])
  await allowBackorders(app.node, 'LAMP', 3)
  const { items } = (await cart.send('GET', '/api/cart')).json
  expect(items!.map((item) => item['backorder'])).toEqual([undefined, 'part'])
  expect((await cart.order()).json['lines']!.map((line) => line['backordered'])).toEqual([undefined, 1])
})

test('the limits on unpaid orders add up all lines of the same variant', async () => {
  const { app } = await stockedShop()
  await setStock(app.node, 'LAMP', 7)
  const cart = await openCart(app)
  await cart.add({ text: 'Ada' }, 2)
  await cart.add({ text: 'Bob' }, 2)
  await cart.order()
  const [row] = app.host.stores.connections.shop.all<{ json: string }>('SELECT json FROM unpaid_orders')
  expect(JSON.parse(row!.json)).toMatchObject([{ count: 4 }])
})

test('if stock is short, the checkout reduces the last cart lines of a variant first', async () => {
  const { app } = await stockedShop()
  const shopper = new Shopper(app)
  for (const text of ['A', 'B', 'C'])
    await shopper.post('/cart/items', { sku: 'LAMP', quantity: '2', 'metadata[Text]': text })
  const { variant = '' } = readFormFields((await shopper.open('/cart')).text, 'change inline')
  const { text } = await shopper.post('/checkout', {
    key: 'k',
    hash: 'h',
    adjust: JSON.stringify([[variant, 3]]),
  })
  expect(text).toMatch(/Text: A[^]*?2 ×[^]*?Text: B[^]*?1 ×/)
  expect(text).not.toContain('Text: C')
})

test('a guest’s cart lines keep their metadata through registration, and the order confirmation shows it', async () => {
  const { app } = await stockedShop()
  const cart = await openCart(app)
  await cart.add({ Text: 'Ada', _job: 'J-1' })
  const account = await cart.send('POST', '/api/accounts', {
    email: 'ada@example.org',
    password: 'correct horse',
  })
  const request = {
    token: String(account.json['token']),
    headers: { 'idempotency-key': 'k' },
    json: { hash: '*' },
  }
  const { order } = await app.node.orders.get(
    String((await fetchFrom(app, '/api/orders', request)).json['id']) as OrderId,
  )
  const i18n = { t: String, money: String, percent: String }
  const mail = JSON.stringify(orderSummary({ i18n, fills: new Map() } as never, order))
  expect(mail).toContain('Text: Ada')
  expect(mail).not.toContain('J-1')
})

test('metadata that staff add to an order is hidden from the shopper and survives an erasure, unlike the shopper’s own', async () => {
  const { app, apps } = await stockedShop({ nodes: 3 })
  const cart = await openCart(app)
  await cart.add({ text: 'Engraved-Ada' })
  const id = String((await cart.order({ metadata: { gift: 'Gift-Ada', drop: 'x' } })).json['id']) as OrderId
  const path = `/api/admin/orders/${id}`
  const before = await read(app, path)
  const after = await patch(app, path, { metadata: { erp: 'ERP-7', gift: 'Gift-Eve', drop: '' } })
  expect(after.json).toEqual({ ...(before.json as object), metadata: { erp: 'ERP-7', gift: 'Gift-Eve' } })
  expect(after.headers.get('etag')).toBe(before.headers.get('etag'))
  expect((await patch(app, path, { metadata: fill(49) })).status).toBe(400)
  expect((await patch(app, path, { metadata: { a: '1' }, status: 'shipped' })).status).toBe(400)
  expect((await cart.send('GET', `/api/orders/${id}`)).json['metadata']).toEqual({ gift: 'Gift-Ada' })
  for (const [q, count] of Object.entries({ 'erp-7': 1, 'engraved-ada': 1, 'gift-eve erp-7': 1, text: 0 }))
    expect((await read(app, `/api/admin/orders?q=${q}`)).json['items']).toHaveLength(count)
  for (const shown of ['/api/admin/orders/export', '/api/admin/events'])
    expect((await read(app, shown)).text).toMatch(/^(?=.*ERP-7)(?=.*Engraved-Ada)/s)
  await vi.waitFor(() => {
    for (const { host } of apps) {
      const rows = host.stores.connections.local.all<object>('SELECT * FROM carts')
      expect(
        rows
          .flatMap(Object.values)
          .map((cell) => Buffer.from(cell instanceof Uint8Array ? cell : '').toString())
          .join(),
      ).not.toContain('Ada')
    }
  }, 20_000)
  await fetchFrom(app, path, { method: 'DELETE', headers: asAdmin })
  const erased = await read(app, path)
  expect(erased.json['metadata']).toEqual({ erp: 'ERP-7' })
  expect(erased.text).not.toMatch(/Ada|Eve/)
})

test('storefront forms add and change a cart line with metadata, and hide keys that start with an underscore from shoppers', async () => {
  const { app } = await stockedShop()
  const shopper = new Shopper(app)
  const add = (text: string) =>
    shopper.post('/cart/items', {
      sku: 'LAMP',
      quantity: '1',
      'metadata[Text]': text,
      'metadata[_job]': 'J-1',
    })
  await add('<Ada>')
  await add('Bob')
  expect((await add('x'.repeat(501))).text).toContain('up to 500 characters')
  const form = readFormFields((await shopper.open('/cart')).text, 'change inline')
  await shopper.post('/cart/change', { ...form, quantity: '3' })
  const { text } = await shopper.open('/checkout')
  expect(text).toMatch(/Text: &lt;Ada&gt;[^]*?3 ×[^]*?Text: Bob[^]*?1 ×/)
  expect(text).not.toContain('J-1')

  const cart = await openCart(app)
  await cart.add({ Text: 'Ada', _job: 'J-1' })
  const id = String((await cart.order({ metadata: { source: 'kiosk' } })).json['id'])
  const admin = await AdminClient.at(app)
  expect((await admin.get(`/admin/orders/${id}`)).text).toMatch(/^(?=.*Text: Ada)(?=.*_job: J-1)(?=.*kiosk)/s)
  expect((await admin.get(`/admin/orders/${id}/slip`)).text).toMatch(/^(?=.*Text: Ada)(?!.*J-1)/s)
})
