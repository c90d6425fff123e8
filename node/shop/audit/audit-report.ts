/**
 * Searches the audit log. The log is indexed in ranges of entries, each with a summary in `audit_ranges`. A
 * search reads only the ranges whose summary allows a match, and the tail: the newest entries, which belong
 * to no range yet.
 */

import { decodeCursor, encodeCursor } from '#node/core/sqlite/cursor.ts'
import type { Reader, Report, Steps } from '#node/core/state/reports/report.ts'
import { measureTail, readEntry, toSearchText, type IdRange } from './audit-rows.ts'
import type { AuditEntry, AuditPage, AuditQuery } from './entry.ts'

/** One step examines at most this many summaries (about 10 ms). */
const rangesPerStep = 250
/**
 * If more entries than this are not yet summarized in `audit_ranges`, the response reports that the search
 * index is still being built.
 */
const tailLengthMax = 10_000
/**
 * A page ends at this size, so that it fits into one RPC response. A step of the search also yields after it
 * has read this many bytes.
 */
const sizeBytesMax = 1_000_000
const cursorList = 'audit-log'

type Filter = {
  readonly words: readonly string[]
  readonly type: string
  readonly from: string
  readonly to: string
}

function matches({ words, type, from, to }: Filter, entry: AuditEntry): boolean {
  if (entry.at < from || entry.at >= to || (type !== '' && !entry.action.startsWith(`${type}.`))) return false
  const text = words.length === 0 ? '' : toSearchText(entry)
  return words.every((word) => text.includes(word))
}

/**
 * Returns the next range of ids below `before` whose entries may match the filter. If none of the examined
 * summaries allows a match, returns an empty range at the position where the search should continue.
 */
function findCandidates(reader: Reader, { words, type, from, to }: Filter, before: number): IdRange {
  const tail = measureTail(reader)
  if (before > tail.first) return { first: tail.first, last: Math.min(before - 1, tail.last) }
  const afterSql = 'SELECT last_id FROM audit_ranges WHERE last_id < ? ORDER BY last_id DESC LIMIT 1 OFFSET ?'
  const after = reader.number(afterSql, before, rangesPerStep)
  const sql = `SELECT first_id AS first, min(last_id, ?) AS last FROM audit_ranges
    WHERE last_id > ? AND last_id <= (SELECT min(last_id) FROM audit_ranges WHERE last_id >= ?)
      AND latest_at >= ? AND earliest_at < ? AND instr(nouns, ?)
      AND NOT EXISTS (SELECT 1 FROM json_each(?) WHERE instr(words, value) = 0)
    ORDER BY last_id DESC LIMIT 1`
  const found = reader.one<IdRange>(sql, before - 1, after, before - 1, from, to, type, JSON.stringify(words))
  return found ?? { first: after + 1, last: after }
}

/**
 * Reads one page of matching entries, newest first, and yields between steps.
 *
 * @throws `invalid-request` for a cursor of another list
 */
function* readPage(reader: Reader, query: AuditQuery): Steps<AuditPage> {
  const { q = '', type = '', from = '', to = '~', cursor, limit } = query
  const filter = { words: q.toLowerCase().match(/\S+/g) ?? [], type, from, to }
  const tail = measureTail(reader)
  const items: AuditEntry[] = []
  let pageSizeBytes = 0
  let before =
    cursor === undefined ? tail.last + 1 : Math.ceil(Number(decodeCursor(cursorList, 'number', cursor).key))
  const isFull = (): boolean => items.length === limit || pageSizeBytes > sizeBytesMax

  while (before > 1) {
    const { first, last } = findCandidates(reader, filter, before)
    before = last + 1
    let readSizeBytes = 0
    while (before > first && readSizeBytes < sizeBytesMax && !isFull()) {
      before -= 1
      const { entry, sizeBytes } = readEntry(reader, before)
      readSizeBytes += sizeBytes
      if (!matches(filter, entry)) continue
      items.push(entry)
      pageSizeBytes += sizeBytes
    }
    if (isFull() || (yield)) break
  }
  const next = before > 1 ? encodeCursor(cursorList, { key: before, id: '' }) : null
  return { items, next, ...(tail.last - tail.first >= tailLengthMax && { isIndexing: true }) }
}

/** Reads a page of entries, newest first. */
export const auditReport: Report<AuditQuery, AuditPage> = { url: import.meta.url, read: readPage }
