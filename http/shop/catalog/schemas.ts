import { z } from '@hono/zod-openapi'
import type { Context } from 'hono'
import { queryTextLengthMax } from '#http/core/limits.ts'
import { pathId } from '#http/core/routes/input.ts'
import { priceBody } from '#http/core/routes/money.ts'
import { pageQuery, flagSchema, readOnlyField, requestObject } from '#http/core/routes/request-schemas.ts'
import {
  attributeNameLengthMax,
  attributeSchema,
  valueLengthMax,
  attributesMax,
  valuesMax,
} from '#node/shop/catalog/attributes.ts'
import { productFieldsSchema, productStatusSchema, type Product } from '#node/shop/catalog/product.ts'
import {
  taxClassSchema,
  variantSchema,
  variantsMax,
  type Variant,
  variantPatchSchema,
} from '#node/shop/catalog/variant.ts'
import { optionValuesMax, type OptionValue } from '#node/shop/search/product-query.ts'
import { idSchema } from '#util/id-schemas.ts'
import {
  parseHandle,
  parseSku,
  type Handle,
  type Sku,
  parseVariantId,
  type VariantId,
  textIdLengthMax,
} from '#util/ids.ts'
import { focalPointSchema } from '#util/image.ts'
import { metadataPatchSchema } from '#util/metadata.ts'
import { priceAmountMax } from '#util/money.ts'
import { measurementField } from './unit-price.ts'

/** A schema for each field. A schema of the API that lacks one of a product's fields does not compile. */
export type ShapeOf<Fields> = Record<keyof Fields, z.ZodType>
/** A variant, with the fields that the API derives from the stock and from the variant's measurement. */
export type ApiVariant = Omit<Variant, 'reducedAt'> &
  Record<'available' | 'backordered' | 'stores' | 'pricePerUnit', unknown>

/** The length limit of category, vendor, tag and option names. */
const nameLengthMax = 255
const textId = { type: 'string', maxLength: textIdLengthMax } as const
/** A SKU in a request. The SKU schema in node/ is not reused, because it lacks the `.openapi` method. */
export const skuField = idSchema<Sku>(parseSku).openapi({ ...textId, description: 'Stock keeping unit' })
/** A variant's id in a request. */
export const variantField = idSchema<VariantId>(parseVariantId).openapi({
  ...textId,
  description: 'The `id` of a variant',
})
/** The handle of a product in a request body. */
export const handleField = idSchema<Handle>(parseHandle).openapi({
  ...textId,
  description: 'The product’s name in URLs',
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
/** Returns the `option` parameter that selects a value. Filters ignore the colons of a name. */
export function formatOptionFilter({ name, value }: OptionValue): string {
  return `${name.replaceAll(':', ' ').trim()}:${value}`
}

const optionFilter = z
  .string()
  .max(2 * nameLengthMax + 1)
  .regex(/^[^:]*:[^]/, 'expected a name, a colon and a value, such as Size:M')
  .transform((text): OptionValue => {
    const colon = text.indexOf(':')
    return { name: text.slice(0, colon), value: text.slice(colon + 1) }
  })

/** The query of the product list: search, filters, facets and sorting. */
export const productsQuery = pageQuery.extend({
  q: filterText.describe(
    'Search terms, which must all match. ' +
      'Ignores accents, case and the word endings of the shop’s language, ' +
      'and matches prefixes of three or more letters. ' +
      'Also matches option values, a handle, a barcode, and any part of a SKU',
  ),
  nearest: flagSchema
    .optional()
    .describe(
      'If `q` has no results, search for the nearest match, such as another spelling, and add `nearest`',
    ),
  category: filterName,
  tag: filterName,
  vendor: filterName,
  minPrice: priceQuery(
    'The minimum price, in minor units of the response’s currency. Any one variant must be in the range',
  ),
  maxPrice: priceQuery('The maximum price, in minor units'),
  option: z
    .array(optionFilter)
    .max(optionValuesMax)
    .optional()
    .describe(
      'The name and value of an option or an attribute in any case, such as `Size:M`. ' +
        'Repeat it to allow several values of an option, or to require several options. ' +
        'One and the same variant must match `option`, `available` and the price range',
    ),
  available: flagSchema
    .optional()
    .describe('Only products with a variant that is available, or if false, sold out'),
  facets: flagSchema
    .optional()
    .describe(
      'Adds `facets`: categories, vendors, tags, price bands, options and availability to choose from, ' +
        'each with the `total` that this query would have with that choice',
    ),
  sort: z
    .enum(['relevance', 'title', 'price', '-price', 'newest'])
    .optional()
    .describe('Default: `relevance` with `q`, otherwise `title`. `price` uses the cheapest variant'),
})
/** The query of the admin's product list, which can also filter by status. */
export const adminProductsQuery = productsQuery.extend({
  status: productStatusSchema.optional(),
  untaxed: flagSchema.optional().describe('Only products with a variant that is not `taxable`'),
})
/** The query of the catalog's history. */
export const historyQuery = pageQuery.extend({
  handle: idSchema(parseHandle)
    .optional()
    .openapi({ ...textId, description: 'Only changes of this product' }),
})
/**
 * A name with surrounding whitespace removed. The CSV import trims names too, so an untrimmed name would
 * change when it is exported and imported again.
 */
const trimmed = z.string().trim().max(nameLengthMax)
const name = trimmed.min(1)
const fields = productFieldsSchema.shape
const variantShape = variantSchema.shape
/** A variant's tax class. */
export const taxClassField = taxClassSchema.trim().min(1).nullable().describe('Null for the standard rate')
/** The start or end of a sale, converted to UTC. */
export const saleTimeField = z.iso
  .datetime({ offset: true, error: 'must be an RFC 3339 time, such as 2027-01-31T00:00:00+01:00' })
  .startsWith('2', 'must be in the years 2000 to 2999')
  .transform((time) => new Date(time).toISOString())
/** The end of a sale, or null if it has none. */
export const saleEndField = saleTimeField.nullable()
const metadataField = metadataPatchSchema
  .optional()
  .describe('Private to staff. A patch merges it: an empty string or null removes a key')
/** A variant in a product patch. */
export const variantPatchBody = z.strictObject({
  id: variantField
    .optional()
    .describe('Without it, the variant is recognized by its options or its SKU, or else gets a new id'),
  sku: skuField.nullish(),
  title: z.string().max(500).optional().describe('Default: the option values'),
  options: z.record(name, name).optional(),
  price: priceBody.optional(),
  compareAtPrice: priceBody.nullish().describe('The former price'),
  saleEndsAt: saleEndField
    .optional()
    .describe('When `compareAtPrice` becomes the price again. Without this field, a sale keeps its end'),
  scheduledSale: z
    .strictObject({ price: priceBody, startsAt: saleTimeField, endsAt: saleEndField.default(null) })
    .nullish()
    .describe('A sale that begins later. Null cancels it. Without this field, it stays'),
  cost: priceBody.nullish().describe('Without tax. Null removes it. Without this field, it stays'),
  priorPrice: readOnlyField,
  image: z.string().trim().min(1).max(2_000).nullish().describe('The URL of its own image'),
  barcode: name.nullish(),
  weightGrams: variantShape.weightGrams.optional(),
  taxable: variantShape.taxable.optional(),
  requiresShipping: variantShape.requiresShipping.optional(),
  available: readOnlyField,
  backordered: readOnlyField,
  stores: readOnlyField,
  taxClass: taxClassField.optional(),
  unitPriceMeasurement: measurementField.optional(),
  pricePerUnit: readOnlyField,
  ...variantPatchSchema.pick({
    customsCode: true,
    originCountry: true,
    releaseDate: true,
    shippingClass: true,
  }).shape,
  metadata: metadataField,
} satisfies ShapeOf<ApiVariant>)
/** A validated variant of a product body or patch. */
export type VariantBody = z.output<typeof variantPatchBody>
const variantBody = variantPatchBody.extend({ options: z.record(name, name).default({}), price: priceBody })
/** A product's tags. A tag cannot contain a comma, because the CSV format separates tags by commas. */
export const tagsField = z.array(name.regex(/^[^,]*$/, 'a tag has no comma')).max(250)
const imagesField = z
  .array(
    z.strictObject({
      src: z.string().trim().min(1).max(2_000),
      alt: z.string().max(500).default(''),
      focalPoint: focalPointSchema.optional(),
    }),
  )
  .max(250)

const optionsField = z.array(z.strictObject({ name, values: z.array(name).max(variantsMax) })).max(10)

/** An attribute in a request. */
export const attributeField = z.strictObject({
  name: attributeSchema.shape.name.meta({ maxLength: attributeNameLengthMax }),
  values: z.array(attributeSchema.shape.values.element.meta({ maxLength: valueLengthMax })).max(valuesMax),
})
/** The attributes of a product or a vendor in a request. */
export const attributesField = z
  .array(attributeField)
  .max(attributesMax)
  .describe(
    'Replaces all attributes. At most 50, each with 1 to 20 values of one line and up to 2,000 characters',
  )

/** The body that replaces a product (PUT). An absent field gets its default. */
export const productBody = requestObject('ProductBody', {
  handle: handleField.optional(),
  title: fields.title,
  description: fields.description.default(''),
  vendor: trimmed.default(''),
  category: trimmed.default(''),
  tags: tagsField.default([]),
  images: imagesField.default([]),
  status: fields.status.default('active'),
  options: optionsField.optional(),
  attributes: attributesField.optional(),
  variants: z.array(variantBody).min(1).max(variantsMax),
  seoTitle: fields.seoTitle.optional(),
  seoDescription: fields.seoDescription.optional(),
  isGiftCard: fields.isGiftCard,
  metadata: metadataField,
  catalogVersion: readOnlyField,
  updatedAt: readOnlyField,
} satisfies ShapeOf<Product>)

/** The body that patches a product (JSON Merge Patch, RFC 7396). `null` resets a field that has a default. */
export const productPatchBody = requestObject('ProductPatch', {
  handle: handleField.optional(),
  title: fields.title.optional(),
  description: fields.description.nullish(),
  vendor: trimmed.nullish(),
  category: trimmed.nullish(),
  tags: tagsField.nullish(),
  images: imagesField.nullish(),
  status: fields.status.nullish(),
  options: optionsField.nullish(),
  attributes: attributesField.nullish(),
  variants: z
    .array(variantPatchBody)
    .min(1)
    .max(variantsMax)
    .optional()
    .describe('All variants: the others are deleted. Each keeps the fields that it omits'),
  seoTitle: fields.seoTitle.nullish(),
  seoDescription: fields.seoDescription.nullish(),
  isGiftCard: fields.isGiftCard,
  metadata: metadataField,
  catalogVersion: readOnlyField,
  updatedAt: readOnlyField,
} satisfies ShapeOf<Product>)

/**
 * Returns the product handle in the path.
 * @throws `not-found` if it is malformed.
 */
export function pathHandle(context: Context): Handle {
  return pathId(context, 'handle', parseHandle, 'product')
}

/** The error codes with which a conditional write to a product or its stock can fail. */
export const catalogWriteProblems = [
  'not-found',
  'precondition-failed',
  'conflict',
  'no-primary',
  'outcome-unknown',
  'overloaded',
  'disk-full',
] as const
