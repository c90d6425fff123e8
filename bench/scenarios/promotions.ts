/** The largest cart, in a shop with the most promotions on the most collections. */

import type { Cluster } from '#bench/cluster.ts'
import { defineScenario, noise } from '#bench/scenario.ts'
import type { Shop } from '#bench/setup.ts'
import { callAdmin, createGuest, createPost, cycle, generateCatalog, importCatalog } from '#bench/shop.ts'

const counts = { lines: 500, promotions: 25, collections: 50 }
const roundMs = 2_000

/** Deletes the discounts of the sample. */
async function deleteDiscounts(cluster: Cluster): Promise<void> {
  const { items } = await callAdmin<{ items: { code: string }[] }>(cluster, 'GET', 'discounts')
  const request = { method: 'DELETE', headers: cluster.adminHeaders }
  for (const { code } of items)
    await cluster.http.expect(204, cycle(cluster.urls, 0), `/api/admin/discounts/${code}`, request)
}

/** Fills a cart, and returns a function that measures the processor time of reading it. */
async function fillCart({ cluster }: Shop, lines: number): Promise<(durationMs: number) => Promise<number>> {
  await deleteDiscounts(cluster)
  await importCatalog(cluster, generateCatalog(0, lines).replaceAll(/Category \d+/g, 'Category 0'), lines)
  const guest = await createGuest(cluster, cycle(cluster.urls, 0))
  for (let number = 0; number < lines; number += 1) {
    const addition = createPost(guest, { sku: `SKU-${number}-S`, quantity: 1 })
    await cluster.http.expect(200, guest.home, '/api/cart/items', addition)
  }
  const headers = { authorization: `Bearer ${guest.token}` }
  const read = () => cluster.http.expect(200, guest.home, '/api/cart', { headers })
  return async (durationMs) => (await cluster.measure({ durationMs, connections: 1 }, read)).cpuMs
}

/** Creates promotions that each list all collections. Only the last collection has products. */
async function promote(cluster: Cluster): Promise<void> {
  const collections = Array.from({ length: counts.collections }, (_, at) => `${counts.collections - 1 - at}`)
  for (const name of collections) {
    const filter = { categories: [`Category ${name}`] }
    await callAdmin(cluster, 'PUT', `collections/${name}`, { title: `Collection ${name}`, filter })
  }
  for (let buy = 2; buy < 2 + counts.promotions; buy += 1) {
    const value = { type: 'multi-buy', buy, pay: buy - 1 }
    const promotion = { code: `BUY${buy}`, automatic: true, title: `Buy ${buy}`, value, collections }
    await callAdmin(cluster, 'POST', 'discounts', promotion)
  }
}

/** Each side has two shops of one node, with the same cart. Only one of them has promotions. */
export const promotions = defineScenario({
  figures: {
    cpuMs: { name: 'CPU time of reading the cart', unit: 'ms', ratio: noise.cost },
    toPlain: { name: 'as a multiple of that without promotions', unit: '', value: { max: 10 } },
  },
  async run({ openShops, alternate, scale }) {
    const options = { disablesBudgets: true }
    const plainShops = await openShops(1, options)
    const sides = []
    for (const [at, shop] of (await openShops(1, options)).entries()) {
      const readPlain = await fillCart(plainShops[at]!, scale(counts.lines))
      sides.push({ readPlain, read: await fillCart(shop, scale(counts.lines)) })
      await promote(shop.cluster)
    }
    return await alternate(sides, 5, async ({ read, readPlain }) => {
      const cpuMs = await read(scale(roundMs))
      return { cpuMs, toPlain: cpuMs / (await readPlain(scale(roundMs))) }
    })
  },
})
