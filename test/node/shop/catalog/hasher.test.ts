/** Hashing the catalog while it changes. */

import { expect, test, vi } from 'vitest'
import { systemClock } from '../../../../node/process/runtime/system.ts'
import { CatalogHasher } from '../../../../node/shop/catalog/hasher.ts'
import type { Clock } from '../../../../node/util/clock.ts'
import { RunningDigest } from '../../../../node/util/digest.ts'
import { computeCatalogDigest } from '../../../fixtures/catalog-digest.ts'
import { handle, memoryStores, product, put } from '../../../fixtures/stores.ts'

/** UTF-16 and UTF-8 sort the last two prefixes differently. */
const toName = (number: number): string => `${['a', '\u{ff41}', '\u{1f600}'][number % 3]}-${number}`

test('hashes a bounded number of products per turn, although every turn changes the catalog', async () => {
  const { shop } = memoryStores()
  put(shop, ...Array.from({ length: 2_100 }, (_, number) => product(toName(number), 1)))
  const add = vi.spyOn(RunningDigest.prototype, 'add')
  const hashed: number[] = []
  const write = (turn: number): void => {
    for (let number = 0; number < 3; number += 1) {
      put(shop, product(toName(number), turn + 1), product(toName(3_000 + 3 * turn + number), turn + 1))
      shop.products.delete(handle(toName(30 * turn + number)))
    }
    const rollBack = () => {
      put(shop, product(toName(999), turn + 1))
      throw new Error('rolled back')
    }
    expect(() => shop.transaction(rollBack)).toThrow('rolled back')
  }
  const defer: Clock['defer'] = (callback) => {
    setImmediate(callback)
    if (add.mock.calls.length === 0) return
    hashed.push(add.mock.calls.length)
    write(hashed.length)
    add.mockClear()
  }
  const digest = await new CatalogHasher({ ...systemClock(), monotonicMs: () => 0, defer }, shop).compute()
  add.mockRestore()
  expect(hashed).toEqual([500, 500, 500, 500])
  expect(digest).toBe(computeCatalogDigest(shop.products.texts()))
})
