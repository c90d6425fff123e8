/** Lists variants with their stock, for the API and the admin pages. */

import { setImmediate } from 'node:timers/promises'
import { z } from '@hono/zod-openapi'
import type { AppContext } from '#http/core/context.ts'
import { pageQuery } from '#http/core/routes/request-schemas.ts'
import { toProductQuery, parseProducts } from '#http/shop/catalog/actions.ts'
import { filterText, handleField, skuField } from '#http/shop/catalog/schemas.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { variantsMax } from '#node/shop/catalog/variant.ts'
import {
  canSell,
  lowQuantityMax,
  toStockItem,
  trackedFilterSchema,
  type StockItem,
  type StockLevel,
  type TrackedFilter,
  type StockConflict,
} from '#node/shop/stock/stock.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { rethrowUnless } from '#util/errors.ts'
import { invalidField } from '#util/field-errors.ts'
import type { VariantId } from '#util/ids.ts'
import { barcodeField, loadBarcodes, storeField } from './naming.ts'

/** The query of the stock list. */
export const stockQuery = pageQuery.extend({
  q: filterText.describe('Only the variants of the products that this search finds'),
  handle: handleField.optional(),
  sku: skuField.optional(),
  barcode: barcodeField.optional(),
  store: storeField,
  state: z
    .enum([...trackedFilterSchema.options, 'untracked'])
    .optional()
    .describe(
      `\`low\`: tracked, with ${lowQuantityMax} units or fewer. ` +
        'A short or empty page may still have a `next`',
    ),
})
type StockQuery = z.output<typeof stockQuery>

type StockPage = { readonly items: StockItem[]; readonly next: string | null }

/** How many products' stock is read in one step. */
const productsPerStep = 100
/**
 * The most steps for one page. A page ends after this many steps even if it isn't full, which bounds the work
 * when few variants match the filter.
 */
const stepsMax = 50

function hasState(level: StockLevel | null, state: StockQuery['state']): boolean {
  if (state === undefined) return true
  if (level === null) return state === 'untracked'
  if (state === 'low') return level.quantity <= lowQuantityMax
  return state === 'tracked' || (state === 'sold-out' && !canSell(level))
}

/** Returns a product's variants, without their stock. */
export function listVariants({ handle, title, status, variants }: Product): StockItem[] {
  return variants.map(({ id, sku, title: variantTitle }) =>
    toStockItem({ id, sku, handle, title, variantTitle, status }, null),
  )
}

/**
 * Returns the items with their level and their committed units in a stock.
 * @throws `invalid-request` for an unknown store, `no-primary`
 */
export async function readLevels(
  { node }: AppContext,
  items: readonly StockItem[],
  store?: StoreId,
): Promise<StockItem[]> {
  const levels = await node.stock.getLevels(
    items.map(({ variant }) => variant),
    { store },
  )
  return items.map((item, at) => ({ ...item, ...levels[at] }))
}

/**
 * Returns the parts of a cursor, which `pattern` captures.
 * @throws `invalid-request` unless the cursor has the form of this list's cursors
 */
export function parseCursor(cursor: string | undefined, pattern: RegExp): (string | undefined)[] {
  const parts = cursor === undefined ? [] : pattern.exec(cursor)?.slice(1)
  if (parts !== undefined) return parts
  throw invalidField('cursor', 'it does not belong to this list; start again without it')
}

/**
 * Returns a page of the variants whose stock is tracked. It reads the index of stock levels instead of
 * scanning the catalog.
 */
async function listTracked(
  { node }: AppContext,
  filter: TrackedFilter,
  { store, cursor, limit }: StockQuery,
): Promise<StockPage> {
  const [after = ''] = parseCursor(cursor, /^v\.([\w-]+)$/)
  const id = Buffer.from(after, 'base64url').toString().replaceAll('\0', '')
  const found = await node.stock.listTracked(filter, id, limit + 1, { store })
  const last = found.length > limit && found[limit - 1]
  const next = last ? `v.${Buffer.from(last.variant).toString('base64url')}` : null
  return { items: found.slice(0, limit), next }
}

/** Returns a page of the variants of one product (`handle`), or of the variants with one `sku` or `barcode`. */
async function listNamed(
  shop: AppContext,
  { handle, sku, barcode, store, state, cursor, limit }: StockQuery,
): Promise<StockPage> {
  const { catalog } = shop.node
  const first = Number(parseCursor(cursor, /^n\.(\d{1,4})$/)[0] ?? 0)
  const product = handle && catalog.product(handle)
  const bySku = !handle && sku ? catalog.variantsBySku(sku, variantsMax) : []
  const byBarcode =
    barcode === undefined ? undefined : (await loadBarcodes(shop))(barcode).slice(0, variantsMax)
  const named = product ? listVariants(product) : (byBarcode ?? bySku).map((info) => toStockItem(info, null))
  const found = (await readLevels(shop, named.slice(first), store))
    .map((item, at) => ({ item, at: first + at }))
    .filter(({ item }) => (sku === undefined || item.sku === sku) && hasState(item.level, state))
  const following = found[limit]
  return {
    items: found.slice(0, limit).map(({ item }) => item),
    next: following ? `n.${following.at}` : null,
  }
}

/**
 * Returns a page of variants by going through the product list. A cursor is `p.SKIP.AFTER`: the product
 * list's own cursor `AFTER`, and how many variants of the next product to skip.
 */
async function listByProduct(
  shop: AppContext,
  { q = '', store, state, cursor, limit }: StockQuery,
): Promise<StockPage> {
  const { search } = shop.node
  const [skipped = 0, start] = parseCursor(cursor, /^p\.(\d{1,4})\.([\w-]+)?$/)
  const items: StockItem[] = []
  let skip = Number(skipped)
  let after = start
  for (let step = 0; step < stepsMax; step += 1) {
    await search.preparingLists(q)
    const readPage = (count: number) => search.products(toProductQuery({ q, limit: count, cursor: after }))
    const page = readPage(productsPerStep)
    const variants = parseProducts(page).map(listVariants)
    const places = variants.flatMap((own, product) => own.map((_, at) => ({ product, at }))).slice(skip)
    const wanted = variants.flat().slice(skip, state === undefined ? skip + limit + 1 : undefined)
    for (const [index, item] of (await readLevels(shop, wanted, store)).entries()) {
      if (!hasState(item.level, state)) continue
      const { product, at } = places[index]!
      if (items.length === limit)
        return { items, next: `p.${at}.${(product === 0 ? after : readPage(product).next) ?? ''}` }
      items.push(item)
    }
    if (page.next === null) return { items, next: null }
    skip = 0
    after = page.next
    await setImmediate()
  }
  return { items, next: `p.0.${after}` }
}

/**
 * Returns a page of variants with their stock. It is normally in the order of the product list. If the only
 * filter is `tracked`, `low` or `sold-out`, it is in the order of the variant ids.
 * @throws `invalid-request`, `no-primary`
 */
export async function listStock(shop: AppContext, query: StockQuery): Promise<StockPage> {
  const { q = '', handle, sku, barcode, state } = query
  const isNamed = handle !== undefined || sku !== undefined
  const isSearch = q.trim() !== ''
  if (isNamed && isSearch) throw invalidField('q', 'not together with handle or sku')
  if (barcode !== undefined && (isNamed || isSearch))
    throw invalidField('barcode', 'not together with q, handle or sku')
  if (isNamed || barcode !== undefined) return await listNamed(shop, query)
  if (isSearch || state === undefined || state === 'untracked') return await listByProduct(shop, query)
  return await listTracked(shop, state, query)
}

/**
 * Returns the current quantity of each variant whose precondition failed in a stock update. Rethrows any
 * other error.
 */
export function readConflicts(error: unknown): Map<VariantId, number | null> {
  rethrowUnless(error, 'precondition-failed')
  return new Map((error.data['conflicts'] as StockConflict[]).map((one) => [one.variant, one.quantity]))
}
