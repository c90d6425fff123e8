/** The back office's product pages: edit with the version that was seen, create, delete. */
import { expect, test, vi } from 'vitest'
import { Fault } from '../../../../node/kit/faults.ts'
import { asAdmin, ask, stockedShop } from '../../../worlds/shop.ts'
import type { Door } from '../../../worlds/shop.ts'
import { Clerk, fieldsOf as formOf } from '../clerk.ts'

const type = 'application/x-www-form-urlencoded'

async function office(nodes = 1) {
  const made = await stockedShop({ nodes })
  const { door } = made
  const clerk = await Clerk.at(door)
  const product = async (handle: string, at = door) =>
    (await ask(at, `/api/admin/products/${handle}`, { headers: asAdmin })).json
  return { ...made, door, get: clerk.get.bind(clerk), post: clerk.post.bind(clerk), product }
}

function fieldsOf(text: string): { [name: string]: string } {
  return formOf(text, 'product-edit')
}

test('the list is narrowed down by what there is, and changing all means what is shown', async () => {
  const { get, post } = await office()
  const { text } = await get('/admin/products?status=active')
  expect(text).toMatch(
    /href="\/admin\/products\?status=active&amp;category=lamps"[^>]*>\s*<span>lamps<\/span><small>1</,
  )
  const narrowed = (await get('/admin/products?from=100&status=active')).text
  expect(narrowed).toMatch(/Preview for all 1\s*</)
  expect(narrowed).toContain('from $100.00 ×')
  expect(narrowed).toContain('<input type="hidden" name="minPrice" value="10000" />')
  const preview = await post('/admin/bulk', { action: 'archived', minPrice: '10000', status: 'active' })
  expect(preview.text).toContain('Change 1 product<')
  expect(preview.text).toContain('name="minPrice" value="10000"')
})

test('the list leads to the form of a product, a draft too; saving it unchanged changes nothing', async () => {
  const { door, get, post, product } = await office()
  expect((await get('/admin/products')).text).toContain('href="/admin/products/secret"')
  const images = [{ src: '/drawings/Brass%20Lamp.svg', alt: 'A lamp' }]
  await ask(door, '/api/admin/products/lamp', { method: 'PATCH', headers: asAdmin, json: { images } })
  for (const handle of ['shirt', 'lamp', 'secret']) {
    const before = await product(handle)
    const { status, text } = await get(`/admin/products/${handle}`)
    expect(status).toBe(200)
    const saved = await post(`/admin/products/${handle}`, fieldsOf(text))
    expect([saved.status, saved.headers.get('location')]).toEqual([
      303,
      `/admin/products/${handle}?saved=true`,
    ])
    expect(await product(handle)).toEqual(before)
  }
  expect(door.replica.catalog.version()).toBe(4)
  expect((await get('/admin/products/nothing')).status).toBe(404)
})

test('line breaks and texts that a browser alone changes stay as they were', async () => {
  const { door, get, post, product } = await office()
  const json = {
    title: 'Rug',
    description: '\nfirst\nsecond\r\nthird',
    images: [{ src: 'a | b.jpg', alt: 'x | y' }],
    options: [{ name: 'Size', values: ['S', 'XXL (on request)'] }],
    variants: [
      { sku: 'RUG', title: 'Own "name"', options: { Size: 'S' }, price: { amount: 5, currency: 'USD' } },
    ],
  }
  await ask(door, '/api/admin/products/rug', { method: 'PUT', headers: asAdmin, json })
  const before = await product('rug')
  const fields = fieldsOf((await get('/admin/products/rug')).text)
  expect((await post('/admin/products/rug', fields)).status).toBe(303)
  expect(await product('rug')).toEqual(before)
  await post('/admin/products/rug', { ...fields, description: 'one\r\ntwo' })
  expect((await product('rug'))['description']).toBe('<p>one<br>two</p>')
})

test('fields, variants and options can be changed, added and taken away', async () => {
  const { get, post, product } = await office()
  const fields = fieldsOf((await get('/admin/products/shirt')).text)
  expect(fields).toMatchObject({
    'sku.1': 'SHIRT-M',
    'price.1': '52.00',
    'option.0': 'Size',
    'value.1.0': 'M',
  })
  const answer = await post('/admin/products/shirt', {
    ...fields,
    title: 'Shirt <b>',
    tags: 'a, b ,, a',
    status: 'draft',
    'picture.0.src': 'https://x.example/1.jpg',
    'picture.0.alt': 'One',
    'picture.address': 'two.jpg',
    'sku.0': '',
    'option.1': 'Colour',
    'value.1.1': 'Red',
    'sku.2': 'SHIRT-L',
    'price.2': '60',
    'value.2.0': 'L',
  })
  expect(answer.status).toBe(303)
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

test('two administrators at two nodes can’t overwrite each other unseen', async () => {
  const { doors, get, post, product } = await office(2)
  const [one, other] = doors as [Door, Door]
  const first = fieldsOf((await get('/admin/products/lamp', one)).text)
  const second = fieldsOf((await get('/admin/products/lamp', other)).text)
  expect((await post('/admin/products/lamp', { ...first, title: 'Lamp of one' }, one)).status).toBe(303)
  const late = await post('/admin/products/lamp', { ...second, vendor: 'Other' }, other)
  expect(late.status).toBe(412)
  expect(late.text).toContain('somebody else changed this product')
  expect(late.text).toContain('<td>Lamp of one</td>')
  expect(await product('lamp')).toMatchObject({ title: 'Lamp of one', vendor: '' })
  // The input is still there, and saving again is now a deliberate choice.
  const again = fieldsOf(late.text)
  expect(again).toMatchObject({ vendor: 'Other', title: 'Brass Lamp', version: '4' })
  expect((await post('/admin/products/lamp', again, other)).status).toBe(303)
  expect(await product('lamp')).toMatchObject({ title: 'Brass Lamp', vendor: 'Other' })
  const stale = await post('/admin/products/lamp/delete', { version: '4', key: 'k' })
  expect([stale.status, stale.text.includes('Not deleted')]).toEqual([412, true])
  expect((await post('/admin/products/lamp/delete', { version: '5', key: 'k' })).status).toBe(303)
  expect((await product('lamp'))['type']).toBe('/problems/not-found')
  await vi.waitFor(
    async () => expect((await product('lamp', other))['type']).toBe('/problems/not-found'),
    10_000,
  )
  expect((await post('/admin/products/lamp', again, other)).status).toBe(404)
})

test('what is wrong is said in the form, with what was typed', async () => {
  const { door, get, post } = await office()
  const fields = fieldsOf((await get('/admin/products/lamp')).text)
  for (const [wrong, input, reason] of [
    [{ title: ' ' }, 'title', 'Give the product a title'],
    [{ 'price.0': '1,000' }, 'price.0', 'is not a price. Write it like 129.99'],
    [{ 'price.0': '' }, 'price.0', 'Give it a price'],
    [{ 'sku.0': 'SHIRT-M' }, 'sku.0', 'belongs to product shirt'],
    [{ 'sku.0': '' }, 'sku.0', 'Give the product a SKU'],
    [{ category: 'x'.repeat(300) }, 'category', 'too long'],
    [{ status: 'gone' }, 'status', 'Choose a status'],
  ] as const) {
    const answer = await post('/admin/products/lamp', { ...fields, vendor: 'Typed Vendor', ...wrong })
    expect([400, 409]).toContain(answer.status)
    expect(answer.text).toContain('Not saved')
    expect(answer.text).toContain(reason)
    expect(answer.text).toContain(`id="wrong-${input.replace('.', '-')}"`)
    expect(answer.text).toContain('Typed Vendor')
  }
  expect((await post('/admin/products/lamp', { ...fields, version: 'x' })).status).toBe(400)
  expect(door.replica.catalog.version()).toBe(3)
})

test('a new product; its handle must be free', async () => {
  const { get, post, product } = await office()
  const fields = fieldsOf((await get('/admin/new')).text)
  expect(fields['status']).toBe('draft')
  const filled = { ...fields, title: 'Vase', 'sku.0': 'VASE', 'price.0': '12.50' }
  expect((await post('/admin/new', { ...filled, handle: 'Not A Handle!' })).status).toBe(400)
  const taken = await post('/admin/new', { ...filled, handle: 'lamp' })
  expect([taken.status, taken.text.includes('value="Vase"')]).toEqual([400, true])
  const made = await post('/admin/new', { ...filled, handle: 'vase' })
  expect([made.status, made.headers.get('location')]).toEqual([303, '/admin/products/vase?saved=true'])
  expect(await product('vase')).toMatchObject({
    status: 'draft',
    variants: [{ sku: 'VASE', price: { amount: 1_250 } }],
  })
})

test('only for who entered the token, from our own pages', async () => {
  const { door, post } = await office()
  for (const path of ['/admin/products/lamp', '/admin/new'])
    expect((await ask(door, path)).headers.get('location')).toBe(
      `/admin/log-on?next=${encodeURIComponent(path)}`,
    )
  const foreign = { accept: 'text/html', 'sec-fetch-site': 'cross-site' }
  for (const path of ['/admin/products/lamp', '/admin/products/lamp/delete', '/admin/new'])
    expect((await ask(door, path, { headers: foreign, body: 'title=x', type })).status).toBe(403)
  expect((await post('/admin/products/lamp', { version: '2', title: '\0' })).status).toBe(400)
})

test('Souk-Admin is a name', async () => {
  const { door } = await office()
  const put = async (name: string) =>
    (
      await ask(door, '/api/admin/products/lamp', {
        method: 'PATCH',
        headers: { ...asAdmin, 'souk-admin': name },
        json: { vendor: 'V' },
      })
    ).status
  expect(await put('Zo%C3%AB of stock')).toBe(200)
  for (const wrong of ['', '<b>', '%', 'x'.repeat(61)]) expect(await put(wrong)).toBe(400)
})

test('variants are made from options: what is there is kept, the rest is proposed, and nothing is saved yet', async () => {
  const { door, get, post, product } = await office()
  const fields = fieldsOf((await get('/admin/products/shirt')).text)
  expect(fields).toMatchObject({ 'option.0': 'Size', 'values.0': 'S, M' })
  const typed = { ...fields, step: 'variants', title: 'Typed', 'option.1': 'Colour', 'values.1': 'Red, Blue' }
  const made = fieldsOf((await post('/admin/products/shirt', typed)).text)
  expect(made).toMatchObject({
    title: 'Typed',
    'sku.0': 'SHIRT-S',
    'value.0.1': 'Red',
    'sku.1': 'SHIRT-S-BLUE',
    'price.1': '49.00',
    'sku.2': 'SHIRT-M',
    'sku.3': 'SHIRT-M-BLUE',
    'price.3': '52.00',
  })
  expect(door.replica.catalog.version()).toBe(3)
  expect((await post('/admin/products/shirt', made)).status).toBe(303)
  expect((await product('shirt'))['variants']).toMatchObject([
    { sku: 'SHIRT-S', title: 'S / Red' },
    { sku: 'SHIRT-S-BLUE', title: 'S / Blue', price: { amount: 4_900 } },
    {},
    {},
  ])
  const many = Array.from({ length: 30 }, (_, index) => index).join()
  const tooMany = await post('/admin/products/shirt', { ...typed, 'values.0': many, 'values.1': many })
  expect(tooMany.text).toContain('too many variants')
})

test('a new product needs no name for its address, and starts with variants from options', async () => {
  const { post, product } = await office()
  const typed = { title: 'Élan Mug', status: 'draft', 'option.0': 'Size', 'values.0': 'S, L', 'price.0': '5' }
  const made = fieldsOf((await post('/admin/new', { ...typed, step: 'variants' })).text)
  expect(made).toMatchObject({ 'sku.0': 'ELAN-MUG-S', 'price.0': '5', 'sku.1': 'ELAN-MUG-L', 'price.1': '5' })
  expect((await post('/admin/new', { ...made, status: 'draft' })).headers.get('location')).toBe(
    '/admin/products/elan-mug?saved=true',
  )
  expect((await product('elan-mug'))['options']).toEqual([{ name: 'Size', values: ['S', 'L'] }])
})

test('a preview is the shop’s own page, and saves nothing', async () => {
  const { door, get, post } = await office()
  const fields = fieldsOf((await get('/admin/products/secret')).text)
  const preview = await post('/admin/products/secret/preview', { ...fields, title: 'Almost Ready' })
  expect([preview.status, preview.text.includes('Almost Ready')]).toEqual([200, true])
  expect(preview.text).toContain('action="/cart/items"')
  expect((await post('/admin/products/-/preview', { title: 'New', status: 'draft' })).text).toContain(
    'There is no preview yet',
  )
  expect(door.replica.catalog.version()).toBe(3)
})

test('one click brings an earlier version back, also of a product that was deleted', async () => {
  const { get, post, product } = await office()
  const before = await product('lamp')
  await post('/admin/products/lamp', { ...fieldsOf((await get('/admin/products/lamp')).text), title: 'Oops' })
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
  // Somebody who looked earlier must not undo what came later.
  expect((await post('/admin/products/lamp/back', { ...form, key: 'other' })).status).toBe(412)
  await post('/admin/products/lamp/delete', { version: '5', key: 'k' })
  const deleted = await get('/admin/products/lamp')
  expect(deleted.status).toBe(404)
  await post('/admin/products/lamp/back', back(deleted.text))
  expect(await product('lamp')).toMatchObject({ title: 'Brass Lamp', catalogVersion: 7 })
})

test('what can’t be saved now stays in the form', async () => {
  const { door, get, post } = await office()
  const fields = fieldsOf((await get('/admin/products/lamp')).text)
  door.replica.catalog.change = () => Promise.reject(new Fault('no-primary', 'there is no primary now'))
  const answer = await post('/admin/products/lamp', { ...fields, vendor: 'Typed Vendor' })
  expect(answer.status).toBe(503)
  expect(answer.text).toContain('Nothing was changed; try again in a moment')
  expect(fieldsOf(answer.text)).toMatchObject({ vendor: 'Typed Vendor', title: 'Brass Lamp' })
})
