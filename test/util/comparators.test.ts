import { expect, test } from 'vitest'
import { ascending, descending } from '#util/comparators.ts'

const first = { key: 'b', position: 1 }
const second = { key: 'B', position: 2 }
const third = { key: 'b', position: 3 }
const items = [first, second, third]

test('ascending compares strings by code unit, and keeps the order of equal keys', () => {
  expect(items.toSorted(ascending(({ key }) => key))).toEqual([second, first, third])
})

test('descending keeps the order of equal keys', () => {
  expect(items.toSorted(descending(({ key }) => key))).toEqual([first, third, second])
})

test('ascending compares numbers by value', () => {
  expect([10, Infinity, -1, 9].toSorted(ascending((number) => number))).toEqual([-1, 9, 10, Infinity])
})
