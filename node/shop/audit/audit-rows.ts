/** Reads the rows of `audit_log`. Their ids begin with 1 and have no gaps. */

import type { Reader } from '#node/core/state/reports/report.ts'
import type { Actor } from '#util/actor.ts'
import type { AuditEntry } from './entry.ts'

/** The ids from `first` through `last`. It is empty if `last` is lower. */
export type IdRange = { readonly first: number; readonly last: number }

/**
 * Returns the entry with this id, which must exist, and its size. Entries are read one at a time, because a
 * single entry can contain a whole theme.
 */
export function readEntry(reader: Reader, id: number): { entry: AuditEntry; sizeBytes: number } {
  const sql = 'SELECT json, octet_length(json) AS sizeBytes FROM audit_log WHERE id = ?'
  const { json, sizeBytes } = reader.one<{ json: string; sizeBytes: number }>(sql, id)!
  const entry = JSON.parse(json) as Omit<AuditEntry, 'actor'> & { actor: Partial<Actor> }
  // Fill in a default actor, because the oldest entries for imports of redirects lack the name of their
  // author.
  return { entry: { ...entry, actor: { kind: 'job', name: 'unknown', ...entry.actor } }, sizeBytes }
}

/** Returns the entries that no row of `audit_ranges` covers yet. */
export function measureTail(reader: Reader): IdRange {
  const through = reader.number('SELECT last_id FROM audit_ranges ORDER BY last_id DESC LIMIT 1')
  const last = reader.number('SELECT id FROM audit_log ORDER BY id DESC LIMIT 1')
  return { first: through + 1, last }
}

/** Returns the part of the entry's action before the last dot, such as `order` for `order.refunded`. */
export function getNoun({ action }: AuditEntry): string {
  return action.slice(0, action.lastIndexOf('.'))
}

/** Returns the text in which a search looks for its words, in lower case. */
export function toSearchText({ actor, action, subject, changes }: AuditEntry): string {
  return [actor.name, action, subject, ...changes.flatMap(Object.values)].join('\n').toLowerCase()
}
