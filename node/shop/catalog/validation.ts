import type { ErrorCode } from '../../util/errors.ts'
import type { Handle, Sku } from '../../util/ids.ts'
import { productDefaults, type ProductFields, type ProductPatch, type Variant } from './product.ts'

/** Why a product change was rejected. */
export type Rejection = { readonly code: ErrorCode; readonly reason: string }

type PatchVariant = NonNullable<ProductPatch['variants']>[number]

function invalid(reason: string): Rejection {
  return { code: 'invalid-request', reason }
}

/** Fills the fields omitted from a variant patch from the existing variant. */
function mergeVariant(patch: PatchVariant, before: Variant | undefined): Variant | Rejection {
  const price = patch.price ?? before?.price
  if (price === undefined) return invalid(`variant ${patch.sku} is new and has no price`)
  return {
    sku: patch.sku,
    title: patch.title ?? before?.title ?? '',
    options: patch.options ?? before?.options ?? {},
    price,
  }
}

/** Adds to `options` any option names and values that the variants use. */
function addMissingOptions(
  options: ProductFields['options'],
  variants: readonly Variant[],
): ProductFields['options'] {
  const values = new Map(options.map((option) => [option.name, new Set(option.values)]))
  for (const variant of variants) {
    for (const [name, value] of Object.entries(variant.options)) {
      const known = values.get(name) ?? new Set()
      values.set(name, known.add(value))
    }
  }
  return [...values].map(([name, known]) => ({ name, values: [...known] }))
}

/**
 * Applies a patch to a product's fields. `variants` replaces the whole list (as in RFC 7396), but each variant inherits
 * omitted fields from the existing variant with its SKU. If `options` is omitted, it is extended to cover the variants.
 */
export function mergeFields(patch: ProductPatch, before: ProductFields | null): ProductFields | Rejection {
  const title = patch.title ?? before?.title
  if (title === undefined) return invalid('a new product needs a title')
  if (patch.variants === undefined && before === null) return invalid('a new product needs variants')
  const variants: Variant[] = []
  const variantsBefore = new Map((before?.variants ?? []).map((variant) => [variant.sku, variant]))
  for (const variantPatch of patch.variants ?? before?.variants ?? []) {
    const variant = mergeVariant(variantPatch, variantsBefore.get(variantPatch.sku))
    if ('reason' in variant) return variant
    variants.push(variant)
  }
  const base = before ?? productDefaults
  return {
    title,
    description: patch.description ?? base.description,
    vendor: patch.vendor ?? base.vendor,
    category: patch.category ?? base.category,
    tags: [...(patch.tags ?? base.tags)],
    images: [...(patch.images ?? base.images)],
    status: patch.status ?? base.status,
    options: patch.options ?? addMissingOptions([...base.options], variants),
    variants,
  }
}

function checkOptions(fields: ProductFields): Rejection | null {
  const values = new Map(fields.options.map((option) => [option.name, new Set(option.values)]))
  if (values.size < fields.options.length) return invalid('two options have the same name')
  for (const variant of fields.variants) {
    for (const [name, value] of Object.entries(variant.options)) {
      const known = values.get(name)
      if (known === undefined) return invalid(`variant ${variant.sku} has an unknown option ${name}`)
      if (!known.has(value))
        return invalid(`option ${name} of variant ${variant.sku} has an unknown value ${value}`)
    }
  }
  return null
}

/** Validates SKUs, currency and options. Returns null if the product is valid. */
export function validateFields(
  handle: Handle,
  fields: ProductFields,
  currency: string,
  findSkuOwner: (sku: Sku) => Handle | null,
): Rejection | null {
  const seen = new Set<Sku>()
  for (const variant of fields.variants) {
    if (seen.has(variant.sku)) return invalid(`SKU ${variant.sku} occurs twice in the product`)
    seen.add(variant.sku)
    if (variant.price.currency !== currency)
      return invalid(
        `the price of ${variant.sku} is in ${variant.price.currency}, the shop's currency is ${currency}`,
      )
    const owner = findSkuOwner(variant.sku)
    if (owner !== null && owner !== handle)
      return { code: 'conflict', reason: `SKU ${variant.sku} belongs to product ${owner}` }
  }
  return checkOptions(fields)
}
