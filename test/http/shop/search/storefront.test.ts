/** Storefront search, filters and variant selection. */

import { expect, test } from 'vitest'
import { parseTypedFilters } from '#http/shop/catalog/storefront/filters.ts'
import { listPhotos } from '#http/shop/catalog/storefront/gallery.ts'
import { selectVariant } from '#http/shop/catalog/storefront/options.ts'
import { parseSynonyms, formatSynonyms } from '#http/shop/search/admin.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import {
  adminToken,
  asAdmin,
  fetchFrom,
  stockedShop,
  type TestResponse,
  type TestNode,
} from '#test/fixtures/shop.ts'
import { product, put, variant } from '#test/fixtures/stores.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { SoukError } from '#util/errors.ts'

const form = 'application/x-www-form-urlencoded'
const pages = { accept: 'text/html', 'sec-fetch-site': 'same-origin' }
const page = async (app: TestNode, path: string): Promise<TestResponse> =>
  await fetchFrom(app, path, { headers: pages })
const post = async (app: TestNode, path: string, body: string, cookie = ''): Promise<TestResponse> =>
  await fetchFrom(app, path, { body, type: form, headers: { ...pages, cookie } })

const shirt: Product = {
  ...product('tee', 1, { title: 'Tee' }),
  options: [
    { name: 'Colour', values: ['White', 'Blue'] },
    { name: 'Size', values: ['S', 'M', 'L'] },
  ],
  variants: [
    ['White', 'S'],
    ['White', 'M'],
    ['Blue', 'M'],
  ].map(([Colour = '', Size = '']) => ({ ...variant(`${Colour}-${Size}`), options: { Colour, Size } })),
  images: [
    { src: 'a.jpg', alt: 'A tee' },
    { src: 'b.jpg', alt: 'The tee in blue' },
  ],
}

test('each selection resolves to a variant, and unavailable values are disabled', () => {
  const white = selectVariant(shirt, {})
  expect(white.variant.sku).toBe('White-S')
  expect(white.isExact).toBe(true)
  expect(white.options?.[1]?.values).toEqual([
    { value: 'S', isChosen: true, isAvailable: true, isSoldOut: false },
    { value: 'M', isChosen: false, isAvailable: true, isSoldOut: false },
  ])
  const blue = selectVariant(shirt, { option1: 'Blue', option2: 'S' })
  expect(blue.variant.sku).toBe('Blue-M')
  expect(blue.isExact).toBe(false)
  expect(blue.options?.[0]?.values).toMatchObject([{ isAvailable: true }, { isAvailable: true }])
  expect(blue.options?.[1]?.values).toMatchObject([
    { value: 'S', isAvailable: false },
    { value: 'M', isAvailable: true },
  ])
  expect(selectVariant(shirt, { sku: 'White-M' }).variant.sku).toBe('White-M')
  expect(listPhotos(shirt, blue.variant)[0]?.src).toBe('b.jpg')
  expect(listPhotos(shirt, white.variant)[0]?.src).toBe('a.jpg')
})

test('variants without unique options are selected by title', () => {
  const same = { ...shirt, variants: shirt.variants.map((one) => ({ ...one, options: { Colour: 'White' } })) }
  expect(selectVariant(same, { sku: 'Blue-M' })).toMatchObject({ options: null, variant: { sku: 'Blue-M' } })
})

test('without JavaScript, a form with options adds the matching variant or says there is none', async () => {
  const { app } = await stockedShop()
  const variants = shirt.variants.map(({ sku, options, price }) => ({ sku, options, price }))
  const json = { title: 'Tee', options: shirt.options, variants }
  await fetchFrom(app, '/api/admin/products/tee', { method: 'PUT', headers: asAdmin, json })
  const choice = 'product=tee&quantity=2&key=a&option1=Blue'
  const added = await post(app, '/cart/items', `${choice}&option2=M`)
  expect(added.status).toBe(303)
  const cookie = added.headers
    .getSetCookie()
    .map((one) => one.split(';')[0])
    .join('; ')
  const cart = await fetchFrom(app, '/api/cart', { headers: { cookie } })
  expect(cart.json['items']).toMatchObject([{ sku: 'Blue-M', quantity: 2 }])
  const missing = await post(app, '/cart/items', `${choice}&option2=S`, cookie)
  const { text } = await page(app, missing.headers.get('location') ?? '')
  expect(text).toContain('“Blue / S” is unavailable. We selected “Blue / M” instead.')
  expect(text).toMatch(/name="quantity"\s+value="2"/)
  expect((await fetchFrom(app, '/api/cart', { headers: { cookie } })).json['items']).toHaveLength(1)
  expect((await page(app, '/products/tee?sku=White-M')).text).toMatch(/value="M"\s+checked/)
})

test('a typo is corrected, and both the page and the API report the correction', async () => {
  const { app } = await stockedShop()
  const { text } = await page(app, '/?q=linnen+shrit')
  expect(text).toContain('Linen Shirt')
  expect(text).toContain('No results for “linnen shrit”. Showing results for “linen shirt”.')
  expect((await page(app, '/?q=linen+lamp')).text).toContain('No exact matches for “linen lamp”.')
  const strict = await fetchFrom(app, '/api/products?q=shrit')
  expect(strict.json['total']).toBe(0)
  expect('nearest' in strict.json).toBe(false)
  const near = await fetchFrom(app, '/api/products?q=shrit&nearest=true')
  expect(near.json).toMatchObject({ total: 1, nearest: { q: 'shirt', fits: 'all' } })
})

test('a category, vendor or tag of the maximum length works as a filter', async () => {
  const { app } = await stockedShop()
  const [category, vendor, tag] = ['c', 'v', 't'].map((letter) => letter.repeat(255)) as [
    string,
    string,
    string,
  ]
  const variants = [{ sku: 'LONG', price: { amount: 100, currency: 'USD' } }]
  const json = { title: 'Long', category, vendor, tags: [tag], variants }
  await fetchFrom(app, '/api/admin/products/long', { method: 'PUT', headers: asAdmin, json })
  const { text } = await page(app, '/products/long')
  const links = [...text.matchAll(/href="(\/products\?(?:category|vendor|tag)=[^"]+)"/g)].map(
    ([, href = '']) => href,
  )
  expect(links).toHaveLength(3)
  for (const link of links) expect((await page(app, link)).text).toContain('href="/products/long"')
})

test('the search box enforces the maximum query length', async () => {
  const { app } = await stockedShop()
  const lengthMax = /<input[^>]*name="q"[^>]*maxlength="(\d+)"/.exec((await page(app, '/')).text)?.[1]
  expect(Number(lengthMax)).toBeGreaterThan(0)
  expect((await page(app, `/?q=${'a'.repeat(Number(lengthMax))}`)).status).toBe(200)
})

test.each([
  ['1,000', '100000'],
  ['$1,000.50', '100050'],
  ['1.000,5 $', '100050'],
  ['49.9', '4990'],
])('the typed price %j parses to %s cents', (typed, cents) => {
  expect(parseTypedFilters({ from: typed }, { code: 'USD', digits: 2 }).params).toEqual({ minPrice: cents })
})

test.each([
  '/products?from=abc',
  '/products?from=5%E2%82%AC',
  '/admin/products?to=-5',
  '/products?from=99999999999999999999',
])('the mistyped price in %s shows the list with a notice', async (path) => {
  const { status, text } = await (await AdminClient.at((await stockedShop()).app)).get(path)
  expect(status).toBe(200)
  expect(text).toContain('The price filter was not applied')
  expect(text).toContain('/products/lamp"')
})

test('a search without results suggests categories, or offers to clear the filters', async () => {
  const { app } = await stockedShop()
  const none = await page(app, '/?q=xyzzy')
  expect(none.text).toMatch(/No results for “xyzzy”[\s\S]*href="\/products\?category=lamps"/)
  const narrow = await page(app, '/?q=linen&category=lamps')
  expect(narrow.text).toMatch(/href="\/products\?q=linen"[^>]*>Clear filters \(1 product\)/)
})

test('suggestions list priced products and categories, in the API and as HTML', async () => {
  const { app } = await stockedShop()
  const { json } = await fetchFrom(app, '/api/suggestions?q=shi')
  expect(json).toEqual({
    products: [
      {
        handle: 'shirt',
        title: 'Linen Shirt',
        image: 'https://images.example/shirt.jpg',
        price: { amount: 4_900, currency: 'USD', digits: 2 },
        hasOtherPrices: true,
        available: true,
      },
    ],
    categories: [{ name: 'textiles', count: 1 }],
    total: 1,
    nearest: null,
  })
  const list = await fetchFrom(app, '/suggestions?q=shi')
  expect(list.text).toMatch(/role="option"[^>]*href="\/products\/shirt"[\s\S]*from \$49\.00/)
  expect((await fetchFrom(app, '/api/suggestions?q=')).json['total']).toBe(0)
  expect((await fetchFrom(app, `/api/suggestions?q=${'a'.repeat(201)}`)).status).toBe(400)
  expect((await fetchFrom(app, '/suggestions?q=not+yet')).text).not.toContain('Not Yet')
})

test('synonyms are parsed by line, and an error names the line', () => {
  expect(parseSynonyms('sofa = couch, settee\r\n\n tv=television ,')).toEqual([
    ['sofa', 'couch', 'settee'],
    ['tv', 'television'],
  ])
  expect(parseSynonyms('a = b\nsofa =')).toMatch(/^Line 2 needs at least two synonyms/)
  expect(formatSynonyms([['sofa', 'couch', 'settee']])).toBe('sofa = couch, settee')
})

test('saved synonyms apply to the next search', async () => {
  const { app } = await stockedShop()
  const entered = await post(app, '/admin/login', `token=${adminToken}`)
  const cookie = (entered.headers.get('set-cookie') ?? '').split(';')[0] ?? ''
  expect((await fetchFrom(app, '/api/products?q=luminaire')).json['total']).toBe(0)
  const saved = await post(app, '/admin/synonyms', 'revision=0&text=lamp+%3D+luminaire', cookie)
  expect(saved.headers.get('location')).toBe('/admin/synonyms?saved=')
  expect((await fetchFrom(app, '/api/products?q=luminaire')).json['total']).toBe(1)
  const late = await post(app, '/admin/synonyms', 'revision=0&text=lamp+%3D+light', cookie)
  expect(late.status).toBe(412)
  expect(late.text).toContain('lamp = light')
  const write = app.node.settings.write.bind(app.node.settings)
  app.node.settings.write = async () => await Promise.reject(new SoukError('no-primary', 'an election'))
  const early = await post(app, '/admin/synonyms', 'revision=0&text=lamp+%3D+light', cookie)
  expect(early.status).toBe(503)
  expect(early.text).toContain('lamp = light')
  app.node.settings.write = write
  expect((await post(app, '/admin/synonyms', 'revision=0&text=lamp', cookie)).text).toContain('Line 1 needs')
  const { json } = await fetchFrom(app, '/api/admin/synonyms', { headers: asAdmin })
  expect(json['groups']).toEqual([['lamp', 'luminaire']])
  const back = { method: 'PUT', headers: asAdmin, json: { groups: [], revision: json['revision'] } }
  expect((await fetchFrom(app, '/api/admin/synonyms', back)).status).toBe(200)
  expect((await fetchFrom(app, '/api/products?q=luminaire')).json['total']).toBe(0)
})

test('a search whose words match one variant, such as "black gloves", shows that variant’s image and links to it', async () => {
  const { app } = await stockedShop()
  const variants = ['Brown', 'Black'].map((Colour) => ({
    ...variant(Colour.toLowerCase()),
    options: { Colour },
    image: `https://images.example/${Colour}.jpg`,
  }))
  const images = [{ src: 'https://images.example/all.jpg', alt: '' }]
  put(app.host.parts.shop, product('gloves', 1, { title: 'Gloves', variants, images }))
  for (const path of ['/?q=black+gloves', '/suggestions?q=gloves+bla'])
    expect((await page(app, path)).text).toMatch(
      /href="\/products\/gloves\?variant=black"[^<]*<[^]*?Black\.jpg/,
    )
  expect((await page(app, '/?q=gloves')).text).toMatch(/href="\/products\/gloves"[^<]*<[^]*?all\.jpg/)
  const list = await fetchFrom(app, '/api/products?q=black+gloves')
  expect(list.json['matchedVariants']).toEqual({ gloves: 'black' })
  const { json } = await fetchFrom(app, '/api/suggestions?q=black+gloves')
  expect(json['products']).toMatchObject([{ variant: 'black', image: 'https://images.example/Black.jpg' }])
})

test('search matches word forms according to the shop’s current language', async () => {
  const { app } = await stockedShop()
  put(app.host.parts.shop, product('p1', 1, { title: 'Laufschuh' }))
  const count = async (): Promise<unknown> => (await fetchFrom(app, '/api/products?q=schuhe')).json['total']
  expect(await count()).toBe(0)
  await fetchFrom(app, '/api/admin/shop', { method: 'PUT', headers: asAdmin, json: { locale: 'de-CH' } })
  expect(await count()).toBe(1)
  await fetchFrom(app, '/api/admin/shop', { method: 'PUT', headers: asAdmin, json: { locale: 'en-GB' } })
  expect(await count()).toBe(0)
})
