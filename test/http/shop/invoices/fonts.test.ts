import { fileURLToPath } from 'node:url'
import { openSync, type Font } from 'fontkit'
import { describe, expect, test } from 'vitest'
import { fonts } from '#http/shop/invoices/pdf/fonts.ts'

function listGlyphs(font: Font): string[] {
  return Array.from({ length: font.numGlyphs }, (_, id) => {
    const { advanceWidth, path } = font.getGlyph(id)
    return `${id} ${advanceWidth} ${path.toSVG()}`
  })
}

function shape(font: Font, text: string) {
  const { glyphs, positions } = font.layout(text)
  return glyphs.map(({ id }, index) => ({ id, ...positions[index] }))
}

describe.each([
  ['DejaVuSans.ttf', fonts.regular],
  ['DejaVuSans-Bold.ttf', fonts.bold],
])('the copy of %s', (name, copy) => {
  const original = openSync(fileURLToPath(import.meta.resolve(`dejavu-fonts-ttf/ttf/${name}`))) as Font

  test('has the characters, outlines and widths of the original', () => {
    expect(copy.characterSet).toEqual(original.characterSet)
    expect(listGlyphs(copy)).toEqual(listGlyphs(original))
  })

  test('has the kerning, ligatures and marks of the original', () => {
    for (const text of ['AVATAR', 'office', 'q\u0323\u0307', 'Ταύτα', 'Гдѣ', 'שָׁלוֹם', 'مُحَمَّد'])
      expect(shape(copy, text)).toEqual(shape(original, text))
  })

  test('has no hinting programs', () => {
    expect(Reflect.get(original, 'fpgm')).toBeDefined()
    expect(Reflect.get(copy, 'fpgm')).toBeUndefined()
  })
})
