import { expect, test, vi } from 'vitest'
import { ResultCache } from '#node/shop/search/result-cache.ts'
import { cacheBudget } from '#util/cache-budget.ts'

test('cached results count toward the budget of all caches, which can drop them', () => {
  const cache = new ResultCache<Uint8Array>((bytes) => bytes.length)
  const columns = { id: 1, changeCount: 0 }
  const compute = vi.fn<() => Uint8Array>(() => new Uint8Array(50_000))
  const beforeBytes = cacheBudget.sizeBytes
  cache.get(columns, 'vase', compute)
  cache.get(columns, 'vase', compute)
  expect(compute).toHaveBeenCalledTimes(1)
  expect(cacheBudget.sizeBytes - beforeBytes).toBeGreaterThan(50_000)

  cacheBudget.shrink(cacheBudget.sizeBytes)
  cache.get(columns, 'vase', compute)
  expect(compute).toHaveBeenCalledTimes(2)
})
