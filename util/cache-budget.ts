/** Bounds the memory that the caches of a thread take together. */

import { maxBy, sumBy } from 'es-toolkit'
import { LruMap } from './lru.ts'

/** A cache whose memory counts toward a `CacheBudget`. */
export type Cache = {
  readonly sizeBytes: number
  /** Drops entries of at least that size, or else all entries. */
  shrink(sizeBytes: number): void
}

/**
 * The memory that several caches share. If they exceed it, the largest cache shrinks, so a cache that grows
 * never displaces a smaller one. A budget can itself be one of the caches of a `parent`.
 */
export class CacheBudget implements Cache {
  readonly #sizeBytesMax: number
  readonly #parent: CacheBudget | undefined
  /** The references are weak, so that an owner can drop its cache without telling the budget. */
  readonly #caches = new Set<WeakRef<Cache>>()
  /** How much the caches may grow before they are measured again. */
  #freeBytes: number

  constructor(sizeBytesMax: number, parent?: CacheBudget) {
    this.#sizeBytesMax = this.#freeBytes = sizeBytesMax
    this.#parent = parent
    parent?.add(this)
  }

  get sizeBytes(): number {
    return sumBy(this.#listCaches(), (cache) => cache.sizeBytes)
  }

  /** Adds an empty cache. */
  add(cache: Cache): void {
    this.#caches.add(new WeakRef(cache))
  }

  /** Records that one of the caches has grown, and shrinks the caches if they exceed the budget. */
  charge(sizeBytes: number): void {
    this.#freeBytes -= sizeBytes
    if (this.#freeBytes < 0) {
      // Free a little more than the excess, so that the next entries need no measurement.
      this.shrink(this.sizeBytes - this.#sizeBytesMax + this.#stepBytes)
      this.#freeBytes = this.#sizeBytesMax - this.sizeBytes
    }
    this.#parent?.charge(sizeBytes)
  }

  shrink(sizeBytes: number): void {
    const caches = this.#listCaches()
    for (let leftBytes = sizeBytes; leftBytes > 0;) {
      const largest = maxBy(caches, (cache) => cache.sizeBytes)
      const beforeBytes = largest?.sizeBytes ?? 0
      if (largest === undefined || beforeBytes === 0) return
      largest.shrink(Math.min(leftBytes, this.#stepBytes))
      leftBytes -= beforeBytes - largest.sizeBytes
    }
  }

  get #stepBytes(): number {
    return Math.ceil(this.#sizeBytesMax / 256)
  }

  #listCaches(): Cache[] {
    for (const cache of this.#caches) if (cache.deref() === undefined) this.#caches.delete(cache)
    return Array.from(this.#caches).flatMap((cache) => cache.deref() ?? [])
  }
}

/** The budget of all caches whose size grows with the catalog or with the traffic. */
export const cacheBudget = new CacheBudget(96 * 2 ** 20)

/**
 * An `LruMap` whose weights are bytes, and count toward a budget. A character of a text counts as one byte.
 * The entry that was just stored is always kept.
 */
export class SizedCache<Key, Value> extends LruMap<Key, Value> implements Cache {
  readonly #budget: CacheBudget

  constructor(sizeBytesMax: number, budget = cacheBudget) {
    super(sizeBytesMax)
    this.#budget = budget
    budget.add(this)
  }

  get sizeBytes(): number {
    return this.size
  }

  override set(key: Key, value: Value, sizeBytes: number): void {
    this.#budget.charge(sizeBytes)
    super.set(key, value, sizeBytes)
  }

  shrink(sizeBytes: number): void {
    this.evictDownTo(this.size - sizeBytes)
  }
}
