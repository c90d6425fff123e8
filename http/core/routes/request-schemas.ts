/** The schemas of request queries, headers and bodies. They also generate the OpenAPI document. */

import { z } from '@hono/zod-openapi'
import { contactSchema, orderDetailsSchema } from '../../../crdt/order-details.ts'
import { shownCartLengthMax } from '../../../node/shop/carts/cart.ts'
import { productFieldsSchema, productStatusSchema } from '../../../node/shop/catalog/product.ts'
import { taxClassSchema, variantSchema, variantsMax } from '../../../node/shop/catalog/variant.ts'
import { openOrdersSchema, orderPaymentSchema, orderStatusSchema } from '../../../node/shop/orders/order.ts'
import { paymentMethodSchema } from '../../../node/shop/orders/payment-methods.ts'
import { isEmail, toStoredEmail } from '../../../node/util/email.ts'
import { idSchema } from '../../../node/util/id-schemas.ts'
import {
  parseHandle,
  parseSku,
  parseUserId,
  type Handle,
  type Sku,
  parseVariantId,
  type VariantId,
} from '../../../node/util/ids.ts'
import { logLevels } from '../../../node/util/log-level.ts'
import { currencySchema, priceAmountMax } from '../../../node/util/money.ts'
import { addressSchema } from '../../../node/util/postal-address.ts'
import { measurementField } from '../../shop/catalog/unit-price.ts'
import { choiceFields } from '../../shop/quotes/schemas.ts'
import { cursorLengthMax, listLimitDefault, listLimitMax, queryTextLengthMax } from '../limits.ts'

const text = { type: 'string' } as const
/** The length limit of category, vendor, tag and option names. */
const nameLengthMax = 255
/** A SKU in a request. The SKU schema in node/ is not reused, because it lacks the `.openapi` method. */
export const skuField = idSchema<Sku>(parseSku).openapi({ ...text, description: 'Stock keeping unit' })
/** A variant's id in a request. */
export const variantField = idSchema<VariantId>(parseVariantId).openapi({
  ...text,
  description: 'The `id` of a variant',
})
/** The handle of a product in a request body. */
export const handleField = idSchema<Handle>(parseHandle).openapi({
  ...text,
  description: 'The product’s name in URLs',
})

/** An idempotency key in a form. */
export const keyField = z.string().regex(/^[\x21-\x7e]{1,200}$/)
/** The optional Idempotency-Key header. */
export const keyHeader = z.object({ 'Idempotency-Key': z.string().min(1).max(200).optional() })
/** The request headers of a catalog change. */
export const changeHeaders = z
  .object({
    'Souk-Admin': z
      .string()
      .min(1)
      .max(60)
      .optional()
      .describe(
        'With the admin token: your name for the history (percent-encoded UTF-8), `admin` by default',
      ),
  })
  .extend(keyHeader.shape)

/** A boolean query parameter. A name without a value counts as true. */
export const flagSchema = z
  .enum(['true', 'false', '1', '0', ''])
  .transform((value) => value === 'true' || value === '1' || value === '')
  .openapi({ type: 'boolean' })

/** Returns the schema of a `limit` query parameter. */
export function createLimitSchema(max: number, fallback: number) {
  return z
    .string()
    .regex(/^\d{1,4}$/, `a whole number from 1 to ${max}`)
    .transform(Number)
    .pipe(z.int().min(1).max(max))
    .default(fallback)
    .openapi({ type: 'integer', minimum: 1, maximum: max, default: fallback })
}

/** The query parameters for cursor pagination. */
export const pageQuery = z.object({
  limit: createLimitSchema(listLimitMax, listLimitDefault),
  cursor: z.string().min(1).max(cursorLengthMax).optional(),
})

/** A price in a query, in minor units. */
function priceQuery(description: string) {
  return z
    .string()
    .regex(/^\d{1,10}$/, `minor units, a whole number up to ${priceAmountMax}`)
    .transform(Number)
    .pipe(z.int().min(0).max(priceAmountMax))
    .optional()
    .openapi({ type: 'integer', minimum: 0, maximum: priceAmountMax, description })
}

/** The text of a search. */
export const filterText = z.string().max(queryTextLengthMax).optional()
/** The category, tag or vendor to filter by. */
export const filterName = z.string().max(nameLengthMax).optional()
/** The query of the product list: search, filters, facets and sorting. */
export const productsQuery = pageQuery.extend({
  q: filterText.describe(
    'Search terms, which must all match. Ignores accents, case and the word endings of the shop’s language, and matches prefixes ' +
      'of three or more letters. Also matches option values, a handle, a barcode, and any part of a SKU',
  ),
  nearest: flagSchema
    .optional()
    .describe(
      'If `q` has no results, search for the nearest match, such as another spelling, and add `nearest`',
    ),
  category: filterName,
  tag: filterName,
  vendor: filterName,
  minPrice: priceQuery('The minimum price, in minor units. Any one variant must be in the range'),
  maxPrice: priceQuery('The maximum price, in minor units'),
  facets: flagSchema
    .optional()
    .describe(
      'Adds `facets`: categories, vendors, tags and price bands to choose from, each with the `total` that this query ' +
        'would have with that choice',
    ),
  sort: z
    .enum(['relevance', 'title', 'price', '-price', 'newest'])
    .optional()
    .describe('Default: `relevance` with `q`, otherwise `title`. `price` uses the cheapest variant'),
})
/** The query for search suggestions. */
export const suggestionsQuery = z.object({
  q: z.string().max(queryTextLengthMax).describe('The text typed so far'),
})
/** The query of the admin's product list, which can also filter by status. */
export const adminProductsQuery = productsQuery.extend({ status: productStatusSchema.optional() })
/** The query of a shopper's order list. */
export const ordersQuery = pageQuery.extend({ status: orderStatusSchema.optional() })
/** A date (midnight UTC) or a timestamp, normalized to the ISO format that the log stores. */
export const timestampSchema = z
  .union([z.iso.date(), z.iso.datetime({ offset: true })])
  .transform((text) => new Date(text).toISOString())
  .openapi({ type: 'string', description: 'An RFC 3339 date (UTC) or timestamp' })
/** A bound of a period, for `resolvePeriod`. */
const dayOrTimeSchema = z
  .union([z.iso.date(), z.iso.datetime({ offset: true })], 'not an RFC 3339 date or timestamp')
  .openapi({
    type: 'string',
    description: 'An RFC 3339 timestamp, or a date: its start in the shop’s time zone',
  })
/** The filters for orders. An order must match all that are given. */
export const orderFilterQuery = z.object({
  status: orderStatusSchema.optional(),
  payment: orderPaymentSchema.optional(),
  open: openOrdersSchema
    .optional()
    .describe(
      'Only open orders. `paid` includes free ones, and `to-ship` also those paid on delivery. An order with `holds` is only in `on-hold` and `any`',
    ),
  review: z.literal('true').optional().describe('Only the orders that await review after a restore'),
  user: idSchema(parseUserId).optional().openapi(text),
  number: z.string().min(1).max(40).optional().describe('The exact order number'),
  q: z
    .string()
    .min(1)
    .max(queryTextLengthMax)
    .optional()
    .describe(
      'Words that must each be part of the number, contact, note, a title or a SKU, ignoring case and accents. `123` lists S-000123 first. A short or empty page may still have a `next`',
    ),
  from: dayOrTimeSchema.optional(),
  to: dayOrTimeSchema.optional(),
  sort: z.enum(['newest', 'oldest']).optional().describe('Default: newest'),
})
/** The query of the admin's order list. */
export const adminOrdersQuery = pageQuery.extend({ ...orderFilterQuery.shape, local: flagSchema.optional() })
/** The query of the catalog's history. */
export const historyQuery = pageQuery.extend({
  handle: idSchema(parseHandle)
    .optional()
    .openapi({ ...text, maxLength: 255, description: 'Only changes of this product' }),
})
/** The query of a change that can be previewed. */
export const dryRunQuery = z.object({ dryRun: flagSchema.optional() })
/** The query of a catalog import. */
export const importQuery = dryRunQuery.extend({
  copyImages: flagSchema
    .optional()
    .describe('`false` leaves images at other hosts linked. By default they are copied in the background'),
  deleteVariants: flagSchema
    .optional()
    .describe('Delete the variants that the file does not name, of products for which it names some'),
})
/** The query of an export. */
export const exportQuery = z.object({ format: z.enum(['csv', 'jsonl']).default('csv') })

/** The schema of a read-only field. It is accepted and ignored, so a client can send a response back with PUT or PATCH. */
export const readOnlyField = z
  .unknown()
  .optional()
  .describe('Read-only. Accepted and ignored, so that a response can be sent back')
/** The schema of an optional body field that repeats the id in the URL path. Handlers check it with `requireSameAsPath`. */
export const pathField = z.string().optional().describe('If present, it must match the path')

/** A validated email in a request body, as it is stored. */
export const emailField = z
  .string()
  .trim()
  .max(254)
  .overwrite(toStoredEmail)
  .refine(isEmail, 'not a valid email address')
  .openapi({ format: 'idn-email' })

/** The body of a registration. */
export const accountBody = z
  .strictObject({
    email: emailField,
    password: z.string().min(8, 'at least 8 characters').max(200, 'at most 200 characters'),
    name: z.string().trim().min(1).max(200).optional(),
  })
  .openapi('NewAccount')

/** The body of a login. */
export const loginBody = z
  .strictObject({
    email: z.string().min(1).max(254).overwrite(toStoredEmail),
    password: z.string().min(1).max(200),
  })
  .openapi('LogOn')

const knownPassword = loginBody.shape.password
/** The body of a password change. */
export const passwordBody = z
  .strictObject({ current: knownPassword, password: accountBody.shape.password })
  .openapi('NewPassword')
/** The body that requests a password reset. */
export const resetRequestBody = z.strictObject({ email: emailField }).openapi('ForgottenPassword')
/** The body that completes a password reset. */
export const resetBody = z
  .strictObject({ token: z.string().min(1).max(2_000), password: accountBody.shape.password })
  .openapi('ResetPassword')
/** The body that confirms the deletion of an account. */
export const deleteAccountBody = z.strictObject({ password: knownPassword }).openapi('DeleteAccount')

const { address, region, country } = addressSchema.shape
const addressShape = {
  ...addressSchema.shape,
  address: address.describe('Street and number, or the whole address when the fields below are absent'),
  region: region.describe('State or province: its code, such as `NY`, or its name. The code is stored'),
  country: country.describe('ISO 3166-1, two letters. The other fields must follow this country’s rules'),
}
/** The body that saves a postal address. */
export const addressBody = z.strictObject({ ...addressShape, id: pathField }).openapi('Address')
const contact = z.strictObject({ ...contactSchema.shape, ...addressShape }).openapi('Contact')

/** The body that places an order. */
export const orderBody = z
  .strictObject({
    hash: z
      .string()
      .min(1)
      .max(shownCartLengthMax)
      .describe('The `hash` of the cart or quote that the shopper agreed to, or `*` for any'),
    ...orderDetailsSchema.shape,
    contact: contact
      .optional()
      .describe('The recipient. The built-in checkout requires name, email and address'),
    ...choiceFields,
    paymentMethod: z.enum(paymentMethodSchema.options).optional().describe('Default: the first one offered'),
  })
  .openapi('NewOrder')

const shipmentText = z.string().trim().min(1).max(100)
/** The carrier and tracking number of a shipment. */
export const shipmentFields = z
  .strictObject({ carrier: shipmentText.optional(), tracking: shipmentText.optional() })
  .openapi('Shipment')
/** The body that sets a log level. */
export const logLevelBody = z.strictObject({ level: z.enum(logLevels) }).openapi('LogLevel')
/** A trimmed name. The CSV import also trims names, so a stored name survives an export and reimport unchanged. */
const trimmed = z.string().trim().max(nameLengthMax)
const name = trimmed.min(1)
const fields = productFieldsSchema.shape
const attributes = variantSchema.shape
/** An amount of money in a request body. */
export const priceBody = z.strictObject({
  amount: z.int().min(0).max(priceAmountMax),
  currency: currencySchema,
  digits: z.int().optional().describe('If present, it must equal the `digits` of the shop’s amounts'),
})
/** A variant's tax class. */
export const taxClassField = taxClassSchema.trim().min(1).nullable().describe('Null for the standard rate')
/** A variant in a product patch. */
export const variantPatchBody = z.strictObject({
  id: variantField
    .optional()
    .describe('Without it, the variant is recognized by its options or its SKU, or else gets a new id'),
  sku: skuField.nullable().optional(),
  title: z.string().max(500).optional().describe('Default: the option values'),
  options: z.record(name, name).optional(),
  price: priceBody.optional(),
  compareAtPrice: priceBody.nullable().optional().describe('The former price'),
  image: z.string().trim().min(1).max(2_000).nullable().optional().describe('The URL of its own image'),
  barcode: name.nullable().optional(),
  weightGrams: attributes.weightGrams.optional(),
  taxable: attributes.taxable.optional(),
  requiresShipping: attributes.requiresShipping.optional(),
  available: readOnlyField,
  taxClass: taxClassField.optional(),
  unitPriceMeasurement: measurementField.optional(),
  pricePerUnit: readOnlyField,
})
/** A validated variant of a product body or patch. */
export type VariantBody = z.output<typeof variantPatchBody>
const variantBody = variantPatchBody.extend({ options: z.record(name, name).default({}), price: priceBody })
/** A product's tags. A tag cannot contain a comma, because the CSV format separates tags by commas. */
const tagsField = z.array(name.regex(/^[^,]*$/, 'a tag has no comma')).max(250)
const imagesField = z
  .array(z.strictObject({ src: z.string().trim().min(1).max(2_000), alt: z.string().max(500).default('') }))
  .max(250)

const bodyFields = {
  handle: handleField.optional(),
  title: fields.title,
  description: fields.description,
  vendor: trimmed,
  category: trimmed,
  tags: tagsField,
  images: imagesField,
  status: fields.status,
  options: z.array(z.strictObject({ name, values: z.array(name).max(variantsMax) })).max(10),
  variants: z.array(variantBody).min(1).max(variantsMax),
  seoTitle: fields.seoTitle.optional(),
  seoDescription: fields.seoDescription.optional(),
  catalogVersion: readOnlyField,
  updatedAt: readOnlyField,
}
/** The body that replaces a product (PUT). An absent field gets its default. */
export const productBody = z
  .strictObject({
    ...bodyFields,
    description: bodyFields.description.default(''),
    vendor: bodyFields.vendor.default(''),
    category: bodyFields.category.default(''),
    tags: tagsField.default([]),
    images: imagesField.default([]),
    status: bodyFields.status.default('active'),
    options: bodyFields.options.optional(),
  })
  .openapi('ProductBody')
/** A validated `productBody`. */
export type ProductBody = z.output<typeof productBody>

/** The body that patches a product (JSON Merge Patch, RFC 7396). `null` resets a field that has a default. */
export const productPatchBody = z
  .strictObject({
    handle: bodyFields.handle,
    title: bodyFields.title.optional(),
    description: bodyFields.description.nullable().optional(),
    vendor: bodyFields.vendor.nullable().optional(),
    category: bodyFields.category.nullable().optional(),
    tags: tagsField.nullable().optional(),
    images: imagesField.nullable().optional(),
    status: bodyFields.status.nullable().optional(),
    options: bodyFields.options.nullable().optional(),
    variants: z
      .array(variantPatchBody)
      .min(1)
      .max(variantsMax)
      .optional()
      .describe('All variants: the others are deleted. Each keeps the fields that it omits'),
    seoTitle: fields.seoTitle.nullable().optional(),
    seoDescription: fields.seoDescription.nullable().optional(),
    catalogVersion: readOnlyField,
    updatedAt: readOnlyField,
  })
  .openapi('ProductPatch')
/** A validated `productPatchBody`. */
export type ProductPatchBody = z.output<typeof productPatchBody>
