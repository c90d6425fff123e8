/**
 * Property test of the in-memory columns: after any changes, rollbacks and snapshot installations, lists,
 * searches and facets equal the result of sorting and filtering the stored products.
 */

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { openMemory } from '#node/core/sqlite/open.ts'
import { parseProduct } from '#node/shop/catalog/canonical.ts'
import { titleKey } from '#node/shop/catalog/normalize.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { stepRows } from '#node/shop/search/columns.ts'
import { visitProductTerms } from '#node/shop/search/index/fields.ts'
import type { ProductPage, ProductQuery } from '#node/shop/search/product-query.ts'
import { application } from '#server/modules.ts'
import {
  handle,
  memoryStores,
  product,
  put,
  variant,
  type OpenedStores,
  type ShopDatabase,
} from '#test/fixtures/stores.ts'
import { cases } from '#test/harness/settings.ts'

const runs = { numRuns: cases(60) }
const names = fc.integer({ min: 1, max: 12 }).map((number) => `p${number}`)
const some = <const T>(...values: T[]) => fc.constantFrom(...values)

const changed: fc.Arbitrary<Product> = fc
  .record({
    name: names,
    version: fc.integer({ min: 1, max: 4 }),
    title: some('Lamp', 'lamp', 'Åse', 'a lamp', '😀', '\ufffd'),
    category: some('', 'lights', 'seats'),
    vendor: some('acme', 'brio'),
    tags: fc.subarray(['new', 'sale', 'blue']),
    status: some('active', 'active', 'draft', 'archived'),
    prices: fc.array(fc.integer({ min: 0, max: 3 }), { minLength: 1, maxLength: 3 }),
  })
  .map(({ name, version, prices, ...more }) =>
    product(name, version, {
      ...more,
      variants: prices.map((amount, at) => variant(`${name}-${at}`, amount)),
    }),
  )

const queries: fc.Arbitrary<ProductQuery> = fc.record(
  {
    sort: some('title', 'price', '-price', 'newest'),
    limit: fc.integer({ min: 1, max: 4 }),
    q: some('lamp'),
    category: some('lights', 'seats', 'none'),
    vendor: some('acme', 'brio'),
    tag: some('new', 'sale'),
    status: some('active', 'draft'),
    minPrice: fc.integer({ min: 0, max: 3 }),
    maxPrice: fc.integer({ min: 0, max: 3 }),
  },
  { requiredKeys: ['sort', 'limit'] },
)

type Step = {
  readonly kind: 'commit' | 'roll back' | 'replace'
  readonly puts: readonly Product[]
  readonly deleted: readonly string[]
  readonly looks: boolean
  readonly query: ProductQuery
}
const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.record({
    kind: some('commit', 'commit', 'commit', 'roll back', 'replace'),
    puts: fc.array(changed, { maxLength: 5 }),
    deleted: fc.array(names, { maxLength: 3 }),
    looks: fc.boolean(),
    query: queries,
  }),
  { minLength: 1, maxLength: 12 },
)

const order = (a: string | number, b: string | number): number => (a < b ? -1 : a > b ? 1 : 0)

/** Returns the prices of the variants that pass the query's price filters. */
function listMatchingPrices(
  { variants }: Product,
  { minPrice = 0, maxPrice = Infinity }: ProductQuery,
): number[] {
  return variants
    .map(({ price }) => price.amount)
    .filter((amount) => amount >= minPrice && amount <= maxPrice)
}

/** The reference implementation, computed from the stored products and their creation versions. */
function queryModel({ shop, connections }: OpenedStores, query: ProductQuery): string[] {
  const rows = connections.shop.all<{ handle: string; created: number }>(
    'SELECT handle, created_version AS created FROM products',
  )
  const created = new Map(rows.map((row) => [row.handle, row.created]))
  // A product is sorted by its cheapest matching variant. For example, with `minPrice: 2`, a product whose
  // variants cost 1 and 3 is sorted as if it cost 3.
  const price = (one: Product): number => Math.min(...listMatchingPrices(one, query))
  const keys = {
    title: (one: Product) => titleKey(one.title),
    price,
    '-price': price,
    newest: (one: Product) => created.get(one.handle) ?? 0,
    relevance: () => 0,
    manual: () => 0,
  }
  const key = keys[query.sort]
  const sign = query.sort === '-price' || query.sort === 'newest' ? -1 : 1
  return [...shop.products.texts()]
    .map(parseProduct)
    .filter((one) => query.q === undefined || one.title.toLowerCase().includes(query.q))
    .filter((one) => query.status === undefined || one.status === query.status)
    .filter((one) => query.category === undefined || one.category === query.category)
    .filter((one) => query.vendor === undefined || one.vendor === query.vendor)
    .filter((one) => query.tag === undefined || one.tags.includes(query.tag))
    .filter((one) => listMatchingPrices(one, query).length > 0)
    .sort((a, b) => sign * (order(key(a), key(b)) || order(a.handle, b.handle)))
    .map((one) => JSON.stringify(one))
}

function readAllPages(shop: ShopDatabase, query: ProductQuery): { items: string[]; totals: number[] } {
  const items: string[] = []
  const totals = new Set<number>()
  for (let cursor: string | null = ''; cursor !== null;) {
    const page: ProductPage = shop.lists.page(cursor === '' ? query : { ...query, cursor })
    items.push(...page.items)
    totals.add(page.total)
    cursor = page.next
  }
  return { items, totals: [...totals] }
}

function expectMatchesModel(stores: OpenedStores, query: ProductQuery): void {
  const items = queryModel(stores, query)
  expect(readAllPages(stores.shop, query)).toEqual({ items, totals: [items.length] })
  const { category: _category, ...others } = query
  const categories = Map.groupBy(
    queryModel(stores, others).map((text) => (JSON.parse(text) as Product).category),
    (name) => name,
  )
  const facets = stores.shop.facets.compute(query).category
  const named = [...categories.keys()].filter((name) => name !== '')
  expect(facets.map(({ name }) => name)).toEqual(expect.arrayContaining(named))
  for (const { name, count } of facets) expect(count, `${name}`).toBe(categories.get(name)?.length ?? 0)
}

class RollbackError extends Error {}

function applyStep(stores: OpenedStores, { kind, puts, deleted, looks, query }: Step): void {
  if (kind === 'replace') {
    const other = memoryStores()
    put(other.shop, ...puts)
    const image = other.connections.shop.serialize()
    stores.connections.shop.replace(openMemory('shop.db', application.layout.schemas.shop, image))
    return
  }
  try {
    stores.shop.transaction(({ products }) => {
      for (const one of puts) products.put(one)
      for (const name of deleted) products.delete(handle(name))
      if (looks) expectMatchesModel(stores, query)
      if (kind === 'roll back') throw new RollbackError()
    })
  } catch (error) {
    if (!(error instanceof RollbackError)) throw error
  }
}

test('after any sequence of changes, every product list equals the stored products, filtered and sorted', async () => {
  await fc.assert(
    fc.property(steps, (taken) => {
      const stores = memoryStores()
      for (const step of taken) {
        applyStep(stores, step)
        expectMatchesModel(stores, step.query)
      }
      stores.close()
    }),
    runs,
  )
})

test('a large catalog is loaded in steps, including changes made between steps', () => {
  const stores = memoryStores()
  const { shop } = stores
  const count = 11_000
  shop.transaction(({ products }) => {
    for (let number = 0; number < count; number += 1)
      products.put(product(`p${number}`, 1, { variants: [variant(`s${number}`, number % 7)] }))
  })
  expect(shop.lists.prepare()).toBe(true)
  put(shop, product('p3', 2, { title: 'zzz' }), product('new', 2, { title: 'zzzz' }))
  shop.transaction(({ products }) => products.delete(handle('p4')))
  expect(shop.lists.prepare()).toBe(true)
  const query = { sort: 'title', limit: 1_000 } as const
  expect(readAllPages(shop, query).items).toEqual(queryModel(stores, query))
  expect(shop.lists.prepare()).toBe(false)

  // A large change is also loaded in steps, without reloading the other products.
  shop.transaction(({ products }) => {
    for (let number = 0; number < 2 * stepRows + 100; number += 1) products.delete(handle(`p${number * 2}`))
  })
  expect(
    [1, 2, 3].filter(() => shop.lists.prepare()),
    'the steps that leave work',
  ).toEqual([1, 2])
  expect(readAllPages(shop, query).items).toEqual(queryModel(stores, query))
})

test('a step of loading products ends when its time is up, and the next step continues', () => {
  const stores = memoryStores()
  const { shop } = stores
  const query = { sort: 'title', limit: 1_000 } as const
  // The first round is a full load, and the second one of changes.
  for (const version of [1, 2]) {
    put(shop, ...Array.from({ length: 100 }, (_, at) => product(`p${at}`, version, { title: `${version}` })))
    const before = shop.productColumns.loadedRows
    shop.lists.prepare(() => true)
    expect(shop.productColumns.loadedRows - before).toBeLessThan(50)
    while (shop.lists.prepare(() => true)) continue
    expect(readAllPages(shop, query).items).toEqual(queryModel(stores, query))
  }
})

test('a step loads only one very large product, also after changes', () => {
  const stores = memoryStores()
  const { shop } = stores
  const query = { sort: 'price', limit: 1 } as const
  for (const version of [1, 2]) {
    const more = { description: `${version}`.repeat(1_100_000) }
    put(shop, ...['a', 'b', 'c'].map((name) => product(name, version, more)))
    const counts = [shop.productColumns.loadedRows]
    for (let hasMore = true; hasMore; counts.push(shop.productColumns.loadedRows))
      hasMore = shop.lists.prepare()
    // A full load counts as one row more.
    expect([...new Set(counts)].map((count) => count - counts[0]!)).toEqual(
      version === 1 ? [0, 2, 3, 4] : [0, 1, 2, 3],
    )
    expect(readAllPages(shop, query).items).toEqual(queryModel(stores, query))
  }
})

test('the index translates only about as many option values as it searches', () => {
  const variants = Array.from({ length: 2_000 }, (_, at) => ({
    ...variant(`s${at}`, 1),
    options: Object.fromEntries(
      Array.from({ length: 10 }, (_, option) => [`O${option}`, `v${option}x${at}`]),
    ),
  }))
  const translated: string[] = []
  const translate = (text: string): string => translated[translated.push(text) - 1]!
  visitProductTerms({ ...product('rug', 1), variants }, () => undefined, translate)
  expect(translated).toContain('v9x500')
  expect(translated.length).toBeLessThan(6_100)
})
