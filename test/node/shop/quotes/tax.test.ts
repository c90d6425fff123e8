/** Which tax an order gets, and why it gets none. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { CheckoutSettings } from '#node/shop/quotes/checkout-settings.ts'
import type { Destination } from '#node/shop/quotes/places.ts'
import { findPostalRates, toPostalLine } from '#node/shop/quotes/postal-rates.ts'
import type { QuoteLine } from '#node/shop/quotes/quote.ts'
import type { TaxRate } from '#node/shop/quotes/tax-rate.ts'
import { listNamedTaxes } from '#node/shop/quotes/totals.ts'
import { crossesCustoms } from '#node/shop/quotes/vat-area.ts'
import { shippingRate, taxRate } from '#test/fixtures/checkout.ts'
import { line, price } from './pricing.ts'

const mug = line(1_190)
const lamp = line(11_900)
const book = line(1_070, { taxClass: 'Reduced' })
const course = line(11_900, { requiresShipping: false })
const exported = { reason: 'export', note: '' } as const

/** Prices lines in a German shop with these further rates. */
function priceInGermany(
  lines: QuoteLine[],
  destination: Destination,
  rates: TaxRate[] = [],
  more: Partial<CheckoutSettings> = {},
) {
  const taxRates = [
    taxRate('DE', '19', { shipping: 'goods' }),
    taxRate('DE', '7', { taxClass: 'Reduced' }),
    ...rates,
  ]
  return price({ country: 'DE', pricesIncludeTax: true, taxRates, ...more }, lines, { destination }).quote
}

const listRates = ({ lines }: { lines: { rate: string }[] }): string =>
  lines.map(({ rate }) => rate).join(' ')

test('only the items that are shipped decide the tax on shipping', () => {
  const shippingRates = [shippingRate('Post', 490, { countries: ['DE'] })]
  expect(priceInGermany([course, book], {}, [], { shippingRates })).toMatchObject({
    shipping: [{ rate: '7', amount: 490 }],
    taxes: [{ tax: 1_900 }, { tax: 102 }],
  })
})

test('the Isle of Man has British VAT unless it has a rate of its own, and Jersey does not', () => {
  const british = [taxRate('GB', '20'), taxRate('GB', '5', { taxClass: 'Reduced' })]
  const ratesIn = (country: string, rates: TaxRate[]) =>
    listRates(priceInGermany([mug, book], { country }, rates))
  expect(ratesIn('IM', british)).toBe('20 5')
  expect(ratesIn('IM', [...british, taxRate('IM', '10')])).toBe('10 10')
  expect(ratesIn('IM', [])).toBe('0 0')
  expect(ratesIn('JE', british)).toBe('0 0')
})

test('at a place with a standard rate of 0%, every tax class is exempt unless it has a rate for that very place', () => {
  const island = taxRate('DE', '0', { postalPrefix: '27498' })
  const destination = { country: 'DE', postalCode: '27498' }
  expect(priceInGermany([mug, book], destination, [island])).toMatchObject({
    taxes: [{ tax: 0 }],
    exemption: {},
  })
  expect(
    listRates(
      priceInGermany([mug, book], destination, [island, { ...island, taxClass: 'Reduced', rate: '3' }]),
    ),
  ).toBe('0 3')
})

describe('a shop in the EU', () => {
  const rates = [
    taxRate('AT', '20'),
    taxRate('FR', '20'),
    taxRate('ES', '0', { postalPrefix: '35', exemption: exported }),
    taxRate('*', '0', { exemption: exported }),
  ]

  test.for([
    [null, { country: 'AT' }, '20 20 AT'],
    [null, { country: 'IT' }, '19 7 DE'],
    ['home', { country: 'AT' }, '19 7 DE'],
    ['home', { country: 'ES', postalCode: '35001' }, '0 0 ES'],
    ['home', { country: 'ES', postalCode: '28001' }, '19 7 DE'],
    ['home', { country: 'CH' }, '0 0 CH'],
    ['destination', { country: 'AT' }, '20 20 AT'],
    ['destination', { country: 'MC', postalCode: '98000' }, '20 20 FR'],
    ['destination', { country: 'IT' }, '19 7 DE'],
    [null, { country: 'GB', postalCode: 'BT1 1AA' }, '19 7 DE'],
    ['destination', { country: 'GB', postalCode: 'bt11aa' }, '19 7 DE'],
    ['destination', { country: 'GB', postalCode: 'SW1A 1AA' }, '0 0 GB'],
    [null, { country: 'ES', postalCode: '38001' }, '0 0 ES'],
    ['home', { country: 'DE', postalCode: '78266' }, '0 0 DE'],
    ['destination', { country: 'FR', postalCode: '97400' }, '0 0 FR'],
  ] as const)(
    'an EU shop with euVat set to %s charges the destination %j these rates and tax country: %s',
    ([euVat, destination, expected]) => {
      const quote = priceInGermany([mug, book], destination, rates, { euVat })
      expect(`${listRates(quote)} ${quote.taxCountry}`).toBe(expected)
    },
  )

  test('Northern Ireland is a member state for goods, whatever Great Britain pays', () => {
    const belfast = { country: 'GB', postalCode: 'BT1 1AA' }
    const findRate = (rate: TaxRate, euVat: 'home' | 'destination', item = lamp) =>
      listRates(priceInGermany([item], belfast, [rate], { euVat }))
    const exempt = taxRate('GB', '0', { exemption: exported, deductsHomeTax: true })
    expect(findRate(exempt, 'destination')).toBe('19')
    expect(findRate(exempt, 'destination', course)).toBe('0')
    expect(findRate(taxRate('GB', '20'), 'destination')).toBe('20')
    expect(findRate(taxRate('GB', '20'), 'home')).toBe('19')
  })

  test('a territory outside the VAT area keeps a rate of its own, and its shops export to the EU', () => {
    const tenerife = { country: 'ES', postalCode: '38001' }
    const local = taxRate('ES', '7', { postalPrefix: '38' })
    expect(listRates(priceInGermany([lamp], tenerife, [local], { euVat: 'home' }))).toBe('7')
    const there = { country: 'ES', postalCode: '35001', taxRates: [taxRate('ES', '7')] }
    expect(listRates(priceInGermany([lamp], tenerife, [], there))).toBe('7')
    expect(listRates(priceInGermany([lamp], { country: 'DE' }, [], there))).toBe('0')
  })

  test('a small business’s exemption applies in every country, but an exemption for exports does not apply at home or within the EU', () => {
    const findReason = (reason: 'export' | 'small-business', country: string) => {
      const taxRates = [taxRate('*', '0', { exemption: { reason, note: '' } })]
      return priceInGermany([mug], { country }, [], { taxRates }).exemption?.reason
    }
    expect(['DE', 'AT', 'US'].map((country) => findReason('small-business', country))).toEqual(
      Array(3).fill('small-business'),
    )
    expect(['DE', 'AT', 'US'].map((country) => findReason('export', country))).toEqual([
      undefined,
      undefined,
      'export',
    ])
  })

  test('a shop can deduct its own tax from each price of an export', () => {
    const swiss = taxRate('CH', '0', { exemption: exported })
    const lines = [lamp, book, line(500, { taxable: false })]
    expect(priceInGermany(lines, { country: 'CH' }, [swiss])).toMatchObject({
      total: 13_470,
      exemption: exported,
    })
    expect(priceInGermany(lines, { country: 'CH' }, [{ ...swiss, deductsHomeTax: true }])).toMatchObject({
      lines: [{ amount: 10_000 }, { amount: 1_000 }, { amount: 500 }],
      isHomeTaxDeducted: true,
    })
  })
})

test('two named taxes, such as GST and PST, are rounded separately, and one of them can exclude the shipping', () => {
  const gst = { name: 'GST', rate: '5' }
  const taxRates = [
    taxRate('CA', '12', {
      region: 'MB',
      shipping: 'goods',
      parts: [gst, { name: 'RST', rate: '7', skipsShipping: true }],
    }),
    taxRate('CA', '5', { region: 'MB', taxClass: 'Books', parts: [gst] }),
  ]
  const shippingRates = [shippingRate('Post', 1_000, { countries: ['CA'] })]
  const lines = [line(1_010), line(2_000, { taxClass: 'Books' })]
  const { taxes, total } = price({ country: 'CA', region: 'MB', taxRates, shippingRates }, lines).quote
  expect(listNamedTaxes(taxes)).toEqual([
    { ...gst, net: 4_010, tax: 51 + 150 },
    { name: 'RST', rate: '7', net: 1_010, tax: 71 },
  ])
  expect(total).toBe(4_010 + 272)
})

test('a named tax that is part of two rates is rounded once', () => {
  const gst = { name: 'GST', rate: '5' }
  const taxRates = [
    taxRate('CA', '12', { parts: [gst, { name: 'RST', rate: '7' }] }),
    taxRate('CA', '5', { taxClass: 'Books', parts: [gst] }),
  ]
  const { taxes } = price({ country: 'CA', taxRates }, [
    line(1_010),
    line(1_010, { taxClass: 'Books' }),
  ]).quote
  expect(listNamedTaxes(taxes)[0]).toEqual({ ...gst, net: 2_020, tax: 101 })
})

describe('imported rates', () => {
  const imported = [
    taxRate('US', '7.5', { region: 'OH', postalPrefix: '43004', city: 'Blacklick' }),
    taxRate('US', '8', { region: 'OH', postalPrefix: '43004', city: 'St. Mary' }),
    taxRate('US', '7', { region: 'OH', postalPrefix: '430' }),
    taxRate('US', '6', { region: 'OH', postalPrefix: '43016' }),
  ]
  const taxRates = [
    taxRate('US', '5.75', { region: 'OH' }),
    taxRate('US', '6.5', { region: 'OH', city: 'Dayton' }),
    taxRate('US', '9', { region: 'OH', postalPrefix: '43016' }),
  ]

  test.for([
    ['43004-1234', 'st mary', '8'],
    ['43004', 'Elsewhere', '7.5'],
    ['43005', 'Dayton', '7'],
    ['43016', '', '9'],
    ['45402', 'DAYTON', '6.5'],
    ['45402', '', '5.75'],
  ] as const)(
    'the most specific of the imported and the merchant’s own rates applies: postal code %s in %s gets %s%%',
    ([postalCode, city, expected]) => {
      const destination = { country: 'US', region: 'OH', postalCode, city }
      const table = imported.map(toPostalLine).sort().join('\n')
      expect(listRates(price({ taxRates }, [mug], { destination }, table).quote)).toBe(expected)
    },
  )

  test('searching a malformed table of imported rates ends, and finds nothing', async () => {
    const text = fc.string({ unit: fc.constantFrom('\n', '\t', 'US1', 'ZA') })
    await fc.assert(
      fc.property(text, (table) => {
        expect(findPostalRates(table, 'US1')).toEqual([])
      }),
    )
  })

  test('binary search finds the same imported rates as a full scan', async () => {
    const postalCode = fc.stringMatching(/^[0-2]{1,4}$/)
    await fc.assert(
      fc.property(fc.uniqueArray(postalCode), postalCode, (codes, start) => {
        const table = codes.map((postalPrefix) => toPostalLine(taxRate('US', '1', { postalPrefix })))
        const found = findPostalRates(table.sort().join('\n'), `US${start}`).map((rate) => rate.postalPrefix)
        expect(found).toEqual(codes.filter((one) => one.startsWith(start)).sort())
      }),
    )
  })
})

test('a tax class gets the rate that differs from it only by case, unless a rate has its exact spelling', () => {
  const dutch = [taxRate('NL', '21'), taxRate('NL', '9', { taxClass: 'reduced' })]
  expect(listRates(priceInGermany([book], { country: 'NL' }, dutch))).toBe('9')
  const lines = [book, line(1_000, { taxClass: 'reduced' })]
  expect(listRates(priceInGermany(lines, {}, [taxRate('DE', '5', { taxClass: 'reduced' })]))).toBe('7 5')
})

test.for([
  ['ES 35001', 'ES 28001', true],
  ['ES 35001', 'DE 10115', true],
  ['ES 35001', 'ES 38001', false],
  ['ES 35001', 'ES 51001', true],
  ['DE 10115', 'GB BT11AA', false],
  ['DE 10115', 'MC 98000', false],
  ['GB BT11AA', 'GB SW1A1AA', false],
  ['GB SW1A1AA', 'IM IM11AA', false],
  ['GB SW1A1AA', 'JE JE23AB', true],
] as const)('goods between %s and %s pass customs in both directions: %s', ([one, other, expected]) => {
  const [from, to] = [one, other].map((place) => ({ country: place.slice(0, 2), postalCode: place.slice(3) }))
  expect([crossesCustoms(from!, to!), crossesCustoms(to!, from!)]).toEqual([expected, expected])
})
