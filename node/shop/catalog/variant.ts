import { z } from 'zod'
import { skuSchema, text, variantIdSchema } from '../../util/id-schemas.ts'
import { currencySchema, priceAmountMax } from '../../util/money.ts'

/** Maximum variants of one product, as at Shopify. */
export const variantsMax = 2_048
/** Maximum weight of a variant: 1,000 metric tons. */
export const weightGramsMax = 1_000_000_000

const priceSchema = z.object({ amount: z.int().min(0).max(priceAmountMax), currency: currencySchema })

/** Schema of a variant. */
export const variantSchema = z.object({
  id: variantIdSchema,
  sku: skuSchema.nullable(),
  title: text().max(500),
  options: z.record(text().max(255), text().max(255)),
  price: priceSchema,
  /** The former price. Pages show it only if it is higher than `price`. */
  compareAtPrice: priceSchema.nullable(),
  /** The URL of the variant's own image. It need not be among the product's images. */
  image: text().min(1).max(2_000).nullable(),
  barcode: text().min(1).max(255).nullable(),
  weightGrams: z.int().min(0).max(weightGramsMax).nullable(),
  taxable: z.boolean(),
  requiresShipping: z.boolean(),
})
/** A purchasable variant of a product. Carts and orders refer to its `id`. */
export type Variant = z.infer<typeof variantSchema>

/** Schema of a variant in a product change. */
export const variantPatchSchema = variantSchema.partial()
/** A variant in a product change. Without an `id`, `matchVariants` decides which variant it is. */
export type VariantPatch = z.infer<typeof variantPatchSchema>

/** The defaults of a variant's optional attributes, in their canonical order. */
export const variantDefaults = {
  compareAtPrice: null,
  image: null,
  barcode: null,
  weightGrams: null,
  taxable: true,
  requiresShipping: true,
} as const satisfies Partial<Variant>
/** The names of a variant's optional attributes. */
export const variantAttributes = Object.keys(variantDefaults) as (keyof typeof variantDefaults)[]

/** Returns a name for a variant in a message: its SKU, or else its option values, title or id. */
export function describeVariant({ id, sku, title, options = {} }: VariantPatch): string {
  return [sku, Object.values(options).join(' / '), title, id].find(Boolean) ?? 'without a name'
}

/** Returns whether a variant's id equals its SKU, as it does for every variant of a release before 0.10. */
export function isIdSku({ id, sku }: Pick<Variant, 'id' | 'sku'>): boolean {
  return (id as string) === sku
}
