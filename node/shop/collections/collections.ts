import { SoukError } from '../../util/errors.ts'
import { invalidField, requireValid } from '../../util/field-errors.ts'
import type { Handle } from '../../util/ids.ts'
import { withValues } from '../../util/message.ts'
import { requireRevision } from '../../util/revisions.ts'
import type { CatalogService } from '../catalog/catalog.ts'
import type { SettingsService } from '../settings/settings.ts'
import {
  checkHandles,
  chosenProductsMax,
  collectionSchema,
  collectionsMax,
  collectionsSetting,
  type Collection,
  requireFound,
} from './collection.ts'

/** Reads the collections from the local replica of the settings, and changes them. */
export class CollectionService {
  readonly #settings: SettingsService
  readonly #catalog: CatalogService

  constructor(settings: SettingsService, catalog: CatalogService) {
    this.#settings = settings
    this.#catalog = catalog
  }

  /** All collections, in menu order. */
  get all(): readonly Collection[] {
    return this.#settings.read(collectionsSetting).value
  }

  /** The collections that shoppers see, in menu order. */
  get published(): readonly Collection[] {
    return this.all.filter(({ published }) => published)
  }

  find(handle: string | undefined): Collection | null {
    return this.all.find((collection) => collection.handle === handle) ?? null
  }

  /** @throws `not-found` */
  require(handle: string | undefined): Collection {
    return requireFound(this.find(handle))
  }

  /** @throws `not-found`, also for a collection that is not published */
  requirePublished(handle: string | undefined): Collection {
    const collection = this.find(handle)
    return requireFound(collection?.published === true ? collection : null)
  }

  /**
   * Stores what `change` makes of the current collection, which is null if there is none. It may change the handle. `position` counts from 1.
   * @throws `invalid-request`, `conflict`, and the errors of `change` and of a setting's write
   */
  async put(
    handle: string,
    change: (current: Collection | null) => Collection,
    position?: number,
  ): Promise<Collection> {
    const read = () => this.#settings.read(collectionsSetting)
    return await this.#settings.readModifyWrite(read, async ({ value: collections, revision }) => {
      const index = collections.findIndex((collection) => collection.handle === handle)
      const current = collections[index] ?? null
      const next = collectionSchema.parse(this.#validate(change(current), current))
      const others = collections.filter((collection) => collection !== current)
      if (others.some((other) => other.handle === next.handle))
        throw invalidField(
          'handle',
          withValues('another collection has the handle “{handle}”', { handle: next.handle }),
        )
      if (others.length >= collectionsMax)
        throw new SoukError(
          'conflict',
          withValues('a shop can have at most {count} collections', { count: collectionsMax }),
        )
      const at = position === undefined ? (index < 0 ? others.length : index) : position - 1
      const renames = current === null || next.handle === handle ? [] : [{ from: handle, to: next.handle }]
      await this.#settings.write(collectionsSetting, others.toSpliced(at, 0, next), revision, renames)
      return next
    })
  }

  /** Deletes a collection. Its products stay. @throws `not-found`, `precondition-failed` */
  async delete(handle: string, revision: number | null = null): Promise<void> {
    await this.#settings.update(collectionsSetting, (collections) => {
      const current = requireFound(collections.find((collection) => collection.handle === handle) ?? null)
      requireRevision(current, null, revision)
      return collections.filter((collection) => collection !== current)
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
    // A deleted product keeps its place, so that it returns with the next import.
    const kept = new Set(current?.products)
    const exists = (handle: string): boolean => kept.has(handle) || this.#catalog.hasProduct(handle as Handle)
    requireValid(checkHandles('products', products, exists, 'product'))
    return next
  }
}
