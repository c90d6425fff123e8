/** Orders that all take the same tracked variant, with shipping, tax and one code, against plain orders. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster, Load } from '#bench/cluster.ts'
import { defineScenario, needlessMoves, noise, type Run } from '#bench/scenario.ts'
import { checkCart, createGuests, createPost, cycle, type Guest } from '#bench/shop.ts'

const rounds = 4
const ordersPerRound = 800
/** The time for deferred work to end before the next measurement begins. */
const settleMs = 500
const sku = 'SKU-0'
const supply = 1_000_000

const contact = {
  name: 'Ada Lovelace',
  email: 'ada@example.com',
  address: '350 Fifth Avenue',
  city: 'New York',
  region: 'NY',
  postalCode: '10118',
  country: 'US',
}
const plainOrder = { hash: '*', contact }
const saleOrder = { ...plainOrder, shippingMethod: 'Ground', discountCode: 'FLASH' }
const saleSettings = {
  // All guests have one IP address.
  unpaidUnitsMax: supply,
  unpaidCodeUsesMax: supply,
  country: 'US',
  region: 'NY',
  shippingRates: [
    { name: 'Ground', countries: ['US'], price: { amount: 599, currency: 'USD' } },
    { name: 'Air', countries: ['US', 'CA'], price: { amount: 1_999, currency: 'USD' } },
  ],
  taxRates: [
    { country: 'US', region: 'NY', rate: '8.875' },
    { country: 'US', region: 'CA', rate: '7.25' },
  ],
}

async function administer(cluster: Cluster, method: string, path: string, json?: object): Promise<string> {
  const request = { method, headers: cluster.adminHeaders, json }
  return (await cluster.http.expect(200, cycle(cluster.urls, 0), `/api/admin/${path}`, request)).body
}

async function setStock(cluster: Cluster, quantity: number): Promise<void> {
  await administer(cluster, 'PATCH', `stock/${sku}`, { quantity, expectedQuantity: '*' })
}

/** Creates guests who each have one unit of the variant in their cart. */
async function fillCarts(cluster: Cluster, count: number): Promise<Guest[]> {
  const guests = await createGuests(cluster, count)
  await cluster.measure({ count }, (number) => {
    const guest = cycle(guests, number)
    guest.quantity = 1
    return cluster.http.expect(
      200,
      cluster.randomUrl(),
      '/api/cart/items',
      createPost(guest, { sku, quantity: 1 }),
    )
  })
  return guests
}

/**
 * Measures orders, after half as many that warm the nodes up. Returns the load, and the number of all orders.
 */
async function measureOrders(
  { scale }: Run,
  cluster: Cluster,
  json: object,
): Promise<Load & { count: number }> {
  const warmUp = scale(ordersPerRound / 2)
  const count = scale(ordersPerRound)
  const guests = await fillCarts(cluster, warmUp + count)
  const order = (number: number) =>
    cluster.http.expect(201, cluster.randomUrl(), '/api/orders', createPost(cycle(guests, number), json))
  await cluster.measure({ count: warmUp }, order)
  const load = await cluster.measure({ count }, (number) => order(warmUp + number))
  await sleep(scale(settleMs))
  return { ...load, count: guests.length }
}

/**
 * Opens the sale, measures it, and makes the shop plain again.
 * @throws Unless each order took one unit and one use.
 */
async function measureSale(run: Run, cluster: Cluster): Promise<Load> {
  await administer(cluster, 'PUT', 'checkout-settings', saleSettings)
  const discount = { value: { type: 'percent', percent: '15' }, usesMax: supply }
  const before = JSON.parse(await administer(cluster, 'PUT', 'discounts/FLASH', discount)) as { uses: number }
  await setStock(cluster, supply)
  const load = await measureOrders(run, cluster, saleOrder)
  const { quantity } = JSON.parse(await administer(cluster, 'GET', `stock/${sku}`)) as { quantity: number }
  const { uses } = JSON.parse(await administer(cluster, 'GET', 'discounts/FLASH')) as { uses: number }
  if (supply - quantity !== load.count || uses - before.uses !== load.count)
    throw new Error(`${load.count} orders took ${supply - quantity} units and ${uses - before.uses} uses`)
  await administer(cluster, 'PATCH', `stock/${sku}`, { tracked: false })
  await administer(cluster, 'PUT', 'checkout-settings', {})
  return load
}

async function readLogIndex(cluster: Cluster): Promise<number> {
  return Math.max(...(await cluster.views()).map(({ commitIndex }) => commitIndex))
}

/** Sells the variant out, and measures the refusals of guests who still have it in their carts. */
async function measureRefusals({ scale }: Run, cluster: Cluster) {
  const count = scale(ordersPerRound)
  const guests = await fillCarts(cluster, count)
  await setStock(cluster, 0)
  // A voter answers this read once it has applied the change.
  for (const url of cluster.urls)
    await cluster.http.expect(200, url, `/api/admin/stock/${sku}`, { headers: cluster.adminHeaders })
  const indexBefore = await readLogIndex(cluster)
  const { perSecond } = await cluster.measure({ count }, async (number) => {
    const request = createPost(cycle(guests, number), saleOrder)
    const { body } = await cluster.http.expect(409, cluster.randomUrl(), '/api/orders', request)
    if (!body.includes('/problems/out-of-stock')) throw new Error(`an order was refused with ${body}`)
  })
  const entries = (await readLogIndex(cluster)) - indexBefore
  await checkCart(cluster, cycle(guests, 0))
  return { refusalsPerSecond: perSecond, entriesPerRefusal: entries / count }
}

const unmeasured = { salePerSecond: Number.NaN, saleCpuMs: Number.NaN, share: Number.NaN }
const noRefusals = { refusalsPerSecond: Number.NaN, entriesPerRefusal: Number.NaN }

/** The flash sale. The base runs only plain orders, so it needs no stock, rates or codes. */
export const flashSale = defineScenario({
  cluster: { nodes: 3 },
  figures: {
    plainPerSecond: {
      name: 'plain orders',
      unit: '/s',
      ratio: { min: 0.9 },
      ratioToFixedBase: { min: 0.85 },
    },
    plainCpuMs: { name: 'CPU time of a plain order', unit: 'ms', ratio: noise.cost },
    salePerSecond: { name: 'flash-sale orders', unit: '/s' },
    saleCpuMs: { name: 'CPU time of a flash-sale order', unit: 'ms' },
    share: { name: 'flash-sale orders per plain order', unit: '', value: { min: 0.8 } },
    refusalsPerSecond: { name: 'refusals once sold out', unit: '/s' },
    entriesPerRefusal: { name: 'log entries per refusal', unit: '', value: { max: 0 } },
    moves: needlessMoves,
  },
  async run(run) {
    const { base, head } = await run.alternate(rounds, async (cluster, number) => {
      const movesBefore = await cluster.countMoves()
      const hasSale = cluster === run.clusters.head
      // The sale comes first in every other round, so that neither kind always finds the smaller database.
      const early = hasSale && number % 2 === 1 ? await measureSale(run, cluster) : null
      const plain = await measureOrders(run, cluster, plainOrder)
      const sale = early ?? (hasSale ? await measureSale(run, cluster) : null)
      const ofSale = sale && {
        salePerSecond: sale.perSecond,
        saleCpuMs: sale.cpuMs,
        share: sale.perSecond / plain.perSecond,
      }
      const moves = (await cluster.countMoves()) - movesBefore
      return { moves, plainPerSecond: plain.perSecond, plainCpuMs: plain.cpuMs, ...(ofSale ?? unmeasured) }
    })
    const refusals = await measureRefusals(run, run.clusters.head)
    return {
      base: base.map((sample) => ({ ...sample, ...noRefusals })),
      head: head.map((sample) => ({ ...sample, ...refusals })),
    }
  },
})
