/** Converts product input from the admin API and forms to catalog changes. */

import {
  type Product,
  productDefaults,
  singleVariantTitle,
  type ProductFields,
  type ProductPatch,
  type Variant,
} from '../../node/shop/catalog/product.ts'
import type { Currency } from '../../node/util/currencies.ts'
import { omitUndefined } from '../../node/util/id-schemas.ts'
import type { Handle } from '../../node/util/ids.ts'
import { invalidField } from '../common/input.ts'
import type { ProductBody, ProductPatchBody } from '../common/request-schemas.ts'
import type { AppContext } from '../context.ts'

/** Returns a variant's default title: its option values, or Shopify's title for a variant without options. */
export function variantTitle(options: { readonly [name: string]: string }): string {
  const values = Object.values(options)
  if (values.length === 0) return singleVariantTitle
  // Truncation must not leave a lone surrogate.
  return values
    .join(' / ')
    .slice(0, 500)
    .replace(/\p{Cs}$/u, '')
}

/** @throws `invalid-request` if a price's `digits` differ from the shop's, since its amount would be misread */
function toVariants(variants: ProductBody['variants'], currency: Currency): Variant[] {
  return variants.map(({ sku, title, options, price: { digits = currency.digits, ...price } }, index) => {
    if (digits !== currency.digits)
      throw invalidField(
        `variants.${index}.price.digits`,
        `amounts in this shop have ${currency.digits} digits, not ${digits}`,
      )
    return { sku, title: title ?? variantTitle(options), options, price }
  })
}

/** Derives a product's options from its variants, in order of first use. */
export function deriveOptions(
  variants: readonly { options: { [name: string]: string } }[],
): ProductFields['options'] {
  const values = new Map<string, Set<string>>()
  for (const { options } of variants)
    for (const [name, value] of Object.entries(options)) values.getOrInsert(name, new Set()).add(value)
  return [...values].map(([name, known]) => ({ name, values: [...known] }))
}

/** Converts a PUT body to product fields. Key order must stay stable, because the command id hashes this JSON. */
export function toProductFields(body: ProductBody, currency: Currency): ProductFields {
  const { handle: _handle, catalogVersion: _version, updatedAt: _at, options, variants, ...rest } = body
  return { ...rest, options: options ?? deriveOptions(variants), variants: toVariants(variants, currency) }
}

const defaults: { readonly [name: string]: unknown } = productDefaults

/** Converts a JSON merge patch (RFC 7396): absent fields stay, `null` resets to the default, and arrays are replaced. */
export function toProductPatch(body: ProductPatchBody, currency: Currency): ProductPatch {
  const { handle: _handle, catalogVersion: _version, updatedAt: _at, variants, ...patch } = body
  const fields = Object.entries(omitUndefined(patch)).map(([name, value]) => [name, value ?? defaults[name]])
  const merge = Object.fromEntries(fields) as ProductPatch
  if (variants === undefined) return merge
  const options = merge.options ?? deriveOptions(variants)
  return { ...merge, variants: toVariants(variants, currency), options }
}
