/** The log compaction policy (Raft dissertation, section 5.1.3). */

import type { MemberProgress } from '#node/core/raft/types.ts'
import type { LogIndex, MemberId, Term } from '#util/ids.ts'
import { productionLimits, type Limits } from './limits.ts'
import type { LogStore } from './store.ts'

/**
 * The log is compacted when it exceeds this size. For a larger log, sending a compressed snapshot is faster
 * than replaying the entries.
 */
export const logSizeBytesMax = 32 * 1024 * 1024
/** The maximum number of log entries kept for a lagging member or for one that is downloading a snapshot. */
export const retainedEntriesMax = 200_000
/**
 * The maximum size of the log entries kept for a lagging member. Beyond it the member gets a snapshot, so
 * that it cannot fill other members' disks.
 */
export const retainedSizeBytesMax = 256 * 1024 * 1024
/** The maximum number of bytes that one compaction deletes. Commits wait while SQLite overwrites them. */
export const stepSizeBytesMax = 1024 * 1024

/** The state of the log that compaction depends on. */
export type LogExtent = {
  /** The index of the last compacted entry. */
  readonly snapshotIndex: LogIndex
  readonly lastIndex: LogIndex
  readonly appliedIndex: LogIndex
  readonly sizeBytes: number
  /**
   * The log indexes from which lagging members will resume replication. They still need all later entries.
   */
  readonly needed: readonly LogIndex[]
  /**
   * Entries through this index are compacted regardless of the log's size, because they hold erased personal
   * data or damage.
   */
  readonly erasedIndex: LogIndex
}

/** Returns the index through which to compact now, or null if no compaction is due. */
export function compactionIndex(extent: LogExtent, limits = productionLimits): LogIndex | null {
  const { snapshotIndex, lastIndex, appliedIndex, sizeBytes, needed, erasedIndex } = extent
  const entries = lastIndex - snapshotIndex
  if (entries <= 0) return null
  const entrySizeBytes = Math.max(1, sizeBytes / entries)
  const step = Math.max(1, Math.min(limits.logStepEntriesMax, Math.floor(stepSizeBytesMax / entrySizeBytes)))
  const surplus = (entriesMax: number, sizeBytesMax: number): boolean =>
    entries - step >= entriesMax || sizeBytes - step * entrySizeBytes >= sizeBytesMax
  const isErasing = snapshotIndex < erasedIndex
  if (!isErasing && !surplus(limits.logEntriesMax, logSizeBytesMax)) return null
  const isHeld = !surplus(retainedEntriesMax, retainedSizeBytesMax)
  const limit = isHeld ? Math.min(appliedIndex, ...needed) : appliedIndex
  const wanted = isErasing ? Math.min(step, erasedIndex - snapshotIndex) : step
  const through = Math.min(snapshotIndex + wanted, limit)
  return through > snapshotIndex ? through : null
}

/**
 * Returns the entry through which to compact now, or null. `oldestRead` is the oldest index from which a
 * snapshot download or a backup continues.
 */
export function planCompaction(
  { log, shop }: { log: LogStore; shop: { erasedIndex(): LogIndex } },
  appliedIndex: LogIndex,
  progress: ReadonlyMap<MemberId, MemberProgress>,
  oldestRead: LogIndex | null,
  limits: Limits,
): { index: LogIndex; term: Term } | null {
  const needed = [...progress.values()]
    .filter(({ recentActive, state }) => recentActive && state !== 'snapshot')
    .map(({ matchIndex }) => matchIndex)
    // Don't retain entries for a member that still lacks a damaged entry. That entry can't be sent, so the
    // member needs a snapshot anyway.
    .filter((matchIndex) => matchIndex >= log.damagedIndex())
  if (oldestRead !== null) needed.push(oldestRead)
  const extent = {
    snapshotIndex: log.snapshotIndex(),
    lastIndex: log.lastIndex(),
    appliedIndex,
    sizeBytes: log.sizeBytes(),
    needed,
    erasedIndex: Math.max(shop.erasedIndex(), log.damagedIndex()),
  }
  const index = compactionIndex(extent, limits)
  const term = index === null ? undefined : log.termAt(index)
  return index === null || term === undefined ? null : { index, term }
}
