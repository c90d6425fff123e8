// @module-tag quick

/** Fuzzes every route with seeded input: no response is a 500, and the node keeps serving. */

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { adminToken, fetchFrom, guest, stockedShop, type TestNode } from '#test/fixtures/shop.ts'
import { cases } from '#test/harness/settings.ts'

const methods = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS']
const segment = fc.oneof(
  fc.constantFrom(
    'shirt',
    'LAMP',
    'n1',
    '%00',
    '%ff',
    '%2F',
    '..',
    '%',
    '__proto__',
    'a'.repeat(400),
    'g1-x',
  ),
  fc.string({ unit: 'grapheme', maxLength: 8 }).map((text) => encodeURIComponent(text.toWellFormed())),
)
/** The routes that would end the run: they never finish, or change what the node logs. */
const skipped = /\/(events|backup|log-level)$/
const queryPair = fc.tuple(
  fc.constantFrom('q', 'limit', 'cursor', 'sort', 'status', 'user', 'local', 'dryRun', 'format', 'next'),
  fc.oneof(segment, fc.constantFrom('0', '-1', '200', 'true', '1e9')),
)
const headerPair = fc.tuple(
  fc.constantFrom(
    'content-type',
    'idempotency-key',
    'if-match',
    'if-none-match',
    'souk-catalog-version',
    'authorization',
    'cookie',
    'origin',
    'sec-fetch-site',
    'content-length',
    'hx-request',
    'accept',
    'last-event-id',
  ),
  fc.oneof(
    fc.string({
      unit: fc.constantFrom(...Array.from({ length: 94 }, (_, index) => String.fromCharCode(33 + index))),
      maxLength: 20,
    }),
    fc.constantFrom(
      'application/json',
      'text/csv',
      'application/x-www-form-urlencoded',
      'multipart/form-data; boundary=x',
    ),
    fc.constantFrom(
      '"1"',
      '*',
      '3',
      'Bearer x',
      `Bearer ${adminToken}`,
      'souk_session=%;;=',
      'text/html',
      'null',
      'true',
    ),
  ),
)
const nonsense = fc.oneof(
  fc.json(),
  fc.string({ maxLength: 60 }).map((text) => text.toWellFormed()),
  fc.constantFrom(
    '',
    '{"__proto__":1}',
    '{"sku":"LAMP","quantity":1}',
    '[[[[',
    'Handle,Title\na,b\n',
    'sku=LAMP&quantity=1&key=k',
  ),
  fc
    .record(
      {
        sku: fc.anything(),
        quantity: fc.anything(),
        hash: fc.anything(),
        email: fc.string(),
        password: fc.string(),
        variants: fc.array(fc.anything()),
      },
      { requiredKeys: [] },
    )
    .map((value) =>
      JSON.stringify(value, (_name, member: unknown) =>
        typeof member === 'bigint' ? String(member) : member,
      ),
    ),
)

/** The only expected log lines. */
const expectedLines = [
  // The bearer token "x" causes these two lines.
  'received invalid API keys or admin tokens',
  'left a repeated login or refusal out of the audit log',
  // A sensitive request with the admin token can succeed, such as deleting a staff member who does not exist.
  'skipped notifying the owners: email is not configured on this node',
]

test('no input causes a 500', async () => {
  const { apps, logged } = await stockedShop({ nodes: 2 })
  const app = apps[0] as TestNode
  const { token } = await guest(app)
  const paths = new Set(
    app.app.routes.map(({ recorder }) => recorder.path).filter((path) => !skipped.test(path)),
  )
  const tokens = [adminToken, token, '']
  await fc.assert(
    fc.property(
      fc.constantFrom(...methods),
      fc.constantFrom(...paths),
      segment,
      fc.array(queryPair, { maxLength: 3 }),
      fc.array(headerPair, { maxLength: 3 }),
      fc.constantFrom(...tokens),
      fc.option(nonsense),
      async (method, path, value, query, headers, bearer, body) => {
        const search = query.map(([name, text]) => `${name}=${text}`).join('&')
        const sent = method === 'GET' || method === 'HEAD' ? null : body
        const { status, headers: given } = await fetchFrom(
          app,
          `${path.replace(/\{\w+\}/g, () => value)}?${search}`,
          {
            method,
            headers: {
              ...(bearer === '' ? {} : { authorization: `Bearer ${bearer}` }),
              ...(sent === null ? {} : { 'content-type': 'application/json' }),
              ...Object.fromEntries(headers),
            },
            ...(sent === null ? {} : { body: sent }),
          },
        )
        expect(logged.filter(({ message }) => !expectedLines.includes(message))).toEqual([])
        expect(status).toBeLessThan(504)
        expect(status).not.toBe(500)
        expect(given.get('souk-node')).toBe('n1')
      },
    ),
    { numRuns: cases(8_000) },
  )
})
