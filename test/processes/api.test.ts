// @module-tag gate

/** The HTTP API of a real three-node cluster behaves the same at every node. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { ClusterView } from '#node/ops/monitoring/status.ts'
import { prepareCluster, until, type ClusterInfo } from '#test/fixtures/real-cluster.ts'
import { ApiClient, outcome, type ApiResponse } from './api-client.ts'
import { waitForPrimary, waitForConvergence, fetchStatuses, voterNames } from './cluster-state.ts'

type Prepared = Awaited<ReturnType<typeof prepareCluster>>
let prepared: Prepared
let api: ApiClient
let started: ClusterInfo
const nodes = ['n1', 'n2', 'n3']
const usd = (amount: number): object => ({ amount, currency: 'USD', digits: 2 })

beforeAll(async () => {
  prepared = await prepareCluster({ env: { SOUK_ORDER_WAIT: '1s' } })
  api = new ApiClient(prepared.cluster, nodes)
  started = await prepared.cluster.command('up', '3')
  const { headers } = await api.putProduct('n2', 'shade', 250)
  const seen = { headers: { 'souk-catalog-version': headers.get('souk-catalog-version') as string } }
  await api.outcomes('/api/products/shade', seen)
})

afterAll(async () => await prepared.close(false))

/** Fetches all pages of a list, each from a different node in turn. */
async function fetchAllPages(path: string, token?: string): Promise<{ [name: string]: unknown }[]> {
  const items: { [name: string]: unknown }[] = []
  let cursor: string | null = null
  for (let page = 0; page === 0 || cursor !== null; page += 1) {
    const query: string = cursor === null ? '' : `&cursor=${encodeURIComponent(cursor)}`
    const options = token === undefined ? {} : { token }
    const { json } = await api.request(nodes[page % nodes.length] as string, `${path}${query}`, options)
    items.push(...(json['items'] as typeof items))
    cursor = json['next'] as string | null
  }
  return items
}

const getHash = ({ json }: ApiResponse): string => json['hash'] as string

test('the launcher returns once every node has loaded the sample catalog', () => {
  expect(started.nodes.map(({ state }) => state)).toEqual(['ready', 'ready', 'ready'])
  expect(started.primary).toMatch(/^n[123]$/)
})

test('the launcher fills a sample shop with rates, a seller, stock and a discount code, and does not bring back a deleted code when it runs again', async () => {
  const admin = { token: api.admin }
  const read = async (path: string) => (await api.request('n1', `/api/admin/${path}`, admin)).json
  expect(await read('payment-methods')).toMatchObject({ onDelivery: { enabled: true } })
  expect(await read('checkout-settings')).toMatchObject({ seller: { name: 'Souk Sample Shop' } })
  expect(await read('stock/JWL-PEN-AMB')).toMatchObject({ quantity: 0, available: false })
  const counts = { products: 300, discounts: 2, collections: 5, home: 4, seller: 1, payments: 2 }
  expect(await read('setup')).toMatchObject({ sample: { ...counts, shippingRates: 3, taxRates: 4 } })
  const deleted = await api.request('n1', '/api/admin/discounts/WELCOME10', { ...admin, method: 'DELETE' })
  await prepared.cluster.command('up', '3')
  expect(deleted.status).toBe(204)
  expect((await read('discounts'))['items']).toMatchObject([{ code: 'KITCHEN-5' }])
})

test('paging through the product list returns each product once, even if the pages come from different nodes', async () => {
  const handles = (await fetchAllPages('/api/products?limit=100&sort=-price')).map(({ handle }) => handle)
  const { total } = (await api.request('n1', '/api/products?limit=1')).json
  expect(new Set(handles).size).toEqual(total)
  expect(handles.length).toEqual(total)
})

test('a cart change that is repeated at other nodes with the same idempotency key applies once, and every node returns the same cart', async () => {
  const { token, home } = await api.guest('n1')
  const expected = `${home} ${api.cluster.url(home)}`
  for (const [index, node] of nodes.entries()) {
    const added = await api.add(node, token, 'SHADE', 2, `key-${index}`)
    expect(added.headers.get('souk-cart-acks')).toBe('2/2')
    expect(added.headers.get('souk-home')).toEqual(expected)
    for (const other of nodes) {
      const again = await api.add(other, token, 'SHADE', 2, `key-${index}`)
      const { json: cart } = await api.request(other, '/api/cart', { token })
      for (const seen of [again.json, cart])
        expect(seen).toMatchObject({ items: [{ sku: 'SHADE', quantity: 2 * (index + 1) }], complete: true })
      expect(outcome(await api.add(other, token, 'SHADE', 3, `key-${index}`))).toBe('422 key-reused')
    }
  }
})

describe('an order', () => {
  test('is placed once per idempotency key, and every node returns the same order', async () => {
    const { token, user } = await api.guest('n1')
    const hash = getHash(await api.add('n2', token, 'SHADE', 2))
    const body = { hash, contact: { name: 'Ada' }, note: 'ring twice' }
    const placed = await api.order('n3', token, 'order-1', body)
    expect(placed.status).toBe(201)
    expect(placed.json).toMatchObject({
      user,
      status: 'placed',
      contact: { name: 'Ada' },
      lines: [{ sku: 'SHADE', quantity: 2, unitPrice: usd(250) }],
      // The sample shop's standard shipping, and 8% tax at its own location.
      subtotal: usd(500),
      shipping: { name: 'Standard', price: usd(690) },
      total: usd(1_285),
      paymentInstructions: { amount: usd(1_285) },
    })
    const otherGuest = await api.guest('n2')
    const path = `/api/orders/${placed.json['id'] as string}`
    for (const node of nodes) {
      const again = await api.order(node, token, 'order-1', body)
      expect(again.status).toBe(201)
      expect(again.json).toEqual(placed.json)
      expect(outcome(await api.order(node, token, 'order-1', { ...body, note: 'other' }))).toBe(
        '422 key-reused',
      )
      expect((await api.request(node, path, { token })).json).toEqual(placed.json)
      expect(outcome(await api.request(node, path, { token: otherGuest.token }))).toBe('404 not-found')
      const rows = await api.request(node, `/api/admin/orders?local=true&user=${user}`, { token: api.admin })
      expect(rows.json['items']).toHaveLength(1)
      expect((await api.request(node, '/api/cart', { token })).json).toMatchObject({
        items: [],
        ordering: [],
      })
    }
    await api.add('n1', token, 'SHADE')
    const next = await api.order('n2', token, 'order-2', { hash: '*' })
    // Only a single order says how to pay.
    const listed = [next, placed].map(({ json }) => ({ ...json, paymentInstructions: undefined }))
    expect(await fetchAllPages('/api/orders?limit=1', token)).toEqual(listed)
  })

  test('stays pending while there is no quorum, and is placed when the quorum returns', async () => {
    const { token, home, away } = await api.guest('n1')
    const hash = getHash(await api.add('n1', token, 'SHADE'))
    await Promise.all(away.map((node) => api.cluster.pause(node)))
    const pending = await api.order(home, token, 'pending', { hash })
    expect(pending.status).toBe(202)
    expect(pending.json).toEqual(expect.objectContaining({ status: 'pending', number: null }))
    const path = `/api/orders/${pending.json['id'] as string}`
    expect((await api.request(home, path, { token })).json).toMatchObject({ status: 'pending' })
    expect((await api.request(home, '/api/cart', { token })).json).toMatchObject({
      items: [],
      ordering: [{ order: pending.json['id'] }],
    })
    await until(
      'the home says that there is no primary',
      async () => (await api.request(home, '/api/cluster')).json['primary'] === null,
    )
    expect(outcome(await api.request(home, '/readyz'))).toBe('200')
    await Promise.all(away.map((node) => api.cluster.restart(node)))
    await until('the order is placed', async () => {
      const { status, json } = await api.request(away[0] as string, path, { token })
      return status === 200 && json['status'] === 'placed'
    })
    for (const node of nodes) {
      const again = await api.order(node, token, 'pending', { hash })
      expect(again.status).toBe(201)
      expect(again.json['id']).toEqual(pending.json['id'])
      expect(again.json['status']).toBe('placed')
    }
  })
})

describe('the cluster', () => {
  test('reports its members and its primary correctly, also after the primary’s role is handed to another node', async () => {
    const [view] = (await waitForConvergence(api.cluster, nodes)) as [ClusterView, ...ClusterView[]]
    expect(await waitForPrimary(api.cluster, nodes)).toBe(view.primary?.node)
    expect(view.members).toEqual(
      nodes.map((node) =>
        expect.objectContaining({ node, alive: true, voter: true, eligible: true, draining: false }),
      ),
    )
    const to = nodes.find((node) => node !== view.primary?.node) as string
    const order = { method: 'POST', token: api.admin, json: { node: to } }
    const handed = await api.request('n2', '/api/admin/cluster/primary', order)
    expect(handed.status).toBe(200)
    expect(handed.json['node']).toEqual(to)
    expect(await waitForPrimary(api.cluster, nodes, view.primary?.node)).toBe(to)
  })

  test('a removed member learns of its removal and stops serving', async () => {
    const path = '/api/admin/cluster/members/n3'
    expect(outcome(await api.request('n2', path, { method: 'DELETE', token: api.admin }))).toBe('204')
    await until('n3 knows', async () => outcome(await api.request('n3', '/readyz')) === '503 behind', 3_000)
    // The launcher waits for this before it stops the node and empties its directory.
    await until(
      'n3 handed its carts over',
      async () => /^souk_carts_undelivered 0$/m.test((await api.request('n3', '/metrics')).text),
      10_000,
    )
    await until(
      'the others show who is left, and that both vote',
      async () => {
        const left = await fetchStatuses(api.cluster, ['n1', 'n2'])
        return left?.every((view) => view.members.length === 2 && voterNames(view).join() === 'n1,n2')
      },
      5_000,
    )
  })
})
