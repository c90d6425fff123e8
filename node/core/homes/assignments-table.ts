import type { Connection } from '#node/core/sqlite/connection.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import type { HomeAssignment } from './messages.ts'

/** Which member is a user's home server, and when the user was last active, in cluster time. */
export type AssignmentRow = { user: UserId; assignment: HomeAssignment; lastActiveAtMs: number }

type Row = HomeAssignment & { user: UserId; last_active_at_ms: number }

function toAssignmentRow({ user, epoch, home, last_active_at_ms }: Row): AssignmentRow {
  return { user, assignment: { epoch, home }, lastActiveAtMs: last_active_at_ms }
}

/** Reads and writes the table `home_assignments`, which stores the home server of each user. */
export class AssignmentTable {
  readonly #connection: Connection

  constructor(connection: Connection) {
    this.#connection = connection
  }

  get(user: UserId): AssignmentRow | null {
    const row = this.#connection.one<Row>('SELECT * FROM home_assignments WHERE user = ?', user)
    return row === undefined ? null : toAssignmentRow(row)
  }

  put(row: AssignmentRow): void {
    // Use an upsert instead of `INSERT OR REPLACE`. The latter fires no delete trigger for the replaced row,
    // so the counts that triggers maintain would drift.
    this.#connection.run(
      `INSERT INTO home_assignments (user, epoch, home, last_active_at_ms) VALUES (?, ?, ?, ?)
       ON CONFLICT (user) DO UPDATE SET epoch = excluded.epoch, home = excluded.home,
         last_active_at_ms = excluded.last_active_at_ms`,
      row.user,
      row.assignment.epoch,
      row.assignment.home,
      row.lastActiveAtMs,
    )
  }

  /** Like `put`, but keeps an existing row. */
  insert({ user, assignment: { epoch, home }, lastActiveAtMs }: AssignmentRow): void {
    const sql = `INSERT INTO home_assignments (user, epoch, home, last_active_at_ms) VALUES (?, ?, ?, ?)
      ON CONFLICT (user) DO NOTHING`
    this.#connection.run(sql, user, epoch, home, lastActiveAtMs)
  }

  delete(user: UserId): void {
    this.#connection.run('DELETE FROM home_assignments WHERE user = ?', user)
  }

  page(after: UserId | null, limit: number): AssignmentRow[] {
    const sql = 'SELECT * FROM home_assignments WHERE user > ? ORDER BY user LIMIT ?'
    return this.#connection.all<Row>(sql, after ?? '', limit).map(toAssignmentRow)
  }

  /** Returns the number of users assigned to `home`. */
  count(home: MemberId): number {
    const sql = `SELECT count FROM counts WHERE name = 'home ' || ?`
    return this.#connection.one<{ count: number }>(sql, home)?.count ?? 0
  }
}
