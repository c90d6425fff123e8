import type { Connection } from './connection.ts'

/**
 * Caches the result of a `SELECT max(…)`. The table that owns the rows must call `invalidate` when it writes
 * them.
 */
export class CachedMax {
  readonly #connection: Connection
  readonly #sql: string
  #value: number | null = null

  /** `sql` must name its result `max`. */
  constructor(connection: Connection, sql: string) {
    this.#connection = connection
    this.#sql = sql
    for (const [, table] of sql.matchAll(/\b(?:FROM|JOIN)\s+(\w+)/g))
      connection.onReset(table!, () => this.invalidate())
  }

  /** Returns the maximum, or 0 if there are no rows. */
  get(): number {
    this.#value ??= this.#connection.one<{ max: number | null }>(this.#sql)?.max ?? 0
    return this.#value
  }

  invalidate(): void {
    this.#value = null
  }
}
