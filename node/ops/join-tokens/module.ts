import { defineModule } from '../../core/module.ts'
import { settingsModule } from '../../shop/settings/module.ts'
import { JoinTokenService } from './join-tokens.ts'

/** The tokens with which new hosts get the cluster's secrets and settings. */
export const joinTokensModule = defineModule({
  name: 'join-tokens',
  needs: [settingsModule],
  digest: null,
  create: (core, { settings }) => ({ joinTokens: new JoinTokenService(core, settings) }),
})
