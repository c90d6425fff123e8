/** The form fields of a postal address, their validation, and its lines on a label. */

import { html } from 'hono/html'
import { defineAsset } from '#http/core/ui/assets/sources.ts'
import { addressBlock, hidden } from '#http/core/ui/components.ts'
import {
  checkable,
  type Errors,
  type Field,
  field,
  type FormState,
  type FormValues,
  hasErrors,
  listChecked,
} from '#http/core/ui/forms/fields.ts'
import { readTrimmed } from '#http/core/ui/forms/form-input.ts'
import { Input, Invalid } from '#http/core/ui/forms/input.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { toPlainText } from '#http/core/values/plain-text.ts'
import { isCountry } from '#util/countries.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { Address } from '#util/postal-address.ts'
import { countryName, countryOptions, defaultCountry } from './countries.ts'
import { formatLabel } from './label.ts'
import { joinOptions, renderOptions, type RenderedOptions } from './options.ts'
import { findRegion, listRegions } from './regions.ts'
import { getAddressRules, listFields, type AddressRules, type PlaceField } from './rules.ts'
import { checkAddress, cleanUnknown, isUnknown, normalizePhone, phoneLengthMax } from './validation.ts'

/** Each field's maximum length, which fits on a shipping label, and its autofill token. */
const inputs = {
  country: { lengthMax: 2, autocomplete: 'country' },
  name: { lengthMax: 100, autocomplete: 'name' },
  address: { lengthMax: 300, autocomplete: 'address-line1' },
  city: { lengthMax: 100, autocomplete: 'address-level2' },
  region: { lengthMax: 100, autocomplete: 'address-level1' },
  postalCode: { lengthMax: 20, autocomplete: 'postal-code' },
  phone: { lengthMax: phoneLengthMax, autocomplete: 'tel', type: 'tel', isOptional: true },
} as const satisfies { [name in keyof Address]-?: Partial<Field> }
type FieldName = keyof typeof inputs

/** The hidden field that names the country for which the other fields were rendered. */
const renderedFor = 'fieldsCountry'

/**
 * The value of the "not listed" option at the end of a list of regions. If it is chosen, the shopper types
 * the region into the field `otherRegion`.
 */
const unlisted = '+'

/** The options of an address form. */
export type AddressFormOptions = {
  /** The countries to choose from. By default, all. */
  readonly countries?: readonly string[] | undefined
  /**
   * Returns whether the shop needs a field, such as for tax, even if the country's postal service doesn't
   * require it.
   */
  readonly isNeeded?: (country: string, name: PlaceField) => boolean
  /** Rendered after the country, such as a button that shows its fields without JavaScript. */
  readonly afterCountry?: Html | ''
  /**
   * Whether this is the billing address, which shares a form with the shipping address. Its field names then
   * start with `billing.`, and it has no phone field.
   */
  readonly isBilling?: boolean
}

const billingPrefix = 'billing.'

/** Returns the form values whose names start with `billing.`, without that prefix. */
function pickBilling(typed: FormValues): FormValues {
  return Object.fromEntries(
    listChecked(typed, billingPrefix).map((name) => [name, typed[billingPrefix + name]!]),
  )
}

function isLocalLanguage({ locale }: I18n, { language }: AddressRules): boolean {
  return locale.split('-')[0] === language
}

/** Returns a country's fields in the order that readers of the shop's language expect. */
function orderFields(i18n: I18n, rules: AddressRules): readonly PlaceField[] {
  return isLocalLanguage(i18n, rules) ? listFields(rules.localFormat) : rules.fields
}

/**
 * Returns the values for the two street inputs. A stored address has all of its lines in `address`, so they
 * are split here: the first line, and the remaining lines joined by commas.
 */
function readStreet({ address = '', address2 = '' }: FormValues): [first: string, second: string] {
  const [first = '', ...rest] = `${address}\n${address2}`.split(/\r\n?|\n/).map((line) => line.trim())
  return [first, rest.filter((part) => part !== '').join(', ')]
}

/**
 * Returns the submitted region. Returns '' if the shopper picked the region from a list and then changed the
 * country, because codes differ by country: `WA` is Washington in the US, but Western Australia in Australia.
 */
function readRegion(typed: FormValues, country: string): string {
  const { region = '', [renderedFor]: shown = typed['country'] ?? country } = typed
  const isChosen = region === unlisted || listRegions(shown).some(({ code }) => code === region)
  return shown !== country && isChosen ? '' : region
}

/**
 * Returns the value of the checkbox with which a shopper confirms an unrecognized postal code. The value
 * contains the country and the code, so the confirmation lapses if either is changed.
 */
function toConfirmation(country: string, postalCode = ''): string {
  return `${country} ${cleanUnknown('postalCode', postalCode) ?? ''}`
}

function describeProblem(i18n: I18n, rules: AddressRules, name: PlaceField, isMissing: boolean): string {
  const type = rules.labels[name]
  if (name === 'region' && rules.regions.length > 0) return i18n.t('address.regionUnchosen', { type })
  if (isMissing) return i18n.t(`address.${name}Missing`, { type })
  return i18n.t('address.postalCodeWrong', { type, example: rules.postalCode?.examples[0] ?? '' })
}

/**
 * Validates the submitted fields by the rules of the submitted country. `errors` is in form order, and empty
 * when the address is valid. `address` has the valid fields as they are stored, so it can be quoted while the
 * form is incomplete.
 */
export function validateAddress(
  i18n: I18n,
  form: FormValues,
  { countries, isNeeded, isBilling = false }: AddressFormOptions = {},
): { address: Address; errors: Errors } {
  const typed: FormValues = isBilling ? { ...pickBilling(form), phone: '' } : form
  // Without the first address line, the street counts as missing, even if the second is filled in.
  const street = typed['address']?.trim()
    ? `${typed['address'].trim()}\n${readTrimmed(typed, 'address2')}`
    : ''
  const read = (name: FieldName): string => (name === 'address' ? street : (typed[name] ?? '')).trim()
  const country = read('country')
  const rules = getAddressRules(country)
  const phone = normalizePhone(read('phone'))
  const isUnlisted = readRegion(typed, country) === unlisted
  const isConfirmed = (name: PlaceField): boolean =>
    name === 'region' ? isUnlisted : typed['confirmed'] === toConfirmation(country, read('postalCode'))
  const { address, problems } = checkAddress(
    {
      ...omitUndefined({ name: read('name') || undefined, phone: phone ?? undefined }),
      ...(isCountry(country) && { country }),
      address: read('address'),
      city: read('city'),
      region: isUnlisted ? (typed['otherRegion'] ?? '') : readRegion(typed, country),
      postalCode: read('postalCode'),
    },
    { isNeeded: (name) => isNeeded?.(country, name) === true, isConfirmed },
  )
  const findError = (name: FieldName): string | null => {
    if (name === 'country') {
      if (!isCountry(country)) return i18n.t('address.countryMissing')
      return countries?.includes(country) === false
        ? i18n.t('address.countryNotOffered', { country: countryName(i18n, country) })
        : null
    }
    const { lengthMax: length } = inputs[name]
    if (read(name).length > length) return i18n.t('address.tooLong', { length })
    if (name === 'name') return read(name) === '' ? i18n.t('address.nameMissing') : null
    if (name === 'phone')
      return phone === null && toPlainText(read(name)) !== '' ? i18n.t('address.phoneWrong') : null
    if (name === 'region' && isUnlisted)
      return address.region === undefined ? i18n.t('address.otherRegionMissing') : null
    const problem = problems[name]
    return problem === undefined ? null : describeProblem(i18n, rules, name, problem === 'missing')
  }
  const errors: Record<string, string> = {}
  for (const name of ['country', 'name', ...orderFields(i18n, rules), 'phone'] as const) {
    const error = findError(name)
    if (error === null) continue
    const control = name === 'region' && isUnlisted ? 'otherRegion' : name
    errors[isBilling ? billingPrefix + control : control] = error
    if (name !== 'country') delete address[name]
  }
  return { address, errors }
}

/**
 * Converts a stored address to form field values. An unrecognized region or postal code is marked as
 * confirmed, so that the shopper needn't confirm it again.
 */
export function addressToFormValues(address: Address, isBilling = false): FormValues {
  const { country = '', region, postalCode } = address
  const values = {
    ...address,
    ...(isUnknown(address, 'region') && { region: unlisted, otherRegion: region }),
    ...(isUnknown(address, 'postalCode') && { confirmed: toConfirmation(country, postalCode) }),
  }
  const entries = Object.entries(values).filter(([, value]) => typeof value === 'string')
  return Object.fromEntries(
    entries.map(([name, value]) => [isBilling ? billingPrefix + name : name, value]),
  ) as FormValues
}

const regionsByLocale = new WeakMap<I18n, Map<AddressRules, RenderedOptions>>()

function renderRegions(i18n: I18n, rules: AddressRules): RenderedOptions {
  const key = isLocalLanguage(i18n, rules) ? 'localName' : 'name'
  const { compare } = new Intl.Collator(i18n.locales)
  // Sort the regions by their Latin names, but leave local names in the order of the address data. That is
  // the country's customary order, such as from north to south in Japan.
  const regions =
    key === 'name' ? rules.regions.toSorted((one, other) => compare(one.name, other.name)) : rules.regions
  const listed = regions.map((region) => [region.code, region[key]] as const)
  return renderOptions([['', ''], ...listed, [unlisted, i18n.t('address.unlisted')]])
}

/** Renders an empty `<option>`, and one for each region of a country. `chosen` is a region's code or name. */
function regionOptions(i18n: I18n, country: string, chosen: string): Html {
  const options = regionsByLocale
    .getOrInsertComputed(i18n, () => new Map())
    .getOrInsertComputed(getAddressRules(country), (rules) => renderRegions(i18n, rules))
  return joinOptions(options, chosen === unlisted ? chosen : findRegion(country, chosen)?.code)
}

/** Returns the country whose fields a form shows: the typed one if it is offered, or else the default. */
export function shownCountry(
  i18n: I18n,
  { country = '' }: FormValues,
  { countries }: AddressFormOptions = {},
): string {
  return (countries?.includes(country) ?? isCountry(country)) ? country : defaultCountry(i18n, countries)
}

/**
 * Renders the fields of the chosen country, in its order and under its labels, with their values and errors.
 */
export function addressFields(i18n: I18n, filled: FormState, options: AddressFormOptions = {}): Html {
  const { isBilling = false } = options
  const [prefix, typed] = isBilling ? [billingPrefix, pickBilling(filled.typed)] : ['', filled.typed]
  const country = shownCountry(i18n, typed, options)
  const rules = getAddressRules(country)
  const region = readRegion(typed, country)
  const [first, second] = readStreet(typed)
  const shown = { [`${prefix}region`]: region, [`${prefix}address`]: first, [`${prefix}address2`]: second }
  const state = { ...filled, typed: { ...filled.typed, ...shown } }
  const input = (name: FieldName, more: Partial<Field> = {}): Html =>
    field(state, {
      name: prefix + name,
      label: i18n.t(`address.${name}`),
      ...inputs[name],
      ...(isBilling && { autocomplete: `billing ${inputs[name].autocomplete}` }),
      ...more,
    })
  const placeInput = (name: PlaceField): Html =>
    input(name, {
      label: i18n.t(`address.${rules.labels[name]}`),
      isOptional: !rules.required.includes(name) && !options.isNeeded?.(country, name),
      ...(name === 'region' && rules.regions.length > 0 && { options: regionOptions(i18n, country, region) }),
    })
  const secondLine = input('address', {
    name: `${prefix}address2`,
    label: i18n.t('address.address2'),
    autocomplete: `${isBilling ? 'billing ' : ''}address-line2`,
    isOptional: true,
  })
  // If the shopper chose "not listed", show a text input for the region. The input is not marked as required,
  // because the shopper may still go back and pick a region from the list.
  const otherRegion =
    region === unlisted &&
    input('region', {
      name: `${prefix}otherRegion`,
      label: i18n.labeled(i18n.t(`address.${rules.labels.region}`), i18n.t('address.otherRegion')),
      isOptional: true,
      marker: '',
    })
  const { postalCode = '' } = typed
  const confirmation = toConfirmation(country, postalCode)
  const isConfirmed = typed['confirmed'] === confirmation
  const asks =
    (isConfirmed || filled.errors?.[`${prefix}postalCode`] !== undefined) &&
    cleanUnknown('postalCode', postalCode) !== null &&
    isUnknown({ country, postalCode }, 'postalCode')
  const choice = [confirmation, i18n.t('address.confirm', { code: postalCode })] as const
  const box =
    asks &&
    html`<div class="field confirmation">
      ${checkable('checkbox', `${prefix}confirmed`, choice, isConfirmed)}
    </div>`
  const following = { address: secondLine, city: '', region: otherRegion, postalCode: box }
  const places = orderFields(i18n, rules).map((name) => [placeInput(name), following[name] || ''])
  return html`<div class="fields address">
    ${hidden({ [prefix + renderedFor]: country })}
    ${input('country', { options: countryOptions(i18n, country, options.countries) })} ${options.afterCountry}
    ${input('name')} ${places} ${isBilling ? '' : input('phone')}
  </div>`
}

/** Returns the input for a whole address. */
export function addressInput(i18n: I18n, options: AddressFormOptions): Input<Address> {
  return new Input<Address>({
    format: (address) => addressToFormValues(address),
    parse(typed) {
      const { address, errors } = validateAddress(i18n, typed, options)
      return hasErrors(errors) ? new Invalid(errors) : address
    },
    render: (form) => addressFields(i18n, form, options),
  })
}

/**
 * Formats an address as the lines of a label. The last one names the country, unless that is `from`, the
 * sender's.
 */
export function addressLines(i18n: I18n, address: Address, from = i18n.shopCountry()): string[] {
  const { country } = address
  const isDomestic = country === undefined || country === from
  return [...formatLabel(address), ...(isDomestic ? [] : [countryName(i18n, country)])]
}

/** Renders `addressLines` as an `<address>` element. */
export function addressHtml(i18n: I18n, address: Address): Html {
  return addressBlock(addressLines(i18n, address))
}

/** The script of the address form. */
export const addressScript = defineAsset('address-form.js', import.meta.resolve('./address-form.js'))
