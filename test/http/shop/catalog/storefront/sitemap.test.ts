import { expect, test, vi } from 'vitest'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'

const browser = { accept: 'text/html' }

test('the sitemap lists every active product and category under the public URL', async () => {
  const { app } = await stockedShop({ http: { publicUrl: 'https://shop.example' } })
  const { text, headers } = await fetchFrom(app, '/sitemap.xml')
  expect(headers.get('content-type')).toContain('application/xml')
  const addresses = [...text.matchAll(/<loc>([^<]+)<\/loc>/g)].map(([, address]) => address)
  expect(new Set(addresses)).toEqual(
    new Set([
      'https://shop.example/',
      'https://shop.example/products',
      'https://shop.example/products?category=lamps',
      'https://shop.example/products?category=textiles',
      'https://shop.example/products/lamp',
      'https://shop.example/products/shirt',
    ]),
  )
  expect((await fetchFrom(app, '/robots.txt')).text).toContain('Sitemap: https://shop.example/sitemap.xml')
  expect((await fetchFrom(app, '/sitemap.xml?page=2')).status).toBe(404)
})

test('robots.txt blocks searches and filtered lists, but allows products and every page of an unfiltered list', async () => {
  const { app } = await stockedShop()
  const { text } = await fetchFrom(app, '/robots.txt')
  const rules = [...text.matchAll(/^Disallow: (.+)$/gm)].map(
    ([, pattern = '']) => new RegExp(`^${pattern.replace(/[?+.]/g, '\\$&').replaceAll('*', '.*')}`),
  )
  const open = [
    '/',
    '/products?limit=48',
    '/products?category=lamps&cursor=abc&limit=100',
    '/products/shirt?variant=1&utm_tag=x',
    '/collections?page=2',
    '/collections/sale?cursor=abc',
    '/collections/sale/products/shirt',
    '/sitemap.xml?page=2',
  ]
  const closed = [
    '/?q=lamp',
    '/products?q=lamp',
    '/products?category=lamps&tag=brass',
    '/products?sort=price',
    '/products?from=10',
    '/collections/sale?category=lamps',
    '/collections/sale?limit=48&option=Size%3AM',
    '/collections/sale/red+blue',
    '/suggestions?q=la',
  ]
  expect([...open, ...closed].filter((path) => rules.some((rule) => rule.test(path)))).toEqual(closed)
})

test('a large catalog gets one sitemap page per 10,000 products', async () => {
  const { app } = await stockedShop()
  const { search } = app.node
  const result = { items: [], next: null, nearest: null, matchingVariants: {}, total: 25_000 }
  vi.spyOn(search, 'products').mockReturnValue(result)
  search.activeHandles = (first, count) => Array.from({ length: count }, (_, index) => `p${first + index}`)
  const { text } = await fetchFrom(app, '/sitemap.xml')
  const pages = [...text.matchAll(/<loc>([^<]+)<\/loc>/g)].map(([, address]) => address ?? '')
  expect(pages.map((page) => page.replace(app.url, ''))).toEqual(
    [1, 2, 3].map((page) => `/sitemap.xml?page=${page}`),
  )
  expect((await fetchFrom(app, pages[2] ?? '')).text).toContain('/products/p20000<')
})

test('a product page has structured data for price, availability, breadcrumbs and image', async () => {
  const { app } = await stockedShop({ http: { publicUrl: 'https://shop.example' } })
  const { text } = await fetchFrom(app, '/products/shirt', { headers: browser })
  const blocks = [...text.matchAll(/<script type="application\/ld\+json">([\s\S]+?)<\/script>/g)]
  const [product, way] = blocks.map(([, json]) => JSON.parse(json ?? '') as Record<string, unknown>)
  expect(product).toMatchObject({
    '@type': 'ProductGroup',
    name: 'Linen Shirt',
    description: 'Cool in summer.',
    brand: { name: 'Loom Street' },
    hasVariant: [
      { offers: { price: '49.00', priceCurrency: 'USD', availability: 'https://schema.org/InStock' } },
      { offers: { price: '52.00' } },
    ],
  })
  expect(way).toMatchObject({
    itemListElement: [{ position: 1 }, { name: 'textiles' }, { name: 'Linen Shirt' }],
  })
  expect(text).toContain('<meta name="description" content="Cool in summer." />')
  expect(text).toContain('<meta property="og:image" content="https://images.example/shirt.jpg" />')
})

test('the home page and categories are indexable, but searches, filters and the cart are not', async () => {
  const { app } = await stockedShop()
  const isKept = async (path: string): Promise<boolean> =>
    !(await fetchFrom(app, path, { headers: browser })).text.includes('name="robots" content="noindex"')
  const kept = ['/', '/products', '/products?category=lamps', '/?category=lamps', '/products/lamp']
  const left = ['/?q=lamp', '/?category=lamps&sort=price', '/cart', '/login', '/nothing']
  for (const path of [...kept, ...left]) {
    expect(await isKept(path), path).toEqual(kept.includes(path))
  }
})
