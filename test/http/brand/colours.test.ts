/** Whatever colours a merchant chooses, every text can be read. */
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { contrastOf, darkPaper, paletteOf } from '../../../http/brand/colours.ts'
import { cases } from '../../harness/settings.ts'

const colour = fc.integer({ min: 0, max: 0xffffff }).map((value) => `#${value.toString(16).padStart(6, '0')}`)

test('texts have enough contrast on everything that they stand on, in light and dark', () => {
  fc.assert(
    fc.property(colour, fc.oneof(colour, fc.constant(darkPaper)), (accent, paper) => {
      const of = paletteOf(accent, paper) as Record<string, string>
      const pairs = [
        ['ink', 'paper'],
        ['ink', 'card'],
        ['muted', 'paper'],
        ['muted', 'card'],
        ['accent', 'paper'],
        ['accent', 'card'],
        ['ink', 'tint'],
        ['muted', 'tint'],
        ['accent', 'tint'],
        ['on-fill', 'fill'],
        ['on-fill', 'fill-hover'],
      ]
      expect(Object.keys(of)).toEqual(expect.arrayContaining(pairs.flat()))
      for (const [text = '', ground = ''] of pairs)
        expect(`${text} on ${ground}: ${contrastOf(of[text] ?? '', of[ground] ?? '') >= 4.5}`).toContain(
          'true',
        )
    }),
    { numRuns: cases(2_000) },
  )
})

test('a colour that can be read stays as it is', () => {
  expect(paletteOf('#1c5d57', '#ffffff')).toMatchObject({
    fill: '#1c5d57',
    accent: '#1c5d57',
    paper: '#ffffff',
  })
})
