/** With a separate port for operators (--admin-http), the public port does not serve their routes. */

import { expect, test } from 'vitest'
import { listenLocally } from '#test/fixtures/listen.ts'
import { asAdmin, stockedShop } from '#test/fixtures/shop.ts'

const forOperators = [
  '/metrics',
  '/cluster',
  '/api/cluster',
  '/api/cluster/events',
  '/admin',
  '/admin/login',
  '/api/admin/orders',
  '/api/admin/log-level',
  // The same paths, percent-encoded.
  '/%6detrics',
  '/api/%63luster',
  '/api/cluster?x',
]

test('the public port serves no operator routes, and the admin port serves all routes', async () => {
  const { app } = (await stockedShop()).app
  const shop = await listenLocally(app, { audience: 'shoppers' })
  const operators = await listenLocally(app, { audience: 'everybody' })
  const get = async ({ port }: { port: number }, path: string) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers: asAdmin, redirect: 'manual' })
    const isStream = response.headers.get('content-type') === 'text/event-stream'
    const text = isStream ? await response.body?.cancel() : await response.text()
    return { status: response.status, text: text ?? '' }
  }
  const statuses = async (server: { port: number }, paths: readonly string[]): Promise<[string, number][]> =>
    await Promise.all(paths.map(async (path) => [path, (await get(server, path)).status] as [string, number]))
  expect(await statuses(shop, forOperators)).toEqual(forOperators.map((path) => [path, 404]))
  const served = await statuses(operators, forOperators)
  expect(served.filter(([, status]) => status === 404)).toEqual([])
  const forAll = ['/', '/healthz', '/readyz', '/readyz?orders', '/api/products', '/docs', '/openapi.json']
  for (const server of [shop, operators])
    expect(await statuses(server, forAll)).toEqual(forAll.map((path) => [path, 200]))
  for (const path of ['/', '/docs', '/openapi.json'])
    expect((await get(shop, path)).text).not.toMatch(/\/(admin|cluster|metrics)\b/)
  for (const path of ['/docs', '/openapi.json'])
    expect((await get(operators, path)).text).toMatch(/\/(admin|cluster|metrics)\b/)
  await app.close()
})
