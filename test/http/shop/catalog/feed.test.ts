/** The product feed for Google Merchant Center. */

import { gunzipSync } from 'node:zlib'
import { expect, test, vi } from 'vitest'
import type { AppContext } from '#http/core/context.ts'
import { untranslated } from '#http/core/ui/i18n/translator.ts'
import { FeedSegments } from '#http/shop/catalog/feed/segments.ts'
import type { NodeApi } from '#node/api.ts'
import { backorderSetting } from '#node/shop/stock/backorders.ts'
import { allowBackorders, taxRate, configure, setStock } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, startShop, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { CacheBudget } from '#util/cache-budget.ts'

const path = '/feeds/google.xml'
const price = { amount: 490, currency: 'USD' }

async function load(app: TestNode, products: readonly object[]): Promise<void> {
  const body = products.map((product) => JSON.stringify(product)).join('\n')
  const { json } = await fetchFrom(app, '/api/admin/import', {
    headers: asAdmin,
    type: 'application/jsonl',
    body,
  })
  expect(json['rejected']).toEqual([])
}

async function readItems(app: TestNode): Promise<{ [attribute: string]: string }[]> {
  const { text } = await fetchFrom(app, path)
  expect(text).toMatch(/^<\?xml[^]*<\/channel><\/rss>\n$/)
  return [...text.matchAll(/<item>(.*)<\/item>/g)].map(([, item = '']) =>
    Object.fromEntries(
      [...item.matchAll(/<g:(\w+)>([^<]*)<\/g:\1>/g)].map(([, name, value]) => [name, value]),
    ),
  )
}

test('the product feed has one item per variant of each active product, with a link that selects that variant', async () => {
  const { app } = await stockedShop()
  await setStock(app.node, 'SHIRT-M', 0)
  const [lamp, ...shirts] = await readItems(app)
  expect(lamp).toEqual({
    id: expect.stringMatching(/^[\w-]{1,50}$/),
    title: 'Brass Lamp',
    description: 'Brass Lamp',
    link: `${app.url}/products/lamp`,
    product_type: 'lamps',
    condition: 'new',
    availability: 'in_stock',
    price: '129.99 USD',
    identifier_exists: 'no',
  })
  const shared = { item_group_id: 'shirt', brand: 'Loom Street', description: 'Cool in summer.' }
  expect(shirts).toMatchObject([
    { ...shared, size: 'S', availability: 'in_stock', image_link: 'https://images.example/shirt.jpg' },
    { ...shared, size: 'M', availability: 'out_of_stock', title: 'Linen Shirt – M', price: '52.00 USD' },
  ])
  const { search } = new URL(shirts[1]!['link']!)
  expect((await fetchFrom(app, `/products/shirt${search}`)).text).toContain('SKU: SHIRT-M')
})

test('a valid barcode is converted to a GTIN, and an item with any barcode is never marked as having no identifier', async () => {
  const { app } = await startShop()
  const gtins = {
    '01234565': '012345000065',
    '04252614': '042100005264',
    '36000291452': '036000291452',
    '0-306-40615-2': '9780306406157',
    'ISBN 978–0–306–40615–7': '9780306406157',
    '080442957x': '9780804429573',
    '96385074': '96385074',
    '4006381333932': undefined,
    // For use within a store or company, and a coupon.
    '2001234567893': undefined,
    '412345678903': undefined,
    '9912345678909': undefined,
  }
  const variants = Object.keys(gtins).map((barcode) => ({ price, barcode, options: { Code: barcode } }))
  await load(app, [{ handle: 'codes', title: 'Codes', variants }])
  const items = await readItems(app)
  expect(Object.fromEntries(items.map((item) => [item['attribute_value'], item['gtin']]))).toEqual(gtins)
  expect(items.filter((item) => 'identifier_exists' in item)).toEqual([])
})

test('the feed’s values are escaped, and fit Google’s length limits and units', async () => {
  const { app } = await startShop()
  const measured = (
    quantityValue: number,
    quantityUnit: string,
    referenceValue: number,
    referenceUnit: string,
  ) => ({
    price,
    options: { Pack: quantityUnit },
    unitPriceMeasurement: { quantityValue, quantityUnit, referenceValue, referenceUnit },
  })
  const sale = { id: 'ä'.repeat(51), barcode: '4006381333931', compareAtPrice: { ...price, amount: 600 } }
  const variants = [
    { ...measured(0.375, 'l', 1, 'l'), ...sale, weightGrams: 400 },
    measured(255, 'mm', 1, 'm'),
    measured(2, 'm2', 3, 'm2'),
  ]
  const description = '<p>Salt &amp; ]]&gt; &lt;pepper&gt;&#8;&#xffff;</p>'
  const images = [
    { src: '//images.example/a b.jpg' },
    { src: 'javascript:1' },
    { src: 'https://b.example/?a&b' },
  ]
  await load(app, [{ handle: 'h'.repeat(60), title: '🍵'.repeat(100), description, images, variants }])
  const [bottle, ribbon, tile] = await readItems(app)
  expect(bottle).toMatchObject({
    id: expect.stringMatching(/^\w{32}$/),
    item_group_id: expect.stringMatching(/^\w{32}$/),
    title: `${'🍵'.repeat(73)} – l`,
    description: 'Salt &amp; ]]&gt; &lt;pepper&gt; ',
    image_link: 'https://images.example/a%20b.jpg',
    additional_image_link: 'https://b.example/?a&amp;b',
    price: '6.00 USD',
    sale_price: '4.90 USD',
    gtin: '4006381333931',
    shipping_weight: '400 g',
    unit_pricing_measure: '375 ml',
    unit_pricing_base_measure: '1 l',
    attribute_name: 'Pack',
  })
  expect(ribbon).toMatchObject({ title: `${'🍵'.repeat(72)} – mm`, unit_pricing_measure: '25.5 cm' })
  expect(tile?.['unit_pricing_measure']).toBe('2 sqm')
  expect(tile?.['unit_pricing_base_measure']).toBeUndefined()
})

test('concurrent feed downloads together do a bounded amount of work per event loop tick, even with many drafts or a large product', async () => {
  const { app } = await startShop()
  const drafts = Array.from({ length: 600 }, (_, at) => ({
    handle: `d${at}`,
    title: 'Draft',
    status: 'draft',
  }))
  const variants = Array.from({ length: 600 }, (_, at) => ({ price, options: { Size: String(at) } }))
  await load(app, [
    ...drafts.map((draft) => ({ ...draft, variants: [{ price }] })),
    { handle: 'large', title: 'Large', description: 'word '.repeat(200), variants },
  ])
  const { catalog } = app.node
  const currency = catalog.currency()
  const all = catalog.allProductJson.bind(catalog)
  let work = 0
  let workMax = 0
  let isRunning = true
  const count = (): boolean => (workMax = Math.max(workMax, (work += 1))) < 0
  vi.spyOn(catalog, 'allProductJson').mockImplementation((after) =>
    Iterator.from(all(after)).filter(() => !count()),
  )
  // Each item reads the currency once.
  vi.spyOn(catalog, 'currency').mockImplementation(() => {
    count()
    return currency
  })
  const tick = (): void => {
    work = 0
    if (isRunning) setImmediate(tick)
  }
  tick()
  const feeds = await Promise.all([1, 2, 3, 4].map(() => readItems(app)))
  isRunning = false
  expect(feeds.map(({ length }) => length)).toEqual([600, 600, 600, 600])
  expect(workMax).toBeLessThan(200)
})

const toProduct = (handle: string) => ({ handle, title: handle, variants: [{ sku: handle, price }] })

/** Starts a shop whose feed has several segments. `renders` is called once for each that is rendered. */
async function startSegmentedShop() {
  const { app } = await startShop()
  await load(
    app,
    Array.from({ length: 600 }, (_, at) => toProduct(`p${at}`)),
  )
  return { app, renders: vi.spyOn(app.node.catalog, 'allProductJson') }
}

test('a repeated feed download is up to date, and renders only the segments that have changed', async () => {
  const { app, renders } = await startSegmentedShop()
  const { node } = app
  const readAfter = async (change: Promise<unknown>, handle = 'p300') => {
    await change
    renders.mockClear()
    const items = await readItems(app)
    const item = items.find(({ title }) => title === handle)
    return { ...item, count: items.length, rendered: renders.mock.calls.length }
  }
  expect((await readAfter(setStock(node, 'p300', 9))).rendered).toBeGreaterThan(3)
  expect(await readAfter(setStock(node, 'p300', 1))).toMatchObject({ rendered: 0, count: 600 })
  expect(await readAfter(setStock(node, 'p300', 0))).toMatchObject({
    rendered: 1,
    availability: 'out_of_stock',
  })
  const backordered = await readAfter(allowBackorders(node, 'p300', 0))
  expect(backordered).toMatchObject({ rendered: 1, availability: 'backorder' })
  const later = { ...backorderSetting.initial, shipsWithinDays: 77 }
  expect(await readAfter(node.settings.write(backorderSetting, later, 0))).toMatchObject({ rendered: 1 })
  const edit = load(app, [{ ...toProduct('p300'), vendor: 'Kiln' }])
  expect(await readAfter(edit)).toMatchObject({ rendered: 1, brand: 'Kiln' })
  for (const handle of ['a', 'p300a', 'z']) {
    const added = await readAfter(load(app, [toProduct(handle)]), handle)
    expect(added).toMatchObject({ title: handle })
    expect(added.rendered).toBeLessThanOrEqual(3)
    const deletion = fetchFrom(app, `/api/admin/products/${handle}`, { method: 'DELETE', headers: asAdmin })
    expect(await readAfter(deletion)).toMatchObject({ count: 600 })
  }
  const taxed = configure(node, { country: 'DE', region: null, taxRates: [taxRate('DE', '10')] })
  expect(await readAfter(taxed)).toMatchObject({ price: '5.39 USD' })
})

test('a feed request with a forged host or query neither bypasses the cache nor changes the feed’s links', async () => {
  const { app, renders } = await startSegmentedShop()
  const forged = new Request(`http://evil.example${path}?new`, { headers: { 'accept-encoding': 'gzip' } })
  const response = await app.app.fetch(forged)
  const [packed, { text }] = await Promise.all([response.bytes(), fetchFrom(app, path)])
  expect(gunzipSync(packed).toString() === text).toBe(true)
  expect(text.includes('evil')).toBe(false)
  expect(renders.mock.calls.flat()).toEqual([...new Set(renders.mock.calls.flat())])
})

test('feed segments that don’t fit the cache’s memory limit are rendered again for each download', async () => {
  const { app, renders } = await startSegmentedShop()
  const segments = new FeedSegments(new CacheBudget(30_000))
  const read = () =>
    Array.fromAsync(
      segments.read({ node: app.node as NodeApi, shopUrl: app.url, i18n: untranslated } as AppContext),
    )
  const first = await read()
  const all = renders.mock.calls.length
  renders.mockClear()
  expect(await read()).toEqual(first)
  expect(renders.mock.calls.length).toBeGreaterThan(0)
  expect(renders.mock.calls.length).toBeLessThan(all)
})

test('the feed cache holds uncompressed texts only in spare memory, and drops them to make room for new segments', async () => {
  const { app, renders } = await startSegmentedShop()
  const sizeBytesMax = 200_000
  const segments = new FeedSegments(new CacheBudget(sizeBytesMax))
  const measureKeptBytes = async (): Promise<number> => {
    const chunks = await Array.fromAsync(
      segments.read({ node: app.node as NodeApi, shopUrl: app.url, i18n: untranslated } as AppContext),
    )
    const kept = chunks.filter((chunk) => Object.is(segments.getText(chunk), segments.getText(chunk)))
    return kept.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  }
  const beforeBytes = await measureKeptBytes()
  expect(beforeBytes).toBeLessThan(sizeBytesMax)
  const added = Array.from({ length: 600 }, (_, number) => toProduct(`q${number}`))
  await load(app, added)
  expect(await measureKeptBytes()).toBeLessThan(beforeBytes)
  renders.mockClear()
  await measureKeptBytes()
  expect(renders).not.toHaveBeenCalled()
})

test('the feed is gzip-compressed if the client accepts that, and its downloads are rate-limited', async () => {
  const { app } = await stockedShop({
    http: { budgets: { feeds: { address: { perSecond: 0.001, burst: 2 } } } },
  })
  const headers = { 'accept-encoding': 'br, gzip' }
  const packed = await app.app.fetch(new Request(app.url + path, { headers }))
  expect(packed.headers.get('content-encoding')).toBe('gzip')
  expect(gunzipSync(await packed.bytes()).toString()).toBe((await fetchFrom(app, path)).text)
  await fetchFrom(app, path)
  expect((await fetchFrom(app, path)).status).toBe(429)
})

test.each(['gzip', 'identity'])(
  'an error while rendering the feed aborts the download (encoding: %s)',
  async (encoding) => {
    const { app } = await stockedShop()
    vi.spyOn(app.node.catalog, 'allProductJson').mockImplementation(() => {
      throw new Error('unreadable')
    })
    await expect(fetchFrom(app, path, { headers: { 'accept-encoding': encoding } })).rejects.toThrow(
      'unreadable',
    )
  },
)

test('the admin’s feed page shows the feed’s URL, and offers no feed whose prices Google would reject for their tax', async () => {
  const { app } = await stockedShop({ http: { publicUrl: 'https://shop.example' } })
  const clerk = await AdminClient.at(app)
  await configure(app.node)
  expect((await clerk.get('/admin/feed')).text).toContain(`https://shop.example${path}`)
  expect((await clerk.get('/admin/feed')).text).not.toContain('Google requires')
  await configure(app.node, { pricesIncludeTax: true })
  expect((await clerk.get('/admin/feed')).text).toContain('There is no feed in USD.')
  expect((await fetchFrom(app, path)).status).toBe(404)
})

test('a feed in USD that serves the shop’s own country excludes the US while its prices include tax', async () => {
  const { app } = await stockedShop()
  const excludes = async (deductsHomeTax: boolean) => {
    const taxRates = [taxRate('EC', '15'), taxRate('US', '0', { deductsHomeTax })]
    await configure(app.node, {
      country: 'EC',
      region: null,
      pricesIncludeTax: true,
      shippingRates: [],
      taxRates,
    })
    return (await fetchFrom(app, path)).text.includes('<g:shopping_ads_excluded_country>US<')
  }
  expect([await excludes(false), await excludes(true)]).toEqual([false, true])
})
