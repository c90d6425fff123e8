import { z } from 'zod'
import { tableChanges } from '../../core/cluster/changes.ts'
import { text } from '../../util/id-schemas.ts'

/** One row may be longer than a setting: the imported tax rates. A page with it still fits in a frame. */
const rowLengthMax = 3_000_000

/** Replicates the settings to non-voters. */
export const settingChanges = tableChanges({
  kind: 'settings',
  label: 'settings and API keys',
  field: 'settingsIndex',
  rpc: 'setting-changes',
  row: z.object({ name: text().max(40), revision: z.int().min(0), json: text().max(rowLengthMax) }),
  pageSize: 4,
})
