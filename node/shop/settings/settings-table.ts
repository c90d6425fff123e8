import type { ClusterRows } from '../../core/cluster/members-table.ts'
import { CachedMax } from '../../core/sqlite/cached-max.ts'
import type { Connection } from '../../core/sqlite/connection.ts'
import type { LogIndex } from '../../util/ids.ts'

type SettingRow = { readonly name: string; readonly revision: LogIndex; readonly json: string }

/** The `shop.db` tables available to the settings module. */
export type SettingRows = ClusterRows & { readonly settings: SettingsTable }

/** Stores the settings in the `settings` table. A revision is the log index of the last change. */
export class SettingsTable {
  readonly #connection: Connection
  readonly #newest: CachedMax

  constructor(connection: Connection) {
    this.#connection = connection
    this.#newest = new CachedMax(connection, 'SELECT max(revision) AS max FROM settings')
  }

  get(name: string): SettingRow | null {
    return this.#connection.one<SettingRow>('SELECT * FROM settings WHERE name = ?', name) ?? null
  }

  put({ name, revision, json }: SettingRow): void {
    const sql = 'INSERT OR REPLACE INTO settings (name, revision, json) VALUES (?, ?, ?)'
    this.#connection.run(sql, name, revision, json)
    this.#newest.invalidate()
  }

  newestIndex(): LogIndex {
    return this.#newest.get()
  }

  /** Returns the settings changed after a log index, in log order. */
  since(afterIndex: LogIndex, limit: number): SettingRow[] {
    const sql = 'SELECT * FROM settings WHERE revision > ? ORDER BY revision, name LIMIT ?'
    return this.#connection.all<SettingRow>(sql, afterIndex, limit)
  }
}
