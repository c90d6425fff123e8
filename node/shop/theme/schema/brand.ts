/** Schemas and defaults of the merchant's branding: name, logo, colors, footer, texts and locale. */

import { z } from 'zod'
import type { FieldError } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { findTypeMismatch } from '#util/image-types.ts'
import { isSameJson } from '#util/json.ts'
import { trimmed } from './content-fields.ts'
import { presets } from './presets.ts'

/** Validates a color such as `#1f6f6b`. */
export const hexColor = trimmed(7).regex(/^#[0-9a-fA-F]{6}$/, 'expected a color such as #1f6f6b')

function isLocale(name: string): boolean {
  try {
    return Intl.getCanonicalLocales(name).length === 1
  } catch {
    return false
  }
}

/**
 * The types of a favicon, and of a stored logo. SVG is safe because these images are shown only in `<img>`,
 * where scripts do not run.
 */
export const logoTypes = ['image/svg+xml', 'image/png', 'image/webp', 'image/jpeg'] as const
/** The media type of a logo. */
type LogoType = (typeof logoTypes)[number]
/** The file name extension of each logo type. */
export const logoExtensions = {
  'image/svg+xml': 'svg',
  'image/png': 'png',
  'image/webp': 'webp',
  'image/jpeg': 'jpg',
} as const satisfies { readonly [type in LogoType]: string }
/** The file name and the size limit of each logo. */
export const logoFiles = {
  logo: { stem: 'logo', sizeBytesMax: 100 * 1024 },
  darkLogo: { stem: 'logo-dark', sizeBytesMax: 100 * 1024 },
  favicon: { stem: 'favicon', sizeBytesMax: 30 * 1024 },
} as const
/** A field that holds a logo. */
export type LogoField = keyof typeof logoFiles
/** The size limit of the brand as JSON. */
export const brandSizeBytesMax = 512 * 1024
/**
 * The size limit of the branding form. It far exceeds the logo limit, so a big logo gets a readable form
 * error.
 */
export const brandFormSizeBytesMax = 16 * 1024 * 1024

function defineBrand(object: typeof z.object) {
  const logo = (field: LogoField) =>
    object({
      type: z.enum(logoTypes),
      base64: z.base64().max(Math.ceil(logoFiles[field].sizeBytesMax / 3) * 4),
    })
  return object({
    name: trimmed(60).min(1),
    description: trimmed(300).describe('One or two sentences for search engines'),
    locale: trimmed(35)
      .refine(isLocale, 'expected a locale such as en, en-GB or de-AT')
      .describe('The locale of texts, money and dates, such as `de-AT`'),
    accent: hexColor.describe('The color of buttons and links. Readable shades are derived from it'),
    paper: hexColor.describe('The page background in light mode'),
    logo: logo('logo').describe('A PNG, WebP or JPEG file. A new SVG file is refused'),
    favicon: logo('favicon').describe('The square icon of browser tabs. Without it, the shop’s initial'),
    darkLogo: logo('darkLogo').describe(
      'Replaces `logo` in dark mode, and on a dark `paper`. Without it, `logo` is shown on the color `paper`',
    ),
    footer: object({
      text: trimmed(1_000).optional(),
      links: z
        .array(
          object({
            label: trimmed(60).min(1),
            href: trimmed(500).regex(
              /^(\/|(https?:\/\/|mailto:|tel:|\/[^\s/])\S*)$/,
              'expected a URL such as /about, https://… or mailto:…',
            ),
          }),
        )
        .max(20)
        .default([]),
    }),
    texts: z
      .record(trimmed(60), trimmed(2_000))
      .describe('Overrides of the built-in texts, by their keys in `http/i18n/en.json`'),
  }).partial()
}

/** The stored brand. Unset fields fall back to the defaults. Unknown fields are ignored. */
export const brandSchema = defineBrand(z.object)
/** The brand in a request body or a theme's archive. Unknown fields are rejected. */
export const brandBody = defineBrand(z.strictObject as typeof z.object)
/** Branding overrides; every field is optional. */
export type Brand = z.output<typeof brandSchema>

const { accent, paper } = presets.modern
/** The brand of a new shop. */
export const defaultBrand = { name: 'Souk', locale: 'en', accent, paper, texts: {} } as const
/** A brand with the defaults applied. */
export type ResolvedBrand = Brand & { readonly [Name in keyof typeof defaultBrand]: NonNullable<Brand[Name]> }

/** Applies the defaults to a brand. The dark logo is ignored unless there is also a regular logo. */
export function resolveBrand(brand: Brand): ResolvedBrand {
  return { ...defaultBrand, ...omitUndefined(brand), darkLogo: brand.logo && brand.darkLogo }
}

/**
 * Validates the logos that differ from those in `before`, and returns the errors. Each file's content must
 * match its declared type. Only the favicon may be an SVG file, because invoices and emails need the other
 * logos as bitmaps.
 */
export function listLogoErrors(
  logos: Pick<Brand, LogoField>,
  before: Pick<Brand, LogoField> = {},
): FieldError[] {
  return (Object.keys(logoFiles) as LogoField[]).flatMap((path) => {
    const logo = logos[path]
    if (logo === undefined || isSameJson(logo, before[path])) return []
    if (path !== 'favicon' && logo.type === 'image/svg+xml')
      return [{ path, message: 'invoices and emails can’t show an SVG logo; export it as PNG' }]
    const message = findTypeMismatch(Buffer.from(logo.base64, 'base64'), logo)
    return message === null ? [] : [{ path, message }]
  })
}
