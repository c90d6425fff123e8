/** What the comparison asks of Souk and of each peer, and the catalog that they all sell. */

import { range } from 'es-toolkit'
import { words } from '#bench/shop.ts'
import { seededRandom } from '#test/sim/machines/random.ts'

/** A variant. Its price is in cents. */
export type Variant = { readonly size: string; readonly sku: string; readonly price: number }

/** A product of the common catalog. */
export type Product = {
  readonly handle: string
  readonly title: string
  readonly description: string
  readonly category: string
  readonly variants: readonly [Variant, Variant]
}

/** One running shop. A list has the handles of a page of products. No cache may have seen a read before. */
export type Seller = {
  /** The processes that, with their descendants, do all of the shop's work. */
  readonly pids: readonly number[]
  /** The number of requests in a round. A cheap request needs more, because CPU time comes in ticks of 10 ms. */
  readonly roundSize: number
  importCatalog(products: readonly Product[]): Promise<void>
  listCategory(category: string): Promise<string[]>
  search(word: string): Promise<string[]>
  /** Returns the prices of a product's variants that are in stock. */
  readPrices(product: Product): Promise<number[]>
  /** Adds the variants to a new guest's cart, one by one. Returns the number of its lines. */
  fillCart(variants: readonly Variant[]): Promise<number>
  /** Orders the variants as a new guest. Staff then record the payment, and ship. */
  sell(variants: readonly Variant[], buyer: number): Promise<void>
  /** Changes the price of a product's first variant, and returns the price that was stored. */
  setPrice(product: Product, price: number): Promise<number>
  /** Returns the totals of the newest orders, from a list with about seven fields for each. */
  listOrders(limit: number): Promise<number[]>
  /** Starts or awaits the work that earlier requests have left, such as emails and updates of a search index. */
  finishWork(): Promise<void>
}

/** The number of products on a page. */
export const pageSize = 24
/** The stock of each variant. */
export const supply = 100_000
/** The price of the peers' only shipping rate, in cents. */
export const shippingPrice = 595

const productsPerCategory = 100
const syllables = 'ba de fi go hu ka le mi no pu ra se ti vo wu'.split(' ')

/** Returns products with two of the `words` in the title, and a description of 40 invented words. */
export function generateProducts(count: number): Product[] {
  const random = seededRandom(1)
  const invent = (): string =>
    range(3)
      .map(() => random.pick(syllables))
      .join('')
  return range(count).map((number) => {
    const price = 599 + 100 * random.below(200)
    return {
      handle: `item-${number}`,
      title: `${words[number % words.length]} ${random.pick(words)} ${number}`,
      description: range(40).map(invent).join(' '),
      category: `range${Math.floor(number / productsPerCategory)}`,
      variants: [
        { size: 'S', sku: `ITEM-${number}-S`, price },
        { size: 'L', sku: `ITEM-${number}-L`, price: price + 100 },
      ],
    }
  })
}
