/** The shop that is visited: the sample, with three uploaded photos for each product. */

import sharp from 'sharp'
import type { Cluster } from '#bench/cluster.ts'
import type { Request } from '#bench/http.ts'
import { cycle } from '#bench/shop.ts'
import { until } from '#test/fixtures/real-cluster.ts'
import { seededRandom } from '#test/sim/machines/random.ts'
import { recordVisit, type Choices, type Recording } from './recorder.ts'
import { Replay, readText, type Traffic } from './replay.ts'

type Product = { handle: string; status: string; variants: { id: string; sku: string; options: object }[] }

const visitsPerCheckout = 10
const newSearchShare = 0.25
/** The prices of this many of the most popular products change in turn. */
const repricedCount = 5

/** Returns images that compress as photos do: to about 7, 18 and 40 kB at 160, 320 and 640 pixels. */
export function createPhotos(count: number): Promise<Buffer[]> {
  const raw = { width: 100, height: 100, channels: 3 } as const
  const create = (_: unknown, number: number): Promise<Buffer> => {
    const random = seededRandom(number)
    const shade = (__: unknown, at: number): number =>
      90 + 40 * Math.sin(at / 900 + number) + 70 * random.next()
    const pixels = Uint8Array.from({ length: raw.width * raw.height * raw.channels }, shade)
    return sharp(pixels, { raw }).resize(640).jpeg().toBuffer()
  }
  return Promise.all(Array.from({ length: count }, create))
}

async function administer<T>(cluster: Cluster, path: string, request: Request = {}): Promise<T> {
  const headers = { ...cluster.adminHeaders, ...request.headers }
  const url = cycle(cluster.urls, 0)
  const { status, body } = await cluster.http.send(url, `/api/admin/${path}`, { ...request, headers })
  if (status >= 300) throw new Error(`${path} responded with ${status}: ${body.slice(0, 500)}`)
  return JSON.parse(Buffer.from(body, 'latin1').toString()) as T
}

/** Uploads the photos, and gives each product three. Returns the products. */
async function addPhotos(cluster: Cluster, photos: readonly Buffer[]): Promise<Product[]> {
  const sources: string[] = []
  for (const body of photos) {
    const request = { method: 'POST', headers: { 'content-type': 'image/jpeg' }, body }
    sources.push((await administer<{ src: string }>(cluster, 'images', request)).src)
  }
  const products: Product[] = []
  for (let cursor: string | null = ''; cursor !== null;) {
    const path: string = `products?limit=100${cursor && `&cursor=${encodeURIComponent(cursor)}`}`
    const { items, next } = await administer<{ items: Product[]; next?: string | null }>(cluster, path)
    products.push(...items)
    cursor = next ?? null
  }
  await cluster.measure({ count: products.length, connections: 8 }, (number) => {
    const images = [0, 7, 13].map((offset) => ({ src: cycle(sources, number + offset), alt: '' }))
    const request = { method: 'PATCH', json: { images } }
    return administer(cluster, `products/${cycle(products, number).handle}`, request)
  })
  return products
}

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

  /** Adds the photos to a cluster that has the sample, and records a visit. */
  static async open(cluster: Cluster, photos: readonly Buffer[]): Promise<Storefront> {
    const url = cycle(cluster.urls, 0)
    const random = seededRandom(7)
    // The sample tracks the stock of its amber products, which would sell out.
    const handles = (await addPhotos(cluster, photos))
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

  /** Makes the visit with a number. It has the same choices at every cluster. */
  visit(number: number): Promise<void> {
    const replay = new Replay(this.cluster, this.#recording, this.traffic, choose(this.#catalog, number))
    return replay.run(number % visitsPerCheckout === 0)
  }

  /** Changes the price of a popular product, and waits until its page shows it at every node. */
  async changePrice(): Promise<void> {
    const { cluster } = this
    this.#changes += 1
    const path = `products/${cycle(this.#catalog.handles, this.#changes % repricedCount)}`
    const price = { amount: 10_000 + this.#changes, currency: 'USD' }
    const { variants } = await administer<Product>(cluster, path)
    const json = { variants: variants.map(({ id, sku, options }) => ({ id, sku, options, price })) }
    await administer(cluster, path, { method: 'PATCH', json })
    const headers = { accept: 'text/html', 'accept-encoding': 'br' }
    for (const url of cluster.urls)
      await until(`${url} shows the new price`, async () => {
        const page = readText(await cluster.http.send(url, `/${path}`, { headers }))
        return page.includes(`$${(price.amount / 100).toFixed(2)}`)
      })
  }
}
