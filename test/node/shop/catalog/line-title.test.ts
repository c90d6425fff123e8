import { expect, test, vi } from 'vitest'
import { translateLineTitle } from '#node/shop/catalog/line-title.ts'

const dictionary = new Map([
  ['Shirt', 'Chemise'],
  ['Shirt – Limited', 'Chemise en série limitée'],
  ['Red', 'Rouge'],
  ['Black', 'Noir'],
  ['Black / White', 'Bicolore'],
])

test.each([
  ['Shirt', 'Chemise'],
  ['Shirt – M / Red', 'Chemise – M / Rouge'],
  ['Shirt – Limited – Red', 'Chemise en série limitée – Rouge'],
  ['Shirt – Black / White / Red', 'Chemise – Bicolore / Rouge'],
  ['Scarf – Red', 'Scarf – Rouge'],
  ['Red / Blue Scarf', 'Red / Blue Scarf'],
  ['', ''],
])('the line title "%s" is translated as "%s"', (title, translated) => {
  expect(translateLineTitle((text) => dictionary.get(text) ?? text, title)).toBe(translated)
})

test('translating a title takes only a few lookups per separator', () => {
  const translate = vi.fn<(text: string) => string>((text) => dictionary.get(text) ?? text)
  const [title, translated] = ['Red', 'Rouge'].map((value) => `Scarf – ${Array(500).fill(value).join(' / ')}`)
  expect(translateLineTitle(translate, title!)).toBe(translated)
  expect(translate.mock.calls.length).toBeLessThan(500 * 20)
})
