/** Search matching and ranking, which must be identical on every node. */

import { expect, test } from 'vitest'
import type { Product } from '#node/shop/catalog/product.ts'
import type { SearchFallback, ProductQuery } from '#node/shop/search/product-query.ts'
import { memoryStores, product, put, variant, type ShopDatabase } from '#test/fixtures/stores.ts'

function openCatalog(...products: readonly Product[]): ShopDatabase {
  const { shop } = memoryStores()
  put(shop, ...products)
  return shop
}

type Found = { readonly handles: string[]; readonly nearest: SearchFallback | null }
function find(shop: ShopDatabase, q: string, more: Partial<ProductQuery> = {}): Found {
  const { items, nearest } = shop.lists.page({ q, sort: 'relevance', limit: 50, ...more })
  return { handles: items.map((text) => (JSON.parse(text) as Product).handle), nearest }
}

const titled = (handle: string, title: string, more: Partial<Product> = {}): Product =>
  product(handle, 1, { title, ...more })

test.each([
  ['backpacks', 'Backpack'],
  ['backpack', 'Two backpacks'],
  ['dresses', 'Summer dress'],
  ['dress', 'Dresses'],
  ['berries', 'Berry bowl'],
  ['knives', 'Chef’s knife'],
  ['scarf', 'Wool scarves'],
  ['women’s watch', 'Watches for women'],
  ['weiss', 'Weiß'],
  ['creme brulee', 'Crème brûlée'],
  ['back pack', 'Backpack'],
  ['tshirt', 'T-Shirt'],
  ['knitted', 'Knit hat'],
])('a search for “%s” finds “%s”', (typed, title) => {
  const shop = openCatalog(titled('meant', title), titled('other', 'Something else'))
  expect(find(shop, typed)).toEqual({ handles: ['meant'], nearest: null })
})

test('a word with a similar prefix is not treated as an inflection', () => {
  const shop = openCatalog(titled('lens', 'Lens'), titled('long', 'Length of rope'))
  for (const typed of ['lens', 'lenses']) expect(find(shop, typed).handles).toEqual(['lens'])
})

test.each([
  ['backpak', 'backpack'],
  ['bakcpack', 'backpack'],
  ['hedphones', 'headphones'],
  ['lmap', 'lamp'],
  ['red lmap', 'red lamp'],
  ['bakpa', 'backpack'],
])('the search text “%s” is corrected to “%s”', (typed, meant) => {
  const titles = ['Backpack', 'Headphones', 'Red lamp', 'T-Shirt', 'Lap desk']
  const shop = openCatalog(...titles.map((title, place) => titled(`p${place}`, title)))
  expect(find(shop, typed).handles).toEqual([])
  expect(find(shop, typed, { nearest: true }).nearest).toEqual({ q: meant, fits: 'all' })
})

test('a search corrects only a limited number of misspelled words', () => {
  const shop = openCatalog(
    titled('pack', 'Backpack'),
    titled('phones', 'Headphones'),
    titled('lamp', 'Red lamp'),
  )
  const { nearest } = find(shop, 'bakcpack hedphones lmap hedphones', { nearest: true })
  expect(nearest).toEqual({ q: 'backpack headphones lamp hedphones', fits: 'some' })
})

test('if no product has all words of a search, the products with the most words are returned', () => {
  const shop = openCatalog(
    titled('two', 'Green velvet sofa'),
    titled('one', 'Green chair'),
    titled('none', 'Kettle'),
    titled('draft', 'Green velvet kayak', { status: 'draft' }),
  )
  const near = find(shop, 'green velvet kayak', { nearest: true, status: 'active' })
  expect(near).toEqual({ handles: ['two'], nearest: { q: 'green velvet kayak', fits: 'some' } })
  expect(find(shop, 'qqqqqq', { nearest: true })).toEqual({ handles: [], nearest: null })
})

test('spelling correction never suggests a word from a draft or deleted product', () => {
  const shop = openCatalog(titled('secret', 'Rocket', { status: 'draft' }), titled('old', 'Rockat'))
  shop.transaction(({ products }) => products.delete(product('old', 1).handle))
  expect(find(shop, 'rockit', { nearest: true, status: 'active' }).nearest).toBeNull()
})

test('a search finds products by SKU, by handle, and by part of a SKU', () => {
  const shop = openCatalog(
    titled('brass-lamp', 'Lamp', { variants: [variant('LMP-0815-S'), variant('LMP-0815-M')] }),
    titled('other', 'Lump', { variants: [variant('LMP')] }),
  )
  for (const typed of ['LMP-0815-S', 'lmp-0815-m', 'LMP-08', 'brass-lamp', 'Brass-Lamp']) {
    expect(find(shop, typed).handles, typed).toEqual(['brass-lamp'])
  }
  expect(find(shop, 'LMP').handles).toEqual(['other', 'brass-lamp'])
})

test('matches are ranked by their field: title, vendor, category, tags, description', () => {
  const shop = openCatalog(
    titled('text', 'Aa', { description: 'lamp' }),
    titled('tag', 'Ab', { tags: ['lamp'] }),
    titled('category', 'Ac', { category: 'lamp' }),
    titled('vendor', 'Ad', { vendor: 'Lamp & Co' }),
    titled('begins', 'Lampshade'),
    titled('title', 'A very fine lamp'),
  )
  for (const typed of ['lamp', 'lamps'])
    expect(find(shop, typed).handles).toEqual(['title', 'begins', 'vendor', 'category', 'tag', 'text'])
})

test('synonyms match each other, including phrases, and the longest phrase wins', () => {
  const shop = openCatalog(
    titled('sofa', 'Sofa'),
    titled('couch', 'Couches'),
    titled('paper', 'Toilet paper'),
    titled('roll', 'Loo roll'),
    titled('bread', 'Roll'),
  )
  shop.ranking.setSynonyms([
    ['sofa', 'couch'],
    ['loo roll', 'toilet paper'],
    ['roll', 'bun'],
  ])
  expect(find(shop, 'sofas').handles.sort()).toEqual(['couch', 'sofa'])
  expect(find(shop, 'couch').handles.sort()).toEqual(['couch', 'sofa'])
  expect(find(shop, 'loo rolls').handles.sort()).toEqual(['paper', 'roll'])
  expect(find(shop, 'toilet').handles).toEqual(['paper'])
})

test('two nodes with the same catalog return the same search results, whatever changes led to it', () => {
  const now = [
    titled('a', 'Blue lamp'),
    titled('b', 'Blue lamps'),
    titled('c', 'Back pack'),
    titled('d', 'Bluse'),
  ]
  const one = openCatalog(...now)
  const other = openCatalog(
    titled('x', 'Backpack blume'),
    titled('a', 'Backpack'),
    titled('d', 'Blues blues'),
  )
  for (const q of ['blue', 'backpack']) find(other, q, { nearest: true })
  other.transaction(({ products }) => products.delete(product('x', 1).handle))
  put(other, ...now)
  expect(find(one, 'back pack').handles).toEqual(['c'])
  for (const q of ['back pack', 'blues', 'bluem', 'blua lamp', 'pack lamp']) {
    expect(find(other, q, { nearest: true }), q).toEqual(find(one, q, { nearest: true }))
  }
})

test('a title that ends with the search word ranks first, and a matching option value ranks between a title and a tag', () => {
  const shop = openCatalog(
    titled('tag', 'A', { tags: ['dress'] }),
    titled('option', 'B', { variants: [{ ...variant('b'), options: { Style: 'Dress' } }] }),
    titled('shirt', 'Dress shirt'),
    titled('long', 'Long summer dress'),
  )
  expect(find(shop, 'dress').handles).toEqual(['long', 'shirt', 'option', 'tag'])
})

test('synonyms also match in their plural, in other scripts and in other spellings, and rank below the typed word', () => {
  const shop = openCatalog(titled('t', 'Plain T-Shirt'), titled('u', 'A long tee'), titled('v', '真皮沙发'))
  shop.ranking.setSynonyms([
    ['tee', 't-shirt'],
    ['sofa', '沙发'],
  ])
  expect(['tees', 'tshirt', 'sofas'].map((q) => find(shop, q).handles)).toEqual([
    ['u', 't'],
    ['t', 'u'],
    ['v'],
  ])
})

test('the words in a draft product do not affect any search result for shoppers', () => {
  const active = [
    titled('a', 'Smartwatch'),
    titled('b', 'Rain hat'),
    titled('c', 'Soap', { tags: ['250', 'ml'] }),
  ]
  const drafts = ['Smart', 'Raincoat', 'Coat', 'Soap 250 ml', 'Rocket'].map((title, at) =>
    titled(`d${at}`, title, { status: 'draft' }),
  )
  const plain = openCatalog(...active)
  const mixed = openCatalog(...active, ...drafts)
  for (const q of ['watch', 'raincoat', 'rain coat', '250ml', 'rockit', 'rocket hat', 'd1-sku', 'd1'])
    for (const nearest of [false, true]) {
      const query = { nearest, status: 'active' } as const
      expect(find(mixed, q, query), q).toEqual(find(plain, q, query))
    }
})

test.each([
  ['jumper', {}, undefined],
  ['navy jumper', {}, 'NS-2'],
  ['navy stripe', {}, 'ST-9'],
  ['navy xl', {}, 'NL-3'],
  ['navy', { minPrice: 2_500 }, 'NL-3'],
  ['jumper mus', {}, 'MS-1'],
  ['nl-3', {}, 'NL-3'],
  ['4006381333931', {}, 'MS-1'],
  ['mustrad', { nearest: true }, 'MS-1'],
])('a search for “%s” with the filters %j picks the variant %s as the best match', (q, more, id) => {
  const create = (name: string, Colour: string, Size: string, amount = 1_000) => {
    return { ...variant(name, amount), options: { Colour, Size } }
  }
  const variants = [
    create('ST-9', 'Navy Stripe', 'S'),
    { ...create('MS-1', 'Mustard', 'S'), barcode: '4006381333931' },
    create('NS-2', 'Navy', 'S'),
    create('NL-3', 'Navy', 'XL', 3_000),
  ]
  const shop = openCatalog(titled('deck', 'Jumper', { variants }))
  const { total, matchingVariants } = shop.lists.page({ q, sort: 'relevance', limit: 5, ...more })
  expect(total).toBe(1)
  expect(matchingVariants['deck']?.[0]).toEqual(id)
})
