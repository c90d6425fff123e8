/** Lists of products that are close to the size limit. */

import { expect, test } from 'vitest'
import type { Product } from '#node/shop/catalog/product.ts'
import { memoryStores, product, put, variant } from '#test/fixtures/stores.ts'
import { pageLengthMax } from '#util/batches.ts'

test.each(['', 'lamp'])(
  'a page of very large products ends before its limit, and the next page continues where it ended (search text: %j)',
  (q) => {
    const { shop } = memoryStores()
    const handles = Array.from({ length: 12 }, (_, index) => `lamp-${index + 10}`)
    const image = `https://old.example/${'x'.repeat(1_900)}`
    for (const name of handles) {
      const variants = Array.from({ length: 900 }, (_, index) => ({ ...variant(`${name}-${index}`), image }))
      put(shop, product(name, 1, { title: name, variants }))
    }
    const listed: string[] = []
    let cursor: string | null = null
    do {
      const page = shop.lists.page({
        q,
        sort: 'relevance',
        limit: 200,
        ...(cursor === null ? {} : { cursor }),
      })
      expect(page.items.slice(0, -1).join('').length).toBeLessThan(pageLengthMax)
      listed.push(...page.items.map((text) => (JSON.parse(text) as Product).handle))
      cursor = page.next
    } while (cursor !== null)
    expect(listed).toEqual(handles)
  },
)
