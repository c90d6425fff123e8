/** The address rules of all countries, without a shop. */

import { describe, expect, test } from 'vitest'
import { I18n } from '#http/core/ui/i18n/messages.ts'
import { addressFields, addressLines, validateAddress } from '#http/shop/addresses/address.ts'
import { normalizePostalCode } from '#http/shop/addresses/postal-codes.ts'
import { listRegions, normalizeRegion } from '#http/shop/addresses/regions.ts'
import { getAddressRules } from '#http/shop/addresses/rules.ts'
import { normalizePhone } from '#http/shop/addresses/validation.ts'
import { taxRateSchema } from '#node/shop/quotes/tax-rate.ts'
import { countryCodes } from '#util/countries.ts'
import { addressSchema, type Address } from '#util/postal-address.ts'

const english = new I18n('en', () => 2)
const german = new I18n('de', () => 2)

/** Returns valid values for every field that a country could have. */
function fillForm(country: string): { [name: string]: string } {
  const { regions, postalCode } = getAddressRules(country)
  const place = {
    city: 'Town',
    region: regions[0]?.code ?? 'Shire',
    postalCode: postalCode?.examples[0] ?? '77',
  }
  return { country, name: 'Ada', address: '1 Lane', ...place }
}

async function renderForm(
  i18n: I18n,
  typed: { [name: string]: string },
  countries?: string[],
): Promise<string> {
  return (await addressFields(i18n, { typed, optional: '(optional)' }, { countries })).toString()
}

function listLabels(form: string): string[] {
  return Array.from(form.matchAll(/<label[^>]*>([^]*?)<\/label>/g), ([, label = '']) =>
    label.replace(/<[^>]*>/g, ''),
  )
}

describe('every country', () => {
  test('stores exactly the fields that its form shows, requires those marked as required, and prints them all on the label', async () => {
    for (const country of countryCodes) {
      const typed = fillForm(country)
      const form = await renderForm(german, typed)
      const { address, errors } = validateAddress(german, typed)
      expect(errors, JSON.stringify(country)).toEqual({})
      expect(addressSchema.safeParse(address).error, JSON.stringify(country)).toBeUndefined()
      const label = addressLines(english, address).join('\n')
      expect(label).not.toMatch(/%|^[,/-]|[,/-]$| {2}/m)
      for (const name of ['name', 'address', 'city', 'region', 'postalCode'] as const) {
        const control = new RegExp(`<[^<]* name="${name}"[^>]*>`).exec(form)?.[0]
        const missing = Object.keys(validateAddress(german, { ...typed, [name]: ' ' }).errors)
        expect(name in address, name).toEqual(control !== undefined)
        expect(missing, JSON.stringify(country)).toEqual(control?.includes('required') === true ? [name] : [])
        expect(label, JSON.stringify(country)).toContain(name === 'region' ? '' : (address[name] ?? ''))
      }
    }
  })

  test('accepts its example postal codes in any case and spacing, and normalizes them to one spelling', () => {
    for (const country of countryCodes)
      for (const example of getAddressRules(country).postalCode?.examples ?? []) {
        const spellings = [example, ` ${example.toLowerCase()} `, example.replace(/[ -]/g, '')]
        const [first, ...others] = spellings.map((typed) => normalizePostalCode(country, typed))
        expect(first?.replace(/[ -]/g, ''), JSON.stringify(country)).toEqual(spellings[2])
        expect(others, JSON.stringify(country)).toEqual([first, first])
        expect(normalizePostalCode(country, 'banana!'), JSON.stringify(country)).toBeNull()
      }
  })

  test('finds each region by its code and by its name, and accepts the code in a tax rate', () => {
    for (const country of countryCodes)
      for (const { code, name, localName } of listRegions(country)) {
        const found = [code.toLowerCase(), name.toUpperCase(), localName].map((text) =>
          normalizeRegion(country, text),
        )
        expect([country, name, ...found]).toEqual([country, name, code, code, code])
        expect(taxRateSchema.shape.region.safeParse(code).success).toBe(true)
      }
  })
})

test.each([
  ['US', { region: '' }, { region: 'Select a state.' }],
  ['US', { region: 'Bavaria' }, { region: 'Select a state.' }],
  ['US', { postalCode: 'banana' }, { postalCode: 'Enter a valid ZIP code, such as 95014.' }],
  ['JP', { region: '' }, { region: 'Select a prefecture.' }],
  ['AE', { region: '', city: '' }, { region: 'Select an emirate.' }],
  ['JM', { postalCode: '' }, {}],
  ['PA', { postalCode: '' }, {}],
  ['IE', { postalCode: '', region: '' }, {}],
  ['SG', { city: '' }, {}],
  ['XK', {}, {}],
  ['ZZ', {}, { country: 'Select a country.' }],
  ['../lite', {}, { country: 'Select a country.' }],
])('an address in %s with %j has the errors %j', (country, changes, errors) => {
  expect(validateAddress(english, { ...fillForm(country), ...changes }).errors).toEqual(errors)
})

test.each([
  ['GB', 'sw1a1aa', 'SW1A 1AA'],
  ['GB', 'm1  1ae', 'M1 1AE'],
  ['GB', 'bfpo 1234', 'BFPO 1234'],
  ['GB', '1Y 8SY', null],
  ['CA', 'k1a-0b1', 'K1A 0B1'],
  ['NL', '1012ab', '1012 AB'],
  ['US', '10001 1234', '10001-1234'],
  ['US', '1000', null],
  ['JP', '〒１００ー０００１', '100-0001'],
  ['PL', '00950', '00-950'],
  ['DE', 'D-10115', '10115'],
  ['CH', 'ch-8001', '8001'],
  ['LV', '1073', 'LV-1073'],
  ['IE', '12345', null],
  ['EG', '١١٥١١', '11511'],
  ['SA', '11564-2345', '11564-2345'],
  ['KZ', 'a10a5t4', 'A10A5T4'],
  ['EG', '4460232', '4460232'],
  ['MM', '0601001', '0601001'],
  ['MZ', '0101-01', '0101-01'],
  ['VE', '1010 a', '1010-A'],
])('in %s, the postal code %s is normalized to %s', (country, typed, stored) => {
  expect(normalizePostalCode(country, typed)).toBe(stored)
})

test.each([
  ['US', 'US-NY', 'NY'],
  ['US', 'n.y.', 'NY'],
  ['CA', 'québec', 'QC'],
  ['BR', 'sao paulo', 'SP'],
  ['IE', 'Dublin', 'D'],
  ['IN', 'Jammu and Kashmir', 'JK'],
  ['JP', 'Tokyo-to', '13'],
  ['CN', 'Beijing', '11'],
  ['KR', 'Gyeonggi', '41'],
  ['JM', 'Saint Andrew', '02'],
  ['US', 'Washington, D.C.', 'DC'],
  ['US', 'Washington', 'WA'],
  ['MX', 'CDMX', 'CMX'],
  ['IN', 'IN-TS', 'TG'],
  ['UA', 'Kiev', '30'],
  ['UA', 'Kyiv Oblast', '32'],
  ['EE', ' Harjumaa ', 'Harjumaa'],
  ['US', '', null],
  ['GB', 'IL', null],
])('in %s, the region %s is normalized to %s', (country, typed, stored) => {
  expect(normalizeRegion(country, typed)).toBe(stored)
})

test.each([
  ['\u202a+1 555 0100 123\u202c', '+1 555 0100 123'],
  ['555 010 0123 x12', '555 010 0123 x12'],
  ['(030) 901820, Durchwahl 5', '(030) 901820, Durchwahl 5'],
  ['+49\u00a030\u2011901820', '+49 30-901820'],
  ['٠٥٠ ۱۲۳ ४५६७', '050 123 4567'],
  ['＋８１ ３ー１２３４', '+81 3-1234'],
  ['1-800-FLOWERS', '1-800-FLOWERS'],
  ['call me', null],
  ['ada1815@example.org', null],
])('the telephone number %s is normalized to %s', (typed, stored) => {
  expect(normalizePhone(typed)).toBe(stored)
})

describe('the address form', () => {
  test.each([
    ['US', ['Address', 'City', 'State', 'ZIP code']],
    ['DE', ['Address', 'Postal code', 'City']],
    ['GB', ['Address', 'Town or city', 'Postal code']],
    ['IE', ['Address', 'City', 'County (optional)', 'Eircode (optional)']],
    ['SG', ['Address', 'Postal code']],
  ])('shows the fields of %s in that country’s order and with its labels', async (country, labels) => {
    const shown = listLabels(await renderForm(english, { country }))
    expect(shown).toEqual([
      'Country',
      'Name',
      ...labels.toSpliced(1, 0, 'Apartment, suite, etc. (optional)'),
      'Phone (optional)',
    ])
  })

  test('has two inputs for the street address, and requires the first', async () => {
    const typed = { country: 'DE', name: 'Ada', postalCode: '10115', city: 'Berlin', address2: ' 2. OG ' }
    expect(validateAddress(english, { ...typed, address: 'Weg 1' }).address.address).toBe('Weg 1\n2. OG')
    expect(Object.keys(validateAddress(english, typed).errors)).toEqual(['address'])
    const form = await renderForm(english, { country: 'DE', address: 'Weg 1\nHaus B\n2. OG' })
    expect(form).toMatch(/value="Weg 1"[^]*value="Haus B, 2. OG"/)
  })

  test('uses the Japanese field order and region names in a Japanese shop', async () => {
    const form = await renderForm(new I18n('ja', () => 0), { region: 'Tokyo' })
    expect(listLabels(form).slice(2, 6)).toEqual(['Postal code', 'Prefecture', 'City (optional)', 'Address'])
    expect(form).toMatch(/value="13" selected>\s*東京都/)
  })

  test('clears the region if it was chosen from the list of a different country', async () => {
    const typed = { ...fillForm('AU'), region: 'WA', fieldsCountry: 'US' }
    expect(validateAddress(english, typed).errors).toEqual({ region: 'Select a state.' })
    expect(await renderForm(english, typed)).not.toContain('value="WA" selected')
    expect(validateAddress(english, { ...typed, fieldsCountry: 'AU' }).address.region).toBe('WA')
  })

  test('offers and accepts only the given countries', async () => {
    const countries = ['DE', 'AT']
    const form = await renderForm(english, fillForm('US'), countries)
    expect(form.match(/<option[^>]*>/g)).toEqual(['<option value="AT" selected>', '<option value="DE">'])
    expect(Object.keys(validateAddress(english, fillForm('US'), { countries }).errors)).toEqual(['country'])
  })
})

test.each<[Address, string]>([
  [
    { country: 'US', city: 'Albany', region: 'New York', postalCode: '12207' },
    'Albany, NY 12207|United States',
  ],
  [{ country: 'GB', city: 'London', region: 'IL', postalCode: 'SW1A 1AA' }, 'London|SW1A 1AA|United Kingdom'],
  [{ country: 'DE', city: 'Berlin', postalCode: '10115' }, '10115 Berlin'],
  [{ country: 'CH', city: 'Bern', postalCode: 'CH-3011' }, 'CH-3011 Bern|Switzerland'],
  [{ country: 'BR', city: 'Santos', region: 'SP', postalCode: '11010-000' }, 'Santos-SP|11010-000|Brazil'],
  [{ country: 'JP', city: 'Chiyoda', region: '13', postalCode: '100-0001' }, 'Chiyoda, Tokyo|100-0001|Japan'],
  [{ country: 'AE', city: 'Al Ain', region: 'AZ' }, 'Al Ain|Abu Dhabi|United Arab Emirates'],
  [{ country: 'SG', postalCode: '546080' }, 'SINGAPORE 546080|Singapore'],
  [{ country: 'PA', city: 'Colón', postalCode: '0301' }, 'Colón|0301|Panama'],
  [{ city: 'Berlin', postalCode: '10115' }, '10115 Berlin'],
])('the label of a parcel from Germany to %j ends with %s', (place, lines) => {
  const label = addressLines(english, { name: 'Ada', address: '1 Lane\nFlat 2', ...place }, 'DE')
  expect(label.join('|')).toBe(`Ada|1 Lane|Flat 2|${lines}`)
})

test('an address written in the country’s own script is laid out in the local order', () => {
  const address = {
    name: '山田',
    address: '千代田1-1',
    city: '千代田区',
    region: '13',
    postalCode: '100-0001',
  }
  const label = addressLines(english, { ...address, country: 'JP' }, 'JP')
  expect(label).toEqual(['〒100-0001', '東京都千代田区', '千代田1-1', '山田'])
})
