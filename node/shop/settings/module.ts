import { defineModule } from '../../core/module.ts'
import { setSetting } from './commands.ts'
import { settingChanges } from './messages.ts'
import { SettingsTable } from './settings-table.ts'
import { SettingsService } from './settings.ts'

/** The merchant's settings, replicated to every node. */
export const settingsModule = defineModule({
  name: 'settings',
  tables: { settings: 'every-node' },
  migrations: {
    shop: [
      // Without rowids, SQLite would read a large row whole whenever it compares that row's name.
      `CREATE TABLE settings (name TEXT PRIMARY KEY, revision INTEGER NOT NULL, json TEXT NOT NULL);
      CREATE INDEX settings_by_revision ON settings (revision, name);`,
    ],
  },
  rows: ({ connection }) => ({ settings: new SettingsTable(connection) }),
  changes: [settingChanges],
  commands: [setSetting],
  digest: ({ settings }) => {
    const all = settings.since(0, Number.MAX_SAFE_INTEGER)
    return all.length === 0 ? undefined : all
  },
  create: (core) => ({ settings: new SettingsService(core) }),
})
