/** The draft, publishing, and what the storefront makes of a theme. */

import { expect, test, vi } from 'vitest'
import { z } from 'zod'
import { snippetRecords } from '#features/snippets/schemas.ts'
import { pageRecords } from '#node/shop/content/content-page.ts'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { put } from '#test/http/shop/collections/client.ts'
import { font, page, patchDraft, publishTheme, read, themedShop } from './client.ts'

const listSections = (text: string) => Array.from(text.matchAll(/id="section-([\w-]+)"/g), ([, id]) => id)

function publish(app: TestNode, headers: object) {
  return fetchFrom(app, '/api/admin/theme/publish', { method: 'POST', headers: { ...headers } })
}

test('a theme draft is visible only in the preview until it is published, and then on all nodes', async () => {
  const { app, apps } = await startShop({ nodes: 2 })
  const before = [await page(app), await page(app, '/assets/shop.css')]
  const fields = { accent: '#123456', announcement: { text: 'Soon' }, css: 'a{color:red}' }
  expect((await patchDraft(app, fields)).json['changes']).toHaveLength(3)
  expect([await page(app), await page(app, '/assets/shop.css')]).toEqual(before)

  const clerk = await AdminClient.at(app)
  const { text, headers } = await clerk.get('/admin/theme/preview')
  const sheets = Array.from(text.matchAll(/rel="stylesheet" href="([^"]+)"/g), ([, href]) => href!)
  expect(text).toContain('Soon')
  expect((await clerk.get(sheets[0]!)).text).toContain('--souk-fill:#123456')
  expect((await clerk.get(sheets.at(-1)!)).text).toBe(fields.css)
  expect(text).toContain('href="/admin/theme/preview?path=%2Fproducts"')
  expect(/<script[^>]+src/.test(text)).toBe(false)
  expect(headers.get('content-security-policy')).toEqual(expect.not.stringMatching(/script-src|connect-src/))
  for (const path of ['/admin/theme/preview', sheets[0]!])
    expect((await fetchFrom(app, path)).status).toBe(303)

  await publishTheme(app)
  await vi.waitFor(async () => expect(await page(apps[1]!)).toMatch(/assets\/theme-[^]+Soon/), 15_000)
  expect(await read(app, 'shop')).toEqual({ accent: '#123456' })
  expect((await clerk.get('/admin')).text).not.toContain('assets/theme-')
})

test('the theme preview shows any public storefront page, and says "Not in the preview" for other URLs', async () => {
  const clerk = await AdminClient.at(await themedShop())
  const show = (path: string) => clerk.get(`/admin/theme/preview?path=${encodeURIComponent(path)}`)
  for (const path of ['/products/lamp', '/collections', '/collections/picks?sort=price']) {
    expect((await show(path)).text, path).not.toContain('Not in the preview')
  }
  for (const path of [
    '/cart',
    '/admin',
    '/api/admin/orders',
    '/products/%',
    '/products/none',
    '//',
    '/sitemap.xml',
  ]) {
    expect((await show(path)).text, path).toContain('Not in the preview')
  }
})

test('publishing with an outdated ETag of the draft fails, and discarding the draft restores the published theme', async () => {
  const { app } = await startShop()
  const seen = (await patchDraft(app, { corners: 'pill' })).headers.get('etag')
  await patchDraft(app, { darkMode: true })
  expect((await publish(app, { ...asAdmin, 'if-match': seen })).status).toBe(412)
  await fetchFrom(app, '/api/admin/theme/draft', { method: 'DELETE', headers: asAdmin })
  expect(await read(app, 'theme/draft')).toMatchObject({ changes: [], theme: { corners: 'rounded' } })
})

test('the role `catalog` can change and publish the style and home page, but not CSS, menus, announcements or texts', async () => {
  const { app } = await startShop()
  const { json } = await fetchFrom(app, '/api/admin/keys/editor', {
    method: 'PUT',
    headers: asAdmin,
    json: { role: 'catalog' },
  })
  const editor = { authorization: `Bearer ${String(json['key'])}` }
  const restricted = [
    { css: 'a{}' },
    { announcement: { text: 'Pay me' } },
    { menu: [] },
    { texts: { 'frame.cart': 'Bag' } },
  ]
  for (const fields of restricted) expect((await patchDraft(app, fields, editor)).status).toBe(403)
  await patchDraft(app, { css: 'a{}' })
  await patchDraft(app, { paper: '#ffffff', home: [] }, editor)
  expect((await publish(app, editor)).json['changes']).toEqual(['css'])
  expect(await read(app, 'theme')).toMatchObject({ paper: '#ffffff', home: [], css: '' })
})

test.each([
  [{ headingFont: 'Papyrus' }, 'headingFont'],
  [{ fonts: [{ ...font, base64: btoa('OTTO') }] }, 'fonts.0'],
  [{ fonts: [{ ...font, name: '../a.woff2' }] }, 'fonts.0.name'],
  [{ menu: [{ label: 'Nowhere' }] }, 'menu.0.href'],
  [{ announcement: { text: 'a', href: 'javascript:void(0)' } }, 'announcement.href'],
  [
    {
      home: [
        { type: 'text', id: 'a' },
        { type: 'banner', id: 'a' },
      ],
    },
    'home.1',
  ],
  [
    { home: Array.from({ length: 13 }, (_, index) => ({ type: 'collection', collection: `c${index}` })) },
    'home',
  ],
])('an invalid theme change is rejected with the path of its field (case %#)', async (fields, path) => {
  const { app } = await startShop()
  expect((await patchDraft(app, fields)).json).toMatchObject({ status: 400, errors: [{ path }] })
})

test('a font that the theme uses can’t be removed, and URLs in the CSS that browsers won’t load cause warnings', async () => {
  const { app } = await startShop()
  const css =
    "@import 'https://a.example/a.css'; " +
    'a{a:url(fonts/own.woff2) url(b.woff2) url(c.png) url(https://a.example/d.png)}'
  const { json } = await patchDraft(app, { fonts: [font], headingFont: font.name, css })
  expect(String(json['warnings']).match(/(?<=load )\S+(?=\. )/g)).toEqual([
    'https://a.example/a.css',
    'b.woff2',
    'c.png',
  ])
  expect((await patchDraft(app, { fonts: [] })).status).toBe(400)
  await publishTheme(app)
  expect(await page(app)).toMatch(/rel="preload" href="\/assets\/font-own-\w+\.woff2"/)
})

test('the storefront is dark only if the merchant chooses so', async () => {
  const { app } = await startShop()
  const readScheme = async (fields: object) => {
    await publishTheme(app, fields)
    return /name="color-scheme" content="([^"]+)"/.exec(await page(app))?.[1]
  }
  expect(await readScheme({})).toBe('light')
  expect(await readScheme({ darkMode: true })).toBe('light dark')
  expect(await readScheme({ paper: '#000000' })).toBe('dark')
})

test('the home page shows its sections in order, and omits unpublished collections and products', async () => {
  const app = await themedShop()
  const all = ['banner-1', 'collection-list-1', 'image-with-text-1', 'text-1', 'collection-1', 'products-1']
  expect(listSections(await page(app))).toEqual(all)
  await put(app, 'collections/picks', { title: 'Picks', products: ['shirt'], published: false })
  expect(await page(app)).not.toMatch(/picks|Ours/i)
  expect((await read(app, 'theme/draft'))['warnings']).toContainEqual(
    expect.stringContaining('“picks” is skipped'),
  )
  await publishTheme(app, { home: [{ type: 'products', products: ['secret', 'gone'] }] })
  const home = await page(app)
  expect(home).not.toContain('secret')
  expect(home).toContain('New arrivals')
  expect(home.match(/<h1/g)?.length).toBe(1)
})

test('a content page shows its sections around its text, and stays linked in the footer even if no column lists it', async () => {
  const app = await themedShop()
  await put(app, 'pages', {
    pages: [{ name: 'about', title: 'About us', text: '<p>Own words</p>' }],
    revision: 0,
  })
  const sections = [{ type: 'banner' }, { type: 'collection' }]
  await publishTheme(app, { pages: [{ name: 'about', sections }] })
  const text = await page(app, '/pages/about')
  expect(text).toMatch(/section-banner[^]+<h1>About us[^]+Own words[^]+\/products\/lamp/)
  expect(text).toMatch(/footer-links[^]+href="\/pages\/about"/)
})

test('/api/admin/home changes the welcome and the collections, and keeps the other sections', async () => {
  const app = await themedShop()
  const { image } = await read(app, 'home')
  await put(app, 'home', { heading: 'New', image })
  expect(listSections(await page(app))).toEqual([
    'banner-1',
    'collection-1',
    'image-with-text-1',
    'text-1',
    'products-1',
  ])
  expect((await put(app, 'home', { collections: ['none'] })).status).toBe(400)
  await put(app, 'home', { collections: ['picks'] })
  await fetchFrom(app, '/api/admin/collections/picks', { method: 'DELETE', headers: asAdmin })
  expect((await read(app, 'home'))['collections']).toEqual([])
})

test('theme sections and links are updated when a collection or page is renamed', async () => {
  const app = await themedShop()
  await patchDraft(app, {
    pages: [{ name: 'about', sections: [{ type: 'collection', collection: 'picks' }] }],
  })
  await put(app, 'pages', { pages: [{ name: 'about', title: 'About', text: '' }], revision: 0 })
  await put(app, 'pages', {
    revision: (await read(app, 'pages'))['revision'],
    pages: [{ name: 'us', title: 'About', text: '' }],
  })
  await app.node.collections.put('picks', (current) => ({ ...current!, handle: 'best' }))
  const draft = await read(app, 'theme/draft')
  expect(draft['warnings']).toEqual([])
  expect(JSON.stringify(draft).match(/picks|"about"/)).toBeNull()
})

test('theme and snippet values that only a later release understands are skipped, and the other values survive an edit', async () => {
  const { app } = await startShop()
  const store = (name: string, value: object) =>
    app.node.settings.write({ name, schema: z.unknown(), initial: {} }, value, 0)
  const home = [
    { type: 'video', id: 'film' },
    { type: 'text', id: 'story', heading: 'Story', align: 'justify', color: 'red' },
  ]
  await store('theme', { home, corners: 'notched', headingFont: 'Inter', darkMode: true })
  await store('brand', { name: 'Kiln', logo: { type: 'image/avif', base64: '' } })
  const snippet = { name: 'Chat', placement: 'head', html: '<p>Chat</p>', regions: ['EU'] }
  const later = { ...snippetRecords, schema: z.unknown() }
  await app.node.records.write((batch) => {
    for (const one of [{ ...snippet, name: 'Cart', placement: 'cart' }, snippet])
      batch.put<unknown>(later, one)
  })
  await publishTheme(app, { logoPosition: 'center' })
  expect(await read(app, 'theme')).toMatchObject({
    home: [{ id: 'story' }],
    corners: 'rounded',
    darkMode: true,
  })
  expect(await read(app, 'snippets')).toMatchObject({ snippets: [{ name: 'Chat' }] })
  expect(await page(app)).toMatch(/<title>Kiln[^]+Story/)
})

test('publishing through a node that lags behind still publishes the newest draft', async () => {
  const { app, apps, cluster } = await startShop({ nodes: 3 })
  const other = apps[2]!
  cluster.isolate(other.host)
  await patchDraft(app, { corners: 'pill' })
  const write = vi.spyOn(other.node.records, 'write')
  const published = publish(other, asAdmin)
  await vi.waitFor(() => expect(write).toHaveBeenCalled(), 20_000)
  cluster.heal()
  expect((await published).json).toMatchObject({ changes: [], theme: { corners: 'pill' } })
})

test('if publishing a draft would exceed the theme’s size limit, none of its changes are published', async () => {
  const { app } = await startShop()
  const sections = Array.from({ length: 20 }, () => ({ type: 'text', text: 'a'.repeat(10_000) }))
  await publishTheme(app, { pages: ['a', 'b', 'c', 'd'].map((name) => ({ name, sections })) })
  await patchDraft(app, { home: sections, accent: '#123456' })
  expect((await publish(app, asAdmin)).status).toBe(413)
  expect(await read(app, 'shop')).toEqual({})
})

test('a home page update that would exceed the limit of sections is rejected, and changes nothing', async () => {
  const app = await themedShop()
  await publishTheme(app, { home: Array.from({ length: 20 }, () => ({ type: 'text', heading: 'Ours' })) })
  expect((await put(app, 'home', { collections: ['picks'] })).status).toBe(400)
  expect(listSections(await page(app))).toHaveLength(20)
})

test('deleting a content page removes its sections from the theme, and renaming it keeps them', async () => {
  const { app } = await startShop()
  const putPages = (...pages: [name: string, title: string][]) =>
    fetchFrom(app, '/api/admin/pages', {
      method: 'PUT',
      headers: { ...asAdmin, 'if-match': '*' },
      json: { pages: pages.map(([name, title]) => ({ name, title, text: '' })) },
    })
  await putPages(['sale', 'Sale'], ['team', 'Team'], ['jobs', 'Jobs'])
  const pages = ['sale', 'team', 'jobs', 'soon'].map((name) => ({ name, sections: [{ type: 'banner' }] }))
  await publishTheme(app, { pages })
  await patchDraft(app, { pages: pages.toReversed() })
  await putPages(['people', 'Team'], ['jobs', 'Jobs'])
  const revision = String(app.node.records.find(pageRecords, 'jobs')?.revision)
  await (await AdminClient.at(app)).post('/admin/pages/jobs', { remove: 'true', revision })
  expect((await read(app, 'theme'))['pages']).toMatchObject([{ name: 'people' }, { name: 'soon' }])
  expect((await read(app, 'theme/draft'))['theme']?.['pages']).toMatchObject([
    { name: 'soon' },
    { name: 'people' },
  ])
})
