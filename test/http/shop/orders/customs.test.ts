/** The carrier's file declares each item of a parcel that crosses a customs border. */

import { randomUUID } from 'node:crypto'
import { parse } from 'csv-parse/sync'
import { expect, test } from 'vitest'
import { configure, putCode, shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { francs } from '#test/fixtures/currencies.ts'
import { exportingSettings } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, guest } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { mailingShop } from '#test/http/shop/mail/mailbox.ts'
import type { Sku } from '#util/ids.ts'

type Row = Record<string, string>
const zurich = { country: 'CH', postalCode: '8001' }

/** Starts a shop in Germany, whose shirt of $49 has customs data, and whose lamp has none. */
async function start(swiss = taxRate('CH', '8.1')) {
  const app = await mailingShop()
  const shippingRates = [shippingRate('Post', 500, { countries: ['*'] })]
  const taxRates = [taxRate('DE', '19'), swiss]
  await configure(app.node, { country: 'DE', region: null, pricesIncludeTax: true, shippingRates, taxRates })
  const call = (path: string, more: object = {}) =>
    fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin, ...more })
  const setShirt = (fields: object) =>
    call('products/shirt', { method: 'PATCH', json: { variants: [{ sku: 'SHIRT-S', ...fields }] } })
  await setShirt({ customsCode: '061091', originCountry: 'PT', weightGrams: 200 })
  const place = async (address: object, items: Record<string, number>, more: object = {}, query = '') => {
    const { token } = await guest(app)
    for (const [sku, quantity] of Object.entries(items))
      await fetchFrom(app, '/api/cart/items', { token, json: { sku, quantity } })
    const contact = {
      name: 'Ada',
      email: 'ada@example.org',
      address: 'Seestrasse 12',
      city: 'Ort',
      ...address,
    }
    const json = { hash: '*', contact, paymentMethod: 'on-delivery', ...more }
    const placed = await fetchFrom(app, `/api/orders${query}`, {
      token,
      headers: { 'idempotency-key': randomUUID() },
      json,
    })
    expect(placed.status, placed.text).toBe(201)
    return String(placed.json['id'])
  }
  const read = async (query = '?customs=true') =>
    parse<Row>((await call(`shipments/addresses${query}`)).text, { bom: true, columns: true })
  return { app, call, setShirt, place, read }
}

test('only a parcel that leaves the EU’s VAT area gets a row for each item, and only on request', async () => {
  const { app, place, read } = await start()
  const clerk = await AdminClient.at(app)
  const isPreselected = async () =>
    /name="customs"[^>]*checked/.test((await clerk.get('/admin/orders/carrier')).text)
  const items = { 'SHIRT-S': 1, LAMP: 1 }
  for (const [country, postalCode] of [
    ['DE', '10115'],
    ['ES', '28001'],
    ['GB', 'BT1 1AA'],
  ])
    await place({ country, postalCode, ...(country === 'ES' && { region: 'M' }) }, items)
  expect(await isPreselected()).toBe(false)
  for (const [country, postalCode] of [
    ['CH', '8001'],
    ['GB', 'SW1A 1AA'],
    ['DE', '27498'],
  ])
    await place({ country, postalCode }, items)
  expect(await isPreselected()).toBe(true)
  const declared = (await read()).filter((row) => row['Item SKU'] === 'LAMP')
  expect(declared.map((row) => row['Postal code'])).toEqual(['8001', 'SW1A 1AA', '27498'])
  for (const row of declared) expect(row['Warning']).toContain('Complete the customs data')
  expect(await read()).toHaveLength(9)
  expect(await read('')).toHaveLength(6)
})

test('an item’s value is what is paid for the unshipped units, after the discount and without tax', async () => {
  const { app, call, place, read } = await start()
  await putCode(app.node, 'TEN')
  const id = await place(zurich, { 'SHIRT-S': 3 }, { discountCode: 'TEN' })
  await call(`orders/${id}/shipments`, { json: { reference: 'a', lines: [{ line: 0, quantity: 1 }] } })
  // 2 × 49.00 × 0.9 / 1.081 = 81.59
  expect(await read()).toMatchObject([
    {
      Currency: 'USD',
      Warning: '',
      'Item quantity': '2',
      'Item unit value': '40.80',
      'Item total value': '81.59',
      'Item unit weight (kg)': '0.200',
      'Customs code': '061091',
      'Country of origin': 'PT',
    },
  ])
})

test('a gift has the price that it had when it was ordered, in the order’s currency, also after an edit', async () => {
  const { app, call, setShirt, place, read } = await start()
  const [shirt] = app.node.catalog.variantsBySku('SHIRT-S' as Sku, 1)
  await putCode(app.node, 'GIFT', {
    isAutomatic: true,
    title: 'Gift',
    value: { type: 'gift', variant: shirt!.id },
  })
  await app.node.currency.put(francs)
  const id = await place(zurich, { LAMP: 1 }, {}, '?currency=CHF')
  await app.node.currency.put({ ...francs, rate: '1.1' })
  const readGift = async () => (await read()).filter((row) => row['Item SKU'] === 'SHIRT-S')
  // 49.00 × 0.98 = 48.02, and the next price that ends in .90 is 48.90. That is 45.24 without 8.1% tax.
  const gift = [{ Currency: 'CHF', 'Item total value': '45.24' }]
  expect(await readGift()).toMatchObject(gift)
  await setShirt({ price: { amount: 9_900, currency: 'USD' } })
  const headers = { ...asAdmin, 'if-match': (await call(`orders/${id}`)).headers.get('etag') }
  const edit = {
    method: 'PUT',
    headers,
    json: {
      ignorePacking: true,
      lines: [
        { sku: 'LAMP', quantity: 2 },
        { sku: 'SHIRT-S', quantity: 1, line: 1 },
      ],
    },
  }
  expect((await call(`orders/${id}/lines`, edit)).status).toBe(200)
  expect(await readGift()).toMatchObject(gift)
})

test.for([
  ['the shop’s tax is deducted', taxRate('CH', '0', { deductsHomeTax: true }), '41.18'],
  ['the destination’s tax is charged', taxRate('CH', '8.1'), '45.33'],
  ['the price stays without any tax', taxRate('CH', '0'), '49.00'],
] as const)('a free item has the value of a bought one if %s', async ([, swiss, value]) => {
  const { app, call, setShirt, place, read } = await start(swiss)
  await putCode(app.node, 'FREE', { value: { type: 'percent', percent: '100' } })
  await place(zurich, { 'SHIRT-S': 1 }, { discountCode: 'FREE' })
  const [shirt] = app.node.catalog.variantsBySku('SHIRT-S' as Sku, 1)
  await putCode(app.node, 'GIFT', {
    isAutomatic: true,
    title: 'Gift',
    value: { type: 'gift', variant: shirt!.id },
  })
  await place(zurich, { 'SHIRT-S': 1 })
  const contact = { name: 'Ada', address: 'Seestrasse 12', city: 'Ort', ...zurich }
  const lines = [{ sku: 'SHIRT-S', quantity: 1, unitPrice: { amount: 0, currency: 'USD' } }]
  const headers = { ...asAdmin, 'idempotency-key': 'replacement' }
  const created = await call('orders', { headers, json: { contact, lines, paymentMethod: 'on-delivery' } })
  expect(created.status, created.text).toBe(201)
  await setShirt({ price: { amount: 9_900, currency: 'USD' } })
  expect(await read()).toMatchObject(
    Array.from({ length: 4 }, () => ({ 'Item total value': value, Warning: '' })),
  )
})

test('each row has the postage with its tax, and the invoice’s number once there is one', async () => {
  const { app, call, place, read } = await start(taxRate('CH', '8', { shipping: 'goods' }))
  await app.node.quotes.update((settings) => ({
    ...settings,
    pricesIncludeTax: false,
    seller: exportingSettings.seller,
  }))
  const id = await place(zurich, { 'SHIRT-S': 1, LAMP: 1 })
  const readColumns = async () => (await read()).map((row) => [row['Shipping paid'], row['Invoice number']])
  expect(await readColumns()).toEqual([
    ['5.40', ''],
    ['5.40', ''],
  ])
  expect((await call(`orders/${id}/invoice`, { method: 'POST' })).status).toBeLessThan(300)
  const [invoice] = (await call('invoices')).json['items']!
  expect((await read())[0]).toMatchObject({ 'Invoice number': invoice!['number'] })
})

test('the page of the download names what an item lacks, until it is complete', async () => {
  const { app, setShirt, place } = await start()
  const clerk = await AdminClient.at(app)
  const readNotice = async () =>
    /lack data[^]*?<\/div>/.exec((await clerk.get('/admin/orders/carrier')).text)?.[0]
  await place({ country: 'DE', postalCode: '10115' }, { LAMP: 1 })
  await place(zurich, { 'SHIRT-S': 1 })
  expect(await readNotice()).toBeUndefined()
  await setShirt({ originCountry: null, weightGrams: 0 })
  expect(await readNotice()).toMatch(
    /href="\/admin\/products\/shirt".*S-000002\): Country of origin, Weight</,
  )
})
