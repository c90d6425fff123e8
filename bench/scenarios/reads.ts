import type { Cluster, Load } from '#bench/cluster.ts'
import { defineScenario, mapBoth, noise } from '#bench/scenario.ts'
import {
  addLamp,
  createGuests,
  createSearchPath,
  cycle,
  generateCatalog,
  importCatalog,
  type Guest,
} from '#bench/shop.ts'

const guestCount = 100
const linesPerCart = 3
/** A prime, by which successive reads skip through the catalog. */
const stride = 7_919

/** Reads the API and each page for `durationMs`, as guests with filled carts. */
async function readAll(cluster: Cluster, guests: readonly Guest[], products: number, durationMs: number) {
  const api = (path: (number: number) => string): Promise<Load> =>
    cluster.measure({ durationMs }, (number) => cluster.http.expect(200, cluster.randomUrl(), path(number)))
  const page = async (path: (number: number) => string): Promise<number> => {
    const { cpuMs } = await cluster.measure({ durationMs }, (number) => {
      const headers = { accept: 'text/html', cookie: `souk_session=${cycle(guests, number).token}` }
      return cluster.http.expect(200, cluster.randomUrl(), path(number), { headers })
    })
    return cpuMs
  }
  const handle = (number: number): string => `product-${(number * stride) % products}`
  const sample = {
    products: (await api((number) => `/api/products/${handle(number)}`)).perSecond,
    searches: (await api(createSearchPath)).perSecond,
    homeMs: await page(() => '/'),
    productMs: await page((number) => `/products/${handle(number)}`),
    cartMs: await page(() => '/cart'),
    checkoutMs: await page(() => '/checkout'),
  }
  return { ...sample, checkout: sample.checkoutMs / sample.cartMs }
}

/** Reads of the API and of the storefront's pages, through random nodes. */
export const reads = defineScenario({
  cluster: { nodes: 3, disablesBudgets: true },
  figures: {
    products: { name: 'product reads (API)', unit: '/s', ratio: noise.throughput },
    searches: { name: 'uncached searches (API)', unit: '/s', ratio: noise.throughput },
    homeMs: { name: 'CPU time of the home page', unit: 'ms', ratio: noise.cost },
    productMs: { name: 'CPU time of a product page', unit: 'ms', ratio: noise.cost },
    cartMs: { name: 'CPU time of the cart page', unit: 'ms', ratio: noise.cost },
    checkoutMs: { name: 'CPU time of the checkout page', unit: 'ms', ratio: noise.cost },
    checkout: { name: 'checkout page / cart page', unit: '×', value: { max: 1.5 } },
  },
  async run({ clusters, scale, alternate }) {
    const products = scale(2_500)
    const csv = generateCatalog(0, products)
    const guests = await mapBoth(clusters, async (cluster) => {
      await importCatalog(cluster, csv, products)
      const created = await createGuests(cluster, guestCount)
      await cluster.measure({ count: linesPerCart * guestCount }, (number) =>
        addLamp(cluster, created, number),
      )
      return created
    })
    const round = (durationMs: number) => (cluster: Cluster) =>
      readAll(cluster, cluster === clusters.base ? guests.base : guests.head, products, scale(durationMs))
    await alternate(2, round(700))
    return await alternate(3, round(500))
  },
})
