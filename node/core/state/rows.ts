import { MemberTable } from '#node/core/cluster/members-table.ts'
import { TimelineTable } from '#node/core/cluster/timelines/timelines-table.ts'
import { LogRows } from '#node/core/log/rows.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import { assert } from '#util/errors.ts'
import { select, type Declaration, type Layout } from './layout.ts'

/** The `meta` keys that `startFromLog` keeps, because replaying the log would not restore them. */
const permanentKeys = ['cluster_id', 'timelines', 'former_members']

/** The core's own tables in `shop.db`. */
export class CoreRows extends LogRows {
  readonly layout: Layout
  readonly members: MemberTable
  readonly timelines: TimelineTable

  constructor(connection: Connection, layout: Layout) {
    super(connection, Object.keys(layout.meta))
    this.layout = layout
    this.members = new MemberTable(connection, this.meta)
    this.timelines = new TimelineTable(this.meta)
  }

  /**
   * Prepares a former non-voter to apply the log from its first entry. It deletes the rows that the node has
   * copied from other members, because the log will write them again.
   */
  startFromLog(): void {
    assert(this.versions.current().version === 0, 'a catalog version must not be applied twice')
    const isPulled = ({ scope, catalog }: Declaration): boolean =>
      scope === 'every-node' && catalog === undefined
    this.transaction(() => {
      for (const table of select(this.layout.tables, isPulled)) this.connection.run(`DELETE FROM "${table}"`)
      for (const key of select(this.layout.meta, isPulled))
        if (!permanentKeys.includes(key)) this.meta.delete(key)
      this.clearApplied()
      this.setReplicationMode('log')
    })
    this.connection.invalidateCaches()
  }
}

/**
 * Makes a module's table classes properties of a database.
 * @throws InvariantError if a name is taken.
 */
export function addRows(database: object, rows: unknown = {}): void {
  for (const name of Object.keys(rows as object)) assert(!(name in database), `two tables are named ${name}`)
  Object.assign(database, rows)
}
