import type { Connection } from '../../core/sqlite/connection.ts'
import { decodeCursor, encodeCursor } from '../../core/sqlite/cursor.ts'
import type { Actor } from '../../util/actor.ts'
import type { AuditEntry, AuditPage, AuditQuery } from './entry.ts'

/** The most entries that one read examines. */
const sliceLength = 500
/** A read ends once it has examined this much, so that it is short and fits into one RPC response. */
export const pageSizeBytesMax = 1_000_000
const cursorList = 'audit-log'

/** Parses a row. Release 1.0.0-rc.1 has recorded imports of redirects without the name of their author. */
function parseEntry(json: string): AuditEntry {
  const entry = JSON.parse(json) as Omit<AuditEntry, 'actor'> & { actor: Partial<Actor> }
  return { ...entry, actor: { kind: 'job', name: 'unknown', ...entry.actor } }
}

function createFilter({ q = '', type, from = '', to = '~' }: AuditQuery): (entry: AuditEntry) => boolean {
  const words = q.toLowerCase().split(/\s+/)
  return ({ at, actor, action, subject, changes }) => {
    if (at < from || at >= to || (type !== undefined && !action.startsWith(`${type}.`))) return false
    const found = [actor.name, action, subject, ...changes.flatMap(Object.values)].join('\n').toLowerCase()
    return words.every((word) => found.includes(word))
  }
}

/** The table `audit_log`. Nothing changes or deletes its rows. */
export class AuditTable {
  readonly #connection: Connection

  constructor(connection: Connection) {
    this.#connection = connection
  }

  append(entry: AuditEntry): void {
    this.#connection.run('INSERT INTO audit_log (json) VALUES (?)', JSON.stringify(entry))
  }

  /**
   * Returns the matches among the next entries.
   * @throws `invalid-request` for a cursor of another list
   */
  page(query: AuditQuery): AuditPage {
    const { cursor, limit } = query
    const before =
      cursor === undefined ? Number.MAX_SAFE_INTEGER : decodeCursor(cursorList, 'number', cursor).key
    const sql = 'SELECT id FROM audit_log WHERE id < ? ORDER BY id DESC LIMIT ?'
    const isMatch = createFilter(query)
    const items: AuditEntry[] = []
    let last = 0
    let sizeBytes = 0
    // An entry can be as large as a theme, so they are read one by one.
    for (const id of this.#connection.numbers(sql, before, sliceLength)) {
      const { json } = this.#connection.one<{ json: string }>('SELECT json FROM audit_log WHERE id = ?', id)!
      const entry = parseEntry(json)
      last = id
      sizeBytes += Buffer.byteLength(json)
      if (isMatch(entry)) items.push(entry)
      if (items.length === limit || sizeBytes > pageSizeBytesMax) break
    }
    return { items, next: last > 1 ? encodeCursor(cursorList, { key: last, id: '' }) : null }
  }
}
