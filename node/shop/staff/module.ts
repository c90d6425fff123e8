import { defineModule } from '#node/core/module.ts'
import { accountsModule } from '#node/shop/accounts/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { ApiKeys } from './api-keys.ts'
import { People } from './people.ts'
import { createSessionUses } from './sessions.ts'

/** The people who work in the admin, and the API keys of integrations. */
export const staffModule = defineModule({
  name: 'staff',
  needs: [recordsModule, settingsModule, accountsModule],
  create: (core, { records, settings, users }) => ({
    people: new People(core, { records, settings, users }),
    apiKeys: new ApiKeys(core, records),
    sessionUses: createSessionUses(core, records),
  }),
})
