/** Each reader honors or refuses a sign, a unit and a currency, and never drops one. */

import { describe, expect, test } from 'vitest'
import { toWritten } from '#http/core/ui/forms/numbers.ts'
import { readAmount } from '#http/core/values/amounts.ts'
import {
  readBarcode,
  readCode,
  readCustomsCode,
  readFreeCode,
  readTaxClass,
} from '#http/core/values/codes.ts'
import { readDates, readDay, toLocalDay } from '#http/core/values/dates.ts'
import { readWeight } from '#http/core/values/measures.ts'
import { isRefusal } from '#http/core/values/numbers.ts'
import { readQuantity } from '#http/core/values/quantities.ts'
import { readExchangeRate, readPercent } from '#http/core/values/rates.ts'
import { findTitleUnit } from '#http/core/values/units.ts'
import { initialCurrency } from '#util/currencies.ts'

const write = (text: string, title = '') => ({ ...toWritten(text, 'en'), titleUnit: findTitleUnit(title) })

/** Returns a reader's value, or the kind of its refusal. */
function outcome(result: unknown, field?: string): unknown {
  if (isRefusal(result)) return result.refused
  return field === undefined ? result : Reflect.get(result as object, field)
}

describe('an amount', () => {
  const read = (text: string, code = 'EUR', title = '', isSigned = false) =>
    outcome(readAmount(write(text, title), initialCurrency(code), { max: 10 ** 13, isSigned }), 'amount')

  test.each([
    ['129.9', 'USD', 12_990],
    ['1.230000', 'USD', 123],
    [' 5.', 'USD', 500],
    ['90071992547.99', 'USD', 9_007_199_254_799],
    ['1500.00', 'JPY', 1_500],
    ['1.234', 'BHD', 1_234],
    ['€80.23', 'EUR', 8_023],
    ['80,23 eur', 'EUR', 8_023],
    ['5 zł', 'PLN', 500],
    ['￥19', 'JPY', 19],
    ['$5', 'CAD', 500],
    ['$80.23', 'EUR', 'unit'],
    ['$19', 'JPY', 'unit'],
    ['80.23 USD', 'EUR', 'unit'],
    ['US$5', 'CAD', 'unit'],
    ['€5 $', 'EUR', 'unit'],
    ['50¢', 'USD', 'unit'],
    ['5%', 'USD', 'unit'],
    ['5k', 'USD', 'unit'],
    ['1e3', 'USD', 'unit'],
    ['(5)', 'USD', 'unit'],
    ['5-', 'USD', 'unit'],
    ['+5', 'USD', 'plus'],
    ['–5', 'USD', 'negative'],
    ['1.5', 'JPY', 'decimals'],
    ['1.234', 'USD', 'ambiguous'],
    ['', 'USD', 'malformed'],
    ['9'.repeat(30), 'USD', 'large'],
  ])('"%s" in %s gives %s', (text, code, expected) => {
    expect(read(text, code)).toBe(expected)
  })

  test('has a sign only if it is a change', () => {
    expect(['+5', '−€5'].map((text) => read(text, 'EUR', '', true))).toEqual([500, -500])
  })

  test('is refused under a title that makes it a share, a change or thousands', () => {
    const titles = [
      'Price %',
      'Price +/-',
      'Price (in thousands)',
      'Price per kg',
      'Price with 19% VAT',
      'Price €',
    ]
    expect(titles.map((title) => read('5', 'EUR', title))).toEqual(['title', 'title', 'title', 500, 500, 500])
  })
})

test.each([
  ['17,500', 'en', 'ambiguous'],
  ['17.500', 'de', 'ambiguous'],
  ['17.500', 'fr', 'ambiguous'],
  ['17 500', 'en', '17500'],
  ['17,500.00', 'en', '17500'],
  ['1.085', 'en', '1.085'],
  ['1,085', 'de', '1.085'],
  ['04,40', 'en', '4.4'],
  ['4.4%', 'en', 'unit'],
  ['+0.1', 'en', 'plus'],
])('the exchange rate "%s" in the locale %s gives %s', (text, locale, expected) => {
  expect(outcome(readExchangeRate(toWritten(text, locale)))).toBe(expected)
})

test('a percentage has no thousands, no other unit, and a sign only if it is a change', () => {
  const texts = ['8.875', '8,875', '10.0 %', '100', '5 €', '5‰', '+7,5 %']
  expect(texts.map((text) => outcome(readPercent({ text }), 'percent'))).toEqual([
    '8.875',
    '8.875',
    '10',
    '100',
    'unit',
    'unit',
    'plus',
  ])
  expect(readPercent({ text: '-7,5 %' }, true)).toMatchObject({ percent: '-7.5' })
})

test.each([
  ['10 pcs', 'Stock (units)', 10],
  ['−2', 'Qty in stock', -2],
  ['1,000', 'Stock PT', 1_000],
  ['12.0', 'On hand (new)', 12],
  ['1.000', '', 'ambiguous'],
  ['1.5', '', 'decimals'],
  ['2 boxes', '', 'unit'],
  ['5 kg', '', 'unit'],
  ['5', 'Stock +/-', 'title'],
  ['5', 'Stock (kg)', 'title'],
  ['5', 'Qty in dozens', 'title'],
  ['5', 'Stock €', 'title'],
])('the quantity "%s" under the title "%s" gives %s', (text, title, expected) => {
  expect(outcome(readQuantity(write(text, title)), 'quantity')).toBe(expected)
})

test.each([
  ['1.5', 'Weight (kg)', 1_500],
  ['1,5', 'Gewicht in kg', 1_500],
  ['1.5', 'Weight（kg）', 1_500],
  ['2', 'weight_lbs', 907],
  ['2', 'weightKg', 2_000],
  ['2', 'Weight per unit [oz]', 57],
  ['1.5', 'Вес, кг', 1_500],
  ['453.59', 'Variant Grams', 454],
  ['500 g', 'Weight (kg)', 500],
  ['1.5kg', '', 1_500],
  ['250', 'Weight (net)', 250],
  ['1.5', 'Weight', 'decimals'],
  ['2', 'Weight (stone)', 'unit'],
  ['2 l', '', 'unit'],
  ['1 lb 4 oz', '', 'malformed'],
  ['1,500 kg', '', 'ambiguous'],
  ['-1', '', 'negative'],
])('the weight "%s" under the title "%s" gives %s', (text, title, expected) => {
  expect(outcome(readWeight(write(text, title)))).toBe(expected)
})

describe('a date', () => {
  test('in a field is one whole day, in a year of four digits', () => {
    expect(['2027-03-05', '25.3.27', '1969-09-26'].map(readDay)).toEqual([
      '2027-03-05',
      '2027-03-25',
      '1969-09-26',
    ])
    const refused = [
      '0027-03-05',
      '0202-03-05',
      '20277-03-05',
      '2027-02-30',
      '03/05/27',
      '2027-03-05T10:00',
      '',
    ]
    expect(refused.filter(readDay)).toEqual([])
  })

  test.each([
    ['2028-01-24T23:00:00Z', 'Europe/Berlin', '2028-01-25'],
    ['2028-12-31 23:00 UTC', 'Europe/Berlin', '2029-01-01'],
    ['2028-01-25T00:00:00+01:00', 'Europe/Berlin', '2028-01-25'],
    ['2028-01-25T03:00:00Z', 'America/New_York', '2028-01-24'],
    ['2028-01-24T23:00:00', 'Asia/Tokyo', '2028-01-24'],
  ])('such as %s falls in %s on %s', (text, timeZone, day) => {
    expect(toLocalDay(readDates(text)[0]!, timeZone)).toBe(day)
  })
})

describe('a code', () => {
  test('loses the decimals that a script has added, unless it is marked as text or may have any form', () => {
    const cells = ['4006381333931.0', '01067,00', "'12.0", '="007"', '4.00638E+12']
    expect(cells.map(readCode)).toEqual(['4006381333931', '01067', '12.0', '007', null])
    expect(readFreeCode('4711.0')).toBe('4711.0')
  })

  test('of a product loses the separators of a number format', () => {
    const cells = ['4,006,381,333,931', '4\u00a0006\u00a0381\u00a0333\u00a0931,00', '4006381333931.0']
    expect(new Set(cells.map(readBarcode))).toEqual(new Set(['4006381333931']))
    expect(readBarcode("'12.345.678")).toBe('12.345.678')
  })

  test.each([
    ['61171000.0', '61171000'],
    ['940521.00', '940521'],
    ['90121.0', '90121'],
    ['6505.00.30', '65050030'],
    ['6505.00', '650500'],
    ['610910000', '610910000'],
    ["'901210000", '901210000'],
    ['9012.10.000', '901210000'],
    ['901210000', 'ambiguous'],
    ['901210000.0', 'ambiguous'],
    ['901.210015', 'malformed'],
  ])('for customs such as %s gives %s', (cell, expected) => {
    expect(outcome(readCustomsCode(cell, false))).toBe(expected)
  })

  test('of a tax class is null for a name of the standard rate, unless the shop has a class of that name', () => {
    const names = ['Standard rate', 'STANDARD', 'Standard VAT', 'Normalsatz', 'Taux normal', 'Reduced rate']
    expect(names.flatMap((name) => readTaxClass(name, []) ?? [])).toEqual(['Reduced rate'])
    expect(readTaxClass('Normal', ['normal'])).toBe('Normal')
  })
})
