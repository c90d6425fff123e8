/** Schemas, limits and revisions of collections. */

import { z } from 'zod'
import type { Product } from '#node/shop/catalog/product.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import { getRevision } from '#node/shop/records/revisions.ts'
import type { ProductQuery, ScopeFilter } from '#node/shop/search/product-query.ts'
import { normalize } from '#node/shop/search/text/characters.ts'
import { lengthsMax, defineImageSchema, trimmed } from '#node/shop/theme/schema/content-fields.ts'
import { notFound } from '#util/errors.ts'
import type { FieldError } from '#util/field-errors.ts'
import { text } from '#util/id-schemas.ts'
import { nested, withValues } from '#util/message.ts'
import { priceAmountMax } from '#util/money.ts'

/** The maximum number of collections. */
export const collectionsMax = 1_000
/** The maximum number of hand-picked products in a collection. A filter may match any number. */
export const chosenProductsMax = 1_000
/** The maximum number of categories, of tags and of vendors in a filter. */
export const filterValuesMax = 20

/** Validates the handle of a new collection. */
export const collectionHandleSchema = trimmed(lengthsMax.handle).regex(
  /^[\p{L}\p{N}][\p{L}\p{M}\p{N}_-]*$/u,
  'use letters, digits and hyphens',
)

/** The sort orders of a collection. `manual` is the order of its chosen products. */
export const collectionSorts = ['manual', 'title', 'price', '-price', 'newest'] as const

function defineSchemas(object: typeof z.object) {
  const image = defineImageSchema(object)
  const names = z.array(trimmed(lengthsMax.name).min(1)).max(filterValuesMax).default([])
  const price = z.int().min(0).max(priceAmountMax).nullable().default(null).describe('Minor units')
  const filter = object({ categories: names, tags: names, vendors: names, minPrice: price, maxPrice: price })
  const collection = object({
    title: trimmed(lengthsMax.title).min(1),
    description: trimmed(lengthsMax.html).default('').describe('HTML'),
    image: image.nullable().default(null),
    filter: filter
      .nullable()
      .default(null)
      .describe('A product must have one value of each list that is not empty, and a price in the range'),
    products: z
      .array(text().min(1).max(lengthsMax.name))
      .max(chosenProductsMax)
      .default([])
      .describe('Without a `filter`: the handles of the chosen products, in order'),
    sort: z.enum(collectionSorts),
    published: z.boolean().default(true).describe('If false, shoppers do not see the collection'),
    inMenu: z.boolean().default(true).describe('Whether the header links to the collection'),
  })
  return { image, collection }
}

/** The schemas of request bodies, which reject unknown fields. */
export const bodySchemas = defineSchemas(z.strictObject as typeof z.object)
const stored = defineSchemas(z.object)

/**
 * The schema of a stored collection. It does not check the handle's characters again, because a node with an
 * older Unicode version might not recognize them as letters.
 */
export const collectionSchema = stored.collection.extend({ handle: text() })
/** A named list of products: those that match a filter, or chosen ones. */
export type Collection = z.output<typeof collectionSchema>
/** The image of a collection or of a section. */
export type Cover = z.output<typeof stored.image>

/** A collection without its chosen products. */
export type CollectionSummary = Omit<Collection, 'products'>

/** The collections, in menu order. */
export const collectionRecords = defineRecords({
  name: 'collections',
  noun: 'collection',
  schema: collectionSchema,
  idField: 'handle',
  countMax: collectionsMax,
  productsField: 'products',
  urlPrefix: '/collections',
  secretFields: [],
})

/** Returns the product query for a collection's active products, in its own sort order. */
export function toCollectionQuery(collection: Collection, limit: number): ProductQuery {
  const { filter, products, sort } = collection
  const key = String(getRevision(collection))
  return {
    scope: filter === null ? { key, handles: products } : { key, filter },
    status: 'active',
    sort,
    limit,
  }
}

type Normalize = (name: string) => string

/**
 * Caches the normalized form of each list in a filter (categories, vendors or tags), per normalization
 * function.
 */
const normalizedLists = new WeakMap<Normalize, WeakMap<readonly string[], ReadonlySet<string>>>()

/**
 * Returns a function that finds the `products` that a collection's filter matches, as a set that has the bit
 * `1n << index` for each. It does not check their status. It indexes the products by their names, so a filter
 * costs one lookup for each name that it lists.
 */
export function createFilterIndex(
  products: readonly (Product | null)[],
  fold: Normalize = normalize,
): (filter: ScopeFilter) => bigint {
  const lists = normalizedLists.getOrInsertComputed(fold, () => new WeakMap())
  const toSet = (names: readonly string[]) => new Set(names.map(fold))
  const group = <Key>(listKeys: (product: Product) => Iterable<Key>): Map<Key, bigint> => {
    const groups = new Map<Key, bigint>()
    for (const [index, product] of products.entries())
      for (const key of product ? listKeys(product) : [])
        groups.set(key, (groups.get(key) ?? 0n) | (1n << BigInt(index)))
    return groups
  }
  const byCategory = group(({ category }) => [fold(category)])
  const byVendor = group(({ vendor }) => [fold(vendor)])
  const byTag = group(({ tags }) => tags.map(fold))
  const byPrice = group(({ variants }) => variants.map(({ price }) => price.amount))
  const findNamed = (wanted: readonly string[], groups: ReadonlyMap<string, bigint>): bigint => {
    // An empty list allows every product, and -1 has every bit.
    let found = wanted.length === 0 ? -1n : 0n
    for (const name of lists.getOrInsertComputed(wanted, toSet)) found |= groups.get(name) ?? 0n
    return found
  }
  return ({ categories, vendors, tags, minPrice, maxPrice }) => {
    const named = findNamed(categories, byCategory) & findNamed(vendors, byVendor) & findNamed(tags, byTag)
    if (named === 0n) return named
    let priced = 0n
    for (const [amount, members] of byPrice)
      if (amount >= (minPrice ?? 0) && amount <= (maxPrice ?? Infinity)) priced |= members
    return named & priced
  }
}

/**
 * Returns the collection.
 * @throws `not-found` if it is null
 */
export function requireFound(collection: Collection | null): Collection {
  if (collection === null) throw notFound('there is no such collection')
  return collection
}

/**
 * Returns a field error for each handle that is listed twice or does not exist. `what` is the noun for the
 * error message, such as `product`.
 */
export function checkHandles(
  field: string,
  handles: readonly string[],
  exists: (handle: string) => boolean,
  what: string,
): FieldError[] {
  const seen = new Set<string>()
  return handles.flatMap((handle, index) => {
    const path = `${field}.${index}`
    if (seen.has(handle))
      return [{ path, message: withValues('this {what} is listed twice', { what: nested(what) }) }]
    seen.add(handle)
    return exists(handle)
      ? []
      : [{ path, message: withValues('there is no {what} “{handle}”', { what: nested(what), handle }) }]
  })
}
