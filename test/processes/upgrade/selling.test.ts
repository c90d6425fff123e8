// @module-tag slow

/**
 * Tests a rolling upgrade from the previous feature level of a shop with promotions, translations, carts and
 * open orders. `upgrade.test.ts` tests the mechanism of an upgrade, under load.
 */

import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { buyerContact } from '#test/fixtures/invoices.ts'
import { until, withCluster, type TestCluster } from '#test/fixtures/real-cluster.ts'
import type { Json } from '#test/fixtures/shop.ts'
import { compatibleRelease, history, installRelease, releases } from '#test/formats/releases.ts'
import { needs } from '#test/harness/requirements.ts'
import { runProgram } from '#test/harness/run-program.ts'
import { allAlive, waitForConvergence, waitForPrimary } from '#test/processes/cluster-state.ts'
import { root } from '#test/repository/sources.ts'
import { featureLevel, oldestFeatureLevel } from '#util/feature-level.ts'
import { useRelease } from './released-data.ts'

const nodes = ['n1', 'n2', 'n3']
const usd = (amount: number) => ({ amount, currency: 'USD' })
const mug = { title: 'Mug', variants: [{ sku: 'MUG', price: usd(1_200), cost: usd(400) }] }

/** Sends requests below /api/ to one node, by default as the admin. */
function connect(cluster: TestCluster, node: string) {
  const send = async (route: string, json?: object, headers: object = {}) => {
    const [method = '', path = ''] = route.split(' ')
    const response = await fetch(cluster.url(node, `/api/${path}`), {
      method,
      body: json ? JSON.stringify(json) : null,
      headers: {
        ...cluster.adminHeaders(),
        'content-type': 'application/json',
        'idempotency-key': randomUUID(),
        ...headers,
      },
    })
    return {
      status: response.status,
      etag: response.headers.get('etag'),
      json: (await response.json()) as Json,
    }
  }
  const call = async (...request: Parameters<typeof send>): Promise<Json> => {
    const { status, json } = await send(...request)
    if (status >= 300) throw new Error(`${node}: ${request[0]}: ${JSON.stringify(json)}`)
    return json
  }
  return { send, call }
}

async function setUp(cluster: TestCluster): Promise<void> {
  const { call } = connect(cluster, 'n1')
  const replace = (path: string, json: object) => call(`PUT admin/${path}`, json, { 'if-match': '*' })
  await call('PUT admin/products/sock', { title: 'Sock', variants: [{ sku: 'SOCK', price: usd(1_000) }] })
  await call('PUT admin/products/mug', mug)
  await replace('checkout-settings', {
    country: 'DE',
    pricesIncludeTax: true,
    shippingRates: [{ name: 'DHL', countries: ['DE'], price: usd(690) }],
    taxRates: [{ country: 'DE', rate: '19', shipping: 'goods' }],
  })
  await call('PUT admin/discounts/THIRD', {
    automatic: true,
    subtotalMin: usd(100),
    value: { type: 'percent', percent: '30' },
  })
  await call('PUT admin/discounts/SHIP', { automatic: true, value: { type: 'free-shipping' } })
  await replace('languages', { invoiceLanguage: 'order', languages: [{ locale: 'fr', isPublished: false }] })
  await call('PATCH admin/languages/fr/texts', { items: [{ source: 'Sock', translation: 'Chaussette' }] })
  await replace('languages', { invoiceLanguage: 'order', languages: [{ locale: 'fr', isPublished: true }] })
  await waitForConvergence(cluster, nodes)
}

/** Creates a guest with socks in the cart, and returns the headers of the guest's requests. */
async function fillCart(cluster: TestCluster, node: string, quantity: number): Promise<object> {
  const { call } = connect(cluster, node)
  const shopper = {
    authorization: `Bearer ${(await call('POST guests', undefined, { authorization: '' }))['token']}`,
  }
  await call('POST cart/items', { sku: 'SOCK', quantity }, shopper)
  return shopper
}

/** Orders a cart of socks in French at the quoted total. */
async function checkOut(cluster: TestCluster, node: string, shopper: object): Promise<Json> {
  const { call } = connect(cluster, node)
  const { hash } = await call('POST cart/quote', { contact: buyerContact }, shopper)
  const order = await call('POST orders?language=fr', { hash, contact: buyerContact }, shopper)
  expect(order['lines']).toMatchObject([{ title: 'Chaussette' }])
  return order
}

async function pay(cluster: TestCluster, node: string, { id }: Json): Promise<void> {
  await connect(cluster, node).call(`PATCH admin/orders/${id}`, { status: 'paid', reference: 'bank' })
}

/** Orders three socks, and pays for them. */
async function buy(cluster: TestCluster, node: string): Promise<Json> {
  const order = await checkOut(cluster, node, await fillCart(cluster, node, 3))
  await pay(cluster, node, order)
  return order
}

/** Creates what has to outlast every change of release: a cart at each node, and an unpaid order. */
async function beginWork(cluster: TestCluster) {
  const shoppers = await Promise.all(nodes.map((node) => fillCart(cluster, node, 1)))
  const buyer = await fillCart(cluster, 'n1', 3)
  const unpaid = await checkOut(cluster, 'n1', buyer)
  const { id, number, status, lines, total } = unpaid
  let quantity = 1
  return {
    /** Changes the carts and a translation at `writer`, and asserts that every node shows all of it. */
    async continueAt(writer: string): Promise<void> {
      quantity += 1
      const translation = `Tasse ${quantity}`
      const { call } = connect(cluster, writer)
      await call('PATCH admin/languages/fr/texts', { items: [{ source: 'Mug', translation }] })
      for (const shopper of shoppers) await call('POST cart/items', { sku: 'SOCK', quantity: 1 }, shopper)
      for (const reader of nodes) {
        const read = (path: string, headers: object) =>
          connect(cluster, reader).call(`GET ${path}`, undefined, headers)
        for (const shopper of shoppers)
          expect(await read('cart?language=fr', shopper)).toMatchObject({
            items: [{ title: 'Chaussette', quantity }],
          })
        expect(await read(`orders/${id}`, buyer)).toMatchObject({ number, status, lines, total })
        await expect.poll(() => read('products/mug?language=fr', buyer)).toMatchObject({ title: translation })
      }
    },
    /** Orders the carts, and pays for the order. */
    async finishAt(node: string): Promise<void> {
      for (const shopper of shoppers)
        expect(await checkOut(cluster, node, shopper)).toMatchObject({
          status: 'placed',
          lines: [{ quantity }],
        })
      await pay(cluster, node, unpaid)
    },
  }
}

/** Refunds one sock of an order and adds a mug. Returns the refund, and what the mug costs. */
async function refundAndEdit(cluster: TestCluster, node: string, order: Json): Promise<unknown[]> {
  const { send, call } = connect(cluster, node)
  const path = `admin/orders/${order['id']}`
  await call(`POST ${path}/refunds`, { reference: 'sock', lines: [{ line: 0, quantity: 1 }] })
  const lines = [
    { sku: 'SOCK', quantity: 2 },
    { sku: 'MUG', quantity: 1 },
  ]
  const { etag } = await send(`GET ${path}`)
  const { refunded, balance } = await call(`PUT ${path}/lines`, { lines }, { 'if-match': etag })
  return [refunded!['amount'], balance!['amount']]
}

/**
 * Saves the whole mug with a cost that is one cent above `cost`, and asserts that the earlier cost is kept. A
 * node must not send the defaults of new fields with it, which an older primary would refuse.
 */
async function raiseCost(cluster: TestCluster, node: string, cost: number): Promise<void> {
  const { call } = connect(cluster, node)
  await call('PUT admin/products/mug', { ...mug, variants: [{ ...mug.variants[0], cost: usd(cost + 1) }] })
  expect(await call('GET admin/earlier-costs?limit=1')).toMatchObject({ items: [{ cost: usd(cost) }] })
}

async function readLevel(cluster: TestCluster): Promise<unknown> {
  return (await connect(cluster, 'n1').call('GET cluster'))['upgrade']!['featureLevel']
}

/**
 * Asserts that a node serves a cart, its checkout, the dashboard's counts, a report, the customers and an
 * import's preview.
 */
async function expectPagesServed(cluster: TestCluster, node: string): Promise<void> {
  const read = async (path: string, init: RequestInit): Promise<string> => {
    const response = await fetch(cluster.url(node, path), { redirect: 'manual', ...init })
    const text = await response.text()
    expect(response.status, `${node}: ${path}: ${text}`).toBe(200)
    return text
  }
  const guest = await fetch(cluster.url(node, '/api/guests'), { method: 'POST' })
  const { token } = (await guest.json()) as { token: string }
  const { call } = connect(cluster, node)
  await call('POST cart/items', { sku: 'SOCK', quantity: 3 }, { authorization: `Bearer ${token}` })
  const cookie = guest.headers.getSetCookie().map((line) => line.split(';')[0])
  for (const path of ['/cart', '/checkout'])
    expect(await read(path, { headers: { cookie: cookie.join('; ') } })).toContain('$21.00')

  const body = new URLSearchParams({ token: cluster.adminToken(), name: 'Ada' })
  const login = await fetch(cluster.url(node, '/admin/login'), { method: 'POST', body, redirect: 'manual' })
  const session = login.headers.getSetCookie().map((line) => line.split(';')[0])
  expect(await read('/admin', { headers: { cookie: session.join('; ') } })).toMatch(/orders? to ship/)
  const year = new Date().getUTCFullYear()
  const report = await call(`GET admin/reports/sales?from=${year - 1}-12-01&to=${year + 1}-02-01&by=variant`)
  expect(JSON.stringify(report['items'])).toContain('SOCK')
  expect(JSON.stringify(await call('GET admin/customers'))).toContain(buyerContact.email)
  const preview = await read('/api/admin/import?dryRun=true', {
    method: 'POST',
    headers: { ...cluster.adminHeaders(), 'content-type': 'text/csv' },
    body: 'Handle,Title,Variant SKU,Variant Price\ncup,Cup,CUP,5.00\nsock,Sock,SOCK,11.00\n',
  })
  expect(JSON.parse(preview)).toMatchObject({ created: 1, updated: 1 })
}

test(
  'a shop keeps its carts, orders and translations, and sells at the same prices, during a rolling upgrade and a rollback, and after the upgrade is finalized',
  needs(history),
  async () => {
    const old = installRelease(compatibleRelease)
    await withCluster({ nodes: 3, release: old }, async (cluster) => {
      await setUp(cluster)
      const promoted = { total: { amount: 2_100 }, promotions: [{ code: 'THIRD' }, { code: 'SHIP' }] }
      let open = await buy(cluster, 'n1')
      const work = await beginWork(cluster)
      const upgraded = new Set<string>()
      const describeRelease = (node: string): string => (upgraded.has(node) ? 'new' : 'old')
      const pairs = new Set<string>()
      let cost = 400
      /** Restarts a node on another release. Each node then sells, and changes an order of another node. */
      const move = async (node: string, tree: string): Promise<void> => {
        await cluster.stop(node)
        useRelease(cluster, tree)
        await cluster.command('start', node)
        await until(`all nodes see ${node} alive again`, () => allAlive(cluster, nodes))
        if (tree === root) upgraded.add(node)
        else upgraded.delete(node)
        const primary = await waitForPrimary(cluster, nodes)
        await work.continueAt(node)
        for (const seller of nodes) {
          pairs.add(`${describeRelease(seller)} node, ${describeRelease(primary)} primary`)
          await expectPagesServed(cluster, seller)
          expect(await refundAndEdit(cluster, seller, open)).toEqual([700, 1_200])
          open = await buy(cluster, seller)
          expect(open).toMatchObject(promoted)
          await raiseCost(cluster, seller, cost)
          cost += 1
        }
      }
      for (const node of nodes) await move(node, root)
      for (const node of nodes) await move(node, old)
      for (const node of nodes) await move(node, root)
      expect(pairs).toContain('old node, new primary')
      expect(pairs).toContain('new node, old primary')
      expect(await readLevel(cluster)).toBe(oldestFeatureLevel)

      const SOUK_ADMIN_TOKEN_FILE = join(cluster.directory, 'admin-token')
      const env = { ...cluster.env, SOUK_URL: cluster.url('n1'), SOUK_ADMIN_TOKEN_FILE }
      expect(await runProgram(join(root, 'scripts/souk'), ['upgrade', 'finalize'], { env })).toMatchObject({
        code: 0,
      })
      await waitForConvergence(cluster, nodes)
      await work.continueAt('n1')
      await work.finishAt('n2')
      expect(await refundAndEdit(cluster, 'n2', open)).toEqual([700, 1_200])
      expect(await buy(cluster, 'n3')).toMatchObject(promoted)
      await raiseCost(cluster, 'n2', cost)
      expect(await readLevel(cluster)).toBe(featureLevel)
      for (const node of nodes) expect(cluster.log(node)).not.toMatch(/is invalid here|diverged|is damaged/)
    })
  },
)

test(
  'a node stops with advice in a cluster of 1.0.0-rc.5, which keeps selling, and can go back',
  needs(history),
  async () => {
    const old = installRelease(releases.find(({ version }) => version === '1.0.0-rc.5')!)
    await withCluster({ nodes: 3, release: old }, async (cluster) => {
      await setUp(cluster)
      await cluster.stop('n2')
      useRelease(cluster, root)
      await expect(cluster.command('start', 'n2')).rejects.toThrow('Go back to that release on this host')
      await waitForPrimary(cluster, ['n1', 'n3'])
      await buy(cluster, 'n1')

      useRelease(cluster, old)
      await cluster.command('start', 'n2')
      await waitForConvergence(cluster, nodes)
      await buy(cluster, 'n2')
    })
  },
)
