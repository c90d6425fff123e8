/**
 * Caches the product feed's items in compressed form, in segments of consecutive products. See
 * http/shop/README.md.
 */

import { setImmediate } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import type { AppContext } from '#http/core/context.ts'
import { parseProduct } from '#node/shop/catalog/canonical.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { OutOfStock } from '#node/shop/stock/stock.ts'
import type { Cache, CacheBudget } from '#util/cache-budget.ts'
import { Semaphore } from '#util/concurrency.ts'
import { ReadSet } from '#util/read-set.ts'
import { inflateChunk, toChunk, type Chunk } from './gzip.ts'
import { renderItems } from './items.ts'

/**
 * The feed is rendered in steps, and yields to the event loop between them. A step ends after reading or
 * writing this many characters, which takes a few milliseconds.
 */
const stepLengthMax = 100_000
/** The estimated cost, in characters, of reading a product. The length of its JSON is added to it. */
const readLength = 200
/**
 * On average, one product in this many ends a segment. A hash of the handle decides which, and not a count,
 * so adding a product doesn't shift the boundaries of all later segments.
 */
const productsPerBoundary = 128
/** A download yields to the event loop after this many chunks, because it may have to decompress each. */
const chunksPerStep = 8
/**
 * The estimated memory of a segment's read set (the record of the data that it was rendered from): a fixed
 * part, and a part per variant.
 */
const readsSizeBytes = { segment: 3_000, variant: 50 }

type Segment = {
  /** The handle of its last product, or null if the catalog ends with this segment. */
  readonly last: string | null
  readonly chunks: readonly Chunk[]
  readonly reads: ReadSet
  readonly sizeBytes: number
  /** False if a product has failed. The next download then renders the segment again. */
  readonly isComplete: boolean
}

function readProducts({ node: { catalog } }: AppContext, after: string) {
  const products: Product[] = []
  let length = 0
  let last: string | null = null
  for (const text of catalog.allProductJson(after)) {
    const product = parseProduct(text)
    const { handle } = product
    products.push(product)
    length += readLength + text.length
    if (length < stepLengthMax && crc32(handle) % productsPerBoundary !== 0) continue
    last = handle
    break
  }
  // Record the products that were read, so that the cached segment is invalidated when they change. The last
  // segment tracks one more position, so that a product added at the end of the catalog invalidates it too.
  catalog.trackProducts(after, products.length + (last === null ? 1 : 0))
  return { active: products.filter(({ status }) => status === 'active'), last }
}

/**
 * Takes items from the iterator and joins them, until the text reaches `stepLengthMax`. Returns an empty
 * string when no items are left.
 */
function takeStep(items: Iterator<string>): string {
  let text = ''
  while (text.length < stepLengthMax) {
    const next = items.next()
    if (next.done === true) break
    text += next.value
  }
  return text
}

/** Yields the items of a product. If the product fails, reports it, and yields no further item. */
function* tryRenderItems(shop: AppContext, product: Product, outOfStock: OutOfStock, onFailure: () => void) {
  const { failedItems } = shop.node
  const item = `${shop.i18n.toPath('/feeds')}: ${product.handle}`
  try {
    yield* renderItems(shop, product, outOfStock, shop.shopUrl)
    failedItems.clear(item)
  } catch (error) {
    failedItems.report(item, error)
    onFailure()
  }
}

async function renderSegment(shop: AppContext, after: string): Promise<Segment> {
  const reads = new ReadSet()
  const { active, last } = reads.record(() => readProducts(shop, after))
  const ids = active.flatMap(({ variants }) => variants.map((variant) => variant.id))
  const outOfStock = reads.record(() => shop.node.stock.findOutOfStock(ids))
  let isComplete = true
  const items = active
    .values()
    .flatMap((product) => tryRenderItems(shop, product, outOfStock, () => (isComplete = false)))
  const chunks: Chunk[] = []
  let sizeBytes = readsSizeBytes.segment + readsSizeBytes.variant * ids.length
  for (;;) {
    await setImmediate()
    const text = reads.record(() => takeStep(items))
    if (text === '') return { last, chunks, reads, sizeBytes, isComplete }
    const chunk = toChunk(text)
    chunks.push(chunk)
    sizeBytes += chunk.deflated.length
  }
}

/** The cached segments of one feed. A segment is rendered again only when data that it shows has changed. */
export class FeedSegments implements Cache {
  readonly #budget: CacheBudget
  /** The cached segments, keyed by the handle of the last product before the segment. */
  readonly #segments = new Map<string, Segment>()
  /**
   * Serializes the work of all concurrent downloads. Together they take one step per event loop tick, and
   * never render the same segment twice.
   */
  readonly #turns = new Semaphore(1)
  /**
   * An entry for each chunk of the cached segments. Its value is the uncompressed text if that is cached too,
   * or else null.
   */
  readonly #texts = new Map<Chunk, Uint8Array | null>()
  #sizeBytes = 0

  constructor(budget: CacheBudget) {
    this.#budget = budget
    budget.add(this)
  }

  get sizeBytes(): number {
    return this.#sizeBytes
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
   * Returns a chunk's uncompressed text in UTF-8. Decompressing costs several times as much as sending, so
   * the text is cached while the budget leaves room for it.
   */
  getText(chunk: Chunk): Uint8Array {
    const cached = this.#texts.get(chunk)
    const text = cached ?? inflateChunk(chunk)
    if (cached !== null) return text
    this.#setText(chunk, text)
    this.#budget.charge(text.length)
    return text
  }

  /**
   * Drops texts, and then segments, each beginning with those that were stored last. A download reads all
   * segments in order, so LRU eviction would drop each one just before the next download needs it.
   */
  shrink(sizeBytes: number): void {
    const targetBytes = this.#sizeBytes - sizeBytes
    for (const chunk of Array.from(this.#texts.keys()).reverse())
      if (this.#sizeBytes > targetBytes) this.#setText(chunk, null)
    for (const [after, segment] of Array.from(this.#segments).reverse())
      if (this.#sizeBytes > targetBytes) this.#drop(after, segment)
  }

  #setText(chunk: Chunk, text: Uint8Array | null): void {
    this.#sizeBytes += (text?.length ?? 0) - (this.#texts.get(chunk)?.length ?? 0)
    this.#texts.set(chunk, text)
  }

  #get(shop: AppContext, after: string): Promise<Segment> {
    return this.#turns.run(async () => {
      await setImmediate()
      const cached = this.#segments.get(after)
      if (cached?.isComplete && cached.reads.verify()) return cached
      const segment = await renderSegment(shop, after)
      this.#store(after, segment)
      return segment
    })
  }

  /** Caches a segment, replacing the cached segments that begin within its range. */
  #store(after: string, segment: Segment): void {
    for (const [key, old] of this.#segments)
      if (key === after || (key > after && (segment.last === null || key < segment.last)))
        this.#drop(key, old)
    this.#segments.set(after, segment)
    this.#sizeBytes += segment.sizeBytes
    for (const chunk of segment.chunks) this.#setText(chunk, null)
    this.#budget.charge(segment.sizeBytes)
  }

  #drop(after: string, { chunks, sizeBytes }: Segment): void {
    this.#segments.delete(after)
    this.#sizeBytes -= sizeBytes
    for (const chunk of chunks) {
      this.#setText(chunk, null)
      this.#texts.delete(chunk)
    }
  }
}
