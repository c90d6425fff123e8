/** The shop as search engines find it. */
import { expect, test } from 'vitest'
import { ask, stockedShop } from '../../worlds/shop.ts'

const browser = { accept: 'text/html' }

test('the sitemap has every active product and category at the address of the shop', async () => {
  const { door } = await stockedShop({ http: { publicUrl: 'https://shop.example' } })
  const { text, headers } = await ask(door, '/sitemap.xml')
  expect(headers.get('content-type')).toContain('application/xml')
  const addresses = [...text.matchAll(/<loc>([^<]+)<\/loc>/g)].map(([, address]) => address)
  expect(new Set(addresses)).toEqual(
    new Set([
      'https://shop.example/',
      'https://shop.example/?category=lamps',
      'https://shop.example/?category=textiles',
      'https://shop.example/products/lamp',
      'https://shop.example/products/shirt',
    ]),
  )
  expect((await ask(door, '/robots.txt')).text).toContain('Sitemap: https://shop.example/sitemap.xml')
  expect((await ask(door, '/sitemap.xml?page=2')).status).toBe(404)
})

test('a large catalog has a page for each ten thousand products', async () => {
  const { door } = await stockedShop()
  const { catalog } = door.replica
  catalog.products = () => ({ items: [], next: null, nearest: null, total: 25_000 })
  catalog.activeHandles = (first, count) => Array.from({ length: count }, (_, index) => `p${first + index}`)
  const { text } = await ask(door, '/sitemap.xml')
  const pages = [...text.matchAll(/<loc>([^<]+)<\/loc>/g)].map(([, address]) => address ?? '')
  expect(pages.map((page) => page.replace(door.url, ''))).toEqual(
    [1, 2, 3].map((page) => `/sitemap.xml?page=${page}`),
  )
  expect((await ask(door, pages[2] ?? '')).text).toContain('/products/p20000<')
})

test('a product tells its price and availability, the way to it, and a picture', async () => {
  const { door } = await stockedShop({ http: { publicUrl: 'https://shop.example' } })
  const { text } = await ask(door, '/products/shirt', { headers: browser })
  const blocks = [...text.matchAll(/<script type="application\/ld\+json">([\s\S]+?)<\/script>/g)]
  const [product, way] = blocks.map(([, json]) => JSON.parse(json ?? '') as Record<string, unknown>)
  expect(product).toMatchObject({
    '@type': 'Product',
    name: 'Linen Shirt',
    description: 'Cool in summer.',
    brand: { name: 'Loom Street' },
    offers: [
      { price: '49.00', priceCurrency: 'USD', availability: 'https://schema.org/InStock' },
      { price: '52.00' },
    ],
  })
  expect(way).toMatchObject({
    itemListElement: [{ position: 1 }, { name: 'textiles' }, { name: 'Linen Shirt' }],
  })
  expect(text).toContain('<meta name="description" content="Cool in summer." />')
  expect(text).toContain('<meta property="og:image" content="https://images.example/shirt.jpg" />')
})

test('search engines keep the home page and categories, but no search, no cart and no filter', async () => {
  const { door } = await stockedShop()
  const isKept = async (path: string): Promise<boolean> =>
    !(await ask(door, path, { headers: browser })).text.includes('name="robots" content="noindex"')
  const kept = ['/', '/?category=lamps', '/products/lamp']
  const left = ['/?q=lamp', '/?category=lamps&sort=price', '/cart', '/log-on', '/nothing']
  for (const path of [...kept, ...left])
    expect([path, await isKept(path)]).toEqual([path, kept.includes(path)])
})
