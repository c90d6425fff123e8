/** The public catalog API. For speed, responses concatenate the stored product JSON instead of parsing it. */

import { hash } from 'node:crypto'
import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import type { NodeApi } from '../../../../node/api.ts'
import type { Product } from '../../../../node/shop/catalog/product.ts'
import type { ProductQuery } from '../../../../node/shop/catalog/queries.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import { omitUndefined } from '../../../../node/util/id-schemas.ts'
import type { AppContext } from '../../../core/context.ts'
import { anybody } from '../../../core/routes/endpoint.ts'
import { pathHandle } from '../../../core/routes/input.ts'
import { productsQuery, suggestionsQuery } from '../../../core/routes/request-schemas.ts'
import {
  createListSchema,
  productResponse,
  moneyResponse,
  pricePerUnitField,
} from '../../../core/routes/response-schemas.ts'
import { getSoldOutTest, serializeProduct } from '../../../core/routes/serializers.ts'
import { isUnchanged } from '../../../core/routes/versions.ts'
import { suggest } from '../../search/store-api.ts'

const facetSchema = z.array(z.object({ name: z.string(), count: z.int() }))
const amount = z.int().describe('Minor units')
const facetsResponse = z
  .object({
    category: facetSchema,
    vendor: facetSchema,
    tag: facetSchema,
    price: z
      .object({
        min: amount,
        max: amount,
        bands: z.array(z.object({ minPrice: amount, maxPrice: amount, count: z.int() })),
      })
      .nullable(),
  })
  .openapi('Facets', { description: 'Only with `facets=true`' })

const categoriesResponse = z.object({ items: facetSchema }).openapi('Categories')

const nearestSchema = z
  .object({
    q: z.string().describe('The query that was used instead'),
    fits: z
      .enum(['all', 'some', 'partial'])
      .describe(
        '`some`: only some of its terms match. `partial`: the search index is being built, so products may be missing',
      ),
  })
  .openapi('Nearest', { description: 'Only with `nearest=true`; null if `q` itself has results' })

const suggestionsSchema = z
  .object({
    products: z.array(
      z.object({
        handle: z.string(),
        title: z.string(),
        variant: z.string().optional().describe('The id of the variant that `q` names, if any'),
        image: z.string().nullable(),
        price: moneyResponse.describe('The price of the cheapest variant'),
        pricePerUnit: pricePerUnitField,
        hasOtherPrices: z.boolean(),
        available: z.boolean().describe('False if every variant is sold out'),
      }),
    ),
    categories: facetSchema,
    total: z.int().describe('The total of `GET /api/products?nearest=true`'),
    nearest: nearestSchema.nullable(),
  })
  .openapi('Suggestions')

/** Response schema of a page of products. */
export const productList = createListSchema(productResponse, {
  total: z.int(),
  catalogVersion: z.int(),
  facets: facetsResponse.optional(),
  nearest: nearestSchema.nullable().optional(),
  matchedVariants: z
    .record(z.string(), z.string())
    .optional()
    .describe(
      'Only with `q`. By handle, the id of the variant that `q` names by an option value, SKU or barcode',
    ),
})

/** Headers that let clients cache a catalog response but require revalidation. */
export const revalidate = { 'Cache-Control': 'no-cache' }

/** Converts the parameters of a product list request to a catalog query. */
export function toProductQuery(
  { facets: _facets, q, sort = 'relevance', ...filters }: z.output<typeof productsQuery>,
  status: ProductQuery['status'],
): ProductQuery {
  const words = q?.trim() ?? ''
  return {
    ...omitUndefined({ ...filters, status }),
    ...(words === '' ? {} : { q: words }),
    // Without search terms there is no relevance to sort by, so sort by title.
    sort: sort === 'relevance' && words === '' ? 'title' : sort,
  }
}

/** Returns a page of products as JSON. Facets are opt-in, because they cost more than the page itself. */
export function serializeProductList(
  node: NodeApi,
  query: z.output<typeof productsQuery>,
  status: ProductQuery['status'],
  wanted = toProductQuery(query, status),
): string {
  const { catalog } = node
  const { items, next, total, nearest: found, matchedVariants } = catalog.products(wanted)
  const facets = query.facets === true ? `,"facets":${JSON.stringify(catalog.facets(wanted))}` : ''
  const nearest = query.nearest === true ? `,"nearest":${JSON.stringify(found)}` : ''
  const variants = wanted.q === undefined ? '' : `,"matchedVariants":${JSON.stringify(matchedVariants)}`
  const products = serializeProduct(items.join(','), catalog.currency(), getSoldOutTest(node))
  return `{"items":[${products}],"next":${JSON.stringify(next)},"total":${total},"catalogVersion":${catalog.version()}${facets}${nearest}${variants}}`
}

/** Returns a product's ETag: the catalog version that last changed it and, if variants are sold out, a hash of their ids. */
export function formatProductEtag({ stock }: NodeApi, { catalogVersion, variants }: Product): string {
  const soldOut = variants.map(({ id }) => id).filter((id) => stock.isSoldOut(id))
  if (soldOut.length === 0) return `"${catalogVersion}"`
  return `"${catalogVersion}-${hash('sha256', JSON.stringify(soldOut)).slice(0, 12)}"`
}

/** Responds with the product and its ETag, or with 304 if the client's copy is current. */
export function toProductResponse(shop: AppContext, context: Context, product: Product): Response {
  const headers = { ETag: formatProductEtag(shop.node, product), ...revalidate }
  if (isUnchanged(context, headers.ETag)) return shop.responses.empty(304, headers)
  return shop.responses.jsonText(
    serializeProduct(JSON.stringify(product), shop.node.catalog.currency(), getSoldOutTest(shop.node)),
    200,
    headers,
  )
}

/** Returns the active product named in the path. @throws `not-found` */
export function activeProduct(shop: AppContext, context: Context): Product {
  const product = shop.node.catalog.product(pathHandle(context))
  if (product?.status !== 'active') throw new SoukError('not-found', 'there is no such product')
  return product
}

/** The public endpoints for products, categories and search suggestions. */
export const catalogRoutes = [
  anybody.get('/api/products', {
    summary: 'List, search and filter active products',
    query: productsQuery,
    responses: { 200: productList },
    handler: ({ shop, query }) =>
      shop.responses.jsonText(serializeProductList(shop.node, query, 'active'), 200, {
        ...revalidate,
      }),
  }),
  anybody.get('/api/products/{handle}', {
    summary: 'Get an active product',
    responses: { 200: productResponse, 304: 'Not modified since the ETag in If-None-Match' },
    problems: ['not-found'],
    handler: ({ shop, context }) => toProductResponse(shop, context, activeProduct(shop, context)),
  }),
  anybody.get('/api/suggestions', {
    summary: 'Suggest products and categories for a partial query',
    query: suggestionsQuery,
    responses: { 200: suggestionsSchema },
    handler: ({ shop, query }) => shop.responses.json(suggest(shop.node, query.q), 200, { ...revalidate }),
  }),
  anybody.get('/api/categories', {
    summary: 'List the categories of active products, with their counts',
    responses: { 200: categoriesResponse },
    handler: ({ shop }) =>
      shop.responses.json({ items: shop.node.catalog.categories() }, 200, { ...revalidate }),
  }),
]
