/**
 * Validates an address by the rules of its country. It returns only problem codes, which forms and the API
 * turn into their own messages.
 */

import { toPlainText } from '#http/core/values/plain-text.ts'
import { isCountry } from '#util/countries.ts'
import type { Address } from '#util/postal-address.ts'
import { normalizePostalCode } from './postal-codes.ts'
import { findRegion, normalizeRegion } from './regions.ts'
import { getAddressRules, type PlaceField } from './rules.ts'

/** What is wrong with each field that has a problem. */
export type AddressProblems = { [name in PlaceField | 'country']?: 'missing' | 'invalid' }

/** The longest telephone number that an address stores. */
export const phoneLengthMax = 40
/**
 * The fewest digits that a telephone number may have. The shortest real numbers, such as those of Niue, have
 * four.
 */
const phoneDigitsMin = 4

/**
 * Returns a telephone number in plain characters, or null if the text is not a telephone number. The check is
 * lenient (at least four digits, and no `@`), because only a carrier's employee reads the number, and a
 * stricter rule would refuse extensions, vanity numbers and new area codes.
 */
export function normalizePhone(typed: string): string | null {
  const text = toPlainText(typed)
  const isPhone = text.replace(/\D/g, '').length >= phoneDigitsMin && !text.includes('@')
  return isPhone && text.length <= phoneLengthMax ? text : null
}

function normalizeField(country: string, name: PlaceField, text: string): string | null {
  if (name === 'region') return normalizeRegion(country, text)
  return name === 'postalCode' ? normalizePostalCode(country, text) : text
}

/**
 * Normalizes a region or postal code that is not in the address data, so that it can be stored once a person
 * has confirmed it. Returns null if the text can't possibly be a region or postal code.
 */
export function cleanUnknown(name: PlaceField, typed: string): string | null {
  const text = toPlainText(typed)
  if (!/[\p{L}\p{N}]/u.test(text)) return null
  if (name === 'region') return text.length <= 100 ? text : null
  return /^[a-z\d][a-z\d .-]{0,19}$/i.test(text) ? text.toUpperCase() : null
}

type CheckOptions = {
  /** Whether the shop needs a field that the country does not require. */
  readonly isNeeded?: (name: PlaceField) => boolean
  /**
   * Whether a person has confirmed a field's value. A confirmed value is accepted even if it is not in the
   * address data, which may be out of date.
   */
  readonly isConfirmed?: (name: PlaceField) => boolean
}

/**
 * Returns the address as it is stored, and its problems. The region becomes its code, the postal code gets
 * the country's spelling, and fields that the country lacks are dropped. An invalid field is left out. The
 * name is not checked.
 */
export function checkAddress(
  given: Address,
  { isNeeded, isConfirmed }: CheckOptions = {},
): { address: Address; problems: AddressProblems } {
  const { address: _street, city: _city, region: _region, postalCode: _postalCode, ...rest } = given
  const { country = '' } = given
  const { fields, required } = getAddressRules(country)
  const address: Address = rest
  const problems: AddressProblems = {}
  if (!isCountry(country)) problems.country = country === '' ? 'missing' : 'invalid'
  for (const name of fields) {
    const text = given[name]?.trim() ?? ''
    const known = text === '' ? null : normalizeField(country, name, text)
    const value = known ?? (isConfirmed?.(name) ? cleanUnknown(name, text) : null)
    if (value !== null) address[name] = value
    else if (text !== '') problems[name] = 'invalid'
    else if (required.includes(name) || isNeeded?.(name)) problems[name] = 'missing'
  }
  return { address, problems }
}

/**
 * Returns whether the region or postal code of a stored address is not valid according to the address data.
 */
export function isUnknown(address: Address, name: 'region' | 'postalCode'): boolean {
  return isCountry(address.country ?? '') && checkAddress(address).problems[name] === 'invalid'
}

/**
 * Returns whether a US address has a ZIP code of another state. The address is still valid, because some
 * codes cross borders.
 */
export function hasZipOfOtherState({ country, region, postalCode }: Address): boolean {
  if (country !== 'US' || region === undefined || postalCode === undefined) return false
  const pattern = findRegion(country, region)?.postalPrefixPattern ?? null
  return pattern !== null && !new RegExp(`^(?:${pattern})`).test(postalCode)
}
