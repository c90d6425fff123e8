import type { Connection } from '#node/core/sqlite/connection.ts'
import type { Meta } from '#node/core/sqlite/meta.ts'
import type { Database } from './definition.ts'

/** The base of a table class, which holds a module's SQL for one table or for a few related ones. */
export class Table {
  protected readonly connection: Connection
  protected readonly meta: Meta

  constructor({ connection, meta }: Database) {
    this.connection = connection
    this.meta = meta
  }
}
