import type { MemberProgress } from '#node/core/raft/types.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { Logger } from '#util/clock.ts'
import type { LogIndex, MemberId } from '#util/ids.ts'
import { planCompaction } from './compaction.ts'
import type { Limits } from './limits.ts'
import type { AppliedState, LogRows } from './rows.ts'
import type { LogStore } from './store.ts'

/** What a `Compactor` needs from the node. */
export type CompactorOptions = {
  readonly limits: Limits
  readonly logger: Logger
  readonly stores: { readonly log: LogStore; readonly shop: LogRows & { erasedIndex(): LogIndex } }
  /**
   * Returns the oldest index from which a snapshot download or a backup continues, or null. Compaction keeps
   * the entries after it.
   */
  readonly oldestRead: () => LogIndex | null
  /** Called when a database cannot be written. The node must stop serving and exit with an error. */
  readonly fatal: (error: unknown) => void
}

/**
 * Compacts the Raft log. It deletes only entries whose effects on `shop.db` are already durable, and it never
 * blocks on an fsync.
 */
export class Compactor {
  readonly #options: CompactorOptions
  readonly #onFlushed: () => void
  /**
   * The highest applied index that is known to be durable in `shop.db`. Installing a snapshot replaces this
   * object, so that an fsync which began before the snapshot can't update the new value.
   */
  #durable = { index: 0 }
  #isFlushing = false

  /**
   * `onFlushed` is called when an fsync of `shop.db` has finished, so that the caller can run `step` again.
   */
  constructor(options: CompactorOptions, onFlushed: () => void) {
    this.#options = options
    this.#onFlushed = onFlushed
    options.stores.shop.replaced.on(() => {
      this.#durable = { index: 0 }
    })
  }

  /** Compacts the log if due, retaining the entries that slow members and snapshot downloads still need. */
  step({ index, config }: AppliedState, progress: ReadonlyMap<MemberId, MemberProgress>): void {
    const { stores, oldestRead, logger, limits } = this.#options
    // Evict from the in-memory cache all entries that this node has applied and that every active member has
    // received. Do so right away: an entry that stays cached for a second is promoted to V8's old heap space,
    // which causes full garbage collections.
    const active = [...progress.values()].filter(({ recentActive }) => recentActive)
    stores.log.evictBefore(Math.min(index, ...active.map(({ matchIndex }) => matchIndex)))
    const durableIndex = Math.min(index, this.#durable.index)
    const isDurable = durableIndex > stores.log.snapshotIndex()
    const through = planCompaction(stores, isDurable ? durableIndex : index, progress, oldestRead(), limits)
    if (through === null) return
    if (!isDurable) return this.#flushRows(index)
    if (stores.log.pendingRestart() !== null) return
    ignoreDiskFull(logger, 'log compaction is postponed', () =>
      // `config` is the configuration at the applied index, so it may be newer than entry `through`. That is
      // safe, because replaying the later entries ends in the same configuration. No fsync is needed, because
      // a power failure would only bring the deleted entries back.
      stores.log.compact(through.index, through.term, config, { isFlushed: false }),
    )
  }

  #flushRows(appliedIndex: LogIndex): void {
    if (this.#isFlushing) return
    this.#isFlushing = true
    const durable = this.#durable
    this.#options.stores.shop.flushed().then(() => {
      this.#isFlushing = false
      durable.index = appliedIndex
      this.#onFlushed()
    }, this.#options.fatal)
  }
}
