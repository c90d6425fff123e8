/** Orders with all that follows them: payment, invoice, shipment, five e-mails and three webhooks. */

import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runLoad, type Cluster } from '#bench/cluster.ts'
import { defineScenario, noise, type Run } from '#bench/scenario.ts'
import { address, callAdmin, createGuests, createPost, cycle, putLamp, type Guest } from '#bench/shop.ts'
import { sum } from '#bench/statistics.ts'
import { makeCertificate } from '#test/fixtures/certificate.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { TestSmtpServer } from '#test/fixtures/smtp-server.ts'

const mailsPerOrder = 5
const webhooksPerOrder = 3
/** The round trip to the SMTP server and to the webhook's receiver. */
const roundTripMs = 30
const deliveryTimeoutMs = 300_000
const connections = 16
const ordersPerRound = 100
const skus = ['SKU-0', 'SKU-1']
const checkoutSettings = {
  country: 'US',
  seller: { name: 'Kiln', address: '2 Market Street\nAlbany, NY 12207' },
  taxRates: [{ country: 'US', region: 'NY', rate: '8' }],
  shippingRates: [{ name: 'Parcel', countries: ['US'], price: { amount: 595, currency: 'USD' } }],
}

/** A cluster, and the ids of the e-mails and webhook requests that it has sent. */
type Shop = { readonly cluster: Cluster; readonly mails: TestSmtpServer; readonly webhooks: Set<unknown> }

async function listen(server: Server, cleanup: AsyncDisposableStack): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  cleanup.defer(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** Returns a TCP proxy that delays all bytes by half a round trip. */
function createDistantProxy(port: number): Server {
  const forward = (from: Socket, to: Socket): void => {
    from.on('data', (bytes) => setTimeout(() => to.writable && to.write(bytes), roundTripMs / 2))
    from.on('close', () => setTimeout(() => to.end(), roundTripMs / 2))
    from.on('error', () => to.destroy())
  }
  return createServer({ noDelay: true }, (client) => {
    const upstream = connect({ port, host: '127.0.0.1', noDelay: true })
    forward(client, upstream)
    forward(upstream, client)
  })
}

/** Starts a distant SMTP server with STARTTLS and a login. */
export async function openMailServer(cleanup: AsyncDisposableStack) {
  const files = makeCertificate(cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'souk-'))).path, 'localhost')
  const tls = { key: readFileSync(files.key), cert: readFileSync(files.certificate) }
  const mails = cleanup.adopt(await new TestSmtpServer(tls).listen(), (server) => server.close())
  mails.password = 'bench'
  const port = await listen(createDistantProxy(mails.port), cleanup)
  return { mails, url: `smtp://shop:${mails.password}@127.0.0.1:${port}` }
}

/** Starts a cluster with tax, shipping, tracked stock, e-mail and a webhook. */
export async function openShop(tree: Cluster, nodes: number, cleanup: AsyncDisposableStack): Promise<Shop> {
  const { mails, url } = await openMailServer(cleanup)
  const webhooks = new Set<unknown>()
  const receiver = createHttpServer((request, response) => {
    webhooks.add(request.headers['webhook-id'])
    request.resume().on('end', () => response.end())
  })
  const webhookPort = await listen(createDistantProxy(await listen(receiver, cleanup)), cleanup)
  const env = {
    SOUK_SMTP_URL: url,
    SOUK_WEBHOOKS_TO_PRIVATE_ADDRESSES: 'true',
    // Six cold nodes on few cores would leave orders pending, which can't be paid.
    SOUK_ORDER_WAIT: '20s',
  }
  const cluster = cleanup.use(await tree.prepareAnother({ nodes, env, disablesBudgets: true }))
  await cluster.launch('up', String(nodes), '--no-sample')
  await putLamp(cluster)
  const changes = skus.map((sku) => ({ sku, quantity: 100_000, expectedQuantity: '*' }))
  await callAdmin(cluster, 'POST', 'stock', { changes })
  await callAdmin(cluster, 'PUT', 'checkout-settings', checkoutSettings)
  await callAdmin(cluster, 'PUT', 'mail/settings', {
    senderAddress: 'shop@example.org',
    merchantAddress: 'owner@example.org',
    unverifiedPerHourMax: 100_000,
    revision: (await callAdmin<{ revision: number }>(cluster, 'GET', 'mail/settings')).revision,
  })
  await callAdmin(cluster, 'PUT', 'webhooks/books', {
    url: `http://127.0.0.1:${webhookPort}/`,
    events: ['order'],
  })
  await until(
    'e-mail is on',
    async () => (await callAdmin<{ enabled: boolean }>(cluster, 'GET', 'mail')).enabled,
  )
  return { cluster, mails, webhooks }
}

/** Adds the two tracked variants to a guest's cart. */
export async function fillCart({ http }: Cluster, guest: Guest): Promise<void> {
  for (const sku of skus)
    await http.expect(200, guest.home, '/api/cart/items', createPost(guest, { sku, quantity: 1 }))
}

/** Returns whether the e-mails and webhook requests of `count` orders have arrived. */
export function isDelivered({ mails, webhooks }: Shop, count: number): boolean {
  const ids = new Set(mails.mails.map(({ messageId }) => messageId))
  return ids.size >= mailsPerOrder * count && webhooks.size >= webhooksPerOrder * count
}

/** Orders a guest's cart at the node `url`. Staff then record the payment, and ship. */
export async function orderPayAndShip(cluster: Cluster, guest: Guest, url: string): Promise<void> {
  const name = randomUUID().slice(0, 8)
  const contact = { ...address, name: `Ada ${name}`, email: `${name}@example.org` }
  const { body } = await cluster.http.expect(
    201,
    url,
    '/api/orders',
    createPost(guest, { hash: '*', contact }),
  )
  const { id, total } = JSON.parse(body) as { id: string; total: { amount: number } }
  const payment = { reference: name, amount: { amount: total.amount, currency: 'USD' } }
  await callAdmin(cluster, 'POST', `orders/${id}/payments`, payment, url)
  await callAdmin(cluster, 'POST', `orders/${id}/shipments`, { reference: name, tracking: name }, url)
}

/** Measures `count` orders from the first request until the last delivery. */
async function sell(shop: Shop, count: number) {
  const { cluster, mails, webhooks } = shop
  const guests = await createGuests(cluster, count)
  await runLoad({ count, connections }, (number) => fillCart(cluster, cycle(guests, number)))
  mails.mails.length = 0
  webhooks.clear()
  const primary = cluster.urls.indexOf((await cluster.primary()).url)
  const before = cluster.cpuByNodeMs()
  const startedMs = performance.now()
  await runLoad({ count, connections }, (number) =>
    orderPayAndShip(cluster, cycle(guests, number), cluster.randomUrl()),
  )
  await until('all e-mails and webhooks have arrived', () => isDelivered(shop, count), deliveryTimeoutMs)
  const perSecond = (1_000 * count) / (performance.now() - startedMs)
  const usedMs = cluster.cpuByNodeMs().map((totalMs, node) => (totalMs - before[node]!) / count)
  return { perSecond, cpuMs: sum(usedMs), primaryMs: usedMs[primary]! }
}

/** Returns the rounds of each side on three nodes, after a longer one to warm up. */
async function compare(run: Run) {
  await using cleanup = new AsyncDisposableStack()
  const shops = new Map<Cluster, Shop>()
  for (const tree of run.all) shops.set(tree, await openShop(tree, 3, cleanup))
  for (const shop of shops.values()) await sell(shop, run.scale(2 * ordersPerRound))
  return await run.alternate(2, (tree) => sell(shops.get(tree)!, run.scale(ordersPerRound)))
}

/** Returns the primary's percentage of the CPU time of six nodes of this tree. */
async function measureShare(run: Run): Promise<number> {
  await using cleanup = new AsyncDisposableStack()
  const shop = await openShop(run.clusters.head, 6, cleanup)
  await sell(shop, run.scale(ordersPerRound))
  const { primaryMs, cpuMs } = await sell(shop, run.scale(ordersPerRound))
  return (100 * primaryMs) / cpuMs
}

/** Real orders on three nodes, and the primary's share of them on six. */
export const realOrders = defineScenario({
  cluster: { nodes: 1 },
  figures: {
    perSecond: {
      name: 'throughput, until the last e-mail',
      unit: '/s',
      ratio: noise.throughput,
    },
    cpuMs: { name: 'CPU time of one', unit: 'ms', ratio: noise.cost, ratioToFixedBase: { max: 1 } },
    primaryMs: {
      name: 'of that, at the primary',
      unit: 'ms',
      ratio: noise.cost,
      ratioToFixedBase: { max: 1.15 },
    },
    primaryPercent: { name: 'the primary’s share on six nodes', unit: '%', value: { max: 100 / 3 } },
  },
  async run(run) {
    const { base, head } = await compare(run)
    const primaryPercent = await measureShare(run)
    return {
      base: base.map((round) => ({ ...round, primaryPercent: Number.NaN })),
      head: head.map((round) => ({ ...round, primaryPercent })),
    }
  },
})
