/** Matches the destination of an order with the places that shipping and tax rates name. */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import type { Address } from '#util/postal-address.ts'

/** The country code in a shipping or tax rate that stands for all countries without a rate of their own. */
export const otherCountries = '*'
/** Separates the ends of a range of postal codes, as in WooCommerce. */
export const rangeMark = '...'
/** Longest postal code of a rate, in characters. */
const postalPrefixLengthMax = 10

/** An ISO 3166-1 alpha-2 code. */
export const countrySchema = text().regex(/^[A-Z]{2}$/, 'must be a two-letter country code, such as DE')
/** A country, or `otherCountries`. */
export const countryOrOthersSchema = text().regex(
  /^(?:[A-Z]{2}|\*)$/,
  'must be a two-letter country code, such as DE, or *',
)
/** A region as addresses store it, such as `NY`. */
export const regionSchema = text().min(1).max(100)
/** A postal code or its start, without spaces and hyphens. */
export const postalPrefixSchema = text().regex(/^[A-Z0-9]{1,10}$/, 'must be up to ten letters and digits')

export const placeSchema = z.object({
  country: countrySchema,
  region: regionSchema.nullable(),
  /** The start of a postal code, or a range of starts that have the same length, such as `25980...25999`. */
  postalCodes: text()
    .regex(/^[A-Z0-9]{1,10}(?:\.{3}[A-Z0-9]{1,10})?$/, 'must be a postal code, its start, or a range')
    .nullable(),
})
/** A country, or a part of one. */
export type Place = z.infer<typeof placeSchema>

/** Where an order goes, and the VAT ID and the billing address of its buyer. */
export type Destination = Pick<Address, 'country' | 'region' | 'postalCode' | 'city'> & {
  readonly vatId?: string | undefined
  readonly billingAddress?: Address | undefined
}

/**
 * Returns the address that decides an order's tax, with the buyer's VAT ID. Goods are taxed where they go. An
 * order without shipping is taxed by the address that its invoice bills, because nothing goes to any other
 * address. Otherwise a buyer in Berlin could get a tax-free invoice by also naming an address in Paris.
 */
export function getTaxAddress(contact: Destination, isShipped: boolean): Destination & Address {
  const { billingAddress, vatId } = contact
  return isShipped || billingAddress === undefined ? contact : { ...billingAddress, vatId }
}

/** The countries with Royal Mail's postcodes. */
export const postcodeCountries: ReadonlySet<string> = new Set(['GB', 'GG', 'IM', 'JE'])

/** Returns a postal code without spaces and hyphens, in capitals. */
export function compactPostalCode(postalCode: string): string {
  return postalCode.replace(/[^A-Za-z0-9]/g, '').toUpperCase()
}

/**
 * Returns the prefixes of a destination's postal code that a rate can match. For a British postcode, these
 * are only its area, its district and the whole code, because `PA2 0AB` is not in the district `PA20`, and
 * `EH1` is not in the area `E`.
 */
export function listPostalPrefixes({ country = '', postalCode = '' }: Destination): string[] {
  const code = compactPostalCode(postalCode).slice(0, postalPrefixLengthMax)
  if (!postcodeCountries.has(country)) return Array.from(code, (_, index) => code.slice(0, index + 1))
  const outward = code.slice(0, -3)
  return [outward.replace(/\d.*/, ''), outward.replace(/(?<=\d)[A-Z]$/, ''), outward, code]
}

/**
 * Returns how specific a place is. A postal code ranks above a region, and a region above a country. A longer
 * postal prefix ranks above a shorter one.
 */
export function rankPlace(region: string | null, postalPrefix: string | null): number {
  return 2 * (postalPrefix?.length ?? 0) + Number(region !== null)
}

/** Returns the rank of the most specific place that contains the destination, or -1 if none does. */
export function rankPlaces(places: readonly Place[], destination: Destination): number {
  const prefixes = listPostalPrefixes(destination)
  const ranks = places.map(({ country, region, postalCodes }) => {
    if (country !== destination.country || (region !== null && region !== destination.region)) return -1
    if (postalCodes === null) return rankPlace(region, null)
    const [first = '', last = first] = postalCodes.split(rangeMark)
    const isWithin = prefixes.some((one) => one.length === first.length && one >= first && one <= last)
    return isWithin ? rankPlace(region, first) : -1
  })
  return Math.max(-1, ...ranks)
}
