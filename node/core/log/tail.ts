import type { LogIndex } from '../../util/ids.ts'
import type { LogEntry } from '../raft/types.ts'

/** Holds a few seconds of entries at full load. Members that are further behind are served from disk. */
const tailSizeBytesMax = 16 * 1024 * 1024
const entryOverheadBytes = 100

/** Estimates the memory size of an entry, assuming mostly ASCII data. */
export function entrySizeBytes(entry: LogEntry): number {
  return entry.data.length + entryOverheadBytes
}

/** An in-memory cache of the newest contiguous log entries, so that replication rarely reads the disk. */
export class LogTail {
  #entries: LogEntry[] = []
  /** The offset of the first live entry. The array is trimmed once half of it is dead. */
  #start = 0
  #sizeBytes = 0

  firstIndex(): LogIndex | null {
    return this.#entries[this.#start]?.index ?? null
  }

  get(index: LogIndex): LogEntry | undefined {
    const first = this.firstIndex()
    return first === null || index < first ? undefined : this.#entries[this.#start + index - first]
  }

  append(entries: readonly LogEntry[]): void {
    for (const entry of entries) {
      this.#entries.push(entry)
      this.#sizeBytes += entrySizeBytes(entry)
    }
    while (this.#sizeBytes > tailSizeBytesMax && this.#start < this.#entries.length - 1) this.#dropFirst()
    this.#trim()
  }

  truncateFrom(index: LogIndex): void {
    const first = this.firstIndex()
    if (first === null) return
    const keep = Math.max(0, index - first)
    for (const entry of this.#entries.splice(this.#start + keep)) this.#sizeBytes -= entrySizeBytes(entry)
  }

  dropThrough(index: LogIndex): void {
    for (let first = this.firstIndex(); first !== null && first <= index; first = this.firstIndex())
      this.#dropFirst()
    this.#trim()
  }

  clear(): void {
    this.#entries = []
    this.#start = 0
    this.#sizeBytes = 0
  }

  #dropFirst(): void {
    const entry = this.#entries[this.#start]
    if (entry === undefined) return
    this.#sizeBytes -= entrySizeBytes(entry)
    this.#start += 1
  }

  #trim(): void {
    if (this.#start * 2 <= this.#entries.length) return
    this.#entries = this.#entries.slice(this.#start)
    this.#start = 0
  }
}
