/** Orders with all that follows them: payment, invoice, shipment, five emails and three webhooks. */

import { runLoad, type Cluster } from '#bench/cluster.ts'
import { defineScenario, noise, type Run } from '#bench/scenario.ts'
import type { Shop } from '#bench/setup.ts'
import { callAdmin, createGuests, createOrder, createPost, cycle, hasVatId, skus } from '#bench/shop.ts'
import type { Guest } from '#bench/shop.ts'
import { sum } from '#bench/statistics.ts'
import { until } from '#test/fixtures/real-cluster.ts'

/** What a placed order sends: the confirmation, the merchant's copy, and one webhook request. */
export const ofPlacedOrder = { mails: 2, invoices: 0, webhooks: 1 }
/**
 * A real order also sends the receipt, the invoice, the notice of the shipment, and two more webhook
 * requests.
 */
const ofRealOrder = { mails: 5, invoices: 1, webhooks: 3 }
/** How long the deliveries of a round may take. */
export const deliveryTimeoutMs = 300_000
const connections = 16
const ordersPerRound = 100
const ordersPerRush = 200

/** Adds two tracked variants to a guest's cart. */
export async function fillCart({ http }: Cluster, guest: Guest): Promise<void> {
  for (const sku of skus.slice(0, 2))
    await http.expect(200, guest.home, '/api/cart/items', createPost(guest, { sku, quantity: 1 }))
}

/** Returns whether the emails and webhook requests of `count` orders have arrived. */
export function isDelivered({ mails, webhooks }: Shop, count: number, ofOrder = ofRealOrder): boolean {
  const invoices = [...mails.values()].filter(({ hasInvoice }) => hasInvoice).length
  return (
    mails.size >= ofOrder.mails * count &&
    invoices >= ofOrder.invoices * count &&
    webhooks.size >= ofOrder.webhooks * count
  )
}

/**
 * Orders a guest's cart at the node `url`, as the buyer with a number. Staff record the payment, and ship.
 * Returns the order's id.
 */
export async function orderPayAndShip(cluster: Cluster, guest: Guest, url: string, buyer: number) {
  const { body } = await cluster.http.expect(201, url, '/api/orders', createOrder(guest, buyer))
  const { id, total } = JSON.parse(body) as { id: string; total: { amount: number } }
  const payment = { reference: id, amount: { amount: total.amount, currency: 'USD' } }
  await callAdmin(cluster, 'POST', `orders/${id}/payments`, payment, url)
  await callAdmin(cluster, 'POST', `orders/${id}/shipments`, { reference: id, tracking: id }, url)
  return id
}

/** Creates guests with filled carts, and forgets the deliveries of the last round. */
export async function prepareSale({ cluster, mails, webhooks }: Shop, count: number): Promise<Guest[]> {
  const guests = await createGuests(cluster, count)
  await runLoad({ count, connections }, (number) => fillCart(cluster, cycle(guests, number)))
  mails.clear()
  webhooks.clear()
  return guests
}

/**
 * Measures `count` real orders from the first request until the last delivery.
 * @throws Unless exactly the buyers with a VAT ID got an e-invoice.
 */
async function sell(shop: Shop, count: number) {
  const { cluster } = shop
  const guests = await prepareSale(shop, count)
  const primary = cluster.urls.indexOf((await cluster.primary()).url)
  const before = cluster.cpuByNodeMs()
  const startedMs = performance.now()
  await runLoad({ count, connections }, (number) =>
    orderPayAndShip(cluster, cycle(guests, number), cluster.randomUrl(), number),
  )
  await until('all emails and webhooks have arrived', () => isDelivered(shop, count), deliveryTimeoutMs)
  const perSecond = (1_000 * count) / (performance.now() - startedMs)
  const usedMs = cluster.cpuByNodeMs().map((totalMs, node) => (totalMs - before[node]!) / count)
  const mails = [...shop.mails.values()]
  const eInvoices = mails.filter(({ hasEInvoice }) => hasEInvoice).length
  const companies = guests.filter((_, number) => hasVatId(number)).length
  if (eInvoices !== companies) throw new Error(`${companies} companies got ${eInvoices} e-invoices`)
  const memoriesMib = cluster.privateByNodeMib()
  return {
    perSecond,
    cpuMs: sum(usedMs),
    primaryMs: usedMs[primary]!,
    mailKb: sum(mails.map(({ sizeBytes }) => sizeBytes)) / count / 1_000,
    memoryMib: sum(memoriesMib),
    largestMib: Math.max(...memoriesMib),
  }
}

/** Returns the rounds of each side, after a longer round to warm up. */
async function measureSales({ openShops, alternate, scale }: Run, nodes: number) {
  const shops = await openShops(nodes, { disablesBudgets: true })
  for (const shop of shops) await sell(shop, scale(2 * ordersPerRound))
  return await alternate(shops, 2, (shop) => sell(shop, scale(ordersPerRound)))
}

const figures = {
  perSecond: { name: 'throughput, until the last email', unit: '/s', ratio: noise.throughput },
  cpuMs: { name: 'CPU time of one', unit: 'ms', ratio: noise.cost },
}

/** Real orders on three nodes. */
export const realOrders = defineScenario({
  figures: {
    ...figures,
    primaryMs: { name: 'of that, at the primary', unit: 'ms', ratio: noise.cost },
    mailKb: { name: 'email sent for one', unit: 'kB', ratio: noise.cost },
    memoryMib: { name: 'memory of all nodes after the sale', unit: 'MiB', ratio: noise.cost },
    largestMib: { name: 'of that, the largest node', unit: 'MiB' },
  },
  run: (run) => measureSales(run, 3),
})

/** Real orders on a single node. */
export const oneNode = defineScenario({
  figures: { ...figures, memoryMib: { name: 'memory after the sale', unit: 'MiB', ratio: noise.cost } },
  run: (run) => measureSales(run, 1),
})

/** Measures how fast `count` orders are accepted, and then waits for their deliveries. */
async function placeOrders(shop: Shop, count: number) {
  const { cluster } = shop
  const guests = await prepareSale(shop, count)
  const load = await runLoad({ count }, (number) =>
    cluster.http.expect(201, cluster.randomUrl(), '/api/orders', createOrder(cycle(guests, number), number)),
  )
  await until(
    'all confirmations have arrived',
    () => isDelivered(shop, count, ofPlacedOrder),
    deliveryTimeoutMs,
  )
  return load
}

/** A rush of checkouts on three nodes. Nobody pays or ships yet, and the confirmations queue up. */
export const rush = defineScenario({
  figures: {
    perSecond: { name: 'orders accepted', unit: '/s', ratio: noise.throughput },
    p99Ms: { name: 'p99 latency', unit: 'ms', ratio: noise.latency },
  },
  async run({ openShops, alternate, scale }) {
    const shops = await openShops(3, { disablesBudgets: true })
    for (const shop of shops) await placeOrders(shop, scale(ordersPerRush))
    return await alternate(shops, 2, (shop) => placeOrders(shop, scale(ordersPerRush)))
  },
})
