import { hash } from 'node:crypto'
import type { Core } from '#node/core/core.ts'
import { attributeSetting } from '#node/shop/catalog/attribute-setting.ts'
import type { SettingsService } from '#node/shop/settings/settings.ts'
import type { StockRows } from '#node/shop/stock/stock-table.ts'
import { trackReads } from '#util/read-set.ts'
import { every, repeatingTask, yieldToEventLoop, yieldToTimers } from '#util/timing.ts'
import { cachedRowsMin, StructureCache } from './cache/cache.ts'
import type { CacheStorage } from './cache/file.ts'
import type { Cacheable } from './cache/parts.ts'
import { ProductLoader } from './loader.ts'
import type { OptionFacet, ProductQuery } from './product-query.ts'
import type { RelatedQuery } from './related.ts'
import { type ProductSource, TranslatedProducts, type Translations } from './source.ts'
import type { SearchStructures } from './structures.ts'
import { synonyms } from './synonyms.ts'

/**
 * How often changed products are loaded, in the background, into the in-memory index for lists and search.
 */
const prepareListsIntervalMs = 400

/** The structures of the shop's own language, and the function that creates those of another language. */
export type SearchRows = SearchStructures & {
  readonly createSearchStructures: (source: ProductSource) => SearchStructures
}

function hashTexts(...texts: readonly string[]): string {
  return hash('sha256', texts.join('\n'), 'base64')
}

const hashJson = (value: unknown): string => hashTexts(JSON.stringify(value))

/** The cache files of all languages. They share one list, because only one file may be written at a time. */
type CacheFiles = { readonly storage: CacheStorage; readonly caches: StructureCache[] }
/** A language other than the shop's own. */
type OtherLanguage = { readonly locale: string; readonly products: TranslatedProducts }

/** Creates the cache files of one language, and keeps them saved. */
function createCaches(
  { shop, clock, logger, diskSpace }: Core<SearchRows>,
  files: CacheFiles,
  rows: SearchStructures,
  other?: OtherLanguage,
) {
  const findRowsEnd = (): number => rows.productColumns.findRowsEnd()
  const context = { clock, logger, storage: files.storage, diskSpace, findRowsEnd }
  // After a restore or a recovery, the same revision of a dictionary can have other translations.
  const getHistory = (): string => `${shop.clusterId()} ${shop.timelines.current()?.id}`
  const create = (name: string, structure: Cacheable): StructureCache =>
    other === undefined
      ? new StructureCache(context, name, structure)
      : new StructureCache(
          context,
          `${name}-${other.locale}`,
          other.products.toCacheable(structure, getHistory),
        )
  const columns = create('search-columns', rows.productColumns)
  const texts = create('search-index', rows.textIndex)
  files.caches.push(columns, texts)
  if (other === undefined) StructureCache.keepSaved(context, files.caches)
  return { columns, texts }
}

/** Lists and searches the products of the local replica, in one language. */
export class SearchService {
  readonly #core: Core<StockRows & SearchRows>
  readonly #settings: SettingsService
  readonly #files: CacheFiles
  readonly #rows: Pick<StockRows, 'products' | 'availability'> & SearchStructures
  readonly #loader: ProductLoader
  #fullLoads = 0
  /** Whether the structures were freed, because their language is no longer published. */
  #isUnloaded = false
  /**
   * The version under which results may be cached. It is null (not cacheable) while the text index is
   * overdue, because results then change with every step of indexing.
   */
  readonly #version = () => (this.#rows.textIndex.isOverdue ? null : this.#rows.products.changeCount)
  readonly #stockVersion = () => {
    const version = this.#version()
    return version === null ? null : `${version} ${this.#rows.availability.flipCount}`
  }
  readonly products = this.#trackQueries(
    (query) => this.#rows.lists.page(query),
    ({ items, ...rest }) => hashTexts(JSON.stringify(rest), ...items),
  )
  readonly facets = this.#trackQueries((query) => this.#rows.facets.compute(query), hashJson)
  readonly variantFacets = trackReads({
    version: this.#stockVersion,
    read: (query: ProductQuery) =>
      this.#rows.facets.computeForVariants(query, this.#settings.read(attributeSetting).value.filters),
    fingerprint: hashJson,
  })
  /**
   * Tracks reads of related products. They use the columns without waiting for them to load, so their version
   * also changes as loading progresses.
   */
  readonly #related = trackReads({
    version: () => {
      const { products, availability, lists } = this.#rows
      return `${products.changeCount} ${availability.flipCount} ${lists.relatedVersion}`
    },
    read: (product: RelatedQuery) => {
      void this.#loader.startLists()
      return this.#rows.lists.related(product)
    },
    fingerprint: (handles) => JSON.stringify(handles),
  })
  readonly categories = trackReads({
    version: this.#version,
    read: () => this.#rows.facets.categories(),
    fingerprint: hashJson,
  })

  /** Creates the search of the shop's own language, unless `other` is given. See `createTranslated`. */
  constructor(
    core: Core<StockRows & SearchRows>,
    settings: SettingsService,
    files: CacheFiles,
    other?: OtherLanguage,
  ) {
    const { shop, clock, logger, failedItems, readiness } = core
    this.#core = core
    this.#settings = settings
    this.#files = files
    const { products, availability } = shop
    const rows = { products, availability, ...(other ? shop.createSearchStructures(other.products) : shop) }
    this.#rows = rows
    rows.textIndex.failedItems = failedItems
    const caches = createCaches(core, files, rows, other)
    this.#loader = new ProductLoader(clock, logger, rows.lists, rows.textIndex, caches)
    if (other) this.setLocale(other.locale)
    this.#loadAll()
    shop.replaced.on(() => this.#loadAll())
    // A language that is published later does not affect readiness, because all nodes load it at once.
    if (!other || readiness.reason() === 'starting')
      readiness.addForIngress(() => (this.#fullLoads > 0 ? 'is loading its products' : null))
    // Load changed products in the background. Otherwise the first list request after an import would block
    // the event loop while it loads them all.
    if (other) {
      const follow = () => this.#followLanguage(other.products)
      repeatingTask(core, prepareListsIntervalMs, follow, "can't update the search of a language")
    } else every(clock, prepareListsIntervalMs, () => void this.#loader.load())
    const loadSynonyms = (): void => {
      rows.ranking.setSynonyms(settings.read(synonyms).value)
      // Invalidate the cached search results, which may depend on the old synonyms or the old list of
      // filters.
      products.invalidate()
    }
    loadSynonyms()
    settings.onChange(loadSynonyms)
  }

  /** Keeps the structures of a published language up to date, and frees those of any other language. */
  async #followLanguage(products: TranslatedProducts): Promise<void> {
    // The timers of all languages fire together, and each may load a large product. So the languages take turns.
    await yieldToEventLoop(this.#core.clock)
    const { productColumns, textIndex } = this.#rows
    const isPublished = products.isPublished()
    if (this.#isUnloaded && !isPublished) return
    this.#isUnloaded = false
    if (this.#loader.load() !== null) return
    if (isPublished) return await products.reportOutdated((handles) => productColumns.findIds(handles))
    productColumns.unload()
    textIndex.unload()
    this.#isUnloaded = true
  }

  /**
   * Loads the whole catalog into memory, after the node starts or installs a snapshot. Every product list
   * waits for the load, so the node reports itself as not ready until it is done. Loading the products of an
   * import does not affect readiness, because all nodes would become unready at the same time.
   */
  #loadAll(): void {
    this.#isUnloaded = false
    void this.#loader.load()
    const loading = this.#loader.loadingLists()
    if (loading === null) return
    this.#fullLoads += 1
    void loading.finally(() => (this.#fullLoads -= 1))
  }

  /**
   * Wraps a query so that the response cache can track it. Only queries that filter by availability depend on
   * the stock version, so a change of stock does not invalidate the other queries.
   */
  #trackQueries<Value>(read: (query: ProductQuery) => Value, fingerprint: (value: Value) => string) {
    const plain = trackReads({ version: this.#version, read, fingerprint })
    const withStock = trackReads({ version: this.#stockVersion, read, fingerprint })
    return (query: ProductQuery): Value => (query.available === undefined ? plain : withStock)(query)
  }

  /**
   * Creates a search over the same products in another language. It has structures of its own, which are in
   * memory while the language is published. The search itself stays until the node stops, so create only one
   * for each language.
   */
  createTranslated(locale: string, translations: Translations): SearchService {
    const products = new TranslatedProducts(this.#core.shop.products, translations)
    return new SearchService(this.#core, this.#settings, this.#files, { locale, products })
  }

  /** Returns whether the catalog is so large that a shopper would notice the wait for loading it. */
  isLarge(): boolean {
    return this.#rows.productColumns.findRowsEnd() > cachedRowsMin
  }

  /** Sets the shop's locale, whose language decides which words a search treats as forms of one another. */
  setLocale(locale: string): void {
    this.#loader.setLocale(locale)
  }

  /**
   * Returns a promise while products are being loaded into memory, otherwise null. Await it before calling
   * `products`, `facets`, `categories` or `activeHandles`, which would load the rest synchronously. With a
   * search text `q`, the promise also waits for the text index, which takes longer. With `nearest`, it waits
   * only briefly for the text index.
   */
  preparingLists(q = '', nearest = false): Promise<void> | null {
    if (this.#isUnloaded) this.#loadAll()
    if (q.trim() === '') return this.#loader.loadingLists()
    return nearest ? this.#loader.loadBriefly() : this.#loader.load()
  }

  /**
   * Starts loading the changed products, as `related` would. Unless that is done quickly, it returns a
   * promise for a later tick of the event loop.
   */
  preparingRelated(): Promise<void> | null {
    return this.#loader.startLists() && yieldToTimers(this.#core.clock)
  }

  /**
   * Returns the handles of up to four products like this one. It never waits: while the catalog is loading,
   * there are none.
   */
  related({ handle, category, vendor }: RelatedQuery): string[] {
    return this.#related({ handle, category, vendor })
  }

  /**
   * Returns the options or attributes in use, to suggest them to staff. The response cache doesn't track it.
   */
  listUsed(kind: 'options' | 'attributes'): OptionFacet[] {
    return this.#rows.facets.listUsed(kind)
  }

  /** Returns whether any product has an option or an attribute with this name. Untracked, like `listUsed`. */
  isNameUsed(name: string): boolean {
    return this.#rows.facets.isNameUsed(name)
  }

  /** Returns up to `count` handles of active products, starting at offset `first`, for the sitemap. */
  activeHandles(first: number, count: number): string[] {
    return this.#rows.lists.handles(first, count)
  }
}
