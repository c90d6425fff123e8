/**
 * An approximate LRU cache of at most `sizeMax` entries, plus those that `isPinned` protects from eviction. Eviction order
 * is inexact, but the most recently used seven eighths of the entries are always retained.
 */
export class LruMap<Key, Value> {
  readonly #entries = new Map<Key, { readonly value: Value; readonly sequence: number; isUsed: boolean }>()
  readonly #sizeMax: number
  /**
   * How many extra entries an eviction removes. Finding the oldest entry takes microseconds, because V8 first skips the
   * slots of all entries that were deleted since it last rebuilt the map.
   */
  readonly #slack: number
  readonly #isPinned: (key: Key, value: Value) => boolean
  /** Incremented whenever an entry moves to the most recently used end of the map. */
  #sequence = 0

  constructor(sizeMax: number, isPinned: (key: Key, value: Value) => boolean = () => false) {
    this.#sizeMax = sizeMax
    this.#slack = Math.floor(sizeMax / 64)
    this.#isPinned = isPinned
  }

  get size(): number {
    return this.#entries.size
  }

  /** Returns a value without marking it as used. */
  peek(key: Key): Value | undefined {
    return this.#entries.get(key)?.value
  }

  get(key: Key): Value | undefined {
    const entry = this.#entries.get(key)
    if (entry === undefined) return undefined
    entry.isUsed = true
    // Don't move an entry that is already among the newest, because a move costs ten times as much as a read.
    if (this.#sequence - entry.sequence > this.#sizeMax / 8 - this.#slack) this.#moveToEnd(key, entry.value)
    return entry.value
  }

  set(key: Key, value: Value): void {
    this.#moveToEnd(key, value)
    if (this.#entries.size <= this.#sizeMax) return
    for (const [old, entry] of this.#entries) {
      if (old === key || this.#isPinned(old, entry.value)) continue
      this.#entries.delete(old)
      if (this.#entries.size <= this.#sizeMax - this.#slack) return
    }
  }

  #moveToEnd(key: Key, value: Value): void {
    this.#entries.delete(key)
    this.#entries.set(key, { value, sequence: (this.#sequence += 1), isUsed: true })
  }

  /** Evicts the entries that were not used since the previous call. It visits all entries. */
  evictUnused(): void {
    for (const [key, entry] of this.#entries) {
      if (!entry.isUsed && !this.#isPinned(key, entry.value)) this.#entries.delete(key)
      entry.isUsed = false
    }
  }

  delete(key: Key): void {
    this.#entries.delete(key)
  }

  clear(): void {
    this.#entries.clear()
  }
}
