import { z } from '@hono/zod-openapi'
import { moneyResponse, optionalMoneyResponse } from '#http/core/routes/money.ts'
import {
  createListSchema,
  metadataResponse,
  timeField,
  responseObject,
} from '#http/core/routes/response-schemas.ts'
import { productStatusSchema, type Product } from '#node/shop/catalog/product.ts'
import { unitNames } from '#node/shop/catalog/unit-price.ts'
import { focalPointSchema } from '#util/image.ts'
import type { ApiVariant, ShapeOf } from './schemas.ts'
import { measurementField } from './unit-price.ts'

/** The response field with the unit price of a variant. */
export const pricePerUnitField = responseObject('PricePerUnit', {
  price: moneyResponse,
  referenceValue: z.int(),
  referenceUnit: z.enum(unitNames),
})
  .optional()
  .describe('The price of a reference amount, such as 1 kg. Absent without a `unitPriceMeasurement`')
const skuResponse = z
  .string()
  .nullable()
  .describe('The merchant’s own code. Several variants may have the same one')
/** The response fields that name the variant of a cart item, an order line or a price change. */
export const variantFields = { variant: z.string().describe('The `id` of the variant'), sku: skuResponse }

/** The response fields of some units of a variant. */
export const unitFields = { ...variantFields, title: z.string(), quantity: z.int() }

/** The response schema of a variant. Responses have exactly these fields, in this order. */
export const variantResponse = z.object({
  id: z.string().describe('Never changes. Carts and orders refer to it'),
  sku: skuResponse,
  title: z.string(),
  available: z.boolean().describe('False if it is sold out. It follows the stock within a second'),
  options: z.record(z.string(), z.string()),
  price: moneyResponse,
  compareAtPrice: optionalMoneyResponse.describe(
    'The former price. In the EU, the public endpoints limit it to `priorPrice`',
  ),
  saleEndsAt: timeField.nullable().describe('When the price returns to the regular one'),
  image: z.string().nullable().describe('The URL of its own image'),
  barcode: z.string().nullable(),
  weightGrams: z.int().nullable(),
  taxable: z.boolean(),
  requiresShipping: z.boolean(),
  backordered: z.literal(true).optional().describe('It sells although none are in stock, and ships later'),
  stores: z
    .array(z.object({ id: z.string(), name: z.string() }))
    .optional()
    .describe('The stores that have it, except in an event. `available` is only about the main stock'),
  taxClass: z.string().nullable().describe('Null for the standard rate'),
  unitPriceMeasurement: measurementField,
  pricePerUnit: pricePerUnitField,
  scheduledSale: z
    .object({ price: moneyResponse, startsAt: timeField, endsAt: timeField.nullable() })
    .optional()
    .describe('Staff only. A sale that has not begun'),
  cost: moneyResponse.optional().describe('What a unit costs the shop. Not for shoppers, packers or events'),
  metadata: metadataResponse.describe('Staff only'),
  priorPrice: moneyResponse
    .optional()
    .describe(
      'The lowest price in the 30 days before the reduction. ' +
        'Absent if it is not reduced, or was not offered then',
    ),
  customsCode: z.string().optional().describe('Staff only. The HS code, with any national digits'),
  originCountry: z.string().optional().describe('The country of origin, such as PT'),
  releaseDate: z.iso.date().optional().describe('Before this day, it is sold as a pre-order'),
  shippingClass: z.string().optional().describe('The id of its shipping class'),
} satisfies ShapeOf<ApiVariant>)

const namedValues = z.array(z.object({ name: z.string(), values: z.array(z.string()) }))

/** The response schema of a product. Responses have exactly these fields, in this order. */
export const productResponse = responseObject('Product', {
  handle: z.string(),
  title: z.string(),
  description: z.string(),
  vendor: z.string(),
  category: z.string(),
  tags: z.array(z.string()),
  images: z.array(
    z.object({ src: z.string(), alt: z.string(), focalPoint: z.object(focalPointSchema.shape).optional() }),
  ),
  status: productStatusSchema,
  options: namedValues,
  attributes: namedValues.describe('The public endpoints append the attributes of the vendor'),
  variants: z.array(variantResponse),
  metadata: metadataResponse.describe('Staff only'),
  seoTitle: z.string(),
  seoDescription: z.string(),
  isGiftCard: z.boolean().optional().describe('Set if its variants are the amounts of gift cards'),
  catalogVersion: z.int(),
  updatedAt: timeField,
} satisfies ShapeOf<Product>)

/** The response schema of one changed field of a product. */
export const fieldChangeSchema = responseObject('FieldChange', {
  field: z.string().describe('Such as `title` or `variants.SKU.price`'),
  before: z.string().nullable(),
  after: z.string().nullable(),
})

/** The response schema of one change in the catalog's history. */
export const catalogHistoryResponse = responseObject('CatalogHistoryEntry', {
  version: z.int().describe('The catalog version that the change created'),
  at: timeField,
  by: z.string().describe('The name of the staff member or API key'),
  node: z.string().nullable().describe('The node that received the request'),
  handle: z.string(),
  change: z.enum(['created', 'updated', 'deleted']),
  fields: z.array(fieldChangeSchema).describe('Values are truncated to 200 characters'),
})

/** The values of a facet, each with its number of products. */
export const facetSchema = z.array(z.object({ name: z.string(), count: z.int() }))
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
    options: z
      .array(z.object({ name: z.string(), values: facetSchema }))
      .describe(
        'The options and attributes that the merchant has chosen as filters, or else the most used options. ' +
          'Values are in the products’ order. A count ignores the option’s own filter',
      ),
    available: z.int().describe('The `total` with `available=true`'),
  })
  .openapi('Facets', { description: 'Only with `facets=true`' })

/**
 * The response schema of the corrected query, such as another spelling, that was used because the original
 * search had no results.
 */
export const nearestSchema = z
  .object({
    q: z.string().describe('The query that was used instead'),
    fits: z
      .enum(['all', 'some', 'partial'])
      .describe(
        '`some`: only some of its terms match. ' +
          '`partial`: the search index is being built, so products may be missing',
      ),
  })
  .openapi('Nearest', { description: 'Only with `nearest=true`; null if `q` itself has results' })

/** Response schema of a page of products. */
export const productListResponse = createListSchema(productResponse, {
  total: z.int(),
  catalogVersion: z.int(),
  facets: facetsResponse.optional(),
  nearest: nearestSchema.nullish(),
  matchingVariants: z
    .record(z.string(), z.array(z.string()))
    .optional()
    .describe(
      'By handle, the ids of the variants that match `q` and the filters, the cheapest first. ' +
        'All variants of a product without an entry match',
    ),
  matchedVariants: z
    .record(z.string(), z.string())
    .optional()
    .describe('By handle, the first of `matchingVariants` that is available, or else the first'),
})
