/** Colours and patterns, by the words of a name. */

/** The colour of the thing, and one beside it. */
type Colours = readonly [main: string, accent: string]

const colours: readonly (readonly [RegExp, Colours])[] = [
  [/mosaic|patchwork|multi/, ['#2f8f9d', '#e8a33d']],
  [/black iron|black seed|charcoal|\b(black|schwarz)\b/, ['#45444d', '#d9a441']],
  [/pierced brass|brass|filigree|concert|\bgold/, ['#cf9a35', '#7a4b12']],
  [/copper|vegetable-tanned|rust/, ['#c1693c', '#f0c489']],
  [/frosted|crackle|\b(silver|grey|gray|grau|white|weiß)\b/, ['#b9cdd0', '#4f7f8a']],
  [/madder|sumac|hibiscus|\b(red|rot|burgundy|crimson)\b/, ['#b5403a', '#f0c27b']],
  [/indigo|harbour|fish|\b(blue|blau|navy|denim)\b/, ['#335c94', '#f0c27b']],
  [/undyed|linen|plain|goatskin|student|natural|\b(beige|cream|ivory)\b/, ['#dcc9a6', '#8d6b45']],
  [/striped|willow|rustic/, ['#c98f55', '#5b3d26']],
  [/walnut|saddle|caravan|cumin|\b(brown|braun|tan)\b/, ['#8c5a36', '#e6b877']],
  [/speckled|waffle|first harvest/, ['#d8c3a0', '#a1552f']],
  [/star|inlaid|night market|\b(purple|violet|lila)\b/, ['#5b4a8a', '#f0b957']],
  [/hand-blocked|embossed|rose|\b(pink|rosa)\b/, ['#c9657a', '#f7d9c4']],
  [/tasselled|turquoise|courtyard|\b(teal|turquoise|aqua)\b/, ['#2c8c86', '#f2c879']],
  [/olive/, ['#a39a45', '#f1e2a8']],
  [/herringbone|seagrass|laurel|green tea|mint|cardamom|\b(green|grün|khaki)\b/, ['#6f8f4e', '#e9c46a']],
  [/palm|desert|turmeric|morning|\b(yellow|gelb|mustard)\b/, ['#dba63a', '#8a4b22']],
  [/leather-handled|amber|paprika|citrus|orange/, ['#d9772e', '#5a3a1e']],
  [/two-tone|travel|mountain/, ['#4f7f7a', '#e3a857']],
  [/engraved/, ['#a9b3bd', '#5d6b78']],
]
/** For a name without such a word. */
const others: readonly Colours[] = [
  ['#c2571a', '#f6d7a7'],
  ['#1f6f6b', '#f0b957'],
  ['#7a3b69', '#f3c9a5'],
  ['#2f4b7c', '#e9b872'],
  ['#8a6d1d', '#f5e3b3'],
  ['#8c2f39', '#f2c6a0'],
]

/** A tile of 24 by 24, which is drawn over the colour. */
const patterns: readonly (readonly [RegExp, string])[] = [
  [
    /pierced|speckled|concert/,
    '<circle class="y" cx="6" cy="6" r="2.4"/><circle class="y" cx="18" cy="18" r="2.4"/>',
  ],
  [
    /mosaic|patchwork/,
    '<path class="y" d="M0 0h11v11H0zM13 13h11v11H13z"/><path class="z" d="M13 0h11v11H13z"/>',
  ],
  [/hammered|embossed/, '<path class="t" d="M2 12a5 5 0 0 1 10 0M14 22a5 5 0 0 1 10 0"/>'],
  [/fish/, '<path class="z" d="M2 12c6-8 12-8 16 0-4 8-10 8-16 0zM17 12l5-4v8z"/>'],
  [/star|inlaid/, '<path class="y" d="M12 3l3 6 6 3-6 3-3 6-3-6-6-3 6-3z"/>'],
  [/crackle/, '<path class="t" d="M0 6l9 4 4-8 11 5M9 10l2 9-9 5M11 19l13 1"/>'],
  [/striped|two-tone/, '<path class="y" d="M0 2h24v7H0z"/>'],
  [
    /hand-blocked|filigree/,
    '<path class="z" d="M12 3c6 6 6 12 0 18-6-6-6-12 0-18z"/><circle class="y" cx="12" cy="12" r="2"/>',
  ],
  [/herringbone/, '<path class="t" d="M0 6l6-6 6 6 6-6 6 6M0 18l6-6 6 6 6-6 6 6"/>'],
  [/waffle|washed|linen/, '<path class="t" d="M0 0h24M0 12h24M0 0v24M12 0v24"/>'],
  [/basket/, '<path class="t" d="M0 6h12M12 18h12M6 12v12M18 0v12"/>'],
  [/walnut|mountain|undyed/, '<path class="t" d="M0 8c8-6 16 6 24 0M0 20c8-6 16 6 24 0"/>'],
]

/** Weaving shows on every basket, whatever it is made of. */
const basket = patterns.find(([word]) => word.test('basket'))?.[1] ?? ''

export type Finish = { readonly main: string; readonly accent: string; readonly pattern: string }

/** `name` in lower case; `chance`: a number that belongs to it. */
export function finishOf(text: string, chance: number): Finish {
  // Only its leaves are black.
  const name = text.replace('black tea', 'tea')
  const [main, accent] = colours.find(([word]) => word.test(name))?.[1] ??
    others[chance % others.length] ?? ['#c2571a', '#f6d7a7']
  const pattern = name.includes('basket') ? basket : patterns.find(([word]) => word.test(name))?.[1]
  return { main, accent, pattern: pattern ?? '' }
}

/** `share` of the other colour in this one. */
export function mixed(colour: string, other: string, share: number): string {
  const parts = [1, 3, 5].map((at) => {
    const [one, two] = [colour, other].map((text) => Number.parseInt(text.slice(at, at + 2), 16)) as [
      number,
      number,
    ]
    return Math.round(one + (two - one) * share)
  })
  return `#${parts.map((part) => part.toString(16).padStart(2, '0')).join('')}`
}

/** 0 for black, 1 for white, as eyes see it. */
export function brightness(colour: string): number {
  const [red, green, blue] = [1, 3, 5].map((at) => Number.parseInt(colour.slice(at, at + 2), 16)) as [
    number,
    number,
    number,
  ]
  return (0.3 * red + 0.59 * green + 0.11 * blue) / 255
}
