/**
 * The ids by which records name products. A handle is its own id until a rename, which swaps the ids of the
 * two handles. So each handle has exactly one id, also before its product exists and after it was deleted.
 */

import type { LogIndex } from '#util/ids.ts'
import type { Stored } from './kind.ts'
import type { RecordsTable, NamingRecord } from './records-table.ts'

/** The kind with the ids of renamed handles. The dot keeps `records.write` from changing it. */
export const productIdsKind = 'products.ids'
const productHandlesKind = 'products.handles'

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
 * Lets a product keep its id under a new handle, in a command. It changes four rows. A product that no record
 * names instead takes the place of a deleted one with that handle.
 */
export function keepProductId(table: RecordsTable, from: string, to: string, index: LogIndex): void {
  const own = toProductId(table, from)
  const other = toProductId(table, to)
  const isReplacement = table.isNamed(other) && !table.isNamed(own)
  // Unchanged ids are written too, so that a concurrent write that names the old handle runs again.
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
 * Returns what identifies a state of the records that name a product. Adding or changing one raises the
 * newest revision, and anything else lowers the count.
 */
export function describeNaming(records: readonly NamingRecord[]): { revision: LogIndex; count: number } {
  return {
    revision: records.reduce((max, { revision }) => Math.max(max, revision), 0),
    count: records.length,
  }
}
