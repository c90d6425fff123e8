/** The admin product pages: create, edit with optimistic concurrency control, delete. */

import { expect, test, vi } from 'vitest'
import { asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields as formOf } from '#test/http/admin-client.ts'
import { SoukError } from '#util/errors.ts'

const type = 'application/x-www-form-urlencoded'

async function setUp(nodes = 1) {
  const made = await stockedShop({ nodes })
  const { app } = made
  const clerk = await AdminClient.at(app)
  const product = async (handle: string, at = app) =>
    (await fetchFrom(at, `/api/admin/products/${handle}`, { headers: asAdmin })).json
  return { ...made, app, get: clerk.get.bind(clerk), post: clerk.post.bind(clerk), product }
}

function readFormFields(text: string): { [name: string]: string } {
  return formOf(text, 'product-edit')
}

test('facets filter the admin’s product list, and a bulk change of "all" affects only the filtered products', async () => {
  const { get, post } = await setUp()
  const { text } = await get('/admin/products?status=active')
  expect(text).toMatch(
    /href="\/admin\/products\?status=active&amp;category=lamps"[^>]*>\s*<span>lamps<\/span><small>1</,
  )
  const narrowed = (await get('/admin/products?from=100&status=active')).text
  expect(narrowed).toContain('1 product that matches the filter')
  expect(narrowed).toContain('from $100.00 ×')
  expect(narrowed).toContain('<input type="hidden" name="minPrice" value="10000" />')
  const preview = await post('/admin/bulk', { action: 'archived', minPrice: '10000', status: 'active' })
  expect(preview.text).toMatch(/Update 1 product\s*<[^]*>Brass Lamp<\/a>/)
  expect(preview.text).toContain('name="minPrice" value="10000"')
})

test('saving a product’s form without editing it changes nothing, for drafts too', async () => {
  const { app, get, post, product } = await setUp()
  expect((await get('/admin/products')).text).toContain('href="/admin/products/secret"')
  const images = [{ src: '/drawings/Brass%20Lamp.svg', alt: 'A lamp' }]
  await fetchFrom(app, '/api/admin/products/lamp', { method: 'PATCH', headers: asAdmin, json: { images } })
  for (const handle of ['shirt', 'lamp', 'secret']) {
    const before = await product(handle)
    const { status, text } = await get(`/admin/products/${handle}`)
    expect(status).toBe(200)
    const saved = await post(`/admin/products/${handle}`, readFormFields(text))
    expect(saved.status).toBe(303)
    expect(saved.headers.get('location')).toEqual(`/admin/products/${handle}?saved=true`)
    expect(await product(handle)).toEqual(before)
  }
  expect(app.node.catalog.version()).toBe(4)
  expect((await get('/admin/products/nothing')).status).toBe(404)
})

test('saving the product form preserves text whose line breaks only the browser changed', async () => {
  const { app, get, post, product } = await setUp()
  const json = {
    title: 'Rug',
    description: '\nfirst\nsecond\r\nthird',
    images: [{ src: 'a | b.jpg', alt: 'x | y' }],
    options: [{ name: 'Size', values: ['S', 'XXL (on request)'] }],
    variants: [
      { sku: 'RUG', title: 'Own "name"', options: { Size: 'S' }, price: { amount: 5, currency: 'USD' } },
    ],
  }
  await fetchFrom(app, '/api/admin/products/rug', { method: 'PUT', headers: asAdmin, json })
  const before = await product('rug')
  const fields = readFormFields((await get('/admin/products/rug')).text)
  expect((await post('/admin/products/rug', fields)).status).toBe(303)
  expect(await product('rug')).toEqual(before)
  await post('/admin/products/rug', { ...fields, description: 'one\r\ntwo' })
  expect((await product('rug'))['description']).toBe('<p>one<br>two</p>')
})

test('fields, variants and options can be changed, added and removed', async () => {
  const { get, post, product } = await setUp()
  const opened = readFormFields((await get('/admin/products/shirt')).text)
  const fields = readFormFields((await post('/admin/products/shirt', { ...opened, step: 'add' })).text)
  expect(fields).toMatchObject({
    'sku.1': 'SHIRT-M',
    'price.1': '52.00',
    'option.0': 'Size',
    'value.1.0': 'M',
  })
  const response = await post('/admin/products/shirt', {
    ...fields,
    title: 'Shirt <b>',
    tags: 'a, b ,, a',
    status: 'draft',
    'picture.0.src': 'https://x.example/1.jpg',
    'picture.0.alt': 'One',
    'picture.address': 'two.jpg',
    'remove.0': 'yes',
    'option.1': 'Colour',
    'value.1.1': 'Red',
    'sku.2': 'SHIRT-L',
    'price.2': '60',
    'value.2.0': 'L',
  })
  expect(response.status).toBe(303)
  expect(await product('shirt')).toMatchObject({
    title: 'Shirt <b>',
    tags: ['a', 'b'],
    status: 'draft',
    images: [
      { src: 'https://x.example/1.jpg', alt: 'One' },
      { src: 'two.jpg', alt: '' },
    ],
    options: [
      { name: 'Size', values: ['M', 'L'] },
      { name: 'Colour', values: ['Red'] },
    ],
    variants: [
      { sku: 'SHIRT-M', options: { Size: 'M', Colour: 'Red' }, price: { amount: 5_200 } },
      { sku: 'SHIRT-L', title: 'L', options: { Size: 'L' }, price: { amount: 6_000 } },
    ],
  })
  expect((await get('/admin/products/shirt')).text).toContain('Shirt &lt;b&gt;')
})

test('concurrent edits on two nodes get a conflict instead of a lost update', async () => {
  const { apps, get, post, product } = await setUp(2)
  const [one, other] = apps as [TestNode, TestNode]
  const first = readFormFields((await get('/admin/products/lamp', one)).text)
  const second = readFormFields((await get('/admin/products/lamp', other)).text)
  expect((await post('/admin/products/lamp', { ...first, title: 'Lamp of one' }, one)).status).toBe(303)
  const late = await post('/admin/products/lamp', { ...second, vendor: 'Other' }, other)
  expect(late.status).toBe(412)
  expect(late.text).toContain('Someone else changed this product')
  expect(late.text).toContain('<td>Lamp of one</td>')
  expect(await product('lamp')).toMatchObject({ title: 'Lamp of one', vendor: '' })
  // The input is preserved, and saving again overwrites deliberately.
  const again = readFormFields(late.text)
  expect(again).toMatchObject({ vendor: 'Other', title: 'Brass Lamp', baseVersion: '4' })
  expect((await post('/admin/products/lamp', again, other)).status).toBe(303)
  expect(await product('lamp')).toMatchObject({ title: 'Brass Lamp', vendor: 'Other' })
  const stale = await post('/admin/products/lamp/delete', { version: '4', key: 'k' })
  expect(stale.status).toBe(412)
  expect(stale.text).toContain('Not deleted')
  expect((await post('/admin/products/lamp/delete', { version: '5', key: 'k' })).status).toBe(303)
  expect((await product('lamp'))['type']).toBe('/problems/not-found')
  await vi.waitFor(
    async () => expect((await product('lamp', other))['type']).toBe('/problems/not-found'),
    10_000,
  )
  expect((await post('/admin/products/lamp', again, other)).status).toBe(404)
})

test('validation errors appear in the form, with the input preserved', async () => {
  const { app, get, post } = await setUp()
  const fields = readFormFields((await get('/admin/products/lamp')).text)
  for (const [wrong, input, reason] of [
    [{ title: ' ' }, 'title', 'Enter a title'],
    [{ 'price.0': '1,0,0' }, 'price.0', 'Enter an amount such as 129.99'],
    [{ 'price.0': '1.000' }, 'price.0', 'can mean 1 or 1000'],
    [{ 'price.0': '£5' }, 'price.0', 'not in £'],
    [{ 'releaseDate.0': '0027-03-05' }, 'releaseDate.0', 'Enter a date'],
    [{ 'price.0': '' }, 'price.0', 'Enter a price'],
    [{ 'sku.0': 'x'.repeat(300) }, 'sku.0', 'Not a valid SKU'],
    [{ 'sku.0': '', 'price.0': '' }, 'price.0', 'Enter a price'],
    [{ 'remove.0': 'yes' }, 'variants', 'at least one variant'],
    [{ 'compareAtPrice.0': '99999999999' }, 'compareAtPrice.0', 'at most 10000000.00'],
    [{ 'weightGrams.0': '1.5' }, 'weightGrams.0', 'whole number of grams'],
    [{ 'barcode.0': '1'.repeat(256) }, 'barcode.0', 'exceeds the maximum'],
    [{ seoTitle: 'x'.repeat(501) }, 'seoTitle', 'exceeds the maximum'],
    [{ 'values.0': 'S, M' }, 'option.0', 'Enter a name'],
    [{ 'option.0': 'Size' }, 'values.0', 'at least one value'],
    [{ category: 'x'.repeat(300) }, 'category', 'exceeds the maximum'],
    [{ status: 'gone' }, 'status', 'Select a status'],
  ] as const) {
    const response = await post('/admin/products/lamp', { ...fields, vendor: 'Typed Vendor', ...wrong })
    expect([400, 409]).toContain(response.status)
    expect(response.text).toContain('Not saved')
    expect(response.text).toContain(reason)
    expect(response.text).toContain(`id="error-${input.replace('.', '-')}"`)
    const typed = 'status' in wrong || 'title' in wrong ? {} : wrong
    expect(readFormFields(response.text)).toMatchObject({ vendor: 'Typed Vendor', ...typed })
  }
  expect((await post('/admin/products/lamp', { ...fields, baseVersion: 'x' })).status).toBe(400)
  expect(app.node.catalog.version()).toBe(3)
})

test('a new product is rejected if its handle is invalid or already in use', async () => {
  const { get, post, product } = await setUp()
  const fields = readFormFields((await get('/admin/new')).text)
  const filled = { ...fields, title: 'Vase', 'sku.0': 'VASE', 'price.0': '12.50' }
  expect((await post('/admin/new', { ...filled, handle: 'Not A Handle!' })).status).toBe(400)
  const taken = await post('/admin/new', { ...filled, handle: 'lamp' })
  expect(taken.status).toBe(400)
  expect(taken.text).toContain('value="Vase"')
  const made = await post('/admin/new', { ...filled, handle: 'vase' })
  expect(made.status).toBe(303)
  expect(made.headers.get('location')).toBe('/admin/products/vase?saved=true')
  expect(await product('vase')).toMatchObject({
    status: 'draft',
    variants: [{ sku: 'VASE', price: { amount: 1_250 } }],
  })
})

test('the product forms require a login, and reject cross-site requests', async () => {
  const { app, post } = await setUp()
  for (const path of ['/admin/products/lamp', '/admin/new'])
    expect((await fetchFrom(app, path)).headers.get('location')).toBe(
      `/admin/login?next=${encodeURIComponent(path)}`,
    )
  const foreign = { accept: 'text/html', 'sec-fetch-site': 'cross-site' }
  for (const path of ['/admin/products/lamp', '/admin/products/lamp/delete', '/admin/new'])
    expect((await fetchFrom(app, path, { headers: foreign, body: 'title=x', type })).status).toBe(403)
  expect((await post('/admin/products/lamp', { baseVersion: '2', title: '\0' })).status).toBe(400)
})

test('a request is rejected if its Souk-Admin header is not a valid staff name', async () => {
  const { app } = await setUp()
  const put = async (name: string) =>
    (
      await fetchFrom(app, '/api/admin/products/lamp', {
        method: 'PATCH',
        headers: { ...asAdmin, 'souk-admin': name },
        json: { vendor: 'V' },
      })
    ).status
  expect(await put('Zo%C3%AB of stock')).toBe(200)
  for (const wrong of ['', '<b>', '%', 'x'.repeat(61)]) expect(await put(wrong)).toBe(400)
})

test('"Update variants" keeps the existing variants, proposes the new combinations, and saves nothing yet', async () => {
  const { app, get, post, product } = await setUp()
  const fields = readFormFields((await get('/admin/products/shirt')).text)
  expect(fields).toMatchObject({ 'option.0': 'Size', 'choice.0.0': 'S', 'choice.0.1': 'M' })
  const typed = { ...fields, step: 'update', title: 'Typed', 'option.1': 'Colour', 'values.1': 'Red, Blue' }
  const made = readFormFields((await post('/admin/products/shirt', typed)).text)
  expect(made).toMatchObject({
    title: 'Typed',
    'sku.0': 'SHIRT-S',
    'value.0.1': 'Red',
    'sku.1': '',
    'price.1': '49.00',
    'sku.2': 'SHIRT-M',
    'sku.3': '',
    'price.3': '52.00',
  })
  expect(app.node.catalog.version()).toBe(3)
  expect((await post('/admin/products/shirt', made)).status).toBe(303)
  expect((await product('shirt'))['variants']).toMatchObject([
    { sku: 'SHIRT-S', title: 'S / Red' },
    { sku: null, title: 'S / Blue', price: { amount: 4_900 } },
    {},
    {},
  ])
  const many = Array.from({ length: 50 }, (_, index) => index).join()
  const tooMany = await post('/admin/products/shirt', { ...typed, 'values.0': many, 'values.1': many })
  expect(tooMany.text).toContain('at most 2,048 variants')
})

test('a new product gets its handle from the title, and can generate variants from options', async () => {
  const { post, product } = await setUp()
  const typed = { title: 'Élan Mug', status: 'draft', 'option.0': 'Size', 'values.0': 'S, L', 'price.0': '5' }
  const made = readFormFields((await post('/admin/new', { ...typed, step: 'update' })).text)
  expect(made).toMatchObject({ 'sku.0': '', 'price.0': '5', 'sku.1': '', 'price.1': '5' })
  expect((await post('/admin/new', { ...made, status: 'draft' })).headers.get('location')).toBe(
    '/admin/products/elan-mug?saved=true',
  )
  expect((await product('elan-mug'))['options']).toEqual([{ name: 'Size', values: ['S', 'L'] }])
})

test('a new product’s first options are saved at once, unless its stock would go to only one variant', async () => {
  const { post, product } = await setUp()
  const typed = { title: 'Cap', status: 'active', 'option.0': 'Size', 'values.0': 'S, L', 'price.0': '5' }
  expect((await post('/admin/new', { ...typed, 'stock.0': '5' })).text).toContain('2 variants added')
  expect((await post('/admin/new', typed)).status).toBe(303)
  expect(await product('cap')).toMatchObject({ status: 'active', variants: [{ title: 'S' }, { title: 'L' }] })
})

test.each(['cost.0', 'barcode.0', 'weightGrams.0', 'quantity.0', 'releaseDate.0', 'handle', 'metadata'])(
  'the section that hides %s opens if that field has an error',
  async (name) => {
    const { post } = await setUp()
    const { status, text } = await post('/admin/new', {
      title: 'Cap',
      'price.0': '5',
      [name]: '?'.repeat(300),
    })
    expect(status).toBe(400)
    expect(
      text
        .slice(0, text.indexOf(`name="${name}"`))
        .match(/<details[^>]*>/g)
        ?.at(-1),
    ).toContain('open')
  },
)

test('the preview renders the storefront page and saves nothing', async () => {
  const { app, get, post } = await setUp()
  const fields = readFormFields((await get('/admin/products/secret')).text)
  const preview = await post('/admin/products/secret/preview', { ...fields, title: 'Almost Ready' })
  expect(preview.status).toBe(200)
  expect(preview.text).toContain('Almost Ready')
  expect(preview.text).toContain('action="/cart/items"')
  expect((await post('/admin/products/-/preview', { title: 'New', status: 'draft' })).text).toContain(
    'Preview unavailable',
  )
  expect(app.node.catalog.version()).toBe(3)
})

test('an earlier version can be restored, even for a deleted product', async () => {
  const { get, post, product } = await setUp()
  const before = await product('lamp')
  await post('/admin/products/lamp', {
    ...readFormFields((await get('/admin/products/lamp')).text),
    title: 'Oops',
  })
  const back = (text: string) => {
    const [, form = ''] = /action="\/admin\/products\/lamp\/back">([\s\S]*?)<\/form>/.exec(text) ?? []
    return Object.fromEntries(
      [...form.matchAll(/name="(\w+)" value="([^"]*)"/g)].map(([, name, value]) => [name, value]),
    ) as { [name: string]: string }
  }
  const form = back((await get('/admin/products/lamp')).text)
  for (let time = 0; time < 2; time += 1)
    expect((await post('/admin/products/lamp/back', form)).headers.get('location')).toBe(
      '/admin/products/lamp',
    )
  const after = await product('lamp')
  expect(after).toEqual({ ...(before as object), catalogVersion: 5, updatedAt: after['updatedAt'] })
  // A stale form must not undo a later change.
  expect((await post('/admin/products/lamp/back', { ...form, key: 'other' })).status).toBe(412)
  await post('/admin/products/lamp/delete', { version: '5', key: 'k' })
  const deleted = await get('/admin/products/lamp')
  expect(deleted.status).toBe(404)
  await post('/admin/products/lamp/back', back(deleted.text))
  expect(await product('lamp')).toMatchObject({ title: 'Brass Lamp', catalogVersion: 7 })
})

test('the form keeps its input when saving fails', async () => {
  const { app, get, post } = await setUp()
  const fields = readFormFields((await get('/admin/products/lamp')).text)
  app.node.catalog.change = () => Promise.reject(new SoukError('no-primary', 'there is no primary now'))
  const response = await post('/admin/products/lamp', { ...fields, vendor: 'Typed Vendor' })
  expect(response.status).toBe(503)
  expect(response.text).toContain('No changes were made. Try again in a moment')
  expect(readFormFields(response.text)).toMatchObject({ vendor: 'Typed Vendor', title: 'Brass Lamp' })
})
