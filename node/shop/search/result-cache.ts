import { cacheBudget, type Cache } from '#util/cache-budget.ts'

/** What a cached result was computed from. `id` tells the columns of different languages apart. */
type Columns = { readonly id: number; readonly changeCount: number }

/** The capacity of each cache. */
const cacheSizeBytesMax = 8 * 1024 * 1024
/** Estimated overhead of an entry, so that empty results count toward the capacity. */
const entryOverheadBytes = 1_000

/**
 * Caches the results of queries until the catalog changes, or until the cache is full. All languages share
 * the cache, so its limit holds for the whole node.
 */
export class ResultCache<Value> implements Cache {
  readonly #results = new Map<string, Value>()
  readonly #measureBytes: (value: Value) => number
  readonly #entriesMax: number
  #sizeBytes = 0
  #changeCount = -1

  constructor(measureBytes: (value: Value) => number, entriesMax = Infinity) {
    this.#measureBytes = measureBytes
    this.#entriesMax = entriesMax
    cacheBudget.add(this)
  }

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Returns the cached result for `key`, or computes it. The caller must refresh the columns first. */
  get({ id, changeCount }: Columns, key: string, compute: () => Value): Value {
    if (changeCount !== this.#changeCount) this.shrink()
    this.#changeCount = changeCount
    const known = this.#results.get(`${id} ${key}`)
    if (known !== undefined) return known
    const value = compute()
    if (this.#sizeBytes >= cacheSizeBytesMax || this.#results.size >= this.#entriesMax) this.shrink()
    const sizeBytes = entryOverheadBytes + key.length + this.#measureBytes(value)
    cacheBudget.charge(sizeBytes)
    this.#results.set(`${id} ${key}`, value)
    this.#sizeBytes += sizeBytes
    return value
  }

  /** Drops all results. */
  shrink(): void {
    this.#results.clear()
    this.#sizeBytes = 0
  }
}
