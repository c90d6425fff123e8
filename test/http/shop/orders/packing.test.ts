/**
 * An order that is being packed can only be asked to cancel, and a parcel that has left can always be
 * recorded.
 */

import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { asAdmin, fetchFrom, guest, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, mailingShop, readMails } from '#test/http/shop/mail/mailbox.ts'
import { parseHandle } from '#util/ids.ts'

async function start() {
  const app = await mailingShop()
  const { token } = await guest(app)
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'SHIRT-S', quantity: 1 } })
  const json = { hash: '*', contact, paymentMethod: 'on-delivery' }
  const placed = await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })
  const id = String(placed.json['id'])
  const cancel = () => fetchFrom(app, `/api/orders/${id}/cancel`, { token, method: 'POST' })
  return { app, id, number: String(placed.json['number']), cancel, clerk: await AdminClient.at(app) }
}

function call(app: TestNode, path: string, more: object = {}) {
  return fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, ...more })
}

test.for([
  'GET /api/admin/shipments/pick-list',
  'GET /api/admin/shipments/addresses',
  'GET /admin/orders/pick-list',
  'GET /admin/orders/addresses',
  'GET /admin/orders/ID/slip',
  'POST /admin/orders/pick-list',
  'POST /admin/orders/addresses',
  'POST /admin/orders/print',
])(
  'after %s marks an order as being packed, the shopper can only request a cancellation, which is emailed to the merchant',
  async (route) => {
    const { app, id, cancel, clerk } = await start()
    const [method, path] = route.replace('ID', id).split(' ') as [string, string]
    if (path.startsWith('/api')) await fetchFrom(app, path, { headers: asAdmin })
    else if (method === 'GET') await clerk.get(path)
    else await clerk.post(path, { [`pick.${id}`]: 'true', sheet: 'slip', decimalMark: 'point' })
    for (const _ of [1, 2])
      expect(await cancel()).toMatchObject({
        status: 202,
        json: { status: 'placed', isCancellationRequested: true },
      })
    const subjects = (await readMails(app, 'merchant')).map(({ subject }) => subject)
    expect(subjects.filter((subject) => subject.startsWith('Request to cancel'))).toHaveLength(1)
  },
)

test('editing an order that is being packed shows a warning, and the API refuses the edit without `ignorePacking`', async () => {
  const { app, id, clerk } = await start()
  await call(app, 'shipments/pick-list')
  const { text } = await clerk.get(`/admin/orders/${id}/edit`)
  expect(text).toContain('Packing began')
  expect(readFormFields(text, 'draft')['ignorePacking']).toBeUndefined()
  const headers = { ...asAdmin, 'if-match': (await call(app, `orders/${id}`)).headers.get('etag') }
  const edit = (more: object) =>
    call(app, `orders/${id}/lines`, {
      method: 'PUT',
      headers,
      json: { lines: [{ sku: 'LAMP', quantity: 1 }], ...more },
    })
  expect(await edit({})).toMatchObject({ status: 409, json: { errors: [{ path: 'ignorePacking' }] } })
  expect((await edit({ ignorePacking: true })).status).toBe(200)
})

test('importing a tracking number for a canceled order records the shipment only if staff confirm that the parcel has left', async () => {
  const { app, id, number, cancel } = await start()
  expect((await cancel()).status).toBe(200)
  const upload = async (query: string) => {
    const body = `Reference,Tracking number\n${number},1Z1\n`
    return (await call(app, `shipments/tracking${query}`, { type: 'text/csv', body })).json['rows']
  }
  expect([await upload(''), await upload('?hasLeft=true'), await upload('?hasLeft=true')]).toMatchObject([
    [{ outcome: 'not-ready' }],
    [{ outcome: 'recorded' }],
    [{ outcome: 'unchanged' }],
  ])
  expect((await call(app, `orders/${id}`)).json).toMatchObject({
    status: 'shipped',
    shipment: { tracking: '1Z1' },
  })
})

test('the pick list and the packing slip show today’s SKU, while the order keeps the SKU that was ordered', async () => {
  const { app, id, clerk } = await start()
  const [small] = app.node.catalog.product(parseHandle('shirt'))!.variants
  const json = { variants: [{ id: small!.id, sku: 'SHT-001' }] }
  expect((await call(app, 'products/shirt', { method: 'PATCH', json })).status).toBe(200)
  expect((await call(app, 'shipments/pick-list')).json['items']).toMatchObject([{ sku: 'SHT-001' }])
  expect((await clerk.get(`/admin/orders/${id}/slip`)).text).toContain('SHT-001')
  expect((await call(app, `orders/${id}`)).json['lines']).toMatchObject([{ sku: 'SHIRT-S' }])
})

test.for([
  { weightGrams: 250, weight: '0.250', warning: '' },
  { weightGrams: 0, weight: '', warning: 'Enter the weight' },
  { weightGrams: null, weight: '', warning: 'Enter the weight' },
])(
  'the carrier’s file has a weight above 0, or else a warning: %j',
  async ({ weightGrams, weight, warning }) => {
    const { app } = await start()
    const [small] = app.node.catalog.product(parseHandle('shirt'))!.variants
    await call(app, 'products/shirt', {
      method: 'PATCH',
      json: { variants: [{ id: small!.id, weightGrams }] },
    })
    const rows = parse((await call(app, 'shipments/addresses')).text, { bom: true, columns: true })
    expect(rows).toMatchObject([{ 'Weight (kg)': weight, Warning: warning }])
  },
)

test('the packing slip has the order’s number as a Code 128 barcode, between two blank margins', async () => {
  const { id, number, clerk } = await start()
  const { text } = await clerk.get(`/admin/orders/${id}/slip`)
  expect(/<text[^>]*>([^<]*)</.exec(text)![1]!.trim()).toBe(number)
  const modules = Array.from(
    { length: Number(/viewBox="0 0 (\d+) 34"/.exec(/<svg\s+class="barcode"[^>]*/.exec(text)![0])![1]) },
    () => 0,
  )
  for (const [, left, width] of text.matchAll(/M(\d+) 0h(\d)v24h/g))
    modules.fill(1, Number(left), Number(left) + Number(width))
  // The widths of the bars and spaces are those of ISO/IEC 15417 for Start B, "S", "-", Code C, 00, 00, 01,
  // the check symbol (104 + 51 + 2 × 13 + 3 × 99 + 6 × 1) mod 103 = 72, and Stop.
  const symbols = ['211214', '213113', '122132', '113141', '212222', '212222', '222122', '122411', '2331112']
  const widths = modules
    .join('')
    .match(/0+|1+/g)!
    .map(({ length }) => length)
  expect(number).toBe('S-000001')
  expect(widths.join('')).toBe(`10${symbols.join('')}10`)
})
