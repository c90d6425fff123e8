/**
 * Judged queries over a real catalog. Rules decide what is relevant, and they use nothing of the search
 * engine.
 */

import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import type { JudgedShop, SampleProduct } from './judged-shop.ts'

/** Patterns for what a shopper would accept as each kind of product, whatever the title calls it. */
const kinds = {
  backpack: 'backpack|daypack|rucksack',
  sofa: 'sofa|couch|loveseat|sectional',
  watch: '(smart|wrist)?watch|timepiece|chronograph',
  chair: '(arm)?chair',
  jacket: 'jacket|parka|puffer|blazer',
  sneaker: 'sneaker|runner|high-top|trainer',
  pillow: 'pillow|cushion',
  lamp: 'lamp',
  bag: '(hand)?bag|tote|crossbody|purse|satchel|clutch',
  tee: 'tee|t-shirt',
  shirt: 'shirt|tee|flannel|henley',
  microphone: 'microphone|mic',
  knife: 'knife|knives',
  scarf: 'scarf|scarves',
  tv: 'tv|television',
  saw: '(chain)?saw',
  boot: 'boot|bootie',
  eyeglasses: '(reading|scholar) glasses|eyeglasses|spectacles|eyewear',
}

/** The query, the pattern of the product kind, and a pattern that the title or description must also have. */
type Rule = readonly [q: string, kind: string, attribute?: string]

const named = (words: string): Rule[] => words.split(' ').map((word) => [word, word])

// prettier-ignore
const rules: readonly Rule[] = [
  // One word.
  ...named('guitar bouquet wreath belt clock basket bracelet speaker piano drum teapot necklace camera'),
  ...named('lantern vase desk dresser mug tent cake kettle violin wrench kayak candle trumpet hammer drill'),
  ...named('ring table bowl plant dress'),
  ['backpack', kinds.backpack], ['sofa', kinds.sofa], ['watch', kinds.watch], ['chair', kinds.chair],
  ['jacket', kinds.jacket], ['pillow', kinds.pillow], ['lamp', kinds.lamp], ['bag', kinds.bag],
  ['saw', kinds.saw], ['tv', kinds.tv], ['knife', kinds.knife], ['mic', kinds.microphone],
  ['pot', '(tea)?pot'], ['pan', '(sauce)?pan|skillet|wok'],
  // Other forms of a word.
  ['backpacks', kinds.backpack], ['sofas', kinds.sofa], ['watches', kinds.watch], ['chairs', kinds.chair],
  ['knives', kinds.knife], ['scarves', kinds.scarf], ['boots', kinds.boot], ['sneakers', kinds.sneaker],
  ['dressers', 'dresser'], ['guitars', 'guitar'], ['lamps', kinds.lamp], ['candles', 'candle'],
  ['tables', 'table'], ['earring', 'earring'], ['earrings', 'earring'], ['sock', 'sock'],
  ['sandal', 'sandal'], ['headphone', 'headphone'], ['potato', 'potato'], ['tomatoes', 'tomato'],
  ['speakers', 'speaker'], ['planters', 'planter'], ['organizers', 'organizer'],
  // A kind with an attribute.
  ['leather backpack', kinds.backpack, 'leather'],
  ['black leather jacket', kinds.jacket, 'black.*leather|leather.*black'],
  ['waterproof jacket', kinds.jacket, 'waterproof'], ['red sneakers', kinds.sneaker, 'red|crimson'],
  ['white sneakers', kinds.sneaker, 'white'], ['velvet sofa', kinds.sofa, 'velvet'],
  ['gray sofa', kinds.sofa, 'gr[ae]y'], ['electric guitar', 'guitar', 'electric'],
  ['acoustic guitar', 'guitar', 'acoustic'], ['wall clock', 'clock', 'wall'],
  ['alarm clock', 'clock', 'alarm'], ['office chair', kinds.chair, 'office'],
  ['coffee table', 'coffee table'], ['dining table', 'dining (table|set)'], ['floor lamp', 'floor lamp'],
  ['table lamp', '(table|desk) lamp'], ['wireless headphones', 'headphone|earbud', 'wireless'],
  ['bluetooth speaker', 'speaker', 'bluetooth'], ['silk scarf', kinds.scarf, 'silk'],
  ['wool socks', 'sock', 'wool'], ['hiking boots', kinds.boot, 'hiking'],
  ['pearl necklace', 'necklace|pendant', 'pearls?'], ['gold earrings', 'earring', 'gold(en)?'],
  ['ceramic vase', 'vase', 'ceramic'], ['wooden bowl', 'bowl', 'wood(en)?'],
  ['cast iron teapot', 'teapot', 'cast.iron'], ['christmas wreath', 'wreath', 'christmas|holiday'],
  ['easter basket', 'basket', 'easter'], ['fishing reel', 'reel'], ['reading glasses', kinds.eyeglasses],
  ['aviator sunglasses', 'sunglasses|shades', 'aviators?'], ['chocolate cake', 'cake', 'chocolate'],
  ['ribeye steak', 'steak', 'ribeye'], ['cordless drill', 'drill', 'cordless'],
  ['rose bouquet', 'bouquet', 'roses?'], ['striped shirt', kinds.shirt, 'stripe[sd]?'],
  ['canvas tote', 'tote( bag)?', 'canvas'], ['blue pillow', kinds.pillow, 'blue|navy'],
  ['brown leather belt', 'belt', 'brown'], ['wine glasses', 'wine glass|goblet'],
  // Phrases.
  ['women’s jacket', kinds.jacket, 'women'], ['mens boots', kinds.boot, 'men'],
  ['jacket for winter', kinds.jacket, 'winter'], ["chef's knife", kinds.knife, 'chef'],
  ['bowl for salad', 'bowl', 'salads?'],
  // Compounds and hyphens.
  ['tshirt', kinds.tee], ['t-shirt', kinds.tee], ['t shirt', kinds.tee], ['flipflops', 'flip.flop'],
  ['flip flops', 'flip.flop'], ['back pack', kinds.backpack], ['tea pot', 'teapot'],
  ['sun glasses', 'sunglasses'], ['chain saw', 'chainsaw'], ['head phones', 'headphone'],
  ['tool kit', 'tool ?kit'], ['toolkit', 'tool ?kit'], ['teddybear', 'teddy bear'],
  ['midcentury sofa', kinds.sofa, 'mid.century'], ['smart watch', 'smartwatch'],
  ['cross body bag', 'crossbody( bag)?'],
  // Numbers.
  ['4k tv', kinds.tv, '4k'], ['4K camera', 'camera( rig)?|rig 4k', '4k'], ['35 mm camera', 'camera', '35mm'],
  ['6 drawer dresser', 'dresser', '(6|six)[ -](\\w+ )?drawers?'],
  ['procast 3000', 'ProCast 3000 Fishing Reel'],
  // Typos.
  ['bakpack', kinds.backpack], ['guitra', 'guitar'], ['hedphones', 'headphone'], ['neckless', 'necklace'],
  ['sandles', 'sandal'], ['bouqet', 'bouquet'], ['lether jacket', kinds.jacket, 'leather'],
  ['micorphone', kinds.microphone], ['sunglases', 'sunglasses'], ['braclet', 'bracelet'],
  ['cristmas wreath', 'wreath', 'christmas|holiday'],
  // Incomplete words.
  ['backp', kinds.backpack], ['guit', 'guitar'], ['headph', 'headphone'], ['neckl', 'necklace'],
  ['sungl', 'sunglasses'], ['leather jac', kinds.jacket, 'leather'], ['wall cl', 'clock', 'wall'],
  ['electric gu', 'guitar', 'electric'],
  // Words that few titles have.
  ['couch', kinds.sofa], ['television', kinds.tv], ['cushion', kinds.pillow], ['handbag', kinds.bag],
  ['purse', kinds.bag],
]

/**
 * Words that may follow the kind in a title without naming another kind, as "Poster" does in "Guitar Poster".
 */
const fillers =
  'set|duo|trio|pair|collection|kit|bundle|pack|ensemble|assortment|pro|deluxe|delight|cluster|\\d+k?|with .*'

function readProducts(): SampleProduct[] {
  const text = gunzipSync(readFileSync(new URL('retail.tsv.gz', import.meta.url))).toString()
  return text
    .trimEnd()
    .split('\n')
    .map((line) => {
      const [title = '', category = '', tags = '', description = ''] = line.split('\t')
      return { title, category, tags: tags.split(', '), description }
    })
}

/** Returns the Retail Demo Store with its judged queries. */
export function loadRetailShop(): JudgedShop {
  const products = readProducts()
  const queries = rules.map(([q, kind, attribute = '']) => {
    const isKind = new RegExp(`(^| )(${kind})(e?s)?( (${fillers}))*$`, 'i')
    const hasAttribute = new RegExp(`\\b(${attribute})\\b`, 'i')
    const relevant = products.flatMap(({ title, tags, description }, position) =>
      isKind.test(title) && hasAttribute.test(`${title} ${tags?.join(' ')} ${description}`) ? [position] : [],
    )
    return { q, relevant }
  })
  return { locale: 'en', products, queries }
}
