import fc from 'fast-check'
import { expect, test } from 'vitest'
import { contrastRatio, darkPaper, computePalette } from '../../../http/brand/colors.ts'
import { cases } from '../../harness/settings.ts'

const color = fc.integer({ min: 0, max: 0xffffff }).map((value) => `#${value.toString(16).padStart(6, '0')}`)

test('text has enough contrast on every background, for any colors, in light and dark mode', () => {
  fc.assert(
    fc.property(color, fc.oneof(color, fc.constant(darkPaper)), (accent, paper) => {
      const of = computePalette(accent, paper) as Record<string, string>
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
        expect(`${text} on ${ground}: ${contrastRatio(of[text] ?? '', of[ground] ?? '') >= 4.5}`).toContain(
          'true',
        )
    }),
    { numRuns: cases(2_000) },
  )
})

test('a color with enough contrast is left unchanged', () => {
  expect(computePalette('#1c5d57', '#ffffff')).toMatchObject({
    fill: '#1c5d57',
    accent: '#1c5d57',
    paper: '#ffffff',
  })
})
