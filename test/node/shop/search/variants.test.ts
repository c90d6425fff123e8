/** Filters by option and availability, compared with a plain model, and the order of option values. */

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { openMemory } from '#node/core/sqlite/open.ts'
import { parseProduct } from '#node/shop/catalog/canonical.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import type { Variant } from '#node/shop/catalog/variant.ts'
import { sortNaturally } from '#node/shop/search/natural-order.ts'
import type { ProductQuery } from '#node/shop/search/product-query.ts'
import { application } from '#server/modules.ts'
import {
  handle,
  memoryStores,
  product,
  put,
  variant,
  variantId,
  type ShopDatabase,
} from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'
import type { VariantId } from '#util/ids.ts'

const some = <const T>(...values: T[]) => fc.constantFrom(...values)
const names = some('a', 'b', 'c', 'd')
const options = fc.array(
  fc.oneof(
    fc.record({ name: some('Color', 'color'), value: some('Red', 'RED', 'Blue') }),
    fc.record({ name: some('Size'), value: some('S', 'M', '"}') }),
  ),
  { maxLength: 3 },
)
const variants = fc.uniqueArray(fc.record({ number: fc.nat(3), price: fc.nat(3), options }), {
  minLength: 1,
  selector: ({ number }) => number,
})
const products = fc.record({ name: names, category: some('x', 'y'), variants }).map((given) =>
  product(given.name, 1, {
    category: given.category,
    variants: given.variants.map((one) => ({
      ...variant(`${given.name}${one.number}`, one.price),
      options: Object.fromEntries(one.options.map(({ name, value }) => [name, value])),
    })),
  }),
)
const queries: fc.Arbitrary<ProductQuery> = fc.record(
  {
    sort: some('title', 'price', '-price'),
    limit: some(2, 9),
    scope: some({
      key: 'cheap',
      filter: { categories: [], tags: [], vendors: [], minPrice: null, maxPrice: 2 },
    }),
    category: some('x'),
    options,
    available: fc.boolean(),
    minPrice: fc.nat(3),
  },
  { requiredKeys: ['sort', 'limit'] },
)
const steps = fc.record({
  kind: some('commit', 'commit', 'commit', 'roll back', 'replace'),
  puts: fc.array(products, { maxLength: 3 }),
  deleted: fc.array(names, { maxLength: 1 }),
  stock: fc.array(fc.tuple(names, fc.nat(3), some(0, 0, 9)), { maxLength: 6 }),
  looksInside: fc.boolean(),
})

const setStock = (shop: ShopDatabase, id: VariantId, quantity: number): void =>
  shop.availability.set(id, { quantity, allowsOversell: false }, shop.availability.newestIndex() + 1)
const rollback = new Error('rolled back')
const isSame = (a: string, b: string): boolean => a.toLowerCase() === b.toLowerCase()

function listPassing(
  shop: ShopDatabase,
  query: ProductQuery,
  { category, variants: all }: Product,
): Variant[] {
  const { options: wanted = [], available, minPrice = 0, maxPrice = Infinity } = query
  const has = (one: Variant, option: string): boolean =>
    Object.entries(one.options).some(
      ([name, value]) =>
        isSame(name, option) && wanted.some((it) => isSame(it.name, name) && isSame(it.value, value)),
    )
  return all
    .filter(() => category === (query.category ?? category))
    .filter(({ id }) => available !== shop.availability.isSoldOut(id))
    .filter(({ price }) => price.amount >= minPrice && price.amount <= maxPrice)
    .filter(({ price }) => query.scope === undefined || price.amount <= 2)
    .filter((one) => wanted.every(({ name }) => has(one, name)))
}

function expectMatchesModel(shop: ShopDatabase, query: ProductQuery): void {
  const stored = [...shop.products.texts()].map(parseProduct)
  const find = (change: Partial<ProductQuery>): Product[] =>
    stored.filter((one) => listPassing(shop, { ...query, ...change }, one).length > 0)
  const getKey = (one: Product): number =>
    query.sort === 'title' ? 0 : Math.min(...listPassing(shop, query, one).map(({ price }) => price.amount))
  const expected = find({}).sort((a, b) => getKey(a) - getKey(b))
  if (query.sort === '-price') expected.reverse()
  const first = shop.lists.page(query)
  const pages = first.next === null ? [first] : [first, shop.lists.page({ ...query, cursor: first.next })]
  const listed = pages.flatMap(({ items, matchingVariants }) =>
    items.map(parseProduct).map((one) => {
      const ids = matchingVariants[one.handle] ?? one.variants.map(({ id }) => id)
      return { handle: one.handle, ids: new Set(ids) }
    }),
  )
  expect(listed).toEqual(
    expected.map((one) => ({
      handle: one.handle,
      ids: new Set(listPassing(shop, query, one).map(({ id }) => id)),
    })),
  )

  const facets = shop.facets.computeForVariants(query)
  expect(facets.available).toBe(find({ available: true }).length)
  for (const [name, values] of Object.entries({ color: ['red', 'blue'], size: ['s', 'm', '"}'] }))
    for (const value of values) {
      const offered = facets.options.filter((one) => isSame(one.name, name)).flatMap((one) => one.values)
      const counts = offered.filter((one) => isSame(one.name, value)).map(({ count }) => count)
      const others = query.options?.filter((one) => !isSame(one.name, name)) ?? []
      const { length } = find({ options: [...others, { name, value }] })
      const isChosen = query.options?.some((one) => isSame(one.value, value)) === true
      expect(counts, `${name}:${value}`).toEqual(length > 0 || isChosen ? [length] : [])
    }
  const { category, price } = shop.facets.compute(query)
  for (const { name, count } of category) expect(count).toBe(find({ category: name }).length)
  for (const { count, ...band } of price?.bands ?? []) expect(count).toBe(find(band).length)
}

test('after any changes to products and stock, a product matches only if a single variant passes all filters, and the facet counts agree with the results', async () => {
  await fc.assert(
    fc.property(
      fc.array(steps, { minLength: 1, maxLength: 8 }),
      fc.array(queries, { minLength: 2, maxLength: 2 }),
      (taken, asked) => {
        const stores = memoryStores()
        const look = (): void => asked.forEach((query) => expectMatchesModel(stores.shop, query))
        for (const { kind, puts, deleted, stock, looksInside } of taken) {
          const target = kind === 'replace' ? memoryStores() : stores
          const change = (): void =>
            target.shop.transaction(({ products: table }) => {
              for (const one of puts) table.put(one)
              for (const name of deleted) table.delete(handle(name))
              for (const [name, number, quantity] of stock)
                setStock(target.shop, variantId(`${name}${number}`), quantity)
              if (looksInside) look()
              if (kind === 'roll back') throw rollback
            })
          try {
            change()
          } catch (error) {
            if (error !== rollback) throw error
          }
          if (kind === 'replace')
            stores.connections.shop.replace(
              openMemory('shop.db', application.layout.schemas.shop, target.connections.shop.serialize()),
            )
          look()
        }
        stores.close()
      },
    ),
    { numRuns: cases(60) },
  )
})

test('many sold-out variants are loaded in steps, and cached facets stay valid until the whole product is sold out', () => {
  const { shop } = memoryStores()
  const many = Array.from({ length: 2_048 }, (_, number) => variant(`v${number}`))
  put(shop, product('many', 1, { variants: many }))
  const query = { sort: 'title', limit: 1 } as const
  const before = shop.facets.computeForVariants(query)
  shop.transaction(() => many.slice(1).forEach(({ id }) => setStock(shop, id, 0)))
  expect(
    [1, 2, 3].filter(() => shop.lists.prepare()),
    'the steps that leave work',
  ).toEqual([1, 2])
  expect(shop.facets.computeForVariants(query)).toBe(before)
  shop.transaction(() => setStock(shop, many[0]!.id, 0))
  expect(shop.facets.computeForVariants(query).available).toBe(0)
})

test.each([
  'XXS|XS|s|S/M|M|L|XL|2XL|XXXL|4X|One size',
  'X-Small|Small|Medium|Large|Extra Large|XX-Large',
  '8|8.5|9|9 1/2|9¾|10|10,5|42',
  'EU 9|EU 10|US 2',
  '30/32|30/34|32/30',
  '250 g|500g|1 kg|2,5 kg',
  '64GB|512GB|1TB',
  "Black|Écru|Lime|Men's|Sand",
])('option values are sorted naturally as %s', (text) => {
  const values = text.split('|').map((name) => ({ name }))
  expect(sortNaturally(values.toReversed())).toEqual(values)
})

/** Returns a product whose option lists these values. Its variants are in another order. */
function withValues(name: string, option: string, values: string[], prices: number[] = []): Product {
  const all = values.map((value, at) => ({
    ...variant(`${name}-${at}`, prices[at]),
    options: { [option]: value },
  }))
  return product(name, 1, { options: [{ name: option, values }], variants: all.toReversed() })
}

test.each([
  [['Newborn|0-3 months|6-12 months|18 months|2 years'], 'Newborn|0-3 months|6-12 months|18 months|2 years'],
  [['Twin|Full', 'Queen|King', 'full|Queen', 'Full'], 'Twin|Full|Queen|King'],
  [['Newborn|0-3 months', '6-12 months|2 years'], 'Newborn|0-3 months|6-12 months|2 years'],
  [['S|L', 'M', 'XS|XL'], 'XS|S|M|L|XL'],
  [['Twin|King', 'Twin|King', 'Twin|King', 'King|Twin'], 'Twin|King'],
  [['L|M|S', 'S|M|L'], 'S|M|L'],
  [['S|M|L', 'L|S'], 'S|M|L'],
])('if products list their sizes as %j, the size filter shows them in the order %s', (lists, expected) => {
  const { shop } = memoryStores()
  put(shop, ...lists.map((list, at) => withValues(`p${at}`, 'Size', list.split('|'))))
  const [size] = shop.facets.computeForVariants({ sort: 'title', limit: 1 }).options
  expect(size?.values.map(({ name }) => name).join('|')).toBe(expected)
})

test('the placeholder option that Shopify gives products without options is not offered as a filter, whatever its value or language', () => {
  const { shop } = memoryStores()
  const placeholders = { Title: 'Field Notes', title: 'Default', Titel: 'Default title' }
  put(shop, ...Object.entries(placeholders).map(([name, value], at) => withValues(`p${at}`, name, [value])))
  expect(shop.facets.computeForVariants({ sort: 'title', limit: 1 }).options).toEqual([])
})

test('sorting by price and the price bands use only the variants that match the search or the filter', () => {
  const { shop } = memoryStores()
  const sizes = ['Small', 'Large']
  put(shop, withValues('a', 'Size', sizes, [20, 900]), withValues('b', 'Size', sizes, [30, 200]))
  const { items } = shop.lists.page({ q: 'large', sort: 'price', limit: 2 })
  expect(items.map((text) => parseProduct(text).handle)).toEqual(['b', 'a'])
  const large = [{ name: 'Size', value: 'Large' }]
  expect(shop.facets.compute({ options: large, sort: 'title', limit: 1 }).price?.bands).toEqual([
    { minPrice: 200, maxPrice: 899, count: 1 },
    { minPrice: 900, maxPrice: 900, count: 1 },
  ])
})
