import { hash } from 'node:crypto'
import type { Core } from '../../core/wiring.ts'
import { trackReads } from '../../util/read-set.ts'
import { every } from '../../util/timing.ts'
import type { CatalogRows } from '../catalog/rows.ts'
import type { SettingsService } from '../settings/settings.ts'
import { StructureCache } from './cache/cache.ts'
import type { CacheStorage } from './cache/file.ts'
import type { ProductColumns } from './columns.ts'
import type { ProductFacetCounts } from './facets.ts'
import type { TextIndex } from './index/text-index.ts'
import type { ProductLists } from './lists.ts'
import { ProductLoader } from './loader.ts'
import type { ProductQuery, ProductPage, ProductFacets } from './product-query.ts'
import type { ProductRanking } from './ranking.ts'
import { synonyms } from './synonyms.ts'

/** How often changed products are loaded, in the background, into the in-memory index for lists and search. */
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
  readonly #rows: CatalogRows & SearchRows
  readonly #loader: ProductLoader
  /** The results of an overdue index change with every step of its loading. */
  readonly #version = () => (this.#rows.textIndex.isOverdue ? null : this.#rows.products.generation)
  readonly #products = trackReads({
    version: this.#version,
    read: (query: ProductQuery) => this.#rows.lists.page(query),
    fingerprint: ({ items, ...rest }) => hashTexts(JSON.stringify(rest), ...items),
  })
  readonly #facets = trackReads({
    version: this.#version,
    read: (query: ProductQuery) => this.#rows.facets.compute(query),
    fingerprint: (facets) => hashTexts(JSON.stringify(facets)),
  })
  readonly #categories = trackReads({
    version: this.#version,
    read: () => this.#rows.facets.categories(),
    fingerprint: (categories) => hashTexts(JSON.stringify(categories)),
  })

  constructor(core: Core<CatalogRows & SearchRows>, settings: SettingsService, storage: CacheStorage) {
    const { shop, clock, logger, diskSpace } = core
    this.#rows = shop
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
    void this.#loader.load()
    shop.replaced.on(() => void this.#loader.load())
    // Otherwise the first list after an import would block the event loop to load all changed products.
    every(clock, prepareListsIntervalMs, () => void this.#loader.load())
    const loadSynonyms = (): void => {
      shop.ranking.setSynonyms(settings.read(synonyms).value)
      // Increment the generation to invalidate the cached search results.
      shop.products.generation += 1
    }
    loadSynonyms()
    settings.onChange(loadSynonyms)
  }

  /** Sets the shop's locale, whose language decides which words a search treats as forms of one another. */
  setLocale(locale: string): void {
    this.#loader.setLocale(locale)
  }

  /**
   * Returns a promise while products are being loaded into memory, otherwise null. Await it before calling `products`,
   * `facets`, `categories` or `activeHandles`, which would load the rest synchronously. With a search text `q`, it also
   * covers the text index, which takes longer. A search with `nearest` waits only briefly for that.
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

  categories(): { name: string; count: number }[] {
    return this.#categories()
  }

  /** Returns up to `count` handles of active products, starting at offset `first`, for the sitemap. */
  activeHandles(first: number, count: number): string[] {
    return this.#rows.lists.handles(first, count)
  }
}
