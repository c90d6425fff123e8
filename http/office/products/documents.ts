/** Products as administrators write them, in JSON and in forms, as catalog changes. */
import { productDefaults, singleVariantTitle } from '../../../node/catalog/product.ts'
import type { ProductFields, ProductPatch, Variant } from '../../../node/catalog/product.ts'
import type { Currency } from '../../../node/kit/currencies.ts'
import { withoutAbsent } from '../../../node/kit/id-schemas.ts'
import { invalidField } from '../../kit/input.ts'
import type { ProductBody, ProductPatchBody } from '../../kit/schemas.ts'

/** The name of a variant without one: its option values, or Shopify's words for an only variant. */
export function variantTitle(options: { readonly [name: string]: string }): string {
  const values = Object.values(options)
  if (values.length === 0) return singleVariantTitle
  // No half character may remain at the end.
  return values
    .join(' / ')
    .slice(0, 500)
    .replace(/\p{Cs}$/u, '')
}

/** @throws `invalid-request` for a price with other digits than the shop's, because its amount would change its meaning. */
function variantsOf(variants: ProductBody['variants'], currency: Currency): Variant[] {
  return variants.map(({ sku, title, options, price: { digits = currency.digits, ...price } }, index) => {
    if (digits !== currency.digits)
      throw invalidField(
        `variants.${index}.price.digits`,
        `amounts in this shop have ${currency.digits} digits, not ${digits}`,
      )
    return { sku, title: title ?? variantTitle(options), options, price }
  })
}

/** Names and values in the order in which the variants use them. */
export function optionsOf(
  variants: readonly { options: { [name: string]: string } }[],
): ProductFields['options'] {
  const values = new Map<string, Set<string>>()
  for (const { options } of variants) {
    for (const [name, value] of Object.entries(options)) {
      const known = values.get(name) ?? new Set()
      values.set(name, known.add(value))
    }
  }
  return [...values].map(([name, known]) => ({ name, values: [...known] }))
}

/** The order of the keys counts: a command's id is made of this text, and a repeat must have the same. */
export function fieldsOf(
  {
    handle: _handle,
    catalogVersion: _version,
    updatedAt: _updatedAt,
    options,
    variants,
    ...rest
  }: ProductBody,
  currency: Currency,
): ProductFields {
  return { ...rest, options: options ?? optionsOf(variants), variants: variantsOf(variants, currency) }
}

const defaults: { readonly [name: string]: unknown } = productDefaults

/** RFC 7396: an absent field keeps its value, `null` resets it to the default, arrays are replaced whole. */
export function mergeOf(
  { handle: _handle, catalogVersion: _version, updatedAt: _updatedAt, variants, ...patch }: ProductPatchBody,
  currency: Currency,
): ProductPatch {
  const fields = Object.entries(withoutAbsent(patch)).map(([name, value]) => [name, value ?? defaults[name]])
  const merge = Object.fromEntries(fields) as ProductPatch
  if (variants === undefined) return merge
  return { ...merge, variants: variantsOf(variants, currency), options: merge.options ?? optionsOf(variants) }
}
