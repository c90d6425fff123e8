import { defineModule } from '#node/core/module.ts'
import { baseline } from '#node/core/sqlite/migrations.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { SettingsTable } from './settings-table.ts'
import { createSettingsService } from './settings.ts'

/** The merchant's settings. Each is stored as a record. */
export const settingsModule = defineModule({
  name: 'settings',
  needs: [recordsModule],
  // Keep the schema version at 2, although the module no longer has a table. Otherwise a database that
  // records the old table's migrations would appear to come from a newer release.
  migrations: { shop: baseline({ version: 2, readableSince: 2 }, '') },
  rows: (_database, { records }) => ({ settings: new SettingsTable(records) }),
  create: (_core, { records }) => ({ settings: createSettingsService(records) }),
})
