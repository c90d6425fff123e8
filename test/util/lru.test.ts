import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { LruMap } from '#util/lru.ts'

const keys = fc.array(fc.nat(30), { maxLength: 200 })

test('keeps the most recently used entries and never exceeds its size', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 24 }), keys, (sizeMax, used) => {
      const map = new LruMap<number, string>(sizeMax)
      const order: number[] = []
      for (const key of used) {
        if (map.get(key) === undefined) map.set(key, `${key}`)
        order.unshift(key)
        expect(map.size).toBeLessThanOrEqual(sizeMax)
        const last = [...new Set(order)].slice(0, Math.floor((sizeMax * 7) / 8))
        expect(last.map((one) => map.peek(one))).toEqual(last.map(String))
      }
    }),
  )
})

test('a large map evicts in batches, and still keeps the most recently used seven eighths', () => {
  const sizeMax = 640
  for (let reused = 0; reused < sizeMax; reused += 1) {
    const map = new LruMap<number, string>(sizeMax)
    for (let key = 0; key < sizeMax; key += 1) map.set(key, 'old')
    map.get(reused)
    map.set(-1, 'new')
    expect(map.size).toBe(sizeMax - 10)
    for (let count = 2; count < (sizeMax * 7) / 8; count += 1) map.set(-count, 'new')
    expect(map.peek(reused)).toBe('old')
  }
})

test('never evicts pinned entries', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 24 }), keys, (sizeMax, used) => {
      const map = new LruMap<number, string>(sizeMax, (key) => key === 99)
      map.set(99, 'busy')
      for (const key of used) map.set(key, `${key}`)
      expect(map.peek(99)).toBe('busy')
      expect(map.size).toBeLessThanOrEqual(sizeMax + 1)
    }),
  )
})

test('deletes an entry regardless of when it was used', () => {
  const map = new LruMap<number, string>(4)
  for (const key of [1, 2, 3]) map.set(key, 'here')
  for (const key of [1, 2, 3]) map.delete(key)
  expect([1, 2, 3].map((key) => map.get(key))).toEqual([undefined, undefined, undefined])
  expect(map.size).toBe(0)
})

test('an entry with a weight counts as that many entries toward the size limit', async () => {
  const entries = fc.array(fc.tuple(fc.nat(30), fc.integer({ min: 1, max: 200 })), { maxLength: 200 })
  await fc.assert(
    fc.property(entries, (added) => {
      const map = new LruMap<number, number>(1_000)
      for (const [key, weight] of added) {
        if (weight % 5 === 0) map.delete(key)
        else map.set(key, weight, weight)
        const weights = Array.from({ length: 31 }, (_, one) => map.peek(one) ?? 0)
        expect(map.size).toBe(weights.reduce((sum, one) => sum + one))
        expect(map.size).toBeLessThanOrEqual(1_000)
      }
    }),
  )
})

test('evictUnused evicts the entries that were not used since its previous call, unless they are pinned', () => {
  const keys = ['read', 'written', 'peeked', 'pinned']
  const map = new LruMap<string, number>(100, (key) => key === 'pinned')
  for (const key of keys) map.set(key, 1)
  map.evictUnused()
  map.get('read')
  map.set('written', 2)
  map.peek('peeked')
  map.evictUnused()
  expect(keys.map((key) => map.peek(key))).toEqual([1, 2, undefined, 1])
})
