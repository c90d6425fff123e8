import { defineModule } from '../../core/module.ts'
import { recordsModule } from '../records/module.ts'
import { settingMigrations } from './migrations.ts'
import { SettingsTable } from './settings-table.ts'
import { SettingsService } from './settings.ts'

/** The merchant's settings. Each is stored as a record. */
export const settingsModule = defineModule({
  name: 'settings',
  needs: [recordsModule],
  migrations: { shop: settingMigrations },
  rows: (_database, { records }) => ({ settings: new SettingsTable(records) }),
  create: (_core, { records }) => ({ settings: new SettingsService(records) }),
})
