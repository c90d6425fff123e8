import { expect, test } from 'vitest'
import { pathsPerVisitorMax } from '#features/redirects/node/broken-links.ts'
import { legalSetting } from '#node/shop/content/legal.ts'
import { draftSetting, themeSetting } from '#node/shop/theme/settings.ts'
import { listWarnings, startImportingShop } from '#test/features/imports/importing-shop.ts'
import { asAdmin, fetchFrom, lamp, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { createFullTheme, patchDraft, publishTheme } from '#test/http/shop/theme/client.ts'
import { hire } from '#test/http/staff.ts'
import type { Handle } from '#util/ids.ts'
import { createMover } from './moved-shop.ts'

test('a redirect matches all spellings of its path, passes the query on, and is never cached', async () => {
  const { app } = await stockedShop({ http: { publicUrl: 'https://shop.example' } })
  const { add, send, visit, visitAll } = createMover(app)
  const { json } = await add('https://old.example/%C3%9Cber/Uns/', 'https://shop.example/products/lamp#top')
  expect(json).toMatchObject({ path: '/über/uns', target: '/products/lamp#top' })
  await add('/index.php?route=product&id=1', '/products/shirt')
  await add('/blog', 'https://blog.example/größe?a=1')
  await add('/chain', '/über/uns')
  await add('/draft', '/products/secret')
  await add('/care', '/product/lamp#care')
  await add('/size', '/chain#size')
  const expected = {
    '/%c3%bcber/UNS': '/products/lamp#top',
    '/de/u%CC%88ber//uns/?a=1&utm_source=x': '/products/lamp?a=1&utm_source=x#top',
    '/index.php?id=1&gclid=g&route=product': '/products/shirt?gclid=g',
    '/index.php?id=2&route=product/x': 404,
    '/blog?token=t&utm_source=%0D%0Aa': 'https://blog.example/gr%C3%B6%C3%9Fe?a=1&utm_source=%0D%0Aa',
    '/chain': '/products/lamp#top',
    '/draft': 404,
    '/care': '/products/lamp#care',
    '/size': '/products/lamp#top',
  }
  expect(await visitAll(expected)).toEqual(expected)
  expect((await fetchFrom(app, '/chain')).headers.get('cache-control')).toBe('no-store')
  await add('/products/lamp', '/products/shirt')
  expect(await visit('/products/lamp')).toBe(200)
  expect(await visit('/products/Lamp/')).toBe('/products/lamp')
  await send('DELETE', 'products/lamp')
  expect(await visit('/products/lamp')).toBe('/products/shirt')
  await send('PUT', 'products/lamp', lamp)
  expect(await visit('/products/lamp')).toBe(200)
})

test('a redirect with a loop or an unsafe URL is rejected, and a loop through a built-in WooCommerce URL ends in a 404', async () => {
  const { app } = await stockedShop()
  const { add, visit, list } = createMover(app)
  await add('/a', '/b')
  const targets = [
    '/A/',
    '/b',
    '//evil.example',
    '/.//evil.example',
    '/\\evil.example',
    'javascript:alert(1)',
    '/x\r\nA: b',
    'https://a@b.example',
  ]
  for (const target of targets)
    expect((await add('/b', target)).json['errors']).toMatchObject([{ path: 'target' }])
  for (const path of ['/', '/?utm_source=a', '/Admin/x', '/api/x', '/.well-known/x', '/a', '/blog/*'])
    expect((await add(path, '/c')).json['errors']).toMatchObject([{ path: 'path' }])
  expect(await list()).toEqual(['/a /b'])
  await add('/products/x', '/product/y')
  await add('/products/y', '/product/x')
  expect(await visit('/products/x')).toBe(404)
  expect(await visit('/product/x')).toBe(404)
  expect(await visit('/a')).toBe('/b')
})

test('staff can list, search, edit and delete redirects, but a catalog editor can’t redirect to another site', async () => {
  const { app } = await stockedShop()
  const { add, send, list } = createMover(app)
  const { client } = await hire(app, 'Cat', 'catalog')
  const refused = await client.post('/admin/redirects/new', { path: '/x', target: 'https://evil.example' })
  expect(refused.status).toBe(403)
  expect(refused.text).toEqual(expect.stringContaining('Only an owner or a manager'))
  await client.post('/admin/redirects/new', { path: '/one', target: '/products' })
  const { json, headers } = await add('/two', '/products/lamp')
  const { next } = (await send('GET', 'redirects?limit=1')).json
  expect(await list(`?cursor=${String(next)}`)).toEqual(['/two /products/lamp'])
  expect(await list('?q=LAMP')).toEqual(['/two /products/lamp'])
  const href = `/admin/redirects/${String(json['id'])}`
  const form = readFormFields((await client.get(href)).text, 'settings-form')
  await client.post(href, { ...form, target: '/cart' })
  const stale = { ...asAdmin, 'if-match': headers.get('etag') }
  expect((await send('DELETE', `redirects/${String(json['id'])}`, undefined, stale)).status).toBe(412)
  const moved = await send('PUT', `redirects/${String(json['id'])}`, { path: '/three', target: '/two' })
  expect(await list()).toEqual(['/one /products', '/three /two'])
  await send('DELETE', `redirects/${String(moved.json['id'])}`)
  expect((await client.get('/admin/redirects')).text).not.toContain('/three')
  expect(await app.node.redirects.count()).toBe(1)
  const { items } = await app.node.audit.list({ type: 'redirect', limit: 9 })
  expect(items.map(({ action }) => action.slice(9)).join()).toBe(
    'deleted,created,deleted,updated,created,created',
  )
})

test('changing a product’s handle, by form, API or import, preserves its variants, stock and collections', async () => {
  const { app } = await stockedShop()
  const { send, visit, list } = createMover(app)
  const load = (body: string, type: string) =>
    fetchFrom(app, '/api/admin/import', { body, type, headers: asAdmin })
  await load('SKU,Quantity\nLAMP,4\n', 'text/csv')
  await send('PUT', 'collections/sale', { title: 'Sale', products: ['lamp', 'shirt'] })
  const { id } = app.node.catalog.product('lamp' as Handle)!.variants[0]!
  expect(await visit('/products/lamp')).toBe(200)
  expect((await send('PATCH', 'products/lamp', { handle: 'shirt' })).status).toBe(409)
  expect((await send('PATCH', 'products/none', { handle: 'shirt', title: 'X' })).status).toBe(404)
  expect((await send('PATCH', 'products/lamp', { handle: 'Lämp' })).json['handle']).toBe('Lämp')
  const clerk = await AdminClient.at(app)
  const form = readFormFields((await clerk.get('/admin/products/Lämp')).text, 'product-edit')
  expect((await clerk.post('/admin/products/Lämp', { ...form, handle: 'shirt' })).text).toContain(
    'already in use',
  )
  expect(
    (await clerk.post('/admin/products/Lämp', { ...form, handle: 'light' })).headers.get('location'),
  ).toBe('/admin/products/light?saved=true')
  const line = '{"handle":"lantern","previousHandle":"light"}\n'
  expect((await load(line, 'application/jsonl')).json['updated']).toBe(1)
  expect((await load(line, 'application/jsonl')).json['unchanged']).toBe(1)
  expect(await visit(`/products/lamp?variant=${id}`)).toBe(`/products/lantern?variant=${id}`)
  expect(app.node.collections.find('sale')?.products).toEqual(['lantern', 'shirt'])
  expect(await app.node.stock.getLevels([id])).toMatchObject([{ level: { quantity: 4 } }])
  await send('PATCH', 'products/lantern', { handle: 'lamp' })
  expect(await visit('/product/lämp/')).toBe('/products/lamp')
  expect((await list()).length).toBe(3)
})

test('changing the handle of a collection or page creates a redirect, and updates the settings that refer to it', async () => {
  const { app } = await stockedShop()
  const { send, visit, list } = createMover(app)
  await send('PUT', 'collections/sale', { title: 'Sale' })
  await send('PUT', 'collections/other', { title: 'Other' })
  expect((await send('PUT', 'collections/sale', { handle: 'other', title: 'Sale' })).status).toBe(400)
  await send('PUT', 'collections/sale', { handle: 'offers', title: 'Offers', position: 2 })
  await send('DELETE', 'collections/other')
  const putPages = (...pages: [string, string][]) =>
    send(
      'PUT',
      'pages',
      { pages: pages.map(([name, title]) => ({ name, title, text: title })) },
      { ...asAdmin, 'if-match': '*' },
    )
  await putPages(['a', 'Imprint'], ['b', 'Gone'])
  await app.node.content.saveLegal({ ...legalSetting.initial, pages: { imprint: 'a' } }, 0)
  await putPages(['new', 'New'], ['legal', 'Imprint'])
  await putPages(['unrelated', 'Unrelated'], ['legal', 'Imprint'])
  expect(await list()).toEqual(['/collections/sale /collections/offers', '/pages/a /pages/legal'])
  expect(await visit('/collections/sale/red')).toBe('/collections/offers/red')
  expect(app.node.content.findLegalPage('imprint')?.name).toBe('legal')
  const clerk = await AdminClient.at(app)
  for (const [path, field] of [
    ['/admin/pages/legal', 'name'],
    ['/admin/collections/offers', 'handle'],
  ] as const)
    await clerk.post(path, {
      ...readFormFields((await clerk.get(path)).text, 'settings-form'),
      [field]: 'last',
    })
  expect(await visit('/pages/a')).toBe('/pages/last')
  expect(await visit('/collections/sale')).toBe('/collections/last')
  expect(await visit('/de/collections/sale/red+blue?page=2')).toBe('/collections/last/red+blue?page=2')
  await send('DELETE', 'collections/last')
  await send('POST', 'redirects', { path: '/collections/last', target: '/products/lamp' })
  expect(await visit('/collections/sale/red')).toBe('/products/lamp')
})

test('references in the theme and its draft are updated when handles change, even if two products swap handles', async () => {
  const { app } = await stockedShop()
  const { send } = createMover(app)
  const putPage = (name: string) =>
    send('PUT', 'pages', { pages: [{ name, title: 'Page', text: '' }] }, { ...asAdmin, 'if-match': '*' })
  const toSections = (name: string, heading: string) => ({ name, sections: [{ type: 'text', heading }] })
  await putPage('a')
  await send('PUT', 'collections/picks', { title: 'Picks', products: ['lamp', 'shirt'] })
  const pages = [toSections('b', 'Of a deleted page'), toSections('a', 'Kept')]
  await publishTheme(app, { ...createFullTheme('/drawings/lamp.svg'), pages })
  await patchDraft(app, { announcement: { text: 'New', href: '/products/lamp' } })
  await putPage('b')
  await send('PUT', 'collections/picks', { handle: 'best', title: 'Picks', products: ['lamp', 'shirt'] })
  const body = ['lamp spare', 'shirt lamp', 'spare shirt']
    .map((pair) => pair.split(' '))
    .map(([previousHandle, handle]) => JSON.stringify({ previousHandle, handle }))
    .join('\n')
  await fetchFrom(app, '/api/admin/import', { body, type: 'application/jsonl', headers: asAdmin })
  const { settings, collections } = app.node
  expect(collections.find('best')?.products).toEqual(['shirt', 'lamp'])
  expect(settings.read(draftSetting).value.announcement?.href).toBe('/products/shirt')
  const theme = settings.read(themeSetting).value
  expect(JSON.stringify(theme)).not.toContain('picks')
  expect(theme).toMatchObject({
    menu: [{ links: [{ href: '/collections/best' }] }, {}],
    home: [{}, { collections: ['best'] }, {}, {}, { collection: 'best' }, { products: ['shirt'] }],
    pages: [toSections('b', 'Kept')],
  })
})

test('a redirect can lead to a product whose handle was changed only in case, without counting as a loop', async () => {
  const { send, add, visit } = createMover((await stockedShop()).app)
  await send('PATCH', 'products/lamp', { handle: 'Lamp' })
  expect((await add('/old', '/products/lamp')).status).toBe(201)
  expect(await visit('/old')).toBe('/products/Lamp')
})

test('an import warns of a product whose handle has since been renamed', async () => {
  const { app, load } = await startImportingShop()
  const file = 'Handle,Title,Variant Price\ncap,Cap,5\n'
  expect(listWarnings(await load(file))).toBe('')
  await createMover(app).send('PATCH', 'products/cap', { handle: 'hat' })
  expect(listWarnings(await load(file, '?dryRun=true'))).toMatch(/exist twice\. cap$/m)
})

test('an import warns of a redirect that the home page overrides', async () => {
  const { load } = await startImportingShop()
  expect((await load('/?p=1,/cart\n/?cat=3,/cart\n')).warnings).toMatchObject([
    { message: expect.stringContaining('not in use'), products: [{ line: 2 }] },
  ])
})

test('a redirect import gives the same result as its dry run, and reimporting an export changes nothing', async () => {
  const { app, load } = await startImportingShop()
  const { list, send } = createMover(app)
  const shopify =
    'Redirect from,Redirect to\n/a,/b\n/b,/a\n/A/,/c\n/x,ftp://x\n"/q?a=1,2",https://other.example/\n'
  const { diff, ...preview } = await load(shopify, '?dryRun=true')
  expect(await list()).toEqual([])
  expect(diff?.length).toBe(2)
  expect(await load(shopify)).toEqual(preview)
  expect(preview.kind).toBe('redirects')
  expect(preview.created).toBe(2)
  expect(preview.rejected.map(({ line }) => line)).toEqual([3, 4, 5])
  const plugin = `source,target,regex,code,type,hits,title,status
"/a/","/new/",0,302,"url",7,"","active"
"/blog/(.*)","/news/$1",1,301,"url",0,"","active"
"/gone","",0,410,"error",0,"","active"
"/off","/on",0,301,"url",0,"","disabled"
`
  expect(await load(plugin)).toMatchObject({
    updated: 1,
    rejected: { length: 3 },
    ignoredColumns: ['type', 'hits'],
  })
  const many = Array.from({ length: 1_100 }, (_, at) => `/old/${at},/new/${at},0,301\n`).join('')
  expect((await load(many)).created).toBe(1_100)
  expect(await list('?q=/new/999')).toEqual(['/old/999 /new/999'])
  expect(await load((await send('GET', 'redirects/export')).text)).toMatchObject({
    unchanged: 1_102,
    rejected: [],
  })
})

test('the list of broken links adds up all nodes’ 404s, omits scanner probes and personal data, and drops links that were fixed', async () => {
  const { apps, app } = await stockedShop({ nodes: 2 })
  const { visit, add, send } = createMover(app)
  const other = createMover(apps[1]!)
  const version = app.host.stores.shop.applied().index
  await visit('/blogs/News/?email=ada@example.org', '192.0.2.1')
  await other.visit('/blogs/news', '192.0.2.2')
  await visit('/?p=12&utm_source=x', '192.0.2.1')
  const unwanted = [
    '/.env',
    '/wp-admin/x',
    '/a.php',
    '/u/ada@example.org',
    '/x/0123456789abcdef0123',
    '/x/aBcDeFgH',
    '/orders/ada/x',
    '/de/12/invoices/ada',
    '/tel/491701234567',
  ]
  for (const path of unwanted) expect([path, await visit(path, '192.0.2.3')]).toEqual([path, 404])
  const read = async () => (await send('GET', 'broken-links')).json['items']!
  expect(await read()).toEqual([
    { path: '/blogs/news', visitors: 2, requests: 2 },
    { path: '/?p=12', visitors: 1, requests: 1 },
  ])
  expect(app.host.stores.shop.applied().index).toBe(version)
  expect((await (await AdminClient.at(app)).get('/admin/redirects/broken-links')).text).toContain(
    '/admin/redirects/new?path=%2Fblogs%2Fnews',
  )
  await add('/blogs/news', '/')
  expect(await read()).toMatchObject([{ path: '/?p=12' }])
})

test('scanners can’t grow the list of broken links beyond its limit, or evict a link that several visitors follow', async () => {
  const { brokenLinks } = (await stockedShop()).app.node
  for (const visitor of ['a', 'b']) brokenLinks.count('/real', visitor)
  for (let at = 0; at < 100; at += 1) brokenLinks.count(`/scan-${at}`, 'scanner')
  expect(await brokenLinks.list()).toHaveLength(1 + pathsPerVisitorMax)
  for (let at = 0; at < 5_000; at += 1) brokenLinks.count(`/bot-${at % 2_500}`, `bot ${at % 2_500}`)
  const links = await brokenLinks.list()
  expect(links.length).toBe(1_001)
  expect(links[0]?.path).toBe('/real')
})

test.each([
  ['/products/secret', true],
  ['/pages/draft', true],
  ['/pages/none', true],
  ['/products/lamp', false],
  ['/product/lamp', false],
  ['https://blog.example/', false],
])('whether staff are told that a redirect to %s leads to no page: %s', async (target, isTold) => {
  const { app } = await stockedShop()
  await app.node.content.replacePages([{ name: 'draft', title: 'Draft', text: '', isDraft: true }], null)
  const clerk = await AdminClient.at(app)
  const form = readFormFields((await clerk.get('/admin/redirects/new')).text, 'settings-form')
  const saved = await clerk.post('/admin/redirects/new', { ...form, path: '/old', target })
  for (const path of [saved.headers.get('location')!, '/admin/redirects'])
    expect((await clerk.get(path)).text.includes('the target is not published')).toBe(isTold)
})
