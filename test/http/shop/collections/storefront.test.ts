/** The home page, the pages of collections, and the header's menu. */

import { expect, test, vi } from 'vitest'
import { legalSetting } from '#node/shop/content/legal.ts'
import { fetchFrom, startShop, shirt, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { put } from './client.ts'

async function page(app: TestNode, path: string): Promise<string> {
  return (await fetchFrom(app, path, { headers: { accept: 'text/html' } })).text
    .replace(/\s+>/g, '>')
    .replace(/\s+/g, ' ')
}

function listCards(text: string): unknown[] {
  return Array.from(text.matchAll(/class="product-card" href="\/products\/([^"]+)"/g), ([, handle]) => handle)
}

function listMenu(text: string): unknown[] {
  const menu = /<nav id="site-menu".*?<a class="menu-orders"/.exec(text)?.[0] ?? ''
  return Array.from(menu.matchAll(/href="([^"]+)"/g), ([, href]) => href)
}

test('a new shop’s home page shows its name and newest products, and becomes the product list if it has a filter query', async () => {
  expect(await page((await startShop()).app, '/')).toContain('No products yet.')
  const { app } = await stockedShop({ http: { publicUrl: 'https://shop.example' } })
  const home = await page(app, '/?utm_source=mail')
  expect(home).toContain('<h1>Souk</h1>')
  expect(listCards(home)).toEqual(['lamp', 'shirt'])
  expect(listMenu(home)).toEqual(['/products'])
  const filtered = await page(app, '/?category=textiles')
  expect(listCards(filtered)).toEqual(['shirt'])
  expect(filtered).toContain('rel="canonical" href="https://shop.example/products?category=textiles"')
  const { headers } = await fetchFrom(app, '/collections/all?sort=price')
  expect(headers.get('location')).toBe('/products?sort=price')
})

test('the home page shows the welcome text, and those of the chosen collections that have products', async () => {
  const { app } = await stockedShop()
  await put(app, 'collections/light', { title: 'Light', filter: { categories: ['lamps'] } })
  await put(app, 'collections/wear', { title: 'Wear', products: ['shirt'] })
  await put(app, 'collections/empty', { title: 'Empty', inMenu: false })
  const text = '<p>Hello</p><script>alert(1)</script>'
  const button = { label: 'Look', href: '/collections/wear' }
  await put(app, 'home', { heading: 'Tom & <Jerry>', text, button, collections: ['wear', 'empty', 'light'] })
  const home = await page(app, '/')
  expect(home).toContain('<h1>Tom &amp; &lt;Jerry&gt;</h1>')
  expect(home).toContain('href="/collections/wear">Look</a>')
  expect(home).not.toMatch(/alert\(1\)|Empty/)
  expect(listCards(home)).toEqual(['shirt', 'lamp'])
  expect(listMenu(await page(app, '/cart'))).toEqual(['/collections/light', '/collections/wear', '/products'])
})

test('the filter, sort and paging links on a collection’s page stay within the collection, and the unfiltered page is indexable', async () => {
  const { app } = await stockedShop({ http: { publicUrl: 'https://shop.example' } })
  const path = '/collections/gr%C3%BCn'
  await put(app, path.slice(1), {
    title: 'Grün',
    description: '<p>All green.</p>',
    products: ['shirt', 'lamp'],
  })
  const text = await page(app, `${path}?limit=1`)
  expect(listCards(text)).toEqual(['shirt'])
  for (const part of [
    `href="${path}?category=lamps"`,
    `href="${path}?limit=25#product-1"`,
    `href="${path}" aria-current="page"`,
    `rel="canonical" href="https://shop.example${path}"`,
    '<meta name="description" content="All green." />',
    '"@type":"CollectionPage"',
    '>Featured</option>',
  ])
    expect(text).toContain(part)
  const sorted = await page(app, `${path}?sort=-price`)
  expect(listCards(sorted)).toEqual(['lamp', 'shirt'])
  expect(sorted).toContain('noindex')
  expect(await page(app, `${path}?tag=none`)).toContain(`href="${path}">Clear filters (2 products)`)
  expect(await page(app, '/sitemap.xml')).toContain(`<loc>https://shop.example${path}</loc>`)
})

test('an unpublished collection appears nowhere in the storefront, sitemap or public API', async () => {
  const { app } = await stockedShop()
  await put(app, 'collections/surprise', { title: 'surprise', filter: {} })
  await put(app, 'home', { collections: ['surprise'] })
  await put(app, 'collections/surprise', { title: 'surprise', filter: {}, published: false })
  for (const path of ['/', '/collections', '/sitemap.xml', '/api/collections', '/api/home'])
    expect(await page(app, path)).not.toContain('surprise')
  for (const path of [
    '/collections/surprise',
    '/api/collections/surprise',
    '/api/collections/surprise/products',
  ])
    expect((await fetchFrom(app, path)).status).toBe(404)
})

test('with many collections, the menu puts them in a submenu that links to the paginated list of all collections', async () => {
  const { app } = await stockedShop()
  for (let index = 0; index < 25; index += 1) await put(app, `collections/c${index}`, { title: `C${index}` })
  const first = await page(app, '/collections')
  const paths = (length: number) => Array.from({ length }, (_, index) => `/collections/c${index}`)
  expect(listMenu(first)).toEqual([...paths(3), ...paths(20), '/collections', '/products'])
  expect(first).not.toContain('C24')
  expect(first).toContain('href="/collections?page=2"')
  expect(await page(app, '/collections?page=2')).toContain('C24')
  expect((await fetchFrom(app, '/collections?page=3')).status).toBe(404)
})

test('the list of collections shows the image of each one’s first product, and looks it up again only after the catalog changes', async () => {
  const { app } = await stockedShop()
  for (const handle of ['a', 'b'])
    await put(app, `collections/${handle}`, { title: handle, products: ['shirt'] })
  const scans = vi.spyOn(app.node.search, 'products')
  await Promise.all([page(app, '/collections'), page(app, '/collections')])
  expect(await page(app, '/collections')).toContain('shirt.jpg')
  expect(scans).toHaveBeenCalledTimes(2)
  await put(app, 'products/shirt', { ...shirt, images: [{ src: 'https://images.example/new.jpg', alt: '' }] })
  expect(await page(app, '/collections')).toContain('new.jpg')
})

test('the cached list of collections shows a changed product image, even if the collection was evicted from memory and parsed again', async () => {
  const { app } = await stockedShop()
  await put(app, 'collections/a', { title: 'a', products: ['shirt'] })
  expect(await page(app, '/collections')).toContain('shirt.jpg')
  const parsed = app.node.collections.find('a')
  for (let at = 0; at < 100; at += 1) app.node.collections.find(String(at).padEnd(100_000))
  expect(app.node.collections.find('a')).not.toBe(parsed)
  await put(app, 'products/shirt', { ...shirt, images: [{ src: 'https://images.example/new.jpg', alt: '' }] })
  expect(await page(app, '/collections')).toContain('new.jpg')
})

test('while the catalog changes constantly, rendering the list of collections scans the catalog only once per collection', async () => {
  const { app } = await stockedShop()
  const { catalog, search } = app.node
  for (const handle of ['a', 'b', 'c'])
    await put(app, `collections/${handle}`, { title: handle, products: ['shirt'] })
  let changeCount = 0
  vi.spyOn(catalog, 'changeCount').mockImplementation(() => (changeCount -= 1))
  const scans = vi.spyOn(search, 'products')
  expect(await page(app, '/collections')).toContain('shirt.jpg')
  expect(scans).toHaveBeenCalledTimes(3)
})

async function taggedShop(): Promise<TestNode> {
  const { app } = await startShop()
  const products = {
    a: { tags: ['Sale', 'Red'], vendor: 'ACME' },
    b: { tags: ['sale', 'Men’s Größe'], vendor: 'Acme' },
    c: { tags: ['sale', 'SALE', 'red', 'Men’s Größe'], vendor: 'Acme' },
    d: { tags: ['Red'] },
  }
  for (const [title, fields] of Object.entries(products))
    await put(app, `products/${title}`, { ...shirt, title, vendor: '', ...fields })
  await put(app, 'collections/sale', { title: 'Sale', filter: { tags: ['sale'] }, sort: 'title' })
  return app
}

test('tags and vendors that differ only in case are one filter value, shown in their most frequent spelling', async () => {
  const app = await taggedShop()
  expect(listCards(await page(app, '/collections/sale'))).toEqual(['a', 'b', 'c'])
  expect(listCards(await page(app, '/products?tag=RED&vendor=acme'))).toEqual(['a', 'c'])
  const { facets } = JSON.parse((await fetchFrom(app, '/api/products?facets=true')).text) as {
    facets: object
  }
  expect(facets).toMatchObject({
    vendor: [{ name: 'Acme', count: 3 }],
    tag: [{ name: 'Red', count: 3 }, { name: expect.stringMatching(/^sale$/i), count: 3 }, { count: 2 }],
  })
})

test('Shopify’s links to collections keep working', async () => {
  const app = await taggedShop()
  for (const [path, handles] of Object.entries({
    'sale/red': 'ac',
    'sale/mens-grosse?sort_by=manual': 'bc',
    'sale/red+mens-grosse': 'c',
    'sale/unknown': '',
    'all/red': 'acd',
  })) {
    expect(listCards(await page(app, `/collections/${path}`)).join(''), path).toEqual(handles)
  }
  expect(await page(app, '/collections/sale/red')).toMatch(
    /href="\/collections\/sale\/red\?tag=.*href="\/collections\/sale"[^>]*>red ×/,
  )
  for (const [path, location] of Object.entries({
    'sale/products/a?variant=1': '/products/a?variant=1',
    'vendors?q=Acme': '/products?vendor=Acme',
    'types?q=textiles': '/products?category=textiles',
  }))
    expect((await fetchFrom(app, `/collections/${path}`)).headers.get('location')).toBe(location)
  for (const path of ['other/red', 'sale/a+b+c+d+e+f'])
    expect((await fetchFrom(app, `/collections/${path}`)).status).toBe(404)
})

test('Shopify’s links to the search and to policies keep working', async () => {
  const { app } = await stockedShop()
  const pages = ['returns', 'privacy-policy'].map((name) => ({ name, title: name, text: '<p>Text</p>' }))
  await put(app, 'pages', { pages, revision: 0 })
  await app.node.content.saveLegal({ ...legalSetting.initial, pages: { withdrawal: 'returns' } }, 0)
  for (const [path, location] of Object.entries({
    '/search?type=product&q=lamp': '/products?q=lamp',
    '/policies/refund-policy': '/pages/returns',
    '/policies/privacy-policy': '/pages/privacy-policy',
    '/policies/shipping-policy': null,
  })) {
    expect((await fetchFrom(app, path)).headers.get('location'), path).toEqual(location)
  }
})
