/** The built-in fonts. All are under the SIL Open Font License, and served by the shop itself. */

import { type AssetSource, defineAsset } from '#http/core/ui/assets/sources.ts'
import type { builtInFontNames } from '#node/shop/theme/schema/theme.ts'

const sans = "system-ui,'Segoe UI',Roboto,'Helvetica Neue',Arial,sans-serif"
const serif = "Charter,'Iowan Old Style',Georgia,'Noto Serif',serif"

/** A font that a theme can name. */
export type Font = {
  /** The CSS font families that are used until the font has loaded. */
  readonly fallback: string
  /** The weight of headings. */
  readonly headingWeight: number
  /** Enlarges the headings of a font with narrow letters. */
  readonly headingScale?: number
  /**
   * Whether the font is only for headings. Such a font has a single weight, so it can't show bold words in
   * body text.
   */
  readonly isForHeadings?: boolean
  /** The font's files for Western European and for other Latin letters. A system font has none. */
  readonly files?: readonly [latin: AssetSource, extended: AssetSource]
}

/** Defines the two files of a font, for Latin and for extended Latin. `resolve` finds them in the font's package. */
function defineFiles(stem: string, resolve = resolveVariable): NonNullable<Font['files']> {
  return [
    defineAsset(`${stem}.woff2`, resolve(stem, 'latin')),
    defineAsset(`${stem}-more.woff2`, resolve(stem, 'latin-ext')),
  ]
}

function resolveVariable(stem: string, subset: string): string {
  return import.meta.resolve(`@fontsource-variable/${stem}/files/${stem}-${subset}-wght-normal.woff2`)
}

function resolveStatic(stem: string, subset: string): string {
  return import.meta.resolve(`@fontsource/${stem}/files/${stem}-${subset}-400-normal.woff2`)
}

/** The font of the admin, and the default of the storefront. */
export const figtreeFiles = defineFiles('figtree')

/** The built-in fonts by name. The names are stored, so they never change. */
export const builtInFonts = new Map<string, Font>(
  Object.entries({
    Figtree: { fallback: `'Figtree Fallback',${sans}`, headingWeight: 650, files: figtreeFiles },
    Jost: {
      fallback: sans,
      headingWeight: 500,
      files: defineFiles('jost'),
    },
    Lora: {
      fallback: serif,
      headingWeight: 500,
      files: defineFiles('lora'),
    },
    Faustina: {
      fallback: serif,
      headingWeight: 400,
      headingScale: 1.2,
      files: defineFiles('faustina'),
    },
    'Instrument Serif': {
      fallback: serif,
      headingWeight: 400,
      headingScale: 1.3,
      isForHeadings: true,
      files: defineFiles('instrument-serif', resolveStatic),
    },
    'Archivo Black': {
      fallback: sans,
      headingWeight: 900,
      isForHeadings: true,
      files: defineFiles('archivo-black', resolveStatic),
    },
    'sans-serif': { fallback: sans, headingWeight: 650 },
    serif: { fallback: serif, headingWeight: 500 },
  } satisfies Record<(typeof builtInFontNames)[number], Font>),
)

/** The files of all built-in fonts. */
export const fontAssets = [...builtInFonts.values()].flatMap(({ files = [] }) => files)

/** The fallback families and heading weight for fonts that the merchant has uploaded. */
export const uploadedFont: Font = { fallback: sans, headingWeight: 600 }

/** The CSS `unicode-range` of each of the two files of a built-in font. */
export const unicodeRanges = [
  'U+0-FF,U+131,U+152-153,U+2BB-2BC,U+2C6,U+2DA,U+2DC,U+304,U+308,U+329,U+2000-206F,U+20AC,U+2122,' +
    'U+2191,U+2193,U+2212,U+2215,U+FEFF,U+FFFD',
  'U+100-2BA,U+2BD-2C5,U+2C7-2CC,U+2CE-2D7,U+2DD-2FF,U+1D00-1DBF,U+1E00-1E9F,U+1EF2-1EFF,U+2020,' +
    'U+20A0-20AB,U+20AD-20C0,U+2113,U+2C60-2C7F,U+A720-A7FF',
] as const
