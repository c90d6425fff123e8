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

test('garbage is collected after startup, and once when the node goes idle with a lot of it', () => {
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

test('a rest after serving shoppers forces no collection, which would discard optimized code', () => {
  const { heap, looks } = createCollector()
  heap.bytes = 200 * mebibyte
  looks(5, 50)
  expect(looks(60, 1)).toBe(0)
})

test('collecting shrinks this process’s heap', () => {
  const { sizeBytes, collect } = processHeap()
  let garbage: unknown[] = Array.from({ length: 1_000_000 }, (_, place) => ({ place }))
  const fullBytes = sizeBytes()
  expect(garbage.length).toBe(1_000_000)
  garbage = []
  collect()
  expect(sizeBytes()).toBeLessThan(fullBytes)
})
