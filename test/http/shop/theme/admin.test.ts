/** The theme's forms, as a browser without JavaScript submits them. */

import { expect, test } from 'vitest'
import { presets } from '#node/shop/theme/schema/presets.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'
import { createPhoto, put } from '#test/http/shop/collections/client.ts'
import { createFullTheme, page, patchDraft, publishTheme, read } from './client.ts'

async function openEditor() {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const submit = async (path: string, typed: { [name: string]: string } = {}) =>
    await clerk.post(path, { ...readFormFields((await clerk.get(path)).text, 'settings-form'), ...typed })
  return { app, clerk, submit }
}

const readDraft = async (app: TestNode) =>
  (await fetchFrom(app, '/api/admin/theme/draft', { headers: asAdmin })).json

test('saving an untouched form changes nothing', async () => {
  const { app, submit } = await openEditor()
  const paths = ['/admin/theme', '/admin/menus', '/admin/theme/css', '/admin/theme/product']
  const expectUnchanged = async (): Promise<void> => {
    const { theme } = await readDraft(app)
    const sections = theme!['home']!.map(({ id }) => `/admin/home/sections/${String(id)}`)
    for (const path of [...paths, ...sections]) {
      expect((await submit(path)).status, path).toBe(303)
      expect((await readDraft(app))['changes'], path).toEqual([])
    }
  }
  await expectUnchanged()
  await put(app, 'collections/picks', { title: 'Picks' })
  const fonts = [{ name: 'own.woff2', base64: btoa('wOF2') }]
  await publishTheme(app, {
    ...createFullTheme('/drawings/a.svg'),
    ...presets.editorial,
    fonts,
    css: 'a {\n}\n',
  })
  await expectUnchanged()
})

test('the style page applies a preset, and points out a color that fails contrast', async () => {
  const { app, clerk, submit } = await openEditor()
  await clerk.post('/admin/theme/preset', { preset: 'bold' })
  expect((await readDraft(app))['theme']).toMatchObject(presets.bold)
  await submit('/admin/theme', { paper: '#ffffff' })
  expect((await clerk.get('/admin/theme')).text).toContain('Links in #d4f53c are hard to read')
})

test('the menu form turns its rows into a two-level menu, and shows an error at an invalid row', async () => {
  const { app, submit } = await openEditor()
  const send = (...rows: string[][]) => {
    const keys = ['label', 'href', 'sub']
    const typed = rows.flatMap((row, index) => row.map((text, at) => [`menu.${keys[at]}.${index}`, text]))
    return submit('/admin/menus', { menuIsAutomatic: '', ...Object.fromEntries(typed) })
  }
  for (const [rows, error] of [
    [[['A', '/a', 'on']], 'The first row'],
    [[['A', 'a.example']], 'Enter a path'],
    [[['', '/a']], 'Enter a label'],
    [[['A', '']], 'Add a link'],
  ] as [string[][], string][])
    expect((await send(...rows)).text).toContain(error)
  await send(['Shop', ''], ['', ''], ['Lamps', '/products?q=lamp', 'on'], ['Blog', 'https://blog.example'])
  expect((await readDraft(app))['theme']?.['menu']).toEqual([
    { label: 'Shop', href: null, links: [{ label: 'Lamps', href: '/products?q=lamp' }] },
    { label: 'Blog', href: 'https://blog.example', links: [] },
  ])
})

test('home page sections can be added, moved and deleted, and submitting a form twice has no further effect', async () => {
  const { app, clerk, submit } = await openEditor()
  const postTwice = async (path: string, fields: { [name: string]: string }): Promise<void> => {
    for (let count = 0; count < 2; count += 1) expect((await clerk.post(path, fields)).status).toBe(303)
  }
  const add = '/admin/home/add?type=products'
  expect((await submit(add, { 'products.0': 'zzzz' })).text).toContain('No product matches')
  await postTwice(add, {
    'products.0': 'linen',
    'products.2': 'https://shop.example/products/lamp?variant=1',
  })
  await postTwice('/admin/home', { id: 'products-1', position: '1' })
  await postTwice('/admin/home/sections/banner-1', { remove: 'true' })
  expect((await readDraft(app))['theme']?.['home']).toMatchObject([
    { id: 'products-1', products: ['shirt', 'lamp'] },
    { id: 'collection-1' },
  ])
})

test('"Publish" saves and publishes the form’s input, but publishes nothing if somebody else changed the draft since the page was loaded', async () => {
  const { app, clerk, submit } = await openEditor()
  const readButton = async () => {
    const { text } = await clerk.get('/admin/theme')
    return { publish: /<button form="theme-form" name="publish" value="(\d+)"/.exec(text)![1]! }
  }
  const done = await submit('/admin/theme', { accent: '#123456', ...(await readButton()) })
  expect(done.headers.get('location')).toBe('/admin/theme?done=published')
  const seen = await readButton()
  await patchDraft(app, { css: 'a {}' })
  expect((await submit('/admin/theme', { accent: '#654321', ...seen })).status).toBe(412)
  expect(await read(app, 'theme')).toMatchObject({ accent: '#123456', css: '' })
  expect((await readDraft(app))['theme']).toMatchObject({ accent: '#654321' })
})

test('a link input accepts and shows a page’s name instead of its URL', async () => {
  const { app, clerk, submit } = await openEditor()
  await put(app, 'collections/picks', { title: 'Picks', products: ['lamp'] })
  await submit('/admin/menus', { text: 'New', href: 'Collection: Picks' })
  expect(readFormFields((await clerk.get('/admin/menus')).text, 'settings-form')['href']).toBe(
    'Collection: Picks',
  )
  await publishTheme(app)
  expect(await page(app)).toContain('<a href="/collections/picks">New</a>')
})

test('an empty collection list section shows the first collections', async () => {
  const { app, submit } = await openEditor()
  await put(app, 'collections/picks', { title: 'Picks', products: ['lamp'] })
  await submit('/admin/home/add?type=collection-list')
  await publishTheme(app)
  expect(await page(app)).toContain('class="collection-card" href="/collections/picks"')
})

test('the footer labels each social media link with its site’s name', async () => {
  const { app, submit } = await openEditor()
  expect((await submit('/admin/menus', { socialLinks: 'instagram.com/kiln' })).status).toBe(400)
  const urls = [
    'https://www.instagram.com/kiln',
    'https://youtube.com/@kiln',
    'https://mastodon.social/@kiln',
  ]
  await submit('/admin/menus', { socialLinks: urls.join('\r\n') })
  await publishTheme(app)
  const labels = Array.from((await page(app)).matchAll(/rel="me">([^<]*)/g), ([, label]) => label)
  expect(labels).toEqual(['Instagram', 'YouTube', 'mastodon.social'])
})

test('a collapsible row shows its content page only on products with the row’s tag, even after the page is renamed', async () => {
  const { app, submit } = await openEditor()
  const pages = ['care', 'sizes'].map((name) => ({ name, title: name, text: `<p>On ${name}</p>` }))
  await put(app, 'pages', { pages, revision: 0 })
  const variants = [{ price: { amount: 100, currency: 'USD' } }]
  await put(app, 'products/boot', { title: 'Boot', tags: ['Shoes'], variants })
  await submit('/admin/theme/product', { 'page.0': 'sizes', 'tag.0': 'shoes', 'page.2': 'care' })
  await publishTheme(app)
  await submit('/admin/pages/care', { name: 'washing' })
  const listRows = async (handle: string) =>
    Array.from((await page(app, `/products/${handle}`)).matchAll(/<p>On (\w+)/g), ([, name]) => name)
  expect([await listRows('boot'), await listRows('lamp')]).toEqual([['sizes', 'care'], ['care']])
})

test('a banner image keeps its focal point, and the editor warns if the image is too small', async () => {
  const { app, clerk, submit } = await openEditor()
  const body = new Uint8Array(await createPhoto('red'))
  const { json } = await fetchFrom(app, '/api/admin/images', { headers: asAdmin, type: 'image/png', body })
  const path = '/admin/home/sections/banner-1'
  await submit(path, { imageSrc: String(json['src']), 'point.x': '48', 'point.y': '12' })
  await submit(path)
  expect((await clerk.get(path)).text).toContain('looks blurred')
  await publishTheme(app)
  expect(await page(app)).toContain('data-x="5" data-y="1"')
})

test('a product card crops its photo around the focal point, and without one shows a wide photo uncropped in a tall frame', async () => {
  const { app, clerk } = await openEditor()
  const images = [{ src: `/pictures/${'a'.repeat(32)}/900x600.webp` }]
  await put(app, 'products/boot', {
    title: 'Boot',
    images,
    variants: [{ price: { amount: 1, currency: 'USD' } }],
  })
  expect(await page(app, '/products')).not.toContain('data-whole')
  await publishTheme(app, presets.editorial)
  expect(await page(app, '/products')).toContain('data-whole')
  const form = readFormFields((await clerk.get('/admin/products/boot')).text, 'product-edit')
  await clerk.post('/admin/products/boot', { ...form, 'picture.0.point.x': '20' })
  expect(await page(app, '/products')).toContain('data-x="2" data-y="5"')
  const { text: file } = await fetchFrom(app, '/api/admin/export?format=csv', { headers: asAdmin })
  await fetchFrom(app, '/api/admin/import', { headers: asAdmin, type: 'text/csv', body: file })
  expect((await read(app, 'products/boot'))['images']).toMatchObject([{ focalPoint: { x: 20, y: 50 } }])
})
