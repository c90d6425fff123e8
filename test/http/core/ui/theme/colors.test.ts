import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { darkPaper, computePalette, listAdjustments } from '#http/core/ui/theme/colors.ts'
import { presets } from '#node/shop/theme/schema/presets.ts'
import { cases } from '#test/harness/settings.ts'

const color = fc.integer({ min: 0, max: 0xffffff }).map((value) => `#${value.toString(16).padStart(6, '0')}`)

/** The relative luminance of WCAG 2.2. */
function luminance(hex: string): number {
  const [red = 0, green = 0, blue = 0] = [...Buffer.from(hex.slice(1), 'hex')].map((byte) => {
    const share = byte / 255
    return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4
  })
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue
}

function contrastRatio(one: string, other: string): number {
  const ratio = (luminance(one) + 0.05) / (luminance(other) + 0.05)
  return Math.max(ratio, 1 / ratio)
}

test('text has enough contrast on every background, for any colors, in light and dark mode', async () => {
  await fc.assert(
    fc.property(color, fc.oneof(color, fc.constant(darkPaper)), fc.option(color), (accent, paper, ink) => {
      const of = computePalette({ accent, paper, ink }) as Record<string, string>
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

test('a theme color with enough contrast is left unchanged', () => {
  expect(computePalette({ accent: '#1c5d57', paper: '#ffffff' })).toMatchObject({
    fill: '#1c5d57',
    accent: '#1c5d57',
    paper: '#ffffff',
  })
})

test('each theme color that is adjusted for contrast is reported, and no preset needs an adjustment', () => {
  const found = listAdjustments({ accent: '#FFCC00', paper: '#ffffff', ink: '#999999' })
  expect(found.map(({ use, contrast }) => `${use} ${contrast}`)).toEqual([
    'ink 2.8',
    'accent 1.5',
    'fill 1.5',
  ])
  expect(listAdjustments({ accent: '#000000', paper: '#999999' })).toMatchObject([{ use: 'paper' }])
  expect(Object.values(presets).flatMap(listAdjustments)).toEqual([])
})
