/**
 * Placing an order does not write to the cart, so a stored cart may still contain entries that were sold.
 * Each reader of the cart looks up the sold entries and marks them in the loaded document. The marks are
 * stored and replicated with the cart's next edit, if there is one.
 */

import { z } from 'zod'
import type { CartDocument } from '#crdt/cart.ts'
import { query } from '#node/core/module.ts'
import { Emitter } from '#util/emitter.ts'
import { rethrowUnexpected, rethrowUnless } from '#util/errors.ts'
import { orderIdSchema, tagSchema } from '#util/id-schemas.ts'
import type { OrderId, Tag, UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import { noPrimary, withTimeout } from '#util/timing.ts'
import { activeCartsMax } from './activation.ts'
import type { CartContext } from './carts-table.ts'
import type { Sale } from './sales-table.ts'
import type { CartStore } from './store.ts'

/**
 * Longest wait for the voters to report which cart entries are sold. It allows for a quick election, but is
 * bounded because carts must work without a primary.
 */
const timeoutMaxMs = 500
/**
 * Most sales per cart that are cached in memory. A cart normally needs only one, because each edit of the
 * cart writes the earlier sales into its document.
 */
const recentSalesMax = 10

/**
 * Finds the orders that bought any of the cart entries with these ids (`tags`). The orders module handles it.
 */
export const salesQuery = query('sold-entries', {
  level: 1,
  request: z.object({ tags: z.array(tagSchema) }),
  response: z.array(z.object({ order: orderIdSchema, tags: z.array(tagSchema) })),
})

/**
 * Returns the entries among `tags` that are sold, grouped by the order that bought them. `soldTo` returns the
 * order that bought an entry, or null.
 */
export function findSales(tags: readonly Tag[], soldTo: (tag: Tag) => OrderId | null): Sale[] {
  return [...Map.groupBy(tags, soldTo)].flatMap(([order, sold]) =>
    order === null ? [] : [{ order, tags: sold }],
  )
}

/**
 * Looks up which cart entries are sold. A voter reads that from the state machine, and a non-voter from its
 * own table in `local.db`.
 */
export class SoldEntries {
  readonly #context: CartContext
  readonly #store: CartStore
  /** Sales that this node learned from another node, and that its own tables may not have yet. */
  readonly #recent = new LruMap<UserId, readonly Sale[]>(activeCartsMax)
  /**
   * Caches, for each loaded document, the entries that were found unsold. Any sale or applied log entry
   * clears the cache.
   */
  #unsold = new WeakMap<CartDocument, ReadonlySet<Tag>>()
  #invalidations = 0
  /**
   * Emitted when this node may have missed sales. It must then ask the voters again before it reports a cart
   * as complete.
   */
  readonly invalidated = new Emitter()
  /**
   * Returns the order that bought an entry, as far as this node has applied the log. The orders module sets
   * it.
   */
  findApplied: (tag: Tag) => OrderId | null = () => null

  constructor(context: CartContext, store: CartStore) {
    this.#context = context
    this.#store = store
    context.raftDriver.applied.on(() => (this.#unsold = new WeakMap()))
    // Installing a snapshot may lose sales: when a voter becomes a non-voter, the snapshot has no table of
    // sold entries.
    context.shop.replaced.on(() => this.invalidate())
  }

  /** Declares that this node may lack sales, for example because it has skipped order outcomes. */
  invalidate(): void {
    this.#invalidations += 1
    this.#unsold = new WeakMap()
    this.invalidated.emit()
  }

  /** Returns whether this node looks up sales in its state machine. */
  appliesLog(): boolean {
    return this.#context.shop.replicationMode() === 'log'
  }

  /** Marks the sold entries in the user's loaded document. */
  mark(user: UserId, document: CartDocument): void {
    const unsold = this.#unsold.get(document)
    const { tags } = document.checkout()
    const unknown = tags.filter((tag) => !unsold?.has(tag))
    if (unknown.length === 0) return
    const recent = new Map(
      this.#recent.get(user)?.flatMap((sale) => sale.tags.map((tag) => [tag, sale.order])),
    )
    const { sales } = this.#context.stores.local
    // Look in the state machine's rows even on a non-voter, because a former voter keeps them until it
    // installs a catalog-only snapshot. Only a non-voter also has sales in its local table.
    const findStored = (tag: Tag) =>
      this.findApplied(tag) ?? (this.appliesLog() ? null : sales.soldTo(user, tag))
    try {
      for (const sale of findSales(unknown, (tag) => recent.get(tag) ?? findStored(tag)))
        document.markSold(sale.order, sale.tags)
      this.#unsold.set(document, new Set(document.checkout().tags))
    } catch (error) {
      // If the document is at its size limit, leave the sold entries unmarked, so the cart still shows them.
      // That is safe, because the state machine refuses to sell an entry twice.
      rethrowUnless(error, 'too-large')
    }
  }

  /**
   * Records sales of entries in the user's cart, if this node stores it. A non-voter writes them in the next
   * group commit.
   */
  record(user: UserId, sales: readonly Sale[]): void {
    if (sales.length === 0) return
    // Clear the cache of unsold entries for all carts, not just this user's. A login copies a guest's
    // entries, so they may also be in another user's cart.
    this.#unsold = new WeakMap()
    if (this.#store.get(user) === null) return
    const { homes, stores } = this.#context
    const earlier = this.#recent
      .peek(user)
      ?.filter(({ order }) => sales.every((sale) => sale.order !== order))
    this.#recent.set(user, [...(earlier ?? []), ...sales].slice(-recentSalesMax))
    if (!this.appliesLog()) void homes.commit.writeLater(() => stores.local.sales.put(user, sales))
  }

  /**
   * On a non-voter, resolves once the sales passed to `record` are on disk. On a voter it resolves at once,
   * because the replicated log already has the sales.
   */
  async flush(): Promise<void> {
    if (!this.appliesLog()) await this.#context.homes.commit.write(() => undefined)
  }

  /**
   * Asks the voters, with a linearizable read, which entries of the user's cart are sold, and records the
   * result.
   *
   * Returns false if the result may be incomplete: no quorum responded within `leftMs` (at most 500 ms), or
   * the cart gained entries or `invalidate` was called in the meantime.
   */
  async fetch(user: UserId, readTags: () => readonly Tag[], leftMs: number): Promise<boolean> {
    const { clock, log, logger } = this.#context
    const tags = readTags()
    const invalidations = this.#invalidations
    const timeoutMs = Math.min(leftMs, timeoutMaxMs)
    if (tags.length === 0 || timeoutMs <= 0) return tags.length === 0
    try {
      const sales = log.query(salesQuery, { tags: [...tags] }, { timeoutMs })
      this.record(
        user,
        await withTimeout(clock, sales, timeoutMs, () => noPrimary('no voter responded in time')),
      )
      return invalidations === this.#invalidations && new Set(readTags()).isSubsetOf(new Set(tags))
    } catch (error) {
      rethrowUnexpected(error)
      logger.debug({ code: error.code }, 'failed to check a cart for sold entries')
      return false
    }
  }
}
