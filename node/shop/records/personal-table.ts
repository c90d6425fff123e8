import { hash } from 'node:crypto'
import { z } from 'zod'
import type { EntryPosition } from '#node/core/log/commands.ts'
import { Table } from '#node/core/state/table.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { personalPageLength } from './messages.ts'

/** A page ends with the record that reaches this many characters. */
const pageTextLengthMax = 500_000
/**
 * The id of a marker row, which says that the database files need a purge of deleted data. The row is
 * inserted when a personal record is deleted or changes its owner, and is removed when a purge starts.
 */
const unpurgedId = 'unpurged'

/** A record that belongs to a person. `id` is its erasure id, and `json` has all of its fields. */
export const personalRecordSchema = z.object({ id: orderIdSchema, kind: text(), json: text() })
/** A record that belongs to a person. */
export type PersonalRecord = z.infer<typeof personalRecordSchema>

type Place = { readonly kind: string; readonly slot: number }
type Row = PersonalRecord & { readonly recordId: string }

const select = `SELECT personal_records.id, kind, records.id AS recordId,
    iif(details = '', json, json_patch(json, details)) AS json
  FROM personal_records CROSS JOIN records USING (kind, slot)`

/**
 * The table `personal_records`, which maps an email address to the rows of `records` that belong to that
 * person. An erasure can therefore find a record even if the extension that declared its kind has been
 * removed.
 *
 * Each personal record has an erasure id, which reveals nothing about the person. The id has the format of an
 * order id, so that it fits into the list of erased orders. After a restore, everything on that list is
 * erased again.
 */
export class PersonalTable extends Table {
  /**
   * Records that the record at `place` belongs to `emailKey` (an address normalized by `toComparableEmail`),
   * and returns the record's erasure id.
   */
  assign(place: Place, emailKey: string, { index, atMs }: EntryPosition): OrderId {
    const { kind, slot } = place
    const before = this.#find(place)
    if (before?.emailKey === emailKey) return before.id
    this.release(place)
    const id = before?.id ?? `o${hash('sha256', `${kind} ${slot} ${index} ${atMs}`).slice(0, 32)}`
    this.connection.run('INSERT INTO personal_records VALUES (?, ?, ?, ?)', id, emailKey, kind, slot)
    return id as OrderId
  }

  /**
   * Removes the link between a record and its owner, if there is one, and notes that the database files need
   * a purge.
   */
  release(place: Place): void {
    const before = this.#find(place)
    if (before === undefined) return
    this.connection.run('DELETE FROM personal_records WHERE id = ?', before.id)
    this.connection.run(`INSERT OR IGNORE INTO personal_records VALUES (?, '', '', 0)`, unpurgedId)
  }

  #find({ kind, slot }: Place) {
    const sql = 'SELECT id, email_key AS emailKey FROM personal_records WHERE kind = ? AND slot = ?'
    return this.connection.one<{ id: OrderId; emailKey: string }>(sql, kind, slot)
  }

  get(id: string): Row | null {
    return this.connection.one<Row>(`${select} WHERE personal_records.id = ?`, id) ?? null
  }

  /**
   * Returns the next page of an address's records, ordered by erasure id. A page may be short; an empty page
   * marks the end.
   */
  page(emailKey: string, afterId: string): PersonalRecord[] {
    const sql = 'SELECT id FROM personal_records WHERE email_key = ? AND id > ? ORDER BY id LIMIT ?'
    const page: PersonalRecord[] = []
    let length = 0
    for (const id of this.connection.column<OrderId>(sql, emailKey, afterId, personalPageLength)) {
      const row = this.get(id)
      if (row === null) continue
      page.push({ id, kind: row.kind, json: row.json })
      length += row.json.length
      if (length >= pageTextLengthMax) break
    }
    return page
  }

  /**
   * Returns whether the database files may still contain the bytes of a deleted personal record. An erasure
   * can't find such a record by its owner any more.
   */
  needsPurge(): boolean {
    return this.connection.exists('SELECT 1 FROM personal_records WHERE id = ?', unpurgedId)
  }

  /** Clears the flag that `needsPurge` reads. Call it in a command that starts a purge. */
  markPurged(): void {
    this.connection.run('DELETE FROM personal_records WHERE id = ?', unpurgedId)
  }
}
