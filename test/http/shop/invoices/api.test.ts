import { expect, test } from 'vitest'
import { toDay } from '#http/core/ui/i18n/days.ts'
import { buyer, buyerContact, buyLamps, configure, returnLamp } from '#test/fixtures/invoices.ts'
import { adminToken, asAdmin, fetchFrom, stockedShop, type Json } from '#test/fixtures/shop.ts'
import type { OrderId } from '#util/ids.ts'

async function setUp() {
  const shop = await stockedShop()
  const { app } = shop
  await configure(app)
  const get = (path: string, token = adminToken) => fetchFrom(app, path, { token })
  const post = (path: string, json?: object) =>
    fetchFrom(app, path, { token: adminToken, method: 'POST', json })
  const list = async (query: string): Promise<Json[]> =>
    (await get(`/api/admin/invoices?${query}`)).json['items']!.map((item) => item['number']!)
  return { ...shop, get, post, list }
}

test('the API issues an order’s invoice only once, and lists invoices with filters and paging', async () => {
  const { app, get, post, list } = await setUp()
  const first = await buyLamps(app, { isPaid: false })
  expect(await list('')).toEqual([])
  const issued = await post(`/api/admin/orders/${first.id}/invoice`)
  expect(issued.json).toMatchObject({
    number: 'INV-000001',
    paidAt: null,
    total: { amount: 26_488 },
    taxes: [{ rate: '19', net: { amount: 22_259 }, tax: { amount: 4_229 } }],
  })
  expect(issued.json['buyer']).toEqual(buyer)
  await app.node.orders.change(first.id, { to: 'paid', reference: 'p' })
  expect((await post(`/api/admin/orders/${first.id}/invoice`)).text).toBe(issued.text)
  await buyLamps(app)
  await returnLamp(app, first.id)

  expect(await list('')).toEqual(['CN-000001', 'INV-000002', 'INV-000001'])
  expect(await list('kind=invoice&sort=oldest')).toEqual(['INV-000001', 'INV-000002'])
  expect(await list(`order=${first.id}`)).toEqual(['CN-000001', 'INV-000001'])
  expect(await list('number=INV-000002')).toEqual(['INV-000002'])
  expect((await get('/api/admin/invoices?limit=2')).json['next']).toBe('INV-000002')
  expect(await list('limit=2&cursor=INV-000002')).toEqual(['INV-000001'])
  expect(await list('sort=oldest&cursor=INV-000002')).toEqual(['CN-000001'])
  const day = toDay(String(issued.json['issuedAt']), 'Europe/Berlin')
  expect((await list(`from=${day}`)).length).toBe(3)
  expect(await list(`to=${day}`)).toEqual([])
  expect((await get('/api/admin/invoices?cursor=INV-000009')).status).toBe(400)
  expect((await get('/api/admin/invoices/INV-000009')).status).toBe(404)
  expect((await post(`/api/admin/orders/o${'0'.repeat(32)}/invoice`)).status).toBe(404)
  expect((await get('/api/admin/invoices/CN-000001')).json).toMatchObject({
    kind: 'credit-note',
    corrects: 'INV-000001',
    total: { amount: 12_999 },
  })
})

test('the CSV export has one row per document and tax rate, with negative amounts for credit notes and escaped formulas', async () => {
  const { app, get } = await setUp()
  const { id } = await buyLamps(app, { contact: { ...buyerContact, name: '=1+1' } })
  await returnLamp(app, id)
  const rows = (await get('/api/admin/invoices/export')).text.trim().split('\n')
  expect(rows).toHaveLength(3)
  expect(rows[1]).toMatch(/^INV-000001,invoice,.*,'=1\+1,.*,USD,19,222\.59,42\.29,264\.88,,,DE,DE,,,$/)
  expect(rows[2]).toMatch(
    /^CN-000001,credit-note,[\d-]+,INV-000001,.*,19,-109\.24,-20\.75,-129\.99,,,DE,DE,,,$/,
  )
  const { text } = await get('/api/admin/invoices/export?format=jsonl&kind=invoice')
  expect(text.trim()).toBe((await get('/api/admin/invoices/INV-000001')).text)
})

test.for(['orders', 'invoices'])(
  'the CSV export of %s marks values such as postal codes, so that a spreadsheet program does not alter them',
  async (name) => {
    const { app } = await setUp()
    const { id } = await buyLamps(app, {
      contact: { ...buyerContact, postalCode: '01067', address: 'Weg 1; Hof', name: 'DEC-25', city: '50%' },
    })
    const shipment = { carrier: 'DHL', tracking: '340434161094042557' }
    await app.node.orders.change(id, { to: 'shipped', shipment })
    const download = async (query: string): Promise<string> => {
      const response = await app.app.fetch(
        new Request(`http://shop.test/api/admin/${name}/export${query}`, { headers: asAdmin }),
        {},
      )
      // `text()` would drop the byte order mark.
      return Buffer.from(await response.arrayBuffer()).toString()
    }
    expect(await download('')).toMatch(/^\uFEFFNumber,(?=[^]*,264\.88\b)[^]*,"Weg 1; Hof",'01067,/)
    expect(await download('')).toMatch(/,'DEC-25,.*,'50%,/)
    expect((await download('')).includes(`,'${shipment.tracking},`)).toBe(name === 'orders')
    expect(await download('?decimalMark=comma')).toMatch(/^\uFEFFNumber;(?=[^]*;"264,88")[^]*;'01067;/)
  },
)

test('shoppers can read the invoices of their own orders, and no others', async () => {
  const { app, get } = await setUp()
  const own = await buyLamps(app)
  const other = await buyLamps(app)
  const path = `/api/orders/${own.id}/invoices`
  expect((await get(path, own.token)).json['items']).toMatchObject([{ number: 'INV-000001', buyer }])
  expect((await get(`${path}/INV-000001`, own.token)).status).toBe(200)
  const attempts = [path, `${path}/INV-000001`]
  attempts.push(
    ...['/INV-000001', '?cursor=INV-000001'].map((end) => `/api/orders/${other.id}/invoices${end}`),
  )
  for (const attempt of attempts) expect((await get(attempt, other.token)).status).toBe(404)
  expect((await fetchFrom(app, `${path}/INV-000001`)).status).toBe(401)
})

test('after a customer’s data is erased, only staff still see the buyer on the invoice', async () => {
  const { app, get, post } = await setUp()
  const email = 'shared@example.org'
  const account = await fetchFrom(app, '/api/accounts', { json: { email, password: 'a long password' } })
  const token = String(account.json['token'])
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 2 } })
  const json = { hash: '*', contact: buyerContact }
  const placed = await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })
  const id = String(placed.json['id']) as OrderId
  await app.node.orders.change(id, { to: 'paid', reference: 'p' })
  await app.node.orders.correctContact(id, { contact: { ...buyerContact, email: 'other@example.org' } })
  await app.node.orders.change(id, { to: 'shipped' })
  await buyLamps(app, { contact: { ...buyerContact, name: 'Eve', email: 'eve@example.org' } })
  const feed = async () =>
    (await get('/api/admin/events?types=invoice')).json['items']!.map(
      (event) => event['data']!['invoice']!['buyer'],
    )
  expect(await feed()).toMatchObject([buyer, { name: 'Eve' }])

  const { issuedAt } = (await get('/api/admin/invoices/INV-000001')).json
  const until = `${Number(toDay(String(issuedAt), 'Europe/Berlin').slice(0, 4)) + 10}-12-31`
  const report = await post('/api/admin/erasures', { email: 'ERIKA@example.org' })
  expect(report.json).toMatchObject({ closedOrders: 1, invoices: 1, invoicesRetainedUntil: until })
  await returnLamp(app, id)
  for (const number of ['INV-000001', 'CN-000001']) {
    expect((await get(`/api/admin/invoices/${number}`)).json).toMatchObject({
      buyer,
      buyerRetainedUntil: until,
    })
    expect((await get(`/api/orders/${id}/invoices/${number}`, token)).json['buyer']).toBeNull()
  }
  expect((await get(`/api/orders/${id}/invoices`, token)).text).not.toContain(buyer.name)
  expect(await feed()).toMatchObject([null, { name: 'Eve' }, null])
})
