import { listFailingReaders } from '#node/shop/events/delivery/failing.ts'
import { withValues, type Message } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'
import type { WebhookChannel, WebhookContext } from './channel.ts'
import { webhookRecords } from './webhook.ts'

function toTrouble(subject: string, sentence: Message, remedy: Message): Trouble {
  return { kind: 'webhook-failing', nodes: [], subject, sentence, remedy }
}

/**
 * Registers checks that alert staff about each webhook that has accepted nothing for `afterMs`, or that was
 * disabled automatically.
 */
export function watchWebhooks(context: WebhookContext, channel: WebhookChannel, afterMs: number): void {
  const { fence, records, troubles } = context
  troubles.addLocal(() =>
    listFailingReaders(context, channel, afterMs).map(({ name }) =>
      toTrouble(
        name,
        withValues('Webhook {name} is failing, so its events are not being delivered.', { name }),
        'Repair its receiver. /admin/webhooks shows the responses.',
      ),
    ),
  )
  troubles.add(() =>
    records
      .list(webhookRecords)
      .filter(({ disabled }) => disabled !== null && disabled.why !== null && !fence.isCopy())
      .map(({ name }) =>
        toTrouble(
          name,
          withValues('Webhook {name} was disabled, so its events are not being delivered.', { name }),
          'Repair its receiver and enable it at /admin/webhooks, or delete it.',
        ),
      ),
  )
}
