/** The merchant's brand: name, logo, colours, footer, texts, and the formats of money and dates. */
import { z } from '@hono/zod-openapi'
import { withoutAbsent } from '../../node/kit/id-schemas.ts'
import { isCleanText } from '../../node/kit/ids.ts'
import type { Preference } from '../../node/preferences/preference.ts'

const text = (lengthMax: number): z.ZodString =>
  z.string().trim().max(lengthMax).refine(isCleanText, 'not a text') as z.ZodString
const colour = text(7).regex(/^#[0-9a-fA-F]{6}$/, 'a colour such as #1f6f6b')

function isLocale(name: string): boolean {
  try {
    return Intl.getCanonicalLocales(name).length === 1
  } catch {
    return false
  }
}

/** Pictures that browsers show in an <img>, and no more: a script in an SVG does not run there. */
export const logoTypes = ['image/svg+xml', 'image/png', 'image/webp', 'image/jpeg'] as const
export type LogoType = (typeof logoTypes)[number]
export const logoSizeBytesMax = 100 * 1024
/** Of the whole, as JSON. */
export const brandSizeBytesMax = 512 * 1024
/** Of the form. A picture from a camera is refused with a sentence. */
export const brandFormSizeBytesMax = 16 * 1024 * 1024

function defineBrand(object: typeof z.object) {
  return object({
    name: text(60).min(1),
    description: text(300).openapi({ description: 'One or two sentences for search engines' }),
    locale: text(35)
      .refine(isLocale, 'a language such as en, en-GB or de-AT')
      .openapi({ description: 'Language of the texts, and how money and dates are written: `de-AT`' }),
    accent: colour.openapi({ description: 'Of buttons and links. Shades that can be read are made from it' }),
    paper: colour.openapi({ description: 'Behind everything, where people prefer light pages' }),
    logo: object({ type: z.enum(logoTypes), base64: z.base64().max(Math.ceil(logoSizeBytesMax / 3) * 4) }),
    footer: object({
      text: text(1_000).optional(),
      links: z
        .array(
          object({
            label: text(60).min(1),
            href: text(500).regex(
              /^(https?:\/\/|mailto:|tel:|\/(?!\/))\S*$/,
              'an address such as /about, https://… or mailto:…',
            ),
          }),
        )
        .max(20)
        .default([]),
    }),
    texts: z.record(text(60), text(2_000)).openapi({
      description: 'Texts in the place of Souk’s own, by their names in `http/words/en.json`',
    }),
  }).partial()
}

/** The brand as it is stored. Each field is optional: what is not set comes from `--theme`, or from Souk. A later release may add fields. */
export const brandSchema = defineBrand(z.object)
/** The brand as a request or a theme gives it. Unknown fields are refused. */
export const brandBody = defineBrand(z.strictObject as typeof z.object)
export type Brand = z.output<typeof brandSchema>

/** As the merchant sets it in the back office. */
export const brandPreference: Preference<Brand> = { name: 'brand', schema: brandSchema, initial: {} }
/** As it was last read from a directory (--theme). */
export const themePreference: Preference<Brand> = { name: 'theme', schema: brandSchema, initial: {} }

const ownBrand = { name: 'Souk', locale: 'en', accent: '#1c5d57', paper: '#fbfaf7', texts: {} } as const
export type WholeBrand = Brand & { readonly [Name in keyof typeof ownBrand]: NonNullable<Brand[Name]> }

/** The later one wins, field by field and text by text. */
export function joined(theme: Brand, brand: Brand): WholeBrand {
  const texts = { ...theme.texts, ...brand.texts }
  return { ...ownBrand, ...withoutAbsent(theme), ...withoutAbsent(brand), texts }
}
