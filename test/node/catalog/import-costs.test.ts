/** The writes of an import, in numbers that don't depend on the machine. */
import { expect, test } from 'vitest'
import type { ProductChange } from '../../../node/catalog/product.ts'
import { Applying, memoryStores, merge, remove, variant } from '../../worlds/store-world.ts'

const products = 200

function batch(described: string): ProductChange[] {
  return Array.from({ length: products }, (_, number) => {
    const name = `p${String(number).padStart(3, '0')}`
    const description = `${described} number ${number}`
    return merge(name, { title: name, description, variants: [variant(`${name}-a`), variant(`${name}-b`)] })
  })
}

test('the words of all products of a version are written together', () => {
  const { shop, connections } = memoryStores()
  const voter = new Applying(shop).begin()
  const written = (): number => {
    const sql = 'SELECT count(DISTINCT segid) AS count FROM product_search_idx'
    return connections.shop.one<{ count: number }>(sql)?.count ?? 0
  }
  voter.change(...batch('a lamp'))
  expect(written()).toBe(1)
  voter.change(...batch('a bright lamp'))
  expect(written()).toBeLessThanOrEqual(2)
  voter.change(...batch('a lamp').map(({ handle }) => remove(handle)))
  expect(written()).toBeLessThanOrEqual(3)
  expect(shop.lists.page({ q: 'lamp', limit: 1, sort: 'relevance' }).total).toBe(0)
})
