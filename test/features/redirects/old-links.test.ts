/** The files and links with which shops arrive. */

import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { startImportingShop } from '#test/features/imports/importing-shop.ts'
import { fetchFrom } from '#test/fixtures/shop.ts'
import { createMover } from './moved-shop.ts'

function read(name: string): string {
  return readFileSync(new URL(`../../cases/import/${name}.csv`, import.meta.url), 'utf8')
}

async function setUp() {
  const shop = await startImportingShop()
  await shop.load('Handle,Title,Variant Price\nmug,Mug,11.90\nlamp,Lamp,119\n')
  return { ...shop, ...createMover(shop.app) }
}

test('importing products with a column for their old URL or slug creates redirects, under any of the usual column titles', async () => {
  const { load, visit } = await setUp()
  const file = read('woocommerce-own-urls')
  expect((await load(file)).ignoredColumns).toBeUndefined()
  expect(await visit('/product/buy-tulips/')).toBe('/products/yellow-tulips-20-stems')
  for (const [title, cell, path, query] of [
    ['Benutzerdefinierte URI', 'farne/grün', '/farne/gr%C3%BCn/'],
    ['Permalink', 'https://old.example/shop/plants/f1/', '/shop/plants/f1'],
    ['Slug', 'f2', '/produkt/f2/'],
    ['Handle', 'f3', '/product/f3'],
    ['Slug', 'mug', '/product/mug/'],
    ['Adres', '/f4.html', '/f4.html', '?columns=oldUrl=Adres'],
  ]) {
    await load(`Name,Regular price,${title}\nBoston Fern,22,${cell}\n`, query)
    expect(await visit(path!), title).toBe('/products/boston-fern')
  }
  const standard = 'Name,Regular price,Permalink\nBoston Fern,22,https://old.example/product/boston-fern/\n'
  expect(await load(standard)).not.toHaveProperty('redirectsCreated')
})

test('a product imported with `_wp_old_slug` is reachable both at that earlier slug and at the slug derived from its name', async () => {
  const { load, visitAll } = await setUp()
  await load('ID,Name,Regular price,Meta: _wp_old_slug\n1,"Fern 1,5 m",22,small-fern\n')
  const links = await visitAll({ '/product/small-fern/': '', '/product/fern-15-m/': '' })
  expect(Object.values(links)).toEqual(['/products/fern-1-5-m', '/products/fern-1-5-m'])
})

test('the 404 page of a product URL suggests the products that a search finds for the words in the URL', async () => {
  const { app, load } = await setUp()
  await load(read('woocommerce-own-urls').replace('Custom URI', 'Other'))
  const open = (path: string) => fetchFrom(app, path, { headers: { accept: 'text/html' } })
  for (const path of ['/product/buy-tulips/', '/products/tulips-2', '/de/produkt/tulips'])
    expect(await open(path)).toMatchObject({ status: 404, text: expect.stringContaining('Yellow Tulips') })
  expect((await open('/blog/tulips')).text).not.toContain('Yellow Tulips')
})

test('if several redirects match a URL, the redirect with the most query parameters wins', async () => {
  const { add, visitAll } = await setUp()
  await add('/item.php?id=7', '/products/mug')
  await add('/item.php?id=7&view=lamp', '/products/lamp')
  await add('/item.php?id=8', 'https://other.example/')
  await add('/list.php', '/products')
  await add('/list.php?id=1', '/products/gone')
  const expected = {
    '/item.php?id=7&ref=partner': '/products/mug',
    '/item.php?view=lamp&a=1&ID=7&lang=de': '/products/lamp',
    '/item.php?id=8&token=t': 'https://other.example/',
    '/item.php?id=70&ref=partner': 404,
    '/item.php?view=lamp': 404,
    '/list.php?id=1': '/products?id=1',
  }
  expect(await visitAll(expected)).toEqual(expected)
})

test('importing a redirect export of the plugin Yoast creates its two plain redirects, and rejects the other lines by line number', async () => {
  const { load, list } = await setUp()
  expect((await load(read('yoast-redirects'))).rejected.map(({ line }) => line)).toEqual([4, 5])
  expect(await list()).toEqual(['/lighting/desk-lamp /products/lamp', '/our-best-mug /products/mug'])
})

test('in the exports of other redirect plugins, a plain redirect is accepted, and a disabled, pattern or non-redirect line is rejected', async () => {
  const { load } = await setUp()
  for (const [file, query = ''] of [
    ['id,source,matching,destination,type,status\n1,a/,exact,/cart,301,active\n2,b,start,/cart,301,active'],
    ['id,source,matching,destination,type,status\n1,a/,exact,/cart,301,active\n2,b,exact,/cart,301,inactive'],
    ['Source URL,Target URL,Type,Regex\n/a,/cart,301,0\n/b,/cart,301,1'],
    ['Type,Condition,From,To,Enable\n301,exact-match,a,cart,1\n301,exact-match,b,cart,0'],
    ['redirect_from,redirect_to,status_code,enable_regex\n/a,/cart,301,0\n/b/[0-9]+,/cart,301,1'],
    ['path_old,path_new,status\n/a,/cart,301\n/b,/cart,404'],
    ['url_from,url_to,status\na,/cart,301\nb,/cart,off'],
    ['Old URL,New URL\n/a,/cart\n/b/*,/cart'],
    ['301,/a,/cart,17\n410,/b,/cart,0'],
    ['a;/cart;301;yes\nb;/cart;451;yes'],
    ['Nach;Von\n/cart;/a\n;/b', '&columns=from=Von,to=Nach'],
  ]) {
    const report = await load(file!, `?dryRun${query}`)
    expect(report, file).toMatchObject({ diff: [{ handle: '/a' }], rejected: { length: 1 } })
  }
})

test('a redirect import ignores duplicate lines, and a missing target causes a warning without replacing a working redirect', async () => {
  const { load, visitAll } = await setUp()
  const missing = (line: number) => [{ code: 'missing-target', count: 1, products: [{ line }] }]
  for (const query of ['?dryRun', ''])
    expect(await load(read('redirects-twice'), query)).toMatchObject({
      created: 2,
      unchanged: 1,
      rejected: [],
      warnings: missing(4),
    })
  const later = '/coffee-cup,/products/gone\n/same/,/same\n/first,/second\n/second,/product/mug/\n'
  expect(await load(later)).toMatchObject({ created: 2, unchanged: 2, rejected: [], warnings: missing(1) })
  const expected = { '/product/lamp/': '/products/lamp', '/coffee-cup': '/products/mug' }
  expect(await visitAll(expected)).toEqual(expected)
})
