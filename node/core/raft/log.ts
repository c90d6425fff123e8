import { assert } from '#util/errors.ts'
import type { LogIndex, Term } from '#util/ids.ts'
import type { LogEntry, LogReader } from './types.ts'

/** The number of committed entries cached in memory: about 100 ms at the target peak throughput. */
export const tailEntriesMax = 4096
/**
 * The size limit of the in-memory cache of log entries. It applies when entries are large, as in an import.
 */
const tailBytesMax = 8 * 1024 * 1024
/** Added to the estimated size of each log entry, so that empty entries also count toward size limits. */
const entryOverheadBytes = 48
/** The array of cached log entries is compacted once this many slots at its front hold evicted entries. */
const compactionStep = 1024
/** The batch size for scanning the log at startup. */
export const scanBytesMax = 1024 * 1024

/** Replaces an evicted entry in the array, so that the entry is freed. This placeholder is never read. */
const evicted = {} as LogEntry

/** Estimates the memory size of an entry, assuming mostly ASCII data. */
export function entrySizeBytes(entry: LogEntry): number {
  return entry.data.length + entryOverheadBytes
}

/**
 * The Raft core's view of the log: stable entries on disk, plus a tail in memory (like etcd/raft's
 * `log_unstable.go`).
 */
export class RaftLog {
  readonly #reader: LogReader
  /**
   * The newest entries, kept in memory. `#tail[#head]` has log index `#tailFirst`; older ones are read from
   * disk.
   */
  #tail: LogEntry[] = []
  #head = 0
  #tailBytes = 0
  #tailFirst: LogIndex
  #lastIndex: LogIndex
  #lastTerm: Term
  #stableIndex: LogIndex

  constructor(reader: LogReader) {
    this.#reader = reader
    this.#lastIndex = reader.lastIndex()
    this.#stableIndex = this.#lastIndex
    this.#tailFirst = this.#lastIndex + 1
    this.#lastTerm = this.#termOnDisk(this.#lastIndex) ?? 0
  }

  get lastIndex(): LogIndex {
    return this.#lastIndex
  }

  get lastTerm(): Term {
    return this.#lastTerm
  }

  /** The last index that is durable on this node. */
  get stableIndex(): LogIndex {
    return this.#stableIndex
  }

  get snapshotIndex(): LogIndex {
    return this.#reader.snapshotIndex()
  }

  #termOnDisk(index: LogIndex): Term | undefined {
    if (index === this.#reader.snapshotIndex()) return this.#reader.snapshotTerm()
    return index < this.#reader.snapshotIndex() ? undefined : this.#reader.termAt(index)
  }

  /** Returns the term of an entry, or undefined if the entry was compacted or is beyond the end. */
  termAt(index: LogIndex): Term | undefined {
    if (index > this.#lastIndex || index < 0) return undefined
    if (index === this.#lastIndex) return this.#lastTerm
    if (index >= this.#tailFirst) return this.#tail[this.#head + index - this.#tailFirst]?.term
    return this.#termOnDisk(index)
  }

  /** Returns whether a log with this last entry is at least as up to date as this one (Raft 5.4.1). */
  isUpToDate(lastIndex: LogIndex, lastTerm: Term): boolean {
    return lastTerm > this.#lastTerm || (lastTerm === this.#lastTerm && lastIndex >= this.#lastIndex)
  }

  /** Returns the entries from `from` to `through`, limited to `sizeBytesMax` but at least one. */
  entries(from: LogIndex, through: LogIndex, sizeBytesMax: number): readonly LogEntry[] {
    if (from > through) return []
    if (from >= this.#tailFirst) return this.#tailEntries(from, through, sizeBytesMax)
    const onDisk = this.#reader.entries(from, Math.min(through, this.#tailFirst - 1), sizeBytesMax)
    if (through < this.#tailFirst || onDisk.at(-1)?.index !== this.#tailFirst - 1) return onDisk
    const leftBytes = sizeBytesMax - onDisk.reduce((sum, entry) => sum + entrySizeBytes(entry), 0)
    const next = this.#tail[this.#head]
    if (next === undefined || entrySizeBytes(next) > leftBytes) return onDisk
    return [...onDisk, ...this.#tailEntries(this.#tailFirst, through, leftBytes)]
  }

  #tailEntries(from: LogIndex, through: LogIndex, sizeBytesMax: number): readonly LogEntry[] {
    const start = this.#head + from - this.#tailFirst
    let end = start
    let sizeBytes = 0
    while (end - start <= through - from) {
      const entry = this.#tail[end]
      if (entry === undefined) break
      sizeBytes += entrySizeBytes(entry)
      if (end > start && sizeBytes > sizeBytesMax) break
      end += 1
    }
    return this.#tail.slice(start, end)
  }

  append(entry: LogEntry): void {
    assert(entry.index === this.#lastIndex + 1, 'the log has no gaps')
    assert(entry.term >= this.#lastTerm, 'terms never decrease along the log')
    this.#tail.push(entry)
    this.#tailBytes += entrySizeBytes(entry)
    this.#lastIndex = entry.index
    this.#lastTerm = entry.term
  }

  /** Deletes the entries at and after `index`, which must be uncommitted. */
  truncateFrom(index: LogIndex): void {
    const term = this.termAt(index - 1)
    assert(term !== undefined, 'a log is never truncated below its snapshot')
    if (index <= this.#tailFirst) {
      this.#clearTail(index)
    } else {
      for (const entry of this.#tail.splice(this.#head + index - this.#tailFirst)) {
        this.#tailBytes -= entrySizeBytes(entry)
      }
    }
    this.#lastIndex = index - 1
    this.#lastTerm = term
    this.#stableIndex = Math.min(this.#stableIndex, index - 1)
  }

  /**
   * Marks the log as durable through `index`. Does nothing if that entry has since been replaced (another
   * term).
   */
  persisted(index: LogIndex, term: Term): void {
    if (index > this.#stableIndex && this.termAt(index) === term) this.#stableIndex = index
  }

  /** Evicts committed, durable entries from memory until the cache is within its limits. */
  shrink(commitIndex: LogIndex): void {
    const droppable = Math.min(this.#stableIndex, commitIndex)
    while (this.#tailFirst <= droppable) {
      if (this.#tail.length - this.#head <= tailEntriesMax && this.#tailBytes <= tailBytesMax) break
      const entry = this.#tail[this.#head]
      assert(entry !== undefined, 'the tail holds every entry from its first on')
      this.#tailBytes -= entrySizeBytes(entry)
      this.#tail[this.#head] = evicted
      this.#head += 1
      this.#tailFirst += 1
    }
    if (this.#head >= compactionStep) {
      this.#tail.splice(0, this.#head)
      this.#head = 0
    }
  }

  /** Resets this view to the log on disk, after a snapshot install. */
  reload(): void {
    this.#lastIndex = this.#reader.lastIndex()
    this.#stableIndex = this.#lastIndex
    this.#clearTail(this.#lastIndex + 1)
    this.#lastTerm = this.#termOnDisk(this.#lastIndex) ?? 0
  }

  #clearTail(first: LogIndex): void {
    this.#tail = []
    this.#head = 0
    this.#tailBytes = 0
    this.#tailFirst = first
  }

  /**
   * Returns the highest index up to `index` whose term is at most `term`, which is where two logs may still
   * match (Raft 5.3; etcd/raft's `findConflictByTerm`). The logs are known to match at `floor`.
   */
  findConflict(index: LogIndex, term: Term, floor: LogIndex): LogIndex {
    let at = Math.min(index, this.#lastIndex)
    while (at > floor) {
      const own = this.termAt(at)
      if (own === undefined || own <= term) return at
      at -= 1
    }
    return floor
  }
}
