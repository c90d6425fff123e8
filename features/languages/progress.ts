/**
 * Compares the shop's texts with a language's dictionary, to find what is translated, outdated or missing.
 */

import type { AppContext } from '#http/core/context.ts'
import { withVendorAttributes } from '#http/shop/catalog/attributes.ts'
import { parseProduct } from '#node/shop/catalog/canonical.ts'
import { pageLengthMax } from '#util/batches.ts'
import type { Handle } from '#util/ids.ts'
import { toProductContext } from '#util/text-contexts.ts'
import type { TimeSlice } from '#util/timing.ts'
import { dictionariesOf } from './dictionary.ts'
import { productsPerSlice, readProductTexts, readRows, type ProductTexts } from './indexes.ts'
import { getDictionary } from './language.ts'
import { editsKind, type Entry } from './node/entries.ts'
import {
  toEntryId,
  toGeneralId,
  toKindName,
  toOwnSuffix,
  toSharedId,
  toFallbackId,
} from './node/entry-ids.ts'
import { listProductTexts } from './node/product-texts.ts'
import { getPermission, listShopTexts, readText, type ShopText, type State, type Text } from './texts.ts'

/** For each kind of text, the pattern of its places. The first kind that matches applies. */
const placesByKind = {
  products: /^products\//,
  filters: /^(categories|tags|options|attributes|vendors)\//,
  collections: /^collections\//,
  pages: /^pages\//,
  checkout: /^(shipping|taxes|payments)\//,
  theme: /^(brand|theme)\//,
  messages: /^messages\//,
  other: /^/,
}
/** A group of texts by which staff can filter. */
export type Kind = keyof typeof placesByKind
/** All kinds of text. */
export const kinds = Object.keys(placesByKind) as Kind[]

/** Returns the kind of the text in a place. */
export function findKind(place: string): Kind {
  return kinds.find((kind) => placesByKind[kind].test(place))!
}

/**
 * Selects texts. The state `open` means missing or outdated. A filter without a state selects everything
 * except the unused entries. `product` is a handle.
 */
export type Filter = {
  readonly state?: State | 'open' | undefined
  readonly kind?: Kind | undefined
  readonly q?: string | undefined
  readonly product?: string | undefined
}

/**
 * A text in a list. `position` counts the texts in all states, so translating a text does not move the others
 * to another page. `product` is the handle of a product that has the text.
 */
type Listed = {
  readonly id: string
  readonly state: State
  readonly position: number
  readonly product?: string | undefined
}

/** Adds a text under its id. A text that appears in several places keeps the first. */
function addText(byId: Map<string, ShopText>, text: ShopText): void {
  byId.getOrInsert(toEntryId(text.source, text.context), text)
}

/** Returns all texts except those of products by their ids. The vendors alone can have 100,000. */
export async function indexShop(shop: AppContext): Promise<Map<string, ShopText>> {
  const texts = new Map<string, ShopText>()
  await shop.node.createTimeSlice(productsPerSlice).map(listShopTexts(shop), (text) => addText(texts, text))
  return texts
}

/**
 * Returns the texts of a product by their shared ids, or none if there is no such product. They include the
 * attributes of its vendor. Texts other than names have the context of that one product.
 */
export function indexProduct({ node }: AppContext, handle: string): Map<string, ShopText> {
  const product = node.catalog.product(handle as Handle)
  const texts = new Map<string, ShopText>()
  for (const text of product ? listProductTexts(withVendorAttributes(node, product)) : [])
    addText(texts, text)
  for (const [id, text] of texts)
    if (text.context === 'product') texts.set(id, { ...text, context: toProductContext({ handle }) })
  return texts
}

/** Reads the shop's texts, to compare them with the dictionary of `locale`. */
export async function readProgress(shop: AppContext, locale: string): Promise<Progress> {
  return new Progress(shop, locale, await readProductTexts(shop), await indexShop(shop))
}

/**
 * The texts of the shop with their state in one language. Each distinct text appears once, and
 * once more for each product that has its own translation.
 */
export class Progress {
  readonly locale: string
  /** Await its `step` before any long work on a text. */
  readonly slice: TimeSlice
  readonly #shop: AppContext
  readonly #table
  readonly #products: ProductTexts
  /** All texts except those of products. */
  readonly #others: Map<string, ShopText>
  /** It is built when it is first needed. */
  #othersByGeneralId: Map<string, string[]> | undefined
  /** The product that was read last. A product's texts follow each other in a list. */
  #lastProduct = { handle: '', texts: new Map<string, ShopText>() }
  /** The handles by the suffixes of the products' own entries. It is built when it is first needed. */
  #handlesBySuffix: Map<string, Handle> | undefined

  constructor(shop: AppContext, locale: string, products: ProductTexts, others: Map<string, ShopText>) {
    this.locale = locale
    this.slice = shop.node.createTimeSlice(productsPerSlice)
    this.#shop = shop
    this.#table = dictionariesOf(shop)
    this.#products = products
    this.#others = others
  }

  /** Returns the id of a text's entry. */
  toId(source: string, context: string): string {
    return this.#table.toId(source, context)
  }

  #toSuffix(handle: string): string {
    return toOwnSuffix(this.#table.toStoredContext(toProductContext({ handle })))
  }

  /** Returns the product's text that has this id. `hint` is the handle of a product that may have it. */
  #findInProduct(id: string, hint: string | undefined): ShopText | undefined {
    const sharedId = toSharedId(id)
    const suffix = id.slice(sharedId.length)
    let handle = hint ?? this.#products.handles.get(sharedId)
    if (suffix && handle !== undefined && this.#toSuffix(handle) !== suffix) {
      const products = this.#products.listProducts()
      this.#handlesBySuffix ??= new Map(products.map(([one]) => [this.#toSuffix(one), one]))
      handle = this.#handlesBySuffix.get(suffix)
    }
    if (handle === undefined) return undefined
    if (handle !== this.#lastProduct.handle)
      this.#lastProduct = { handle, texts: indexProduct(this.#shop, handle) }
    const text = this.#lastProduct.texts.get(sharedId)
    return text && id.endsWith(':product') && !suffix ? { ...text, context: 'product' } : text
  }

  /**
   * Returns the text with this id, or else the unused entry with this id, or null. It may first yield to the
   * event loop, because one text can cost the reading of a large product.
   */
  async find(id: string, product?: string): Promise<Text | null> {
    await this.slice.step()
    return this.#find(id, product)
  }

  #find(id: string, product?: string): Text | null {
    const shop = this.#shop
    const original = this.#others.get(id) ?? this.#findInProduct(id, product)
    if (original !== undefined) return readText(shop, this.locale, original)
    const entry = shop.node.records.find(getDictionary(shop, this.locale).kind, id)?.value
    if (!entry) return null
    const context = this.#table.fromStoredContext(entry.context)
    return { ...entry, context, state: 'unused', permission: getPermission(context) }
  }

  /** Returns whether several products have the text with this id. */
  isShared(id: string): boolean {
    return this.#products.sharedIds.has(toSharedId(id))
  }

  /**
   * Returns the contexts in which a product's text must be translated so that all products with that text
   * read the translation: the shared context, and that of each product which has its own translation.
   */
  listContexts({ id, source, context }: Text): string[] {
    const sharedId = toSharedId(id)
    if (id === sharedId) return [context]

    const own = this.#products
      .listHandles((one) => one === sharedId)
      .map((handle) => toProductContext({ handle }))
    return ['product', ...own.filter((one) => this.#table.hasOwn(this.locale, this.#table.toId(source, one)))]
  }

  /** Returns the texts that have the same original as the general entry with this id, in any context. */
  async findAll(generalId: string): Promise<Text[]> {
    this.#othersByGeneralId ??= Map.groupBy(this.#others.keys(), toGeneralId)
    const others = this.#othersByGeneralId.get(generalId) ?? []
    const ids = [...new Set([...others, ...this.#products.listIds(generalId)])]
    return (await Array.fromAsync(ids, (id) => this.find(id))).filter((found) => found !== null)
  }

  /** Returns the texts that match a filter in all but their state. */
  async list({ kind, q, product }: Filter): Promise<Listed[]> {
    const shop = this.#shop
    const listed: Listed[] = []
    const matches = q ? await this.#search(q.toLowerCase()) : null
    let position = 0
    const add = (id: string, state: State, ownKind: () => Kind, entryId = id, handle = product): void => {
      position += 1
      if (matches === null || matches.has(toSharedId(id)) || matches.has(entryId))
        if (kind === undefined || kind === ownKind()) listed.push({ id, state, position, product: handle })
    }
    const entries = await readRows(shop, toKindName(this.locale))
    const edits = await readRows(shop, editsKind)
    /** Whether a text needs the entry in each slot. */
    const isUsed = new Uint8Array(entries.values().reduce((end, { slot }) => Math.max(end, slot + 1), 0))
    const findRow = (id: string) => entries.get(id) ?? entries.get(toFallbackId(id))
    /**
     * Returns the entry that serves a text, and the text's state if it has one. See `DictionaryTable.match`.
     */
    const match = (id: string) => {
      const own = findRow(id)
      const earlier = own ? undefined : edits.get(id)?.value
      const row = earlier ? (JSON.parse(String(earlier)) as string[]).map(findRow).find(Boolean) : own
      if (row !== undefined) isUsed[row.slot] = 1
      const state: State | null = !row || row.value === 1 ? null : own ? 'translated' : 'outdated'
      return { entryId: row?.id ?? undefined, state }
    }
    for (const [sharedId, original] of product === undefined ? this.#others : indexProduct(shop, product)) {
      await this.slice.step()
      const { id, state, place } = readText(shop, this.locale, original)
      add(id, state, () => findKind(place), match(id).entryId ?? match(sharedId).entryId)
    }
    if (product !== undefined) return listed
    /** The shared ids of the texts for which some product has its own entry or edit. */
    const owned = new Set<string>()
    for (const rows of [entries, edits])
      for (const id of rows.keys()) if (toSharedId(id) !== id) owned.add(toSharedId(id))
    /** The listed texts that can appear again. */
    const seen = new Set(this.#others.keys())
    for (const [handle, { ids }] of this.#products.listProducts()) {
      await this.slice.step()
      for (const sharedId of ids) {
        const ownId = owned.has(sharedId) && sharedId + this.#toSuffix(handle)
        const id = ownId && match(ownId).entryId ? ownId : sharedId
        if (seen.has(id)) continue
        if (this.#products.sharedIds.has(id)) seen.add(id)
        // Don't list the shared entry as unused, because the next product with this text gets it.
        if (id === ownId) match(sharedId)
        const { entryId, state } = match(id)
        const own = state ?? (this.#products.withoutLetters.has(sharedId) ? 'translated' : 'missing')
        add(id, own, () => (sharedId.endsWith(':product') ? 'products' : 'filters'), entryId, handle)
      }
    }
    // An entry with `isDeleted` has no translation to list.
    const unused = entries.values().filter(({ slot, value }) => isUsed[slot] === 0 && value !== 1)
    for (const id of unused.map((row) => row.id!).toArray()) {
      if (position % 100 === 0) await this.slice.step()
      add(id, 'unused', () => findKind(this.#find(id)?.place ?? ''))
    }
    return listed
  }

  /**
   * Returns the ids of the texts whose original or place contains `q`, and of the entries that contain `q`.
   * It parses only the products and entries whose stored JSON contains `q`.
   */
  async #search(q: string): Promise<Set<string>> {
    const shop = this.#shop
    const contains = (text = ''): boolean => text.toLowerCase().includes(q)
    // A place is not stored, but its segments are.
    const parts = q.split('/').map((part) => JSON.stringify(part).slice(1, -1))
    const mayContain = (json: string): boolean => parts.length > 1 || json.toLowerCase().includes(parts[0]!)
    const ids = new Set<string>()
    for (const [id, text] of this.#others) {
      await this.slice.step()
      if ([text.source, text.place, readText(shop, this.locale, text).builtIn].some(contains)) ids.add(id)
    }
    for (const json of shop.node.catalog.allProductJson()) {
      await this.slice.step()
      if (!mayContain(json)) continue
      const product = parseProduct(json)
      for (const { source, context, place } of listProductTexts(product))
        if ([source, place, product.handle].some(contains)) ids.add(toEntryId(source, context))
    }
    for (const page of this.#table.scan(this.locale)) {
      await this.slice.step()
      for (const { id, details } of page.filter((row) => mayContain(row.details))) {
        const { source, translation } = JSON.parse(details) as Entry
        if (contains(source) || contains(translation)) ids.add(id)
      }
    }
    return ids
  }
}

/** Returns whether a filter's state selects a text in this state. */
function isSelected({ state: wanted }: Filter, state: State): boolean {
  if (wanted === 'open') return state === 'missing' || state === 'outdated'
  return wanted === undefined ? state !== 'unused' : state === wanted
}

/** Yields the texts that a filter selects. */
export async function* filterTexts(progress: Progress, filter: Filter): AsyncGenerator<Text> {
  for (const { id, state, product } of await progress.list(filter)) {
    if (!isSelected(filter, state)) continue
    const text = await progress.find(id, product)
    if (text) yield text
  }
}

/** Returns a page of texts, and how many texts of the filter's kind and search are in each state. */
export async function readPage(progress: Progress, query: Filter & { limit: number; cursor?: unknown }) {
  const counts = { missing: 0, outdated: 0, translated: 0, unused: 0 }
  const items: Text[] = []
  let next: string | null = null
  let length = 0
  for (const { id, state, position, product } of await progress.list(query)) {
    counts[state] += 1
    if (!isSelected(query, state) || position < Number(query.cursor)) continue
    if (items.length === query.limit || length >= pageLengthMax) next ??= String(position)
    else {
      const text = await progress.find(id, product)
      if (text) items.push(text)
      length += JSON.stringify(text).length
    }
  }
  return { items, next, counts }
}
