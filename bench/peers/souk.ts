/** Drives one node of Souk through its API, for the comparison with the peers. */

import { deliveryTimeoutMs, isDelivered, orderPayAndShip } from '#bench/scenarios/real-orders.ts'
import type { Shop } from '#bench/setup.ts'
import { callAdmin, createGuest, createPost, importCatalog, type Guest } from '#bench/shop.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { pageSize, supply, type Product, type Seller, type Variant } from './seller.ts'

const csvHeader =
  'Handle,Title,Body (HTML),Type,Status,Option1 Name,Option1 Value,Variant SKU,Variant Price,' +
  'Variant Inventory Tracker,Variant Inventory Qty'

type Money = { amount: number }
type Found = { variants: { price: Money; available: boolean }[] }

function toCsvRows({ handle, title, description, category, variants }: Product): string[] {
  return variants.map(({ size, sku, price }, at) => {
    const product = at === 0 ? `${title},${description},${category},active,Size` : ',,,,'
    return `${handle},${product},${size},${sku},${price / 100},shopify,${supply}`
  })
}

/** The shop of all scenarios, on one node. */
export class Souk implements Seller {
  readonly roundSize = 600
  readonly pids: readonly number[]
  readonly #shop: Shop
  readonly #url: string
  /** How often each product was read. */
  readonly #readCounts = new Map<string, number>()
  #listCount = 0
  #soldCount = 0

  constructor(shop: Shop) {
    this.#shop = shop
    this.#url = shop.cluster.urls[0]!
    this.pids = shop.cluster.nodes.map(({ pid }) => pid!)
  }

  async importCatalog(products: readonly Product[]): Promise<void> {
    const csv = [csvHeader, ...products.flatMap(toCsvRows)].join('\n')
    await importCatalog(this.#shop.cluster, csv, products.length)
  }

  listCategory(category: string): Promise<string[]> {
    return this.#list(`category=${category}`)
  }

  search(word: string): Promise<string[]> {
    return this.#list(`q=${word}`)
  }

  async readPrices({ handle }: Product): Promise<number[]> {
    const count = (this.#readCounts.get(handle) ?? 0) + 1
    this.#readCounts.set(handle, count)
    // Empty parameters make the URL new to the cache. An unknown parameter would be refused.
    const { variants } = await this.#get<Found>(`/api/products/${handle}?${'&'.repeat(count)}`)
    return variants.filter(({ available }) => available).map(({ price }) => price.amount)
  }

  async fillCart(variants: readonly Variant[]): Promise<number> {
    return await this.#add(await createGuest(this.#shop.cluster, this.#url), variants)
  }

  async sell(variants: readonly Variant[], buyer: number): Promise<void> {
    const guest = await createGuest(this.#shop.cluster, this.#url)
    await this.#add(guest, variants)
    await orderPayAndShip(this.#shop.cluster, guest, this.#url, buyer)
    this.#soldCount += 1
  }

  async setPrice(product: Product, changed: number): Promise<number> {
    const variants = product.variants.map(({ sku, size, price }, at) => ({
      sku,
      options: { Size: size },
      price: { amount: at === 0 ? changed : price, currency: 'USD' },
    }))
    const saved = await callAdmin<Found>(this.#shop.cluster, 'PATCH', `products/${product.handle}`, {
      variants,
    })
    return saved.variants[0]!.price.amount
  }

  async listOrders(limit: number): Promise<number[]> {
    type Page = { items: { total: Money }[] }
    const { items } = await callAdmin<Page>(this.#shop.cluster, 'GET', `orders/summaries?limit=${limit}`)
    return items.map(({ total }) => total.amount)
  }

  async finishWork(): Promise<void> {
    await until('Souk has sent its emails', () => isDelivered(this.#shop, this.#soldCount), deliveryTimeoutMs)
  }

  async #add(guest: Guest, variants: readonly Variant[]): Promise<number> {
    let body = ''
    for (const { sku } of variants)
      ({ body } = await this.#shop.cluster.http.expect(
        200,
        this.#url,
        '/api/cart/items',
        createPost(guest, { sku, quantity: 1 }),
      ))
    return (JSON.parse(body) as { items: unknown[] }).items.length
  }

  async #list(filter: string): Promise<string[]> {
    // Every product passes this filter, which keeps the cache from having the response.
    const unique = `maxPrice=${10_000_000 + (this.#listCount += 1)}`
    const { items } = await this.#get<{ items: { handle: string }[] }>(
      `/api/products?limit=${pageSize}&${filter}&${unique}`,
    )
    return items.map(({ handle }) => handle)
  }

  async #get<Body>(path: string): Promise<Body> {
    return JSON.parse((await this.#shop.cluster.http.expect(200, this.#url, path)).body) as Body
  }
}
