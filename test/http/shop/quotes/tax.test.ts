/** The merchant's decisions on tax, and tables of rates. */

import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { jsonSizeBytesMax } from '#http/core/limits.ts'
import type { Destination } from '#node/shop/quotes/places.ts'
import { findTax } from '#node/shop/quotes/tax.ts'
import { configure, shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { fetchFrom, guest, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { contact, startPricedShop } from '#test/http/priced-shop.ts'
import type { UserId } from '#util/ids.ts'
import { createClient, listErrors, openAdmin } from './clients.ts'

const table = '/admin/tax/table'

async function openShop() {
  const admin = await openAdmin()
  const call = createClient(admin.app, '')
  const { quotes } = admin.app.node
  return {
    ...admin,
    call,
    shipTo: (...countries: string[]) =>
      quotes.update((settings) => ({
        ...settings,
        shippingRates: [shippingRate('Post', 490, { countries })],
      })),
    readTodo: async () => (await call('GET', 'setup')).json['steps']!.find(({ id }) => id === 'tax')!['todo'],
    importRates: (...lines: string[]) => call('POST', 'tax-rates/import', { csv: lines.join('\r\n') }),
    findRate: (place: Destination) => findTax(quotes.taxRules(), place).rates.get(null),
  }
}

describe('the tax warnings of the setup checklist and the dashboard', () => {
  test('remain until each country has a tax rate or a reason for no tax, and the merchant has chosen the VAT for other EU countries', async () => {
    const { clerk, call, fill, shipTo, readTodo, findRate } = await openShop()
    await shipTo('DE', 'AT', 'CH')
    await fill('/admin/tax/DE/new', { rate: '19' })
    expect(await readTodo()).toMatch(/^Switzerland: enter a tax rate.*other EU countries pay\.$/)
    expect((await clerk.get('/admin')).text).toContain('Orders may get the wrong tax. Switzerland')
    expect((await call('POST', 'setup/skip', { step: 'tax', skipped: true })).status).toBe(400)
    expect(listErrors(await fill('/admin/tax/CH/new', { rate: '0' }))).toEqual(['reason'])
    await fill('/admin/tax/CH/new?exempt=true', { reason: 'export' })
    expect(await readTodo()).toBe('Choose which VAT your customers in other EU countries pay.')
    await fill('/admin/tax/eu', { euVat: 'destination' })
    expect(await readTodo()).toBeNull()
    expect(findRate({ country: 'AT' })?.rate).toBe('20')
    expect(findRate({ country: 'ES', postalCode: '38001' })).toMatchObject({
      exemption: { reason: 'export' },
    })
    expect((await clerk.get('/admin')).text).not.toContain('wrong tax')
    await shipTo('DE', '*')
    expect(await readTodo()).toMatch(/^All other countries: /)
    await fill('/admin/tax/others/new?exempt=true', { reason: 'export' })
    expect(await readTodo()).toBeNull()
  })

  test('point out a country that has rates for only some of its regions', async () => {
    const { fill, shipTo, readTodo } = await openShop()
    await shipTo('DE', 'US')
    await fill('/admin/tax/DE/new', { rate: '19' })
    expect(await readTodo()).toMatch(/^United States: .*no tax\.$/)
    await fill('/admin/tax/US/new', { rate: '8', region: 'NY' })
    expect(await readTodo()).toMatch(/Your rates for United States don’t cover the whole country\.$/)
  })

  test('cover every country while an item that needs no shipping is for sale', async () => {
    const { clerk, call, fill, shipTo, readTodo } = await openShop()
    await shipTo('DE')
    await fill('/admin/tax/DE/new', { rate: '19' })
    const sell = async (status: string, requiresShipping: boolean) => {
      const variants = [{ sku: 'COURSE', price: { amount: 4_900, currency: 'USD' }, requiresShipping }]
      const product = { title: 'Course "requiresShipping":false', status, variants }
      expect((await call('PUT', 'products/course', product)).status).toBeLessThan(300)
      return await readTodo()
    }
    expect(await sell('active', true)).toBeNull()
    expect(await sell('draft', false)).toBeNull()
    expect(await sell('active', false)).toMatch(/^Items that need no shipping.*All other countries.*EU/)
    for (const path of ['/admin', '/admin/tax'])
      expect((await clerk.get(path)).text).toContain('can be ordered from any country')
    await fill('/admin/tax/eu', { euVat: 'home' })
    await fill('/admin/tax/others/new?exempt=true', { reason: 'not-registered' })
    expect(await readTodo()).toBeNull()
  })

  test('end once a small business has declared that it charges no tax', async () => {
    const { fill, readTodo } = await openShop()
    await fill('/admin/tax/others/new?exempt=true', { reason: 'small-business' })
    expect(await readTodo()).toBeNull()
  })

  test('ask for the regions that have no rate, unless the shop does not ship there', async () => {
    const { app, readTodo } = await openShop()
    const home = { country: 'CA', region: 'MB' }
    const configure = (more: object) =>
      app.node.quotes.update((settings) => ({
        ...settings,
        ...home,
        taxRates: [taxRate('CA', '12', home)],
        shippingRates: [shippingRate('Post', 0, { countries: ['CA'], ...more })],
      }))
    await configure({})
    expect(await readTodo()).toMatch(/^Canada: /)
    await configure({ only: [{ ...home, postalCodes: null }] })
    expect(await readTodo()).toBeNull()
  })

  test('ask for the shop’s own province if it decides the tax of a pickup', async () => {
    const { app, clerk, readTodo } = await openShop()
    const configure = (region: string | null) =>
      app.node.quotes.update((settings) => ({
        ...settings,
        country: 'CA',
        region,
        taxRates: [taxRate('CA', '5'), taxRate('CA', '12', { region: 'MB' })],
        shippingRates: [shippingRate('Pickup', 0, { countries: ['CA'], pickup: { instructions: 'Here' } })],
      }))
    await configure(null)
    expect(await readTodo()).toMatch(/^Pickups .* state or province/)
    expect((await clerk.get('/admin/tax')).text).toContain('state or province')
    await configure('MB')
    expect(await readTodo()).toBeNull()
  })
})

test('the tax rate form and the rates table both preserve two named taxes and a reason for no tax', async () => {
  const { fill, settings, ratePaths } = await openShop()
  const typed = { region: 'MB', rate: '5', rate2: '7', name2: 'RST', skipsShipping2: 'on' }
  expect(listErrors(await fill('/admin/tax/CA/new', typed))).toEqual(['name'])
  await fill('/admin/tax/CA/new', { ...typed, name: 'GST' })
  await fill('/admin/tax/CH/new?exempt=true', { reason: 'other', note: 'Exempt; see § 4, "UStG"' })
  const { taxRates } = settings()
  expect(taxRates[0]).toMatchObject({
    rate: '12',
    parts: [{ rate: '5' }, { name: 'RST', skipsShipping: true }],
  })
  const paths = [...(await ratePaths('/admin/tax/CA')), ...(await ratePaths('/admin/tax/CH')), table]
  for (const path of paths) {
    expect((await fill(path, {})).status).toBe(303)
    expect(settings().taxRates).toEqual(taxRates)
  }
})

describe('an imported tax table', () => {
  test('can be pasted unchanged from WooCommerce, even with translated column titles', async () => {
    const { fill, settings } = await openShop()
    const csv = readFileSync(
      new URL('../../../cases/import/woocommerce-tax-rates.csv', import.meta.url),
      'utf8',
    )
    await fill(table, { rates: csv.replace(/^.*/, 'Ländercode,Bundesland,PLZ,Stadt,Steuersatz %,,,,,') })
    const ohio = { region: 'OH', rate: '7.5', shipping: 'untaxed' }
    expect(settings().taxRates).toMatchObject([
      { country: 'AT', rate: '20', taxClass: null, shipping: 'goods' },
      { country: 'AT', rate: '10', taxClass: 'reduced-rate' },
      { ...ohio, postalPrefix: '43004' },
      { ...ohio, postalPrefix: '43016' },
      { region: 'MB', rate: '12', parts: [{ name: 'GST' }, { name: 'RST' }] },
    ])
  })

  test('can be uploaded as a file that is larger than other forms', async () => {
    const { app, clerk, settings } = await openShop()
    const lines = Array.from(
      { length: 1_500 },
      (_, index) => `US,OH,${43_000 + index},TOWN OF ${index},7.5,Sales tax,1,0,0,`,
    )
    const form = new FormData()
    form.set('file', new File([lines.join('\n')], 'tax_rates.csv'))
    const encoded = new Response(form)
    const type = encoded.headers.get('content-type')!
    const body = await encoded.text()
    expect(body.length).toBeGreaterThan(jsonSizeBytesMax)
    const { text } = await fetchFrom(app, '/admin/tax/import', { headers: clerk.headers(), type, body })
    expect(text).toMatch(/1,500 rates to create[^]*TOWN OF 0/)
    expect((await clerk.post('/admin/tax/import', readFormFields(text, 'confirm-form row'))).status).toBe(303)
    expect(settings().postalRates?.countries).toEqual(['US'])
  })

  test('is read by the columns that staff have chosen', async () => {
    const { call, findRate } = await openShop()
    const csv = 'Tarief;Land\n\n21;NL\nmuch;BE'
    const send = (text: string) =>
      call('POST', 'tax-rates/import', { csv: text, columns: 'country=Land,rate=1' })
    expect((await send(csv)).text).toContain('Line 4, rate')
    await send(csv.replace('much', '21'))
    expect(findRate({ country: 'NL' })?.rate).toBe('21')
  })

  test('in Souk’s columns is refused if a postal code has lost its leading zeros, with a suggestion', async () => {
    const { importRates } = await openShop()
    for (const [place, restored] of [
      ['US,MA,2108', '02108'],
      ['US,MA,21', '021'],
      ['US,PR,601', '00601'],
      ['ES,B,8001', '08001'],
      ['AU,NT,800', '0800'],
    ])
      expect((await importRates(`${place},,5`)).text).toContain(`did you mean ${restored}?`)
    for (const place of ['US,MD,2108', 'US,MA,021', 'US,NY,1', 'US,TN,42223'])
      expect((await importRates(`${place},,5`)).status).toBe(200)
  })

  test('is refused if a row without a state has an ambiguous four-digit postal code, unless that comes from a range or a wildcard', async () => {
    const { importRates, findRate } = await openShop()
    for (const place of ['US,,2108', 'DE,,1067'])
      expect((await importRates(`${place},,5`)).text).toContain('may have lost its first zero')
    await importRates('US,,2108;2109*;90210...90219,,5,Tax,1,0,1,')
    const find = (postalCode: string) => findRate({ country: 'US', postalCode })?.rate
    expect(['02108', '21093', '90215'].map(find)).toEqual(['5', '5', '5'])
    expect(find('21080')).not.toBe('5')
  })

  test('from WooCommerce may have ranges, wildcards, cities, compound taxes, and postal codes without their leading zeros', async () => {
    const { importRates, findRate } = await openShop()
    const response = await importRates(
      'CA,*,*,*,5,GST,1,0,1,',
      'CA,ON,,,13,HST,1,0,1,',
      'CA,ON,,,99,HST,1,0,1,',
      'CA,QC,,,9.5,QST,2,1,0,',
      'US,CA,90208...90310;941*,,9.5,,1,0,0,',
      'US,MA,1001,,6.25,,1,0,0,',
      'US,AZ,,Mesa; Tempe,8.3,,1,0,0,',
    )
    expect(response.json).toMatchObject({ repeated: 1 })
    expect(findRate({ country: 'CA', region: 'QC' })?.parts).toEqual([
      { name: 'GST', rate: '5' },
      { name: 'QST', rate: '9.975', skipsShipping: true },
    ])
    const california = ['90207', '90208', '90299', '90310', '90311', '94110'].map((postalCode) => ({
      region: 'CA',
      postalCode,
    }))
    const places = [...california, { region: 'MA', postalCode: '01001' }, { region: 'AZ', city: 'tempe' }]
    expect(places.map((place) => findRate({ country: 'US', ...place })?.rate ?? '-').join(' ')).toBe(
      '- 9.5 9.5 9.5 - 9.5 6.25 8.3',
    )
    expect(findRate({ country: 'CA', region: 'ON' })?.rate).toBe('13')
  })

  test.for([
    [['US,OH,,,5,,1,0,0,', 'US,,43004,,1,,2,0,0,'], 'Line 2 must name its state'],
    [['US,XX,,,5,,1,0,0,'], 'Line 1, region: XX is not a region'],
    [['US,OH,43016...43004,,5,,1,0,0,'], 'Line 1, postal code'],
    [['US,OH,43004 43016,,5,,1,0,0,'], 'too long for one postal code'],
    [[1, 2, 3, 4, 5].map((priority) => `US,CO,,,1,,${priority},0,0,`), 'at most 4 taxes'],
    [['DE,,,,60,A,1,0,0,', 'DE,,,,60,B,2,0,0,'], 'Line 1, rate'],
  ] as const)(
    'with the rows %j is refused with the message “%s”, and changes nothing',
    async ([lines, message]) => {
      const { importRates, settings } = await openShop()
      expect((await importRates(...lines)).text).toEqual(expect.stringContaining(message))
      expect(settings().taxRates).toEqual([])
    },
  )

  test('with 40,000 ZIP codes replaces only that country’s rates, and is not lost when other settings are edited', async () => {
    const { clerk, call, fill, importRates, findRate, settings } = await openShop()
    await importRates('DE,,,,19', 'US,,,,0,,,,not-registered', 'US,OH,,,5')
    const zip = (index: number): string => String(10_000 + 2 * index)
    const lines = Array.from(
      { length: 40_000 },
      (_, index) =>
        `US,OH,${zip(index)},TOWN OF ${index},${(5_000 + (index % 4_000)) / 1_000},County ${index},1,0,0,`,
    )
    expect((await importRates(...lines)).json).toMatchObject({ rates: 0, postalRates: 40_000 })
    expect(settings().taxRates).toMatchObject([
      { country: 'DE' },
      { exemption: { reason: 'not-registered' } },
    ])
    await fill(table, {})
    await call('PUT', 'checkout-settings', { country: 'US' })
    const findZip = (postalCode: string) => findRate({ country: 'US', region: 'OH', postalCode })?.rate
    expect([zip(0), zip(20_500), zip(39_999), '10001'].map(findZip)).toEqual(['5', '5.5', '8.999', undefined])
    expect((await clerk.get(`/admin/tax/US?q=${zip(20_500)}`)).text).toContain('County 20500')
    await clerk.post('/admin/tax/import/delete', {})
    expect(findZip(zip(0))).toBeUndefined()
    expect(settings().postalRates).toBeNull()
  })
})

test('correcting an order’s address is refused if the new address has a different tax rate', async () => {
  const { app, send } = await startPricedShop()
  await app.node.quotes.update((settings) => ({
    ...settings,
    taxRates: [taxRate('US', '10', { region: 'NY' })],
  }))
  const moved = await send(
    '/contact',
    { ...contact, region: 'OR', city: 'Portland', postalCode: '97201' },
    'PUT',
  )
  expect([moved.status, moved.json['errors']]).toMatchObject([409, [{ path: 'region' }]])
  expect((await send('/contact', { ...contact, postalCode: '10010' }, 'PUT')).status).toBe(200)
})

test('a typing error in an order’s city can still be corrected after the tax rate has changed', async () => {
  const { app, send } = await startPricedShop()
  const taxRates = [taxRate('US', '11'), taxRate('US', '12', { postalPrefix: '10010' })]
  await app.node.quotes.update((settings) => ({ ...settings, taxRates }))
  const correct = async (fields: object) => (await send('/contact', { ...contact, ...fields }, 'PUT')).status
  expect(await correct({ city: 'New York City' })).toBe(200)
  expect(await correct({ postalCode: '10010' })).toBe(409)
  expect(await correct({ region: 'OR', city: 'Portland', postalCode: '97201' })).toBe(409)
})

test('the admin’s order page warns if the order’s address had no tax rate', async () => {
  const { app } = await stockedShop()
  await configure(app.node)
  const clerk = await AdminClient.at(app)
  const isWarned = async (place: object): Promise<boolean> => {
    const { token, user } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    const request = { key: 'k', hash: '*', contact: { ...contact, ...place } }
    const { order } = await app.node.orders.place(user as UserId, request)
    return (await clerk.get(`/admin/orders/${order.id}`)).text.includes('This place had no tax rate')
  }
  expect(await isWarned({})).toBe(false)
  expect(await isWarned({ region: 'OR' })).toBe(true)
})

describe('a scheduled tax rate', () => {
  const firstDay = '2099-07-01'
  const scheduled = { rate: '21', firstDay, startsAt: '2099-06-30T22:00:00.000Z' }

  test('leaves the current rate in effect, whether rates are saved by the form, the table, an import, the EU presets or the API', async () => {
    const { clerk, call, fill, ratePaths, settings, importRates, findRate } = await openShop()
    const expectRates = (current: string) => {
      const german = settings().taxRates.filter(({ country }) => country === 'DE')
      expect(german.toSorted((one) => (one.firstDay ? 1 : -1))).toMatchObject([{ rate: current }, scheduled])
      expect(findRate({ country: 'DE' })?.rate).toBe(current)
    }
    await fill('/admin/tax/DE/new', { rate: '19' })
    await fill((await ratePaths('/admin/tax/DE'))[0]!, { rate: '21', firstDay })
    expectRates('19')
    expect((await clerk.get('/admin/tax/DE')).text).toMatch(/<small>(from|ab) [^<]*2099/)
    expect(listErrors(await fill('/admin/tax/DE/new', { rate: '22', firstDay }))).toEqual(['rate'])
    await fill((await ratePaths('/admin/tax/DE'))[1]!, {})
    await fill(table, {})
    expectRates('19')
    await importRates('DE,,,,18')
    expectRates('18')
    await importRates(`DE,,,,21,,,,,,,${firstDay}`, `AT,,,,25,,,,,,,${firstDay}`)
    expectRates('18')
    await fill('/admin/tax/eu', { euVat: 'destination' })
    expect(findRate({ country: 'AT' })?.rate).toBe('20')
    const { json } = await call('GET', 'checkout-settings')
    expect((await call('PUT', 'checkout-settings', json)).status).toBe(200)
    expectRates('18')
    await fill('/admin/checkout', { timeZone: 'Europe/Lisbon' })
    expect(settings().taxRates.find(({ rate }) => rate === '21')?.startsAt).toBe('2099-06-30T23:00:00.000Z')
  })

  test('needs a valid first day, and changes the prices on a cached page once that day has begun', async () => {
    const { app } = await stockedShop()
    const call = createClient(app, '')
    const put = (day: string) =>
      call('PUT', 'checkout-settings', {
        country: 'DE',
        taxRates: [
          { country: 'DE', rate: '10' },
          { country: 'DE', rate: '20', firstDay: day },
        ],
      })
    expect((await put('2099-02-30')).json['errors']).toMatchObject([{ path: 'taxRates.1.firstDay' }])
    const imported = await call('POST', 'tax-rates/import', { csv: 'DE,,,,21,,,,,,,31.6.2099' })
    expect(imported.text).toContain('Line 1, first day: must be a date')
    await put(firstDay)
    expect((await fetchFrom(app, '/products/lamp')).text).toContain('142.99')
    expect((await put('2020-01-01')).json['taxRates']).toMatchObject([{ rate: '20' }])
    expect((await fetchFrom(app, '/products/lamp')).text).toContain('155.99')
  })
})
