import * as fc from 'fast-check'
import { html } from 'hono/html'
import { expect, expectTypeOf, test } from 'vitest'
import {
  findControl,
  formatInputs,
  Invalid,
  parseInputs,
  renderInputs,
  type InputValues,
} from '#http/core/ui/forms/input.ts'
import { InputTypes } from '#http/core/ui/forms/inputs.ts'
import { readFormFields } from '#test/http/admin-client.ts'
import { priceAmountMax } from '#util/money.ts'

const input = new InputTypes({ locale: 'de', code: 'EUR', digits: 2 })
const seller = input
  .group({ name: input.text('Name', { name: 'sellerName' }), note: input.text('Note').default('') })
  .optional()

test.each(['en', 'de', 'de-CH', 'fr', 'en-IN', 'ar-EG'])(
  'submitting a form unchanged preserves its values in the locale %s',
  async (locale) => {
    const records = fc.record({
      price: fc.option(fc.oneof(fc.nat(999_999), fc.nat(priceAmountMax))),
      grams: fc.nat(1_000_000),
      count: fc.nat(1_000_000),
      rate: fc.nat(1_000_000).map((units) => String(units / 10_000)),
      isOn: fc.boolean(),
      size: fc.constantFrom('s', 'm'),
      email: fc.constantFrom('ada@example.org', 'ada@xn--mller-kva.de'),
      seller: fc.constantFrom(null, { name: 'A & "B"', note: '' }),
    })
    await fc.assert(
      fc.property(records, fc.constantFrom(0, 2, 3), (values, digits) => {
        const types = new InputTypes({ locale, code: 'EUR', digits })
        const inputs = {
          price: types.money('Price').optional(),
          grams: types.weight('Weight', 1_000_000),
          count: types.integer('Count', 0, 1_000_000),
          rate: types.percent('Rate'),
          isOn: types.checkbox('On'),
          size: types.select('Size', [
            ['s', 'Small'],
            ['m', 'Medium'],
          ]),
          email: types.email('Email'),
          seller,
        }
        const form = html`<form class="test">
          ${Object.values(renderInputs(inputs, { typed: formatInputs(inputs, values), optional: '' }))}
        </form>`
        expect(parseInputs(inputs, readFormFields((form as string).toString(), 'test'))).toEqual(values)
      }),
    )
  },
)

test.each([
  ['0,999', input.money('Price'), 'Enter at most 2 decimal places.'],
  ['4,999', input.money('Price'), '"4,999" can mean 4,999 or 4999. Leave out any thousands separator.'],
  ['$5', input.money('Price'), 'Enter the amount in EUR, not in $.'],
  ['+5', input.money('Price'), 'Enter the number itself, without a plus sign.'],
  ['0', input.money('Step', { isPositive: true }), 'Enter an amount above 0.'],
  ['20000000', input.money('Price'), 'Must be at most 10000000,00.'],
  ['2 l', input.weight('Weight', 5_000), 'Enter a weight, such as 2 kg or 250 g.'],
  ['5001 g', input.weight('Weight', 5_000), 'Must be at most 5 kg.'],
  ['+2', input.integer('Days', 1, 9), 'Enter the number itself, without a plus sign.'],
  ['2 weeks', input.integer('Days', 1, 9), 'Enter a number, without a unit or symbol.'],
  ['0027-03-05', input.day('Day'), 'Enter a date, such as 2027-01-31.'],
  ['-1', input.money('Price'), 'Must not be negative.'],
  ['1,5', input.integer('Days', 1, 9), 'Enter a whole number.'],
  ['0', input.integer('Days', 1, 9), 'Must be at least 1.'],
  ['10', input.integer('Days', 1, 9).optional(), 'Must be at most 9.'],
  ['abc', input.text('Code', { lengthMax: 2 }), 'Enter at most 2 characters.'],
  ['2027-02-30', input.day('Day'), 'Enter a date, such as 2027-01-31.'],
  ['b', input.radios('Type', [['a', 'A']]), 'Choose an option.'],
  [' ', input.text('Name', { missing: 'Fehlt.' }), 'Fehlt.'],
  ['ada@', input.email('E-Mail', { invalid: 'Ungültig.' }), 'Ungültig.'],
])('the invalid input “%s” gets a specific error message', (text, value, error) => {
  expect(parseInputs({ value }, { value: text })).toStrictEqual(new Invalid({ value: error }))
})

test('only an optional input can be null, and an optional group of inputs must be either empty or complete', () => {
  const inputs = { days: input.integer('Days', 1, 9), seller }
  expectTypeOf<InputValues<typeof inputs>>().toEqualTypeOf<{
    days: number
    seller: { name: string; note: string } | null
  }>()
  expect(parseInputs(inputs, { days: '1' })).toEqual({ days: 1, seller: null })
  expect(parseInputs(inputs, { note: 'A' })).toStrictEqual(
    new Invalid({ days: 'Enter a number.', sellerName: 'Fill in this field.' }),
  )
})

test('a server-side field error is shown at the outermost input named in its path, unless that input has no control', () => {
  const inputs = { name: input.text('Name', { errorPath: /^handle/ }), seller, code: input.fixed('A') }
  const paths = ['rates.2.name', 'seller.name', 'handle', 'code', 'surname']
  expect(paths.map((path) => findControl(inputs, path))).toEqual([
    'name',
    'sellerName',
    'name',
    undefined,
    undefined,
  ])
})
