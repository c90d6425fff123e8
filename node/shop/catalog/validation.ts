import type { ErrorCode } from '#util/errors.ts'
import type { Handle, VariantId } from '#util/ids.ts'
import { nested, withValues, type Message } from '#util/message.ts'
import { hasTooManyKeys, sumMetadataSizeBytes, tooManyKeys } from '#util/metadata.ts'
import { isMoney } from '#util/money.ts'
import { checkAttributes } from './attributes.ts'
import { productMetadataSizeBytesMax, type ProductFields } from './product.ts'
import { describeVariant, variantsMax, type Variant } from './variant.ts'

/** Why a product change was rejected. */
export type Rejection = { readonly code: ErrorCode; readonly reason: Message }

/** Returns a rejection with the code `invalid-request`. */
export function invalid(reason: Message): Rejection {
  return { code: 'invalid-request', reason }
}

function checkOptions(fields: ProductFields): Rejection | null {
  const values = new Map(fields.options.map((option) => [option.name, new Set(option.values)]))
  if (values.size < fields.options.length) return invalid('two options have the same name')
  for (const variant of fields.variants) {
    for (const [name, value] of Object.entries(variant.options)) {
      const known = values.get(name)
      if (known === undefined)
        return invalid(
          withValues('variant {name} has an unknown option {option}', {
            name: describeVariant(variant),
            option: name,
          }),
        )
      if (!known.has(value))
        return invalid(
          withValues('option {option} of variant {name} has an unknown value {value}', {
            option: name,
            name: describeVariant(variant),
            value,
          }),
        )
    }
  }
  return null
}

function checkCurrency(variant: Variant, currency: string): Rejection | null {
  const prices = [...Object.values(variant), variant.scheduledSale?.price].filter(isMoney)
  const foreign = prices.find((price) => price.currency !== currency)
  if (!foreign) return null
  const name = describeVariant(variant)
  return invalid(
    withValues("the price of {name} is in {other}, the shop's currency is {currency}", {
      name,
      other: foreign.currency,
      currency,
    }),
  )
}

function checkMetadata(fields: ProductFields): Rejection | null {
  if (hasTooManyKeys(fields.metadata)) return invalid(tooManyKeys)
  const crowded = fields.variants.find(({ metadata }) => hasTooManyKeys(metadata))
  if (crowded !== undefined)
    return invalid(
      withValues('variant {name}: {reason}', { name: describeVariant(crowded), reason: nested(tooManyKeys) }),
    )
  if (sumMetadataSizeBytes([fields, ...fields.variants]) <= productMetadataSizeBytesMax) return null
  return invalid(
    withValues('a product and its variants hold at most {count} bytes of metadata', {
      count: productMetadataSizeBytesMax,
    }),
  )
}

/**
 * Validates variant ids, currency, options, attributes and metadata. Returns null if the product is valid.
 */
export function validateFields(
  handle: Handle,
  fields: ProductFields,
  currency: string,
  findOwner: (variant: VariantId) => Handle | null,
): Rejection | null {
  if (fields.variants.length > variantsMax)
    return invalid(withValues('a product has at most {count} variants', { count: variantsMax }))
  const seen = new Set<VariantId>()
  for (const variant of fields.variants) {
    if (seen.has(variant.id))
      return invalid(withValues('variant id {id} occurs twice in the product', { id: variant.id }))
    seen.add(variant.id)
    const rejection = checkCurrency(variant, currency)
    if (rejection !== null) return rejection
    const owner = findOwner(variant.id)
    if (owner !== null && owner !== handle)
      return {
        code: 'conflict',
        reason: withValues('variant id {id} belongs to product {handle}', { id: variant.id, handle: owner }),
      }
  }
  const reason = checkAttributes(fields.attributes)
  if (reason !== null)
    return invalid(withValues('product {handle}: {reason}', { handle, reason: nested(reason) }))
  return checkOptions(fields) ?? checkMetadata(fields)
}
