import { hash } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import { hasPermission, type Staff } from '#http/core/auth/roles.ts'
import type { SharedContext, SharedNode } from '#http/core/context.ts'
import { getCurrency } from '#http/core/currencies.ts'
import type { EventFormat } from '#http/core/events.ts'
import { languageProviders } from '#http/core/languages.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { JsonText } from '#http/core/routes/shared.ts'
import { isUnchanged } from '#http/core/routes/versions.ts'
import { parseProduct } from '#node/shop/catalog/canonical.ts'
import {
  productRules,
  selectFields,
  variantRules,
  type Audience,
  type FieldRules,
  type FieldValues,
} from '#node/shop/catalog/fields.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { pageLengthMax, takePage } from '#util/batches.ts'
import { SizedCache } from '#util/cache-budget.ts'
import type { Currency } from '#util/currencies.ts'
import { isMoney, type Money } from '#util/money.ts'
import { ReadSet } from '#util/read-set.ts'
import { chooseVariant, toProductQuery } from './actions.ts'
import { withVendorAttributes } from './attributes.ts'
import { productResponse, variantResponse } from './response-schemas.ts'
import { productsQuery } from './schemas.ts'
import { convertQuery, limitToPriorPrices, toOfferedProduct } from './shown-prices.ts'
import { serializePricePerUnit } from './unit-price.ts'

type Availability = Pick<SharedNode['stock'], 'isSoldOut' | 'isBackordered' | 'listStocking'>

const alwaysAvailable: Availability = {
  isSoldOut: () => false,
  isBackordered: () => false,
  listStocking: () => [],
}

/** Returns, for each audience, the names of the fields of a response that the audience may see. */
function listVisibleFields({ shape }: z.ZodObject, rules: FieldRules): Record<Audience, string[]> {
  const all = Object.keys(shape)
  return {
    'cost-readers': all,
    staff: all.filter((name) => name !== 'cost'),
    shoppers: all.filter((name) => rules[name] !== 'private'),
  }
}

/** Returns the audience to which a staff member or an API key belongs. */
export function toAudience(staff: Staff): Audience {
  return hasPermission(staff, 'costs:read') ? 'cost-readers' : 'staff'
}

const productNames = listVisibleFields(productResponse, productRules)
const variantNames = listVisibleFields(variantResponse, variantRules)

/**
 * Returns a product with only the fields that the audience may see. Each price gains `digits` (the currency's
 * decimal places), and each variant gains `available`, `backordered`, `stores` and `pricePerUnit`. Those
 * fields are not stored, because they would change the hash by which nodes compare their catalogs.
 */
function buildApiProduct(product: Product, audience: Audience, currency: Currency, stock: Availability) {
  const addDigits = (price: Money) => ({ ...price, digits: currency.digits })
  const select = (names: Record<Audience, string[]>, derived: FieldValues, stored: FieldValues) => {
    const fields = selectFields<{ [name: string]: unknown }>(names[audience], derived, stored)
    for (const name of names[audience]) {
      const value = fields[name]
      if (isMoney(value)) fields[name] = addDigits(value)
    }
    return fields
  }
  const variants = product.variants.map((variant) => {
    const { id, price, scheduledSale: sale } = variant
    const stores = variant.requiresShipping ? stock.listStocking(id) : []
    const derived = {
      stores: stores.length === 0 ? undefined : stores,
      available: !stock.isSoldOut(id),
      backordered: (variant.requiresShipping && stock.isBackordered(id)) || undefined,
      pricePerUnit: serializePricePerUnit(price.amount, variant.unitPriceMeasurement, currency),
      scheduledSale: sale && { ...sale, price: addDigits(sale.price) },
    }
    return select(variantNames, derived, variant)
  })
  return select(productNames, { variants }, product) as { variants: typeof variants }
}

/**
 * Returns a product as the API shows it to the audience, with this node's stock. For shoppers, it has the
 * prices of `toOfferedProduct`, and the vendor's attributes are
 * added.
 */
export function toApiProduct(shop: SharedContext, product: Product, audience: Audience) {
  const { node } = shop
  const { stock } = node
  const shown =
    audience === 'shoppers' ? withVendorAttributes(node, toOfferedProduct(shop, product)) : product
  return buildApiProduct(shown, audience, getCurrency(shop), stock.wasAnySoldOut() ? stock : alwaysAvailable)
}

/** The size limit of the cached JSON of listed products, which is enough for about a thousand. */
const listedSizeBytesMax = 4 * 2 ** 20
/** The memory that a cached product takes besides its texts, and that each of its reads takes. */
const listedOverheadBytes = { entry: 500, read: 200 }
const listedByNode = new WeakMap<SharedNode, SizedCache<string, { json: string; reads: ReadSet }>>()

/**
 * Converts an item of a list to the JSON that the API sends. What shoppers get in the shop's own currency is
 * cached, because lists with other filters, sort orders and searches have the same products.
 */
function serializeListed(shop: SharedContext, text: string, audience: Audience): string {
  const serialize = () => JSON.stringify(toApiProduct(shop, JSON.parse(text) as Product, audience))
  if (audience !== 'shoppers' || shop.currencyCode !== undefined) return serialize()
  const cache = listedByNode.getOrInsertComputed(shop.node, () => new SizedCache(listedSizeBytesMax))
  let listed = cache.get(text)
  if (!listed?.reads.verify()) {
    const reads = new ReadSet()
    listed = { json: reads.record(serialize), reads }
    const { entry, read } = listedOverheadBytes
    cache.set(text, listed, entry + read * reads.size + text.length + listed.json.length)
  }
  listed.reads.replay()
  return listed.json
}

/** In another language, a page has at most this many strings, because each may need a translation. */
const translatedStringsMax = 10_000

/**
 * Returns how much of `pageLengthMax` an item's JSON takes as the endpoint at `path` sends it. In another
 * language, that is its length with the translations, plus its share of `translatedStringsMax`.
 */
export function measureSent(shop: SharedContext, json: string, path = ''): number {
  const translator = shop.inOwnLanguage && languageProviders.list(shop)[0]
  if (!translator) return json.length
  const share = (json.split('","').length / translatedStringsMax) * pageLengthMax
  return share > pageLengthMax ? share : share + translator.translateJson(shop, json, path).length
}

/**
 * Returns a page of products as JSON. The page ends early if it would exceed `pageLengthMax` as it is sent,
 * with the vendors' attributes and the translations. Facets are opt-in, because they cost more than the page.
 */
export function serializeProductList(
  shop: SharedContext,
  query: z.output<typeof productsQuery>,
  given = toProductQuery(query, 'active'),
  audience: Audience = 'shoppers',
): string {
  const { node } = shop
  const wanted = convertQuery(shop, given)
  const page = node.search.products(wanted)
  const items = takePage(
    page.items.values().map((text) => serializeListed(shop, text, audience)),
    (text) => measureSent(shop, text),
  )
  const { next, total, nearest, matchingVariants } =
    items.length < page.items.length ? node.search.products({ ...wanted, limit: items.length }) : page
  const chosen = Object.entries(matchingVariants).map(([handle, ids]) => [handle, chooseVariant(node, ids)])
  const hasMatches = (wanted.q ?? wanted.options ?? chosen[0]) !== undefined
  const others = JSON.stringify({
    next,
    total,
    catalogVersion: node.catalog.version(),
    ...(query.facets && { facets: { ...node.search.facets(wanted), ...node.search.variantFacets(wanted) } }),
    ...(query.nearest && { nearest }),
    ...(hasMatches && { matchedVariants: Object.fromEntries(chosen) as object, matchingVariants }),
  })
  return `{"items":[${items.join()}],${others.slice(1)}`
}

/**
 * Returns a product's ETag. It is the catalog version that last changed the product. If variants are sold out,
 * backordered or in a store, compare-at prices are limited, or the vendor has attributes, a hash of those
 * facts is appended, because they change the response too.
 */
function formatProductEtag(
  { stock }: SharedNode,
  { catalogVersion, variants }: Product,
  isLimited = false,
  inherited: readonly object[] = [],
): string {
  const lacking = variants.flatMap(({ id }) => [
    ...(stock.isSoldOut(id) ? [id] : stock.isBackordered(id) ? [`+${id}`] : []),
    ...stock.listStocking(id).map((store) => [id, store]),
  ])
  if (lacking.length + inherited.length === 0 && !isLimited) return `"${catalogVersion}"`
  const facts = JSON.stringify([lacking, isLimited, ...inherited])
  return `"${catalogVersion}-${hash('sha256', facts).slice(0, 12)}"`
}

/** Returns a product's JSON for shoppers, with its ETag. */
export function serializeProduct(shop: SharedContext, product: Product) {
  const { node } = shop
  const inherited = withVendorAttributes(node, product).attributes.slice(product.attributes.length)
  const etag = formatProductEtag(node, product, limitToPriorPrices(node, product) !== product, inherited)
  return new JsonText(JSON.stringify(toApiProduct(shop, product, 'shoppers')), etag)
}

/** Responds with the product and its ETag, or with 304 if the client's copy is current. */
export function toProductResponse({ shop, context, staff }: AdminVisit, product: Product): Response {
  const headers = { ETag: formatProductEtag(shop.node, product) }
  if (isUnchanged(context, headers.ETag)) return shop.responses.empty(304, headers)
  return shop.responses.jsonText(JSON.stringify(toApiProduct(shop, product, toAudience(staff))), 200, headers)
}

/** The `data` of the `product.*` events. */
export const productEvents: EventFormat = {
  subject: 'product',
  fields: {
    product: z
      .object({ handle: z.string(), now: productResponse.nullable() })
      .optional()
      .describe('`now` is the current product, or null if it was deleted'),
  },
  serialize: ({ subject, product, soldOut, backordered }, currency) => {
    const gone = new Set(soldOut)
    const later = new Set(backordered)
    const stock: Availability = {
      ...alwaysAvailable,
      isSoldOut: (id) => gone.has(id),
      isBackordered: (id) => later.has(id),
    }
    const now = product ? buildApiProduct(parseProduct(product), 'staff', currency, stock) : null
    return { product: { handle: subject, now } }
  },
}
