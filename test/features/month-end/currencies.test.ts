/** The books of a German shop that also sells in złoty, francs and forints. */

import { strFromU8, unzipSync } from 'fflate'
import { describe, expect, test } from 'vitest'
import { putCode } from '#test/fixtures/checkout.ts'
import { forints, francs, zloty } from '#test/fixtures/currencies.ts'
import { buyerContact, configure, invoicingSettings } from '#test/fixtures/invoices.ts'
import { asAdmin, fetchFrom, guest, startShop } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { download, readAttachedXml, stubPdfs } from '#test/http/shop/invoices/documents.ts'
import type { OrderId, UserId } from '#util/ids.ts'

const eur = (amount: number) => ({ amount, currency: 'EUR', digits: 2 })
const pln = (amount: number) => ({ amount, currency: 'PLN', digits: 2 })
const warsaw = { postalCode: '00-001', city: 'Warszawa', country: 'PL' }
const zurich = { postalCode: '8001', city: 'Zürich', country: 'CH' }

/** Starts the shop. Its jacket sells for €150.00, and costs it €60.00. */
async function start() {
  const { app } = await startShop({ nodeConfig: { currency: 'EUR' } })
  const { node } = app
  const [shipping] = invoicingSettings.shippingRates
  const [tax] = invoicingSettings.taxRates
  await configure(app, {
    shippingRates: [
      { ...shipping!, price: 690 },
      { ...shipping!, countries: ['PL'], price: 1_290 },
      { ...shipping!, countries: ['CH'], price: 2_490 },
    ],
    taxRates: [
      tax!,
      { ...tax!, country: 'PL', rate: '23' },
      { ...tax!, country: 'CH', rate: '0', deductsHomeTax: true, exemption: { reason: 'export', note: '' } },
    ],
  })
  const jacket = { title: 'Jacket', variants: [{ sku: 'JACKET', price: eur(15_000), cost: eur(6_000) }] }
  await fetchFrom(app, '/api/admin/products/jacket', { method: 'PUT', headers: asAdmin, json: jacket })
  for (const currency of [zloty, francs, forints]) await node.currency.put(currency)
  const get = (path: string) => fetchFrom(app, `/api/admin${path}`, { headers: asAdmin })
  const getLines = async (path: string) => (await get(path)).text.trim().split('\n')
  const pay = (id: OrderId) => node.orders.change(id, { to: 'paid', reference: 'payment' })
  const order = async (currency: string | undefined, address: object = {}, discountCode?: string) => {
    const { token, user } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'JACKET', quantity: 1 } })
    const request = { key: 'k', hash: '*', contact: { ...buyerContact, ...address }, currency, discountCode }
    return (await node.orders.place(user as UserId, request)).order.id
  }
  return { app, node, get, getLines, pay, order, clerk: await AdminClient.at(app) }
}

describe('a jacket to Warsaw', () => {
  test('has its rate and its tax in euros on the invoice’s page, in its JSON and in its e-invoice', async () => {
    const { app, get, pay, order, clerk } = await start()
    await pay(await order('PLN', { ...warsaw, company: 'Żuraw', vatId: 'PL5260250274' }))
    expect((await get('/invoices/INV-000001')).json).toMatchObject({
      total: pln(71_798),
      tax: pln(13_426),
      books: {
        bookRate: '4.25',
        taxes: [{ rate: '23', net: eur(13_735), tax: eur(3_159) }],
        total: eur(16_894),
      },
    })
    const { text } = await clerk.get('/admin/invoices/INV-000001')
    expect(text).toContain('Exchange rate: 1 EUR = 4.25 PLN\nTax (EUR): €31.59\nGross (EUR): €168.94')
    expect(text).toMatch(/23% \(EUR\)[^]*€137\.35/)
    expect(readAttachedXml(await download(app, '/api/admin/invoices/INV-000001/pdf'))).toMatch(
      /TaxCurrencyCode>EUR<[^]*InvoiceCurrencyCode>PLN<[^]*"PLN">134\.26<[^]*"EUR">31\.59</,
    )
  })

  test('leaves nothing in the books if it and then its shipping are refunded at another rate', async () => {
    const { node, get, getLines, pay, order } = await start()
    const id = await order('PLN', warsaw)
    await pay(id)
    await node.currency.put({ code: 'PLN', bookRate: '4.4' })
    await node.orders.change(id, { to: 'refunded', reference: 'a', lines: [{ line: 0, quantity: 1 }] })
    await node.orders.change(id, { to: 'refunded', reference: 'b', shipping: true })
    const [header, ...rows] = await getLines('/invoices/export')
    expect(header).toMatch(/,Replaces,Book currency,Book rate,Book net,Book tax,Book gross$/)
    expect(rows).toEqual([
      expect.stringMatching(/,PLN,23,583\.72,134\.26,717\.98,.*,EUR,4\.25,137\.35,31\.59,168\.94$/),
      expect.stringMatching(/,PLN,23,.*,-660\.99,.*,EUR,4\.25,-126\.45,-29\.08,-155\.53$/),
      expect.stringMatching(/,PLN,23,.*,-56\.99,.*,EUR,4\.25,-10\.90,-2\.51,-13\.41$/),
    ])
    expect((await get('/month-end')).json).toMatchObject({
      total: { sales: eur(13_735), net: eur(0), tax: eur(0), shippingNet: eur(0), shippingGross: eur(0) },
      currencies: [{ currency: 'PLN', net: pln(0), tax: pln(0), books: { gross: eur(0) } }],
    })
    expect((await get('/reports/sales')).json['totals']).toMatchObject({ grossSales: eur(0) })
    expect((await get('/customers')).json['items']).toMatchObject([{ spent: eur(0) }])
    expect((await getLines('/orders/export'))[1]).toMatch(/,EUR,4\.25,168\.94,31\.59,168\.94,31\.59$/)
  })

  test('is reported at the rate of its order, and invoiced at that of the invoice’s day, also when replaced', async () => {
    const { node, get, pay, order, clerk } = await start()
    const id = await order('PLN', warsaw)
    await node.currency.put({ code: 'PLN', bookRate: '4.4' })
    await pay(id)
    await node.currency.put({ code: 'PLN', bookRate: '4.5' })
    await node.orders.reissueInvoice(id, 'INV-000001')
    for (const number of ['INV-000001', 'CN-000001', 'INV-000002'])
      expect((await get(`/invoices/${number}`)).json['books']).toMatchObject({
        bookRate: '4.4',
        total: eur(16_317),
      })
    expect((await get('/reports/sales')).json).toMatchObject({
      items: [{ netSales: eur(12_644), margin: eur(6_644) }],
      totals: { adjustments: eur(1_091), grossSales: eur(16_894) },
    })
    expect((await clerk.get('/admin')).text).toMatch(/Today[^€]*€168\.94/)
    expect((await get('/customers')).json['items']).toMatchObject([{ spent: eur(16_894), paid: eur(16_894) }])
    expect((await clerk.get(`/admin/customers/${id}`)).text).not.toContain('€717.98')
  })
})

test('month-end adds up book amounts, and lists each currency’s own sums and open balances', async () => {
  stubPdfs()
  const { app, get, getLines, pay, order, clerk } = await start()
  await pay(await order(undefined))
  expect((await get('/month-end')).json).not.toHaveProperty('currencies')
  for (const path of ['/invoices/export', '/orders/export', '/month-end/export?table=balances'])
    expect((await getLines(path))[0]).not.toContain('Book')
  for (const id of [await order('CHF', zurich), await order('HUF'), await order('PLN', warsaw)]) await pay(id)
  await order('HUF')
  await order(undefined)

  const { json } = await get('/month-end')
  const huf = { amount: 62_880, currency: 'HUF', digits: 0 }
  expect(json).toMatchObject({
    total: { gross: eur(15_690 + 15_871 + 16_123 + 16_894) },
    taxes: [
      { taxCountry: 'CH' },
      { taxCountry: 'DE', name: null, tax: eur(2_505 + 2_574) },
      { tax: eur(3_159) },
    ],
    currencies: [{ gross: eur(15_690) }, { currency: 'CHF' }, { gross: huf }, { currency: 'PLN' }],
    balances: {
      unpaid: { orders: 2, amount: eur(15_690 + 16_123) },
      currencies: [{ unpaid: { orders: 1, amount: eur(15_690) } }, { unpaid: { orders: 1, amount: huf } }],
    },
  })
  const month = String(json['month'])
  const response = await app.app.fetch(
    new Request(`${app.url}/api/admin/month-end/documents`, { headers: asAdmin }),
    {},
  )
  const sums = unzipSync(await response.bytes())[`currencies-${month}.csv`]!
  expect(strFromU8(sums).trim().split('\n')).toEqual([
    'Month,Currency,Net,Tax,Gross,Book currency,Book net,Book tax,Book gross',
    `${month},EUR,131.85,25.05,156.90,EUR,131.85,25.05,156.90`,
    `${month},CHF,149.19,0.00,149.19,EUR,158.71,0.00,158.71`,
    `${month},HUF,52840,10040,62880,EUR,135.49,25.74,161.23`,
    `${month},PLN,583.72,134.26,717.98,EUR,137.35,31.59,168.94`,
  ])
  expect((await getLines('/month-end/export?table=balances'))[1]).toMatch(/,unpaid,HUF,62880,EUR,161\.23$/)
  expect(await getLines('/orders/export')).toContainEqual(
    expect.stringMatching(/,HUF,62880,.*,EUR,390,161\.23,/),
  )
  expect((await clerk.get('/admin/month-end')).text).toMatch(
    /Sums by currency[^]*HUF\s62,880[^]*Open balances[^]*HUF\s62,880/,
  )
})

test('a report by discount has what a code took off in the shop’s currency', async () => {
  const { node, get, order } = await start()
  await putCode(node, 'THIRTY', { value: { type: 'amount', amount: 3_000 } })
  await order('PLN', warsaw, 'THIRTY')
  await order(undefined, {}, 'THIRTY')
  expect((await get('/reports/sales?by=discount')).json['items']).toMatchObject([
    { id: 'THIRTY', orders: 2, discount: eur(3_106 + 3_000) },
  ])
})

test('the recapitulative statement has a tax-free sale in złoty in the shop’s currency', async () => {
  const { app, get, pay } = await start()
  const vatId = 'PL5260250274'
  const json = {
    currency: 'PLN',
    lines: [{ sku: 'JACKET', quantity: 1 }],
    contact: { ...buyerContact, ...warsaw, vatId },
    taxExemption: { reason: 'intra-community' },
  }
  const placed = await fetchFrom(app, '/api/admin/orders', {
    headers: { ...asAdmin, 'idempotency-key': 'a' },
    json,
  })
  await pay(String(placed.json['id']) as OrderId)
  const { total, books } = (await app.node.invoices.get('INV-000001'))!
  expect(books!.total).toBe(Math.round(total / 4.25))
  expect((await get('/month-end')).json['euSales']).toMatchObject([{ vatId, net: eur(books!.total) }])
})
