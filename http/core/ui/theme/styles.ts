/** Turns a theme into CSS. docs/extending/theme.md lists the custom properties, which never change. */

import { escapeHtml } from '#http/core/ui/format.ts'
import type { ResolvedBrand } from '#node/shop/theme/schema/brand.ts'
import type { Theme } from '#node/shop/theme/schema/theme.ts'
import { computePalette, computePalettes, darkPaper, formatPalette, isDark } from './colors.ts'
import { builtInFonts, unicodeRanges, uploadedFont } from './fonts.ts'

/** The border radii for each corner style, in this order: photos and cards, fields, buttons. */
const radii = {
  square: ['0px', '0px', '0px'],
  rounded: ['.75rem', '.5rem', '.5rem'],
  pill: ['1.5rem', '.9rem', '2rem'],
} as const
const ratios = { portrait: '4/5', square: '1', landscape: '4/3' } as const

/** Returns the asset name of an uploaded font. The prefix keeps it apart from Souk's own files. */
export const toFontAssetName = (name: string): string => `font-${name}`

/** Returns the asset that holds the Western European letters of a font, or null for a system font. */
export function findFontAsset({ fonts }: Theme, font: string): string | null {
  if (fonts.some(({ name }) => name === font)) return toFontAssetName(font)
  return builtInFonts.get(font)?.files?.[0].name ?? null
}

function fontFaces(theme: Theme, font: string): string {
  const face = (asset: string, more = ''): string =>
    `@font-face{font-family:"${font}";font-display:swap;src:url(/assets/${asset})${more}}`
  const files = builtInFonts.get(font)?.files
  if (files !== undefined)
    return files
      .map(({ name }, index) => face(name, `;font-weight:100 900;unicode-range:${unicodeRanges[index]}`))
      .join('')
  const asset = findFontAsset(theme, font)
  return asset === null ? '' : face(asset)
}

function fontStack(theme: Theme, font: string): string {
  const { fallback } = builtInFonts.get(font) ?? uploadedFont
  return findFontAsset(theme, font) === null ? fallback : `"${font}",${fallback}`
}

/** Returns the storefront's color scheme, or null if it follows the visitor's device. */
export function getColorScheme({ paper, darkMode }: Theme): 'light' | 'dark' | null {
  if (isDark(paper)) return 'dark'
  return darkMode ? null : 'light'
}

/**
 * Returns the CSS rules that apply a theme. They have no specificity, so the merchant's own stylesheet
 * (`theme.css`) can override them with `:root`.
 */
export function themeStyles(theme: Theme): string {
  const { headingFont, bodyFont } = theme
  const [radius, field, button] = radii[theme.corners]
  const properties = {
    'font-body': fontStack(theme, bodyFont),
    'font-heading': fontStack(theme, headingFont),
    'heading-weight': (builtInFonts.get(headingFont) ?? uploadedFont).headingWeight,
    'heading-scale': builtInFonts.get(headingFont)?.headingScale ?? 1,
    'heading-case': theme.headingCase === 'uppercase' ? 'uppercase' : 'none',
    'page-width': '84rem',
    radius,
    'radius-field': field,
    'radius-button': button,
    'photo-ratio': ratios[theme.photoRatio],
    'photo-fit': theme.photoFit,
  }
  const rule = (values: object): string => `:where(.storefront){${formatPalette(values)}}`
  const { light, dark } = computePalettes(theme)
  // If there is no dark version of the logo, show it on the light background color in dark mode, so that it
  // stays legible.
  const plate =
    theme.darkLogo === undefined
      ? `.site-header .brand img{background:${light.paper};padding:.25rem .5rem;border-radius:.5rem}`
      : ''
  return [
    // Always declare Figtree, because the admin uses it whatever the theme.
    ...[...new Set(['Figtree', headingFont, bodyFont])].map((font) => fontFaces(theme, font)),
    rule({ ...properties, ...light }),
    getColorScheme(theme) === null ? `@media (prefers-color-scheme:dark){${rule(dark)}${plate}}` : '',
  ].join('')
}

/** Returns the admin's rules that show the logos on the storefront's backgrounds. */
export function logoPreviewStyles(theme: Theme): string {
  const light = `background:${computePalette(theme).paper}`
  const plate = `.logo-preview.dark img{${light};padding:.25rem .5rem;border-radius:.5rem}`
  const backgrounds = `.logo-preview{${light}}.logo-preview.dark{background:${darkPaper}}`
  return `${backgrounds}${theme.darkLogo === undefined ? plate : ''}`
}

/**
 * Returns the SVG favicon for a shop that has not uploaded one: the first letter of the shop's name, on the
 * color of its buttons.
 */
export function drawFavicon({ name }: ResolvedBrand, theme: Theme): string {
  const palette = computePalette(theme)
  const initial = escapeHtml(/[\p{L}\p{N}]\p{M}*/u.exec(name)?.[0].toUpperCase() ?? '')
  return (
    '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 32 32">' +
    `<rect width="32" height="32" rx="7" fill="${palette.fill}"/>` +
    '<text x="16" y="23.5" font-family="system-ui,sans-serif" font-size="21" font-weight="700" ' +
    `text-anchor="middle" fill="${palette['on-fill']}">${initial}</text></svg>`
  )
}

const cssUrl = /\burl\(\s{0,20}["']?([^\s"'()]{1,2000})["']?\s{0,20}\)/gi

/** Returns the uploaded font that a URL in `theme.css` names: `NAME` or `fonts/NAME`. */
function findFont({ fonts }: Theme, url: string): string | undefined {
  const file = url.replace(/^(\.?\/)?(fonts\/)?|[?#].*/g, '')
  return fonts.find((font) => font.name === file)?.name
}

/** Returns `theme.css`, with the URLs of its fonts pointing to the assets. */
export function linkFonts(theme: Theme): string {
  return theme.css.replace(cssUrl, (whole, url: string) => {
    const name = findFont(theme, url)
    return name === undefined ? whole : `url(/assets/${toFontAssetName(name)})`
  })
}

/**
 * Lists the URLs in `theme.css` that browsers won't load: files that the theme lacks, and stylesheets or
 * fonts on other hosts.
 */
export function listBrokenUrls(theme: Theme): string[] {
  const isBroken = (url: string): boolean =>
    /\.(woff2?|[ot]tf|eot)([?#]|$)|^data:(font|application)\//i.test(url)
      ? findFont(theme, url) === undefined
      : !/^(https?:|data:|[/#])/i.test(url)
  const imports = theme.css.matchAll(/@import\s{0,20}(?:url\()?["']?([^\s"'()]{1,2000})/gi)
  const urls = Array.from(theme.css.matchAll(cssUrl), ([, url = '']) => url).filter(isBroken)
  return [...new Set([...imports.map(([, url = '']) => url), ...urls].map((url) => url.slice(0, 100)))]
}
