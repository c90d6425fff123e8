/** Single operations in one node of Souk, beside Vendure and Medusa on PostgreSQL. Every result is checked. */

import { deepStrictEqual, equal, ok } from 'node:assert/strict'
import { mapValues, range } from 'es-toolkit'
import { runLoad } from '#bench/cluster.ts'
import { Medusa, medusaVersion } from '#bench/peers/medusa.ts'
import { Meter } from '#bench/peers/meter.ts'
import { generateProducts, pageSize, type Product, type Seller } from '#bench/peers/seller.ts'
import { Souk } from '#bench/peers/souk.ts'
import { Vendure, vendureVersion } from '#bench/peers/vendure.ts'
import { defineScenario, type Run, type Scenario } from '#bench/scenario.ts'
import { cycle, words } from '#bench/shop.ts'

const productsCount = 1_000
const connections = 4
const ordersPerRound = 25
const ordersPerPage = 50
const restMs = 6_000

/** A shop under measurement. `number` counts its operations, so that no two are alike. */
type Side = { readonly seller: Seller; readonly meter: Meter; number: number; soldCount: number }

type Operation = {
  readonly name: string
  /** The number in a round, unless it is the seller's `roundSize`. */
  readonly count?: number
  readonly leavesWork?: true
  readonly run: (side: Side, products: readonly Product[], number: number) => Promise<void>
}

/** Returns a product whose price never changes. Prices change only in the first tenth of the catalog. */
function pickProduct(products: readonly Product[], number: number): Product {
  return cycle(products.slice(Math.ceil(products.length / 10)), 7 * number)
}

function pickVariants(products: readonly Product[], number: number, count: number) {
  return range(count).map((at) => pickProduct(products, count * number + at).variants[0])
}

/** Checks that a page is full, or has all `matches`. */
function checkPage(handles: readonly string[], matches: readonly Product[]): void {
  ok(handles.length >= Math.min(pageSize, matches.length), `a page has only ${handles.join()}`)
  ok(
    matches.some(({ handle }) => handles.includes(handle)),
    `a page has no match among ${handles.join()}`,
  )
}

const operations = {
  pageMs: {
    name: `a page of ${pageSize} products`,
    async run({ seller }, products, number) {
      const { category } = pickProduct(products, number)
      checkPage(
        await seller.listCategory(category),
        products.filter((product) => product.category === category),
      )
    },
  },
  productMs: {
    name: 'one product',
    async run({ seller }, products, number) {
      const product = pickProduct(products, number)
      const prices = (await seller.readPrices(product)).toSorted((one, other) => one - other)
      deepStrictEqual(
        prices,
        product.variants.map(({ price }) => price),
      )
    },
  },
  searchMs: {
    name: 'a search',
    async run({ seller }, products, number) {
      const word = cycle(words, number)
      checkPage(
        await seller.search(word),
        products.filter(({ title }) => title.includes(word)),
      )
    },
  },
  cartMs: {
    name: 'a new cart, with three additions',
    run: async ({ seller }, products, number) =>
      equal(await seller.fillCart(pickVariants(products, number, 3)), 3),
  },
  orderMs: {
    name: 'a whole order, from the empty cart to the shipment',
    count: ordersPerRound,
    leavesWork: true,
    async run(side, products, number) {
      await side.seller.sell(pickVariants(products, number, 2), number)
      side.soldCount += 1
    },
  },
  listMs: {
    name: `a list of ${ordersPerPage} orders`,
    async run({ seller, soldCount }) {
      const totals = await seller.listOrders(ordersPerPage)
      equal(totals.filter((total) => total > 0).length, Math.min(ordersPerPage, soldCount))
    },
  },
  priceMs: {
    name: 'a change of a price',
    leavesWork: true,
    async run({ seller }, products, number) {
      const product = products[number % Math.ceil(products.length / 10)]!
      equal(await seller.setPrice(product, 1_000 + number), 1_000 + number)
    },
  },
} satisfies Record<string, Operation>

/** Runs each operation for a round, and returns what one of each costs. */
async function measureRound(side: Side, products: readonly Product[], scale: Run['scale']) {
  const { seller, meter } = side
  const costsMs = mapValues(operations, () => 0)
  for (const [key, operation] of Object.entries<Operation>(operations)) {
    const count = scale(operation.count ?? seller.roundSize)
    const usedMs = await meter.measure(async () => {
      await runLoad({ count, connections }, () => operation.run(side, products, (side.number += 1)))
      if (operation.leavesWork) await seller.finishWork()
    })
    costsMs[key as keyof typeof operations] = usedMs / count
  }
  return { ...costsMs, memoryMib: meter.readMemoryMib(), restMs: await meter.measureRest(scale(restMs)) }
}

function comparedWith(peer: string, start: (cleanup: AsyncDisposableStack) => Promise<Seller>): Scenario {
  return defineScenario({
    ownBase: peer,
    figures: {
      ...mapValues(operations, ({ name }) => ({ name, unit: 'ms', showsRatio: true })),
      importMs: { name: 'an import of 1,000 products', unit: 'ms', showsRatio: true },
      restMs: { name: 'a second at rest', unit: 'ms', showsRatio: true },
      memoryMib: { name: 'memory after all that', unit: 'MiB', showsRatio: true },
    },
    async run({ cleanup, openShops, alternate, scale }) {
      const products = generateProducts(scale(productsCount))
      const sellers = [await start(cleanup), new Souk((await openShops(1, { disablesBudgets: true }))[0]!)]
      const sides: (Side & { readonly importMs: number })[] = []
      for (const seller of sellers) {
        const meter = new Meter(seller.pids)
        // The first measurement still has work from the start. The meter keeps the lower one.
        for (const _ of range(2)) await meter.measureRest(restMs)
        const importMs = await meter.measure(() => seller.importCatalog(products))
        const side = { seller, meter, importMs, number: 0, soldCount: 0 }
        await measureRound(side, products, scale)
        sides.push(side)
      }
      return await alternate(sides, 3, async (side) => ({
        ...(await measureRound(side, products, scale)),
        importMs: side.importMs,
      }))
    },
  })
}

/** Souk and Vendure take turns. */
export const vendure = comparedWith(`Vendure ${vendureVersion}`, (cleanup) => Vendure.start(cleanup))
/** Souk and Medusa take turns. */
export const medusa = comparedWith(`Medusa ${medusaVersion}`, (cleanup) => Medusa.start(cleanup))
