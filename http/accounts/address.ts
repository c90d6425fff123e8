/** An address as people type it, check it and read it. */
import { html } from 'hono/html'
import type { Address } from '../../node/accounts/account.ts'
import { withoutAbsent } from '../../node/kit/id-schemas.ts'
import { field } from '../page/fields.ts'
import type { Errors, Filled, Typed } from '../page/fields.ts'
import type { Html } from '../page/layout.ts'
import type { Words } from '../words/words.ts'
import {
  countryName,
  countryOptions,
  hasPostalCode,
  homeCountry,
  isCityFirst,
  isCountry,
} from './countries.ts'

/** The order of the form. Longer texts fit on no parcel. */
const lengths = {
  name: 100,
  address: 300,
  postalCode: 20,
  city: 100,
  region: 100,
  country: 2,
  phone: 40,
} as const satisfies { [name in keyof Address]: number }
type Name = keyof typeof lengths
const names = Object.keys(lengths) as Name[]

/** Digits in groups, as people write them anywhere. */
const phonePattern = /^\+?[\d\s()/.-]{5,}$/

function errorOf(words: Words, name: Name, text: string, country: string): string | null {
  const isNeeded = name === 'postalCode' ? hasPostalCode(country) : name !== 'region' && name !== 'phone'
  if (text === '') return isNeeded ? words.say(`address.${name}Missing`) : null
  if (text.length > lengths[name]) return words.say('address.tooLong', { length: lengths[name] })
  if (name === 'country' && !isCountry(text)) return words.say('address.countryMissing')
  if (name === 'phone' && !phonePattern.test(text)) return words.say('address.phoneWrong')
  return null
}

/** `errors` is empty when the address is complete. */
export function checkAddress(words: Words, typed: Typed): { address: Address; errors: Errors } {
  const texts = Object.fromEntries(names.map((name) => [name, (typed[name] ?? '').trim()])) as Record<
    Name,
    string
  >
  const found = names.flatMap((name) => {
    const error = errorOf(words, name, texts[name], texts.country)
    return error === null ? [] : [[name, error] as const]
  })
  const given = Object.entries(texts).filter(([, text]) => text !== '')
  return { address: Object.fromEntries(given), errors: Object.fromEntries(found) }
}

/** An address as the values of its form fields. */
export function typedOf(address: Address): Typed {
  return withoutAbsent(address) as Typed
}

export function addressFields(words: Words, filled: Filled): Html {
  const { typed } = filled
  const text = (name: Name, autocomplete: string, more: { isOptional?: boolean; rows?: number } = {}): Html =>
    field(filled, {
      name,
      label: words.say(`address.${name}`),
      autocomplete,
      lengthMax: lengths[name],
      ...more,
    })
  const country = field(filled, {
    name: 'country',
    label: words.say('address.country'),
    autocomplete: 'country',
    lengthMax: lengths.country,
    options: countryOptions(words, typed['country'] ?? homeCountry(words)),
  })
  return html`<div class="fields address">
    ${country} ${text('name', 'name')} ${text('address', 'street-address', { rows: 2 })}
    ${text('postalCode', 'postal-code')} ${text('city', 'address-level2')}
    ${text('region', 'address-level1', { isOptional: true })} ${text('phone', 'tel', { isOptional: true })}
  </div>`
}

/** As on a parcel, in the country's own order. */
export function addressLines(words: Words, given: Address): string[] {
  const { name, address, postalCode, city, region, country } = given
  const isLocal = country === homeCountry(words)
  const place = isCityFirst(country ?? '')
    ? [[city, region].filter(Boolean).join(', '), postalCode]
    : [postalCode, city, region]
  const lines = [
    name,
    ...(address ?? '').split('\n'),
    place.filter(Boolean).join(' '),
    country === undefined || isLocal ? undefined : countryName(words, country),
  ]
  return lines.flatMap((line) => (line === undefined || line.trim() === '' ? [] : [line.trim()]))
}

export function addressHtml(words: Words, address: Address): Html {
  return html`<address>${addressLines(words, address).map((line) => html`${line}<br />`)}</address>`
}
