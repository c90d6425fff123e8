/** The admin API for counts, deliveries, moves, stores and barcodes. */

import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, guest, lamp, stockedShop, type TestNode } from '#test/fixtures/shop.ts'

const barcode = '036000291452'

function call(app: TestNode, method: string, path: string, json?: object, headers = {}) {
  return fetchFrom(app, `/api/admin/${path}`, { method, headers: { ...asAdmin, ...headers }, json })
}

function setBarcode(app: TestNode, code: string, handle = 'lamp') {
  const variants = [{ ...lamp.variants[0], sku: handle.toUpperCase(), barcode: code }]
  return call(app, 'PUT', `products/${handle}`, { ...lamp, variants })
}

/** Returns a shop with ten lamps on hand, of which an order has three. */
async function openShop(): Promise<TestNode> {
  const { app } = await stockedShop()
  await setBarcode(app, barcode)
  await call(app, 'PATCH', 'stock/LAMP', { quantity: 10, expectedQuantity: null })
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 3 } })
  await fetchFrom(app, '/api/orders', { token, json: { hash: '*' }, headers: { 'idempotency-key': 'a' } })
  return app
}

test('a change with `onHand` leaves the ordered units out of the quantity, and needs `expectedOnHand`', async () => {
  const app = await openShop()
  const patch = async (json: object) => (await call(app, 'PATCH', 'stock/LAMP', json)).json
  expect((await call(app, 'GET', 'stock/LAMP')).json).toMatchObject({ quantity: 7, committed: 3, onHand: 10 })
  expect(await patch({ onHand: 9 })).toMatchObject({ status: 400, errors: [{ path: 'expectedOnHand' }] })
  expect(await patch({ onHand: 9, expectedOnHand: 7 })).toMatchObject({
    status: 412,
    errors: [{ path: 'expectedOnHand' }],
    conflicts: [{ sku: 'LAMP', quantity: 7, onHand: 10 }],
  })
  expect(await patch({ onHand: 9, expectedOnHand: 10 })).toMatchObject({
    quantity: 6,
    committed: 3,
    onHand: 9,
  })
})

test('a count adds up the rows of a variant, names the untracked one, and names the orders that lack units', async () => {
  const app = await openShop()
  const rows = [
    { sku: 'LAMP', onHand: 1, expectedOnHand: 10 },
    { sku: 'SHIRT-S', onHand: 4, expectedOnHand: '*' },
    { barcode, onHand: 1, expectedOnHand: '*' },
  ]
  const items = [
    {
      sku: 'LAMP',
      outcome: 'changed',
      counted: 2,
      quantity: -1,
      onHand: 2,
      orders: [{ number: 'S-000001', units: 3 }],
    },
    { sku: 'SHIRT-S', outcome: 'untracked', quantity: null },
  ]
  expect((await call(app, 'POST', 'stock-counts?dryRun=true', { rows })).json).toMatchObject({ items })
  for (const _attempt of [1, 2])
    expect(
      (await call(app, 'POST', 'stock-counts', { rows }, { 'idempotency-key': 'k' })).json,
    ).toMatchObject({ items })
  const { json: first } = await call(app, 'GET', 'stock/LAMP/history?limit=2')
  expect(first['items']).toMatchObject([
    { reason: 'count', counted: 2, delta: -8, store: null, by: 'admin' },
    { reason: 'order', order: { number: 'S-000001' }, delta: -3 },
  ])
  const { json: rest } = await call(app, 'GET', `stock/LAMP/history?cursor=${String(first['next'])}`)
  expect(rest).toMatchObject({ items: [{ reason: 'adjustment' }], next: null })
})

test('a delivery with an unknown barcode changes nothing, so that the corrected one can use its reference', async () => {
  const app = await openShop()
  const receive = async (...rows: object[]) =>
    (await call(app, 'POST', 'stock-deliveries', { reference: 'LS-7', rows })).json
  const row = { barcode, quantity: 24 }
  expect(await receive(row, { barcode: '1', quantity: 1 })).toMatchObject({
    status: 404,
    errors: [{ path: 'rows.1.barcode' }],
  })
  expect(await receive(row)).toEqual({
    items: [{ variant: expect.any(String), sku: 'LAMP', outcome: 'received', units: 24, quantity: 31 }],
  })
  expect(await receive(row)).toMatchObject({
    receivedOn: app.node.orders.today(),
    items: [{ outcome: 'repeated', quantity: 31 }],
  })
})

test('a barcode names its variant with or without a leading zero, follows the catalog, and must be unique', async () => {
  const app = await openShop()
  const get = async (path: string) => (await call(app, 'GET', path)).json
  expect(await get(`stock/0${barcode}`)).toMatchObject({ sku: 'LAMP' })
  await setBarcode(app, '4006381333931')
  expect(await get(`stock/${barcode}`)).toMatchObject({ status: 404 })
  await setBarcode(app, '4006381-333931', 'vase')
  expect(await get('stock/4006381333931')).toMatchObject({ status: 409, variants: { length: 2 } })
  await call(app, 'DELETE', 'products/lamp')
  expect(await get('stock?barcode=4006381333931')).toMatchObject({ items: [{ sku: 'VASE' }] })
})

test('a store has quantities of its own, which a move and a till change', async () => {
  const app = await openShop()
  expect((await call(app, 'GET', 'stock?store=hamburg')).status).toBe(400)
  const stores = [{ id: 'hamburg', name: 'Hamburg' }]
  expect((await call(app, 'PUT', 'stores', { stores, revision: 0 })).json).toMatchObject({ stores })
  const move = (quantity: number) =>
    call(app, 'POST', 'stock-moves', {
      reference: 'M-1',
      from: null,
      to: 'hamburg',
      rows: [{ barcode, quantity }],
    })
  expect((await move(8)).json).toMatchObject({ status: 409, conflicts: [{ sku: 'LAMP', quantity: 7 }] })
  await move(2)
  expect((await call(app, 'PUT', 'stores', { stores: [] }, { 'if-match': '*' })).status).toBe(409)
  const changes = [
    { barcode, store: 'hamburg', delta: -3 },
    { barcode, delta: -1 },
  ]
  expect(
    (await call(app, 'POST', 'stock', { changes }, { 'idempotency-key': 'sale' })).json['items'],
  ).toMatchObject([
    { store: 'hamburg', quantity: -1, committed: 0, available: false },
    { quantity: 4, committed: 3, onHand: 7 },
  ])
  expect((await call(app, 'GET', 'stock?store=hamburg&state=sold-out')).json['items']).toMatchObject([
    { sku: 'LAMP', store: 'hamburg', quantity: -1 },
  ])
})
