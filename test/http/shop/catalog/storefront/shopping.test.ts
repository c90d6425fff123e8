/** What helps a shopper to choose: filters, cards, swatches, delivery, low stock and related products. */

import { expect, test } from 'vitest'
import { slugify } from '#http/core/ui/format.ts'
import { findColors, isColorOption } from '#http/shop/catalog/storefront/colors.ts'
import { allowBackorders, configure, setStock, shippingRate } from '#test/fixtures/checkout.ts'
import { asAdmin, fetchFrom, startShop } from '#test/fixtures/shop.ts'
import { publishTheme } from '#test/http/shop/theme/client.ts'

const price = { amount: 2_000, currency: 'USD' }
const sized = (handle: string, ...kinds: string[]) =>
  kinds.map((kind) => {
    const [Color, Size] = kind.split('-')
    return { id: `${handle}-${kind}`, sku: `${handle}-${kind}`, options: { Color, Size }, price }
  })

async function setUp() {
  const { app } = await startShop()
  const put = async (path: string, json: object): Promise<void> => {
    const { status, text } = await fetchFrom(app, `/api/admin/${path}`, {
      method: 'PUT',
      headers: asAdmin,
      json,
    })
    expect(status, `${text}`).toBeLessThan(300)
  }
  await put('products/tee', {
    title: 'Tee',
    category: 'Tops',
    variants: sized('tee', 'Red-S', 'Red-M', 'Blue-M'),
  })
  await put('products/top', { title: 'Top', category: 'Tops', variants: sized('top', 'red-XL', 'Blue-M') })
  await put('products/mug', { title: 'Mug', category: 'Home', variants: [{ sku: 'mug', price }] })
  const get = (path: string) => fetchFrom(app, path)
  const read = async (path: string): Promise<string> => (await get(path)).text.replaceAll(/\s+/g, ' ')
  const cards = async (path: string) =>
    Array.from((await read(path)).matchAll(/"product-card" href="\/products\/([^"]+)"/g), ([, href]) => href)
  const readMisses = async () => /^souk_http_cache_misses_total \d+$/m.exec((await get('/metrics')).text)?.[0]
  /** Returns the paths that `change` makes the node render again. */
  const listRendered = async (paths: string[], change: () => Promise<unknown>): Promise<string[]> => {
    for (const path of paths) await get(path)
    await change()
    const rendered: string[] = []
    for (const path of paths) {
      const misses = await readMisses()
      await get(path)
      if ((await readMisses()) !== misses) rendered.push(path)
    }
    return rendered
  }
  return { app, node: app.node, put, get, read, cards, listRendered }
}

test('a product matches option filters only if a single variant meets all of them, and its card links to that variant', async () => {
  const { node, put, get, cards } = await setUp()
  await put('collections/tops', { title: 'Tops', filter: { categories: ['tops'] } })
  const redM = 'option=color:RED&option=Size:M'
  for (const path of ['/products?', '/products?q=tops&', '/collections/tops?'])
    expect(await cards(path + redM)).toEqual(['tee?variant=tee-Red-M'])
  expect(await cards(`/products?${redM}&option=Size:XL`)).toHaveLength(2)
  await setStock(node, 'tee-Red-M', 0)
  expect(await cards(`/products?${redM}&available=true`)).toEqual([])

  const { json } = await get('/api/products?option=Color:Red&option=Color:Green&available=true&facets=true')
  expect(json).toMatchObject({ total: 2, matchedVariants: { tee: 'tee-Red-S' }, facets: { available: 2 } })
  const size = {
    name: 'Size',
    values: [
      { name: 'S', count: 1 },
      { name: 'XL', count: 1 },
    ],
  }
  expect(json['facets']?.['options']).toContainEqual(size)
  for (const query of [
    'option=Red',
    'tag=a&tag=b',
    Array.from({ length: 29 }, (_, at) => `option=a${at}:b`).join('&'),
  ])
    expect((await get(`/api/products?${query}`)).status).toBe(400)
})

test('in a filtered list, a product’s card shows the price, badge, photo and colors of only the matching variants', async () => {
  const { node, put, get, read, cards } = await setUp()
  const money = (amount: number) => ({ amount, currency: 'USD' })
  const photo = (name: string) => ({ src: `https://images.example/${name}.jpg`, alt: name })
  const area = (quantityValue: number) => ({
    unitPriceMeasurement: { quantityValue, quantityUnit: 'm2', referenceValue: 1, referenceUnit: 'm2' },
  })
  const [small, large, blue] = sized('rug', 'Red-Small', 'Red-Large', 'Blue-Large')
  await put('products/rug', {
    title: 'Rug',
    images: [photo('red'), photo('blue')],
    variants: [
      { ...small, compareAtPrice: money(3_000), ...area(1) },
      { ...large, price: money(20_000), ...area(4) },
      { ...blue, price: money(20_000), ...area(4) },
    ],
  })
  await put('collections/fine', { title: 'Fine', filter: { minPrice: 10_000 } })
  const readCard = async (path: string) =>
    /<a class="product-card" href="\/products\/rug.*?<\/a>/.exec(await read(path))?.[0]
  expect(await readCard('/products')).toMatch(/data-photo.*from \$20\.00.*\$20\.00\/m².*badge sale/)
  const lists = ['/products?option=Size:Large', '/products?q=large+rug', '/products?from=100']
  for (const path of [...lists, '/collections/fine']) {
    const card = await readCard(path)
    expect(card, path).toMatch(/variant=rug-Red-Large.*price">\$200\.00.*\$50\.00\/m².*2 colors/)
    expect(card, path).not.toContain('badge')
  }
  expect(await read('/collections/fine')).toMatch(/ItemList[^<]*rug\?variant=rug-Red-Large/)
  expect(await cards('/collections/fine?option=Size:Small')).toEqual([])
  expect(await readCard('/products?option=Color:Blue')).toContain('blue.jpg')
  expect(await readCard('/products?option=Color:Red')).not.toContain('blue.jpg')
  expect(await readCard('/products?option=Size:Small')).not.toContain('swatch')

  await setStock(node, 'rug-Red-Large', 0)
  for (const path of lists) expect(await cards(path), path).toEqual(['rug?variant=rug-Blue-Large'])
  expect((await get('/api/products?minPrice=10000')).json).toMatchObject({
    matchingVariants: { rug: ['rug-Red-Large', 'rug-Blue-Large'] },
    matchedVariants: { rug: 'rug-Blue-Large' },
  })
  await setStock(node, 'rug-Blue-Large', 0)
  for (const path of lists) expect(await readCard(path), path).toContain('badge sold-out')
  expect(await readCard('/products?available=true')).toMatch(/<\/span> \$20\.00 .*badge sale/)
  expect((await get('/api/suggestions?q=large+rug')).json['products']).toMatchObject([
    { price: { amount: 20_000 }, hasOtherPrices: false, available: false },
  ])
})

test('a list filtered by a tag that no product has says so, and links to the list without that filter', async () => {
  const { put, read } = await setUp()
  await put('collections/tops', { title: 'Tops', filter: { categories: ['tops'] } })
  const links = { '/collections/all/x': '/products', '/collections/tops/x': '/collections/tops' }
  for (const [path, href] of Object.entries({ ...links, '/products?tag=x': '/products' }))
    expect(await read(path), path).toContain(`match your filters.</p> <p><a role="button" href="${href}">`)
})

test('a product list offers only filters that narrow it or are selected', async () => {
  const { node, read } = await setUp()
  const offered = async (query: string) =>
    Array.from(
      (await read(`/products?${query}`)).matchAll(/<summary> ?<span>(\w+)|name="(available)"/g),
      ([, a, b]) => a ?? b,
    )
  expect(await offered('')).toEqual(['Color', 'Size', 'Category'])
  expect(await offered('q=tops')).toEqual(['Size'])
  expect(await offered('q=tops&option=Color:Blue')).toEqual(['Color'])
  await setStock(node, 'mug', 0)
  expect(await offered('')).toContain('available')
})

test('a list filtered by options keeps them in its sort form and is marked noindex', async () => {
  const { get, read } = await setUp()
  const filtered = '/products?option=Size:S&option=Size:M'
  expect(await read(filtered)).toMatch(
    /class="sort.*name="option" value="Size:S".*name="option" value="Size:M"/,
  )
  expect((await get(filtered)).headers.get('x-robots-tag')).toBe('noindex, nofollow')
  expect((await get('/products?category=Tops')).headers.get('x-robots-tag')).toBeNull()
})

test('a change to a product or its stock invalidates only the cached pages that show it', async () => {
  const { node, put, cards, listRendered } = await setUp()
  const paths = [
    '/products',
    '/products?category=Home',
    '/products?available=true',
    '/products/tee',
    '/products/top',
  ]
  expect(await cards('/products/tee')).toEqual(['top'])
  const mug = { title: 'Cup', category: 'Home', variants: [{ sku: 'mug', price }] }
  expect(await listRendered(paths, () => put('products/mug', mug))).toEqual(paths.slice(0, 3))
  expect(await listRendered(paths, () => setStock(node, 'tee-Red-M', 0))).toEqual(paths.slice(2, 4))
  await setStock(node, 'top-red-XL', 0)
  await setStock(node, 'top-Blue-M', 0)
  expect(await cards('/products/tee')).toEqual([])
})

test('the product page shows the variant’s delivery time, free shipping, and whether it is low in stock or on backorder', async () => {
  const { app, node, put, read, listRendered } = await setUp()
  const days = (min: number, max: number) => ({ deliveryDays: { min, max } })
  await configure(node, {
    shippingRates: [
      shippingRate('Express', 1_500, days(1, 1)),
      shippingRate('Post', 500, { ...days(2, 4), freeFrom: 5_000, weightGramsMax: 1_000 }),
    ],
  })
  const notes = async (more: object = {}) => {
    await put('products/mug', { title: 'Mug', variants: [{ sku: 'mug', price, ...more }] })
    return (await read('/products/mug')).match(
      /Delivery in [^<(]+days?|Free shipping[^<(]*(?= \()|Low stock|On backorder/g,
    )
  }
  const free = 'Free shipping on orders from $50.00'
  expect(await notes()).toEqual(['Delivery in 2–4 days', free])
  expect(await notes({ price: { ...price, amount: 5_000 } })).toEqual([
    'Delivery in 2–4 days',
    'Free shipping',
  ])
  expect(await notes({ weightGrams: 1_001 })).toEqual(['Delivery in 1 day'])
  await setStock(node, 'mug', 6)
  expect(await notes({ requiresShipping: false })).toBeNull()
  await setStock(node, 'mug', 5)
  expect(await notes()).toContain('Low stock')
  expect(await listRendered(['/products/mug'], () => setStock(node, 'mug', 1))).toEqual([])
  await publishTheme(app, { lowStockNote: false })
  expect(await notes()).not.toContain('Low stock')
  await setStock(node, 'mug', 0)
  expect(await notes()).toBeNull()
  await allowBackorders(node, 'mug', 0)
  expect(await notes()).toEqual(['On backorder', free])
})

test('the breadcrumbs have a hidden link to each published collection that contains the product', async () => {
  const { put, read } = await setUp()
  await put('collections/tops', { title: 'T', filter: { categories: ['TOPS'], maxPrice: 2_000 } })
  await put('collections/dear', { title: 'D', filter: { minPrice: 2_001 } })
  await put('collections/picks', { title: 'P', products: ['tee'] })
  await put('collections/secret', { title: 'S', products: ['tee'], published: false })
  const links = (await read('/products/tee')).matchAll(/<li hidden><a href="\/collections\/(\w+)/g)
  expect(Array.from(links, ([, name]) => name)).toEqual(['tops', 'picks'])
})

test('colors are recognized in eight languages, and an unknown name gets no swatch', () => {
  for (const names of [
    ['Navy Blue', 'Marineblau', 'Bleu marine', 'Azul marino', 'Blu navy', 'Marineblauw', 'Granatowy'],
    ['Light Blue', 'Hellblau', 'Bleu clair', 'Azul claro', 'Blu chiaro', 'Lichtblauw', 'Ljusblå'],
    ['Black/White', 'Schwarz-Weiß', 'Noir et blanc', 'Negro y blanco', 'Nero & bianco', 'Zwart/wit'],
    ['Black/White', 'Czarny i biały', 'Svart och vit'],
    ['Light Blue', 'Jasnoniebieska', 'Jasny niebieski'],
    ['Dark green', 'DUNKELGRÜN', 'Vert foncé', 'Verde oscuro', 'Verde scuro', 'Donkergroen', 'Mörkgrön'],
  ]) {
    const colors = findColors(names[0]!)
    expect(colors).toHaveLength(names[0]!.split('/').length)
    expect(names.map(findColors)).toEqual(names.map(() => colors))
  }
  expect(new Set(['Blue', 'Navy Blue', 'Light Blue'].flatMap(findColors)).size).toBe(3)
  expect(['Moonbeam', 'Hundred', 'Black/Moonbeam', 'constructor', ''].flatMap(findColors)).toEqual([])
  const colorOptions = [
    'Colour',
    'Frame color',
    'Rahmenfarbe',
    'Couleur',
    'Coloris',
    'Colore',
    'Kleur',
    'Kolor',
    'Färg',
  ]
  expect([...colorOptions, 'Size', 'Flavor'].filter(isColorOption)).toEqual(colorOptions)
})

test.each([
  ['de-AT', 'Über uns: Größen', 'ueber-uns-groessen'],
  ['de', 'U\u0308ber', 'ueber'],
  ['en', 'Über Straße', 'uber-strasse'],
  ['fr', 'Œuvres d’été', 'oeuvres-d-ete'],
  ['da', 'Blåbær og øl', 'blaabaer-og-oel'],
  ['sv', 'Blåbär', 'blabar'],
  ['pl', 'Łóżka', 'lozka'],
  ['tr', 'Işık İçin', 'isik-icin'],
])('in %s, the slug of %s is %s', (locale, title, slug) => {
  expect(slugify(title, locale)).toBe(slug)
})
