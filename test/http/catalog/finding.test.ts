/** A shopper's words and choices lead to the product that they mean. */
import { expect, test } from 'vitest'
import { filledIn } from '../../../http/catalog/filters.ts'
import { chosenOf, pictureOf } from '../../../http/catalog/options.ts'
import { groupsOf, textOf } from '../../../http/catalog/synonyms.ts'
import type { Product } from '../../../node/catalog/product.ts'
import { Fault } from '../../../node/kit/faults.ts'
import { product, variant } from '../../worlds/store-world.ts'
import { adminToken, asAdmin, ask, stockedShop } from '../../worlds/shop.ts'
import type { Answered, Door } from '../../worlds/shop.ts'

const form = 'application/x-www-form-urlencoded'
const pages = { accept: 'text/html', 'sec-fetch-site': 'same-origin' }
const page = async (door: Door, path: string): Promise<Answered> => await ask(door, path, { headers: pages })
const post = async (door: Door, path: string, body: string, cookie = ''): Promise<Answered> =>
  await ask(door, path, { body, type: form, headers: { ...pages, cookie } })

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

test('each choice leads to a variant, and what is not there can’t be chosen', () => {
  const white = chosenOf(shirt, {})
  expect([white.variant.sku, white.isExact]).toEqual(['White-S', true])
  expect(white.options?.[1]?.values).toEqual([
    { value: 'S', isChosen: true, isThere: true },
    { value: 'M', isChosen: false, isThere: true },
  ])
  const blue = chosenOf(shirt, { option1: 'Blue', option2: 'S' })
  expect([blue.variant.sku, blue.isExact]).toEqual(['Blue-M', false])
  expect(blue.options?.[0]?.values.map(({ isThere }) => isThere)).toEqual([true, true])
  expect(blue.options?.[1]?.values.map(({ isThere }) => isThere)).toEqual([false, true])
  expect(chosenOf(shirt, { sku: 'White-M' }).variant.sku).toBe('White-M')
  expect(pictureOf(shirt, blue.variant)?.src).toBe('b.jpg')
  expect(pictureOf(shirt, white.variant)?.src).toBe('a.jpg')
})

test('variants that no options tell apart are chosen by name', () => {
  const same = { ...shirt, variants: shirt.variants.map((one) => ({ ...one, options: { Colour: 'White' } })) }
  expect(chosenOf(same, { sku: 'Blue-M' })).toMatchObject({ options: null, variant: { sku: 'Blue-M' } })
})

test('without scripts: a form with options adds their variant, or says that there is none', async () => {
  const { door } = await stockedShop()
  const variants = shirt.variants.map(({ sku, options, price }) => ({ sku, options, price }))
  const json = { title: 'Tee', options: shirt.options, variants }
  await ask(door, '/api/admin/products/tee', { method: 'PUT', headers: asAdmin, json })
  const choice = 'product=tee&quantity=2&key=a&option1=Blue'
  const added = await post(door, '/cart/items', `${choice}&option2=M`)
  expect(added.status).toBe(303)
  const cookie = added.headers
    .getSetCookie()
    .map((one) => one.split(';')[0])
    .join('; ')
  const cart = await ask(door, '/api/cart', { headers: { cookie } })
  expect(cart.json['items']).toMatchObject([{ sku: 'Blue-M', quantity: 2 }])
  const missing = await post(door, '/cart/items', `${choice}&option2=S`, cookie)
  const { text } = await page(door, missing.headers.get('location') ?? '')
  expect(text).toContain('“Blue / S” is not available. Is “Blue / M” right, too?')
  expect(text).toMatch(/name="quantity"\s+value="2"/)
  expect((await ask(door, '/api/cart', { headers: { cookie } })).json['items']).toHaveLength(1)
  expect((await page(door, '/products/tee?sku=White-M')).text).toMatch(/value="M"\s+checked/)
})

test('a typo finds what was meant, and the page and the API say so', async () => {
  const { door } = await stockedShop()
  const { text } = await page(door, '/?q=linnen+shrit')
  expect(text).toContain('Linen Shirt')
  expect(text).toContain('Nothing fits “linnen shrit”. These fit “linen shirt”.')
  expect((await page(door, '/?q=linen+lamp')).text).toContain('No product has all of “linen lamp”.')
  const strict = await ask(door, '/api/products?q=shrit')
  expect([strict.json['total'], 'nearest' in strict.json]).toEqual([0, false])
  const near = await ask(door, '/api/products?q=shrit&nearest=true')
  expect(near.json).toMatchObject({ total: 1, nearest: { q: 'shirt', fits: 'all' } })
})

test('the longest names that products may have are filters, too', async () => {
  const { door } = await stockedShop()
  const [category, vendor, tag] = ['c', 'v', 't'].map((letter) => letter.repeat(255)) as [
    string,
    string,
    string,
  ]
  const variants = [{ sku: 'LONG', price: { amount: 100, currency: 'USD' } }]
  const json = { title: 'Long', category, vendor, tags: [tag], variants }
  await ask(door, '/api/admin/products/long', { method: 'PUT', headers: asAdmin, json })
  const { text } = await page(door, '/products/long')
  const links = [...text.matchAll(/href="(\/\?(?:category|vendor|tag)=[^"]+)"/g)].map(([, href = '']) => href)
  expect(links).toHaveLength(3)
  for (const link of links) expect((await page(door, link)).text).toContain('href="/products/long"')
})

test('the search box takes no more than a search may have', async () => {
  const { door } = await stockedShop()
  const lengthMax = /<input[^>]*name="q"[^>]*maxlength="(\d+)"/.exec((await page(door, '/')).text)?.[1]
  expect(Number(lengthMax)).toBeGreaterThan(0)
  expect((await page(door, `/?q=${'a'.repeat(Number(lengthMax))}`)).status).toBe(200)
})

test.each([
  ['1,000', '100000'],
  ['$1,000.50', '100050'],
  ['1.000,5 €', '100050'],
  ['49.9', '4990'],
])('the price %j, as a shopper types it, is %s cents', (typed, cents) => {
  const url = `http://shop.example/?from=${encodeURIComponent(typed)}`
  expect(filledIn(url, { code: 'USD', digits: 2 })).toEqual({ minPrice: cents })
})

test('an empty list offers a way on', async () => {
  const { door } = await stockedShop()
  const none = await page(door, '/?q=xyzzy')
  expect(none.text).toMatch(/Nothing fits “xyzzy”[\s\S]*href="\/\?category=lamps"/)
  const narrow = await page(door, '/?q=linen&category=lamps')
  expect(narrow.text).toMatch(/href="\/\?q=linen"[^>]*>See the 1 product that fits without them/)
})

test('suggestions: products with prices and categories, in the API and for the search box', async () => {
  const { door } = await stockedShop()
  const { json } = await ask(door, '/api/suggestions?q=shi')
  expect(json).toEqual({
    products: [
      {
        handle: 'shirt',
        title: 'Linen Shirt',
        image: 'https://images.example/shirt.jpg',
        price: { amount: 4_900, currency: 'USD', digits: 2 },
        hasOtherPrices: true,
      },
    ],
    categories: [{ name: 'textiles', count: 1 }],
    total: 1,
    nearest: null,
  })
  const list = await ask(door, '/suggestions?q=shi')
  expect(list.text).toMatch(/role="option"[^>]*href="\/products\/shirt"[\s\S]*from \$49\.00/)
  expect((await ask(door, '/api/suggestions?q=')).json['total']).toBe(0)
  expect((await ask(door, `/api/suggestions?q=${'a'.repeat(201)}`)).status).toBe(400)
  expect((await ask(door, '/suggestions?q=not+yet')).text).not.toContain('Not Yet')
})

test('synonyms are lines of text, and a wrong line is named', () => {
  expect(groupsOf('sofa = couch, settee\r\n\n tv=television ,')).toEqual([
    ['sofa', 'couch', 'settee'],
    ['tv', 'television'],
  ])
  expect(groupsOf('a = b\nsofa =')).toMatch(/^Line 2 needs two words/)
  expect(textOf([['sofa', 'couch', 'settee']])).toBe('sofa = couch, settee')
})

test('synonyms that the merchant saves count for the next search', async () => {
  const { door } = await stockedShop()
  const entered = await post(door, '/admin/log-on', `token=${adminToken}`)
  const cookie = (entered.headers.get('set-cookie') ?? '').split(';')[0] ?? ''
  expect((await ask(door, '/api/products?q=luminaire')).json['total']).toBe(0)
  const saved = await post(door, '/admin/synonyms', 'revision=0&text=lamp+%3D+luminaire', cookie)
  expect(saved.headers.get('location')).toBe('/admin/synonyms?saved=')
  expect((await ask(door, '/api/products?q=luminaire')).json['total']).toBe(1)
  const late = await post(door, '/admin/synonyms', 'revision=0&text=lamp+%3D+light', cookie)
  expect([late.status, late.text.includes('lamp = light')]).toEqual([412, true])
  const write = door.replica.preferences.write.bind(door.replica.preferences)
  door.replica.preferences.write = async () => await Promise.reject(new Fault('no-primary', 'an election'))
  const early = await post(door, '/admin/synonyms', 'revision=0&text=lamp+%3D+light', cookie)
  expect([early.status, early.text.includes('lamp = light')]).toEqual([503, true])
  door.replica.preferences.write = write
  expect((await post(door, '/admin/synonyms', 'revision=0&text=lamp', cookie)).text).toContain('Line 1 needs')
  const { json } = await ask(door, '/api/admin/synonyms', { headers: asAdmin })
  expect(json['groups']).toEqual([['lamp', 'luminaire']])
  const back = { method: 'PUT', headers: asAdmin, json: { groups: [], revision: json['revision'] } }
  expect((await ask(door, '/api/admin/synonyms', back)).status).toBe(200)
  expect((await ask(door, '/api/products?q=luminaire')).json['total']).toBe(0)
})
