/**
 * Keeps the ids of the products' texts and of the dictionaries' entries in memory while staff are
 * translating, so that a list of texts needs to read only what has changed since the last list.
 *
 * A large catalog has hundreds of thousands of texts. So the indexes hold none of the texts themselves.
 */

import { type AppContext, defineService } from '#http/core/context.ts'
import { withVendorAttributes } from '#http/shop/catalog/attributes.ts'
import { vendorRecords } from '#node/shop/catalog/vendors.ts'
import { minuteMs } from '#util/durations.ts'
import type { Handle } from '#util/ids.ts'
import { dictionariesOf } from './dictionary.ts'
import type { ChangedRow } from './node/entries.ts'
import { toEntryId, toGeneralId } from './node/entry-ids.ts'
import { listProductTexts } from './node/product-texts.ts'

/** How long an index stays in memory after its last use. */
const indexTtlMs = 15 * minuteMs
/** The most products that a loop reads before it yields to the event loop. */
export const productsPerSlice = 500

const getIndexes = defineService(() => new Map<string, { index: unknown; expiry: NodeJS.Timeout }>())

/** Returns the index with this name, and creates it if it does not exist or has expired. */
function getIndex<Index>(shop: AppContext, name: string, create: () => Index): Index {
  const indexes = getIndexes(shop)
  const { index, expiry } = indexes.getOrInsertComputed(name, () => ({
    index: create(),
    expiry: setTimeout(() => indexes.delete(name), indexTtlMs).unref(),
  }))
  expiry.refresh()
  return index as Index
}

/** Returns whether a text has a letter. A text without any, such as the size "38", needs no translation. */
export function hasLetter(source: string): boolean {
  return /\p{L}/u.test(source)
}

/** The distinct texts of all products, with the attributes of their vendors. */
export class ProductTexts {
  /** The handle of the first product that has each text, by the text's id, in the catalog's order. */
  readonly handles = new Map<string, Handle>()
  /** The ids of the texts that several products have. */
  readonly sharedIds = new Set<string>()
  /** The ids of the texts that need no translation. */
  readonly withoutLetters = new Set<string>()
  /** The hash of each product's row, and the ids of its texts. */
  readonly #products = new Map<Handle, { hash: number; ids: string[]; withoutLetters: string[] }>()
  #byGeneralId: Map<string, string[]> | undefined

  /** Builds the index. It parses only the products that differ from those in the `previous` index. */
  static async build({ node }: AppContext, previous: ProductTexts | undefined): Promise<ProductTexts> {
    const index = new ProductTexts()
    const slice = node.createTimeSlice(productsPerSlice)
    for (const { handle, hash } of node.catalog.allRowHashes()) {
      await slice.step()
      let known = previous && previous.#products.get(handle)
      if (known?.hash !== hash) {
        const product = node.catalog.product(handle)
        const texts = product ? listProductTexts(withVendorAttributes(node, product)) : []
        await slice.step()
        const ids = texts.map(({ source, context }) => toEntryId(source, context))
        known = {
          hash,
          ids: [...new Set(ids)],
          withoutLetters: ids.filter((_, at) => !hasLetter(texts[at]!.source)),
        }
      }
      index.#products.set(handle, known)
      for (const id of known.ids)
        if (index.handles.getOrInsert(id, handle) !== handle) index.sharedIds.add(id)
      for (const id of known.withoutLetters) index.withoutLetters.add(id)
    }
    return index
  }

  /** Iterates over the products in the catalog's order, each with the ids of its distinct texts. */
  listProducts(): MapIterator<[Handle, { readonly ids: readonly string[] }]> {
    return this.#products.entries()
  }

  /** Returns the handles of the products that have a text whose id passes `test`. */
  listHandles(test: (id: string) => boolean): Handle[] {
    return this.#products
      .keys()
      .filter((handle) => this.#products.get(handle)!.ids.some(test))
      .toArray()
  }

  /** Returns the ids of the texts that have the same original as a general entry, in any context. */
  listIds(generalId: string): string[] {
    this.#byGeneralId ??= Map.groupBy(this.handles.keys(), toGeneralId)
    return this.#byGeneralId.get(generalId) ?? []
  }
}

/** Returns the texts of the current catalog. */
export async function readProductTexts(shop: AppContext): Promise<ProductTexts> {
  const state = getIndex(shop, 'products', () => ({ version: '' }) as ProductsState)
  // Don't use the catalog's `changeCount`, which also increases with each saved translation.
  const { generation } = dictionariesOf(shop)
  const vendors = `/${shop.node.records.revision(vendorRecords)}`
  const version = `${shop.node.catalog.version()} ${generation}${vendors}`
  if (state.version !== version) {
    // A product's hash does not cover its vendor, so all products are read again after a change of vendors.
    const previous = state.version.endsWith(vendors) ? state.texts?.catch(() => undefined) : undefined
    state.version = version
    state.texts = (async () => await ProductTexts.build(shop, await previous))()
    state.texts.catch(() => (state.version = ''))
  }
  return await state.texts!
}
type ProductsState = { version: string; texts?: Promise<ProductTexts> }

/** The rows of one kind of records, as of a revision. */
type RowIndex = {
  revision: number
  readonly byId: Map<string, ChangedRow>
  /** The id in each slot. A deletion changes a slot without naming the id that the slot had. */
  readonly bySlot: (string | null)[]
}

/** Returns the current rows of a dictionary or of the edits, by id. */
export async function readRows(shop: AppContext, kind: string): Promise<ReadonlyMap<string, ChangedRow>> {
  const dictionaries = dictionariesOf(shop)
  const create = (): RowIndex => ({ revision: 0, byId: new Map(), bySlot: [] })
  const index = getIndex(shop, `${kind} ${dictionaries.generation}`, create)
  const { byId, bySlot } = index
  for (const slice = shop.node.createTimeSlice(productsPerSlice); ;) {
    await slice.step()
    const rows = dictionaries.listChanged(kind, index.revision)
    if (rows.length === 0) return byId
    for (const row of rows) {
      const replaced = bySlot[row.slot] ?? ''
      if (byId.get(replaced)?.slot === row.slot) byId.delete(replaced)
      bySlot[row.slot] = row.id
      if (row.id !== null) byId.set(row.id, row)
      index.revision = row.revision
    }
  }
}
