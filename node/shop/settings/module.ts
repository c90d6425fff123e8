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
      `CREATE TABLE settings (name TEXT PRIMARY KEY, revision INTEGER NOT NULL, json TEXT NOT NULL) WITHOUT ROWID`,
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
