import { Table } from '#node/core/state/table.ts'
import { getNoun, measureTail, readEntry, toSearchText } from './audit-rows.ts'
import type { AuditEntry } from './entry.ts'

/**
 * A range of audit entries ends at this many entries, or at `rangeTextLengthMax` characters of text. A search
 * reads one range in about 2 ms.
 */
export const rangeLengthMax = 200
const rangeTextLengthMax = 24_000
/**
 * Most characters in a range's list of distinct words. A range with more (for example, because it contains a
 * large theme) stores no list, so every search for a word has to read its entries.
 */
const wordsLengthMax = 200_000

/** The tables `audit_log`, from which nothing is deleted, and `audit_ranges`, which summarizes it. */
export class AuditTable extends Table {
  append(entry: AuditEntry): void {
    this.connection.run('INSERT INTO audit_log (json) VALUES (?)', JSON.stringify(entry))
  }

  /** Returns whether enough entries follow the last range to fill another. */
  isRangeDue(): boolean {
    const { first, last } = measureTail(this.connection)
    return last - first + 1 >= rangeLengthMax
  }

  /**
   * Adds a row to `audit_ranges` that summarizes the entries after the last range, if there are enough of
   * them.
   */
  addRange(): void {
    if (!this.isRangeDue()) return
    const { first } = measureTail(this.connection)
    const entries: AuditEntry[] = []
    let text = ''
    while (entries.length < rangeLengthMax && text.length < rangeTextLengthMax) {
      const { entry } = readEntry(this.connection, first + entries.length)
      entries.push(entry)
      text += `${toSearchText(entry)}\n`
    }
    const times = entries.map((entry) => entry.at).sort()
    const words = [...new Set(text.split(/\s+/))].join(' ')
    this.connection.run(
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
