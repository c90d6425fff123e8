/** A part of an extension that fails costs only itself. */

import { expect, test } from 'vitest'
import { degradedForMs, skippedForMs, timeoutsMax } from '#http/ops/extensions/slots.ts'
import type { Slots } from '#node/extension.ts'
import { install } from '#test/fixtures/extensions.ts'
import { fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, placeGuestOrder } from '#test/http/admin-client.ts'
import { skip } from '#test/http/staff.ts'

function fail(): never {
  throw new Error('a secret reason')
}

/** Returns parts for all slots, which show the slot's name if `check` returns. */
function createSlots(check: () => void): Required<Slots> {
  const show = <Result>(result: Result): Result => (check(), result)
  return {
    product: (_, { title }) => show(`part:product ${title}`),
    productAction: () => show('part:productAction'),
    card: () => show('part:card'),
    productData: () => show({ award: 'part:productData' }),
    head: () => show('part:head'),
    menu: () => show([{ label: 'part:menu', href: '/a' }]),
    footer: () => show('part:footer'),
    sitemap: () => show(['/part:sitemap']),
    cart: async (_, { lines }) => show(`part:cart ${lines[0]?.sku}`),
    order: async (shop, { total }) => show(`part:order ${shop.money(total)}`),
    adminOrder: { permission: 'orders:read', render: (_, { status }) => show(`part:adminOrder ${status}`) },
    dashboard: { permission: 'system', render: () => show('part:dashboard') },
  }
}

test('every page renders without an extension’s part while that part throws, and includes it again once it works', async () => {
  let check: () => void = fail
  const extension = await install((souk) => souk.fill(createSlots(() => check())))
  const { app } = await stockedShop({ extensions: [[extension]] })
  const { id, token } = await placeGuestOrder(app, 'Ada')
  await fetchFrom(app, '/api/cart/items', { token, json: { sku: 'LAMP', quantity: 1 } })
  const clerk = await AdminClient.at(app)
  const listParts = async () => {
    const responses = await Promise.all([
      ...['/products', '/products/lamp', '/sitemap.xml'].map((path) => fetchFrom(app, path)),
      ...['/cart', `/orders/${id}`].map((path) => fetchFrom(app, path, { token })),
      ...['/admin', `/admin/orders/${id}`].map((path) => clerk.get(path)),
    ])
    expect(new Set(responses.map(({ status }) => status))).toEqual(new Set([200]))
    return new Set(responses.flatMap(({ text }) => text.match(/(?<=part:)\w+( [\w$.]+)?/g) ?? []))
  }
  expect(await listParts()).toEqual(new Set())
  await expect.poll(() => app.node.cluster.health().troubles).toMatchObject([{ kind: 'extension-failing' }])
  expect(JSON.stringify(app.node.cluster.health())).not.toContain('secret')
  check = () => {}
  skip(app, degradedForMs)
  const withData = ['product Brass', 'cart LAMP', 'order $259.98', 'adminOrder placed']
  expect(await listParts()).toEqual(
    new Set([
      ...withData,
      'productAction',
      'card',
      'productData',
      'head',
      'menu',
      'footer',
      'sitemap',
      'dashboard',
    ]),
  )
})

test('an extension’s part is skipped after a few timeouts, and a promise from a synchronous part delays no page', async () => {
  let calls = 0
  const never = new Promise<never>(() => {})
  const extension = await install((souk) => {
    const render = () => ((calls += 1) > timeoutsMax ? 'is back' : never)
    souk.fill({ dashboard: { permission: 'system', render } })
    souk.fill({ footer: () => never as never, product: () => souk.html`${never as never}` })
  })
  const { app } = await stockedShop({ extensions: [[extension]] })
  expect((await fetchFrom(app, '/products/lamp')).status).toBe(200)
  const clerk = await AdminClient.at(app)
  skip(app, 0)
  const slow = await Promise.all(Array.from({ length: timeoutsMax }, () => clerk.get('/admin')))
  for (const { status } of [...slow, await clerk.get('/admin')]) expect(status).toBe(200)
  expect(calls).toBe(timeoutsMax)
  skip(app, skippedForMs)
  for (const attempt of ['probe', 'next'])
    expect((await clerk.get('/admin')).text, attempt).toContain('is back')
})

test('an extension’s route returns 500 without details if it fails, and 404 if it returns null', async () => {
  const extension = await install((souk) => {
    souk.page('/a/throws', fail)
    souk.page('/a/forgets', () => undefined as never)
    souk.page('/a/absent', () => null)
    souk.route('GET', '/a/rejects', () => Promise.reject('no Error'))
    souk.route('GET', '/a/leaves', () => ({ redirect: '//elsewhere.example' }))
    souk.route('GET', '/a/works', () => ({ json: 1, status: 201 }))
  })
  const { app } = await stockedShop({ extensions: [[extension]] })
  const expected = { throws: 500, forgets: 500, absent: 404, rejects: 500, leaves: 500, works: 201 }
  for (const [name, status] of Object.entries(expected)) {
    const response = await fetchFrom(app, `/a/${name}`, { headers: { accept: 'text/html' } })
    expect(response.status, name).toBe(status)
    expect(response.text).not.toContain('secret')
  }
  expect(app.node.metrics.value('extension_failures_total')).toBe(4)
})
