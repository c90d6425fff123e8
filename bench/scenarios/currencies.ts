/** A shop with 10,000 products in five currencies, compared with the same shop in one. */

import type { Cluster } from '#bench/cluster.ts'
import { defineScenario } from '#bench/scenario.ts'
import { callAdmin, cycle, generateCatalog, importCatalog, writeLamp } from '#bench/shop.ts'
import { sum } from '#bench/statistics.ts'
import { visitPages } from '#bench/visit/generated.ts'

const counts = { products: 10_000, warmUp: 300, round: 300, changes: 100 }
const rates = { PLN: 4, CHF: 0.9, GBP: 0.8, SEK: 10 }

/** Makes each rate new. */
let serial = 0

function setRate(cluster: Cluster, code: keyof typeof rates): Promise<unknown> {
  const rate = (rates[code] + (serial += 1) / 1e6).toFixed(6)
  return callAdmin(cluster, 'PATCH', `currencies/${code}`, { rate, bookRate: rate, step: 100, less: 1 })
}

/** Returns the processor time of a change, and of a page in złoty that must show it. */
async function measureChange(cluster: Cluster, count: number, change: () => Promise<unknown>) {
  const headers = { accept: 'text/html', cookie: 'souk_currency=PLN' }
  const { cpuMs } = await cluster.measure({ count, connections: 1 }, async () => {
    await change()
    const { body } = await cluster.http.expect(200, cycle(cluster.urls, 0), '/products/lamp', { headers })
    if (!body.includes('"priceCurrency":"PLN"')) throw new Error('a page is not in złoty')
  })
  return cpuMs
}

/**
 * One node for each shop. The base of the visits is the own currency of the shop with five, and the base of
 * changing a rate is changing a product there.
 */
export const currencies = defineScenario({
  ownBase: 'one currency',
  figures: {
    cpuMs: { name: 'CPU time of the pages of a visit', unit: 'ms', ratio: { max: 1.15 }, showsRatio: true },
    memoryMib: { name: 'memory of a node', unit: 'MiB', ratio: { max: 1.15 }, showsRatio: true },
    changeMs: { name: 'CPU time of a change', unit: 'ms', ratio: { max: 1 }, showsRatio: true },
  },
  async run({ openShops, alternate, scale }) {
    const [products, warmUp, count] = [scale(counts.products), scale(counts.warmUp), scale(counts.round)]
    const codes = Object.keys(rates) as (keyof typeof rates)[]
    const visit = (cluster: Cluster, code: string, first: number, visits = count) =>
      visitPages(cluster, { products, first, count: visits }, { cookie: `souk_currency=${code}` })
    const open = async (added: typeof codes): Promise<Cluster> => {
      const { cluster } = cycle(await openShops(1, { disablesBudgets: true }), 0)
      await importCatalog(cluster, generateCatalog(0, products), products)
      for (const code of added) await setRate(cluster, code)
      // The shop with one currency ignores the cookie, and gets as many visits.
      for (const code of ['USD', ...codes]) await visit(cluster, code, 0, warmUp)
      return cluster
    }
    const single = await open([])
    const several = await open(codes)
    // A new rate empties the cache of its currency, so the visits use another one.
    const sides = [
      { code: 'USD', resident: single, change: () => writeLamp(several, 'PATCH') },
      { code: 'SEK', resident: several, change: () => setRate(several, 'PLN') },
    ]
    return await alternate(sides, 3, async ({ code, resident, change }, round) => {
      const first = warmUp + round * count
      if (resident === single) await visit(single, code, first)
      const cpuMs = await visit(several, code, first)
      const memoryMib = sum(resident.privateByNodeMib())
      return { cpuMs, memoryMib, changeMs: await measureChange(several, scale(counts.changes), change) }
    })
  },
})
