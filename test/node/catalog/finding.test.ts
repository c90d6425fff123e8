/** A search finds the products that shoppers mean, by the same rules at every node. */
import { expect, test } from 'vitest'
import type { Nearest, ProductQuery } from '../../../node/catalog/queries.ts'
import type { Product } from '../../../node/catalog/product.ts'
import type { ShopDatabase } from '../../../node/state/shop.ts'
import { memoryStores, product, put, variant } from '../../worlds/store-world.ts'

function shelf(...products: readonly Product[]): ShopDatabase {
  const { shop } = memoryStores()
  put(shop, ...products)
  return shop
}

type Found = { readonly handles: string[]; readonly nearest: Nearest | null }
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
  ['Schuhe', 'Ein Schuh'],
  ['Rucksack', 'Rucksäcke'],
  ['Häuser', 'Haus für Vögel'],
  ['Lampen', 'Lampe'],
  ['weiss', 'Weiß'],
  ['creme brulee', 'Crème brûlée'],
  ['back pack', 'Backpack'],
])('“%s” finds “%s”', (typed, title) => {
  const shop = shelf(titled('meant', title), titled('other', 'Something else'))
  expect(find(shop, typed)).toEqual({ handles: ['meant'], nearest: null })
})

test('other words that begin alike are not forms of a word', () => {
  const shop = shelf(titled('lens', 'Lens'), titled('long', 'Length of rope'))
  for (const typed of ['lens', 'lenses']) expect(find(shop, typed).handles).toEqual(['lens'])
})

test.each([
  ['backpak', 'backpack'],
  ['bakcpack', 'backpack'],
  ['hedphones', 'headphones'],
  ['lmap', 'lamp'],
  ['red lmap', 'red lamp'],
  ['tshirt', 't shirt'],
  ['bakpa', 'backpack'],
])('“%s” is read as “%s”', (typed, meant) => {
  const titles = ['Backpack', 'Headphones', 'Red lamp', 'T-Shirt', 'Lap desk']
  const shop = shelf(...titles.map((title, place) => titled(`p${place}`, title)))
  expect(find(shop, typed).handles).toEqual([])
  expect(find(shop, typed, { nearest: true }).nearest).toEqual({ q: meant, fits: 'all' })
})

test('of many mistyped words only some are read anew, because each is compared with all that products have', () => {
  const shop = shelf(titled('pack', 'Backpack'), titled('phones', 'Headphones'), titled('lamp', 'Red lamp'))
  const { nearest } = find(shop, 'bakcpack hedphones lmap hedphones', { nearest: true })
  expect(nearest).toEqual({ q: 'backpack headphones lamp hedphones', fits: 'some' })
})

test('when no product has all words, those with most of them are the nearest', () => {
  const shop = shelf(
    titled('two', 'Green velvet sofa'),
    titled('one', 'Green chair'),
    titled('none', 'Kettle'),
    titled('draft', 'Green velvet kayak', { status: 'draft' }),
  )
  const near = find(shop, 'green velvet kayak', { nearest: true, status: 'active' })
  expect(near).toEqual({ handles: ['two'], nearest: { q: 'green velvet kayak', fits: 'some' } })
  expect(find(shop, 'qqqqqq', { nearest: true })).toEqual({ handles: [], nearest: null })
})

test('no word of a draft or of a deleted product is offered in place of a typo', () => {
  const shop = shelf(titled('secret', 'Rocket', { status: 'draft' }), titled('old', 'Rockat'))
  shop.transaction(({ products }) => products.delete(product('old', 1).handle))
  expect(find(shop, 'rockit', { nearest: true, status: 'active' }).nearest).toBeNull()
})

test('SKUs, beginnings of SKUs with a digit, and handles find their product', () => {
  const shop = shelf(
    titled('brass-lamp', 'Lamp', { variants: [variant('LMP-0815-S'), variant('LMP-0815-M')] }),
    titled('other', 'Lump', { variants: [variant('LMP')] }),
  )
  for (const typed of ['LMP-0815-S', 'lmp-0815-m', 'LMP-08', 'brass-lamp', 'Brass-Lamp'])
    expect([typed, find(shop, typed).handles]).toEqual([typed, ['brass-lamp']])
  expect(find(shop, 'LMP').handles).toEqual(['other'])
})

test('the title counts before the vendor, then category, tags and the description', () => {
  const shop = shelf(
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

test('synonyms find each other, also those of several words, and the longest counts', () => {
  const shop = shelf(
    titled('sofa', 'Sofa'),
    titled('couch', 'Couches'),
    titled('paper', 'Toilet paper'),
    titled('roll', 'Loo roll'),
    titled('bread', 'Roll'),
  )
  shop.ranking.takeSynonyms([
    ['sofa', 'couch'],
    ['loo roll', 'toilet paper'],
    ['roll', 'bun'],
  ])
  expect(find(shop, 'sofas').handles.sort()).toEqual(['couch', 'sofa'])
  expect(find(shop, 'couch').handles.sort()).toEqual(['couch', 'sofa'])
  expect(find(shop, 'loo rolls').handles.sort()).toEqual(['paper', 'roll'])
  expect(find(shop, 'toilet').handles).toEqual(['paper'])
})

test('two nodes with one catalog find the same, whatever each had before', () => {
  const now = [
    titled('a', 'Blue lamp'),
    titled('b', 'Blue lamps'),
    titled('c', 'Back pack'),
    titled('d', 'Bluse'),
  ]
  const one = shelf(...now)
  const other = shelf(titled('x', 'Backpack blume'), titled('a', 'Backpack'), titled('d', 'Blues blues'))
  for (const q of ['blue', 'backpack']) find(other, q, { nearest: true })
  other.transaction(({ products }) => products.delete(product('x', 1).handle))
  put(other, ...now)
  expect(find(one, 'back pack').handles).toEqual(['c'])
  for (const q of ['back pack', 'blues', 'bluem', 'blua lamp', 'pack lamp'])
    expect([q, find(other, q, { nearest: true })]).toEqual([q, find(one, q, { nearest: true })])
})
