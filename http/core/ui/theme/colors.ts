/** Derives an accessible color palette from the merchant's accent and background colors. */

type Rgb = readonly [red: number, green: number, blue: number]

/**
 * The minimum contrast ratio of text. WCAG 2.2 level AA requires 4.5; the margin allows for rounding to hex.
 */
const textContrastMin = 4.6
/** The minimum contrast ratio of the outlines of buttons and fields. WCAG 2.2 level AA requires 3. */
const shapeContrastMin = 3.1
/**
 * The minimum contrast ratio of page background to body text. It is high so that muted shades stay readable.
 */
const paperContrastMin = 13
/** The minimum contrast ratio of a text color that the merchant chooses: that of WCAG 2.2 level AAA. */
const inkContrastMin = 7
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

/** The merchant's colors, as `#rrggbb`. Without `ink`, text is black or white. */
export type Colors = { readonly accent: string; readonly paper: string; readonly ink?: string | null }

/** Returns whether a background needs white text. */
export function isDark(paper: string): boolean {
  return pickTextColor(parseHex(paper)) === white
}

/** Returns the palette as hex colors, keyed by CSS custom property name without the `--souk-` prefix. */
export function computePalette(given: Colors, linkContrastMin = textContrastMin) {
  const accent = parseHex(given.accent)
  const [plain, opposite] = isDark(given.paper) ? [white, black] : [black, white]
  const paper = ensureContrast(parseHex(given.paper), [plain], opposite, paperContrastMin)
  const card = mix(paper, white, plain === black ? 0.7 : 0.05)
  const tint = plain === black ? mix(paper, accent, 0.08) : mix(mix(paper, white, 0.06), accent, 0.02)
  const backgrounds = [paper, card, tint]
  const ink = given.ink ? ensureContrast(parseHex(given.ink), backgrounds, plain, inkContrastMin) : plain
  // Adjust the button color for contrast against the page first, and then against its own label.
  const shape = ensureContrast(accent, [paper], plain, shapeContrastMin)
  const onFill = pickTextColor(shape)
  const away = onFill === white ? black : white
  const fill = ensureContrast(shape, [onFill], away)
  return {
    paper: toHex(paper),
    card: toHex(card),
    tint: toHex(tint),
    ink: toHex(ink),
    muted: toHex(ensureContrast(mix(paper, ink, 0.55), backgrounds, ink)),
    line: toHex(mix(paper, ink, 0.13)),
    field: toHex(ensureContrast(mix(paper, ink, 0.4), backgrounds, ink, shapeContrastMin)),
    accent: toHex(ensureContrast(accent, backgrounds, plain, linkContrastMin)),
    fill: toHex(fill),
    'fill-hover': toHex(mix(fill, away, 0.18)),
    'on-fill': toHex(onFill),
  }
}

/**
 * Returns the merchant's palette, and a palette for dark mode. Links get a higher minimum contrast in dark
 * mode, so that a dark accent color ends up lighter than the muted text.
 */
export function computePalettes(colors: Colors) {
  return {
    light: computePalette(colors),
    dark: computePalette({ accent: colors.accent, paper: darkPaper }, 8),
  }
}

/** Returns values as the declarations of `--souk-` custom properties. */
export function formatPalette(values: object): string {
  return Object.entries(values)
    .map(([name, value]) => `--souk-${name}:${value}`)
    .join(';')
}

/**
 * A merchant's color that has too little contrast for its `use`, and the color that the shop shows instead.
 */
export type Adjustment = {
  readonly use: 'paper' | 'ink' | 'accent' | 'fill'
  readonly given: string
  readonly shown: string
  /**
   * The contrast ratio of the given color to the background. If the given color is itself the background
   * (`paper`), it is the ratio to black or white text.
   */
  readonly contrast: number
}

/** Lists the merchant's colors that the palette has had to change. */
export function listAdjustments(colors: Colors): Adjustment[] {
  const palette = computePalette(colors)
  const uses = [
    ['paper', colors.paper],
    ['ink', colors.ink],
    ['accent', colors.accent],
    ['fill', colors.accent],
  ] as const
  return uses.flatMap(([use, given]) => {
    if (!given || given.toLowerCase() === palette[use]) return []
    const other = use === 'paper' ? pickTextColor(parseHex(given)) : parseHex(palette.paper)
    return {
      use,
      given,
      shown: palette[use],
      contrast: Math.floor(10 * contrast(parseHex(given), other)) / 10,
    }
  })
}
