/** Chooses what each visitor of a shop looks at, and makes the visits. */

import type { Cluster } from '#bench/cluster.ts'
import { listProducts } from '#bench/setup.ts'
import { callAdmin, cycle } from '#bench/shop.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { recordVisit, type Choices, type Recording } from './recorder.ts'
import { Replay, readText, type Traffic } from './replay.ts'

type Product = { variants: { id: string; sku: string; options: object }[] }

const visitsPerCheckout = 10
const newSearchShare = 0.25
/** The prices of this many of the most popular products change in turn. */
const repricedCount = 5

/** What visitors choose from, the most popular first. */
type Catalog = {
  readonly handles: readonly string[]
  readonly words: readonly string[]
  readonly collections: readonly string[]
}

/** Returns the choices of a visit. The first of n items is chosen about n times as often as the last. */
function choose({ handles, words, collections }: Catalog, number: number): Choices {
  const random = seededRandom(number)
  const pickPopular = (items: readonly string[]): string =>
    cycle(items, Math.floor((items.length + 1) ** random.next()) - 1)
  const word = pickPopular(words)
  return {
    collection: pickPopular(collections),
    q: random.chance(newSearchShare) ? `${word} ${random.pick(words)}` : word,
    products: [0, 1, 2].map(() => `/products/${pickPopular(handles)}`),
  }
}

/** A cluster's shop, and the visit that was recorded there. */
export class Storefront {
  readonly cluster: Cluster
  readonly traffic: Traffic = { requests: 0, photos: 0, retries: 0 }
  readonly #catalog: Catalog
  readonly #recording: Recording
  #changes = 0

  private constructor(cluster: Cluster, catalog: Catalog, recording: Recording) {
    this.cluster = cluster
    this.#catalog = catalog
    this.#recording = recording
  }

  /** Records a visit of a shop that is set up. */
  static async open(cluster: Cluster): Promise<Storefront> {
    const url = cycle(cluster.urls, 0)
    const random = seededRandom(7)
    // The sample tracks the stock of its amber products, which would sell out.
    const handles = (await listProducts(cluster))
      .filter(({ handle, status }) => status === 'active' && !handle.includes('amber'))
      .map(({ handle }) => ({ handle, rank: random.next() }))
      .sort((one, other) => one.rank - other.rank)
      .map(({ handle }) => handle)
    const words = [...new Set(handles.flatMap((handle) => handle.split('-')))].filter(
      ({ length }) => length > 3,
    )
    const { body } = await cluster.http.expect(200, url, '/', { headers: { accept: 'text/html' } })
    const collections = [...new Set(body.match(/(?<=href=")\/collections\/[\w-]+(?=")/g))]
    // The word with the most results fills a page, so that the recording has all photos that a search can
    // have.
    const count = (word: string): number => handles.filter((handle) => handle.includes(word)).length
    const recording = await recordVisit(url, {
      collection: cycle(collections, 0),
      q: words.reduce((best, word) => (count(word) > count(best) ? word : best)),
      products: handles.slice(0, 3).map((handle) => `/products/${handle}`),
    })
    return new Storefront(cluster, { handles, words, collections }, recording)
  }

  /** Makes the visit with a number, at the node `url` or at all. It has the same choices at every cluster. */
  visit(number: number, url?: string): Promise<void> {
    const replay = new Replay(this.cluster, this.#recording, this.traffic, choose(this.#catalog, number), url)
    return replay.run(number % visitsPerCheckout === 0)
  }

  /** Changes the price of a popular product, and waits until its page shows it at every node. */
  async changePrice(): Promise<void> {
    const { cluster } = this
    this.#changes += 1
    const path = `products/${cycle(this.#catalog.handles, this.#changes % repricedCount)}`
    const price = { amount: 10_000 + this.#changes, currency: 'USD' }
    const { variants } = await callAdmin<Product>(cluster, 'GET', path)
    const json = { variants: variants.map(({ id, sku, options }) => ({ id, sku, options, price })) }
    await callAdmin(cluster, 'PATCH', path, json)
    const headers = { accept: 'text/html', 'accept-encoding': 'br' }
    for (const url of cluster.urls)
      await until(`${url} shows the new price`, async () => {
        const page = readText(await cluster.http.send(url, `/${path}`, { headers }))
        return page.includes(`$${(price.amount / 100).toFixed(2)}`)
      })
  }
}
