/**
 * The stable ids by which records refer to products. A handle is its own id until a product is renamed, which
 * swaps the ids of the old and the new handle. For example, after `mug` is renamed to `cup`, the handle `cup`
 * has the id `mug`, and the handle `mug` has the id `cup`.
 *
 * So each handle always has exactly one id, even before its product exists and after it was deleted.
 */

import type { LogIndex } from '#util/ids.ts'
import type { Stored } from './kind.ts'
import type { RecordRows, RecordsTable, NamingRecord } from './records-table.ts'

/**
 * The record kind that maps renamed handles to their ids. `records.write` rejects kinds with a dot, so it
 * can't change these rows.
 */
export const productIdsKind = 'products.ids'
const productHandlesKind = 'products.handles'
/** The record kinds that map ids to permanent ids, and back. An id without a row is its own. */
const permanentIdsKind = 'products.permanent-ids'
const currentIdsKind = 'products.current-ids'

/** The most rows that `keepProductId` writes. */
export const renameRowsMax = 8

function lookUp(table: RecordsTable, kind: string, key: string): Stored<string> {
  const row = table.kindRevision(kind) === 0 ? null : table.get(kind, key)
  return { value: row === null ? key : (JSON.parse(row.json) as string), revision: row?.revision ?? 0 }
}

/** Returns the id of the product with a handle. */
export function toProductId(table: RecordsTable, handle: string): string {
  return lookUp(table, productIdsKind, handle).value
}

/** Returns the current handle of the product with an id, and the log index of its last rename or 0. */
export function findProductHandle(table: RecordsTable, id: string): Stored<string> {
  return lookUp(table, productHandlesKind, id)
}

/**
 * Returns an id that stays with a product through every rename, even if the product takes the place of a
 * deleted product. It names what belongs to the product itself, such as its translations.
 */
export function toPermanentId(table: RecordsTable, handle: string): string {
  return lookUp(table, permanentIdsKind, toProductId(table, handle)).value
}

/** The inverse of `toPermanentId`. */
export function fromPermanentId(table: RecordsTable, permanentId: string): string {
  return findProductHandle(table, lookUp(table, currentIdsKind, permanentId).value).value
}

function swapPermanentIds(table: RecordsTable, one: string, other: string, index: LogIndex): void {
  const pairs = [
    [one, lookUp(table, permanentIdsKind, other).value],
    [other, lookUp(table, permanentIdsKind, one).value],
  ] as const
  for (const [id, permanentId] of pairs) {
    table.set({ kind: permanentIdsKind, id, json: JSON.stringify(permanentId) }, index)
    table.set({ kind: currentIdsKind, id: permanentId, json: JSON.stringify(id) }, index)
  }
}

/**
 * Moves a product's id from its old handle to its new handle, so that records (such as collections) keep
 * referring to the product. Call it in a command.
 *
 * There is one exception. Records may still refer to a deleted product that had the new handle. If no record
 * refers to the renamed product, it takes the deleted product's place in those records.
 */
export function keepProductId(rows: RecordRows, from: string, to: string, index: LogIndex): void {
  const { records: table } = rows
  const own = toProductId(table, from)
  const other = toProductId(table, to)
  const isReplacement = table.isNamed(other) && !table.isNamed(own)
  if (isReplacement) swapPermanentIds(table, own, other, index)
  // Write the rows even if the ids stay the same. That raises their revision, so a concurrent write that
  // still uses the old handle fails its precondition and is rebuilt.
  const pairs = [
    [to, isReplacement ? other : own],
    [from, isReplacement ? own : other],
  ] as const
  for (const [handle, id] of pairs) {
    table.set({ kind: productIdsKind, id: handle, json: JSON.stringify(id) }, index)
    table.set({ kind: productHandlesKind, id, json: JSON.stringify(handle) }, index)
  }
}

/**
 * Summarizes the records that refer to a product as their newest revision and their count. Any change to that
 * set changes the summary: adding or editing a record raises the revision, and removing a record lowers the
 * count.
 */
export function describeNaming(records: readonly NamingRecord[]): { revision: LogIndex; count: number } {
  return {
    revision: records.reduce((max, { revision }) => Math.max(max, revision), 0),
    count: records.length,
  }
}
