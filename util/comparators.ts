/** Comparators for `sort` and `toSorted`. */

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
