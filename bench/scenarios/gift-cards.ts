/** Orders in a shop with 100,000 gift cards, with a card and without one. */

import { hash } from 'node:crypto'
import { runLoad, type Cluster } from '#bench/cluster.ts'
import { defineScenario } from '#bench/scenario.ts'
import type { Shop } from '#bench/setup.ts'
import { createOrder, cycle } from '#bench/shop.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { deliveryTimeoutMs, isDelivered, ofPlacedOrder, prepareSale } from './real-orders.ts'

const counts = { cards: 100_000, file: 10_000, round: 200 }
const share = { amount: 500, currency: 'USD' }

const toCode = (number: number): string => `C${hash('sha256', String(number)).slice(0, 15)}`

async function importCards(cluster: Cluster, first: number, count: number): Promise<void> {
  const rows = Array.from({ length: count }, (_, at) => `${toCode(first + at)},50.00`)
  const headers = { ...cluster.adminHeaders, 'content-type': 'text/csv' }
  const request = { method: 'POST', headers, body: ['Code,Balance', ...rows].join('\n') }
  await cluster.http.expect(200, cycle(cluster.urls, 0), '/api/admin/gift-cards/import', request)
}

/** Returns the processor time of an order. With `firstCard`, each order uses one of the cards from there on. */
async function sell(shop: Shop, count: number, firstCard: number | null): Promise<number> {
  const { cluster } = shop
  const guests = await prepareSale(shop, count)
  const beforeMs = cluster.cpuMs()
  await runLoad({ count, connections: 8 }, async (number) => {
    const order = createOrder(cycle(guests, number), number)
    const cards = firstCard !== null && { giftCards: [{ code: toCode(firstCard + number), amount: share }] }
    const request = { ...order, json: { ...(order.json as object), ...cards } }
    const { body } = await cluster.http.expect(201, cycle(cluster.urls, 0), '/api/orders', request)
    if (cards && !body.includes('"partially-paid"')) throw new Error('a card has paid nothing')
  })
  await until(
    'all confirmations have arrived',
    () => isDelivered(shop, count, ofPlacedOrder),
    deliveryTimeoutMs,
  )
  return (cluster.cpuMs() - beforeMs) / count
}

/** One node, whose shop is also the base. */
export const giftCards = defineScenario({
  ownBase: 'no card',
  figures: { cpuMs: { name: 'CPU time of an order', unit: 'ms', ratio: { max: 1.15 }, showsRatio: true } },
  async run({ openShops, alternate, scale }) {
    const shop = cycle(await openShops(1, { disablesBudgets: true }), 0)
    const [file, count] = [scale(counts.file), scale(counts.round)]
    for (let first = 0; first < scale(counts.cards); first += file)
      await importCards(shop.cluster, first, file)
    await sell(shop, 2 * count, 0)
    return await alternate([false, true], 5, async (hasCard, round) => ({
      cpuMs: await sell(shop, count, hasCard ? (2 + round) * count : null),
    }))
  },
})
