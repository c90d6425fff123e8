/** What a cached result was computed from. `id` tells the columns of different languages apart. */
type Columns = { readonly id: number; readonly changeCount: number }

/**
 * Caches the results of queries until the catalog changes, or until the cache is full. All languages share
 * the cache, so its limit holds for the whole node.
 */
export class ResultCache<Value> {
  readonly #results = new Map<string, Value>()
  readonly #sizeMax: number
  readonly #weigh: (value: Value, key: string) => number
  #size = 0
  #changeCount = -1

  /** `weigh` returns how much a result counts toward `sizeMax`. By default, each result counts as 1. */
  constructor(sizeMax: number, weigh: (value: Value, key: string) => number = () => 1) {
    this.#sizeMax = sizeMax
    this.#weigh = weigh
  }

  /** Returns the cached result for `key`, or computes it. The caller must refresh the columns first. */
  get({ id, changeCount }: Columns, key: string, compute: () => Value): Value {
    if (changeCount !== this.#changeCount) this.#clear()
    this.#changeCount = changeCount
    const known = this.#results.get(`${id} ${key}`)
    if (known !== undefined) return known
    const value = compute()
    if (this.#size >= this.#sizeMax) this.#clear()
    this.#results.set(`${id} ${key}`, value)
    this.#size += this.#weigh(value, key)
    return value
  }

  #clear(): void {
    this.#results.clear()
    this.#size = 0
  }
}
