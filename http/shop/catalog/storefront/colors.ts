/** Recognizes color options and color names in the storefront's built-in languages. */

import { html } from 'hono/html'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { fold, normalize } from '#node/shop/search/text/characters.ts'
import { LruMap } from '#util/lru.ts'

function toColorsByWord(wordsByColor: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  const entries = Object.entries(wordsByColor)
  return new Map(entries.flatMap(([hex, words]) => words.split(/\s+/).map((word) => [word, hex] as const)))
}

/**
 * The basic colors, by their names in lowercase and without accents. These names are also recognized at the
 * end of compound words, such as `hellblau`.
 */
const hues = toColorsByWord({
  '#1a1a1a': 'black schwarz noir noire negro negra nero nera zwart czarny czarna czarne svart',
  '#ffffff': 'white weiss blanc blanche blanco blanca bianco bianca wit bialy biala biale vit vitt',
  '#8e8e8e': 'gray grey grau gris grise grigio grigia grijs szary szara szare gra',
  '#c62828': 'red rot rouge rojo roja rosso rossa rood czerwony czerwona czerwone rod',
  '#2459b3': 'blue blau bleu bleue azul blu blauw niebieski niebieska niebieskie bla',
  '#2f7d43': 'green grun gruen vert verte verde groen zielony zielona zielone gron',
  '#f4d03f': 'yellow gelb jaune amarillo amarilla giallo gialla geel zolty zolta zolte gul',
  '#ec7a1c': 'orange naranja arancione arancio oranje pomaranczowy pomaranczowa pomaranczowe',
  '#f2a0b8': 'pink rosa rose roze rozowy rozowa rozowe',
  '#74429e': `purple violet violett violette lila morado morada violeta purpura viola paars fioletowy
    fioletowa fioletowe`,
  '#74492b': 'brown braun brun brune marron marrone bruin brazowy brazowa brazowe',
  '#dccbad': 'beige beis bezowy bezowa bezowe',
})
/**
 * Specific shades, which take precedence over a basic color in the same name: "navy blue" is navy. A name of
 * several words is listed without spaces, such as `royalblue`.
 */
const shades = toColorsByWord({
  '#1c2748':
    'navy marine marino marina midnight nachtblau bleunuit blunotte granatowy granatowa granatowe marinbla',
  '#38406e': 'indigo denim jeans indaco',
  '#2447a8': 'cobalt kobalt cobalto royalblue',
  '#e9a825': 'saffron safran azafran zafferano saffraan amber',
  '#f1f0ea': 'chalk kreide craie tiza gesso krijt',
  '#9cc9ec':
    'sky himmelblau ciel celeste azzurro azzurra hemelsblauw babyblue blekitny blekitna blekitne himmelsbla',
  '#17696e': 'teal petrol petrole petroleo petrolio',
  '#3cc5c0':
    'turquoise turkis tuerkis turquesa turchese turkoois aqua cyan turkusowy turkusowa turkusowe turkos',
  '#aee0c6': 'mint minze menthe menta munt',
  '#9caa8c': 'sage salbei sauge salvia salie',
  '#6b6f36': 'olive oliv oliva olijf army moss oliwkowy oliwkowa oliwkowe olivgron',
  '#a39768': 'khaki kaki caqui cachi',
  '#234a32': 'forest tannengrun sapin bosque bosco',
  '#0f8a5f': 'emerald smaragd emeraude esmeralda smeraldo',
  '#a6cf3f': 'lime limette lima limoen',
  '#cf9d23': 'mustard senf moutarde mostaza senape mosterd ochre ocker ocre ocra oker',
  '#cfac4c': 'gold golden or dore doree oro dorado dorada goud brass messing laiton zloty zlota zlote guld',
  '#dba595': 'rosegold orrose ororosa rosegoud',
  '#c4c6c9': 'silver silber argent argente plata plateado argento zilver steel srebrny srebrna srebrne',
  '#ac6a3b': 'copper kupfer cuivre cobre rame koper bronze bronce bronzo brons',
  '#b4532f': 'terracotta terrakotta terracota rust rost rouille ruggine roest brick',
  '#f58470': 'coral koralle corail corallo koraal salmon lachs saumon salmone zalm',
  '#f8c5a3': 'peach pfirsich peche melocoton pesca perzik apricot',
  '#ebc6c2': 'blush nude altrosa oudroze',
  '#d12c84': 'fuchsia fucsia magenta',
  '#bca9dc': 'lavender lilac lavendel flieder lavande lilas lavanda lilla mauve',
  '#5b2a4e': 'plum pflaume prune ciruela prugna aubergine',
  '#6d1a2d':
    'burgundy maroon wine bordeaux weinrot burdeos granate bordo wijnrood bordowy bordowa bordowe vinrod',
  '#44291b': 'chocolate chocolat cioccolato espresso mocha mokka walnut',
  '#9a5426': 'cognac caramel karamell caramelo caramello',
  '#c19a6b': 'camel tan cammello oak',
  '#d9c7a3': 'sand sable arena sabbia zand oatmeal natural natur naturel naturale',
  '#8d8074': 'taupe topo tortora',
  '#f5efdf': `cream ivory ecru offwhite creme elfenbein ivoire crema marfil crudo avorio panna ivoor pearl
    kremowy kremowa kremowe`,
  '#3b3e42': `charcoal anthracite anthrazit antracita antracite antraciet graphite graphit grafite grafitowy
    grafitowa grafitowe`,
})
const lightWords = /^(light|pale|pastel|hell|clair|claire|claro|clara|chiaro|chiara|licht|jasn[oyae]|ljus)$/
const darkWords = /^(dark|deep|dunkel|fonce|foncee|oscuro|oscura|scuro|scura|donker|ciemn[oyae]|mork)$/
const separators = /[/&+,|]| (?:and|und|et|y|e|en|i|och) /
const germanHues = 'schwarz|weiss|grau|rot|blau|grue?n|gelb|rosa|braun'
const dutchHues = 'grijs|rood|blauw|groen|geel|roze|bruin|paars'
const compoundWord = new RegExp(`^(.{3,}?)(${germanHues}|${dutchHues})$`)

function toWords(text: string): string[] {
  // Polish and Swedish join "light" and "dark" to the color, as in "jasnoniebieski" and "ljusblå".
  const words = text.match(/jasno|ciemno|ljus|mork|\p{L}+/gu) ?? []
  return words.flatMap((word) => {
    if (hues.has(word) || shades.has(word)) return word
    // Split compound words only at German and Dutch color names. With English names, "hundred" would be read
    // as red.
    const [, first, hue] = compoundWord.exec(word) ?? []
    return hue === undefined ? word.replace(/farben$|kleurig$/, '') : [first!, hue]
  })
}

/** Moves each channel of a color by `share` of the way to `end`. */
function mix(hex: string, end: number, share: number): string {
  return hex.replaceAll(/\w\w/g, (channel) => {
    const mixed = Number.parseInt(channel, 16) * (1 - share) + end * share
    return Math.round(mixed).toString(16).padStart(2, '0')
  })
}

function findPartColors(part: string): string[] {
  const words = toWords(part)
  // Treat "or" as French for gold only if it is the whole name, or part of a known phrase such as "or rose".
  // In "red or blue", it is an English word.
  const shade = [words.join(''), ...words.filter((word) => word !== 'or')].flatMap(
    (word) => shades.get(word) ?? [],
  )
  const colors = shade.length > 0 ? shade.slice(0, 1) : words.flatMap((word) => hues.get(word) ?? [])
  if (words.some((word) => lightWords.test(word))) return colors.map((hex) => mix(hex, 255, 0.55))
  return words.some((word) => darkWords.test(word)) ? colors.map((hex) => mix(hex, 0, 0.4)) : colors
}

/**
 * Returns the one or two hex colors that a name such as `Navy Blue` or `Black/White` stands for. Returns an
 * empty list if any part of the name is unknown.
 */
export function findColors(name: string): string[] {
  const parts = fold(normalize(name)).split(separators).map(findPartColors)
  return parts.some((colors) => colors.length === 0) ? [] : [...new Set(parts.flat())].slice(0, 2)
}

/** Returns whether an option's name says that its values are colors, such as `Colour` or `Rahmenfarbe`. */
export function isColorOption(name: string): boolean {
  return /\b([ck]olou?r(s|es|e|i|is|y|way)?|couleurs?|farbton)\b|(farben?|kleur(en)?|färg(er)?)\b/i.test(name)
}

const swatches = new LruMap<string, Html | ''>(1_000)

/**
 * Renders a color swatch, or nothing for an unknown color name. Callers should also show the name as text. It
 * is an SVG, because the content security policy forbids inline styles.
 */
export function swatch(name: string): Html | '' {
  const known = swatches.get(name)
  if (known !== undefined) return known
  const shapes = ['M0 0h1v1H0', 'M1 0v1H0']
  const paths = findColors(name).map((hex, at) => html`<path fill="${hex}" d="${shapes[at]}" />`)
  const svg =
    paths.length === 0 ? '' : html`<svg class="swatch" viewBox="0 0 1 1" aria-hidden="true">${paths}</svg>`
  swatches.set(name, svg)
  return svg
}
