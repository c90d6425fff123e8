import { defineModule } from '../../core/module.ts'
import { monitoringModule } from '../monitoring/module.ts'
import { AgreementMonitor, type AgreementPorts } from './agreement.ts'
import { fingerprintsRpc, settingsHeartbeat } from './messages.ts'

/** Reports the flags in which members differ, although they must agree. */
export const agreementModule = defineModule({
  name: 'agreement',
  needs: [monitoringModule],
  fields: [settingsHeartbeat],
  rpcs: [fingerprintsRpc],
  digest: null,
  create: (core, { cluster }, { readSharedSettings, signer }: AgreementPorts) => {
    const agreement = new AgreementMonitor(core, { readSharedSettings, signer })
    cluster.addHealthCheck(() => agreement.listIssues())
    return { agreement }
  },
})
