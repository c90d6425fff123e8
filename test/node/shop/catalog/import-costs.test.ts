/** The write volume of an import, measured independently of the machine. */

import { expect, test } from 'vitest'
import type { ProductChange } from '../../../../node/shop/catalog/product.ts'
import {
  TestStateMachine,
  memberJoin,
  memoryStores,
  merge,
  remove,
  variant,
} from '../../../fixtures/stores.ts'

const products = 200

function batch(described: string): ProductChange[] {
  return Array.from({ length: products }, (_, number) => {
    const name = `p${String(number).padStart(3, '0')}`
    const description = `${described} number ${number}`
    return merge(name, { title: name, description, variants: [variant(`${name}-a`), variant(`${name}-b`)] })
  })
}

test('the full-text index is flushed once per version, not per product', () => {
  const { shop, connections } = memoryStores()
  const voter = new TestStateMachine(shop).begin()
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

test('the full-text index of release 0.9 is written until every member has a later release', () => {
  const { shop, connections } = memoryStores()
  const voter = new TestStateMachine(shop).begin()
  const count = (word: string): number =>
    connections.shop.numbers('SELECT rowid FROM product_search WHERE product_search MATCH ?', word).length
  const declare = (name: string, level: number) =>
    voter.run({ kind: 'member.declare', member: { ...memberJoin(name), level } })
  declare('n2', 9)
  declare('n1', 10)
  voter.change(...batch('a lamp'))
  expect(count('lamp')).toBe(products)
  declare('n2', 10)
  voter.change(...batch('a chair'))
  expect(count('chair')).toBe(0)
  expect(shop.lists.page({ q: 'chair', limit: 1, sort: 'relevance' }).total).toBe(products)
})
