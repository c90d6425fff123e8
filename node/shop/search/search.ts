import { hash } from 'node:crypto'
import type { Core } from '#node/core/core.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import type { StockRows } from '#node/shop/stock/stock-table.ts'
import type { Clock } from '#util/clock.ts'
import { trackReads } from '#util/read-set.ts'
import { every, yieldToEventLoop } from '#util/timing.ts'
import { StructureCache } from './cache/cache.ts'
import type { CacheStorage } from './cache/file.ts'
import type { ProductColumns } from './columns.ts'
import type { ProductFacetCounts } from './facets.ts'
import type { TextIndex } from './index/text-index.ts'
import type { ProductLists } from './lists.ts'
import { ProductLoader } from './loader.ts'
import type { ProductQuery, ProductPage, ProductFacets, VariantFacets } from './product-query.ts'
import type { ProductRanking } from './ranking.ts'
import type { RelatedQuery } from './related.ts'
import { synonyms } from './synonyms.ts'

/**
 * How often changed products are loaded, in the background, into the in-memory index for lists and search.
 */
const prepareListsIntervalMs = 400

/** The in-memory structures that are derived from the `products` table. */
export type SearchRows = {
  readonly productColumns: ProductColumns
  readonly lists: ProductLists
  readonly facets: ProductFacetCounts
  readonly ranking: ProductRanking
  readonly textIndex: TextIndex
}

function hashTexts(...texts: readonly string[]): string {
  return hash('sha256', texts.join('\n'), 'base64')
}

/** Lists and searches the products of the local replica. */
export class SearchService {
  readonly #rows: StockRows & SearchRows
  readonly #clock: Clock
  readonly #loader: ProductLoader
  #fullLoads = 0
  /** The results of an overdue index change with every step of its loading. */
  readonly #version = () => (this.#rows.textIndex.isOverdue ? null : this.#rows.products.generation)
  readonly #stockVersion = () => {
    const version = this.#version()
    return version === null ? null : `${version} ${this.#rows.availability.flipCount}`
  }
  readonly #products = this.#trackQueries(
    (query) => this.#rows.lists.page(query),
    ({ items, ...rest }) => hashTexts(JSON.stringify(rest), ...items),
  )
  readonly #facets = this.#trackQueries(
    (query) => this.#rows.facets.compute(query),
    (facets) => hashTexts(JSON.stringify(facets)),
  )
  readonly #variantFacets = trackReads({
    version: this.#stockVersion,
    read: (query: ProductQuery) => this.#rows.facets.computeForVariants(query),
    fingerprint: (facets) => hashTexts(JSON.stringify(facets)),
  })
  /** It reads the columns as they are, so its version also follows their loading. */
  readonly #related = trackReads({
    version: () => {
      const { products, availability, lists } = this.#rows
      return `${products.generation} ${availability.flipCount} ${lists.relatedVersion}`
    },
    read: (product: RelatedQuery) => {
      void this.#loader.startLists()
      return this.#rows.lists.related(product)
    },
    fingerprint: (handles) => JSON.stringify(handles),
  })
  readonly #categories = trackReads({
    version: this.#version,
    read: () => this.#rows.facets.categories(),
    fingerprint: (categories) => hashTexts(JSON.stringify(categories)),
  })

  constructor(core: Core<StockRows & SearchRows>, settings: SettingsService, storage: CacheStorage) {
    const { shop, clock, logger, diskSpace } = core
    this.#rows = shop
    this.#clock = clock
    const context = {
      clock,
      logger,
      storage,
      diskSpace,
      findRowsEnd: () => shop.productColumns.findRowsEnd(),
    }
    const columns = new StructureCache(context, 'search-columns', shop.productColumns)
    const texts = new StructureCache(context, 'search-index', shop.textIndex)
    StructureCache.keepSaved(context, [columns, texts])
    this.#loader = new ProductLoader(clock, logger, shop.lists, shop.textIndex, { columns, texts })
    this.#loadAll()
    shop.replaced.on(() => this.#loadAll())
    core.readiness.addForIngress(() => (this.#fullLoads > 0 ? 'is loading its products' : null))
    // Otherwise the first list after an import would block the event loop to load all changed products.
    every(clock, prepareListsIntervalMs, () => void this.#loader.load())
    const loadSynonyms = (): void => {
      shop.ranking.setSynonyms(settings.read(synonyms).value)
      // Increment the generation to invalidate the cached search results.
      shop.products.invalidate()
    }
    loadSynonyms()
    settings.onChange(loadSynonyms)
  }

  /**
   * Loads a catalog that is new to this process. Every list waits for that, so the node is not ready until
   * then. An import is different, because all nodes load it at the same time.
   */
  #loadAll(): void {
    void this.#loader.load()
    const loading = this.#loader.loadingLists()
    if (loading === null) return
    this.#fullLoads += 1
    void loading.then(() => this.#warmUp()).finally(() => (this.#fullLoads -= 1))
  }

  /**
   * Runs the queries of a list page, each in a tick of its own. Until V8 has optimized their loops, they take
   * 200 ms together for 100,000 products.
   */
  async #warmUp(): Promise<void> {
    const { facets, lists } = this.#rows
    const query = { status: 'active', sort: 'title', limit: 1 } as const
    const steps = [
      () => lists.handles(0, 1),
      () => facets.categories(),
      () => facets.compute(query),
      () => facets.computeForVariants(query),
    ]
    for (const step of steps) {
      await yieldToEventLoop(this.#clock)
      // A query would load the products that have changed meanwhile all at once.
      if (this.#loader.startLists() === null) step()
    }
  }

  /**
   * Tracks reads as two sources, so that a change of stock leaves the queries alone that can't depend on it.
   */
  #trackQueries<Value>(read: (query: ProductQuery) => Value, fingerprint: (value: Value) => string) {
    const plain = trackReads({ version: this.#version, read, fingerprint })
    const withStock = trackReads({ version: this.#stockVersion, read, fingerprint })
    return (query: ProductQuery): Value => (query.available === undefined ? plain : withStock)(query)
  }

  /** Sets the shop's locale, whose language decides which words a search treats as forms of one another. */
  setLocale(locale: string): void {
    this.#loader.setLocale(locale)
  }

  /**
   * Returns a promise while products are being loaded into memory, otherwise null. Await it before calling
   * `products`, `facets`, `categories` or `activeHandles`, which would load the rest synchronously. With a
   * search text `q`, it also covers the text index, which takes longer. A search with `nearest` waits only
   * briefly for that.
   */
  preparingLists(q = '', nearest = false): Promise<void> | null {
    if (q.trim() === '') return this.#loader.loadingLists()
    return nearest ? this.#loader.loadBriefly() : this.#loader.load()
  }

  products(query: ProductQuery): ProductPage {
    return this.#products(query)
  }

  facets(query: ProductQuery): ProductFacets {
    return this.#facets(query)
  }

  variantFacets(query: ProductQuery): VariantFacets {
    return this.#variantFacets(query)
  }

  /**
   * Returns the handles of up to four products like this one. It never waits: while the catalog is loading,
   * there are none.
   */
  related({ handle, category, vendor }: RelatedQuery): string[] {
    return this.#related({ handle, category, vendor })
  }

  categories(): { name: string; count: number }[] {
    return this.#categories()
  }

  /** Returns up to `count` handles of active products, starting at offset `first`, for the sitemap. */
  activeHandles(first: number, count: number): string[] {
    return this.#rows.lists.handles(first, count)
  }
}
