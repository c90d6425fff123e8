import { defineModule } from '#node/core/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { createJoinTokenService } from './join-tokens.ts'

/** The tokens with which new hosts get the cluster's secrets and settings. */
export const joinTokensModule = defineModule({
  name: 'join-tokens',
  needs: [recordsModule],
  create: (core, { records }) => ({ joinTokens: createJoinTokenService(core, records) }),
})
