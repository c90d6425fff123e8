/** The order of an option's values in a facet. */

import { sortNaturally } from './natural-order.ts'
import type { OptionFacet } from './product-query.ts'
import type { VariantColumns } from './variant-columns.ts'

/**
 * One option value is sorted before another if the products clearly agree on that order. With a ratio of 2,
 * "S" comes before "M" if more than twice as many products list "S, M" as "M, S".
 */
const agreementRatio = 2

/**
 * Counts how many products list one option value directly before another. Only `count` values are of
 * interest: `places` maps each value id to its index among them, or to -1. The result is indexed by `before *
 * count + after`.
 */
function countPairs(variants: VariantColumns, ids: Int32Array, places: Int32Array, count: number) {
  const { starts, ends, values } = variants.values
  const { valueIds } = variants.pool
  const pairs = new Int32Array(count * count)
  for (let index = 0; index < ids.length; index += 1) {
    const id = ids[index]!
    for (let at = starts[id]!, end = ends[id]!, before = -1; at < end; at += 1) {
      const place = places[valueIds[values[at]!]!]!
      if (place < 0) continue
      if (before >= 0) pairs[before * count + place]! += 1
      before = place
    }
  }
  return pairs
}

/**
 * Sorts topologically: each item comes after all items that precede it. Items that are not ordered by
 * `precedes`, or that form a cycle, keep their original order.
 */
function sortByPrecedence(items: readonly number[], precedes: (a: number, b: number) => boolean): number[] {
  const direct = new Map(items.map((item) => [item, items.filter((other) => precedes(other, item))]))
  const earlier = new Map(
    items.map((item) => {
      const found = new Set(direct.get(item))
      for (const one of found) for (const other of direct.get(one)!) found.add(other)
      return [item, found]
    }),
  )
  const sorted = new Set<number>()
  const add = (item: number): void => {
    if (sorted.has(item)) return
    for (const other of items) if (earlier.get(item)!.has(other) && !earlier.get(other)!.has(item)) add(other)
    sorted.add(item)
  }
  for (const item of items) add(item)
  return [...sorted]
}

/**
 * Sorts the values of each option in the order in which the products `ids` list them. Where the products
 * disagree or give no order, the natural order applies (see `sortNaturally`).
 */
export function sortOptionValues(
  variants: VariantColumns,
  ids: Int32Array,
  options: readonly OptionFacet[],
): OptionFacet[] {
  if (options.length === 0) return []
  const { pool } = variants
  const all = options.flatMap((option) => sortNaturally(option.values).map((value) => ({ option, value })))
  const places = new Int32Array(pool.texts.length).fill(-1)
  // Record each value's position in `all`. For a selected value that no product has, `findValue` returns -1,
  // and a typed array ignores a write to that index.
  for (const [place, { option, value }] of all.entries())
    places[pool.findValue({ name: option.name, value: value.name })] = place
  const pairs = countPairs(variants, ids, places, all.length)
  const precedes = (a: number, b: number): boolean =>
    pairs[a * all.length + b]! > agreementRatio * pairs[b * all.length + a]!
  return options.map((option) => {
    const own = [...all.keys()].filter((place) => all[place]!.option === option)
    return { name: option.name, values: sortByPrecedence(own, precedes).map((place) => all[place]!.value) }
  })
}
