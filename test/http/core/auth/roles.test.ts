/** Walks every staff route with every role. Add each new route to `roles.txt`, which says who may call it. */

import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { jobRoles, roles, rolesByPermission, type Role } from '#http/core/auth/roles.ts'
import { features } from '#server/features.ts'
import { asAdmin, fetchFrom, startShop, type TestNode } from '#test/fixtures/shop.ts'
import { AdminClient } from '#test/http/admin-client.ts'
import { hire } from '#test/http/staff.ts'

type Operations = {
  [method: string]: { readonly security?: readonly { readonly administrator?: readonly Role[] }[] }
}

const letters: { readonly [role in Role]: string } = {
  owner: 'O',
  manager: 'M',
  packer: 'P',
  catalog: 'C',
  accountant: 'A',
  operator: 'x',
  orders: 'o',
  reader: 'r',
}
const table = readFileSync(new URL('./roles.txt', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))
const routes = features.flatMap((feature) => feature.routes)

function formatRow(method: string, path: string, allowed: readonly Role[]): string {
  const marks = roles.map((role) => (allowed.includes(role) ? letters[role] : '-')).join('')
  return `${marks} ${method.toUpperCase()} ${path}`
}

/**
 * Returns the headers of a role for endpoints and for pages. A job's pages get a person's session, the others
 * a key's.
 */
async function createCredentials(app: TestNode, role: Role) {
  const { json } = await fetchFrom(app, `/api/admin/keys/${role}`, {
    method: 'PUT',
    headers: asAdmin,
    json: { role },
  })
  const token = String(json['key'])
  const isJob = jobRoles.some((job) => job === role)
  const client = isJob ? (await hire(app, role, role)).client : new AdminClient(app)
  if (!isJob) await client.post('/admin/login', { token })
  return { api: { authorization: `Bearer ${token}` }, page: client.headers() }
}

/**
 * Returns what a request to a row's route gets. Its parameters and its body are invalid, so it changes
 * little.
 */
async function visit({ app, url }: TestNode, row: string, headers: object): Promise<string> {
  const [, method = '', pattern = ''] = row.split(' ')
  const path = pattern.replace(/\{\w+\}|:\w+/g, 'nothing')
  const body = method === 'GET' ? {} : { body: '?' }
  const response = await app.fetch(new Request(url + path, { method, headers: { ...headers }, ...body }), {})
  await response.body?.cancel()
  const location = response.headers.get('location') ?? ''
  if (response.status === 401 || location.startsWith('/admin/login')) return 'unknown'
  // The dashboard sends a role that may not open it to the products.
  return response.status === 403 || (path === '/admin' && location === '/admin/products')
    ? 'refused'
    : 'admitted'
}

test('roles.txt lists exactly the routes that need a permission, and only the login routes of the admin need none', () => {
  const declared = routes.flatMap(({ method, path, permission, isSensitive }) =>
    permission === undefined
      ? []
      : [formatRow(method, path, rolesByPermission[permission]) + (isSensitive ? ' sensitive' : '')],
  )
  expect(
    declared.filter((row) => !table.includes(row)),
    'missing in roles.txt',
  ).toEqual([])
  expect(
    table.filter((row) => !declared.includes(row)),
    'only in roles.txt',
  ).toEqual([])
  const open = routes.filter(
    ({ path, permission }) => permission === undefined && /^(\/api)?\/admin/.test(path),
  )
  expect(new Set(open.map(({ path }) => path.replace('/admin/', '')))).toEqual(
    new Set([
      'login',
      'login/password',
      'login/challenge',
      'login/passkey',
      'logout',
      'log-on',
      'log-off',
      'forgot',
      'new-password',
    ]),
  )
})

test('every staff route admits exactly the roles that roles.txt lists, and nobody without credentials', async () => {
  const { app } = await startShop()
  // Logging out ends the session, so it comes last.
  const rows = table.toSorted(
    (one, other) => Number(one.endsWith('/log-out')) - Number(other.endsWith('/log-out')),
  )
  const wrong: string[] = []
  for (const role of [null, ...roles]) {
    const { api, page } = role === null ? { api: {}, page: {} } : await createCredentials(app, role)
    for (const row of rows) {
      const isAllowed = role !== null && row[roles.indexOf(role)] !== '-'
      const expected = role === null ? 'unknown' : isAllowed ? 'admitted' : 'refused'
      const actual = await visit(app, row, row.includes(' /api/') ? api : page)
      if (actual !== expected) wrong.push(`${row}: ${role} is ${actual}`)
    }
  }
  expect(wrong).toEqual([])
})

test('the OpenAPI document lists the roles of each endpoint', async () => {
  const { app } = await startShop()
  const paths = (await fetchFrom(app, '/openapi.json')).json['paths'] as unknown as {
    [path: string]: Operations
  }
  const documented = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).flatMap(([method, { security = [] }]) => {
      const allowed = security.flatMap(({ administrator = [] }) => administrator)
      return allowed.length === 0 ? [] : [formatRow(method, path, allowed)]
    }),
  )
  const rows = table.filter((row) => row.includes(' /api/')).map((row) => row.replace(/ sensitive$/, ''))
  expect(documented.toSorted()).toEqual(rows.toSorted())
})
