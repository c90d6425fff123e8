/** Converts product input from the admin API and forms to catalog changes. */

import { z } from 'zod'
import { priceBody } from '#http/core/routes/money.ts'
import { deriveOptions } from '#node/shop/catalog/merge.ts'
import { productDefaults, type ProductPatch } from '#node/shop/catalog/product.ts'
import { variantTitle, type VariantPatch } from '#node/shop/catalog/variant.ts'
import type { Currency } from '#util/currencies.ts'
import { invalidField } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { isMoney, type Money } from '#util/money.ts'
import { type VariantBody, productBody, productPatchBody } from './schemas.ts'

/**
 * Converts a price in a request to `Money`.
 * @throws `invalid-request` if the price's `digits` differ from the shop's, since its amount would be misread
 */
function toMoney({ digits, ...money }: z.output<typeof priceBody>, path: string, currency: Currency): Money {
  if (digits === undefined || digits === currency.digits) return money
  throw invalidField(`${path}.digits`, `amounts in this shop have ${currency.digits} digits, not ${digits}`)
}

function toVariant(body: VariantBody, path: string, currency: Currency): VariantPatch {
  const { available: _available, pricePerUnit: _perUnit, priorPrice: _prior, ...writable } = body
  const { sku, title, options, price, compareAtPrice, scheduledSale: sale, ...rest } = writable
  const patch = omitUndefined({
    sku,
    title: title ?? (options && variantTitle(options)),
    options,
    price,
    compareAtPrice,
    scheduledSale: sale && { ...sale, price: toMoney(sale.price, `${path}.scheduledSale.price`, currency) },
    ...rest,
  })
  for (const [name, value] of Object.entries(patch))
    if (isMoney(value)) Object.assign(patch, { [name]: toMoney(value, `${path}.${name}`, currency) })
  return patch
}

function toVariants(variants: readonly VariantBody[], currency: Currency): VariantPatch[] {
  return variants.map((variant, index) => toVariant(variant, `variants.${index}`, currency))
}

/**
 * Converts a PUT body to product fields. Key order must stay stable, because the command id hashes this JSON.
 */
export function toProductFields(body: z.output<typeof productBody>, currency: Currency): ProductPatch {
  const { handle: _handle, catalogVersion: _version, updatedAt: _at, options, variants, ...rest } = body
  return { ...rest, options: options ?? deriveOptions(variants), variants: toVariants(variants, currency) }
}

const defaults: Readonly<Record<string, unknown>> = { ...productDefaults, metadata: null }

/**
 * Converts a JSON merge patch (RFC 7396): absent fields stay, `null` resets to the default, and arrays are
 * replaced.
 */
export function toProductPatch(body: z.output<typeof productPatchBody>, currency: Currency): ProductPatch {
  const { handle: _handle, catalogVersion: _version, updatedAt: _at, variants, ...patch } = body
  const fields = Object.entries(omitUndefined(patch)).map(([name, value]) => [name, value ?? defaults[name]])
  const merge = Object.fromEntries(fields) as ProductPatch
  if (variants === undefined) return merge
  const changed = { ...merge, variants: toVariants(variants, currency) }
  // If a variant omits `options`, it retains its stored option values, which are not known here. So leave it
  // to the state machine to derive the product's options when it applies the change.
  if (variants.some(({ options }) => options === undefined)) return changed
  return { ...changed, options: merge.options ?? deriveOptions(variants) }
}
