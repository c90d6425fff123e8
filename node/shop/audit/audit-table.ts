import type { Connection } from '../../core/sqlite/connection.ts'
import { getNoun, measureTail, readEntry, toSearchText } from './audit-rows.ts'
import type { AuditEntry } from './entry.ts'

/** A range ends at this many entries, or at this size. A search reads it in about 2 ms. */
export const rangeLengthMax = 200
const rangeSizeBytesMax = 200_000
/** A range with more text, such as that of a theme, stores no words, and every search for a word reads it. */
const wordsLengthMax = 32_000

/** The tables `audit_log`, from which nothing is deleted, and `audit_ranges`, which summarizes it. */
export class AuditTable {
  readonly #connection: Connection

  constructor(connection: Connection) {
    this.#connection = connection
  }

  append(entry: AuditEntry): void {
    this.#connection.run('INSERT INTO audit_log (json) VALUES (?)', JSON.stringify(entry))
  }

  /** Returns whether enough entries follow the last range to fill another. */
  isRangeDue(): boolean {
    const { first, last } = measureTail(this.#connection)
    return last - first + 1 >= rangeLengthMax
  }

  /** Summarizes the entries that follow the last range, if that is due. */
  addRange(): void {
    if (!this.isRangeDue()) return
    const { first } = measureTail(this.#connection)
    const entries: AuditEntry[] = []
    let sizeBytes = 0
    while (entries.length < rangeLengthMax && sizeBytes < rangeSizeBytesMax) {
      const row = readEntry(this.#connection, first + entries.length)
      entries.push(row.entry)
      sizeBytes += row.sizeBytes
    }
    const times = entries.map(({ at }) => at).sort()
    const words = [...new Set(entries.map(toSearchText).join('\n').split(/\s+/))].join(' ')
    this.#connection.run(
      `INSERT INTO audit_ranges (last_id, first_id, earliest_at, latest_at, nouns, words)
        VALUES (?, ?, ?, ?, ?, ?)`,
      first + entries.length - 1,
      first,
      times[0]!,
      times.at(-1)!,
      [...new Set(entries.map(getNoun))].join(' '),
      words.length > wordsLengthMax ? null : words,
    )
  }
}
