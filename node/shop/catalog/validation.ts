import type { ErrorCode } from '../../util/errors.ts'
import type { Handle, VariantId } from '../../util/ids.ts'
import { hasTooManyKeys, sumMetadataSizeBytes, tooManyKeys } from '../../util/metadata.ts'
import { productMetadataSizeBytesMax, type ProductFields } from './product.ts'
import { describeVariant, variantsMax, type Variant } from './variant.ts'

/** Why a product change was rejected. */
export type Rejection = { readonly code: ErrorCode; readonly reason: string }

/** Returns a rejection with the code `invalid-request`. */
export function invalid(reason: string): Rejection {
  return { code: 'invalid-request', reason }
}

function checkOptions(fields: ProductFields): Rejection | null {
  const values = new Map(fields.options.map((option) => [option.name, new Set(option.values)]))
  if (values.size < fields.options.length) return invalid('two options have the same name')
  for (const variant of fields.variants) {
    for (const [name, value] of Object.entries(variant.options)) {
      const known = values.get(name)
      if (known === undefined)
        return invalid(`variant ${describeVariant(variant)} has an unknown option ${name}`)
      if (!known.has(value))
        return invalid(`option ${name} of variant ${describeVariant(variant)} has an unknown value ${value}`)
    }
  }
  return null
}

function checkCurrency(variant: Variant, currency: string): Rejection | null {
  const foreign = [variant.price, variant.compareAtPrice ?? variant.price].find(
    (price) => price.currency !== currency,
  )
  if (foreign === undefined) return null
  const name = describeVariant(variant)
  return invalid(`the price of ${name} is in ${foreign.currency}, the shop's currency is ${currency}`)
}

function checkMetadata(fields: ProductFields): Rejection | null {
  if (hasTooManyKeys(fields.metadata)) return invalid(tooManyKeys)
  const crowded = fields.variants.find(({ metadata }) => hasTooManyKeys(metadata))
  if (crowded !== undefined) return invalid(`variant ${describeVariant(crowded)}: ${tooManyKeys}`)
  if (sumMetadataSizeBytes([fields, ...fields.variants]) <= productMetadataSizeBytesMax) return null
  return invalid(`a product and its variants hold at most ${productMetadataSizeBytesMax} bytes of metadata`)
}

/** Validates variant ids, currency, options and metadata. Returns null if the product is valid. */
export function validateFields(
  handle: Handle,
  fields: ProductFields,
  currency: string,
  findOwner: (variant: VariantId) => Handle | null,
): Rejection | null {
  if (fields.variants.length > variantsMax) return invalid(`a product has at most ${variantsMax} variants`)
  const seen = new Set<VariantId>()
  for (const variant of fields.variants) {
    if (seen.has(variant.id)) return invalid(`variant id ${variant.id} occurs twice in the product`)
    seen.add(variant.id)
    const rejection = checkCurrency(variant, currency)
    if (rejection !== null) return rejection
    const owner = findOwner(variant.id)
    if (owner !== null && owner !== handle)
      return { code: 'conflict', reason: `variant id ${variant.id} belongs to product ${owner}` }
  }
  return checkOptions(fields) ?? checkMetadata(fields)
}
