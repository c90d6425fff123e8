import { defineModule } from '#node/core/module.ts'
import { monitoringModule } from '#node/ops/monitoring/module.ts'
import { mailModule } from '#node/shop/mail/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { webhooksModule } from '#node/shop/webhooks/module.ts'
import { createAlertService } from './alerts.ts'
import { alertDetailsRpc, alertsHeartbeat } from './messages.ts'
import type { NoticeRow } from './notifier.ts'
import type { AlertPorts } from './port.ts'

/** Emails to the owners about lasting troubles, and a heartbeat to the operator's monitor. */
export const alertsModule = defineModule({
  name: 'alerts',
  needs: [settingsModule, mailModule, monitoringModule, webhooksModule],
  local: { tables: [], meta: ['alert_notice'] },
  localRows: ({ meta }): { readonly alertNotice: NoticeRow } => ({
    alertNotice: {
      get: () => meta.get('alert_notice', null),
      set: (notice) => meta.set('alert_notice', notice),
    },
  }),
  fields: [alertsHeartbeat],
  rpcs: [alertDetailsRpc],
  counters: {
    alerts_sent_total: 'Emails about alerts that the SMTP server accepted from this node.',
    alerts_failed_total: 'Attempts of this node to send an email about alerts that failed.',
    heartbeat_requests_failed_total: 'Requests of this node to --heartbeat-url that failed.',
  },
  create: (core, services, ports: AlertPorts) => ({
    alerts: createAlertService({ ...ports, ...core, ...services }),
  }),
})
