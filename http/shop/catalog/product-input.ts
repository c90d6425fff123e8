/** Converts product input from the admin API and forms to catalog changes. */

import { productDefaults, type ProductFields, type ProductPatch } from '../../../node/shop/catalog/product.ts'
import { variantTitle, type VariantPatch } from '../../../node/shop/catalog/variant.ts'
import type { Currency } from '../../../node/util/currencies.ts'
import { invalidField } from '../../../node/util/field-errors.ts'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import type { Money } from '../../../node/util/money.ts'
import type { ProductBody, ProductPatchBody, VariantBody } from './schemas.ts'

/** @throws `invalid-request` if the price's `digits` differ from the shop's, since its amount would be misread */
function toMoney(
  { digits, ...money }: NonNullable<VariantBody['price']>,
  path: string,
  currency: Currency,
): Money {
  if (digits === undefined || digits === currency.digits) return money
  throw invalidField(`${path}.digits`, `amounts in this shop have ${currency.digits} digits, not ${digits}`)
}

function toVariants(variants: readonly VariantBody[], currency: Currency): VariantPatch[] {
  return variants.map(
    (
      { sku, title, options, price, compareAtPrice, available: _available, pricePerUnit: _perUnit, ...rest },
      index,
    ) =>
      omitUndefined({
        sku,
        title: title ?? (options && variantTitle(options)),
        options,
        price: price && toMoney(price, `variants.${index}.price`, currency),
        compareAtPrice:
          compareAtPrice && toMoney(compareAtPrice, `variants.${index}.compareAtPrice`, currency),
        ...rest,
      }),
  )
}

/** Derives a product's options from its variants, in order of first use. */
export function deriveOptions(
  variants: readonly { options?: { [name: string]: string } | undefined }[],
): ProductFields['options'] {
  const values = new Map<string, Set<string>>()
  for (const { options = {} } of variants)
    for (const [name, value] of Object.entries(options)) values.getOrInsert(name, new Set()).add(value)
  return [...values].map(([name, known]) => ({ name, values: [...known] }))
}

/** Converts a PUT body to product fields. Key order must stay stable, because the command id hashes this JSON. */
export function toProductFields(body: ProductBody, currency: Currency): ProductPatch {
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
  const changed = { ...merge, variants: toVariants(variants, currency) }
  // Only the state machine knows the options that a variant inherits, so it derives the product's options then.
  if (variants.some(({ options }) => options === undefined)) return changed
  return { ...changed, options: merge.options ?? deriveOptions(variants) }
}
