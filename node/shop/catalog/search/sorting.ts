import type { CursorPosition } from '../../../core/sqlite/cursor.ts'

/** Compares strings by UTF-16 code unit, so the order does not depend on a node's locale. */
export function compareTexts(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1
}

/** Compares numbers in ascending order. */
export function compareNumbers(a: number, b: number): number {
  return a - b
}

/** The number of ids that one step of `SortedIndex.build` moves. It takes a few milliseconds. */
const movesPerStep = 20_000

type Options<K extends string | number> = {
  readonly getKey: (id: number) => K
  /** Compares two keys. Passed in per key type, because one comparator for strings and numbers is three times slower. */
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
   * Replaces the index with `ids`, by a merge sort that yields after each step. It is stable, so if `ids` are in handle
   * order, it compares only keys.
   */
  *build(ids: Int32Array, { isInHandleOrder }: { isInHandleOrder: boolean }): Generator<void, void> {
    const { getKey, compareKeys, getHandle } = this.#options
    const compare = (a: number, b: number): number =>
      compareKeys(getKey(a), getKey(b)) || (isInHandleOrder ? 0 : compareTexts(getHandle(a), getHandle(b)))
    let [from, to] = [ids.slice(), new Int32Array(ids.length)]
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

  /** Updates the index: removes the ids flagged in `isChanged`, then inserts the ids in `present` in sort order. */
  update(isChanged: Uint8Array, present: readonly number[]): void {
    const { getKey, compareKeys, getHandle } = this.#options
    const compare = (a: number, b: number): number =>
      compareKeys(getKey(a), getKey(b)) || compareTexts(getHandle(a), getHandle(b))
    const added = Int32Array.from(present).sort(compare)
    const unchanged = this.#without(isChanged)
    this.ids = unchanged.length === 0 ? added : this.#merge(unchanged, added)
  }

  getPosition(id: number): CursorPosition {
    return { key: this.#options.getKey(id), id: this.#options.getHandle(id) }
  }

  /** Returns up to `limit` of `ids`, which must be in index order, after a cursor position (null for the first page). */
  page(ids: Int32Array, after: CursorPosition | null, limit: number, isDescending: boolean): number[] {
    if (isDescending) {
      const end = after === null ? ids.length : this.#lowerBound(after, ids)
      return [...ids.subarray(Math.max(0, end - limit), end)].reverse()
    }
    let start = after === null ? 0 : this.#lowerBound(after, ids)
    // The product at the cursor was the last item of the previous page.
    if (after !== null && start < ids.length && this.#compareToPosition(ids[start] ?? 0, after) === 0)
      start += 1
    return [...ids.subarray(start, start + limit)]
  }

  #without(isChanged: Uint8Array): Int32Array {
    const unchanged = new Int32Array(this.ids.length)
    let count = 0
    for (const id of this.ids) if (isChanged[id] !== 1) unchanged[count++] = id
    return unchanged.subarray(0, count)
  }

  #merge(unchanged: Int32Array, added: Int32Array): Int32Array<ArrayBuffer> {
    const merged = new Int32Array(unchanged.length + added.length)
    let copied = 0
    let count = 0
    for (const id of added) {
      const index = this.#lowerBound(this.getPosition(id), unchanged, copied)
      while (copied < index) merged[count++] = unchanged[copied++] ?? 0
      merged[count++] = id
    }
    while (copied < unchanged.length) merged[count++] = unchanged[copied++] ?? 0
    return merged
  }

  /** Binary search for the first index, starting at `from`, whose product is not before `position`. */
  #lowerBound(position: CursorPosition, ids: Int32Array, from = 0): number {
    let [low, high] = [from, ids.length]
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
