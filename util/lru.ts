type Entry<Value> = {
  readonly value: Value
  readonly weight: number
  readonly sequence: number
  isUsed: boolean
}

/**
 * An approximate LRU cache of at most `sizeMax` entries, plus those that `isPinned` protects from eviction.
 * Eviction order is inexact, but the most recently used seven eighths of the entries are always retained. An
 * entry can be given a `weight`, such as its size in bytes, and then counts as that many entries.
 */
export class LruMap<Key, Value> {
  readonly #entries = new Map<Key, Entry<Value>>()
  readonly #sizeMax: number
  /**
   * How many extra entries each eviction removes, so that evictions are rare. An eviction is slow to start:
   * to find the oldest entry, V8 first skips the slots of all entries that were deleted since it last rebuilt
   * the map.
   */
  readonly #slack: number
  readonly #isPinned: (key: Key, value: Value) => boolean
  /**
   * A counter that grows by an entry's weight whenever that entry moves to the most recently used end of the
   * map. Each entry stores the counter's value at its last move, which shows how far from that end it is.
   */
  #sequence = 0
  #size = 0

  constructor(sizeMax: number, isPinned: (key: Key, value: Value) => boolean = () => false) {
    this.#sizeMax = sizeMax
    this.#slack = Math.floor(sizeMax / 64)
    this.#isPinned = isPinned
  }

  /** The sum of the weights. */
  get size(): number {
    return this.#size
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
    if (this.#sequence - entry.sequence > this.#sizeMax / 8 - this.#slack)
      this.#moveToEnd(key, entry.value, entry.weight)
    return entry.value
  }

  set(key: Key, value: Value, weight = 1): void {
    this.#moveToEnd(key, value, weight)
    if (this.#size > this.#sizeMax) this.evictDownTo(this.#sizeMax - this.#slack, this.#entries.get(key))
  }

  /** Evicts the oldest entries other than `kept`, until the sum of the weights is at most `size`. */
  protected evictDownTo(size: number, kept?: Entry<Value>): void {
    for (const [key, entry] of this.#entries) {
      if (entry === kept || this.#isPinned(key, entry.value)) continue
      this.delete(key)
      if (this.#size <= size) return
    }
  }

  /** Returns the value of `key`. If there is none, it stores the result of `compute`, with the weight 1. */
  getOrInsertComputed(key: Key, compute: () => Value): Value {
    let value = this.get(key)
    if (value === undefined) this.set(key, (value = compute()))
    return value
  }

  #moveToEnd(key: Key, value: Value, weight: number): void {
    this.delete(key)
    this.#size += weight
    this.#entries.set(key, { value, weight, sequence: (this.#sequence += weight), isUsed: true })
  }

  /** Evicts the entries that were not used since the previous call. It visits all entries. */
  evictUnused(): void {
    for (const [key, entry] of this.#entries) {
      if (!entry.isUsed && !this.#isPinned(key, entry.value)) this.delete(key)
      entry.isUsed = false
    }
  }

  delete(key: Key): void {
    this.#size -= this.#entries.get(key)?.weight ?? 0
    this.#entries.delete(key)
  }

  clear(): void {
    this.#entries.clear()
    this.#size = 0
  }
}
