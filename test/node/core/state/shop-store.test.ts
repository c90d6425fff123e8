/** `ShopDatabase` on files and in memory. Lists are checked against a naive sort, filter and slice. */

import { describe, expect, test } from 'vitest'
import type { Product } from '#node/shop/catalog/product.ts'
import type { ProductPage, ProductQuery, ProductSort } from '#node/shop/search/product-query.ts'
import { handle, product, put, variant, storageBackends, type ShopDatabase } from '#test/fixtures/stores.ts'
import { SoukError } from '#util/errors.ts'

const getHandles = (page: ProductPage): string[] =>
  page.items.map((text) => (JSON.parse(text) as Product).handle as string)

/** Collects all pages of a query, calling `between` after each. */
function walk(shop: ShopDatabase, query: ProductQuery, between: () => void = () => undefined): string[] {
  const seen: string[] = []
  for (let cursor: string | null = ''; cursor !== null;) {
    const page: ProductPage = shop.lists.page(cursor === '' ? query : { ...query, cursor })
    seen.push(...getHandles(page))
    cursor = page.next
    between()
  }
  return seen
}

const titles = ['Lamp', 'Åse', 'asa', 'Zebra', 'Éclair', 'eclair', 'Chair', 'Table', 'lamp', 'Bench']
/** 60 products, made so that every filter has some and every sort has ties. */
const many: Product[] = Array.from({ length: 60 }, (_, number) =>
  product(`p-${String(number * 7919).padStart(6, '0')}`, 1 + (number % 5), {
    title: titles[number % titles.length] ?? '',
    category: ['lights', 'seats', ''][number % 3] ?? '',
    vendor: ['acme', 'brio'][number % 2] ?? '',
    tags: number % 4 === 0 ? ['sale', 'new'] : ['new'],
    status: (['active', 'active', 'draft', 'archived'] as const)[number % 4] ?? 'active',
    variants: [variant(`s${number}`, 100 * (number % 7)), variant(`t${number}`, 5_000)],
  }),
)

const sortKey: { [S in Exclude<ProductSort, 'relevance' | 'manual'>]: (one: Product) => string | number } = {
  title: (one) => one.title.normalize('NFD').replaceAll(/\p{M}/gu, '').toLowerCase(),
  price: (one) => one.variants[0]?.price.amount ?? 0,
  '-price': (one) => one.variants[0]?.price.amount ?? 0,
  newest: (one) => one.catalogVersion,
}

function naiveList(query: ProductQuery & { sort: keyof typeof sortKey }): string[] {
  const sign = query.sort === '-price' || query.sort === 'newest' ? -1 : 1
  const isInRange = ({ price }: Product['variants'][number]): boolean =>
    price.amount >= (query.minPrice ?? 0) && price.amount <= (query.maxPrice ?? 1e9)
  const key = (one: Product) => sortKey[query.sort]({ ...one, variants: one.variants.filter(isInRange) })
  const order = (a: string | number, b: string | number): number => (a < b ? -1 : a > b ? 1 : 0)
  return many
    .filter((one) => query.status === undefined || one.status === query.status)
    .filter((one) => query.category === undefined || one.category === query.category)
    .filter((one) => query.vendor === undefined || one.vendor === query.vendor)
    .filter((one) => query.tag === undefined || one.tags.includes(query.tag))
    .filter((one) => one.variants.some(isInRange))
    .sort((a, b) => sign * (order(key(a), key(b)) || order(a.handle, b.handle)))
    .map((one) => one.handle)
}

const filterSets: Partial<ProductQuery>[] = [
  {},
  { status: 'active' },
  { category: 'lights' },
  { category: 'lights', status: 'active' },
  { vendor: 'acme', status: 'active' },
  { tag: 'sale' },
  { tag: 'new', status: 'draft' },
  { tag: 'sale', category: 'seats', status: 'active' },
  { tag: 'new', vendor: 'brio' },
  { category: 'seats', vendor: 'brio', tag: 'new', status: 'active' },
  { category: 'nothing' },
  { minPrice: 100, maxPrice: 300, status: 'active' },
  { minPrice: 301 },
  { minPrice: 700, maxPrice: 4_999 },
  { maxPrice: 0, vendor: 'acme' },
  { minPrice: 100, maxPrice: 500, tag: 'new', status: 'active' },
  { minPrice: 100, maxPrice: 500, tag: 'sale', category: 'lights' },
  { minPrice: 500, maxPrice: 100 },
]

describe.each(storageBackends)('ShopStore lists in %s', (_kind, createBackend) => {
  const sorts = ['title', 'price', '-price', 'newest'] as const
  test.each(sorts)(
    'paging through products sorted by %s returns the right products and total for every filter',
    (sort) => {
      const { shop } = createBackend().open()
      put(shop, ...many)
      for (const filters of filterSets) {
        const query = { ...filters, sort, limit: 4 }
        const expected = naiveList(query)
        expect(walk(shop, query), `${JSON.stringify(query)}`).toEqual(expected)
        expect(shop.lists.page(query).total, `${JSON.stringify(query)}`).toBe(expected.length)
      }
    },
  )

  test('paging neither skips nor repeats a product while the catalog changes', () => {
    const { shop } = createBackend().open()
    put(shop, ...many)
    const expected = naiveList({ sort: 'title', limit: 5 })
    let added = 0
    const seen = walk(shop, { sort: 'title', limit: 5 }, () => {
      added += 1
      put(shop, product(`a-new-${added}`, 9, { title: 'aaa' }))
      shop.transaction((tables) => tables.products.delete(handle(expected[added] ?? '')))
    })
    expect(new Set(seen).size).toBe(seen.length)
    const deleted = new Set(expected.slice(1, added + 1))
    expect(expected.filter((name) => !seen.includes(name) && !deleted.has(name))).toEqual([])
  })

  test('product counts stay correct after changes, deletions and rollbacks', () => {
    const { shop } = createBackend().open()
    put(shop, ...many)
    const total = (more: Partial<ProductQuery>): number =>
      shop.lists.page({ sort: 'title', limit: 1, ...more }).total
    const both = { category: 'lights', vendor: 'acme', status: 'active' } as const
    const before = [total({}), total({ category: 'lights' }), total(both)] as const
    const one = product('x', 9, { category: 'lights', vendor: 'acme' })
    put(shop, one)
    expect([total({}), total({ category: 'lights' }), total(both)]).toEqual(before.map((count) => count + 1))
    put(shop, { ...one, status: 'draft' })
    expect(total({})).toEqual(before[0] + 1)
    expect(total({ category: 'lights' })).toEqual(before[1] + 1)
    expect(total(both)).toEqual(before[2])
    expect(() =>
      shop.transaction((tables) => {
        tables.products.delete(one.handle)
        expect(total({})).toBe(before[0])
        throw new Error('no')
      }),
    ).toThrow('no')
    expect(total({})).toBe(before[0] + 1)
    shop.transaction((tables) => tables.products.delete(one.handle))
    expect([total({}), total({ category: 'lights' }), total(both)]).toEqual(before)
    const active = many.filter((p) => p.status === 'active')
    expect(shop.facets.categories()).toEqual(
      ['lights', 'seats'].map((name) => ({ name, count: active.filter((p) => p.category === name).length })),
    )
  })

  test('the product table’s change count increases with every change and every rollback', () => {
    const { shop } = createBackend().open()
    const seen = [shop.products.changeCount]
    const note = (): number => seen.push(shop.products.changeCount)
    put(shop, product('a', 1, {}))
    note()
    shop.lists.page({ sort: 'title', limit: 1 })
    expect(shop.products.changeCount).toBe(seen[1])
    const failing = (): void =>
      shop.transaction((tables) => {
        tables.products.delete(handle('a'))
        note()
        throw new Error('no')
      })
    expect(failing).toThrow('no')
    note()
    shop.transaction((tables) => tables.products.delete(handle('a')))
    note()
    expect(seen).toEqual(seen.toSorted((one, other) => one - other))
    expect(new Set(seen).size).toBe(seen.length)
  })

  test('the count of each facet value equals the number of products listed with that value selected', () => {
    const { shop } = createBackend().open()
    put(shop, ...many)
    const names = { category: ['lights', 'seats'], vendor: ['acme', 'brio'], tag: ['new', 'sale'] }
    const check = (filters: Partial<ProductQuery>): void => {
      const { minPrice: _min, maxPrice: _max, ...others } = filters
      const total = (more: Partial<ProductQuery>): number =>
        shop.lists.page({ ...more, sort: 'title', limit: 1 }).total
      const facets = shop.facets.compute({ ...filters, sort: 'title', limit: 1 })
      for (const name of ['category', 'vendor', 'tag'] as const) {
        const received = facets[name].map((choice) => choice.name)
        const expected = [...new Set([...names[name], ...received])]
          .map((choice) => ({ name: choice, count: total({ ...filters, [name]: choice }) }))
          .filter((choice) => choice.count > 0 || choice.name === filters[name])
          .toSorted((one, other) => other.count - one.count || (one.name < other.name ? -1 : 1))
        expect(facets[name], `${name} of ${JSON.stringify(filters)}`).toEqual(expected)
      }
      const bands = facets.price?.bands ?? []
      const expected = bands.map(({ minPrice, maxPrice }) => ({
        minPrice,
        maxPrice,
        count: total({ ...others, minPrice, maxPrice }),
      }))
      expect(bands, `price of ${JSON.stringify(filters)}`).toEqual(expected)
      // A product counts in each band that it has a variant in, and the bands cover all variants.
      const inBands = bands.flatMap(({ minPrice, maxPrice }) =>
        walk(shop, { ...others, minPrice, maxPrice, sort: 'title', limit: 100 }),
      )
      expect(new Set(inBands).size, `any price of ${JSON.stringify(filters)}`).toBe(total(others))
      expect(total({ ...others, minPrice: (bands.at(-1)?.maxPrice ?? -1) + 1 })).toBe(0)
    }
    const all = [...filterSets, { q: 'lamp' }, { q: 'e', category: 'lights', minPrice: 200 }, { q: '**' }]
    for (const filters of all) check(filters)
    // Counts reflect writes, deletions and rollbacks.
    put(shop, product('p-new', 9, { category: 'fresh', tags: ['sale'], vendor: 'new' }))
    shop.transaction((tables) => tables.products.delete(many[0]?.handle ?? handle('')))
    expect(() =>
      shop.transaction((tables) => {
        tables.products.put(product('p-never', 9, { category: 'never' }))
        check({})
        tables.products.put(product('p-nor-this', 9, { category: 'never' }))
        throw new Error('no')
      }),
    ).toThrow('no')
    for (const filters of all) check(filters)
    expect(shop.facets.compute({ sort: 'title', limit: 1 }).category).toContainEqual({
      name: 'fresh',
      count: 1,
    })
    expect(shop.facets.compute({ sort: 'title', limit: 1 }).category.map(({ name }) => name)).not.toContain(
      'never',
    )
  })

  test('facets include the selected values and those with the most products', () => {
    const { shop } = createBackend().open()
    const tags = Array.from({ length: 80 }, (_, number) => `t${String(number).padStart(2, '0')}`)
    put(shop, ...tags.map((_, number) => product(`p${number}`, 1, { tags: tags.slice(number) })))
    const names = shop.facets.compute({ sort: 'title', limit: 1, tag: 't03' }).tag
    expect(names.slice(0, 2)).toEqual([
      { name: 't79', count: 80 },
      { name: 't78', count: 79 },
    ])
    expect(names.length).toBe(51)
    expect(names.at(-1)).toEqual({ name: 't03', count: 4 })
    expect(shop.facets.compute({ sort: 'title', limit: 1, tag: 'x' }).tag.at(-1)).toEqual({
      name: 'x',
      count: 0,
    })
  })

  test('a cursor that is malformed, or belongs to another sort order or query, is rejected', () => {
    const { shop } = createBackend().open()
    put(shop, ...many)
    const next = shop.lists.page({ sort: 'title', limit: 2 }).next ?? ''
    const bad = [
      '',
      ' ',
      'x',
      next.slice(1),
      `${next}!`,
      'W10',
      Buffer.from('["list:title",1,"a"]').toString('base64url'),
    ]
    for (const cursor of bad)
      expect(() => shop.lists.page({ sort: 'title', limit: 2, cursor }), `${cursor}`).toThrow(SoukError)
    expect(() => shop.lists.page({ sort: 'price', limit: 2, cursor: next })).toThrow('cursor')
    expect(() => shop.lists.page({ q: 'lamp', sort: 'title', limit: 2, cursor: next })).toThrow('cursor')
  })
})

describe.each(storageBackends)('ShopStore search in %s', (_kind, createBackend) => {
  const products = [
    product('a', 1, { title: 'Crème brûlée torch', description: '<p>for the kitchen</p>' }),
    product('b', 1, { title: 'Torch', vendor: 'Lux', category: 'lights', tags: ['camping'] }),
    product('c', 1, {
      title: 'Tent',
      description: '<b class="torch">sleeps two</b> &amp; a cat',
      tags: ['camping'],
    }),
    product('d', 1, { title: 'Lantern', description: 'brighter than any torch', status: 'draft' }),
    product('e', 1, { title: 'Résumé paper', description: '日本語 の 紙' }),
  ]
  const search = (shop: ShopDatabase, q: string, more: Partial<ProductQuery> = {}): string[] =>
    walk(shop, { q, sort: 'relevance', limit: 1, ...more })

  test('search matches prefixes and several words, ignores case and accents, and returns the best match first', () => {
    const { shop } = createBackend().open()
    put(shop, ...products)
    expect(search(shop, 'torch')).toEqual(['b', 'a', 'd'])
    expect(search(shop, 'crem bru')).toEqual(['a'])
    expect(search(shop, 'TOR')).toEqual(['b', 'a', 'd'])
    expect(search(shop, 'tor', { status: 'active' })).toEqual(['b', 'a'])
    expect(search(shop, 'creme brulee')).toEqual(['a'])
    expect(search(shop, 'CRÈME br')).toEqual(['a'])
    expect(search(shop, 're\u0301sume\u0301')).toEqual(['e'])
    expect(search(shop, 'camping', { category: 'lights' })).toEqual(['b'])
    expect(search(shop, 'camping', { sort: 'title' })).toEqual(['c', 'b'])
    expect(search(shop, 'camping', { sort: 'newest' })).toEqual(['c', 'b'])
    expect(search(shop, 'class')).toEqual([])
    expect(search(shop, '日本')).toEqual(['e'])
    expect(search(shop, 'torch tent')).toEqual([])
    expect(shop.lists.page({ q: 'camping', sort: 'relevance', limit: 1 }).total).toBe(2)
    expect(search(shop, '  ')).toHaveLength(5)
  })

  test('matches in the title rank highest, then labels, then the description', () => {
    const { shop } = createBackend().open()
    put(
      shop,
      product('in-text', 1, { title: 'Aaa', description: 'a lamp, the lamp, lamp lamp lamp' }),
      product('in-labels', 1, { title: 'Bbb', vendor: 'Lamp', category: 'lamp', tags: ['lamp', 'lamp 2'] }),
      product('begins', 1, { title: 'Lampshade' }),
      product('long', 1, { title: 'The one lamp that you want to have' }),
      product('short', 1, { title: 'Blue lamp' }),
      product('short-2', 1, { title: 'Grün lamp' }),
    )
    expect(search(shop, 'lamp')).toEqual(['short', 'short-2', 'long', 'begins', 'in-labels', 'in-text'])
    expect(search(shop, 'lam')).toEqual(['begins', 'short', 'short-2', 'long', 'in-labels', 'in-text'])
    expect(search(shop, 'lamps')).toEqual(['short', 'short-2', 'long', 'begins', 'in-labels', 'in-text'])
  })

  test.each(['relevance', 'price', 'newest'] as const)(
    'paging through results sorted by %s neither skips nor repeats a product while other matches are added and deleted',
    (sort) => {
      const { shop } = createBackend().open()
      const lamps = Array.from({ length: 40 }, (_, number) =>
        product(`lamp-${number * 37}`, 1 + (number % 3), {
          title: `${'very '.repeat(number % 4)}${number % 2 === 0 ? 'lamp' : 'thing'}`,
          tags: ['lamp', 'blue'].slice(number % 2),
          description: number % 5 === 0 ? 'a lamp for a blue room' : 'blue lamp',
          variants: [variant(`s${number}`, 100 * (number % 7))],
        }),
      )
      put(shop, ...lamps)
      const expected = search(shop, 'blue lamp', { sort })
      expect(expected).toHaveLength(40)
      let step = 0
      const seen = walk(shop, { q: 'blue lamp', sort, limit: 3 }, () => {
        step += 1
        put(shop, product(`new-${step}`, 9, { title: 'lamp '.repeat(step), description: 'blue '.repeat(50) }))
        shop.transaction((tables) => tables.products.delete(handle(`new-${step - 1}`)))
        // Change a non-indexed field of a product on an earlier or later page.
        put(shop, { ...(lamps[step] as Product), updatedAt: '2030-01-01T00:00:00.000Z' })
      })
      expect(seen.filter((name) => name.startsWith('lamp-'))).toEqual(expected)
    },
  )

  test('paging returns every match even if there are more matches than the search keeps sorted at once', () => {
    const { shop } = createBackend().open()
    const count = 5_100
    shop.transaction((tables) => {
      for (let number = 0; number < count; number += 1)
        tables.products.put(
          product(`p-${String(number).padStart(5, '0')}`, 1, {
            title: 'Pin',
            variants: [variant(`s${number}`, number)],
          }),
        )
    })
    for (const sort of ['relevance', '-price'] as const) {
      const seen = walk(shop, { q: 'pin', sort, limit: 200 })
      expect(seen).toHaveLength(count)
      expect(new Set(seen).size).toBe(count)
      const page = shop.lists.page({ q: 'pin', sort, limit: 200, maxPrice: 4_999 })
      expect(page.total).toBe(5_000)
    }
  })

  test('no search text, however unusual, causes a syntax error', () => {
    const { shop } = createBackend().open()
    put(shop, ...products)
    const typed = [
      '"',
      "'",
      '*',
      '-torch',
      'a OR',
      'NEAR(',
      'title:torch',
      '^',
      '\u0000',
      '((',
      'x'.repeat(5_000),
    ]
    for (const q of [...typed, 'a '.repeat(500), '\ud800', '%', 'AND NOT'])
      expect(() => search(shop, q), `${JSON.stringify(q)}`).not.toThrow()
    expect(search(shop, '***')).toEqual([])
    expect(search(shop, '"torch"')).toEqual(['b', 'a', 'd'])
  })

  test('search results reflect changed and deleted products', () => {
    const { shop } = createBackend().open()
    put(shop, ...products)
    expect(search(shop, 'tent')).toEqual(['c'])
    put(shop, product('c', 2, { title: 'Hammock' }))
    expect(search(shop, 'tent')).toEqual([])
    expect(search(shop, 'hammock')).toEqual(['c'])
    shop.transaction((tables) => tables.products.delete(handle('c')))
    expect(search(shop, 'hammock')).toEqual([])
  })
})
