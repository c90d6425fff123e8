import type { LogEntry } from '#node/core/raft/types.ts'
import type { LogIndex } from '#util/ids.ts'

/**
 * The size limit of the log cache: a few seconds of entries at full load. Older entries are read from disk.
 */
const tailSizeBytesMax = 16 * 1024 * 1024
const entryOverheadBytes = 100

/** Estimates the memory size of an entry, assuming mostly ASCII data. */
export function entrySizeBytes(entry: LogEntry): number {
  return entry.data.length + entryOverheadBytes
}

/** An in-memory cache of the newest contiguous log entries, so that replication rarely reads the disk. */
export class LogTail {
  readonly #entries = new Map<LogIndex, LogEntry>()
  /** The index of the oldest cached entry. It is meaningless while the cache is empty. */
  #firstIndex = 0
  #sizeBytes = 0

  get(index: LogIndex): LogEntry | undefined {
    return this.#entries.get(index)
  }

  append(entries: readonly LogEntry[]): void {
    for (const entry of entries) {
      if (this.#entries.size === 0) this.#firstIndex = entry.index
      this.#entries.set(entry.index, entry)
      this.#sizeBytes += entrySizeBytes(entry)
    }
    while (this.#sizeBytes > tailSizeBytesMax && this.#entries.size > 1) this.#delete(this.#firstIndex++)
  }

  truncateFrom(index: LogIndex): void {
    for (let next = Math.max(index, this.#firstIndex); this.#entries.has(next); next += 1) this.#delete(next)
  }

  dropThrough(index: LogIndex): void {
    while (this.#entries.size > 0 && this.#firstIndex <= index) this.#delete(this.#firstIndex++)
  }

  #delete(index: LogIndex): void {
    this.#sizeBytes -= entrySizeBytes(this.#entries.get(index) as LogEntry)
    this.#entries.delete(index)
  }
}
