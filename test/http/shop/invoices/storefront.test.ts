import { expect, test } from 'vitest'
import { buyer, buyerContact, buyLamps, configure, returnLamp, setBrand } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode, type TestResponse } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'

/** Returns the text of the documents on a page. */
function readDocuments({ text }: TestResponse): string[] {
  return Array.from(text.matchAll(/<article class="invoice"[^]*?<\/article>/g), ([found]) =>
    found.replaceAll(/<[^>]*>/g, ' ').replaceAll(/\s+/g, ' '),
  )
}

type Fields = { readonly [name: string]: string }

function lookUp(app: TestNode, fields: Fields): Promise<TestResponse> {
  const body = new URLSearchParams(fields).toString()
  return fetchFrom(app, '/find-order', { type: 'application/x-www-form-urlencoded', body })
}

async function setUp() {
  const { app } = await stockedShop()
  return { app, clerk: await AdminClient.at(app) }
}

test('a German invoice and its credit note have the details that German VAT law (§ 14 UStG) requires, and never change', async () => {
  const { app, clerk } = await setUp()
  await configure(app)
  await setBrand(app, { name: 'Basar', locale: 'de-DE', texts: { 'sheet.item': 'Ware' } })
  const { id, token } = await buyLamps(app)
  await app.node.orders.change(id, { to: 'shipped' })
  await returnLamp(app, id)
  const read = async () => readDocuments(await clerk.get(`/admin/orders/${id}/invoice`))
  const readApi = async () => (await fetchFrom(app, '/api/admin/invoices/export', { headers: asAdmin })).text
  const documents = await read()
  const exported = await readApi()
  for (const fact of [
    'Basar GmbH Marktstraße 1 10115 Berlin USt-IdNr.: DE123456789',
    'Erika Mustermann Heidestraße 17 51147 Köln Rechnungsnummer INV-000001 Rechnungsdatum 1. Januar 2026',
    'Ware Menge',
    '19 % 222,59 $ 42,29 $ 264,88 $',
    'Bezahlt am 1. Januar 2026',
    'IBAN DE02',
  ])
    expect(documents[0]).toContain(fact)
  expect(documents[1]).toMatch(
    /Lieferdatum 1\. Januar 2026 Rechnungskorrektur CN-000001 Korrektur zur Rechnung INV-000001 vom/,
  )

  await setBrand(app, { name: 'Bazaar', locale: 'en-US', texts: { 'sheet.total': 'Sum' } })
  const seller = { name: 'Bazaar Inc.', address: '', taxId: '', note: '' }
  await configure(app, {
    country: 'US',
    timeZone: 'America/Chicago',
    pricesIncludeTax: false,
    seller,
    taxRates: [],
  })
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'DELETE', headers: asAdmin })
  await app.node.orders.correctContact(id, { contact: { ...buyerContact, name: 'Max' } })
  expect(await read()).toEqual(documents)
  expect(await readApi()).toEqual(exported)
  expect(readDocuments(await fetchFrom(app, `/orders/${id}/invoices/INV-000001`, { token }))).toEqual([
    documents[0],
  ])
})

test('an invoice with net prices adds the tax, and states what is due', async () => {
  const { app, clerk } = await setUp()
  await configure(app, { pricesIncludeTax: false })
  const { id } = await buyLamps(app, { isPaid: false })
  await clerk.post(`/admin/orders/${id}/invoice`, {})
  const [invoice] = readDocuments(await clerk.get('/admin/invoices/INV-000001'))
  expect(invoice).toMatch(
    new RegExp(
      String.raw`Subtotal \$259\.98 Shipping \(DHL\) Tax 19% \$4\.90 Tax 19% \$50\.33 ` +
        String.raw`Total \$315\.21 .*Amount due: \$315\.21`,
    ),
  )
})

test('only the order’s shopper, or a visitor who looks the order up and knows its postal code, can open its invoices', async () => {
  const { app } = await setUp()
  await configure(app)
  const own = await buyLamps(app)
  const other = await buyLamps(app, { contact: { ...buyerContact, name: 'Eve', email: 'eve@example.org' } })
  const path = `/orders/${own.id}/invoices/INV-000001`
  expect((await fetchFrom(app, `/orders/${own.id}`, own)).text).toContain(`href="${path}"`)
  expect((await fetchFrom(app, path, own)).text).toContain(buyer.name)
  expect((await fetchFrom(app, path)).status).toBe(303)
  for (const attempt of [path, `/orders/${other.id}/invoices/INV-000001`])
    expect((await fetchFrom(app, attempt, other)).status).toBe(404)

  const find = (fields: Fields) => lookUp(app, fields)
  const lookup = { number: own.number, email: buyerContact.email, proof: buyer.postalCode }
  expect((await find(lookup)).text).toContain('name="invoice" value="INV-000001"')
  expect(readDocuments(await find({ ...lookup, invoice: 'INV-000001' }))[0]).toContain(buyer.name)
  for (const wrong of [{ invoice: 'INV-000002' }, { invoice: 'INV-000001', email: 'eve@example.org' }]) {
    const response = await find({ ...lookup, ...wrong })
    expect(response.status).toBe(404)
    expect(readDocuments(response)).toEqual([])
  }
})

test('the order lookup shows an invoice only to a visitor who enters the postal code, and limits guesses', async () => {
  const { app } = await setUp()
  await configure(app)
  const { number } = await buyLamps(app)
  const open = (proof: string) =>
    lookUp(app, { number, email: buyerContact.email, invoice: 'INV-000001', proof })
  const { text: shown } = await open(' 51 147')
  expect(shown).toContain(buyer.address)
  // A browser without scripts would leave the invoice at once.
  expect(shown).not.toContain('http-equiv="refresh"')
  for (let count = 0; count < 20; count += 1) {
    const { status, text } = await open(count === 0 ? '' : String(10_000 + count))
    expect(status).toBe(404)
    expect(text).toEqual(expect.stringContaining('id="proof-error"'))
    expect(text).not.toMatch(/Erika|Heidestraße|51147/)
  }
  expect((await open(buyer.postalCode)).status).toBe(429)
})

test('the order lookup asks for the street instead if the address has no postal code', async () => {
  const { app } = await setUp()
  await configure(app, { shippingRates: [] })
  const contact = { ...buyerContact, country: 'AE', region: 'DU', address: '12 Marina Walk,\nTower B' }
  const lookup = {
    number: (await buyLamps(app, { contact })).number,
    email: contact.email,
    invoice: 'INV-000001',
  }
  expect((await lookUp(app, lookup)).text).toContain('<label for="proof">Address')
  expect(readDocuments(await lookUp(app, { ...lookup, proof: '12 marina walk tower b' }))).toHaveLength(1)
})

test('viewing an order issues no invoice, but printing invoices issues the missing ones, except for canceled orders', async () => {
  const { app, clerk } = await setUp()
  await setBrand(app, { name: 'Kiln', footer: { text: '1 Bazaar Street', links: [] } })
  const first = await buyLamps(app)
  const second = await buyLamps(app)
  const canceled = await buyLamps(app, { isPaid: false })
  await app.node.orders.change(canceled.id, { to: 'cancelled' })
  for (const end of ['', '/invoice'])
    expect((await clerk.get(`/admin/orders/${first.id}${end}`)).text).toContain('Issue invoice')
  expect((await clerk.get('/admin/invoices')).text).toContain('No invoices yet')
  const picks = Object.fromEntries([first, second, canceled].map(({ id }) => [`pick.${id}`, 'on']))
  const print = () => clerk.post('/admin/orders/print', { ...picks, sheet: 'invoice' })
  const printed = await print()
  const documents = readDocuments(printed)
  expect(documents).toEqual(
    ['INV-000001', 'INV-000002'].map((number) => expect.stringMatching(`Kiln .*${number}.*1 Bazaar Street`)),
  )
  expect(documents[0]).not.toContain('Tax')
  expect(printed.text).toContain(`No invoice for ${canceled.number}`)
  expect(readDocuments(await print())).toEqual(documents)

  expect((await clerk.get(`/admin/orders/${first.id}`)).text).toContain('href="/admin/invoices/INV-000001"')
  const search = async (q: string) => (await clerk.get(`/admin/invoices?q=${q}`)).text.match(/(?<=>)INV-\d+/g)
  for (const q of ['inv-000002', '2', second.number]) expect(await search(q)).toEqual(['INV-000002'])
  expect(await search('')).toEqual(['INV-000002', 'INV-000001'])
  expect(await search('%3F')).toBeNull()
  const name = buyerContact.name.toUpperCase().split(' ').toReversed().join('+')
  expect(await search(name)).toEqual(['INV-000002', 'INV-000001'])
  expect(await search(`${name}+Junior`)).toBeNull()
  const firstPage = await app.node.invoices.list({ buyer: buyerContact.name, limit: 1 })
  expect(firstPage).toMatchObject({ items: [{ number: 'INV-000002' }], next: 'INV-000002' })
})

test('printing invoices skips an erased order that has none, and prints the other orders', async () => {
  const { app, clerk } = await setUp()
  const erased = await buyLamps(app)
  await app.node.orders.change(erased.id, { to: 'shipped' })
  await clerk.post('/admin/erasures', { email: buyerContact.email })
  const other = await buyLamps(app)
  const picks = Object.fromEntries([erased, other].map(({ id }) => [`pick.${id}`, 'on']))
  const printed = await clerk.post('/admin/orders/print', { ...picks, sheet: 'invoice' })
  expect(readDocuments(printed)).toEqual([expect.stringContaining(other.number)])
  expect(printed.text).toContain(`No invoice for ${erased.number}`)
})

test('the erasure pages say until when invoices keep the buyer’s name and address', async () => {
  const { app, clerk } = await setUp()
  await configure(app)
  const { id } = await buyLamps(app)
  await app.node.orders.change(id, { to: 'shipped' })
  for (const path of ['/admin/erasures/preview', '/admin/erasures'])
    expect((await clerk.post(path, { email: buyerContact.email })).text).toMatch(/December\s+31,\s+2036/)
  expect((await clerk.get('/admin/invoices/INV-000001')).text).toMatch(/was erased[^]*2036[^]*Erika/)
})
