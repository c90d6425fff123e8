import { defineModule } from '#node/core/module.ts'
import type { PatiencePort } from '#node/shop/events/delivery/failing.ts'
import { ProgressTable } from '#node/shop/events/delivery/progress-table.ts'
import { eventsModule } from '#node/shop/events/module.ts'
import { ordersModule } from '#node/shop/orders/module.ts'
import { recordsModule } from '#node/shop/records/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { saveMailProgress, expireMails, queueMail } from './commands.ts'
import { createMailService } from './mailer.ts'
import { mailReportRpc, mailSenderRpcs, resendMailRpc, retryMailRpc } from './messages.ts'
import type { MailPorts } from './port.ts'
import { findQueuedMail, queuedEventTypes, queuedMailSchema } from './queued.ts'

/** At-least-once delivery of emails about the event feed. */
export const mailModule = defineModule({
  name: 'mail',
  needs: [recordsModule, settingsModule, eventsModule, ordersModule],
  meta: { mail_progress: 'voters' },
  rows: (database, { events }) => ({
    mail: new ProgressTable(database, 'mail_progress'),
    appendMailEvent: events.createAppender(queuedEventTypes),
  }),
  rpcs: [mailReportRpc, resendMailRpc, retryMailRpc, mailSenderRpcs.assign, mailSenderRpcs.permit],
  commands: [saveMailProgress, queueMail, expireMails],
  events: {
    types: queuedEventTypes,
    payload: {
      /** Absent if it has expired or was erased. */
      queuedMail: queuedMailSchema,
    },
    load: ({ records }, { subject }) => ({ queuedMail: findQueuedMail(records, subject) }),
  },
  counters: {
    mail_attempts_total: 'Email deliveries that were attempted while this node was primary.',
    mail_attempts_failed_total: 'Email deliveries that failed.',
    mail_attempts_limited_total: 'Email deliveries that a limit on unverified addresses prevented.',
    mails_undeliverable_total: 'Emails that the SMTP server refused for good.',
  },
  create: (core, { records, settings, feed }, ports: MailPorts & PatiencePort) => {
    const mail = createMailService({ ...ports, ...core, records, settings, feed })
    core.metrics.collect(({ gauge }) => {
      const { waiting, failingMs } = mail.counts()
      gauge('mails_waiting', 'Emails that are queued for delivery, on the primary.', waiting)
      gauge('mail_failing_seconds', 'How long email has been failing, on the primary.', failingMs / 1_000)
    })
    return { mail }
  },
})
