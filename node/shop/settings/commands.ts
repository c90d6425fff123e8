import { z } from 'zod'
import { command, staleRevision, succeeded } from '../../core/module.ts'
import { text } from '../../util/id-schemas.ts'
import { apiKeyUsesName, largeSettingSizeBytesMax } from './setting.ts'
import type { SettingRows } from './settings-table.ts'

/** Compare-and-set of one setting. Writing the current value succeeds, so retries are idempotent. */
export const setSetting = command('setting.set', {
  level: 1,
  /**
   * `revision` is the expected current revision. `json` is stored without checking the setting's schema, so that voters on
   * releases with different schemas reach the same result.
   */
  body: z.object({
    name: text().regex(/^[a-z][a-z-]{0,39}$/),
    revision: z.int().min(0),
    json: text().max(largeSettingSizeBytesMax),
    /** The handles that `json` changes, for the module `redirects`. */
    renames: z
      .array(z.object({ from: text().max(255), to: text().max(255) }))
      .max(100)
      .optional(),
  }),
  isHousekeeping: ({ name }) => name === apiKeyUsesName,
  apply({ settings }: SettingRows, { name, revision, json }, { index }) {
    const before = settings.get(name)
    if (before?.json === json) return succeeded({ revision: before.revision })
    const newest = before?.revision ?? 0
    if (newest !== revision) return staleRevision(newest)
    settings.put({ name, revision: index, json })
    return succeeded({ revision: index })
  },
})
