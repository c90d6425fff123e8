import { defineModule } from '#node/core/module.ts'
import { balancerModule } from '#node/ops/balancer/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { CertificateService } from './certificates.ts'
import { createPortGate } from './port-gate.ts'
import type { HttpsPorts } from './port.ts'
import { watchCertificates } from './troubles.ts'

/** The cluster's TLS certificate, and the decision whether this node's public ports are open. */
export const certificatesModule = defineModule({
  name: 'certificates',
  needs: [settingsModule, balancerModule],
  counters: {
    certificate_orders_total: 'TLS certificates that this node ordered.',
    certificate_orders_failed_total: 'Orders of TLS certificates that failed.',
  },
  create: (core, { balancer, settings }, { https = null }: { readonly https?: HttpsPorts | null }) => {
    const certificates = new CertificateService({ ...core, balancer, settings, https })
    watchCertificates(core, certificates)
    return { certificates, portGate: createPortGate({ ...core, balancer, certificates, https }) }
  },
})
