import { defineModule } from '#node/core/module.ts'
import type { PatiencePort } from '#node/shop/events/delivery/failing.ts'
import { ProgressTable } from '#node/shop/events/delivery/progress-table.ts'
import { eventsModule } from '#node/shop/events/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { saveProgress } from './commands.ts'
import { webhookPositionRpc, webhookReportRpc, webhookRetryRpc, webhookSenderRpcs } from './messages.ts'
import type { WebhookPorts } from './port.ts'
import { WebhookService } from './webhooks.ts'

/** At-least-once delivery of the event feed to webhooks. */
export const webhooksModule = defineModule({
  name: 'webhooks',
  needs: [recordsModule, eventsModule],
  meta: { webhook_progress: 'voters' },
  rows: (database) => ({ webhooks: new ProgressTable(database, 'webhook_progress') }),
  rpcs: [
    webhookReportRpc,
    webhookPositionRpc,
    webhookRetryRpc,
    webhookSenderRpcs.assign,
    webhookSenderRpcs.permit,
  ],
  commands: [saveProgress],
  counters: {
    webhook_attempts_total: 'Webhook deliveries that were attempted while this node was primary.',
    webhook_attempts_failed_total: 'Webhook deliveries that failed.',
    webhook_events_given_up_total: 'Events that a webhook rejected for three days.',
  },
  create: (core, { records, feed }, ports: WebhookPorts & PatiencePort) => {
    const webhooks = new WebhookService({ ...ports, ...core, records, feed })
    core.metrics.collect(({ gauge }) => {
      const { waiting, failingMs } = webhooks.counts()
      gauge('webhook_events_waiting', 'Events that await delivery, on the primary.', waiting)
      gauge(
        'webhook_failing_seconds',
        'How long a webhook has been failing, on the primary.',
        failingMs / 1_000,
      )
    })
    return { webhooks }
  },
})
