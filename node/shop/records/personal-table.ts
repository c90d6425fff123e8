import { hash } from 'node:crypto'
import { z } from 'zod'
import type { EntryPosition } from '#node/core/log/commands.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { personalPageLength } from './messages.ts'

/** A page ends with the record that reaches this many characters. */
const pageTextLengthMax = 500_000
/** The id of the row that says that a record has left its owner since the last purge. */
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
 * The table `personal_records`, which says whose a record is. So an erasure finds it without its declaration.
 * Each has an erasure id, which says nothing about the person. It has the form of an order's id, with which a
 * restore repeats an erasure.
 */
export class PersonalTable {
  readonly #connection: Connection

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** Gives a record to an address from `toComparableEmail`, and returns its erasure id. */
  assign(place: Place, emailKey: string, { index, atMs }: EntryPosition): OrderId {
    const { kind, slot } = place
    const before = this.#find(place)
    if (before?.emailKey === emailKey) return before.id
    this.release(place)
    const id = before?.id ?? `o${hash('sha256', `${kind} ${slot} ${index} ${atMs}`).slice(0, 32)}`
    this.#connection.run('INSERT INTO personal_records VALUES (?, ?, ?, ?)', id, emailKey, kind, slot)
    return id as OrderId
  }

  /** Forgets the owner of a record, if it has one. */
  release(place: Place): void {
    const before = this.#find(place)
    if (before === undefined) return
    this.#connection.run('DELETE FROM personal_records WHERE id = ?', before.id)
    this.#connection.run(`INSERT OR IGNORE INTO personal_records VALUES (?, '', '', 0)`, unpurgedId)
  }

  #find({ kind, slot }: Place) {
    const sql = 'SELECT id, email_key AS emailKey FROM personal_records WHERE kind = ? AND slot = ?'
    return this.#connection.one<{ id: OrderId; emailKey: string }>(sql, kind, slot)
  }

  get(id: string): Row | null {
    return this.#connection.one<Row>(`${select} WHERE personal_records.id = ?`, id) ?? null
  }

  /** Returns the next records of an address, by erasure id. Only the page after the last is empty. */
  page(emailKey: string, afterId: string): PersonalRecord[] {
    const sql = 'SELECT id FROM personal_records WHERE email_key = ? AND id > ? ORDER BY id LIMIT ?'
    const page: PersonalRecord[] = []
    let length = 0
    for (const { id } of this.#connection.all<Row>(sql, emailKey, afterId, personalPageLength)) {
      const row = this.get(id)
      if (row === null) continue
      page.push({ id, kind: row.kind, json: row.json })
      length += row.json.length
      if (length >= pageTextLengthMax) break
    }
    return page
  }

  /** Returns whether the files may still have the bytes of a deleted record, which no erasure would find. */
  needsPurge(): boolean {
    return this.#connection.numbers('SELECT 1 FROM personal_records WHERE id = ?', unpurgedId).length > 0
  }

  /** Call it in a command that starts a purge. */
  markPurged(): void {
    this.#connection.run('DELETE FROM personal_records WHERE id = ?', unpurgedId)
  }
}
