import { isDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { GroupCommit } from '#node/core/sqlite/group-commit.ts'
import type { ClusterTime } from '#util/clock.ts'
import type { UserId } from '#util/ids.ts'
import { LruMap } from '#util/lru.ts'
import type { AssignmentRow } from './assignments-table.ts'
import type { HomeLocal } from './context.ts'
import type { HomeAssignment } from './messages.ts'
import { isHigher } from './selection.ts'

/** The maximum number of home assignments cached in memory, about 200 bytes each. */
const cachedAssignmentsMax = 20_000

type CacheEntry = { row: AssignmentRow; writing: number; isStored: boolean; isNew?: boolean }

/**
 * Caches which member is each user's home server. Each new assignment has a higher epoch (a counter), and the
 * highest epoch wins. The members that store the user's data also persist the assignment.
 */
export class AssignmentStore {
  readonly #clusterTime: ClusterTime
  readonly #local: Pick<HomeLocal, 'assignments'>
  readonly #commit: GroupCommit
  /** Entries being written are not evicted, because they are newer than the disk. */
  readonly #cache = new LruMap<UserId, CacheEntry>(cachedAssignmentsMax, (_user, known) => known.writing > 0)

  constructor(clusterTime: ClusterTime, local: Pick<HomeLocal, 'assignments'>, commit: GroupCommit) {
    this.#clusterTime = clusterTime
    this.#local = local
    this.#commit = commit
  }

  get(user: UserId): AssignmentRow | null {
    return this.#entry(user)?.row ?? null
  }

  assignment(user: UserId): HomeAssignment | null {
    return this.get(user)?.assignment ?? null
  }

  /**
   * Like `assignment`, but does not add to the cache, so that a scan of all users does not evict the active
   * users. If you have just read the user's assignment from disk, pass it as `stored` to save a query.
   */
  peek(user: UserId, stored?: HomeAssignment | null): HomeAssignment | null {
    const cached = this.#cache.peek(user)?.row.assignment
    if (cached !== undefined) return cached
    return stored === undefined ? (this.#local.assignments.get(user)?.assignment ?? null) : stored
  }

  /**
   * Stores a user's home assignment on disk, unless the user already has one. Call it within a transaction.
   * It bypasses the cache.
   */
  insert(user: UserId, assignment: HomeAssignment): void {
    if (this.#cache.peek(user) === undefined)
      this.#local.assignments.insert({ user, assignment, lastActiveAtMs: this.#clusterTime.nowMs() })
  }

  /**
   * Deletes a user's home assignment from the disk and the cache. Unlike `forget`, it must be called within a
   * transaction.
   */
  delete(user: UserId): void {
    this.#local.assignments.delete(user)
    this.#cache.delete(user)
  }

  /** Returns whether this node knows no assignment at all. */
  isEmpty(): boolean {
    return this.#cache.size === 0 && this.#local.assignments.page(null, 1).length === 0
  }

  #entry(user: UserId): CacheEntry | null {
    const known = this.#cache.get(user)
    if (known !== undefined) return known
    const row = this.#local.assignments.get(user)
    if (row === null) return null
    const entry = { row, writing: 0, isStored: true }
    this.#cache.set(user, entry)
    return entry
  }

  /**
   * Adopts a home assignment if it is newer than the local one, and returns whether it was. With `persist`,
   * resolves only after the disk write. `isHome` says that the assignment makes this node the home server.
   */
  async adopt(
    user: UserId,
    assignment: HomeAssignment,
    { persist, isHome }: { persist: boolean; isHome: boolean },
  ): Promise<boolean> {
    const before = this.#entry(user)
    if (before !== null && !isHigher(assignment, before.row.assignment)) {
      if (persist && !before.isStored) await this.#write(user, before)
      return false
    }
    const lastActiveAtMs = before?.row.lastActiveAtMs ?? this.#clusterTime.nowMs()
    const row: AssignmentRow = { user, assignment, lastActiveAtMs }
    // If an older assignment is on disk, write the new one even without `persist`. Otherwise the older one
    // would reappear once the cache entry is evicted.
    const hasOlder = before !== null && (before.isStored || before.writing > 0)
    const entry = before ?? { row, writing: 0, isStored: false }
    entry.row = row
    this.#cache.set(user, entry)
    if (persist || hasOlder) await this.#write(user, entry, !isHome)
    return true
  }

  /** Caches the assignment of a new user, who has no data yet. `persistNew` writes it. */
  create(user: UserId, assignment: HomeAssignment): void {
    const row = { user, assignment, lastActiveAtMs: this.#clusterTime.nowMs() }
    this.#cache.set(user, { row, writing: 0, isStored: false, isNew: true })
  }

  /**
   * Writes a new user's home assignment, which `create` has only cached, to disk. The write commits together
   * with the user's first data, or earlier.
   */
  persistNew(user: UserId): void {
    const entry = this.#cache.peek(user)
    if (entry?.isNew !== true) return
    entry.isNew = false
    entry.writing += 1
    const write = (): void => {
      if (this.#cache.peek(user) === entry) this.#local.assignments.put(entry.row)
    }
    void this.#commit.writeLater(write).then(() => {
      entry.writing -= 1
      entry.isStored = true
    })
  }

  /**
   * Records activity of the user, in memory only. After a restart the user may count as idle too early, which
   * is harmless.
   */
  touch(user: UserId): void {
    const known = this.#entry(user)
    if (known !== null) known.row.lastActiveAtMs = this.#clusterTime.nowMs()
  }

  async forget(user: UserId): Promise<void> {
    this.#cache.delete(user)
    await this.#commit.write(() => {
      this.#local.assignments.delete(user)
      // Evict the cache entry again, because a read may have cached the row while this write was waiting.
      if (this.#cache.peek(user)?.writing === 0) this.#cache.delete(user)
    })
  }

  /**
   * Writes a user's assignment to disk. With `toleratesDiskFull`, a full disk is not an error, and the older
   * assignment stays on disk. That is harmless, because after a restart a node asks the user's other replicas
   * before it serves the user.
   */
  async #write(user: UserId, entry: CacheEntry, toleratesDiskFull = false): Promise<void> {
    entry.writing += 1
    try {
      // Read `entry.row` when the transaction runs, so that an older row never overwrites a newer one.
      await this.#commit.write(() => this.#local.assignments.put(entry.row))
      entry.isStored = true
    } catch (error) {
      entry.isStored = false
      if (toleratesDiskFull && isDiskFull(error)) return
      // Evict the entry: after a failed write the cache must not be ahead of the disk.
      this.#cache.delete(user)
      throw error
    } finally {
      entry.writing -= 1
    }
  }
}
