import { expect, test } from 'vitest'
import { RecentMax } from '#node/shop/catalog/recent-max.ts'

test('RecentMax remembers a maximum for one to two windows after it was last observed', () => {
  let nowMs = 5
  const max = new RecentMax(10, () => nowMs)
  const after = (passedMs: number, ...said: number[]): number => {
    nowMs += passedMs
    for (const value of said) max.observe(value)
    return max.value
  }
  expect(after(0)).toBe(0)
  expect(after(0, 3, 7, 5)).toBe(7)
  expect(after(9, 3)).toBe(7)
  expect(after(10, 3)).toBe(7)
  expect(after(1)).toBe(3)
  expect(after(100)).toBe(0)
})
