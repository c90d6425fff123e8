/** The theme: how the storefront looks, apart from the shop's name and language. */

import { sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { type FieldError, requireValid } from '#util/field-errors.ts'
import { omitUndefined, text } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { brandBody, hexColor, type ResolvedBrand, resolveBrand, type Brand, listLogoErrors } from './brand.ts'
import { lengthsMax, trimmed } from './content-fields.ts'
import { presets } from './presets.ts'
import {
  createSection,
  hrefSchema,
  linkSchema,
  listSectionCollections,
  pageCollectionsMax,
  type Section,
  sectionSchema,
  sectionsMax,
  withIds,
} from './sections.ts'

/** The limits of a theme. Lengths are in characters. */
export const themeLimits = {
  announcementLength: 140,
  menuItems: 10,
  footerColumns: 4,
  sublinks: 20,
  socialLinks: 10,
  productRows: 5,
  cssLength: 100_000,
  fonts: 8,
  fontsSizeBytes: 400 * 1024,
} as const

/** The names of the built-in fonts. They are stored, so they never change. */
export const builtInFontNames = [
  'Figtree',
  'Jost',
  'Lora',
  'Faustina',
  'Instrument Serif',
  'Archivo Black',
  'sans-serif',
  'serif',
] as const

/** Matches the name of an uploaded font file. */
const fontNamePattern = /^[\w-]{1,60}\.woff2$/

/** The fields of a theme that are stored in the brand setting, because emails and invoices show them too. */
const brandFields = {
  accent: true,
  paper: true,
  logo: true,
  darkLogo: true,
  favicon: true,
  texts: true,
} as const

const links = z.array(linkSchema).max(themeLimits.sublinks).default([])
const font = trimmed(70).describe(`${builtInFontNames.join(', ')}, or the name of one of \`fonts\``)
const sections = z.array(sectionSchema).max(sectionsMax)

/**
 * Validates a partial theme, as it appears in a request body, a file or a setting. Unknown fields are
 * rejected.
 */
export const themeBody = z
  .strictObject({
    headingFont: font,
    bodyFont: font,
    headingCase: z.enum(['normal', 'uppercase']),
    ink: hexColor.nullable().describe('The color of text. If null, black or white'),
    darkMode: z.boolean().describe('Whether the shop turns dark on devices that prefer it'),
    corners: z.enum(['square', 'rounded', 'pill']),
    photoRatio: z.enum(['portrait', 'square', 'landscape']),
    photoFit: z.enum(['cover', 'contain']).describe('`cover` crops photos to the ratio'),
    logoPosition: z.enum(['start', 'center']),
    lowStockNote: z.boolean().describe('Whether a product’s page says that only a few are left'),
    announcement: z
      .strictObject({
        text: trimmed(themeLimits.announcementLength).min(1),
        href: hrefSchema.nullable().default(null),
      })
      .nullable(),
    menu: z
      .array(linkSchema.extend({ href: hrefSchema.nullable().default(null), links }))
      .max(themeLimits.menuItems)
      .nullable()
      .describe('The header’s menu. If null, it lists the collections'),
    footerColumns: z
      .array(z.strictObject({ label: trimmed(lengthsMax.label).min(1), links }))
      .max(themeLimits.footerColumns)
      .nullable()
      .describe('If null, the columns list collections, pages and the account'),
    socialLinks: z
      .array(
        trimmed(lengthsMax.href).regex(
          /^https:\/\/[\w-]+(\.[\w-]+)+([/?#][^\s\\]*)?$/,
          'expected a URL that starts with https://',
        ),
      )
      .max(themeLimits.socialLinks)
      .describe('The URLs of the shop’s profiles, which the footer links to'),
    productRows: z
      .array(z.strictObject({ page: text().min(1).max(200), tag: trimmed(lengthsMax.name).default('') }))
      .max(themeLimits.productRows)
      .describe('Content pages that unfold on a product’s page. With a `tag`, only on products that have it'),
    home: sections.describe('The sections of the home page'),
    pages: z
      .array(z.strictObject({ name: text().min(1).max(200), sections }))
      .max(100)
      .describe('The sections of content pages, by the page’s name'),
    css: text('contains invalid characters').max(themeLimits.cssLength).describe('`theme.css`'),
    fonts: z
      .array(
        z.strictObject({
          name: text().regex(fontNamePattern, 'expected a name such as brand-bold.woff2'),
          base64: z.base64(),
        }),
      )
      .max(themeLimits.fonts),
  })
  .partial()
  .extend(brandBody.pick(brandFields).shape)
/** A partial theme: every field is optional. */
export type ThemeFields = z.output<typeof themeBody>
/** The name of a field of a theme. */
export type ThemeField = keyof ThemeFields
/** A complete theme. */
export type Theme = {
  readonly [Name in Exclude<ThemeField, keyof typeof brandFields>]-?: Exclude<ThemeFields[Name], undefined>
} & Pick<ResolvedBrand, keyof typeof brandFields>

/** The theme of a new shop. */
export const defaultTheme: Theme = {
  ...presets.modern,
  darkMode: false,
  lowStockNote: true,
  announcement: null,
  menu: null,
  footerColumns: null,
  socialLinks: [],
  productRows: [],
  home: withIds([createSection({ type: 'banner' }), createSection({ type: 'collection', limit: 12 })]),
  pages: [],
  css: '',
  fonts: [],
  texts: {},
}

/** Returns `theme` with the fields that `changes` sets. */
export function applyFields(theme: Theme, changes: ThemeFields): Theme {
  return { ...theme, ...omitUndefined(changes) }
}

/** The stored values that a theme is built from: the brand, and the theme's other fields. */
export type ThemeSources = readonly [brand: Brand, fields: ThemeFields]

/** Returns the complete brand and theme. */
export function resolveTheme([ownBrand, fields]: ThemeSources) {
  const brand = resolveBrand(ownBrand)
  return { brand, theme: [fields, splitFields(brand)[0]].reduce(applyFields, defaultTheme) }
}

/** Splits fields into those that the brand stores, and the others. */
export function splitFields<Value extends object>(
  fields: Value,
): [ofBrand: Partial<Value>, others: Partial<Value>] {
  const { true: ofBrand = [], false: others = [] } = Object.groupBy(Object.entries(fields), ([name]) =>
    String(name in brandFields),
  )
  return [Object.fromEntries(ofBrand), Object.fromEntries(others)] as [Partial<Value>, Partial<Value>]
}

function* findRepeats(path: string, names: readonly string[]): Generator<FieldError> {
  for (const [index, name] of names.entries())
    if (names.indexOf(name) !== index)
      yield { path: `${path}.${index}`, message: withValues('“{name}” is listed twice', { name }) }
}

function* checkSections(path: string, sections: readonly Section[]): Generator<FieldError> {
  yield* findRepeats(
    path,
    sections.map((section) => section.id),
  )
  if (new Set(sections.flatMap(listSectionCollections)).size > pageCollectionsMax)
    yield {
      path,
      message: withValues('a page can show at most {count} collections', { count: pageCollectionsMax }),
    }
}

function* checkFonts({ fonts, headingFont, bodyFont }: Theme): Generator<FieldError> {
  const names = fonts.map((font) => font.name)
  yield* findRepeats('fonts', names)
  for (const [index, { name, base64 }] of fonts.entries())
    if (!atob(base64.slice(0, 8)).startsWith('wOF2'))
      yield { path: `fonts.${index}`, message: withValues('{name} is not a WOFF2 font', { name }) }
  const sizeBytes = sumBy(fonts, ({ base64 }) => Buffer.byteLength(base64, 'base64'))
  if (sizeBytes > themeLimits.fontsSizeBytes)
    yield {
      path: 'fonts',
      message: withValues('all fonts together can be at most {size} kB', {
        size: themeLimits.fontsSizeBytes / 1024,
      }),
    }
  for (const [path, name] of Object.entries({ headingFont, bodyFont }))
    if (!builtInFontNames.some((one) => one === name) && !names.includes(name))
      yield {
        path,
        message: withValues('the theme needs the font “{name}”, and would not have it', { name }),
      }
}

function* checkRules(theme: Theme, changes: ThemeFields): Generator<FieldError> {
  const { home = [], pages = [], menu, fonts, headingFont, bodyFont } = changes
  yield* checkSections('home', home)
  yield* findRepeats(
    'pages',
    pages.map((page) => page.name),
  )
  for (const [index, { sections }] of pages.entries())
    yield* checkSections(`pages.${index}.sections`, sections)
  for (const [index, { label, href, links }] of (menu ?? []).entries())
    if (href === null && links.length === 0)
      yield {
        path: `menu.${index}.href`,
        message: withValues('“{label}” needs a link or a submenu', { label }),
      }
  if ((fonts ?? headingFont ?? bodyFont) !== undefined) yield* checkFonts(theme)
  if (changes.darkLogo !== undefined && theme.logo === undefined)
    yield { path: 'darkLogo', message: 'a logo for dark mode needs a logo for light mode too' }
}

/**
 * Validates the rules that span several fields of a theme, for changes that `themeBody` has already parsed.
 * Returns the changes with an id added to each section that lacks one.
 *
 * @throws `invalid-request`
 */
export function checkTheme(
  theme: Theme,
  given: ThemeFields,
  otherErrors: readonly FieldError[],
): ThemeFields {
  const changes = omitUndefined({
    ...given,
    home: given.home && withIds(given.home),
    pages: given.pages?.map(({ name, sections }) => ({ name, sections: withIds(sections) })),
  })
  requireValid([
    ...otherErrors,
    ...listLogoErrors(changes, theme),
    ...checkRules(applyFields(theme, changes), changes),
  ])
  return changes
}
