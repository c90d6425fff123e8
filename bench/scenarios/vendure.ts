/**
 * One process of Vendure, against one and three nodes of this tree. bench/README.md states the limits of
 * this.
 */

import { runLoad, type Cluster } from '#bench/cluster.ts'
import { defineScenario, type Figure } from '#bench/scenario.ts'
import { createPost, generateCatalog, importCatalog, type Guest } from '#bench/shop.ts'
import { Vendure, contact, vendureVersion, type Storefront } from '#bench/vendure/vendure.ts'

const products = 200
const additionsPerCart = 3
/** The duration of each load. The first round is not measured. */
const roundsMs = [2_000, 2_500, 2_500]

function openSouk(cluster: Cluster): Storefront {
  const { http } = cluster
  const fillCart = async (number: number, count: number): Promise<Guest> => {
    const created = await http.expect(201, cluster.randomUrl(), '/api/guests', { method: 'POST' })
    const guest = JSON.parse(created.body) as Guest
    for (let added = 1; added <= count; added += 1) {
      const request = createPost(guest, { sku: `SKU-${(number + added) % products}-S`, quantity: 1 })
      const { body } = await http.expect(200, cluster.randomUrl(), '/api/cart/items', request)
      const { length } = (JSON.parse(body) as { items: unknown[] }).items
      if (length !== added) throw new Error(`a cart holds ${length} items, not ${added}`)
    }
    return guest
  }
  return {
    fillCart,
    async readProduct(number) {
      await http.expect(200, cluster.randomUrl(), `/api/products/product-${number % products}`)
    },
    async checkOut(number) {
      const order = { hash: '*', contact: { ...contact, email: `ada${number}@example.com` } }
      await http.expect(201, cluster.randomUrl(), '/api/orders', createPost(await fillCart(number, 1), order))
    },
    privateMib: () => cluster.privateMib() * cluster.urls.length,
  }
}

/** Makes the e-mail addresses of all rounds differ. */
let checkouts = 0

async function measure(shop: Storefront, durationMs: number) {
  const getRate = async (operation: (number: number) => Promise<unknown>): Promise<number> =>
    (await runLoad({ durationMs }, operation)).perSecond
  return {
    reads: await getRate((number) => shop.readProduct(number)),
    additions: additionsPerCart * (await getRate((number) => shop.fillCart(number, additionsPerCart))),
    checkouts: await getRate(() => shop.checkOut((checkouts += 1))),
    privateMib: shop.privateMib(),
  }
}

type Rates = Awaited<ReturnType<typeof measure>>

function combine(one: Rates, three: Rates) {
  const { reads: reads3, additions: additions3, checkouts: checkouts3, privateMib: privateMib3 } = three
  return { ...one, reads3, additions3, checkouts3, privateMib3 }
}

const toFigure = (name: string, unit = '/s'): Figure => ({ name, unit, showsRatio: true })

/** The shops take turns. Vendure is one process in every row. */
export const vendure = defineScenario({
  cluster: { nodes: 1, disablesBudgets: true },
  ownBase: `Vendure ${vendureVersion}`,
  figures: {
    reads: toFigure('product reads, one node'),
    reads3: toFigure('product reads, three nodes'),
    additions: toFigure('additions, one node'),
    additions3: toFigure('additions, three nodes'),
    checkouts: toFigure('checkouts, one node'),
    checkouts3: toFigure('checkouts, three nodes'),
    privateMib: toFigure('private memory, one node', 'MiB'),
    privateMib3: toFigure('private memory, three nodes together', 'MiB'),
  },
  async run({ clusters: { head: one }, scale }) {
    await using cleanup = new AsyncDisposableStack()
    const other = await Vendure.start(cleanup, products)
    const three = cleanup.use(await one.prepareAnother({ nodes: 3, disablesBudgets: true }))
    await three.launch('up', '3', '--no-sample')
    for (const cluster of [one, three]) await importCatalog(cluster, generateCatalog(0, products), products)
    const [base, head] = [[], []] as [ReturnType<typeof combine>[], ReturnType<typeof combine>[]]
    for (const durationMs of roundsMs.map(scale)) {
      const rates = await measure(other, durationMs)
      base.push(combine(rates, rates))
      head.push(combine(await measure(openSouk(one), durationMs), await measure(openSouk(three), durationMs)))
    }
    return { base: base.slice(1), head: head.slice(1) }
  },
})
