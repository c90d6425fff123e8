import { settingsKind } from '#node/shop/records/commands.ts'
import type { RecordRows, RecordsTable } from '#node/shop/records/records-table.ts'
import type { LogIndex } from '#util/ids.ts'

type SettingRow = { readonly revision: LogIndex; readonly json: string }

/** The `shop.db` tables available to the settings module. */
export type SettingRows = RecordRows & { readonly settings: SettingsTable }

/**
 * Lets commands read and write settings, which are stored as records. A revision is the log index of the last
 * change.
 */
export class SettingsTable {
  readonly #records: RecordsTable

  constructor(records: RecordsTable) {
    this.#records = records
  }

  get(name: string): SettingRow | null {
    return this.#records.get(settingsKind, name)
  }

  put(name: string, value: unknown, revision: LogIndex): void {
    this.#records.set({ kind: settingsKind, id: name, json: JSON.stringify(value) }, revision)
  }

  newestIndex(): LogIndex {
    return this.#records.kindRevision(settingsKind)
  }
}
