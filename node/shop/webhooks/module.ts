import { defineModule } from '../../core/module.ts'
import { eventsModule } from '../events/module.ts'
import { settingsModule } from '../settings/module.ts'
import type { CheckUrl, Post } from './port.ts'
import { ProgressTable } from './progress-table.ts'
import type { EventSerializer } from './sender.ts'
import { WebhookService } from './webhooks.ts'
import { webhookReportRpc } from './messages.ts'
import { saveProgress } from './commands.ts'

type WebhookPorts = {
  readonly post: Post
  readonly checkUrl: CheckUrl
  readonly eventDocument: EventSerializer
}

/** At-least-once delivery of the event feed to webhooks. */
export const webhooksModule = defineModule({
  name: 'webhooks',
  needs: [settingsModule, eventsModule],
  tables: {},
  meta: { webhooks: 'voters' },
  rows: ({ meta }) => ({ webhooks: new ProgressTable(meta) }),
  rpcs: [webhookReportRpc],
  commands: [saveProgress],
  digest: null,
  create: (core, { settings, feed }, { post, checkUrl, eventDocument }: WebhookPorts) => ({
    webhooks: new WebhookService({ ...core, settings, feed, post, checkUrl, eventDocument }),
  }),
})
