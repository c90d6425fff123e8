/**
 * Caches the counts in the admin's menu, such as that of open orders. A page renders the last known counts
 * without waiting, and its script then fetches fresh ones.
 */

import { defineService, type Services } from '#http/core/context.ts'
import { ignoreExpected } from '#util/errors.ts'
import type { MenuItem } from './parts.ts'

/** A node reads each count at most this often. */
const reuseMs = 1_000
/** A cached count older than this is not shown. */
const ageMaxMs = 60_000
const shownMax = 999

class MenuCounts {
  readonly #shop: Services
  readonly #known = new Map<MenuItem, { readonly count: number | null; readonly atMs: number }>()
  readonly #running = new Map<MenuItem, Promise<number | null>>()

  constructor(shop: Services) {
    this.#shop = shop
  }

  /** Returns the last count, or null if there is no recent one. */
  peek(item: MenuItem): number | null {
    return this.#isYounger(item, ageMaxMs) ? this.#known.get(item)!.count : null
  }

  /** Returns the current count, or null if it can't be read. Concurrent calls share one read. */
  async read(item: MenuItem): Promise<number | null> {
    if (this.#isYounger(item, reuseMs)) return this.peek(item)
    return await this.#running.getOrInsertComputed(item, () =>
      this.#load(item).finally(() => this.#running.delete(item)),
    )
  }

  async #load(item: MenuItem): Promise<number | null> {
    const count = (await item.count?.(this.#shop.node).catch(ignoreExpected)) ?? null
    this.#known.set(item, { count, atMs: this.#shop.now() })
    return count
  }

  #isYounger(item: MenuItem, ageMs: number): boolean {
    return Math.abs(this.#shop.now() - (this.#known.get(item)?.atMs ?? Infinity)) < ageMs
  }
}

/** Returns the node's cache of counts. */
export const getMenuCounts = defineService((shop) => new MenuCounts(shop))

/** Formats a count for the menu: empty for zero or null, and `999+` above the limit. */
export function formatCount(count: number | null): string {
  if (count === null || count === 0) return ''
  return count > shownMax ? `${shownMax}+` : String(count)
}
