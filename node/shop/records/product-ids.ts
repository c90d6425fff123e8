/**
 * The ids by which records name products. A handle is its own id until a rename, which swaps the ids of the
 * two handles. So each handle has exactly one id, also before its product exists and after it was deleted.
 */

import type { LogIndex } from '../../util/ids.ts'
import type { RecordsTable } from './records-table.ts'

/** The kind with the ids of renamed handles. The dot keeps `records.write` from changing it. */
export const productIdsKind = 'products.ids'
const productHandlesKind = 'products.handles'

function lookUp(table: RecordsTable, kind: string, key: string): string {
  const json = table.kindRevision(kind) === 0 ? null : table.getJson(kind, key)
  return json === null ? key : (JSON.parse(json) as string)
}

/** Returns the id of the product with a handle. */
export function toProductId(table: RecordsTable, handle: string): string {
  return lookUp(table, productIdsKind, handle)
}

/** Returns the current handle of the product with an id. */
export function toProductHandle(table: RecordsTable, id: string): string {
  return lookUp(table, productHandlesKind, id)
}

/** Lets a product keep its id under a new handle, in a command. It changes four rows. */
export function keepProductId(table: RecordsTable, from: string, to: string, index: LogIndex): void {
  const pairs = [
    [to, toProductId(table, from)],
    [from, toProductId(table, to)],
  ] as const
  for (const [handle, id] of pairs) {
    table.set({ kind: productIdsKind, id: handle, json: JSON.stringify(id) }, index)
    table.set({ kind: productHandlesKind, id, json: JSON.stringify(handle) }, index)
  }
}
