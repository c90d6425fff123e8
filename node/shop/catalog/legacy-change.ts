/** The product changes of `catalog.change`, the command of releases before 0.10, in which a variant is its SKU. */

import { z } from 'zod'
import { handleSchema, text } from '../../util/id-schemas.ts'
import type { Handle, VariantId } from '../../util/ids.ts'
import { keepsOtherVariants, mergeFields } from './merge.ts'
import { ifMatchSchema, productFieldsSchema, type Product, type ProductChange } from './product.ts'
import { variantAttributes, variantDefaults, variantSchema, type VariantPatch } from './variant.ts'

const variantsMax = 500
const legacyVariant = variantSchema
  .pick({ sku: true, title: true, options: true, price: true })
  .extend({ sku: variantSchema.shape.sku.unwrap() })
const legacyFields = productFieldsSchema.omit({ seoTitle: true, seoDescription: true }).extend({
  options: z
    .array(z.object({ name: text().min(1).max(255), values: z.array(text().max(255)).max(variantsMax) }))
    .max(10),
  variants: z.array(legacyVariant).min(1).max(variantsMax),
})
const legacyVariantPatch = legacyVariant.partial({ title: true, options: true, price: true })
const legacyPatch = legacyFields
  .partial()
  .extend({ variants: z.array(legacyVariantPatch).min(1).max(variantsMax).optional() })

/** Schema of one change of `catalog.change`. */
export const legacyChangeSchema = z.discriminatedUnion('op', [
  z.object({ op: z.literal('merge'), handle: handleSchema, fields: legacyPatch, ifMatch: ifMatchSchema }),
  z.object({ op: z.literal('replace'), handle: handleSchema, fields: legacyFields, ifMatch: ifMatchSchema }),
  z.object({ op: z.literal('delete'), handle: handleSchema, ifMatch: ifMatchSchema }),
])
/** One change of `catalog.change`. */
export type LegacyChange = z.infer<typeof legacyChangeSchema>

/** Converts a change of `catalog.change`, by giving each variant its SKU as id. */
export function fromLegacyChange(change: LegacyChange): ProductChange {
  if (change.op === 'delete') return change
  const variants = change.fields.variants?.map((variant) => ({
    ...variant,
    id: variant.sku as string as VariantId,
  }))
  return { ...change, fields: { ...change.fields, variants } }
}

function hasOnlyLegacyFields(variant: VariantPatch): boolean {
  const isDefault = variantAttributes.every((name) =>
    [undefined, variantDefaults[name]].includes(variant[name] as never),
  )
  return isDefault && [undefined, variant.sku as string].includes(variant.id)
}

/**
 * Converts a change for a cluster that still has members of release 0.9. Returns null if `catalog.change` can't express it.
 * `findProduct` reads the local replica.
 */
export function toLegacyChange(
  change: ProductChange,
  findProduct: (handle: Handle) => Product | null,
): LegacyChange | null {
  if (change.op === 'delete') return change
  const { seoTitle = '', seoDescription = '', variants } = change.fields
  if (seoTitle !== '' || seoDescription !== '' || variants?.every(hasOnlyLegacyFields) === false) return null
  if (variants !== undefined) {
    const skus = new Set(variants.map(({ sku }) => sku))
    const kept = keepsOtherVariants(change) ? (findProduct(change.handle)?.variants ?? []) : []
    if (skus.size < variants.length || kept.some(({ sku }) => !skus.has(sku))) return null
  }
  if (change.op === 'merge') return legacyChangeSchema.safeParse(change).data ?? null
  // A `replace` of `catalog.change` has every field. Parsing drops the ids.
  const merged = mergeFields(change, null, { createId: () => '' as VariantId, isLegacy: false })
  const fields = 'reason' in merged ? change.fields : merged.fields
  return legacyChangeSchema.safeParse({ ...change, fields }).data ?? null
}
