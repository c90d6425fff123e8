/** Which drawing a name means. The last word that is known says what a thing is: a "tea towel" is a towel. */
import { home } from './home.ts'
import { kitchen } from './kitchen.ts'
import { leisure } from './leisure.ts'
import { wear } from './wear.ts'

const drawings = { ...home, ...kitchen, ...wear, ...leisure }
type Kind = keyof typeof drawings

/** Words in lower case and without a plural's end. */
const words: { readonly [K in Kind]?: string } = {
  'hanging lantern': 'hanging lantern, pendant lamp, chandelier, ceiling lamp, ceiling light',
  'table lamp': 'lamp, table lamp, desk lamp, light, lampe',
  'wall sconce': 'sconce, wall lamp, wall light',
  'candle lantern': 'lantern, candle lantern, candle holder',
  rug: 'rug, kilim, carpet, mat, teppich',
  runner: 'runner',
  cushion: 'cushion, cushion cover, pillow, pillowcase, kissen',
  pouffe: 'pouffe, pouf, footstool, ottoman, beanbag',
  sofa: 'sofa, couch, loveseat, futon',
  chair: 'chair, armchair, stool, bench, stuhl',
  table: 'table, desk, nightstand, sideboard, shelf, bookcase, cabinet, tisch',
  bed: 'bed, mattress, duvet, bedding, bett',
  candle: 'candle, kerze',
  plant: 'plant, fern, planter, plant pot, flower, cactus, seedling',
  bowl: 'bowl, plate, dish, platter, pot, pan, schale',
  tagine: 'tagine, casserole',
  cups: 'cup, coffee cup, espresso cup, cup pair, saucer, tasse',
  mug: 'mug, tumbler, becher',
  jug: 'jug, pitcher, carafe, vase, krug',
  bottle: 'bottle, flask, thermos, wine, syrup, juice, flasche',
  tile: 'tile, coaster, trivet',
  'market basket': 'basket, market basket, tote, korb',
  'laundry basket': 'laundry basket, hamper, bin',
  'tea glass': 'tea, black tea, coffee',
  teapot: 'green tea, teapot, kettle, white tea, oolong',
  'leaf glass': 'infusion, mint infusion, mint tea, mint',
  pouch: 'mountain herb infusion, herb, herbal tea',
  jar: 'jar, spice, honey, jam, oil, salt, pepper, sauce',
  throw: 'throw, blanket, quilt, decke',
  tablecloth: 'tablecloth, napkin, curtain',
  towel: 'towel, bathrobe, tuch',
  scarf: 'scarf, shawl, wrap, schal',
  shirt: 'shirt, tee, t-shirt, top, blouse, polo, jersey, vest, hemd',
  jacket: 'jacket, coat, hoodie, sweatshirt, sweater, pullover, cardigan, fleece, parka, blazer, jacke',
  dress: 'dress, skirt, gown, tunic, kleid',
  trousers: 'trouser, pant, jean, short, legging, jogger, chino, hose',
  hat: 'hat, cap, beanie, beret, bonnet, hut',
  shoes: 'shoe, sneaker, boot, trainer, loafer, runner shoe, schuh',
  slippers: 'slipper, sandal, clog, sock, flip-flop',
  satchel: 'satchel, bag, handbag, purse, briefcase, messenger, duffel, suitcase, tasche',
  backpack: 'backpack, rucksack, daypack, schoolbag',
  wallet: 'wallet, card holder, pouch, case, sleeve',
  belt: 'belt, strap, collar, leash',
  soap: 'soap, bar soap, seife',
  shampoo: 'shampoo, shampoo bar, conditioner',
  paste: 'paste, cream, balm, lotion, scrub, mask',
  'round soap': 'shaving soap, brush, razor',
  flakes: 'flake, detergent, powder',
  pendant: 'pendant, necklace, chain, charm',
  earrings: 'earring, stud, hoop',
  bangle: 'bangle, bracelet, cuff',
  oud: 'oud, guitar, lute, violin, ukulele',
  'frame drum': 'frame drum, tambourine, drum',
  flute: 'flute, recorder, whistle, pen, pencil',
  cymbals: 'cymbal, finger cymbal, bell, gong',
  cookbook: 'cookbook, recipe book',
  journal: 'journal, diary, planner',
  tales: 'tale, book, novel, story, buch',
  patterns: 'pattern book, print, poster, card',
  notebook: 'notebook, sketchbook, notepad, notizbuch',
  ball: 'football, basketball, soccer ball, balloon',
  toy: 'toy, teddy, bear, plush, doll, puppet',
  device: 'monitor, laptop, screen, phone, tablet, keyboard, speaker, headphone, charger, camera, tv',
  watch: 'watch, clock, uhr',
  tent: 'tent, tarp, canopy, hammock',
}

function kindsByWord(): ReadonlyMap<string, Kind> {
  const kinds = new Map<string, Kind>()
  for (const kind of Object.keys(drawings) as Kind[])
    for (const word of [kind, ...(words[kind]?.split(', ') ?? [])]) kinds.set(word, kind)
  return kinds
}
const kinds = kindsByWord()
/** Words of the longest one that is known. */
const wordsMax = 3

/** How spices are sold says what they look like. */
const spice = /\b(cumin|sumac|paprika|cardamom|turmeric|cinnamon|saffron|ginger|chilli|curry)\b/
const served: readonly (readonly [RegExp, Kind])[] = [
  [/whole/, 'seeds'],
  [/ground/, 'heap'],
  [/smoked/, 'tin'],
  [/mountain/, 'sack'],
]

/** A plural's end would hide most things. */
function singular(word: string): string {
  if (/(ss|us)$/.test(word)) return word
  return word.replace(/(?<=(sh|ch|x|ss))es$|s$/, '')
}

function kindOf(name: string): Kind {
  if (spice.test(name)) return served.find(([sold]) => sold.test(name))?.[1] ?? 'jar'
  const all = name
    .split(/[^\p{L}\p{N}-]+/u)
    .filter((word) => word !== '')
    .map(singular)
  for (let end = all.length; end > 0; end -= 1) {
    for (let count = Math.min(wordsMax, end); count > 0; count -= 1) {
      const kind = kinds.get(all.slice(end - count, end).join(' '))
      if (kind !== undefined) return kind
    }
  }
  return 'parcel'
}

/** `name` in lower case. */
export function shapeOf(name: string): string {
  return drawings[kindOf(name)]
}
