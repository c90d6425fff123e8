import { range } from 'es-toolkit'
import { describe, expect, test } from 'vitest'
import { CacheBudget, SizedCache } from '#util/cache-budget.ts'

function fill(cache: SizedCache<number, true>, count: number) {
  for (const key of range(count)) cache.set(key, true, 100)
  return cache
}

describe('a cache budget', () => {
  test('takes the memory from the largest cache, beginning with its oldest entries', () => {
    const budget = new CacheBudget(100_000)
    const small = fill(new SizedCache(100_000, budget), 200)
    const large = fill(new SizedCache(100_000, budget), 5_000)
    expect(small.sizeBytes).toBe(20_000)
    expect(large.sizeBytes).toBeGreaterThan(79_000)
    expect(large.sizeBytes).toBeLessThanOrEqual(80_100)
    expect([large.get(0), large.get(4_999)]).toEqual([undefined, true])
  })

  test('keeps the entry that was just stored, however large it is', () => {
    const cache = fill(new SizedCache(100_000, new CacheBudget(1_000)), 10)
    cache.set(-1, true, 50_000)
    expect(cache.get(-1)).toBe(true)
  })

  test('counts the caches of an inner budget as one, so that many of them displace no other cache', () => {
    const outer = new CacheBudget(100_000)
    const other = fill(new SizedCache(100_000, outer), 450)
    const inner = new CacheBudget(70_000, outer)
    const many = range(20).map(() => fill(new SizedCache(100_000, inner), 300))
    expect(other.sizeBytes).toBe(45_000)
    expect(inner.sizeBytes).toBeLessThanOrEqual(55_100)
    expect(Math.min(...many.map(({ sizeBytes }) => sizeBytes))).toBeGreaterThan(2_000)
  })
})
