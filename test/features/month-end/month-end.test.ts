import { strFromU8, unzipSync } from 'fflate'
import { expect, test, vi } from 'vitest'
import { streamZip } from '#http/core/zip.ts'
import { buyerContact, buyLamps, configure, returnLamp } from '#test/fixtures/invoices.ts'
import { listenLocally } from '#test/fixtures/listen.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { replace, variant } from '#test/fixtures/stores.ts'
import { openShopAt } from '#test/formats/backups/exchanges.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { download, stubPdfs } from '#test/http/shop/invoices/documents.ts'
import { SoukError } from '#util/errors.ts'
import type { OrderId } from '#util/ids.ts'

const path = '/api/admin/month-end'

const get = (app: TestNode, rest = '') => fetchFrom(app, path + rest, { headers: asAdmin })
const openArchive = async ({ app, url }: TestNode, query = '') =>
  await app.fetch(new Request(`${url}${path}/documents${query}`, { headers: asAdmin }), {})
const unzip = async (response: Response) => unzipSync(await response.bytes())

/** Returns a shop with two invoices and a credit note. */
async function setUp(nodes = 1) {
  const { app, apps, cluster } = await stockedShop({ nodes })
  await configure(app)
  const { id } = await buyLamps(app)
  await buyLamps(app)
  await returnLamp(app, id)
  const month = String((await get(app)).json['month'])
  return { app, apps, cluster, id, month }
}

test('a month’s sums are the same in JSON, in CSV and on the page, on every node, and erasing a customer does not change them', async () => {
  const { app, apps, id, month } = await setUp(2)
  await app.node.orders.change(id, { to: 'shipped' })
  const { json, text } = await get(apps[1]!)
  expect(json).toMatchObject({
    documents: { sales: 2, refunds: 1, reissues: 0 },
    total: { sales: { amount: 44_518 }, refunds: { amount: -10_924 }, gross: { amount: 39_977 } },
  })
  expect((await get(app, '/export')).text.split('\n')[1]).toBe(
    `${month},DE,DE,19,,USD,445.18,-109.24,0.00,335.94,63.83,399.77,8.24,9.80`,
  )
  expect((await get(app, '/export?table=taxes&decimalMark=comma')).text.split('\n')[1]).toBe(
    `${month};;DE;19;;USD;"335,94";"63,83"`,
  )
  expect((await (await AdminClient.at(app)).get('/admin/month-end')).text).toMatch(/Germany[^]*\$399\.77/)
  await fetchFrom(app, '/api/admin/erasures', { headers: asAdmin, json: { email: buyerContact.email } })
  expect((await app.node.invoices.get('INV-000001'))!.erasure).toBe('retained')
  expect((await get(app)).text).toBe(text)
})

test('the month-end page lists the orders that have no invoice, and links to the unpaid orders', async () => {
  const { app } = await stockedShop()
  await configure(app, { seller: null })
  const [, { id }] = [await buyLamps(app), await buyLamps(app, { isPaid: false })]
  await app.node.orders.change(id, { to: 'shipped' })
  const clerk = await AdminClient.at(app)
  const { text } = await clerk.get('/admin/month-end')
  expect(text).toMatch(/2 paid or shipped orders[^]*\$529\.76[^]*S-000001[^]*add the seller/)
  expect(text).toMatch(/\$264\.88 <small><a href="[^"]*open=shipped-unpaid"\s*>1 order/)
  const list = await clerk.get('/admin/orders?status=&open=shipped-unpaid')
  expect(list.text).not.toContain('S-000001')
  expect(list.text).toContain('S-000002')
})

test('a tax-free sale in the EU counts in the month of its printed date, and loses its VAT ID with its buyer', async () => {
  // It is already January in the shop's time zone.
  await using shop = await openShopAt(Date.UTC(2026, 11, 31, 23, 30), null)
  const { app } = shop
  await app.node.catalog.change([replace('lamp', { variants: [variant('LAMP', 11_900)] })], 'test')
  await configure(app, { shippingRates: [], invoiceRetentionYears: 0 })
  const vatId = 'ATU12345675'
  const contact = { ...buyerContact, country: 'AT', postalCode: '1010', vatId }
  const json = { lines: [{ sku: 'LAMP', quantity: 1 }], contact, taxExemption: { reason: 'intra-community' } }
  const headers = { ...asAdmin, 'idempotency-key': 'a' }
  const id = String((await fetchFrom(app, '/api/admin/orders', { headers, json })).json['id']) as OrderId
  await app.node.orders.change(id, { to: 'paid', reference: 'payment' })
  await app.node.orders.change(id, { to: 'shipped' })
  const list = async (period: string) => (await app.node.invoices.summarizeMonth(period)).euSales
  const row = { vatId, reason: 'intra-community', net: 10_000 }
  expect(await Promise.all(['2026-12', '2026', '2027-01', '2027'].map(list))).toEqual([[], [], [row], [row]])
  await fetchFrom(app, '/api/admin/erasures', { headers: asAdmin, json: { email: contact.email } })
  expect(await list('2027-01')).toEqual([{ ...row, vatId: null }])
})

test('a payment in January does not change the open balances reported for December, or for that year', async () => {
  await using shop = await openShopAt(Date.UTC(2026, 11, 31, 22, 57), null)
  const { app } = shop
  await app.node.catalog.change([replace('lamp', { variants: [variant('LAMP', 12_999)] })], 'test')
  await configure(app)
  const { id } = await buyLamps(app, { isPaid: false })
  await app.node.orders.change(id, { to: 'shipped' })
  // It is then past midnight in Berlin, but not in UTC.
  await shop.skip(180_000)
  await app.node.orders.change(id, { to: 'paid', reference: 'payment' })
  const readOwed = async (query: string) => {
    const { asOf, shippedUnpaid } = (await get(app, query)).json['balances']!
    return [asOf, shippedUnpaid!['orders']]
  }
  for (const query of ['?month=2026-12', '?year=2026', '?asOf=2026-12-31'])
    expect(await readOwed(query)).toEqual(['2026-12-31', 1])
  expect(await readOwed('?year=2027')).toEqual(['2027-01-01', 0])
  expect(await readOwed('?asOf=2026-12-30')).toEqual(['2026-12-30', 0])
  expect((await get(app, '/export?table=balances&year=2026')).text.trim().split('\n').slice(1)).toEqual([
    '2026-12-31,S-000001,2026-12-31,shippedUnpaid,USD,264.88',
  ])
  expect((await get(app, '/export?year=2026')).text).toMatch(/Year,[^]*\n2026,DE,DE,19,,USD,222\.59/)
  const { text } = await (await AdminClient.at(app)).get('/admin/month-end?year=2026')
  expect(text).toMatch(
    /Year-end[^]*month=2026-01[^]*at the end of December 31, 2026[^]*\$264\.88 <small>1 order/,
  )
})

test.for([
  '?month=2026-13',
  '?month=2026-12&year=2026',
  '?asOf=2026-02-30',
  '/export?month=x',
  '/documents?month=2026-02&day=30',
])('the invalid month-end request %s gets status 400', async (rest) => {
  expect((await get((await stockedShop()).app, rest)).status).toBe(400)
})

test('a month’s ZIP archive has each PDF and the CSV exports, but no invoice that is issued during the download', async () => {
  const { app, month } = await setUp()
  const csv = await fetchFrom(app, '/api/admin/invoices/export', { headers: asAdmin })
  const response = await openArchive(app)
  await buyLamps(app)
  const files = await unzip(response)
  expect(Object.keys(files)).toEqual([
    ...['sales', 'taxes', 'payments', 'documents'].map((name) => `${name}-${month}.csv`),
    ...['INV-000001', 'INV-000002', 'CN-000001'].map((number) => `${number}.pdf`),
  ])
  expect(strFromU8(files[`documents-${month}.csv`]!).trim()).toBe(csv.text.trim())
  expect((await download(app, '/api/admin/invoices/CN-000001/pdf')).equals(files['CN-000001.pdf']!)).toBe(
    true,
  )
})

test('a day’s ZIP archive has the documents whose printed date is that day', async () => {
  stubPdfs()
  const { app } = await stockedShop()
  // These time zones are 26 hours apart, so they never have the same date.
  for (const timeZone of ['Pacific/Kiritimati', 'Etc/GMT+12']) {
    await configure(app, { timeZone })
    await buyLamps(app)
  }
  for (const { number, issuedAt, timeZone } of (await app.node.invoices.list({ limit: 2 })).items) {
    const day = new Date(issuedAt).toLocaleDateString('sv', { timeZone })
    const files = await unzip(await openArchive(app, `?month=${day.slice(0, 7)}&day=${Number(day.slice(8))}`))
    expect(Object.keys(files)).toEqual([`documents-${day}.csv`, `${number}.pdf`])
  }
})

test('an archive names an invoice whose PDF fails, and is otherwise complete', async () => {
  const { app, cluster } = await setUp()
  cluster.mayLog = /an item has failed/
  const render = stubPdfs()
  const complete = await unzip(await openArchive(app))
  render.mockRejectedValueOnce(new Error('broken'))
  const { 'MISSING-INV-000001.txt': notice, ...others } = await unzip(await openArchive(app))
  expect(strFromU8(notice!)).toContain('could not create INV-000001.pdf')
  expect({ ...others, 'INV-000001.pdf': complete['INV-000001.pdf'] }).toEqual(complete)
  expect(others).not.toHaveProperty(['INV-000001.pdf'])
})

test('the download of an archive fails if the node’s storage fails or a document is missing', async () => {
  const { app } = await setUp()
  stubPdfs()
    .mockResolvedValueOnce(new Uint8Array(100_000))
    .mockResolvedValueOnce(new Uint8Array(100_000))
    .mockRejectedValueOnce(new SoukError('disk-full', 'the disk is full'))
  const { port } = await listenLocally(app.app)
  const response = await fetch(`http://127.0.0.1:${port}${path}/documents`, { headers: asAdmin })
  await expect(response.bytes()).rejects.toThrow('terminated')
  vi.spyOn(app.node.invoices, 'list').mockResolvedValueOnce({ items: [], next: null })
  await expect((await openArchive(app)).bytes()).rejects.toThrow('don’t match the month’s sums')
})

test('the download of an archive continues through a failover of the primary', async () => {
  const { app } = await setUp()
  stubPdfs()
  vi.spyOn(app.node.invoices, 'list').mockRejectedValueOnce(new SoukError('no-primary', 'election'))
  expect(Object.keys(await unzip(await openArchive(app)))).toHaveLength(7)
})

test('an archive’s PDFs are rendered only as fast as the client reads them, and at most two downloads run at once', async () => {
  const { app } = await setUp()
  for (let count = 0; count < 3; count += 1) await buyLamps(app)
  const render = stubPdfs()
  const readers = [(await openArchive(app)).body!.getReader(), (await openArchive(app)).body!.getReader()]
  for (const reader of readers) await reader.read()
  expect((await openArchive(app)).status).toBe(503)
  expect(render.mock.calls.length).toBeLessThanOrEqual(4)
  await readers[0]!.cancel()
  expect(Object.keys(await unzip(await openArchive(app)))).toHaveLength(10)
})

test('an archive can have more than the 65,535 entries of the classic ZIP format', async () => {
  async function* entries() {
    for (let number = 0; number < 65_540; number += 1) yield { name: `${number}`, input: `${number}` }
  }
  const files = unzipSync(Buffer.concat(await Array.fromAsync(streamZip(entries()))))
  expect(Object.keys(files).length).toBe(65_540)
  expect(strFromU8(files['65539']!)).toBe('65539')
})
