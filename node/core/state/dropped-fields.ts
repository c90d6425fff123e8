/** Notices when a command replaces JSON to which a newer release has added a field. */

import type { z } from 'zod'
import { matchKey, type Changeset } from '#node/core/sqlite/changesets.ts'
import type { Connection, RowKey } from '#node/core/sqlite/connection.ts'
import type { TableSchemas } from '#node/core/sqlite/migrations.ts'
import { assert } from '#util/errors.ts'
import { findMissingField, tryParseJson } from '#util/json.ts'
import { findDroppedField } from '#util/stored.ts'

/** A column of `shop.db` that holds JSON, and the schema with all the fields that this release knows. */
export type JsonColumn = { readonly table: string; readonly column: string; readonly schema: z.ZodType }

type DroppedField = Omit<JsonColumn, 'schema'> & { readonly key: RowKey; readonly field: string }

/**
 * Finds JSON fields that a write has dropped, by comparing the written rows with the rows that they replace.
 */
export class DroppedFields {
  readonly #connection: Connection
  readonly #columns: readonly (JsonColumn & { readonly keyLength: number; readonly sql: string })[]

  /** @throws InvariantError if one of the columns does not exist. */
  constructor(connection: Connection, tables: TableSchemas, columns: readonly JsonColumn[]) {
    this.#connection = connection
    this.#columns = columns.map(({ table, column, schema }) => {
      const known = tables[table]
      assert(known?.columns.some(({ name }) => name === column) === true, `${table}.${column} exists`)
      const sql = `SELECT "${column}" FROM "${table}" WHERE ${matchKey(known)}`
      return { table, column, schema, keyLength: known.key.length, sql }
    })
  }

  /**
   * For each JSON value in `written` that has lost fields unknown to this release, yields one of those
   * fields. `unapplied` holds earlier changes that are not yet in `shop.db`. Deleting a whole value is not
   * reported.
   */
  *find(unapplied: Changeset, written: Changeset): Generator<DroppedField> {
    for (const { table, column, schema, keyLength, sql } of this.#columns) {
      const latest = new Map<string, unknown>()
      for (const { key, value } of listValues(unapplied, table, column, keyLength))
        latest.set(key.join(), value)
      for (const { key, value } of listValues(written, table, column, keyLength)) {
        const previous = latest.get(key.join()) ?? this.#connection.values(sql, ...key)?.[0]
        latest.set(key.join(), value)
        if (typeof previous !== 'string' || typeof value !== 'string' || previous === value) continue
        const before = tryParseJson(previous)
        const after = tryParseJson(value)
        // First check whether any field is missing at all. That is much cheaper than consulting the schema,
        // and most writes keep every field.
        const field = findMissingField(before, after) && findDroppedField(schema, before, after)
        if (field !== null) yield { table, column, key, field }
      }
    }
  }
}

function* listValues(changeset: Changeset, table: string, column: string, keyLength: number) {
  for (const changes of changeset) {
    if (changes.table !== table) continue
    const position = changes.columns.split(',').indexOf(column)
    for (const row of changes.put) yield { key: row.slice(0, keyLength), value: row[position] }
  }
}
