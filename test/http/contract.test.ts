/** Regression tests for deviations from the API's documentation that a black-box review found. */

import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { createConfig, lintFromString } from '@redocly/openapi-core'
import { describe, expect, test } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import { asAdmin, fetchFrom, guest, startShop, stockedShop, type TestResponse } from '#test/fixtures/shop.ts'
import { errorCodes } from '#util/errors.ts'

const problemIn = ({ status, json }: TestResponse): unknown[] => [status, json['type']]

describe('bodies', () => {
  test('a missing request body gets 400, not 415', async () => {
    const { app } = await stockedShop()
    const { token } = await guest(app)
    const key = { 'idempotency-key': 'k' }
    const missing = [
      await fetchFrom(app, '/api/accounts', { method: 'POST' }),
      await fetchFrom(app, '/api/session', { method: 'POST' }),
      await fetchFrom(app, '/api/cart/items', { method: 'POST', token }),
      await fetchFrom(app, '/api/orders', { method: 'POST', token, headers: key }),
      await fetchFrom(app, '/api/admin/import', { method: 'POST', headers: asAdmin }),
      await fetchFrom(app, '/api/admin/products/x', { method: 'PUT', headers: asAdmin }),
    ]
    for (const response of missing) expect(problemIn(response)).toEqual([400, '/problems/invalid-request'])
  })

  test('a request body gets 415 if it has no content type or is compressed', async () => {
    const { app } = await stockedShop()
    const bytes = new TextEncoder().encode('{"email":"a@b.example","password":"password"}')
    expect(problemIn(await fetchFrom(app, '/api/session', { body: bytes }))).toEqual([
      415,
      '/problems/unsupported-type',
    ])
    const type = 'application/json'
    const packed = { body: bytes, type, headers: { 'content-encoding': 'gzip' } }
    const refused = await fetchFrom(app, '/api/session', packed)
    expect(problemIn(refused)).toEqual([415, '/problems/unsupported-type'])
    expect(refused.headers.get('accept-encoding')).toBe('identity')
    const plain = { body: bytes, type, headers: { 'content-encoding': 'identity' } }
    expect((await fetchFrom(app, '/api/session', plain)).status).toBe(401)
  })
})

describe('admin order API', () => {
  test('an unknown order status gets 400, and an invalid status transition gets 409', async () => {
    const { app } = await stockedShop()
    const { token } = await guest(app)
    await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
    const headers = { 'idempotency-key': 'k' }
    const order = await fetchFrom(app, '/api/orders', { token, json: { hash: '*' }, headers })
    const path = `/api/admin/orders/${String(order.json['id'])}`
    const become = async (status: string) =>
      problemIn(await fetchFrom(app, path, { method: 'PATCH', headers: asAdmin, json: { status } }))
    for (const status of ['placed', 'pending', 'refused'])
      expect(await become(status)).toEqual([409, '/problems/conflict'])
    expect(await become('lost')).toEqual([400, '/problems/invalid-request'])
    expect((await become('shipped'))[0]).toBe(200)
  })
})

test.each([{ method: 'PATCH', json: { eligible: false } }, { method: 'DELETE' }])(
  'a risky $method of a member is refused with its consequence and with how to confirm it',
  async (request) => {
    const { app } = await startShop({ nodes: 2 })
    const path = '/api/admin/cluster/members/n2'
    const response = await fetchFrom(app, path, { ...request, headers: asAdmin })
    expect(problemIn(response)).toEqual([409, '/problems/needs-confirmation'])
    expect(response.json).toMatchObject({
      detail: expect.stringMatching(
        /^committed data would be on one disk, that of n1; .*\?confirm=one-disk$/,
      ) as string,
      consequence: 'committed data would be on one disk, that of n1',
    })
    const wrong = await fetchFrom(app, `${path}?confirm=yes`, { ...request, headers: asAdmin })
    expect(problemIn(wrong)).toEqual([400, '/problems/invalid-request'])
    const confirmed = await fetchFrom(app, `${path}?confirm=one-disk`, { ...request, headers: asAdmin })
    expect(confirmed.status).toBeLessThan(300)
  },
)

describe('the OpenAPI document', () => {
  type Operation = {
    operationId: string
    parameters: { name: string; in: string; required?: boolean }[]
    responses: { [status: string]: { headers?: object } }
  }

  test('the OpenAPI document passes Redocly’s linter, and has no regular expression that only JavaScript understands', async () => {
    const { text: source } = await fetchFrom((await stockedShop()).app, '/openapi.json')
    const config = await createConfig({ extends: ['recommended'] })
    const problems = await lintFromString({ source, config })
    const errors = problems.filter(({ severity }) => severity === 'error')
    expect(errors.map(({ message, location }) => `${location[0]?.pointer}: ${message}`)).toEqual([])
    expect(source.match(/"pattern":"[^"]*\/[dgimsuvy]+"/g)).toBeNull()
    // RE2, the engine of Go, has no lookaround.
    expect(source.match(/"pattern":"[^"]*\(\?<?[!=][^"]*"/g)).toBeNull()
  })

  test('the OpenAPI document lists every problem type, the common headers, and every path parameter', async () => {
    const { app } = await stockedShop()
    const { json } = await fetchFrom(app, '/openapi.json')
    const document = json as unknown as {
      paths: { [path: string]: { [method: string]: Operation } }
      components: { schemas: { Problem: { properties: { type: { enum: string[] } } } } }
    }
    expect(document.components.schemas.Problem.properties.type.enum).toEqual(
      errorCodes.map((code) => `/problems/${code}`),
    )
    for (const path of ['/openapi.json', '/docs', '/problems/{name}'])
      expect(Object.keys(document.paths)).toContain(path)
    const ids = new Set<string>()
    for (const [path, methods] of Object.entries(document.paths)) {
      for (const operation of Object.values(methods)) {
        expect(ids).not.toContain(operation.operationId)
        ids.add(operation.operationId)
        const inPath = operation.parameters.filter((parameter) => parameter.in === 'path')
        expect(inPath.map(({ name }) => `{${name}}`)).toEqual(path.match(/\{\w+\}/g) ?? [])
        expect(operation.parameters.map(({ name }) => name)).toContain('Souk-Catalog-Version')
        for (const { headers } of Object.values(operation.responses))
          expect(Object.keys(headers ?? {}).slice(0, 2)).toEqual(['Souk-Node', 'Souk-Catalog-Version'])
      }
    }
  })
})

describe('sockets', () => {
  const broken: [string, string][] = [
    ['OPTIONS *', 'OPTIONS * HTTP/1.1\r\nHost: x\r\n'],
    ['a backslash', 'GET /api\\products HTTP/1.1\r\nHost: x\r\n'],
    ['a broken absolute address', 'GET http:///// HTTP/1.1\r\nHost: x\r\n'],
    ['two Hosts', 'GET /healthz HTTP/1.1\r\nHost: a\r\nHost: b\r\n'],
    ['CONNECT', 'CONNECT a:80 HTTP/1.1\r\nHost: x\r\n'],
  ]
  test('an unsupported request gets problem details with the standard headers', async () => {
    const { app } = await stockedShop()
    const server = await listenLocally(app.app)
    const raw = async (request: string): Promise<string> => {
      const socket = connect(server.port, '127.0.0.1')
      socket.write(request)
      return await text(socket)
    }
    for (const [name, request] of broken) {
      const response = await raw(`${request}Connection: close\r\n\r\n`)
      expect(response, name).toEqual(expect.stringMatching(/^HTTP\/1\.1 400 /))
      expect(response, name).toEqual(expect.stringMatching(/souk-node: n1/i))
      expect(response, name).toEqual(expect.stringMatching(/souk-catalog-version: 3/i))
      expect(response, name).toEqual(expect.stringContaining('/problems/invalid-request'))
    }
    const odd = 'GET /healthz HTTP/1.1\r\nHost: x\r\nExpect: a-banana\r\nConnection: close\r\n\r\n'
    expect(await raw(odd)).toMatch(/^HTTP\/1\.1 200 /)
    await app.app.close()
  })
})
