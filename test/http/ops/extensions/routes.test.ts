/** What anybody can do through an extension's public routes. */

import { expect, test } from 'vitest'
import type { Souk } from '#node/extension.ts'
import { install } from '#test/fixtures/extensions.ts'
import { adminToken, fetchFrom, startShop, type ShopOptions } from '#test/fixtures/shop.ts'

const fields = {
  id: { type: 'text', label: 'Id' },
  text: { type: 'text', lengthMax: 9_000, isOptional: true, label: 'Text' },
  photo: { type: 'image', isOptional: true, label: 'Photo' },
  about: { type: 'richText', label: 'About' },
} as const
const review = { id: 'a', text: null, photo: null, about: '' }
const image = `/pictures/${'a'.repeat(32)}/8x8.webp`

function setup(souk: Souk): void {
  const reviews = souk.defineRecords({ name: 'reviews', idField: 'id', countMax: 9, fields })
  souk.route('POST', '/reviews', async (shop, request) => {
    const value = JSON.parse(await request.text()) as typeof review
    await shop.write((batch) => batch.put(reviews, value))
    return { json: shop.find(reviews, value.id) }
  })
  souk.route('GET', '/reviews/like', async (shop) => {
    await shop.write((batch) => batch.put(reviews, review))
    return { json: null }
  })
  souk.route('POST', '/reviews/find', async (shop, request) => ({
    json: shop.find(reviews, JSON.parse(await request.text()) as string),
  }))
  souk.route('GET', '/reviews/near', (_, { query }) => ({ redirect: `/reviews?city=${query['city']}` }))
  souk.route('GET', '/reviews/token', (_, { header }) => ({ title: 'Token', body: header('authorization') }))
}

async function start(http: ShopOptions['http'] = {}) {
  const shop = await startShop({ extensions: [[await install(setup)]], http })
  const put = async (changes: object) =>
    (await fetchFrom(shop.app, '/reviews', { json: { ...review, ...changes } })).status
  return { ...shop, put }
}

test('writes from an extension’s public route are rate-limited by their number and size, whatever the HTTP method', async () => {
  const budgets = { extensionWrites: { address: { perSecond: 0.001, burst: 5 } } }
  const { app } = await start({ budgets })
  const like = async (options: object) => (await fetchFrom(app, '/reviews/like', options)).status
  for (let count = 0; count < 5; count += 1) expect(await like({ from: '192.0.2.1' })).toBe(200)
  await fetchFrom(app, '/reviews', { from: '192.0.2.2', json: { ...review, text: 'a'.repeat(6_000) } })
  expect({
    afterMany: await like({ from: '192.0.2.1' }),
    afterLarge: await like({ from: '192.0.2.2' }),
    withKey: await like({ from: '192.0.2.1', token: adminToken }),
    other: await like({ from: '192.0.2.3' }),
    read: (await fetchFrom(app, '/reviews/find', { from: '192.0.2.1', json: 'a' })).status,
  }).toEqual({ afterMany: 429, afterLarge: 429, withKey: 200, other: 200, read: 200 })
})

test('a visitor can’t store a new image path in an extension’s text field, because a restore would fail on the missing image', async () => {
  const { put } = await start()
  expect({
    text: await put({ text: image }),
    richText: await put({ about: `<img src="${image}">` }),
    field: await put({ photo: image }),
    known: await put({ photo: image, text: image }),
  }).toEqual({ text: 400, richText: 400, field: 200, known: 200 })
})

test('an extension can’t write a record that omits its rich text field, or that has the id “..”', async () => {
  const { put } = await start()
  expect(await put({ about: 'Long' })).toBe(200)
  expect({ summary: await put({ about: undefined }), dots: await put({ id: '..' }) }).toEqual({
    summary: 400,
    dots: 400,
  })
})

test('looking up an extension’s record by an id that is not a string gets 400', async () => {
  const { app } = await start()
  for (const json of [5, { a: 1 }]) expect((await fetchFrom(app, '/reviews/find', { json })).status).toBe(400)
})

test('a bearer token sent to an extension’s route does not count as a failed staff login', async () => {
  const { app, logged } = await start()
  const { status, text } = await fetchFrom(app, '/reviews/token', { token: 'of-the-erp' })
  expect({ status, logged }).toEqual({ status: 200, logged: [] })
  expect(text).toContain('Bearer of-the-erp')
})

test('an extension’s redirect may contain non-ASCII letters', async () => {
  const { app } = await start()
  const city = encodeURIComponent('Łódź Süd')
  const { headers } = await fetchFrom(app, `/reviews/near?city=${city}`)
  expect(headers.get('location')).toBe(`/reviews?city=${city}`)
})

test('a failure of an extension’s route is counted, but not logged a second time by the HTTP layer', async () => {
  const { app, logged } = await start()
  for (const accept of ['text/html', '*/*']) {
    const { status, text } = await fetchFrom(app, '/reviews', { body: '{', headers: { accept } })
    expect(status).toBe(500)
    expect(text).not.toContain('undefined')
  }
  expect({ logged, count: app.node.metrics.value('extension_failures_total') }).toEqual({
    logged: [],
    count: 2,
  })
})
