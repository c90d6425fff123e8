/** The draft, publishing, what the storefront makes of a theme, and its archive. */

import { strToU8, unzipSync, zipSync } from 'fflate'
import { expect, test, vi } from 'vitest'
import { themeSetting } from '../../../../http/core/ui/theme/theme.ts'
import { contentPagesSetting } from '../../../../node/shop/content/content-page.ts'
import { findImageNames } from '../../../../node/shop/images/image.ts'
import { asAdmin, fetchFrom, startShop, stockedShop, type TestNode } from '../../../fixtures/shop.ts'
import { AdminClient } from '../../admin-client.ts'
import { createPhoto, put } from '../collections/client.ts'
import { createFullTheme, patchDraft, publishTheme } from './client.ts'

const font = { name: 'own.woff2', base64: btoa('wOF2 own') }
const page = async (app: TestNode, path = '/'): Promise<string> => (await fetchFrom(app, path)).text
const read = async (app: TestNode, path: string) =>
  (await fetchFrom(app, `/api/admin/${path}`, { headers: asAdmin })).json
const listSections = (text: string) => Array.from(text.matchAll(/id="section-([\w-]+)"/g), ([, id]) => id)

function publish(app: TestNode, headers: object) {
  return fetchFrom(app, '/api/admin/theme/publish', { method: 'POST', headers: { ...headers } })
}

function importArchive(app: TestNode, bytes: Uint8Array, query = '', headers = asAdmin) {
  const body = new Uint8Array(bytes)
  return fetchFrom(app, `/api/admin/theme/import${query}`, {
    headers,
    type: 'application/zip',
    body,
  })
}

async function exportArchive({ app, url }: TestNode, headers = asAdmin): Promise<Uint8Array> {
  return await (await app.fetch(new Request(`${url}/api/admin/theme/export`, { headers }))).bytes()
}

function zip(files: { [path: string]: string }): Uint8Array {
  return zipSync(Object.fromEntries(Object.entries(files).map(([path, text]) => [path, strToU8(text)])))
}

async function themedShop(): Promise<TestNode> {
  const { app } = await stockedShop()
  await put(app, 'collections/picks', { title: 'Picks', products: ['shirt'] })
  const body = new Uint8Array(await createPhoto('red'))
  const { json } = await fetchFrom(app, '/api/admin/images', { headers: asAdmin, type: 'image/png', body })
  await publishTheme(app, createFullTheme(String(json['src'])))
  return app
}

test('only the preview shows a draft, until it is published for all nodes', async () => {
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
  expect([/<script[^>]+src/.test(text), headers.get('content-security-policy')]).toEqual([
    false,
    expect.not.stringMatching(/script-src|connect-src/),
  ])
  for (const path of ['/admin/theme/preview', sheets[0]!])
    expect((await fetchFrom(app, path)).status).toBe(303)

  await publishTheme(app)
  await vi.waitFor(async () => expect(await page(apps[1]!)).toMatch(/assets\/theme-[^]+Soon/), 15_000)
  expect(await read(app, 'shop')).toEqual({ accent: '#123456' })
  expect((await clerk.get('/admin')).text).not.toContain('assets/theme-')
})

test('the preview shows any shared page, and says so for other addresses', async () => {
  const clerk = await AdminClient.at(await themedShop())
  const show = (path: string) => clerk.get(`/admin/theme/preview?path=${encodeURIComponent(path)}`)
  for (const path of ['/products/lamp', '/collections', '/collections/picks?sort=price'])
    expect([path, (await show(path)).text.includes('Not in the preview')]).toEqual([path, false])
  for (const path of ['/cart', '/admin', '/products/%', '/products/none', '//', '/sitemap.xml'])
    expect([path, (await show(path)).text.includes('Not in the preview')]).toEqual([path, true])
})

test('publishing names the draft that was seen, and discarding restores the published theme', async () => {
  const { app } = await startShop()
  const seen = (await patchDraft(app, { corners: 'pill' })).headers.get('etag')
  await patchDraft(app, { darkMode: true })
  expect((await publish(app, { ...asAdmin, 'if-match': seen })).status).toBe(412)
  await fetchFrom(app, '/api/admin/theme/draft', { method: 'DELETE', headers: asAdmin })
  expect(await read(app, 'theme/draft')).toMatchObject({ changes: [], theme: { corners: 'rounded' } })
})

test('the role catalog changes and publishes the style and the home page, and no words on an order', async () => {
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
])('an invalid change is refused at its field: %#', async (fields, path) => {
  const { app } = await startShop()
  expect((await patchDraft(app, fields)).json).toMatchObject({ status: 400, errors: [{ path }] })
})

test('a font that the theme uses can’t be removed, and what browsers won’t load is pointed out', async () => {
  const { app } = await startShop()
  const css =
    "@import 'https://a.example/a.css'; a{a:url(fonts/own.woff2) url(b.woff2) url(c.png) url(https://a.example/d.png)}"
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

test('sections appear in order, and shoppers find no trace of what is unpublished', async () => {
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
  expect([home.includes('secret'), home.includes('New arrivals'), home.match(/<h1/g)?.length]).toEqual([
    false,
    true,
    1,
  ])
})

test('a content page has sections, and every page stays linked whatever the columns list', async () => {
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

test('sections and links follow a changed handle', async () => {
  const app = await themedShop()
  await patchDraft(app, {
    pages: [{ name: 'about', sections: [{ type: 'collection', collection: 'picks' }] }],
  })
  await put(app, 'pages', { pages: [{ name: 'about', title: 'About', text: '' }], revision: 0 })
  await app.node.settings.update(contentPagesSetting, (pages) => pages.map((one) => ({ ...one, name: 'us' })))
  await app.node.collections.put('picks', (current) => ({ ...current!, handle: 'best' }))
  const draft = await read(app, 'theme/draft')
  expect([draft['warnings'], JSON.stringify(draft).match(/picks|"about"/)]).toEqual([[], null])
})

test('a field that this release can’t read falls back alone', () => {
  expect(themeSetting.schema.parse({ corners: 'pill', home: [{ type: 'video' }] })).toEqual({
    corners: 'pill',
  })
})

test('another shop imports an export, with its images and fonts, into its draft', async () => {
  const source = await themedShop()
  const logo = { type: 'image/svg+xml', base64: btoa('<svg/>') }
  await publishTheme(source, {
    fonts: [font],
    css: 'a{}',
    accent: '#123456',
    logo,
    texts: { 'frame.cart': 'Bag' },
  })
  const bytes = await exportArchive(source)
  expect(Object.keys(unzipSync(bytes))).toEqual(
    expect.arrayContaining(['theme.json', 'theme.css', 'fonts/own.woff2', 'logo.svg']),
  )
  expect((await importArchive(source, bytes)).json).toEqual({ changes: [], warnings: [] })

  const { app } = await startShop()
  const { json } = await importArchive(app, bytes, '?dryRun=true')
  expect(json['warnings']).toContainEqual(expect.stringContaining('“picks” is skipped'))
  expect((await read(app, 'theme/draft'))['changes']).toEqual([])
  expect((await importArchive(app, bytes)).json).toEqual(json)
  expect(await page(app)).not.toContain('Welcome')
  await publishTheme(app)
  const [theirs, ours] = [
    JSON.stringify(await read(source, 'theme')),
    JSON.stringify(await read(app, 'theme')),
  ]
  const [image] = findImageNames(ours)
  expect(JSON.parse(ours)).toEqual(JSON.parse(theirs.replaceAll(findImageNames(theirs)[0]!, image!)))
  expect((await fetchFrom(app, `/pictures/${image}/160.webp`)).status).toBe(200)
})

test('an import reads a compressed folder, names what it leaves out, and refuses what is no theme', async () => {
  const { app } = await startShop()
  const folder = {
    'mine/theme.json': '{"name": "Other", "corners": "pill"}',
    'mine/notes.txt': '',
    'mine/.DS_Store': '',
  }
  expect((await importArchive(app, zip(folder))).json).toEqual({
    changes: ['corners'],
    warnings: [expect.stringContaining('notes.txt'), expect.stringContaining('“name”')],
  })
  const lost = `a{background:url(/pictures/${'a'.repeat(32)}/640.webp)}`
  for (const [bytes, status, detail] of [
    [strToU8('text'), 400, 'not a ZIP archive'],
    [zip({ 'layout/theme.liquid': '' }), 400, 'not a Souk theme'],
    [zip({ 'theme.css': lost }), 400, 'lacks images/'],
    [zip({ 'theme.css': ' '.repeat(5_000_000) }), 413, 'too large'],
  ] as const)
    expect((await importArchive(app, bytes)).json).toMatchObject({
      status,
      detail: expect.stringContaining(detail),
    })
})

test('an archive’s snippets run only if an owner asks for them, and only owners export them', async () => {
  const { app } = await startShop()
  const bytes = zip({
    'theme.css': '',
    'snippets.json': '{"snippets":[{"name":"A","placement":"head","html":"<b>"}]}',
  })
  const key = { method: 'PUT', headers: asAdmin, json: { role: 'manager' } }
  const manager = {
    authorization: `Bearer ${String((await fetchFrom(app, '/api/admin/keys/m', key)).json['key'])}`,
  }
  expect((await importArchive(app, bytes)).json['warnings']).toEqual([expect.stringContaining('snippets')])
  expect((await importArchive(app, bytes, '?snippets=true', manager)).status).toBe(403)
  expect((await read(app, 'snippets'))['snippets']).toEqual([])
  expect((await importArchive(app, bytes, '?snippets=true')).json['changes']).toEqual(['snippets'])
  const exported = await Promise.all([asAdmin, manager].map((headers) => exportArchive(app, headers)))
  expect(exported.map((one) => 'snippets.json' in unzipSync(one))).toEqual([true, false])
})
