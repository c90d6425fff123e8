/** The sales report's page, endpoint and CSV file. */

import { expect, test } from 'vitest'
import { reportsModule } from '#features/reports/node/module.ts'
import { putCode } from '#test/fixtures/checkout.ts'
import { buyerContact, buyLamps, configure } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { openShopAt } from '#test/formats/backups/exchanges.ts'
import { AdminClient } from '#test/http/admin-client.ts'

const get = (app: TestNode, rest = '') =>
  fetchFrom(app, `/api/admin/reports/sales${rest}`, { headers: asAdmin })

/** Returns a shop that has sold four lamps, of which one came back. A lamp's cost is 50.00. */
async function setUp(nodes = 1) {
  const { app, apps } = await stockedShop({ nodes })
  await configure(app)
  const json = { title: '=Lamp', variants: [{ sku: 'LAMP', cost: { amount: 5_000, currency: 'USD' } }] }
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'PATCH', headers: asAdmin, json })
  const { id } = await buyLamps(app)
  await buyLamps(app)
  await app.node.orders.change(id, { to: 'shipped' })
  const lines = [{ line: 0, quantity: 1 }]
  await app.node.orders.change(id, { to: 'refunded', reference: 'refund', lines, restock: true })
  return { app, apps, clerk: await AdminClient.at(app) }
}

test('the API, the CSV file, the page and the dashboard have the same figures, on every node', async () => {
  const { app, apps, clerk } = await setUp(2)
  const { json } = await get(apps[1]!)
  expect(json).toMatchObject({
    totals: { orders: 2, netSales: { amount: 33_594 }, grossSales: { amount: 39_977 } },
    previous: { orders: 0 },
    items: [
      { id: 'lamp', units: 3, returned: 1, netSales: { amount: 32_771 }, margin: { amount: 17_771 } },
      { id: 'shirt', units: 0, margin: null },
    ],
    next: null,
  })
  expect(json['series']).toHaveLength(30)
  expect((await get(app, '/export')).text.trim().split('\n')).toEqual([
    'ID,Title,Units,Returned,Currency,Net sales,Margin,Variants without cost,Days of stock',
    "lamp,'=Lamp,3,1,USD,327.71,177.71,0,",
    'shirt,Linen Shirt,0,0,USD,0.00,,0,',
    ',Shipping and adjustments,,,USD,8.23,,,',
  ])
  const page = (await clerk.get('/admin/reports')).text
  expect(page).toMatch(
    /\$335\.94[^]*\$399\.77[^]*href="\/admin\/products\/lamp"[^]*\$177\.71[^]*Month-end differs/,
  )
  expect((await clerk.get('/admin')).text).toMatch(/\$399\.77[^]*Best sellers[^]*\$327\.71/)
})

test('the page lists the rows without sales only on request', async () => {
  const { app, clerk } = await setUp()
  const { text } = await clerk.get('/admin/reports')
  expect(text).not.toContain('Linen Shirt')
  const [, href = ''] = /href="([^"#]*)#rows">Show rows without sales/.exec(text) ?? []
  expect((await clerk.get(href.replaceAll('&amp;', '&'))).text).toContain('Linen Shirt')
  expect((await get(app, '?unsold=false')).json).toMatchObject({ total: 1, items: [{ id: 'lamp' }] })
})

test('the page’s last day belongs to its period', async () => {
  const { app, clerk } = await setUp()
  const { from } = (await get(app, '')).json['series']!.at(-1)!
  const today = String(from)
  const { text } = await clerk.get(`/admin/reports?from=${today}&last=${today}`)
  expect(text).toContain('$335.94')
  expect(text).toContain(`name="last" value="${today}"`)
  expect((await clerk.get('/admin/reports?last=2027-02-30')).status).toBe(400)
})

test('the best sellers have today’s titles and SKUs, as the report does', async () => {
  const { app, clerk } = await setUp()
  const [{ id }] = (await get(app, '?by=variant')).json['items'] as unknown as [{ id: string }]
  const json = { title: 'Lantern', variants: [{ id, sku: 'LANTERN' }] }
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'PATCH', headers: asAdmin, json })
  expect((await clerk.get('/admin')).text).toMatch(/Best sellers[^]*>Lantern<\/a><small>LANTERN</)
})

test('the total margin is the same share as that of the only product sold, whatever shipping costs', async () => {
  const { text } = await (await setUp()).clerk.get('/admin/reports')
  expect(text).toMatch(/<tbody>[^]*54%[^]*<tfoot>[^]*54%/)
})

test('the margin above the chart says what its percentage is a share of', async () => {
  const { text } = await (await setUp()).clerk.get('/admin/reports')
  expect(text).toMatch(/<dl class="figures">[^]*54% of the items’ sales[^]*<\/dl>/)
})

test('the page and the CSV file show the margin after a refund of an amount, and that refund in the adjustments', async () => {
  const { app, clerk } = await setUp()
  const { id } = await buyLamps(app)
  const { margin } = (await get(app)).json['totals'] as unknown as { margin: { amount: number } }
  await app.node.orders.change(id, { to: 'refunded', reference: 'scratch', amount: 1_190 })
  const { totals } = (await get(app)).json as unknown as { totals: Record<string, { amount: number }> }
  const refunded = -totals['marginAdjustments']!.amount
  expect(refunded).toBeGreaterThanOrEqual(1_000)
  const [left, lost] = [margin.amount - refunded, refunded].map((amount) => (amount / 100).toFixed(2))
  expect((await clerk.get('/admin/reports')).text).toMatch(
    new RegExp(`class="figures"[^]*${left}[^]*<tfoot>[^]*-\\$${lost}[^]*${left}`),
  )
  expect((await get(app, '/export')).text).toContain(`,-${lost},`)
})

test('a row by discount leads to its discount, unless the discount was deleted', async () => {
  const { app, clerk } = await setUp()
  await putCode(app.node, 'TEN')
  const { token } = (await fetchFrom(app, '/api/guests', { method: 'POST' })).json as unknown as {
    token: string
  }
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const json = { hash: '*', contact: buyerContact, discountCode: 'TEN' }
  await fetchFrom(app, '/api/orders', { token, headers: { 'idempotency-key': 'k' }, json })
  expect((await clerk.get('/admin/reports?by=discount')).text).toMatch(
    /href="\/admin\/discounts\/TEN"[^]*\$13\.00/,
  )
  expect((await get(app, '/export?by=discount')).text.split('\n')[1]).toBe('TEN,TEN,1,USD,102.43,13.00,0')
  await fetchFrom(app, '/api/admin/discounts/TEN', { method: 'DELETE', headers: asAdmin })
  const { text } = await clerk.get('/admin/reports?by=discount')
  expect(text).toContain('TEN (deleted)')
  expect(text).not.toContain('/admin/discounts/TEN')
})

test('the pages of a report have each row once, and the totals of all rows', async () => {
  const { app } = await setUp()
  const first = (await get(app, '?limit=1')).json
  const second = (await get(app, `?limit=1&cursor=${String(first['next'])}`)).json
  expect(first).toMatchObject({ items: [{ id: 'lamp' }], total: 2 })
  expect(second).toMatchObject({ items: [{ id: 'shirt' }], totals: first['totals'], next: null })
})

test('a CSV file of several pages has all rows, sorted by title, and the adjustments once', async () => {
  const { app } = await setUp()
  const service = app.node.servicesOf(reportsModule)
  const { readSales } = service
  service.readSales = (request) => readSales({ ...request, limit: 1 })
  const lines = (await get(app, '/export?direction=asc')).text.trim().split('\n').slice(1)
  expect(lines.map((line) => line.split(',')[0])).toEqual(['lamp', 'shirt', ''])
})

test('an order counts on its day in the shop’s time zone', async () => {
  // It is already January in the shop's time zone.
  await using shop = await openShopAt(Date.UTC(2026, 11, 31, 23, 30), null)
  const { app } = shop
  await app.node.catalog.change([replace('lamp', { variants: [variant('LAMP', 11_900)] })], 'test')
  await configure(app, { timeZone: 'Europe/Berlin' })
  await buyLamps(app)
  expect((await get(app, '?from=2026-12-01&to=2027-01-01')).json['totals']).toMatchObject({ orders: 0 })
  expect((await get(app, '?from=2027-01-02&to=2027-01-03')).json['previous']).toMatchObject({ orders: 1 })
  const { json } = await get(app, '?from=2026-09-15')
  expect(json['to']).toBe('2027-01-02')
  expect(json['series']!.map(({ from, netSales }) => [from, netSales!['amount']])).toEqual([
    ['2026-09-15', 0],
    ['2026-10-01', 0],
    ['2026-11-01', 0],
    ['2026-12-01', 0],
    ['2027-01-01', 20_412],
  ])
})

test('a bad period or column gets an error that names it, and the page lets staff correct the period', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const problems = {
    'from=2027-02-30': 'must be a day',
    'to=0000-01-01': 'must be a day',
    'from=2027-01-02&to=2027-01-02': 'must end after its first day',
    'from=2000-01-01&to=2020-01-01': 'at most ten years',
    'by=discount&sort=margin': 'no such column',
    'cursor=x': 'not a cursor',
  }
  for (const [query, problem] of Object.entries(problems)) {
    for (const { status, text } of [
      await get(app, `?${query}`),
      await clerk.get(`/admin/reports?${query}`),
    ]) {
      expect(status, query).toBe(400)
      expect(text).toContain(problem)
    }
    expect((await clerk.get(`/admin/reports?${query}`)).text).toContain('name="from"')
  }
})
