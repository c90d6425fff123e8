/** Numbers in admin forms follow the shop's locale. */

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { formatAmount, readTypedAmount } from '#http/core/ui/forms/numbers.ts'
import { formatPrice } from '#http/core/ui/i18n/price.ts'
import { splitValues } from '#http/shop/catalog/admin/editor/option-edits.ts'
import { brandSetting } from '#node/shop/theme/settings.ts'
import { asAdmin, fetchFrom, stockedShop } from '#test/fixtures/shop.ts'
import { AdminClient, readFormFields } from '#test/http/admin-client.ts'

const readAmount = (text: string, locale: string, digits: number) =>
  readTypedAmount(text, { locale, digits, code: locale === 'en' ? 'USD' : 'EUR' })

test.each([
  [
    'de-DE',
    2,
    { '49,90': 4_990, '49.90': 4_990, '1.299': 129_900, '1.299,5': 129_950, ',5': 50, '49,90 €': 4_990 },
  ],
  ['en', 2, { '49,90': 4_990, '1,299': 129_900, '$1,299.50': 129_950, '1.299,50': 129_950, '0.500': 50 }],
  ['en-IN', 2, { '1,29,999': 12_999_900 }],
  ['fr', 2, { '1\u202f299,50': 129_950, '1 299': 129_900 }],
  ['de-CH', 2, { '1’299.50': 129_950 }],
  ['ja', 0, { '1,000': 1_000, '１０００': 1_000, '1500.00': 1_500 }],
  ['ar-KW', 3, { '1.250': 1_250, '1,250.500': 1_250_500, '١٫٢٥٠': 1_250, '0,250': 250 }],
  ['fr-TN', 3, { '1,250': 1_250, '1 250': 1_250_000 }],
])(
  'in the locale %s, typed amounts are parsed for a currency with %i decimals',
  (locale, digits, amounts) => {
    const read = Object.keys(amounts).map((typed) => [typed, readAmount(typed, locale, digits)])
    expect(Object.fromEntries(read)).toEqual(amounts)
  },
)

test.each([
  ['de-DE', 2, ['1,000', '1,299', '12.34.56', '1.29,90', '49 90', '-1', '1e3', '', ',', '0,001']],
  ['en', 2, ['1.000', '1,23.45', '1,000,00', '1.000.00']],
  ['fr', 2, ['1.000', '1,000']],
  ['ja', 0, ['1.000', '10,50']],
  ['ar-KW', 3, ['1,250']],
  ['de-DE', 3, ['1.250']],
])(
  'in the locale %s, malformed or ambiguous amounts are refused for a currency with %i decimals',
  (locale, digits, texts) => {
    expect(texts.filter((typed) => typeof readAmount(typed, locale, digits) === 'number')).toEqual([])
  },
)

test('an amount in the shop’s locale is parsed exactly, and one in another locale’s notation is parsed exactly or refused', async () => {
  const locales = fc.constantFrom(
    'en',
    'en-IN',
    'de',
    'de-AT',
    'de-CH',
    'fr',
    'es',
    'pt-BR',
    'ar-EG',
    'fa',
    'ja',
  )
  const amounts = fc.oneof(
    fc.nat(999_999),
    fc.nat(9_999_999_99),
    fc.nat(999).map((count) => count * 1_000),
  )
  await fc.assert(
    fc.property(locales, locales, fc.constantFrom(0, 2, 3), amounts, (locale, other, digits, amount) => {
      const write = (writer: string): string =>
        new Intl.NumberFormat(writer, {
          maximumFractionDigits: digits,
          minimumFractionDigits: digits,
        }).format(Number(formatPrice(amount, digits)))
      expect(readAmount(formatAmount(amount, locale, digits), locale, digits)).toBe(amount)
      expect(readAmount(write(locale), locale, digits)).toBe(amount)
      const read = readAmount(write(other), locale, digits)
      expect(typeof read === 'string' ? amount : read).toBe(amount)
    }),
  )
})

test.each([
  ['de', '0,5 l, 1,2 l', ['0,5 l', '1,2 l']],
  ['de', '0,5 l,1,25 l,0,375 l', ['0,5 l', '1,25 l', '0,375 l']],
  ['de', '0,5 l', ['0,5 l']],
  ['de', '42, 42,5, 43', ['42', '42,5', '43']],
  ['de', '36,38,40', ['36', '38', '40']],
  ['de', '100,200', ['100', '200']],
  ['de', '10x20,30x40', ['10x20', '30x40']],
  ['de', 'S,M, L', ['S', 'M', 'L']],
  ['en', '0,5 l, 1,000 ml', ['0,5 l', '1,000 ml']],
  ['en', '8,9', ['8', '9']],
  ['en', '7.5,8, 9', ['7.5', '8', '9']],
  ['en', 'Red, dark | Blue', ['Red, dark', 'Blue']],
])('in the locale %s, the typed option values “%s” are split into %j', (locale, text, values) => {
  expect(splitValues(text, locale)).toEqual(values)
})

test('the product form, bulk edit and price filter of a German shop use the decimal comma', async () => {
  const { app } = await stockedShop()
  await app.node.settings.write(brandSetting, { locale: 'de-DE' }, 0)
  const clerk = await AdminClient.at(app)
  const path = '/admin/products/lamp'
  const fields = readFormFields((await clerk.get(path)).text, 'product-edit')
  expect(fields['price.0']).toBe('129,99')
  const refused = await clerk.post(path, { ...fields, 'price.0': '1,000' })
  expect(refused.text).toContain('can mean 1 or 1000.')
  const edits = { 'price.0': '49,90', 'compareAtPrice.0': '1.299,00', 'weightGrams.0': '1.500' }
  const review = await clerk.post(path, {
    ...fields,
    ...edits,
    'option.0': 'Size',
    'values.0': '0,5 l, 1,2 l',
  })
  await clerk.post(path, readFormFields(review.text, 'product-edit'))
  const { json } = await fetchFrom(app, '/api/admin/products/lamp', { headers: asAdmin })
  const variant = { price: { amount: 4_990 }, compareAtPrice: { amount: 129_900 }, weightGrams: 1_500 }
  expect(json['variants']).toMatchObject(['0,5 l', '1,2 l'].map((title) => ({ ...variant, title })))
  const preview = async (action: string, value: string) =>
    (await clerk.post('/admin/bulk', { action, value, scope: 'ticked', 'pick.lamp': 'on' })).text
  expect(await preview('price-add', '-0,95')).toMatch(/48[.,]95/)
  expect(await preview('price-set', '+5')).toContain('without a plus sign')
  expect(await preview('price-add', '5 £')).toContain('not in £')
  expect(await preview('sale-start', '+20')).toContain('Enter a discount in percent')
  expect(await preview('price-percent', '+10,5 %')).toMatch(/55[.,]14/)
  expect((await clerk.get('/admin/products?from=49,5')).text).toMatch(/name="from"[^>]*value="49,50"/)
})
