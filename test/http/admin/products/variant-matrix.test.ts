import fc from 'fast-check'
import { expect, test } from 'vitest'
import { plainTextToHtml } from '../../../../http/admin/products/plain-text.ts'
import { buildVariantMatrix, type VariantRow } from '../../../../http/admin/products/variant-matrix.ts'

const options = { handle: 'linen-shirt', linesMax: 500 }
const line = (sku: string, price: string, ...values: string[]): VariantRow => ({
  sku,
  name: '',
  price,
  values,
})

test('new rows take their SKU pattern and price from the most similar rows', () => {
  const lines = [line('TEE-S', '10', 'S', ''), line('TEE-L', '12', 'L', '')]
  const values = [
    ['S', 'L'],
    ['Red', 'Sea Blue'],
  ]
  expect(buildVariantMatrix(values, lines, options)).toEqual([
    line('TEE-S', '10', 'S', 'Red'),
    line('TEE-S-SEA-BLUE', '10', 'S', 'Sea Blue'),
    line('TEE-L', '12', 'L', 'Red'),
    line('TEE-L-SEA-BLUE', '12', 'L', 'Sea Blue'),
  ])
  expect(buildVariantMatrix([['S'], ['M']], [], options)).toEqual([line('LINEN-SHIRT-S-M', '', 'S', 'M')])
  expect(buildVariantMatrix([['S', 's']], [], options)?.map(({ sku }) => sku)).toEqual([
    'LINEN-SHIRT-S',
    'LINEN-SHIRT-S-2',
  ])
})

const value = fc.constantFrom('', 'S', 'M', 'L')
const lines = fc.uniqueArray(
  fc.record({ sku: fc.stringMatching(/^[A-Z]{1,3}$/), values: fc.tuple(value, value) }),
  {
    selector: ({ sku }) => sku,
    maxLength: 12,
  },
)
const values = fc.uniqueArray(fc.constantFrom('S', 'M', 'L', 'XL'), { minLength: 1 })

test('every combination gets one row, and no SKU is lost or duplicated', () => {
  fc.assert(
    fc.property(lines, values, values, (given, first, second) => {
      const before = given.map(({ sku, values: own }) => line(sku, '1', ...own))
      const after = buildVariantMatrix([first, second], before, options) ?? []
      const skus = after.map(({ sku }) => sku)
      expect(new Set(skus).size).toBe(skus.length)
      expect(skus).toEqual(expect.arrayContaining(before.map(({ sku }) => sku)))
      const made = after.map((one) => one.values.join('/'))
      for (const one of first) for (const other of second) expect(made).toContain(`${one}/${other}`)
    }),
  )
})

test('plain text is converted to HTML, and HTML is unchanged', () => {
  expect(
    plainTextToHtml(
      'Cool & light\nin **summer**\n\n- linen\n- *soft*\n\n## Care\n\n[Wash](https://x.example) < 30°',
    ),
  ).toBe(
    '<p>Cool &amp; light<br>in <strong>summer</strong></p>\n<ul><li>linen</li><li><em>soft</em></li></ul>\n' +
      '<h3>Care</h3>\n<p><a href="https://x.example">Wash</a> &lt; 30°</p>',
  )
  expect(plainTextToHtml('[x](javascript:alert(1))')).toBe('<p>[x](javascript:alert(1))</p>')
  for (const same of ['', '<p>Cool</p>', 'A&nbsp;B']) expect(plainTextToHtml(same)).toBe(same)
})
