/** The seller's address and tax IDs, as documents state them. */

import { z } from '@hono/zod-openapi'
import { sellerSchema, type Seller } from '#node/shop/quotes/seller.ts'
import { isCountry } from '#util/countries.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { formatLabel } from './label.ts'

/**
 * Returns whether a text has the form that EN 16931 asks of a VAT ID (BR-CO-09). Greece is `EL`, and Northern
 * Ireland `XI`.
 */
export function hasVatIdForm(text: string): boolean {
  const [, prefix = ''] = /^([A-Z]{2})(?=.*\d)[0-9A-Z+*]{2,28}$/.exec(text) ?? []
  return isCountry(prefix) || prefix === 'EL' || prefix === 'XI'
}

/**
 * The schema of the seller's VAT ID. It removes spaces, dots and hyphens, converts to uppercase, and requires
 * a country prefix.
 */
export const sellerVatIdField = z
  .string()
  .overwrite((text) => text.replaceAll(/[\s.-]/g, '').toUpperCase())
  .refine(hasVatIdForm, 'must start with a country code, such as DE123456789')

/** The response schema of the seller. */
export const sellerResponse = z.object(sellerSchema.shape)

/**
 * Returns the seller's VAT ID and national tax number. Either may be empty. If `vatId` is not set and `taxId`
 * looks like a VAT ID, then `taxId` is returned as the VAT ID.
 */
export function getTaxIds({ vatId, taxId }: Seller): { vatId: string; taxId: string } {
  if (vatId !== undefined) return { vatId, taxId }
  const { data } = sellerVatIdField.safeParse(taxId)
  const isVatId = data !== undefined && /^(?:[A-Z]{2}|ATU|CHE)[ -]?[0-9A-Z]?\d/.test(taxId)
  return isVatId ? { vatId: data, taxId: '' } : { vatId: '', taxId }
}

/** Returns the lines of the seller's address, in the layout of the shop's country. */
export function listSellerAddress(
  { address, postalCode, city, region }: Seller,
  country: string | null,
): string[] {
  return formatLabel(omitUndefined({ address, postalCode, city, region, country: country ?? undefined }))
}
