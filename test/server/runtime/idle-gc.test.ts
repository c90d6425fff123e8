// @module-tag isolated

import { expect, test } from 'vitest'
import { createIdleCollector, processHeap } from '#server/runtime/idle-gc.ts'

const mebibyte = 1024 * 1024

/**
 * Returns a heap, and a function that feeds load samples to its collector and returns the collections so far.
 */
function createCollector() {
  const heap = { bytes: 60 * mebibyte, collections: 0 }
  const look = createIdleCollector({
    sizeBytes: () => heap.bytes,
    collect: () => {
      heap.bytes = 50 * mebibyte
      heap.collections += 1
    },
  })
  const looks = (count: number, loadPercent: number): number => {
    for (let done = 0; done < count; done += 1) look(loadPercent)
    return heap.collections
  }
  return { heap, looks }
}

test('a garbage collection is forced after startup, and once more when the node goes idle with a much larger heap', () => {
  const { heap, looks } = createCollector()
  expect(looks(60, 1)).toBe(1)
  heap.bytes = 400 * mebibyte
  expect(looks(60, 1)).toBe(1)
  expect(looks(60, 50)).toBe(1)
  expect(looks(5, 1)).toBe(1)
  expect(looks(1, 50)).toBe(1)
  expect(looks(60, 1)).toBe(2)
  heap.bytes += 5 * mebibyte
  expect(looks(60, 50)).toBe(2)
  expect(looks(60, 1)).toBe(2)
})

test('no garbage collection is forced when a node goes idle after ordinary load, because that would discard optimized code', () => {
  const { heap, looks } = createCollector()
  heap.bytes = 200 * mebibyte
  looks(5, 50)
  expect(looks(60, 1)).toBe(0)
})

test('a forced garbage collection shrinks this process’s heap', () => {
  const { sizeBytes, collect } = processHeap()
  let garbage: unknown[] = Array.from({ length: 1_000_000 }, (_, place) => ({ place }))
  const fullBytes = sizeBytes()
  expect(garbage.length).toBe(1_000_000)
  garbage = []
  collect()
  expect(sizeBytes()).toBeLessThan(fullBytes)
})
