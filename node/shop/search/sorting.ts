import type { CursorPosition } from '#node/core/sqlite/cursor.ts'

/** Compares strings by UTF-16 code unit, so the order does not depend on a node's locale. */
export function compareTexts(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1
}

/** Compares numbers in ascending order. */
export function compareNumbers(a: number, b: number): number {
  return a - b
}

/**
 * Selects the first `limit` of many numbers, according to a comparator, in linear time and without sorting
 * them all.
 */
export class TopK {
  readonly #limit: number
  readonly #compare: (a: number, b: number) => number
  readonly #items: number[] = []
  /**
   * The last of the first `limit` numbers, as of the last time that the items were sorted and trimmed. Null
   * before the first trim.
   */
  #threshold: number | null = null

  constructor(limit: number, compare: (a: number, b: number) => number) {
    this.#limit = limit
    this.#compare = compare
  }

  /**
   * A number that sorts after this threshold can't be among the first `limit`. Null until enough numbers have
   * been added.
   */
  get threshold(): number | null {
    return this.#threshold
  }

  add(item: number): void {
    if (this.#threshold !== null && this.#compare(item, this.#threshold) > 0) return
    if (this.#items.push(item) >= 2 * this.#limit) this.#threshold = this.toArray().at(-1) ?? null
  }

  /** Returns the first numbers in order. */
  toArray(): readonly number[] {
    this.#items.sort(this.#compare).splice(this.#limit)
    return this.#items
  }
}

/** The number of ids that one step of `SortedIndex.build` moves. It takes a few milliseconds. */
const movesPerStep = 20_000

type Options<K extends string | number> = {
  readonly getKey: (id: number) => K
  /**
   * Compares two keys. Passed in per key type, because one comparator for strings and numbers is three times
   * slower.
   */
  readonly compareKeys: (a: K, b: K) => number
  readonly getHandle: (id: number) => string
}

/** An index of product ids, sorted by a key and then by handle. */
export class SortedIndex<K extends string | number = string | number> {
  readonly #options: Options<K>
  /** The product ids, in index order. */
  ids = new Int32Array(0)

  constructor(options: Options<K>) {
    this.#options = options
  }

  /**
   * Replaces the index with `ids`, by a merge sort that yields after each step. It is stable, so if `ids` are
   * in handle order, it compares only keys.
   */
  *build(ids: Int32Array, { isInHandleOrder }: { isInHandleOrder: boolean }): Generator<void, void> {
    const { getKey, compareKeys, getHandle } = this.#options
    const compare = (a: number, b: number): number =>
      compareKeys(getKey(a), getKey(b)) || (isInHandleOrder ? 0 : compareTexts(getHandle(a), getHandle(b)))
    let from = ids.slice()
    let to = new Int32Array(ids.length)
    let moves = 0
    for (let width = 1; width < ids.length; width *= 2) {
      for (let start = 0; start < ids.length; start += 2 * width) {
        const middle = Math.min(start + width, ids.length)
        const end = Math.min(middle + width, ids.length)
        for (let left = start, right = middle, index = start; index < end; index += 1) {
          const isLeft = right === end || (left < middle && compare(from[left] ?? 0, from[right] ?? 0) <= 0)
          to[index] = from[isLeft ? left++ : right++] ?? 0
          moves += 1
          if (moves % movesPerStep === 0) yield
        }
      }
      ;[from, to] = [to, from]
    }
    this.ids = from
  }

  /** Removes products. Their keys must not have changed since they were inserted. */
  remove(removed: readonly number[]): void {
    const { ids } = this
    // Find each id by a binary search for its key and handle, and then scan forward to the id itself. The
    // scan is needed because a deleted product and a new product can briefly have the same key and handle.
    const indexes = Int32Array.from(removed, (id) =>
      ids.indexOf(id, this.#lowerBound(this.getPosition(id), ids)),
    )
    indexes.sort()
    for (const [count, index] of indexes.entries())
      ids.copyWithin(index - count, index + 1, indexes[count + 1])
    this.ids = ids.subarray(0, ids.length - removed.length)
  }

  /** Inserts products in sort order. */
  insert(inserted: readonly number[]): void {
    const { getKey, compareKeys, getHandle } = this.#options
    const added = inserted.toSorted(
      (a, b) => compareKeys(getKey(a), getKey(b)) || compareTexts(getHandle(a), getHandle(b)),
    )
    const { ids } = this
    const merged = new Int32Array(ids.length + added.length)
    let copied = 0
    for (const [count, id] of added.entries()) {
      const index = this.#lowerBound(this.getPosition(id), ids, copied)
      merged.set(ids.subarray(copied, index), copied + count)
      merged[index + count] = id
      copied = index
    }
    merged.set(ids.subarray(copied), copied + added.length)
    this.ids = merged
  }

  getPosition(id: number): CursorPosition {
    return { key: this.#options.getKey(id), id: this.#options.getHandle(id) }
  }

  /**
   * Returns up to `limit` of `ids`, which must be in index order, after a cursor position (null for the first
   * page).
   */
  page(ids: Int32Array, after: CursorPosition | null, limit: number, isDescending: boolean): number[] {
    if (isDescending) {
      const end = after === null ? ids.length : this.#lowerBound(after, ids)
      return [...ids.subarray(Math.max(0, end - limit), end)].reverse()
    }
    let start = after === null ? 0 : this.#lowerBound(after, ids)
    // Skip the product at the cursor, because it was the last item of the previous page.
    if (after !== null && start < ids.length && this.#compareToPosition(ids[start] ?? 0, after) === 0)
      start += 1
    return [...ids.subarray(start, start + limit)]
  }

  /** Binary search for the first index, starting at `from`, whose product is not before `position`. */
  #lowerBound(position: CursorPosition, ids: Int32Array, from = 0): number {
    let low = from
    let high = ids.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#compareToPosition(ids[middle] ?? 0, position) < 0) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Negative if the product sorts before the position. The caller has validated the key's type. */
  #compareToPosition(id: number, { key, id: handle }: CursorPosition): number {
    const { getKey, compareKeys, getHandle } = this.#options
    return compareKeys(getKey(id), key as K) || compareTexts(getHandle(id), handle)
  }
}
