import { z } from 'zod'
import { fieldChangeSchema, fieldChangesMax } from '#util/audit.ts'
import type { ErrorCode } from '#util/errors.ts'
import { digestSchema, handleSchema, text } from '#util/id-schemas.ts'
import type { Handle } from '#util/ids.ts'
import { focalPointSchema } from '#util/image.ts'
import type { Message } from '#util/message.ts'
import { metadataPatchSchema, metadataSchema } from '#util/metadata.ts'
import { attributeSchema } from './attributes.ts'
import { importStampsSchema } from './import-stamps.ts'
import {
  priceHistorySchema,
  variantPatchSchema,
  variantSchema,
  variantsMax,
  singleVariantTitle,
} from './variant.ts'

/**
 * Maximum JSON size of one catalog change, which is that of a log command. It fits the export of the largest
 * product, which also has the stock and the default values that a stored product omits.
 */
export const catalogChangeSizeBytesMax = 3 * 1024 * 1024
/** Maximum products in one catalog change. Applying that many blocks the event loop for about 20 ms. */
export const catalogChangeItemsMax = 200
/** Maximum tags of a product. */
export const tagsMax = 250
/** Maximum length of a product's description. */
export const descriptionLengthMax = 100_000
/**
 * Maximum JSON size of the metadata of a product and its variants together: 256 bytes for each of 2,048
 * variants.
 */
export const productMetadataSizeBytesMax = 512 * 1024
/**
 * Most entries in a product's `imageCopies`, the list of its remote images that were copied into the cluster.
 * The limit is higher than the number of images that fit in a product.
 */
export const imageCopiesMax = 5_000

/** The publication status of a product. Only active products are visible to shoppers. */
export const productStatusSchema = z.enum(['active', 'draft', 'archived'])
/** The publication status of a product. */
export type ProductStatus = z.infer<typeof productStatusSchema>

/**
 * The product fields that an administrator sets, in the order in which they are stored and hashed. The state
 * machine adds `catalogVersion` and `updatedAt`. CONTRIBUTING.md has the recipe for a new field.
 */
export const productFieldsSchema = z.object({
  title: text().trim().min(1).max(500),
  description: text().max(descriptionLengthMax),
  vendor: text().max(255),
  category: text().max(255),
  tags: z.array(text().trim().min(1).max(255)).max(tagsMax),
  images: z
    .array(
      z.object({ src: text().max(2_000), alt: text().max(500), focalPoint: focalPointSchema.optional() }),
    )
    .max(250),
  status: productStatusSchema,
  options: z
    .array(z.object({ name: text().min(1).max(255), values: z.array(text().max(255)).max(variantsMax) }))
    .max(10),
  variants: z.array(variantSchema).min(1).max(variantsMax),
  /**
   * The page's title and description for search engines. If one is empty, pages derive it from the product.
   */
  seoTitle: text().max(500),
  seoDescription: text().max(2_000),
  metadata: metadataSchema.optional(),
  attributes: z.array(attributeSchema),
  /** Set if the product sells gift cards. A change that does not name it keeps it, and false removes it. */
  isGiftCard: z.boolean().optional(),
})
/** The editable fields of a product. */
export type ProductFields = z.infer<typeof productFieldsSchema>

/** A product as the API returns it. */
export type Product = ProductFields & {
  handle: Handle
  /** The catalog version that last changed this product. The ETag begins with it. */
  catalogVersion: number
  /** An RFC 3339 timestamp in UTC. */
  updatedAt: string
}

const imageCopySchema = z.tuple([text().max(16), text().max(100)])
/** The hashed URL of an image at another host, and the URL of its copy in the cluster. */
export type ImageCopy = z.infer<typeof imageCopySchema>

/** A variant as it is stored. An optional field is omitted if it has its default. */
export const storedVariantSchema = variantSchema
  .partial()
  .required({ id: true, sku: true, title: true, options: true, price: true })
  .extend({ priceHistory: priceHistorySchema.optional() })
/**
 * A product as it is stored. An optional field is omitted if it has its default. Never require a further
 * field, because the products that are already stored lack it.
 */
export const storedProductSchema = productFieldsSchema
  .partial()
  .required({
    title: true,
    description: true,
    vendor: true,
    category: true,
    tags: true,
    images: true,
    status: true,
    options: true,
  })
  .extend({
    variants: z.array(storedVariantSchema).min(1).max(variantsMax),
    /**
     * The remote images of this product that were copied into the cluster. If a later change contains one of
     * those remote URLs, the URL is replaced by that of the copy. So importing the same file again does not
     * bring the remote URLs back.
     */
    imageCopies: z.array(imageCopySchema).max(imageCopiesMax).optional(),
    handle: handleSchema,
    catalogVersion: z.int().min(1),
    updatedAt: text().max(40),
  })
/** A product as it is stored, hashed and broadcast. `encodeProduct` says which fields it omits. */
export type StoredProduct = z.infer<typeof storedProductSchema>

const productPatchSchema = productFieldsSchema
  .omit({ variants: true })
  .extend({ metadata: metadataPatchSchema })
  .partial()
  .extend({ variants: z.array(variantPatchSchema).min(1).max(variantsMax).optional() })
/** A partial update of a product. */
export type ProductPatch = z.infer<typeof productPatchSchema>

/**
 * A precondition: the expected `catalogVersion`, `'*'` (the product must exist) or `'none'` (it must not
 * exist).
 */
const ifMatchSchema = z.union([z.int().min(0), z.literal('*'), z.literal('none')]).optional()

export const productChangeSchema = z.discriminatedUnion('op', [
  /** Omitted fields keep their values. A product that does not exist is created with defaults. */
  z.object({
    op: z.literal('merge'),
    handle: handleSchema,
    fields: productPatchSchema,
    /**
     * Renames a product: if a product has this handle, its handle becomes `handle`. `ifMatch` then applies to
     * that product.
     */
    previousHandle: handleSchema.optional(),
    /**
     * If set, the variants that `fields.variants` does not name stay as they are. Otherwise they are deleted.
     */
    keepsOtherVariants: z.literal(true).optional(),
    /**
     * If set, a new product's compare-at prices are accepted as the prices at which it was last sold. Imports
     * set this, because the product's price history is in the previous shop.
     */
    trustsCompareAtPrices: z.literal(true).optional(),
    /** Set by the import of a file, from feature level 5. */
    stamps: importStampsSchema.optional(),
    ifMatch: ifMatchSchema,
  }),
  /** Omitted fields get their defaults. Variants keep their ids. */
  z.object({
    op: z.literal('replace'),
    handle: handleSchema,
    fields: productPatchSchema,
    ifMatch: ifMatchSchema,
  }),
  z.object({ op: z.literal('delete'), handle: handleSchema, ifMatch: ifMatchSchema }),
])
/** An upsert or deletion of one product. */
export type ProductChange = z.infer<typeof productChangeSchema>

/** The outcome of one product change. `code` and `reason` explain a rejection. */
export type ProductOutcome = {
  handle: string
  outcome: 'created' | 'updated' | 'unchanged' | 'deleted' | 'absent' | 'rejected'
  code?: ErrorCode
  reason?: Message
  /** Set if the change gave the product another handle. */
  previousHandle?: string
  /** How many variants the change did not name, and therefore deleted or kept. Absent if 0. */
  variantsDeleted?: number
  variantsKept?: number
  /** How many variants the change made tax-exempt, including new tax-exempt variants. Absent if 0. */
  variantsUntaxed?: number
  /**
   * Set if the change starts or alters a price reduction whose compare-at price is higher than the variant's
   * prior price (its lowest price in the preceding 30 days).
   */
  exceedsPriorPrice?: true
  /** How many variants had their stock changed by an import. Absent if 0. */
  stockUpdated?: number
  /** The positions in the change of the variants that kept their stock, because its precondition failed. */
  stockSkipped?: number[]
}
/**
 * The result of `catalog.write`: the resulting catalog version, and one outcome per change in request order.
 */
export type CatalogChangeResult = { version: number; outcomes: ProductOutcome[] }

export const catalogHistoryEntrySchema = z.object({
  version: z.int().min(1),
  at: text(),
  /** `by` is the administrator's name, and `node` is the node that received the request. */
  by: text(),
  node: text().nullable(),
  handle: handleSchema,
  change: z.enum(['created', 'updated', 'deleted']),
  fields: z.array(fieldChangeSchema).max(fieldChangesMax),
})
/** An entry of the catalog's change history: one change to one product. */
export type CatalogHistoryEntry = z.infer<typeof catalogHistoryEntrySchema>

/** The author of the history entries that replace the URL of a remote image with that of its copy. */
export const imageCopyAuthor = 'image copy'

/**
 * Returns whether an entry of the change history only replaces remote images with their copies. An
 * administrator could be named like `imageCopyAuthor`, so `node` is checked too: it is always set for an
 * administrator's change.
 */
export function isImageCopy({ by, node }: CatalogHistoryEntry): boolean {
  return by === imageCopyAuthor && node === null
}

/**
 * A committed catalog version, as broadcast and pulled. It carries whole products, so every replica gets the
 * same rows.
 */
export const catalogVersionSchema = z.object({
  version: z.int().min(1),
  previousDigest: digestSchema,
  digest: digestSchema,
  changes: z.array(z.object({ handle: handleSchema, product: storedProductSchema.nullable() })).max(1_000),
})
/** A committed catalog version with its changed products. A null product is a deletion. */
export type CatalogVersionRecord = z.infer<typeof catalogVersionSchema>

/**
 * The defaults of a product's fields. A default never changes, because stored products omit the fields that
 * have their defaults.
 */
export const productDefaults = {
  description: '',
  vendor: '',
  category: '',
  tags: [],
  images: [],
  status: 'active',
  options: [],
  seoTitle: '',
  seoDescription: '',
  attributes: [],
} satisfies Required<Omit<ProductFields, 'title' | 'variants' | 'metadata' | 'isGiftCard'>>

/**
 * Returns the title of a cart or order line: the product title, followed by the variant title if that adds
 * anything.
 */
export function fullTitle({ title, variantTitle }: { title: string; variantTitle: string }): string {
  const isSingle = ['', singleVariantTitle, title].includes(variantTitle)
  return isSingle ? title : `${title} – ${variantTitle}`
}
