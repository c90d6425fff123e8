/** Functions on lists that the standard library lacks. */

/** Returns the sum of the numbers, or 0 if there are none. */
export function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0)
}

/** Returns the sum of `getNumber(item)` over all items, or 0 if there are none. */
export function sumBy<Item>(items: Iterable<Item>, getNumber: (item: Item) => number): number {
  let total = 0
  for (const item of items) total += getNumber(item)
  return total
}

/** Returns the sum of the items' property `key`, or 0 if there are no items. */
export function sumOf<Key extends string>(
  items: Iterable<Readonly<Record<NoInfer<Key>, number>>>,
  key: Key,
): number {
  let total = 0
  for (const item of items) total += item[key]
  return total
}

/** Returns the property `key` of each item. */
export function pluck<Item, Key extends keyof Item>(items: readonly Item[], key: Key): Item[Key][] {
  return items.map((item) => item[key])
}

/** Returns the first item whose property `key` is `value`. */
export function findBy<Item, Key extends keyof Item>(
  items: readonly Item[],
  key: Key,
  value: Item[Key] | null | undefined,
): Item | undefined {
  return items.find((item) => item[key] === value)
}

/**
 * Returns the items by the value of their property `key`. If two items have the same value, the later item is
 * kept.
 */
export function indexBy<Item, Key extends keyof Item>(items: Iterable<Item>, key: Key): Map<Item[Key], Item> {
  const index = new Map<Item[Key], Item>()
  for (const item of items) index.set(item[key], item)
  return index
}

type Comparator<Item> = (one: Item, other: Item) => number

/**
 * Returns a comparator for `sort` that puts the item with the smallest key first. Strings are compared by
 * code unit, so the order does not depend on the locale. Items with equal keys keep their order.
 */
export function ascending<Item>(getKey: (item: Item) => number | string): Comparator<Item> {
  return (one, other) => {
    const key = getKey(one)
    const otherKey = getKey(other)
    return Number(key > otherKey) - Number(key < otherKey)
  }
}

/** Like `ascending`, but puts the item with the largest key first. */
export function descending<Item>(getKey: (item: Item) => number | string): Comparator<Item> {
  const compare = ascending(getKey)
  return (one, other) => compare(other, one)
}

/** Returns the items without repetitions, in the order of their first occurrence. */
export function unique<Item>(items: Iterable<Item> | null | undefined): Item[] {
  return [...new Set(items)]
}

/** Leaves out the items that are absent, such as the lines of a report whose condition is false. */
export function compact<Item>(items: readonly (Item | false | null | undefined | '')[]): Item[] {
  return items.filter(Boolean) as Item[]
}

/** Returns a list of `count` items, each of which `create` makes from its index. */
export function times<Item>(count: number, create: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => create(index))
}
