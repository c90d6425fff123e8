import { defineModule } from '../../core/module.ts'
import { SettingsTable } from './settings-table.ts'
import { SettingsService } from './settings.ts'
import { settingsAnnouncement, settingsRpc } from './messages.ts'
import { setSetting } from './commands.ts'

/** The merchant's settings, replicated to every node. */
export const settingsModule = defineModule({
  name: 'settings',
  fields: [settingsAnnouncement],
  rows: ({ connection }) => ({ settings: new SettingsTable(connection) }),
  rpcs: [settingsRpc],
  commands: [setSetting],
  create: (core) => ({ settings: new SettingsService(core) }),
})
