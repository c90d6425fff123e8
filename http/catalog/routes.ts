/** The catalog as shoppers see it. Stored product texts are joined, never parsed. */
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { withoutAbsent } from '../../node/kit/id-schemas.ts'
import type { Replica } from '../../node/api.ts'
import type { ProductQuery } from '../../node/catalog/queries.ts'
import { Fault } from '../../node/kit/faults.ts'
import type { Endpoint } from '../endpoint.ts'
import { anybody } from '../endpoint.ts'
import { categoriesDocument, facetsDocument, listOf, productDocument } from '../kit/documents.ts'
import { nearestDocument, suggestionsDocument } from './documents.ts'
import { headerOf, pathHandle } from '../kit/input.ts'
import { productsQuery, suggestionsQuery } from '../kit/schemas.ts'
import { serializeProduct } from '../kit/views.ts'
import type { Shop } from '../shop.ts'
import { suggest } from './suggestions.ts'

export const productList = listOf(productDocument, {
  total: z.int(),
  catalogVersion: z.int(),
  facets: facetsDocument.optional(),
  nearest: nearestDocument.nullable().optional(),
})

/** Clients may keep catalog answers, but must ask whether they still hold. */
export const revalidate = { 'Cache-Control': 'no-cache' }

export function productQueryOf(
  { facets: _facets, q, sort = 'relevance', ...filters }: z.output<typeof productsQuery>,
  status: ProductQuery['status'],
): ProductQuery {
  const words = q?.trim() ?? ''
  return {
    ...withoutAbsent({ ...filters, status }),
    ...(words === '' ? {} : { q: words }),
    // Without words no product is more relevant than another.
    sort: sort === 'relevance' && words === '' ? 'title' : sort,
  }
}

/** A page of products as JSON. Facets come only when asked for: they cost more than the page. */
export function listText(
  catalog: Replica['catalog'],
  query: z.output<typeof productsQuery>,
  status: ProductQuery['status'],
): string {
  const wanted = productQueryOf(query, status)
  const { items, next, total, nearest: found } = catalog.products(wanted)
  const facets = query.facets === true ? `,"facets":${JSON.stringify(catalog.facets(wanted))}` : ''
  const nearest = query.nearest === true ? `,"nearest":${JSON.stringify(found)}` : ''
  const products = serializeProduct(items.join(','), catalog.currency())
  return `{"items":[${products}],"next":${JSON.stringify(next)},"total":${total},"catalogVersion":${catalog.version()}${facets}${nearest}}`
}

/** The number of `"catalogVersion":N`. No option or text can match: their values are quoted. */
export function versionOf(productText: string): string {
  return /"catalogVersion":(\d+)/.exec(productText)?.[1] ?? '0'
}

/** Parses only in case of doubt: an option may be named "status". */
export function isActive(productText: string): boolean {
  if (!productText.includes('"status":"draft"') && !productText.includes('"status":"archived"')) return true
  return (JSON.parse(productText) as { status: string }).status === 'active'
}

/** Weak comparison of If-None-Match (RFC 9110, section 13.1.2). */
export function isUnchanged(context: Context, etag: string): boolean {
  const tags = headerOf(context, 'if-none-match')?.split(',') ?? []
  return tags.some((tag) => tag.trim() === '*' || tag.trim().replace(/^W\//, '') === etag)
}

/** The product, or 304. */
export function productAnswer(shop: Shop, context: Context, text: string): Response {
  const headers = { ETag: `"${versionOf(text)}"`, ...revalidate }
  if (isUnchanged(context, headers.ETag)) return shop.answers.empty(304, headers)
  return shop.answers.jsonText(serializeProduct(text, shop.replica.catalog.currency()), 200, headers)
}

/** The stored text of the active product that the path names. Fault `not-found`. */
export function activeProduct(shop: Shop, context: Context): string {
  const text = shop.replica.catalog.productJson(pathHandle(context))
  if (text === null || !isActive(text)) throw new Fault('not-found', 'there is no such product')
  return text
}

export const catalogRoutes: readonly Endpoint[] = [
  anybody.get('/api/products', {
    summary: 'Active products: search, filter, sort',
    query: productsQuery,
    answers: { 200: productList },
    handler: ({ shop, query }) =>
      shop.answers.jsonText(listText(shop.replica.catalog, query, 'active'), 200, { ...revalidate }),
  }),
  anybody.get('/api/products/{handle}', {
    summary: 'One active product',
    answers: { 200: productDocument, 304: 'Not changed since the ETag in If-None-Match' },
    problems: ['not-found'],
    handler: ({ shop, context }) => productAnswer(shop, context, activeProduct(shop, context)),
  }),
  anybody.get('/api/suggestions', {
    summary: 'A few products and categories that match while a shopper types',
    query: suggestionsQuery,
    answers: { 200: suggestionsDocument },
    handler: ({ shop, query }) =>
      shop.answers.json(suggest(shop.replica.catalog, query.q), 200, { ...revalidate }),
  }),
  anybody.get('/api/categories', {
    summary: 'Categories of active products, with their counts',
    answers: { 200: categoriesDocument },
    handler: ({ shop }) =>
      shop.answers.json({ items: shop.replica.catalog.categories() }, 200, { ...revalidate }),
  }),
]
