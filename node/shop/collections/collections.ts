import type { CatalogService } from '#node/shop/catalog/catalog.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { requireRevision } from '#node/shop/records/revisions.ts'
import { invalidField, requireValid } from '#util/field-errors.ts'
import type { Handle } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import {
  checkHandles,
  chosenProductsMax,
  type Collection,
  requireFound,
  collectionRecords,
  createFilterIndex,
  type CollectionSummary,
} from './collection.ts'

/** Reads the collections from the local replica, and changes them. */
export class CollectionService {
  readonly #records: RecordService
  readonly #catalog: CatalogService
  readonly #published = new WeakMap<object, readonly CollectionSummary[]>()

  constructor(records: RecordService, catalog: CatalogService) {
    this.#records = records
    this.#catalog = catalog
  }

  /** All collections, in menu order. */
  get all(): readonly CollectionSummary[] {
    return this.#records.list(collectionRecords)
  }

  /** The collections that shoppers see, in menu order. */
  get published(): readonly CollectionSummary[] {
    const { all } = this
    return this.#published.getOrInsertComputed(all, () => all.filter(({ published }) => published))
  }

  /**
   * Returns the published collections that contain the product, in menu order. The product is assumed to be
   * active.
   */
  listShowing(product: Product): CollectionSummary[] {
    const chosen = new Set(this.#records.listIdsWithProduct(collectionRecords, product.handle))
    const findMatches = createFilterIndex([product])
    return this.published.filter(({ handle, filter }) =>
      filter ? findMatches(filter) !== 0n : chosen.has(handle),
    )
  }

  find(handle: string | undefined): Collection | null {
    return this.#records.find(collectionRecords, handle)?.value ?? null
  }

  /**
   * Returns the collection with this handle.
   *
   * @throws `not-found`
   */
  require(handle: string | undefined): Collection {
    return requireFound(this.find(handle))
  }

  /**
   * Returns the published collection with this handle.
   *
   * @throws `not-found`, also for a collection that is not published
   */
  requirePublished(handle: string | undefined): Collection {
    const collection = this.find(handle)
    return requireFound(collection?.published ? collection : null)
  }

  /**
   * Creates or updates a collection. `change` receives the current collection (null if there is none) and
   * returns the new one, which may have a different handle. `position` is the place in the menu, counted from
   * 1.
   *
   * @throws `invalid-request`, `conflict`, and the errors of `change` and of `RecordService.write`
   */
  async put(
    handle: string,
    change: (current: Collection | null) => Collection,
    position?: number,
  ): Promise<Collection> {
    const { value } = await this.#records.write((batch) => {
      const current = this.find(handle)
      const next = this.#validate(change(current), current)
      if (next.handle !== handle && this.find(next.handle) !== null)
        throw invalidField(
          'handle',
          withValues('another collection has the handle “{handle}”', { handle: next.handle }),
        )
      const isMoved = position !== this.#records.findPosition(collectionRecords, handle)
      return batch.put(collectionRecords, next, {
        previousId: handle,
        position: isMoved ? position : undefined,
      })
    })
    return value
  }

  /**
   * Deletes a collection, and removes it from the storefront's theme in the same log entry. The collection's
   * products are not deleted.
   * @throws `not-found`, `precondition-failed`
   */
  async delete(handle: string, revision: number | null = null): Promise<void> {
    await this.#records.write((batch) => {
      requireRevision(this.require(handle), null, revision)
      batch.delete(collectionRecords, handle)
    })
  }

  #validate(next: Collection, current: Collection | null): Collection {
    const { filter, products, sort } = next
    if (filter !== null) {
      if (products.length > 0)
        throw invalidField('products', 'a collection with a filter has no chosen products')
      if (sort === 'manual') throw invalidField('sort', 'only chosen products have a manual order')
      if ((filter.minPrice ?? 0) > (filter.maxPrice ?? Infinity))
        throw invalidField('filter.maxPrice', 'must not be less than the minimum price')
    }
    if (products.length > chosenProductsMax)
      throw invalidField(
        'products',
        withValues('a collection can have at most {count} chosen products', { count: chosenProductsMax }),
      )
    // Accept handles that are already in the collection even if their product was deleted. The product then
    // reappears in the same position if it is imported again.
    const kept = new Set(current?.products)
    const exists = (handle: string): boolean => kept.has(handle) || this.#catalog.hasProduct(handle as Handle)
    requireValid(checkHandles('products', products, exists, 'product'))
    return next
  }
}
