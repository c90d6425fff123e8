import type { Connection } from './connection.ts'

/**
 * Caches the result of a `SELECT max(…)`. The table that owns the rows must call `invalidate` when it writes
 * them.
 */
export class CachedMax {
  readonly #connection: Connection
  readonly #sql: string
  #value: number | null = null

  constructor(connection: Connection, sql: string) {
    this.#connection = connection
    this.#sql = sql
    for (const [, table] of sql.matchAll(/\b(?:FROM|JOIN)\s+(\w+)/g))
      connection.onReset(table!, () => this.invalidate())
  }

  /** Returns the maximum, or 0 if there are no rows. */
  get(): number {
    return (this.#value ??= this.#connection.number(this.#sql))
  }

  invalidate(): void {
    this.#value = null
  }
}
