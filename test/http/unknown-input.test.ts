/**
 * The API refuses input that it would otherwise ignore. The first tests walk all operations of the OpenAPI
 * document.
 */

import { expect, test } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import {
  asAdmin,
  fetchFrom,
  guest,
  lamp,
  stockedShop,
  type TestRequest,
  type TestNode,
} from '#test/fixtures/shop.ts'
import { placeGuestOrder } from './admin-client.ts'

type Operation = {
  readonly security?: readonly object[]
  readonly requestBody?: { readonly content: object }
}
type Document = { readonly paths: { readonly [path: string]: { readonly [method: string]: Operation } } }

/** Returns each operation of the API with a path and a request that pass authentication. */
async function listOperations(app: TestNode) {
  const { token } = await guest(app)
  const document = JSON.parse((await fetchFrom(app, '/openapi.json')).text) as Document
  const paths = Object.entries(document.paths).filter(([path]) => path.startsWith('/api/'))
  const operations = paths.flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, { security, requestBody }]) => {
      const caller =
        security?.some((scheme) => 'administrator' in scheme) === true ? { headers: asAdmin } : { token }
      const request: TestRequest = { method: method.toUpperCase(), ...caller }
      return {
        path: path.replaceAll(/\{\w+\}/g, 'x'),
        request,
        types: Object.keys(requestBody?.content ?? {}),
      }
    }),
  )
  expect(operations.length).toBeGreaterThan(50)
  return operations
}

test('every API operation rejects an unknown body field and names it, even if the operation takes no body', async () => {
  const { app } = await stockedShop()
  for (const { path, request, types } of await listOperations(app)) {
    const isUpload = types.length > 0 && !types.includes('application/json')
    // A provider defines the fields of its events.
    if (request.method === 'GET' || isUpload || path.endsWith('/webhook')) continue
    const { json } = await fetchFrom(app, path, { ...request, json: { surplus: 1 } })
    expect(json['status'], path).toBe(400)
    expect(json['errors']?.[0], path).toEqual({ path: 'surplus', message: 'unknown field' })
  }
})

test('every API operation rejects an unknown query parameter and names it', async () => {
  const { app } = await stockedShop()
  for (const { path, request } of await listOperations(app)) {
    const { json } = await fetchFrom(app, `${path}?surplus=1`, request)
    expect(json['status'], path).toBe(400)
    expect(json['errors']?.[0]?.['path'], path).toBe('surplus')
  }
})

test('a write with an unsupported precondition header is rejected', async () => {
  const { app } = await stockedShop()
  const put = async (name: string, json: object, preconditions: object) => {
    const headers = { ...asAdmin, ...preconditions }
    const { json: problem } = await fetchFrom(app, `/api/admin/${name}`, { method: 'PUT', headers, json })
    return [problem['status'], problem['errors']?.[0]?.['path']]
  }
  const key = { role: 'operator' }
  expect(await put('keys/ada', key, { 'if-none-match': '*' })).toEqual([400, 'If-None-Match'])
  expect(await put('keys/ada', key, { 'if-match': '"7"' })).toEqual([400, 'If-Match'])
  expect(await put('products/lamp', lamp, { 'if-none-match': '"1"' })).toEqual([400, 'If-None-Match'])
})

test('cached API endpoints reject unknown query parameters too, while pages and probes ignore tracking parameters', async () => {
  const { app } = await stockedShop()
  const { port } = await listenLocally(app.app)
  const expected = {
    '/api/products?catgory=lamps': 400,
    '/api/products?tag=linen&tag=summer': 400,
    '/api/products/lamp?surplus': 400,
    '/readyz?order': 400,
    '/api/products?': 200,
    '/healthz?monitor=1': 200,
    '/?utm_source=mail&category=lamps': 200,
    '/products/lamp?gclid=1': 200,
  }
  for (const [path, status] of Object.entries(expected)) {
    const response = await fetch(`http://127.0.0.1:${port}${path}`)
    await response.arrayBuffer()
    expect(response.status, path).toEqual(status)
  }
})

test('an endpoint without a body accepts an empty object, and nothing else', async () => {
  const { app } = await stockedShop()
  expect((await fetchFrom(app, '/api/guests', { json: {} })).status).toBe(201)
  expect((await fetchFrom(app, '/api/guests', { body: 'name=Ada', type: 'text/plain' })).status).toBe(400)
  expect((await fetchFrom(app, '/api/products', { headers: { 'content-length': '12' } })).status).toBe(400)
})

test('marking an order as refunded is rejected if the request also has an `amount` or a `shipment`', async () => {
  const { app } = await stockedShop()
  const path = `/api/admin/orders/${(await placeGuestOrder(app, 'Ada')).id}`
  const patch = async (json: object) =>
    (await fetchFrom(app, path, { method: 'PATCH', headers: asAdmin, json })).json
  await patch({ status: 'paid', reference: 'payment' })
  for (const [name, value] of Object.entries({ amount: 100, shipment: { tracking: '1' } })) {
    const problem = await patch({ status: 'refunded', reference: 'refund', [name]: value })
    expect(problem).toMatchObject({ status: 400, errors: [{ path: name }] })
  }
  expect((await fetchFrom(app, path, { headers: asAdmin })).json['payment']).toBe('paid')
})

test('a line of an import with an unknown field is rejected, with the path of the field', async () => {
  const { app } = await stockedShop()
  const body = JSON.stringify({ handle: 'lamp', variants: [{ ...lamp.variants[0], inventory: 3 }] })
  const { json } = await fetchFrom(app, '/api/admin/import', {
    body,
    type: 'application/jsonl',
    headers: asAdmin,
  })
  expect(json['rejected']).toEqual([{ line: 1, reason: 'variants.0.inventory: unknown field' }])
})

test('an import reports the columns that it ignores, and ignores no column of Souk’s own export', async () => {
  const { app } = await stockedShop()
  const load = async (body: string) =>
    (await fetchFrom(app, '/api/admin/import', { body, type: 'text/csv', headers: asAdmin })).json
  const misspelled = await load('handle,Variant SKU,Variant Prize,\nlamp,LAMP,1.00,')
  expect(misspelled).toMatchObject({ unchanged: 1, ignoredColumns: ['Variant Prize'] })
  const { text } = await fetchFrom(app, '/api/admin/export', { headers: asAdmin })
  expect(Object.keys(await load(text))).toEqual([
    'created',
    'updated',
    'unchanged',
    'rejected',
    'catalogVersion',
  ])
})

test.each([
  ['products/lamp', lamp, 'handle'],
  ['webhooks/books', { url: 'https://books.example/' }, 'name'],
  ['keys/ada', { role: 'reader' }, 'name'],
])(
  'the response for %s can be sent back in a PUT, but not to a path with another name',
  async (name, json, field) => {
    const { app } = await stockedShop()
    const put = async (body: object, suffix = '') =>
      await fetchFrom(app, `/api/admin/${name}${suffix}`, { method: 'PUT', headers: asAdmin, json: body })
    await put(json)
    const response = (await put(json)).json as object
    expect((await put(response)).json).toEqual(response)
    expect((await put(response, '-2')).json).toMatchObject({ status: 400, errors: [{ path: field }] })
  },
)
