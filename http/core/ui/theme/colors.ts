/** Derives an accessible color palette from the merchant's accent and background colors. */

type Rgb = readonly [red: number, green: number, blue: number]

/** The minimum contrast ratio of text. WCAG 2.2 level AA requires 4.5; the margin allows for rounding to hex. */
const textContrastMin = 4.6
/** The minimum contrast ratio of the outlines of buttons and fields. WCAG 2.2 level AA requires 3. */
const shapeContrastMin = 3.1
/** The minimum contrast ratio of page background to body text. It is high so that muted shades stay readable. */
const paperContrastMin = 13
/** The page background in dark mode. */
export const darkPaper = '#171614'
const black: Rgb = [22, 21, 19]
const white: Rgb = [255, 255, 255]

function parseHex(hex: string): Rgb {
  const value = Number.parseInt(hex.slice(1), 16)
  return [value >> 16, (value >> 8) & 255, value & 255]
}

function toHex(color: Rgb): string {
  return `#${color.map((part) => Math.round(part).toString(16).padStart(2, '0')).join('')}`
}

/** Interpolates linearly: `share` 0 returns `one`, and 1 returns `other`. */
function mix(one: Rgb, other: Rgb, share: number): Rgb {
  return one.map((part, index) => part + ((other[index] ?? 0) - part) * share) as unknown as Rgb
}

function luminance(color: Rgb): number {
  const [red = 0, green = 0, blue = 0] = color.map((part) => {
    const share = part / 255
    return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4
  })
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue
}

/** Returns the WCAG contrast ratio, from 1 to 21. */
function contrast(one: Rgb, other: Rgb): number {
  const [high = 0, low = 0] = [luminance(one), luminance(other)].toSorted((a, b) => b - a)
  return (high + 0.05) / (low + 0.05)
}

function pickTextColor(paper: Rgb): Rgb {
  return contrast(black, paper) >= contrast(white, paper) ? black : white
}

/** Shifts a color toward `end`, as little as needed to reach the wanted contrast against all backgrounds. */
function ensureContrast(
  color: Rgb,
  backgrounds: readonly Rgb[],
  end: Rgb,
  contrastWanted = textContrastMin,
): Rgb {
  for (let share = 0; share < 1; share += 0.05) {
    const shade = mix(color, end, share)
    if (backgrounds.every((background) => contrast(shade, background) >= contrastWanted)) return shade
  }
  return end
}

/** Returns the palette as hex colors, keyed by CSS custom property name without the `--souk-` prefix. */
export function computePalette(accentHex: string, paperHex: string): { readonly [name: string]: string } {
  const accent = parseHex(accentHex)
  const ink = pickTextColor(parseHex(paperHex))
  const opposite = ink === black ? white : black
  const paper = ensureContrast(parseHex(paperHex), [ink], opposite, paperContrastMin)
  const card = mix(paper, white, ink === black ? 0.7 : 0.05)
  const tint = mix(paper, accent, 0.08)
  const backgrounds = [paper, card, tint]
  // A button needs contrast against the page, not only against its label.
  const shape = ensureContrast(accent, [paper], ink, shapeContrastMin)
  const onFill = pickTextColor(shape)
  const away = onFill === white ? black : white
  const fill = ensureContrast(shape, [onFill], away)
  const colors = {
    paper,
    card,
    tint,
    ink,
    muted: ensureContrast(mix(paper, ink, 0.55), backgrounds, ink),
    line: mix(paper, ink, 0.13),
    field: ensureContrast(mix(paper, ink, 0.4), backgrounds, ink, shapeContrastMin),
    accent: ensureContrast(accent, backgrounds, ink),
    fill,
    'fill-hover': mix(fill, away, 0.18),
    'on-fill': onFill,
  }
  return Object.fromEntries(Object.entries(colors).map(([name, value]) => [name, toHex(value)]))
}

/** Returns the CSS that defines the light and the dark palette. */
export function paletteStyles({ accent, paper }: { accent: string; paper: string }): string {
  const rule = (background: string): string => {
    const colors = Object.entries(computePalette(accent, background))
    return `:root{${colors.map(([name, value]) => `--souk-${name}:${value}`).join(';')}}`
  }
  return `${rule(paper)}@media (prefers-color-scheme:dark){${rule(darkPaper)}}`
}
