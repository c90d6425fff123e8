import { z } from 'zod'
import { faultCodes } from '../kit/faults.ts'
import { digestSchema, handleSchema, skuSchema, text } from '../kit/id-schemas.ts'
import type { Handle } from '../kit/ids.ts'
import { currencySchema, priceAmountMax } from '../kit/money.ts'

/** Greatest size of one catalog change as JSON: well under gossipsub's 4 MiB, so that it is never dropped. */
export const catalogChangeSizeBytesMax = 512 * 1024
/** Greatest number of products in one catalog change: applying them blocks a node for some 20 ms. */
export const catalogChangeItemsMax = 200

const shortText = text().max(500)
const variantSchema = z.object({
  sku: skuSchema,
  title: shortText,
  options: z.record(text().max(255), text().max(255)),
  price: z.object({ amount: z.int().min(0).max(priceAmountMax), currency: currencySchema }),
})
export type Variant = z.infer<typeof variantSchema>

export const productStatusSchema = z.enum(['active', 'draft', 'archived'])
export type ProductStatus = z.infer<typeof productStatusSchema>

/** The fields that an administrator sets. Applying adds version and time. */
export const productFieldsSchema = z.object({
  title: text().trim().min(1).max(500),
  description: text().max(100_000),
  vendor: text().max(255),
  category: text().max(255),
  tags: z.array(text().trim().min(1).max(255)).max(250),
  images: z.array(z.object({ src: text().max(2_000), alt: shortText })).max(250),
  status: productStatusSchema,
  options: z
    .array(z.object({ name: text().min(1).max(255), values: z.array(text().max(255)).max(500) }))
    .max(10),
  variants: z.array(variantSchema).min(1).max(500),
})
export type ProductFields = z.infer<typeof productFieldsSchema>

/** A product as clients see it. */
export type Product = ProductFields & {
  handle: Handle
  /** The catalog version that last changed this product; also its ETag. */
  catalogVersion: number
  /** RFC 3339 UTC. */
  updatedAt: string
}
const productSchema: z.ZodType<Product> = productFieldsSchema.extend({
  handle: handleSchema,
  catalogVersion: z.int().min(1),
  updatedAt: text().max(40),
})

/** A variant in which absent fields keep what the variant of the same SKU has now. */
const variantPatchSchema = z.object({
  sku: skuSchema,
  title: variantSchema.shape.title.optional(),
  options: variantSchema.shape.options.optional(),
  price: variantSchema.shape.price.optional(),
})
const productPatchSchema = productFieldsSchema
  .omit({ variants: true })
  .partial()
  .extend({ variants: z.array(variantPatchSchema).min(1).max(500).optional() })
export type ProductPatch = z.infer<typeof productPatchSchema>

/** One upsert or deletion. `ifMatch`: the catalogVersion the writer saw, `'*'` any existing, `'none'` must not exist. */
const ifMatchSchema = z.union([z.int().min(0), z.literal('*'), z.literal('none')]).optional()
export const productChangeSchema = z.discriminatedUnion('op', [
  /** Absent fields keep their values; a product that does not exist is created with defaults. */
  z.object({
    op: z.literal('merge'),
    handle: handleSchema,
    fields: productPatchSchema,
    ifMatch: ifMatchSchema,
  }),
  z.object({
    op: z.literal('replace'),
    handle: handleSchema,
    fields: productFieldsSchema,
    ifMatch: ifMatchSchema,
  }),
  z.object({ op: z.literal('delete'), handle: handleSchema, ifMatch: ifMatchSchema }),
])
export type ProductChange = z.infer<typeof productChangeSchema>

const productOutcomeSchema = z.object({
  handle: text(),
  outcome: z.enum(['created', 'updated', 'unchanged', 'deleted', 'absent', 'rejected']),
  code: z.enum(faultCodes).optional(),
  reason: text().optional(),
})
export type ProductOutcome = z.infer<typeof productOutcomeSchema>
/** Value of a `catalog.change` result: the version afterwards and one outcome per change, in order. */
export type CatalogChangeResult = { version: number; outcomes: ProductOutcome[] }

/** Fields that the history lists for one change. */
export const fieldChangesMax = 20
/** `field` is a path like `title` or `variants.SKU.price`. The texts are for people, and cut; null when absent. */
const fieldChangeSchema = z.object({
  field: text(),
  before: text().nullable(),
  after: text().nullable(),
})
export type FieldChange = z.infer<typeof fieldChangeSchema>
/** One change of one product. */
export const catalogHistoryEntrySchema = z.object({
  version: z.int().min(1),
  at: text(),
  /** The name that the administrator gave, and the node that was asked. */
  by: text(),
  node: text().nullable(),
  handle: handleSchema,
  change: z.enum(['created', 'updated', 'deleted']),
  fields: z.array(fieldChangeSchema).max(fieldChangesMax),
})
export type CatalogHistoryEntry = z.infer<typeof catalogHistoryEntrySchema>

/** A committed catalog version as it is broadcast and pulled: whole products, so that applying can't differ. */
export const catalogVersionSchema = z.object({
  version: z.int().min(1),
  previousDigest: digestSchema,
  digest: digestSchema,
  changes: z.array(z.object({ handle: handleSchema, product: productSchema.nullable() })).max(1_000),
})
export type CatalogVersionRecord = z.infer<typeof catalogVersionSchema>

/** Of new products. Title and variants have no defaults, so they must be given. */
export const productDefaults = {
  description: '',
  vendor: '',
  category: '',
  tags: [],
  images: [],
  status: 'active',
  options: [],
} as const

/** The title that shops give a product's only variant; it says nothing to a shopper. */
export const singleVariantTitle = 'Default Title'

/** A variant's title in carts and orders: the product's title, plus its own where there is a choice. */
export function fullTitle({ title, variantTitle }: { title: string; variantTitle: string }): string {
  const isSingle = ['', singleVariantTitle, title].includes(variantTitle)
  return isSingle ? title : `${title} – ${variantTitle}`
}
