/**
 * No staff route reports success for something that does not exist. The first test walks all routes that have
 * a parameter, so it covers a new route too.
 */

import { randomUUID } from 'node:crypto'
import { expect, test } from 'vitest'
import { features } from '#server/features.ts'
import { asAdmin, fetchFrom, stockedShop, type TestNode, type TestResponse } from '#test/fixtures/shop.ts'
import { AdminClient, placeGuestOrder } from './admin-client.ts'
import { hire, invite } from './staff.ts'

/** The routes that rightly succeed for a name that nothing has. */
const exceptions = new Set([
  // These create what they name.
  'PUT /api/admin/products/{handle}',
  'PUT /api/admin/vendors/{name}',
  'PUT /api/admin/collections/{handle}',
  'PUT /api/admin/webhooks/{name}',
  'PUT /api/admin/keys/{name}',
  'PUT /api/admin/pages/{name}',
  'PUT /api/admin/discounts/{code}',
  'PUT /api/admin/customer-groups/{id}',
  'PATCH /api/admin/currencies/{code}',
  // The API promises that these are idempotent.
  'DELETE /api/admin/keys/{name}',
  'DELETE /api/admin/staff/{id}',
  'DELETE /api/admin/webhooks/{name}',
  'DELETE /api/admin/cluster/join-tokens/{id}',
  // These are truly empty: a guest is not stored, and a history also covers deleted products.
  'GET /api/admin/carts/{user}',
  'GET /api/admin/products/{handle}/history',
])

const unknownOrder = `o${'0'.repeat(32)}`
/** One name in each format of ids, so that every route gets at least one that it has to look up. */
const unknownNames = ['nothing', unknownOrder, `a${'0'.repeat(32)}`, '987', 'CHF', 'fr']

const reference = 'r1'
const amount = { amount: 100, currency: 'USD' }
const lines = [{ sku: 'LAMP', quantity: 1 }]

/** Valid input for the routes that check it before they look their subject up, by the end of their path. */
const inputs: [RegExp, object][] = [
  [/^PATCH .*stock/, { delta: 1 }],
  [/^PATCH .*orders\/\{id\}$/, { status: 'shipped' }],
  [/^PATCH .*\/texts$/, { items: [] }],
  [/^PATCH .*members/, { draining: true }],
  [/^PUT .*redirects/, { path: '/old', target: '/new' }],
  [/^PUT .*\/lines$/, { lines }],
  [/^PUT .*\/payment-method$/, { paymentMethod: 'online' }],
  [/^PUT .*\/log-level$/, { level: 'info' }],
  [/^POST \/api.*\}\/exchanges$/, { returns: [{ line: 0, quantity: 1 }], lines }],
  [
    /^POST \/api.*\}\/(payments|chargebacks|refunds|credits|debits|returns|corrections)$/,
    { reference, amount },
  ],
  [/^POST \/api.*\/((payments|refunds)\/void|shipments|returns\/waive)$/, { reference }],
  [/^POST \/api.*\/history\/void$/, { entry: 1 }],
  [/^POST \/api.*\/refunds\/preview$/, { amount }],
  [/^POST \/api.*\/returns\/receive$/, { reference, restock: true }],
  [/^POST \/api.*\/gift-card-payments$/, { code: 'ABCD-EFGH-JKLM-NPQR' }],
  [/^POST \/api.*\/customer-groups\//, { emails: ['ada@example.org'] }],
  [/^POST \/api.*\/replay$/, { after: 'oldest' }],
  [/^POST \/api.*\/decline$/, { message: 'No' }],
  [/^POST \/admin.*\/enabled$/, { enabled: 'true' }],
  [/^POST \/admin.*\/decline$/, { [`message-${unknownOrder}`]: 'No' }],
  [/^POST \/admin\/orders\/:id(\/pack|\/refund)?$/, { status: 'shipped', revision: '1', key: 'k' }],
  [/^POST \/admin\/products\//, { baseVersion: '1', version: '1', to: '1' }],
  [/^POST \/admin.*\/arrival$/, { hasArrived: 'true' }],
  [/^POST .*\/notes$/, { text: 'Call back' }],
  [/^POST .*\/move$/, { position: '1' }],
]

/** The values of the `:action` parameters. */
const actions = {
  '/admin/webhooks': ['test', 'on', 'off', 'secret', 'retry', 'skip', 'replay', 'delete'],
  '/admin/cluster': ['primary', 'drain', 'take', 'succeed', 'remove', 'keep'],
}

const parameter = /\{\w+\}|:\w+/g

/** Returns the paths to try for a route. Below an order, they also name something that a real order lacks. */
function listPaths(pattern: string, order: string): string[] {
  const [, known] = Object.entries(actions).find(([start]) => pattern.startsWith(start)) ?? []
  const inOrder = pattern.replace(/(?<=orders\/)(\{id\}|:id)(?=\/.*[{:])/, order)
  const patterns = [pattern, inOrder].flatMap(
    (one) => known?.map((name) => one.replace(':action', name)) ?? one,
  )
  return [...new Set(patterns)].flatMap((one) => unknownNames.map((name) => one.replace(parameter, name)))
}

function send(app: TestNode, clerk: AdminClient, method: string, path: string, input?: object) {
  const headers = { ...asAdmin, 'idempotency-key': randomUUID() }
  if (path.startsWith('/api/')) return fetchFrom(app, path, { method, headers, json: input })
  return method === 'GET' ? clerk.get(path) : clerk.post(path, { ...input })
}

/** Returns whether a response, or the page to which it redirects, says that its subject does not exist. */
async function saysMissing(clerk: AdminClient, response: TestResponse): Promise<boolean> {
  const location = response.headers.get('location')
  const { status, text } = location === null ? response : await clerk.get(location)
  if (status === 404) return true
  if (location !== null) return text.includes('Nothing was changed: it doesn’t exist')
  return status > 400 && status < 500 && /no such|changed or deleted/.test(text)
}

test(
  'every staff route that names something says so if that does not exist',
  { timeout: 120_000 },
  async () => {
    const { app } = await stockedShop()
    const clerk = await AdminClient.at(app)
    const { id: order } = await placeGuestOrder(app, 'Ada')
    const routes = features
      .flatMap((feature) => feature.routes)
      .filter(({ path, permission }) => permission !== undefined && path.match(parameter))
      .map((route) => ({ route, name: `${route.method.toUpperCase()} ${route.path}` }))
    expect(exceptions.difference(new Set(routes.map(({ name }) => name)))).toEqual(new Set())
    const wrong = new Map<string, string>()
    for (const { route, name } of routes.filter((one) => !exceptions.has(one.name))) {
      const input = inputs.find(([pattern]) => pattern.test(name))?.[1] ?? ('body' in route ? {} : undefined)
      for (const path of listPaths(route.path, order)) {
        const response = await send(app, clerk, route.method.toUpperCase(), path, input)
        if (!(await saysMissing(clerk, response)))
          wrong.set(name, `${response.status} for ${path} ${response.json?.['detail'] ?? ''}`)
      }
    }
    expect(Object.fromEntries(wrong), 'for a 400, add valid input to `inputs`').toEqual({})
  },
)

test.for([
  ['keys', { role: 'reader' }, 'revoke', 204],
  ['webhooks', { url: 'https://books.example/' }, 'delete', 204],
  ['collections', { title: 'Books' }, 'delete', 404],
  ['vendors', { attributes: [] }, 'edit/delete', 404],
] as const)(
  'one of the %s is not reported as deleted twice, or under a name in another case',
  async ([list, json, action, repeatStatus]) => {
    const { app } = await stockedShop()
    const clerk = await AdminClient.at(app)
    const path = `/api/admin/${list}/books`
    expect((await send(app, clerk, 'PUT', path, json)).status).toBeLessThan(300)
    const remove = async (name: string) =>
      saysMissing(clerk, await clerk.post(`/admin/${list}/${name}/${action}`, {}))
    // Either the other case is refused, or it names the same thing. Exactly one request deletes.
    const outcomes = [await remove('Books'), await remove('books'), await remove('books')]
    expect(outcomes.filter((isMissing) => !isMissing)).toHaveLength(1)
    expect(outcomes.at(-1)).toBe(true)
    expect((await send(app, clerk, 'DELETE', path)).status).toBe(repeatStatus)
  },
)

test('the API does not confirm that it has revoked a key whose name differs in case', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  await send(app, clerk, 'PUT', '/api/admin/keys/books', { role: 'reader' })
  const { status, json } = await send(app, clerk, 'DELETE', '/api/admin/keys/Books')
  expect(status).toBe(404)
  expect(json['detail']).toContain('one named books')
})

test('a staff member is removed only once in the admin, and any number of times in the API', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const { id } = await invite(app, 'Bo', 'packer')
  expect((await clerk.post(`/admin/staff/${id}/delete`, {})).status).toBe(303)
  expect((await clerk.post(`/admin/staff/${id}/delete`, {})).status).toBe(404)
  expect((await send(app, clerk, 'DELETE', `/api/admin/staff/${id}`)).status).toBe(204)
})

test('a note is deleted only once, and only through its own order', async () => {
  const { app } = await stockedShop()
  const clerk = await AdminClient.at(app)
  const notesOf = async (name: string) => `/api/admin/orders/${(await placeGuestOrder(app, name)).id}/notes`
  const [own, other] = [await notesOf('Ada'), await notesOf('Bo')]
  const { json } = await send(app, clerk, 'POST', own, { text: 'Call back' })
  const statuses = []
  for (const path of [other, own, own])
    statuses.push((await send(app, clerk, 'DELETE', `${path}/${String(json['id'])}`)).status)
  expect(statuses).toEqual([404, 204, 404])
})

test('a request that names something unknown in its body says so', async () => {
  const { app } = await stockedShop()
  const { client: owner } = await hire(app, 'Olga', 'owner')
  const selection = { [`pick.${unknownOrder}`]: 'on' }
  const requests: [string, object][] = [
    ['/admin/staff/sessions', { id: 'nothing' }],
    ['/admin/profile/end-session', { id: 'nothing' }],
    ['/admin/profile/remove-passkey', { id: 'nothing' }],
    ['/admin/shipping/order', { name: 'nothing', before: 'other' }],
    ['/admin/home', { id: 'nothing', position: '1' }],
    ...['ship', 'paid', 'confirm', 'cancel', 'delete'].map((action): [string, object] => [
      `/admin/orders/${action}`,
      selection,
    ]),
    ['/api/admin/cluster/primary', { node: 'N1' }],
    ['/api/admin/gift-cards/lookup', { code: 'ABCD-EFGH-JKLM-NPQR' }],
  ]
  for (const [path, input] of requests) {
    const response = await send(app, owner, 'POST', path, input)
    expect.soft(await saysMissing(owner, response), `${path}: ${response.status}`).toBe(true)
  }
})
