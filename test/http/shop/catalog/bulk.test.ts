/** Bulk product changes: selection, preview, rounding, and protection of concurrent edits. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { applyPriceChange } from '#features/bulk-edits/actions.ts'
import { importBatchProductsMax } from '#features/imports/batches.ts'
import { adminToken, asAdmin, fetchFrom, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

async function shop(nodes = 1) {
  const made = await stockedShop({ nodes })
  const { app } = made
  const bulk = async (json: unknown, query = '', headers: { [name: string]: string } = {}, at = app) =>
    await fetchFrom(at, `/api/admin/products/bulk${query}`, { json, headers: { ...asAdmin, ...headers } })
  const product = async (handle: string) =>
    (await fetchFrom(app, `/api/admin/products/${handle}`, { headers: asAdmin })).json
  const prices = async (handle: string) =>
    (await product(handle))['variants']?.map((variant) => variant['price']?.['amount'])
  return { ...made, app, bulk, product, prices }
}

const percent = (value: number) => ({ kind: 'price-percent', percent: value }) as const

describe('rounding', () => {
  test.each([
    [999, -10, 899],
    [5, -10, 5],
    [5, 10, 6],
    [1, 50, 2],
    [1, 49.99, 1],
    [1_999, -33.33, 1_333],
    [0, 10, 0],
    [12_999, -100, 0],
    [999_999_999, 0.01, null],
  ])('the price %i changed by %d %% becomes %s', (amount, by, wanted) => {
    expect(applyPriceChange(amount, percent(by))).toBe(wanted)
  })

  test('a percentage change equals the exact result, rounded half up', async () => {
    await fc.assert(
      fc.property(fc.nat(1_000_000_000), fc.integer({ min: -10_000, max: 100_000 }), (amount, hundredths) => {
        const exact = (BigInt(amount) * BigInt(10_000 + hundredths) * 2n + 10_000n) / 20_000n
        const wanted = exact <= 1_000_000_000n ? Number(exact) : null
        expect(applyPriceChange(amount, percent(hundredths / 100))).toBe(wanted)
      }),
    )
  })

  test('added and fixed amounts stay within the valid price range', () => {
    expect(applyPriceChange(100, { kind: 'price-add', amount: -100 })).toBe(0)
    expect(applyPriceChange(100, { kind: 'price-add', amount: -101 })).toBeNull()
    expect(applyPriceChange(100, { kind: 'price-set', amount: 7 })).toBe(7)
  })
})

describe('POST /api/admin/products/bulk', () => {
  test('a price filter narrows the selection', async () => {
    const { bulk, product } = await shop()
    const change = { kind: 'status', status: 'archived' }
    expect((await bulk({ filter: { minPrice: 5_201, maxPrice: 20_000 }, change })).json['matched']).toBe(1)
    expect((await product('lamp'))['status']).toBe('archived')
    expect((await product('shirt'))['status']).toBe('active')
    expect((await bulk({ filter: { minPrice: '1' }, change })).status).toBe(400)
  })

  test('publishes and archives by filter or list, and records the author in the history', async () => {
    const { app, bulk, product } = await shop()
    const publish = { filter: { status: 'draft' }, change: { kind: 'status', status: 'active' } }
    const response = await bulk(publish, '', { 'souk-admin': 'Ada' })
    expect(response.json).toMatchObject({
      matched: 1,
      updated: 1,
      unchanged: 0,
      rejected: [],
      catalogVersion: 4,
    })
    expect((await product('secret'))['status']).toBe('active')
    const handles = ['lamp', 'shirt', 'lamp', 'nothing']
    const archived = await bulk({ handles, change: { kind: 'status', status: 'archived' } })
    expect(archived.json).toMatchObject({
      matched: 3,
      updated: 2,
      rejected: [{ handle: 'nothing', reason: 'there is no such product' }],
    })
    const history = await fetchFrom(app, '/api/admin/products/secret/history', { headers: asAdmin })
    expect(history.json['items']?.[0]).toMatchObject({
      by: 'Ada',
      fields: [{ field: 'status', after: 'active' }],
    })
  })

  test('a price change is previewed with its diff and catalog version, and confirming it twice changes each price only once', async () => {
    const { apps, bulk, prices } = await shop(2)
    const [one, other] = apps as [TestNode, TestNode]
    const raise = { filter: {}, change: percent(10) }
    expect((await bulk(raise)).json['errors']).toMatchObject([{ path: 'catalogVersion' }])
    const preview = await bulk(raise, '?dryRun=true')
    expect(preview.json).toMatchObject({ matched: 3, updated: 2, unchanged: 1, catalogVersion: 3 })
    expect(preview.json['diff']?.find(({ handle }) => String(handle) === 'shirt')?.['fields']).toMatchObject([
      { field: 'variants.SHIRT-S.price', before: '4900 USD', after: '5390 USD' },
      { field: 'variants.SHIRT-M.price', before: '5200 USD', after: '5720 USD' },
    ])
    expect(one.node.catalog.version()).toBe(3)
    expect(await prices('shirt')).toEqual([4_900, 5_200])
    const agreed = { ...raise, catalogVersion: preview.json['catalogVersion'] }
    expect((await bulk(agreed, '', {}, one)).json).toMatchObject({ updated: 2, rejected: [] })
    // A retry on another node, even without an idempotency key, raises no price twice.
    const again = await bulk(agreed, '', {}, other)
    expect(again.json).toMatchObject({ updated: 0, unchanged: 1 })
    expect(again.json['rejected']).toHaveLength(2)
    expect(await prices('shirt')).toEqual([5_390, 5_720])
    expect(await prices('lamp')).toEqual([14_299])
  })

  test('skips a product that changed after the given version', async () => {
    const { app, bulk, prices, product } = await shop()
    const patch = { method: 'PATCH', headers: asAdmin, json: { title: 'Newer' } }
    await fetchFrom(app, '/api/admin/products/lamp', patch)
    const cheaper = {
      handles: ['lamp', 'shirt'],
      change: { kind: 'price-set', amount: 1 },
      catalogVersion: 3,
    }
    expect((await bulk(cheaper)).json).toMatchObject({
      updated: 1,
      rejected: [{ handle: 'lamp', reason: 'it was changed in catalog version 4' }],
    })
    expect(await prices('lamp')).toEqual([12_999])
    expect((await product('lamp'))['title']).toBe('Newer')
    const below = { handles: ['lamp'], change: { kind: 'price-add', amount: -13_000 }, catalogVersion: 9 }
    expect((await bulk(below)).json['type']).toBe('/problems/behind')
    expect((await bulk({ ...below, catalogVersion: 5 })).json['rejected']).toMatchObject([{ handle: 'lamp' }])
  })

  test('splits many products into batches, changing each product once', async () => {
    const { app, bulk } = await shop()
    const rows = Array.from({ length: 450 }, (_, index) => `p${index},P,1,bulk`)
    const body = `Handle,Title,Variant Price,Type\n${rows.join('\n')}`
    await fetchFrom(app, '/api/admin/import', { body, type: 'text/csv', headers: asAdmin })
    const version = app.node.catalog.version()
    const change = { filter: { category: 'bulk' }, change: percent(-50), catalogVersion: version }
    expect((await bulk(change)).json).toMatchObject({
      matched: 450,
      updated: 450,
      catalogVersion: version + Math.ceil(450 / importBatchProductsMax),
    })
  })

  test('adds and removes tags in any case, and keeps the others', async () => {
    const { bulk, product } = await shop()
    const tag = async (kind: string, tags: string[]) =>
      (await bulk({ handles: ['lamp'], change: { kind, tags } })).json
    await tag('tags-add', ['Sale', 'new', 'NEW'])
    expect(await tag('tags-add', ['sale'])).toMatchObject({ updated: 0, unchanged: 1 })
    await tag('tags-remove', ['New', 'unknown'])
    expect((await product('lamp'))['tags']).toEqual(['Sale'])
    const many = Array.from({ length: 250 }, (_, at) => `t${at}`)
    expect((await tag('tags-add', many))['rejected']).toEqual([
      { handle: 'lamp', reason: 'it would have more than 250 tags' },
    ])
    expect((await tag('tags-add', ['a, b']))['status']).toBe(400)
  })

  test.each([
    [{ kind: 'category', category: ' Tops ' }, { category: 'Tops' }],
    [{ kind: 'category', category: '' }, { category: '' }],
    [{ kind: 'vendor', vendor: 'Loom' }, { vendor: 'Loom' }],
    [
      { kind: 'release-date', releaseDate: '2099-03-05' },
      { variants: [{ releaseDate: '2099-03-05' }, { releaseDate: '2099-03-05' }] },
    ],
  ])('applies %j, and counts the product as unchanged if the request is repeated', async (change, wanted) => {
    const { bulk, product } = await shop()
    const request = { handles: ['shirt'], change, catalogVersion: 3 }
    expect((await bulk(request)).json).toMatchObject({ updated: 1 })
    expect(await product('shirt')).toMatchObject(wanted)
    expect((await bulk(request)).json).toMatchObject({ updated: 0, unchanged: 1, rejected: [] })
  })

  test('adds to the end of a collection of chosen products, and removes from it', async () => {
    const { app, bulk } = await shop()
    const put = (handle: string, json: object) =>
      fetchFrom(app, `/api/admin/collections/${handle}`, { method: 'PUT', headers: asAdmin, json })
    await put('picks', { title: 'Picks', products: ['shirt'], sort: 'manual' })
    await put('lamps', { title: 'Lamps', filter: { categories: ['lamps'] }, sort: 'title' })
    const add = (collection: string) => ({
      filter: { status: 'active' },
      change: { kind: 'collection-add', collection },
    })
    const members = () => app.node.collections.require('picks').products
    expect((await bulk(add('picks'), '?dryRun=true')).json).toMatchObject({
      updated: 1,
      unchanged: 1,
      diff: [{ handle: 'lamp' }],
    })
    expect(members()).toEqual(['shirt'])
    await bulk(add('picks'))
    expect(members()).toEqual(['shirt', 'lamp'])
    await bulk({ handles: ['shirt'], change: { kind: 'collection-remove', collection: 'picks' } })
    expect(members()).toEqual(['lamp'])
    for (const wrong of ['lamps', 'nothing'])
      expect((await bulk(add(wrong), '?dryRun=true')).status).toBe(400)
  })

  test('deletes only the products that the preview has shown', async () => {
    const { app, bulk } = await shop()
    const request = { filter: { status: 'active' }, change: { kind: 'delete' } }
    expect((await bulk(request)).json['errors']).toMatchObject([{ path: 'catalogVersion' }])
    const { json: preview } = await bulk(request, '?dryRun=true')
    expect(preview).toMatchObject({ deleted: 2, diff: [{ change: 'deleted' }, { change: 'deleted' }] })
    await bulk({ handles: ['secret'], change: { kind: 'status', status: 'active' } })
    const { json } = await bulk({ ...request, catalogVersion: preview['catalogVersion'] })
    expect(json).toMatchObject({ deleted: 2, rejected: [{ handle: 'secret' }] })
    expect(Array.from(app.node.catalog.allProducts(), ({ handle }) => handle)).toEqual(['secret'])
  })

  test('validates the request', async () => {
    const { app, bulk } = await shop()
    const status = { kind: 'status', status: 'active' }
    for (const wrong of [
      { change: status },
      { filter: {}, handles: ['a'], change: status },
      { filter: { colour: 'red' }, change: status },
      { filter: {}, change: { kind: 'status', status: 'gone' } },
      { filter: {}, change: { kind: 'price-percent', percent: 1.234 } },
      { filter: {}, change: { kind: 'price-percent', percent: -101 } },
      { filter: {}, change: { kind: 'price-set', amount: -1 } },
      { handles: ['Not A Handle'], change: status },
    ])
      expect((await bulk(wrong, '?dryRun=true')).status).toBe(400)
    expect((await fetchFrom(app, '/api/admin/products/bulk', { json: {} })).status).toBe(401)
  })
})

test('the admin UI previews a bulk change and applies exactly that on confirmation', async () => {
  const { app, prices } = await shop()
  const type = 'application/x-www-form-urlencoded'
  const entered = await fetchFrom(app, '/admin/login', { body: `token=${adminToken}&name=Ada`, type })
  const cookie = entered.headers
    .getSetCookie()
    .map((one) => one.split(';')[0])
    .join('; ')
  const headers = { cookie, accept: 'text/html' }
  const post = async (fields: { [name: string]: string }) =>
    await fetchFrom(app, '/admin/bulk', { headers, type, body: new URLSearchParams(fields).toString() })
  const fields = { q: 'lamp', action: 'price-add', value: '-10.50' }
  const preview = await post(fields)
  expect(preview.text).toContain('$129.99 → $119.49')
  expect(await prices('lamp')).toEqual([12_999])
  const version = /name="version" value="(\d+)"/.exec(preview.text)?.[1] ?? ''
  for (let time = 0; time < 2; time += 1) {
    const done = await post({ ...fields, version, key: 'k' })
    expect(done.status).toBe(200)
    expect(await prices('lamp')).toEqual([11_949])
  }
  for (const wrong of [
    { ...fields, value: 'x' },
    { ...fields, action: 'gone' },
    { action: 'price-percent', value: '' },
  ])
    expect((await post(wrong)).status).toBe(400)
  const sale = { q: 'lamp', scope: 'ticked', 'pick.lamp': 'on', action: 'sale-start', lastDay: '2099-01-01' }
  const refused = await post({ ...sale, value: '150', version, key: 'k' })
  const kept = readFormFields(refused.text, 'bulk-inputs')
  expect(kept).toEqual({ ...sale, value: '150', ending: '', firstDay: '' })
  expect(refused.text).toContain('href="/admin/products?q=lamp"')
  expect((await post({ ...kept, value: '15' })).text).toContain('1 product to update')
  expect((await fetchFrom(app, '/admin/bulk', { body: 'action=active', type })).headers.get('location')).toBe(
    '/admin/login?over=form',
  )
})

describe('the pages of a bulk change', () => {
  test('don’t say that a product was in no collection before it joins another', async () => {
    const { app } = await shop()
    for (const title of ['old', 'new']) {
      const json = { title, products: title === 'old' ? ['lamp'] : [] }
      await fetchFrom(app, `/api/admin/collections/${title}`, { method: 'PUT', headers: asAdmin, json })
    }
    const clerk = await AdminClient.at(app)
    const preview = async (action: string, value: string) =>
      (await clerk.post('/admin/bulk', { action, value, scope: 'ticked', 'pick.lamp': 'on' })).text
    expect(await preview('collection-add', 'new')).toContain('Will be added to “new”')
    expect(await preview('collection-remove', 'old')).toContain('Will be removed from “old”')
  })

  test('ask for a value first, and take an empty one for “remove it”', async () => {
    const { app, product } = await shop()
    const clerk = await AdminClient.at(app)
    const asked = await clerk.post('/admin/bulk', { action: 'category', scope: 'ticked', 'pick.lamp': 'on' })
    expect(asked.text).toContain('For 1 selected product.')
    const preview = await clerk.post('/admin/bulk', readFormFields(asked.text, 'bulk-inputs'))
    expect(preview.text).toContain('lamps → (none)')
    await clerk.post('/admin/bulk', readFormFields(preview.text, 'confirm-form row'))
    expect((await product('lamp'))['category']).toBe('')
  })

  test.each([
    { action: 'price-percent', value: '-100' },
    { action: 'price-add', value: '-129.99' },
    { action: 'price-set', value: '0' },
    { action: 'sale-start', value: '100' },
    { action: 'sale-start', value: '100', firstDay: '2099-01-01' },
  ])('ask before %j makes a product free, and don’t do it without a yes', async (inputs) => {
    const { app } = await shop()
    const clerk = await AdminClient.at(app)
    const post = async (more = {}) =>
      (await clerk.post('/admin/bulk', { q: 'lamp', ...inputs, ...more })).text
    const question = await post()
    expect(question).toContain('Do you want to give these items away?')
    expect(question).not.toContain('name="version"')
    expect(await post({ free: 'skip' })).toContain('0 products to update, 1 skipped.')
    expect(await post({ version: '3' })).toContain('0 products updated, 1 skipped.')
    const confirmation = readFormFields(await post({ free: 'allow' }), 'confirm-form row')
    expect(await post(confirmation)).toMatch(/1 product updated\.[^]*<td><a href="\/admin\/products\//)
  })

  test('refuse a filter that they don’t know, instead of changing more products', async () => {
    const clerk = await AdminClient.at((await shop()).app)
    expect((await clerk.post('/admin/bulk', { action: 'delete', available: 'false' })).status).toBe(400)
  })
})
