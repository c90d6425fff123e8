import { z } from 'zod'
import { tableChanges } from '../../core/cluster/changes.ts'
import { text } from '../../util/id-schemas.ts'
import { settingLengthMax } from './setting.ts'

/** Replicates the settings to non-voters. */
export const settingChanges = tableChanges({
  kind: 'settings',
  label: 'settings and API keys',
  field: 'settingsIndex',
  rpc: 'setting-changes',
  row: z.object({ name: text().max(40), revision: z.int().min(0), json: text().max(settingLengthMax) }),
  pageSize: 4,
})
