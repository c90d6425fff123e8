/** Unit prices and the notes on tax and shipping: how they are entered, and where they are shown. */

import { expect, test, vi } from 'vitest'
import { legalSetting } from '#node/shop/content/legal.ts'
import { configure, putCode, shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { parseHandle } from '#util/ids.ts'

const usd = (amount: number) => ({ amount, currency: 'USD' })
const grams = (quantityValue: number) => ({
  quantityValue,
  quantityUnit: 'g',
  referenceValue: 1,
  referenceUnit: 'kg',
})
const large = {
  id: 'L',
  sku: 'L',
  options: { Size: 'L' },
  price: usd(1_500),
  unitPriceMeasurement: grams(1_000),
}
const small = { ...large, id: 'S', sku: 'S', options: { Size: 'S' }, price: usd(490) }
const variants = [large, { ...small, compareAtPrice: usd(600), unitPriceMeasurement: grams(250) }]
const german = { country: 'DE', region: null, pricesIncludeTax: true, taxRates: [taxRate('DE', '19')] }
const list = '/products?q=tea'

const put = (app: TestNode, json: unknown) =>
  fetchFrom(app, '/api/admin/products/tea', { method: 'PUT', headers: asAdmin, json })

async function setUp() {
  const { app } = await startShop()
  await put(app, { title: 'Tea', variants })
  const browser = new AdminClient(app)
  await browser.post('/cart/items', { key: 'the-key-of-the-form', variant: 'S', quantity: '2' })
  const read = async (path: string): Promise<string> =>
    (await browser.get(path)).text.replace(/<[^>]*>/g, ' ').replace(/\s+/g, ' ')
  const measurements = () =>
    app.node.catalog.product(parseHandle('tea'))?.variants.map((one) => one.unitPriceMeasurement)
  return { app, browser, read, measurements }
}

test('the unit price appears next to the price on every page and in the API, in the shop’s language', async () => {
  const { app, browser, read } = await setUp()
  for (const path of [list, '/suggestions?q=tea', '/products/tea?variant=S', '/cart', '/checkout']) {
    expect(await read(path), path).toEqual(expect.stringContaining('$19.60/kg'))
  }
  const pricePerUnit = { price: { ...usd(1_960), digits: 2 }, referenceValue: 1, referenceUnit: 'kg' }
  expect((await browser.get('/api/cart')).json).toMatchObject({ items: [{ pricePerUnit }] })
  expect((await browser.get('/api/suggestions?q=tea')).json).toMatchObject({ products: [{ pricePerUnit }] })
  expect((await browser.get('/api/products')).json).toMatchObject({
    items: [{ variants: [{ pricePerUnit: { price: usd(1_500) } }, { pricePerUnit }] }],
  })
  expect(await read('/products/tea')).toContain(
    '"price":"4.90","priceCurrency":"USD",' +
      '"referenceQuantity":{"@type":"QuantitativeValue","value":250,"unitCode":"GRM"',
  )
  const bags = { quantityValue: 1_500, quantityUnit: 'item', referenceValue: 100, referenceUnit: 'item' }
  await put(app, { title: 'Tea', variants: [{ ...small, unitPriceMeasurement: bags }] })
  await fetchFrom(app, '/api/admin/shop', { method: 'PUT', headers: asAdmin, json: { locale: 'de' } })
  expect(await read('/products/tea')).toContain('Inhalt: 1.500 Stück (0,33 $/100 Stück)')
  expect(await read('/cart')).toContain('0,33 $/100 Stück')
})

test('a product with unit prices can be sent back to the API unchanged, and an invalid measurement is reported with its field', async () => {
  const { app, measurements } = await setUp()
  expect((await put(app, (await fetchFrom(app, '/api/products/tea')).json)).status).toBe(200)
  expect(measurements()).toEqual([grams(1_000), grams(250)])
  const unitPriceMeasurement = { ...grams(1), referenceUnit: 'l' }
  expect(
    (await put(app, { title: 'Tea', variants: [{ ...small, unitPriceMeasurement }] })).json,
  ).toMatchObject({
    errors: [{ path: 'variants.0.unitPriceMeasurement.referenceUnit' }],
  })
})

test('the product form can set, preserve and clear a variant’s measurement, and shows invalid input again with an error', async () => {
  const { app, measurements } = await setUp()
  const clerk = await AdminClient.at(app)
  const path = '/admin/products/tea'
  const save = async (fields: { [name: string]: string }) =>
    await clerk.post(path, { ...readFormFields((await clerk.get(path)).text, 'product-edit'), ...fields })
  for (const [input, typed] of [
    ['quantity', '250'],
    ['quantity', '0 g'],
    ['reference', '1 l'],
    ['reference', '0.5 kg'],
  ] as const) {
    const { status, text } = await save({ [`${input}.1`]: typed })
    expect(status).toBe(400)
    expect(readFormFields(text, 'product-edit')[`${input}.1`]).toEqual(typed)
    expect(text).toContain(`id="error-${input}-1"`)
  }
  await save({ 'price.0': '16' })
  expect(measurements()).toEqual([grams(1_000), grams(250)])
  await save({ 'quantity.0': '', 'quantity.1': '0,75L', 'reference.1': '' })
  expect(measurements()).toEqual([null, { ...grams(0.75), quantityUnit: 'l', referenceUnit: 'l' }])
  expect((await clerk.get(path)).text).toContain('250 g, priced per 1 kg → 0.75 l, priced per 1 l')
})

test.each([
  [
    '500.00,ML,100,ml',
    { quantityValue: 500, quantityUnit: 'ml', referenceValue: 100, referenceUnit: 'ml' },
    0,
  ],
  ['80,g,,', grams(80), 0],
  [',,,', null, 0],
  ['0.00,,0,', null, 0],
  ['80,g,1,l', grams(250), 1],
  ['80,g,1,sack', grams(250), 1],
  ['80,,1,kg', grams(250), 1],
  ['much,g,,', grams(250), 1],
])(
  'an import with the unit price cells "%s" sets or clears the measurement, or leaves it unchanged with a warning',
  async (cells, expected, warnings) => {
    const { app, measurements } = await setUp()
    const titles = ['total measure', 'total measure unit', 'base measure', 'base measure unit']
    const body = `SKU,${titles.map((title) => `Unit price ${title}`).join()}\nS,${cells}\n`
    const { json } = await fetchFrom(app, '/api/admin/import', { headers: asAdmin, type: 'text/csv', body })
    expect(measurements()).toEqual([grams(1_000), expected])
    expect(json['warnings']?.length ?? 0).toEqual(warnings)
  },
)

test('the tax and shipping notes next to a price reflect the shop’s rates and the variant, and link to the shipping policy', async () => {
  const { app, browser, read } = await setUp()
  const { settings } = app.node
  expect(await read('/products/tea')).not.toMatch(/tax|shipping/i)
  await configure(app.node, { shippingRates: [shippingRate('Post', 500)] })
  expect(await read('/products/tea')).toContain(
    'Tax is added at checkout. Shipping is calculated at checkout.',
  )
  expect(await read(list)).not.toContain('plus tax')
  await configure(app.node)
  expect(await read(list)).toContain('plus tax, plus shipping')
  await configure(app.node, german)
  await app.node.content.replacePages([{ name: 'delivery', title: 'Delivery', text: 'By post' }], 0)
  await settings.write(legalSetting, { ...legalSetting.initial, pages: { shipping: 'delivery' } }, 0)
  for (const path of [list, '/suggestions?q=tea'])
    expect(await read(path)).toContain('incl. tax, plus shipping')
  for (const path of [list, '/products/tea'])
    expect((await browser.get(path)).text).toContain('<a href="/pages/delivery">Shipping ')
  await put(app, { title: 'Tea', variants: [{ ...small, taxable: false, requiresShipping: false }] })
  expect(await read(list)).toMatch(/no tax charged [^,]/)
})

test('a shop without tax rates says "No tax is charged" instead of "tax included"', async () => {
  const { app, read } = await setUp()
  await configure(app.node, { ...german, taxRates: [], shippingRates: [] })
  expect(await read(list)).toContain('no tax charged, free shipping')
  for (const path of ['/products/tea', '/cart', '/checkout'])
    expect(await read(path)).toContain('No tax is charged.')
})

test('a list does not say “plus shipping” of a product that ships free by a rate or a promotion', async () => {
  const { app, read } = await setUp()
  const setMinimum = (freeFrom: number) =>
    configure(app.node, {
      ...german,
      pricesIncludeTax: false,
      shippingRates: [shippingRate('Parcel', 490, { countries: ['DE'], freeFrom })],
    })
  const expectNote = async (note: string) => {
    for (const path of [list, '/suggestions?q=tea']) expect(await read(path), path).toContain(note)
  }
  await setMinimum(490)
  await expectNote('free shipping (Germany)')
  // The minimum counts the entered price of 4.90, and not the shown price of 5.83.
  await setMinimum(500)
  await expectNote('plus shipping')
  await putCode(app.node, 'SHIP', { isAutomatic: true, title: 'On us', value: { type: 'free-shipping' } })
  await expectNote('free shipping (Germany)')
})

test('a list does not test its products against promotions that give no free shipping', async () => {
  const { app, read } = await setUp()
  await configure(app.node, {
    ...german,
    shippingRates: [shippingRate('Parcel', 490, { countries: ['DE'] })],
  })
  const value = { type: 'multi-buy', buy: 3, pay: 2 } as const
  await putCode(app.node, 'THREE', { isAutomatic: true, title: '3 for 2', value })
  using listAll = vi.spyOn(app.node.quotes, 'listAdvertised')
  expect(await read(list)).toContain('plus shipping')
  expect(listAll).not.toHaveBeenCalled()
  expect(await read('/products/tea')).toContain('3 for 2')
  expect(listAll).toHaveBeenCalled()
})

test('a list filters and sorts by the prices that it shows, with the tax of each class', async () => {
  const { app } = await startShop()
  const setRate = (reduced: string) =>
    configure(app.node, {
      ...german,
      pricesIncludeTax: false,
      taxRates: [taxRate('DE', '19'), taxRate('DE', reduced, { taxClass: 'reduced' })],
    })
  const sell = (handle: string, amount: number, fields = {}) => {
    const json = { title: handle, variants: [{ price: usd(amount), ...fields }] }
    return fetchFrom(app, `/api/admin/products/${handle}`, { method: 'PUT', headers: asAdmin, json })
  }
  const find = async (query: string, sort = 'price') => {
    const { text } = await fetchFrom(app, `/products?sort=${sort}&${query}`)
    return [...new Set(text.match(/(?<=href="\/products\/)\w+/g))]
  }
  await setRate('7')
  await sell('book', 1_000, { taxClass: 'reduced' })
  await sell('lamp', 950)
  expect(await find('to=11')).toEqual(['book'])
  expect(await find('from=11&available=true')).toEqual(['lamp'])
  await sell('stamp', 1_100, { taxable: false })
  expect(await find('')).toEqual(['book', 'stamp', 'lamp'])
  expect(await find('', '-price')).toEqual(['lamp', 'stamp', 'book'])
  expect(await find('from=11&to=11')).toEqual(['stamp'])
  await setRate('15')
  expect(await find('')).toEqual(['stamp', 'lamp', 'book'])
})
