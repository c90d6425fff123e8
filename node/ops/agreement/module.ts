import { defineModule } from '#node/core/module.ts'
import { createAgreementMonitor, type AgreementPorts } from './agreement.ts'
import { fingerprintsRpc, settingsHeartbeat } from './messages.ts'

/** Reports flags that must be equal on all members but differ. */
export const agreementModule = defineModule({
  name: 'agreement',
  fields: [settingsHeartbeat],
  rpcs: [fingerprintsRpc],
  create: (core, _services, ports: AgreementPorts) => {
    const agreement = createAgreementMonitor(core, ports)
    core.troubles.add(() => agreement.listIssues())
    return { agreement }
  },
})
