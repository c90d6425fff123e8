import { hash } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import type { EventFormat } from '#http/core/events.ts'
import { JsonText } from '#http/core/routes/shared.ts'
import { isUnchanged } from '#http/core/routes/versions.ts'
import { expandProductJson } from '#node/shop/catalog/canonical.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Measurement } from '#node/shop/catalog/unit-price.ts'
import type { Currency } from '#util/currencies.ts'
import type { VariantId } from '#util/ids.ts'
import { chooseVariant, toProductQuery } from './actions.ts'
import { productResponse } from './response-schemas.ts'
import { productsQuery } from './schemas.ts'
import { limitToPriorPrices, needsPriorPrice } from './shown-prices.ts'
import { serializePricePerUnit } from './unit-price.ts'

/**
 * Matches each price in a product's JSON. User input cannot match it: option values are strings, not objects,
 * and quotes inside strings are escaped.
 */
const pricePattern = /"(?:price|compareAtPrice|priorPrice)":\{"amount":\d+,"currency":"[A-Z]{3}"/g

/**
 * Matches a variant up to its options, and captures its id. Only a variant has `options` that are an object.
 */
const variantPattern =
  /\{"id":("(?:[^"\\]|\\.)*"),"sku":(?:null|"(?:[^"\\]|\\.)*"),"title":"(?:[^"\\]|\\.)*"(?=,"options":\{)/g

/**
 * Matches either a price in product JSON, capturing its amount, or a `unitPriceMeasurement`, capturing its
 * object.
 */
const measuredPattern = /"price":\{"amount":(\d+)|"unitPriceMeasurement":(\{[^}]*\})/g

/** Adds `pricePerUnit` after each measurement. A variant's price precedes its measurement. */
function addPricesPerUnit(json: string, currency: Currency): string {
  if (!json.includes('"unitPriceMeasurement":{')) return json
  let amount = 0
  return json.replace(measuredPattern, (match, price?: string, measurement?: string) => {
    if (measurement === undefined) {
      amount = Number(price)
      return match
    }
    const perUnit = serializePricePerUnit(amount, JSON.parse(measurement) as Measurement, currency)
    return `${match},"pricePerUnit":${JSON.stringify(perUnit)}`
  })
}

type Availability = Pick<SharedContext['node']['stock'], 'isSoldOut' | 'isBackordered'>

/** Matches the start of a variant, like `variantPattern`, or else a variant's `"requiresShipping":true`. */
const stockPattern = new RegExp(`${variantPattern.source}|"requiresShipping":true`, 'g')

/** Adds `available` to each variant, and `backordered` to those that ship later. */
function addAvailability(json: string, stock: Availability | null): string {
  if (stock === null) return json.replaceAll(',"options":{', ',"available":true,"options":{')
  let id = '' as VariantId
  return json.replace(stockPattern, (match, idJson?: string) => {
    if (idJson === undefined) return stock.isBackordered(id) ? `${match},"backordered":true` : match
    id = JSON.parse(idJson) as VariantId
    return `${match},"available":${!stock.isSoldOut(id)}`
  })
}

/**
 * Adds `digits` (the currency's decimal places) to each price in product JSON, and `available` and
 * `pricePerUnit` to each variant. These fields are not stored, because they would change the hash by which
 * nodes compare their catalogs. Regular expressions are used, because parsing the JSON would dominate the
 * cost of a product list.
 */
function addDerivedFields(json: string, currency: Currency, stock: Availability | null): string {
  const marked = addAvailability(json, stock)
  return addPricesPerUnit(marked.replace(pricePattern, `$&,"digits":${currency.digits}`), currency)
}

/** Returns the JSON of one or more products as the API shows it, with this node's currency and stock. */
export function toApiJson({ catalog, stock }: SharedContext['node'], json: string): string {
  return addDerivedFields(json, catalog.currency(), stock.wasAnySoldOut() ? stock : null)
}

/**
 * Matches the `metadata` object of a product or a variant. It can't match an option or a metadata key that is
 * also named "metadata", because their values are strings.
 */
const metadataPattern = /,"metadata":\{(?:"(?:[^"\\]|\\.)*"[:,]?)*\}/g

const scheduledSalePattern = /,"scheduledSale":\{"price":\{[^}]*\}[^}]*\}/g

function omitPrivateFields(whole: string): string {
  const json = whole.includes('"metadata":{') ? whole.replace(metadataPattern, '') : whole
  return json.includes('"scheduledSale":{') ? json.replace(scheduledSalePattern, '') : json
}

/**
 * Returns a product's JSON for shoppers. It omits the metadata and scheduled sales, and caps compare-at
 * prices as EU law requires (`limitToPriorPrices`). For speed, the JSON is parsed only if that cap can apply.
 */
function toPublicJson(node: SharedContext['node'], whole: string): string {
  const json = omitPrivateFields(whole)
  if (!json.includes('"compareAtPrice":{') || !needsPriorPrice(node)) return json
  return JSON.stringify(limitToPriorPrices(node, JSON.parse(json) as Product))
}

/** Returns a page of products as JSON. Facets are opt-in, because they cost more than the page itself. */
export function serializeProductList(
  node: SharedContext['node'],
  query: z.output<typeof productsQuery>,
  wanted = toProductQuery(query, 'active'),
  audience: 'shoppers' | 'staff' = 'shoppers',
): string {
  const { items, next, total, nearest: found, matchingVariants } = node.search.products(wanted)
  const counts = query.facets === true && {
    ...node.search.facets(wanted),
    ...node.search.variantFacets(wanted),
  }
  const facets = counts ? `,"facets":${JSON.stringify(counts)}` : ''
  const nearest = query.nearest === true ? `,"nearest":${JSON.stringify(found)}` : ''
  const chosen = Object.entries(matchingVariants).map(([handle, ids]) => [handle, chooseVariant(node, ids)])
  const matches = { matchedVariants: Object.fromEntries(chosen) as object, matchingVariants }
  const variants =
    (wanted.q ?? wanted.options ?? chosen[0]) !== undefined ? `,${JSON.stringify(matches).slice(1, -1)}` : ''
  const texts = audience === 'staff' ? items : items.map((json) => toPublicJson(node, json))
  const products = toApiJson(node, texts.join(','))
  const paging = `"next":${JSON.stringify(next)},"total":${total}`
  const version = `"catalogVersion":${node.catalog.version()}`
  return `{"items":[${products}],${paging},${version}${facets}${nearest}${variants}}`
}

/**
 * Returns a product's ETag. It is the catalog version that last changed the product. If variants are sold out
 * or backordered, or compare-at prices are limited, a hash of those facts is appended, because they change
 * the response too.
 */
function formatProductEtag(
  { stock }: SharedContext['node'],
  { catalogVersion, variants }: Product,
  isLimited = false,
): string {
  const lacking = variants.flatMap(({ id }) =>
    stock.isSoldOut(id) ? id : stock.isBackordered(id) ? `+${id}` : [],
  )
  if (lacking.length === 0 && !isLimited) return `"${catalogVersion}"`
  return `"${catalogVersion}-${hash('sha256', JSON.stringify([lacking, isLimited])).slice(0, 12)}"`
}

/** Returns a product's JSON for shoppers, with its ETag. */
export function serializeProduct(node: SharedContext['node'], product: Product) {
  const limited = limitToPriorPrices(node, product)
  return new JsonText(
    toApiJson(node, omitPrivateFields(JSON.stringify(limited))),
    formatProductEtag(node, product, limited !== product),
  )
}

/** Responds with the product and its ETag, or with 304 if the client's copy is current. */
export function toProductResponse(shop: AppContext, context: Context, product: Product): Response {
  const headers = { ETag: formatProductEtag(shop.node, product) }
  if (isUnchanged(context, headers.ETag)) return shop.responses.empty(304, headers)
  return shop.responses.jsonText(toApiJson(shop.node, JSON.stringify(product)), 200, headers)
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
    const stock: Availability = { isSoldOut: (id) => gone.has(id), isBackordered: (id) => later.has(id) }
    const json = product && addDerivedFields(expandProductJson(product), currency, stock)
    return { product: { handle: subject, now: JSON.parse(json ?? 'null') as unknown } }
  },
}
