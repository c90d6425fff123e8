/** Validates the addresses that API clients send. */

import type { Contact } from '#crdt/order-details.ts'
import type { AppContext } from '#http/core/context.ts'
import { listCountryRates } from '#node/shop/quotes/tax.ts'
import { isEmail, toStoredEmail } from '#util/email.ts'
import type { SoukError } from '#util/errors.ts'
import { type FieldError, invalidRequest } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { atField, formatMessage, nested, withValues, type Message } from '#util/message.ts'
import type { Address } from '#util/postal-address.ts'
import { normalizeRegion } from './regions.ts'
import { getAddressRules } from './rules.ts'
import { checkAddress, normalizePhone } from './validation.ts'
import { normalizeVatId } from './vat-id.ts'

/**
 * With `isConfirmed`, an address is accepted even if its region or postal code is not in Souk's address data.
 */
export type Confirmable = { readonly isConfirmed?: boolean | undefined }

/** How to read an address. */
export type ReadOptions = {
  /** A prefix for the field path of each error, such as `contact.`. */
  readonly prefix?: string
  /**
   * Whether the address is only used for a price quote. If so, the extra fields that determine tax and
   * shipping are optional. The fields that the country itself requires are checked as usual.
   */
  readonly isForQuote?: boolean
  /**
   * Whether to refuse an address that is written entirely into `address` as free text, and so lacks fields
   * that its country requires.
   */
  readonly refusesFreeText?: boolean
}

/**
 * Returns whether an address is not split into its usual fields: either it has neither street nor city, or it
 * is all in `address`, separated by commas or line breaks.
 */
function isPartial({ address, city, region, postalCode }: Address): boolean {
  if (address === undefined) return city === undefined
  return (city ?? region ?? postalCode) === undefined && /[,\n]/.test(address)
}

/**
 * Returns whether the tax rate for this address depends on the field `name`. The field is then required,
 * because a shopper could avoid tax by omitting it.
 */
export function decidesTax({ node }: AppContext, { country = '', region }: Address, name: string): boolean {
  const settings = node.quotes.checkoutSettings
  const rates = listCountryRates(settings, country)
  if (settings.postalRates?.countries.includes(country) === true)
    return name === 'region' || name === 'postalCode'
  if (name === 'region') return rates.some((rate) => rate.region !== null)
  const applying = rates.filter((rate) => region === undefined || (rate.region ?? region) === region)
  if (name === 'city') return applying.some((rate) => rate.city !== undefined)
  return (
    name === 'postalCode' &&
    applying.some((rate) => rate.postalPrefix !== null && rate.exemption === undefined)
  )
}

/**
 * Returns whether any shipping rate for the address's country is limited to, or excludes, places that are
 * defined by the field `name`. The field is then required, because a shopper could evade the restriction by
 * omitting it.
 */
function decidesShipping({ node }: AppContext, { country }: Address, name: string): boolean {
  const { shippingRates } = node.quotes.checkoutSettings
  return shippingRates
    .flatMap(({ only = [], except = [] }) => [...only, ...except])
    .some(
      (place) =>
        place.country === country &&
        name === (place.postalCodes === null ? place.region && 'region' : 'postalCode'),
    )
}

/**
 * Returns whether the field `name` is needed to determine the tax or shipping for an address, even if the
 * country's postal service doesn't require it.
 */
export function decidesPrice(shop: AppContext, address: Address, name: string): boolean {
  return decidesTax(shop, address, name) || decidesShipping(shop, address, name)
}

/**
 * Normalizes a contact's phone number and email address if they are valid, and otherwise leaves them
 * unchanged. The API accepts any text in these fields.
 */
function normalizeContact<Given extends Contact>(given: Given): Given {
  const phone = normalizePhone(given.phone ?? '')
  const email = toStoredEmail(given.email ?? '')
  return { ...given, ...(phone !== null && { phone }), ...(isEmail(email) && { email }) }
}

function describeInvalid(name: string, country: string): Message {
  if (name === 'country') return 'not an ISO 3166-1 country code'
  const { regions, postalCode } = getAddressRules(country)
  const advice = nested('if it is right, set `isConfirmed`')
  return name === 'region'
    ? withValues('not the code or name of a region of {country}, such as {code} or {name}; {advice}', {
        advice,
        country,
        code: String(regions[0]?.code),
        name: String(regions[0]?.name),
      })
    : withValues('not a postal code of {country}, such as {example}; {advice}', {
        advice,
        country,
        example: String(postalCode?.examples[0]),
      })
}

/**
 * Validates and normalizes an address or a contact. Returns it in its stored form, with an error for each
 * field that breaks its country's rules. An address without a country is always accepted.
 *
 * A partial address (see `isPartial`) may omit fields that its country requires, but not the fields that
 * determine its tax or shipping.
 */
export function readAddress<Given extends Contact>(
  shop: AppContext,
  sent: Given & Confirmable,
  { prefix = '', isForQuote = false, refusesFreeText = false }: ReadOptions = {},
): { address: Given; errors: FieldError[] } {
  const { isConfirmed = false, ...rest } = sent
  const given = rest as Given
  const { country } = given
  const cleaned = normalizeContact(given)
  if (country === undefined) return { address: cleaned, errors: [] }
  const place = { country, region: normalizeRegion(country, given.region ?? '') ?? undefined }
  const isNeeded = (name: string): boolean => !isForQuote && decidesPrice(shop, place, name)
  const { address, problems } = checkAddress(cleaned, { isNeeded, isConfirmed: () => isConfirmed })
  const mayOmit = isPartial(given) && !(refusesFreeText && given.address !== undefined)
  const errors = Object.entries(problems)
    .filter(([name, problem]) => problem === 'invalid' || !mayOmit || isNeeded(name))
    .map(([name, problem]) => ({
      path: `${prefix}${name}`,
      message:
        problem === 'missing'
          ? withValues('required in {country}', { country })
          : describeInvalid(name, country),
    }))
  return { address: address as Given, errors }
}

/**
 * Like `readAddress`, but also validates the contact's company, VAT ID and billing address. Each of these is
 * omitted from the result if it is empty.
 */
export function readContactFields(
  shop: AppContext,
  given: Contact & Confirmable,
  options: ReadOptions = {},
): { address: Contact; errors: FieldError[] } {
  const { prefix = '' } = options
  const { company = '', vatId: typedVatId = '', billingAddress = {}, ...rest } = given
  const { address, errors } = readAddress(shop, rest, options)
  // Validate the billing address with `isForQuote`, which doesn't require the fields that determine tax. The
  // tax depends on the billing address only if nothing is shipped, which `requireBillingAddress` checks.
  const billing = Object.values(billingAddress).some((value) => typeof value === 'string' && value !== '')
    ? readAddress(shop, billingAddress, { prefix: `${prefix}billingAddress.`, isForQuote: true })
    : undefined
  const vatId =
    typedVatId.trim() === '' ? undefined : normalizeVatId(typedVatId, billingAddress.country ?? given.country)
  if (vatId === null)
    errors.push({
      path: `${prefix}vatId`,
      message: 'not a VAT ID with its country code, such as DE123456789',
    })
  const buyer = {
    company: company.trim() || undefined,
    vatId: vatId ?? undefined,
    billingAddress: billing?.address,
  }
  return { address: { ...address, ...omitUndefined(buyer) }, errors: [...errors, ...(billing?.errors ?? [])] }
}

/** Returns the `invalid-request` error for the errors of `readAddress`. */
export function invalidAddress(errors: readonly FieldError[]): SoukError {
  const details = errors.map(({ path, message }) => formatMessage(atField(path, message)))
  return invalidRequest(`body: ${details.join('; ')}`, errors)
}
