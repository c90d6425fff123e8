import { defineModule } from '../../core/module.ts'
import { SettingsTable } from './settings-table.ts'
import { SettingsService } from './settings.ts'
import { settingChanges } from './messages.ts'
import { setSetting } from './commands.ts'

/** The merchant's settings, replicated to every node. */
export const settingsModule = defineModule({
  name: 'settings',
  rows: ({ connection }) => ({ settings: new SettingsTable(connection) }),
  changes: [settingChanges],
  commands: [setSetting],
  create: (core) => ({ settings: new SettingsService(core) }),
})
