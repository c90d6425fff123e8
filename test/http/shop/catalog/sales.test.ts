/**
 * Sales and shown prices: what staff enter, and what pages, structured data, the feed, the cart and the API
 * show.
 */

import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { roundToEnding } from '#features/bulk-edits/actions.ts'
import { addTax, removeTax } from '#http/shop/catalog/shown-prices.ts'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import { configure, taxRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, guest, startShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })
const taxRates = [taxRate('DE', '19'), taxRate('DE', '7', { taxClass: 'Reduced' })]
const german = {
  country: 'DE',
  region: null,
  timeZone: 'Europe/Berlin',
  pricesIncludeTax: true,
  shippingRates: [],
  taxRates,
}
const editor = '/admin/products/lamp'

async function setUp(settings: Partial<CheckoutSettings> = {}) {
  const { app } = await startShop()
  await configure(app.node, { ...german, ...settings })
  const clerk = await AdminClient.at(app)
  const put = (variant: object, handle = 'lamp') => {
    const json = { title: handle, variants: [{ sku: handle.toUpperCase(), ...variant }] }
    return fetchFrom(app, `/api/admin/products/${handle}`, { method: 'PUT', headers: asAdmin, json })
  }
  const bulk = async (change: object, query = '') => {
    const json = { handles: ['lamp'], change, catalogVersion: app.node.catalog.version() }
    return (await fetchFrom(app, `/api/admin/products/bulk${query}`, { headers: asAdmin, json })).json
  }
  const read = async (path: string) => (await clerk.get(path)).text.replace(/\s+/g, ' ')
  const stored = async () =>
    (await fetchFrom(app, '/api/admin/products/lamp', { headers: asAdmin })).json['variants']?.[0]
  /** Returns the price and the struck-through one, after checking that all places agree on them. */
  const shown = async () => {
    const find = (text: string, pattern: RegExp) => Array.from(text.matchAll(pattern), ([, price]) => price)
    const visible = (text: string) =>
      find(/class="(?:card-)?price".*?<(?:small|\/p)/.exec(text)?.[0] ?? '', /\$([\d.]+)/g)
    const page = await read('/products/lamp')
    const prices = visible(page)
    expect(visible(await read('/products?q=lamp'))).toEqual(prices)
    expect(find(page, /"price":"([\d.]+)"/g)).toEqual(prices)
    const item = /<g:title>lamp<.*?<\/item>/.exec(await read('/feeds/google.xml'))?.[0] ?? ''
    expect(find(item, /price>([\d.]+) USD/g).reverse()).toEqual(prices)
    expect(await read('/suggestions?q=lamp')).toContain(`$${prices[0]}`)
    return prices
  }
  return { app, clerk, put, bulk, read, stored, shown }
}

test('when a sale’s end time passes, the product page and new orders return to the regular price automatically', async () => {
  const { app, put, bulk, read, shown } = await setUp()
  await put({ price: usd(9_900) })
  const start = (inMs: number) => {
    const endsAt = new Date(app.node.clusterTime.calendarMs() + inMs).toISOString()
    return bulk({ kind: 'sale-start', percent: 20, priceEnding: 99, endsAt })
  }
  const orderTotal = async () => {
    const { token } = await guest(app)
    const cart = await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 2 } })
    const contact = {
      name: 'Ada',
      email: 'ada@example.org',
      address: 'Weg 1',
      city: 'Berlin',
      postalCode: '10115',
      country: 'DE',
    }
    const request = { token, headers: { 'idempotency-key': 'k' }, json: { hash: cart.json['hash'], contact } }
    const { json } = await fetchFrom(app, '/api/orders', request)
    return json['total']?.['amount'] ?? json
  }
  expect((await start(-1))['errors']).toMatchObject([{ path: 'change.endsAt' }])
  expect((await bulk({ kind: 'sale-start', percent: 20, priceEnding: 100 }))['errors']).toMatchObject([
    { path: 'change.priceEnding' },
  ])
  await start(86_400_000)
  expect(await shown()).toEqual(['78.99', '99.00'])
  expect(await orderTotal()).toEqual(2 * 7_899)
  expect(await read('/products/lamp')).toMatch(/"priceValidUntil":"\d{4}-/)
  expect(await read('/products/lamp')).toContain('before the reduction: $99.00. Sale ends ')
  expect(await read('/feeds/google.xml')).toMatch(/effective_date>[\dT:-]{16}Z\/[\dT:-]{16}Z</)
  await start(5_000)
  await vi.waitFor(async () => expect(await shown()).toEqual(['99.00']), { timeout: 10_000 })
  expect(await orderTotal()).toBe(2 * 9_900)
})

test.each([
  [7_920, 99, 7_899],
  [7_999, 99, 7_999],
  [7_920, 0, 7_900],
  [196, 99, 196],
  [80, 99, 80],
  [0, 95, 0],
])('the price %i, rounded down to the price ending %i, is %i', (amount, ending, expected) => {
  expect(roundToEnding(amount, ending, 100)).toBe(expected)
})

test('in the EU, the struck-through price is at most the lowest price of the previous 30 days, and the admin explains why', async () => {
  const { app, put, bulk, read, stored, shown } = await setUp()
  const readApi = async () => {
    const one = await fetchFrom(app, '/api/products/lamp')
    const list = await fetchFrom(app, '/api/products')
    expect(list.json['items']).toEqual([one.json])
    return [one.json['variants']?.[0]?.['compareAtPrice']?.['amount'], one.headers.get('etag')]
  }
  await put({ price: usd(9_000), compareAtPrice: usd(20_000) })
  expect(await shown()).toEqual(['90.00'])
  expect(await read(editor)).toContain('Not shown: EU law')
  await put({ price: usd(12_000) })
  const sale = { kind: 'sale-start', percent: 30 }
  const warnings = [{ code: 'prior-price', count: 1, products: [{ handle: 'lamp' }] }]
  expect(await bulk(sale, '?dryRun=true')).toMatchObject({ warnings })
  expect(await bulk(sale)).toMatchObject({ warnings })
  expect(await shown()).toEqual(['84.00', '90.00'])
  expect(await stored()).toMatchObject({
    compareAtPrice: usd(12_000),
    priorPrice: { amount: 9_000, digits: 2 },
  })
  expect(await read(editor)).toContain('Shown as $90.00, the lowest price in the 30 days')
  expect(await read('/admin/products')).toContain('30-day rule')
  const [limited, etag] = await readApi()
  expect(limited).toBe(9_000)
  await configure(app.node, { ...german, country: 'CH', taxRates: [taxRate('CH', '8.1')] })
  await vi.waitFor(async () => expect(await shown()).toEqual(['84.00', '120.00']), 20_000)
  expect(await readApi()).toEqual([12_000, expect.not.stringContaining(String(etag))])
  expect(await bulk({ ...sale, percent: 40 })).not.toHaveProperty('warnings')
})

test('in the EU, an import’s compare-at prices are shown as given for new products, with a warning, but limited for existing products', async () => {
  const { app, shown } = await setUp()
  const load = async (prices: string) => {
    const body = `Handle,Title,Variant Price,Variant Compare At Price\nlamp,lamp,${prices}\n`
    return (await fetchFrom(app, '/api/admin/import', { headers: asAdmin, type: 'text/csv', body })).json[
      'warnings'
    ]
  }
  expect([await load('35,40'), await shown()]).toMatchObject([[{ code: 'assumption' }], ['35.00', '40.00']])
  expect(await load('35,40')).toBeUndefined()
  expect(await shown()).toEqual(['35.00', '40.00'])
  expect([await load('30,60'), await shown()]).toMatchObject([[{ code: 'prior-price' }], ['30.00', '35.00']])
})

test('a sale’s last day is interpreted in the shop’s time zone, and is preserved when staff edit the price', async () => {
  const { app, clerk, put, read, stored } = await setUp()
  await put({ price: usd(10_000) })
  const save = async (fields: { [name: string]: string }) =>
    await clerk.post(editor, { ...readFormFields((await clerk.get(editor)).text, 'product-edit'), ...fields })
  expect((await save({ 'saleLastDay.0': '2099-01-31' })).text).toContain('id="error-compareAtPrice-0"')
  const form = { action: 'sale-start', value: '15', ending: '95', lastDay: '2099-07-31' }
  expect((await clerk.post('/admin/bulk', { ...form, lastDay: '2020-01-01' })).status).toBe(400)
  expect((await clerk.post('/admin/bulk', { ...form, value: '150' })).text).toContain('such as 20')
  await clerk.post('/admin/bulk', { ...form, version: String(app.node.catalog.version()), key: 'k' })
  expect(await stored()).toMatchObject({ price: usd(8_495), saleEndsAt: '2099-07-31T22:00:00.000Z' })
  expect(await read('/admin/products')).toMatch(/On sale until [^<]*31[^<]*11:59/)
  await save({ 'price.0': '80' })
  expect(await stored()).toMatchObject({ price: usd(8_000), saleEndsAt: '2099-07-31T22:00:00.000Z' })
  for (const day of ['2020-01-01', 'soon'])
    expect((await save({ 'saleLastDay.0': day })).text).toContain('id="error-saleLastDay-0"')
  await save({ 'saleLastDay.0': '' })
  expect(await stored()).toMatchObject({ price: usd(8_000), saleEndsAt: null })
})

test('a sale keeps its end time when its price is changed by a bulk edit, an import or the API', async () => {
  const { app, clerk, put, bulk, stored } = await setUp()
  await put({ price: usd(10_000) })
  const saleEndsAt = '2099-07-31T22:00:00.000Z'
  await bulk({ kind: 'sale-start', percent: 20, endsAt: saleEndsAt })
  const expectSale = async (amount: number) =>
    expect(await stored()).toMatchObject({ price: usd(amount), compareAtPrice: usd(10_000), saleEndsAt })
  await bulk({ kind: 'price-percent', percent: -10 })
  expect(await stored()).toMatchObject({ price: usd(7_200), saleEndsAt })
  await bulk({ kind: 'price-add', amount: 1_000 })
  await bulk({ kind: 'price-set', amount: 7_200 })
  await expectSale(7_200)
  const version = String(app.node.catalog.version())
  await clerk.post('/admin/bulk', { action: 'sale-start', value: '30', version, key: 'k' })
  await expectSale(7_000)
  const body = 'Handle,Variant Price\nlamp,65.00\n'
  await fetchFrom(app, '/api/admin/import', { headers: asAdmin, type: 'text/csv', body })
  await expectSale(6_500)
  await put({ price: usd(6_000), compareAtPrice: usd(10_000) })
  await expectSale(6_000)
  await put({ price: usd(6_000) })
  expect(await stored()).toMatchObject({ compareAtPrice: null, saleEndsAt: null })
})

test('a variant that is added during a sale gets both the sale price and the sale’s end time', async () => {
  const { app, clerk, put, bulk } = await setUp()
  await put({ price: usd(10_000), options: { Size: 'S' } })
  const saleEndsAt = '2099-07-31T22:00:00.000Z'
  await bulk({ kind: 'sale-start', percent: 20, endsAt: saleEndsAt })
  const form = readFormFields((await clerk.get(editor)).text, 'product-edit')
  const review = await clerk.post(editor, { ...form, 'values.0': 'M' })
  await clerk.post(editor, readFormFields(review.text, 'product-edit'))
  const { json } = await fetchFrom(app, '/api/admin/products/lamp', { headers: asAdmin })
  expect(json['variants']).toMatchObject([{ saleEndsAt }, { price: usd(8_000), saleEndsAt }])
})

test('a German shop that enters prices without tax shows them to shoppers with tax', async () => {
  const { app, clerk, put, bulk, read, shown } = await setUp({ pricesIncludeTax: false })
  const unitPriceMeasurement = {
    quantityValue: 500,
    quantityUnit: 'g',
    referenceValue: 1,
    referenceUnit: 'kg',
  }
  await put({ price: usd(1_000), taxClass: 'Reduced', unitPriceMeasurement }, 'book')
  await put({ price: usd(500), taxable: false }, 'stamp')
  await put({ price: usd(1_000) })
  expect(await shown()).toEqual(['11.90'])
  expect(await read('/products')).toMatch(/\$10\.70.*\$21\.40\/kg.*incl\. tax.*\$11\.90.*\$5\.00/)
  expect(await read('/products/lamp')).toContain('Tax included.')
  for (const [range, isFound] of [
    ['from=11.90&to=11.90', true],
    ['to=11.89', false],
    ['from=11.91', false],
  ] as const)
    expect((await read(`/products?q=lamp&${range}`)).includes('class="product-card"')).toBe(isFound)
  await clerk.post('/cart/items', { key: 'the-key-of-the-form', sku: 'LAMP', quantity: '2' })
  expect(await read('/cart')).toMatch(/\$11\.90 each with tax, \$10\.00 without.*id="total">\$23\.80/)
  await bulk({ kind: 'sale-start', percent: 10, priceEnding: 0 })
  expect(await shown()).toEqual(['10.00', '11.90'])
  await configure(app.node)
  await vi.waitFor(async () => expect(await shown()).toEqual(['8.40', '10.00']), 20_000)
})

test('`removeTax` returns the highest net amount whose price with tax does not exceed the given amount', async () => {
  await fc.assert(
    fc.property(fc.nat(1_000_000_000), fc.constantFrom('0', '7', '8.875', '19', '100'), (gross, rate) => {
      const net = removeTax(gross, rate)
      expect(addTax(net, rate)).toBeLessThanOrEqual(gross)
      expect(addTax(net + 1, rate)).toBeGreaterThan(gross)
    }),
  )
})

test('an import reports how many variants it makes untaxed, and a bulk action makes them taxable again', async () => {
  const { app, clerk, put, read } = await setUp()
  await put({ price: usd(100) })
  await put({ price: usd(100) }, 'mug')
  const body =
    'Handle,Title,Option1 Name,Option1 Value,Variant Price,Variant Taxable\n' +
    'hat,Hat,Size,S,1,FALSE\nhat,,,M,1,FALSE\nhat,,,L,1,TRUE\nlamp,lamp,,,1,FALSE\n'
  const load = async (query: string) =>
    (await fetchFrom(app, `/api/admin/import${query}`, { headers: asAdmin, type: 'text/csv', body })).json[
      'variantsUntaxed'
    ]
  expect(await load('?dryRun=true')).toBe(3)
  expect(await load('')).toBe(3)
  expect(await load('')).toBeUndefined()
  const countUntaxed = async () =>
    (await fetchFrom(app, '/api/admin/products?untaxed=true', { headers: asAdmin })).json['total']
  expect(await countUntaxed()).toBe(2)
  const form = {
    ...readFormFields(await read('/admin/products?untaxed=true'), 'selectable'),
    action: 'taxable',
    scope: 'all',
  }
  expect((await clerk.post('/admin/bulk', form)).text).toContain('2 products to update.')
  await clerk.post('/admin/bulk', { ...form, version: String(app.node.catalog.version()), key: 'k' })
  expect(await countUntaxed()).toBe(0)
})

test('a scheduled sale is hidden from shoppers until it starts, and then appears on pages, in filters and in the feed automatically', async () => {
  const { app, put, bulk, read, stored, shown } = await setUp()
  await put({ price: usd(10_000) })
  const endsAt = '2099-07-31T22:00:00.000Z'
  await bulk({ kind: 'sale-start', percent: 20, startsAt: '2099-07-01T00:00:00Z', endsAt })
  expect(await shown()).toEqual(['100.00'])
  for (const path of ['/api/products', '/api/products/lamp', '/products/lamp', '/feeds/google.xml'])
    expect(await read(path)).not.toContain('2099')
  const isCheap = async () => (await read('/api/products?minPrice=7000&maxPrice=7000')).includes('"lamp"')
  expect(await isCheap()).toBe(false)
  const startsAt = new Date(app.node.clusterTime.calendarMs() + 500).toISOString()
  await bulk({ kind: 'sale-start', percent: 30, startsAt })
  await vi.waitFor(async () => expect(await shown()).toEqual(['70.00', '100.00']), { timeout: 10_000 })
  expect(await stored()).toMatchObject({ saleEndsAt: endsAt })
  await expect.poll(isCheap).toBe(true)
  await expect.poll(() => read('/products')).toContain('70.00')
  await expect.poll(() => read('/feeds/google.xml')).toContain('70.00')
})

test('a sale can be scheduled by form, import or API, survives price changes, and can be canceled', async () => {
  const { app, clerk, put, bulk, read, stored } = await setUp()
  const scheduledSale = {
    price: usd(8_000),
    startsAt: '2099-06-30T22:00:00.000Z',
    endsAt: '2099-07-31T22:00:00.000Z',
  }
  const save = async (fields: { [name: string]: string }) =>
    await clerk.post(editor, { ...readFormFields((await clerk.get(editor)).text, 'product-edit'), ...fields })
  const load = (body: string, type = 'text/csv') =>
    fetchFrom(app, '/api/admin/import?restore=true', { headers: asAdmin, type, body })
  const download = async (format: string) =>
    (await fetchFrom(app, `/api/admin/export?format=${format}`, { headers: asAdmin })).text
  await put({ price: usd(10_000) })
  const unscheduledVersion = app.node.catalog.version()
  await put({ price: usd(10_000), scheduledSale })
  const csv = await download('csv')
  const jsonl = await download('jsonl')
  const days = { firstDay: '2099-07-01', lastDay: '2099-07-31' }
  const ways = {
    editor: () =>
      save({
        'scheduledPrice.0': '80',
        'scheduledFirstDay.0': days.firstDay,
        'scheduledLastDay.0': days.lastDay,
      }),
    bulk: () =>
      clerk.post('/admin/bulk', {
        action: 'sale-start',
        value: '20',
        ...days,
        version: String(app.node.catalog.version()),
        key: 'k',
      }),
    csv: () => load(csv),
    jsonl: () => load(jsonl, 'application/jsonl'),
    days: () =>
      load(
        'Variant SKU,Scheduled Sale Price,Scheduled Sale Start,Scheduled Sale End\n' +
          'LAMP,80,2099-07-01,2099-07-31\n',
      ),
    woocommerce: () =>
      load(
        'Type,SKU,Name,Regular price,Sale price,Date sale price starts,Date sale price ends\n' +
          'simple,LAMP,lamp,100,80,2099-07-01 0:00:00,2099-07-31 23:59:59\n',
      ),
  }
  for (const [way, schedule] of Object.entries(ways)) {
    await bulk({ kind: 'sale-cancel' })
    expect(await stored()).not.toHaveProperty('scheduledSale')
    await schedule()
    expect({ way, variant: await stored() }).toMatchObject({
      way,
      variant: { price: usd(10_000), scheduledSale },
    })
  }
  await put({ price: usd(11_000) })
  await save({ 'price.0': '120' })
  await load('Variant SKU,Variant Price\nLAMP,130\n')
  expect(await stored()).toMatchObject({ price: usd(13_000), scheduledSale })
  expect(await read('/admin/products')).toContain('Sale from ')
  expect((await save({ 'scheduledFirstDay.0': '' })).text).toContain('id="error-scheduledFirstDay-0"')
  const version = app.node.catalog.version()
  await clerk.post(`${editor}/back`, {
    to: String(unscheduledVersion),
    version: String(version),
    key: 'back',
  })
  expect(await stored()).not.toHaveProperty('scheduledSale')
})

test('a bulk adjustment of prices outlasts the end of a sale, and the start of a scheduled one', async () => {
  const { put, bulk, stored } = await setUp()
  const scheduledSale = { price: usd(1_000), startsAt: '2099-06-30T22:00:00.000Z', endsAt: null }
  await put({ price: usd(1_499), compareAtPrice: usd(1_900), scheduledSale })
  await bulk({ kind: 'price-percent', percent: 10 })
  expect(await stored()).toMatchObject({ price: usd(1_649), scheduledSale: { price: usd(1_100) } })
  await bulk({ kind: 'price-add', amount: 10 })
  await bulk({ kind: 'sale-end' })
  expect(await stored()).toMatchObject({ price: usd(2_100), scheduledSale: { price: usd(1_110) } })
})

test('the preview of a new price for a variant on sale says that its regular price stays', async () => {
  const { app, put, bulk } = await setUp()
  await put({ price: usd(1_499), compareAtPrice: usd(1_900) })
  const list = { headers: asAdmin, type: 'text/csv', body: 'SKU,Price\nLAMP,16\n' }
  const imported = (await fetchFrom(app, '/api/admin/import?dryRun=true', list)).json
  for (const { warnings } of [imported, await bulk({ kind: 'price-set', amount: 1_600 }, '?dryRun=true')])
    expect(JSON.stringify(warnings)).toContain('Their regular price stays')
})

test('a sale keeps its last day if its product is exported as CSV, deleted and imported', async () => {
  const { app, put, stored } = await setUp()
  const saleEndsAt = '2099-07-31T22:00:00.000Z'
  const load = (body: string) =>
    fetchFrom(app, '/api/admin/import?restore=true', { headers: asAdmin, type: 'text/csv', body })
  await put({ price: usd(1_499), compareAtPrice: usd(1_900), saleEndsAt })
  const { text } = await fetchFrom(app, '/api/admin/export', { headers: asAdmin })
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'DELETE', headers: asAdmin })
  await load(text)
  expect(await stored()).toMatchObject({ price: usd(1_499), saleEndsAt })
  await load(text.replace(saleEndsAt, '2099-08-01'))
  expect(await stored()).toMatchObject({ saleEndsAt: '2099-08-01T22:00:00.000Z' })
  await load(text.replace(saleEndsAt, '2020-01-01'))
  expect(await stored()).toMatchObject({ price: usd(1_900), compareAtPrice: null })
})

test.for([
  { name: 'a sale', price: 1, changes: [{ kind: 'sale-start', percent: 20 }] },
  { name: 'a second sale', price: 2, changes: [50, 20].map((percent) => ({ kind: 'sale-start', percent })) },
  ...[{ endsAt: '2099-01-01T00:00:00Z' }, { startsAt: '2099-01-01T00:00:00Z' }].map((time) => ({
    name: `an adjusted sale with ${Object.keys(time)[0]}`,
    price: 2,
    changes: [
      { kind: 'sale-start', percent: 50, ...time },
      { kind: 'price-percent', percent: -50 },
    ],
  })),
])('$name that rounding leaves without a reduction is no sale', async ({ price, changes }) => {
  const { put, bulk, stored } = await setUp()
  await put({ price: usd(price) })
  for (const change of changes) await bulk(change)
  const variant = (await stored())!
  expect(variant).toMatchObject({ compareAtPrice: null, saleEndsAt: null })
  expect(variant['scheduledSale'] ?? null).toBeNull()
  expect(variant['price']).toMatchObject(usd(changes.at(-1)!.kind === 'sale-start' ? price : 1))
})
