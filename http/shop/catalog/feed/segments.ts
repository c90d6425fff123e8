/** Keeps the feed's items compressed, in segments of consecutive products. See http/shop/README.md. */

import { setImmediate } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import type { AppContext } from '#http/core/context.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { Semaphore } from '#util/concurrency.ts'
import { ReadSet } from '#util/read-set.ts'
import { inflateChunk, toChunk, type Chunk } from './gzip.ts'
import { renderItems } from './items.ts'

/** A step ends when it has read or written this many characters, which takes a few milliseconds. */
const stepLengthMax = 100_000
/** The characters that reading a product, and each of its variants, counts for besides its description. */
const readLength = { product: 500, variant: 100 }
/**
 * One handle in this many ends a segment. The handles decide, and not a count, so that a new product does not
 * shift all later segments.
 */
const productsPerBoundary = 128
/** The reader may decompress this many chunks in one step. */
const chunksPerStep = 8
/** What a segment's read set takes, in all and for each variant. */
const readsSizeBytes = { segment: 3_000, variant: 50 }

type Segment = {
  /** The handle of its last product, or null if the catalog ends with this segment. */
  readonly last: string | null
  readonly chunks: readonly Chunk[]
  readonly reads: ReadSet
  readonly sizeBytes: number
}

function readProducts({ node: { catalog } }: AppContext, after: string) {
  const products: Product[] = []
  let length = 0
  let last: string | null = null
  for (const product of catalog.allProducts(after)) {
    const { handle, variants, description } = product
    products.push(product)
    length += readLength.product + readLength.variant * variants.length + description.length
    if (length < stepLengthMax && crc32(handle) % productsPerBoundary !== 0) continue
    last = handle
    break
  }
  // The last segment also depends on there being no further product.
  catalog.trackProducts(after, products.length + (last === null ? 1 : 0))
  return { active: products.filter(({ status }) => status === 'active'), last }
}

/** Joins the next items, up to the length of a step. Returns an empty text after the last. */
function takeStep(items: Iterator<string>): string {
  let text = ''
  while (text.length < stepLengthMax) {
    const next = items.next()
    if (next.done === true) break
    text += next.value
  }
  return text
}

async function renderSegment(shop: AppContext, after: string): Promise<Segment> {
  const reads = new ReadSet()
  const { active, last } = reads.record(() => readProducts(shop, after))
  const ids = active.flatMap(({ variants }) => variants.map(({ id }) => id))
  const outOfStock = reads.record(() => shop.node.stock.findOutOfStock(ids))
  const items = active.values().flatMap((product) => renderItems(shop, product, outOfStock, shop.shopUrl))
  const chunks: Chunk[] = []
  let sizeBytes = readsSizeBytes.segment + readsSizeBytes.variant * ids.length
  for (;;) {
    await setImmediate()
    const text = reads.record(() => takeStep(items))
    if (text === '') return { last, chunks, reads, sizeBytes }
    const chunk = toChunk(text)
    chunks.push(chunk)
    sizeBytes += chunk.deflated.length
  }
}

/** The segments of one node. Each is rendered again only when something that it shows has changed. */
export class FeedSegments {
  readonly #sizeBytesMax: number
  /** By the handle that precedes the segment. */
  readonly #segments = new Map<string, Segment>()
  /** All downloads together take one step per event loop tick, and no two render the same segment. */
  readonly #turns = new Semaphore(1)
  /** Has the chunks of `#segments`, each with its text if that is kept too. */
  readonly #texts = new Map<Chunk, Uint8Array | null>()
  #sizeBytes = 0
  #textsSizeBytes = 0

  constructor(sizeBytesMax: number) {
    this.#sizeBytesMax = sizeBytesMax
  }

  /** Yields the current items of all active products, in the order of their handles. */
  async *read(shop: AppContext): AsyncGenerator<Chunk> {
    for (let after: string | null = ''; after !== null;) {
      const { chunks, last }: Segment = await this.#get(shop, after)
      for (const [position, chunk] of chunks.entries()) {
        if (position % chunksPerStep === chunksPerStep - 1) await this.#turns.run(setImmediate)
        yield chunk
      }
      after = last
    }
  }

  /**
   * Returns a chunk's text in UTF-8. Inflating costs several times as much as sending, so the text is kept in
   * the memory that the segments leave free.
   */
  getText(chunk: Chunk): Uint8Array {
    const kept = this.#texts.get(chunk)
    const text = kept ?? inflateChunk(chunk)
    if (kept === null && text.length <= this.#freeBytes) this.#setText(chunk, text)
    return text
  }

  get #freeBytes(): number {
    return this.#sizeBytesMax - this.#sizeBytes - this.#textsSizeBytes
  }

  #setText(chunk: Chunk, text: Uint8Array | null): void {
    this.#textsSizeBytes += (text?.length ?? 0) - (this.#texts.get(chunk)?.length ?? 0)
    this.#texts.set(chunk, text)
  }

  #get(shop: AppContext, after: string): Promise<Segment> {
    return this.#turns.run(async () => {
      await setImmediate()
      const kept = this.#segments.get(after)
      if (kept?.reads.verify() === true) return kept
      const segment = await renderSegment(shop, after)
      this.#keep(after, segment)
      return segment
    })
  }

  /**
   * Replaces the segments that begin within the new one. It evicts no others: a download reads all in order,
   * so it would evict each before the next download needs it.
   */
  #keep(after: string, segment: Segment): void {
    for (const [key, { chunks, sizeBytes }] of this.#segments) {
      const isWithin = key > after && (segment.last === null || key < segment.last)
      if (key !== after && !isWithin) continue
      this.#segments.delete(key)
      this.#sizeBytes -= sizeBytes
      for (const chunk of chunks) {
        this.#setText(chunk, null)
        this.#texts.delete(chunk)
      }
    }
    if (this.#sizeBytes + segment.sizeBytes > this.#sizeBytesMax) return
    this.#segments.set(after, segment)
    this.#sizeBytes += segment.sizeBytes
    for (const chunk of segment.chunks) this.#setText(chunk, null)
    for (const chunk of this.#texts.keys()) {
      if (this.#freeBytes >= 0) break
      this.#setText(chunk, null)
    }
  }
}
