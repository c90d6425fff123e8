import type { Core } from '#node/core/core.ts'
import type { Checkpoint, Delivery, ReceiverResponse } from '#node/shop/events/delivery/delivery.ts'
import type { Attempt, Channel, Reader } from '#node/shop/events/delivery/dispatcher.ts'
import { DeliveryHistory } from '#node/shop/events/delivery/history.ts'
import type { ProgressTable } from '#node/shop/events/delivery/progress-table.ts'
import type { DeliveryOutcome, NextStep, QueuePolicy } from '#node/shop/events/delivery/queue.ts'
import type { Prepared } from '#node/shop/events/delivery/senders.ts'
import type { FeedEvent } from '#node/shop/events/event.ts'
import type { FeedRows } from '#node/shop/events/events-table.ts'
import type { EventFeed } from '#node/shop/events/feed.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { ignoreExpected } from '#util/errors.ts'
import { saveProgress } from './commands.ts'
import { webhookSenderRpcs } from './messages.ts'
import { postTimeoutMs, type WebhookPorts } from './port.ts'
import { classifyDelivery, postEvent } from './sender.ts'
import { droppedEventsMax, webhookRecords } from './webhook.ts'

/** How webhook deliveries are scheduled. The low cap on the backoff lets them resume soon after an outage. */
export const webhookPolicy: QueuePolicy = {
  connectionsMax: 8,
  receiverBackoff: { minMs: 1_000, maxMs: 300_000 },
  droppedEventsMax,
  outlastsOutages: false,
  isOrdered: () => true,
}

/** The dependencies of the webhook services. */
export type WebhookContext = Core<FeedRows & { readonly webhooks: ProgressTable }> &
  WebhookPorts & { readonly feed: EventFeed; readonly records: RecordService }

/** The channel of webhooks, with the recent deliveries that this node has recorded. */
export type WebhookChannel = Channel<ReceiverResponse> & { readonly history: DeliveryHistory<Delivery> }

type ChannelContext = WebhookContext & { readonly disable: (name: string, why: string) => Promise<void> }

/** Connects the webhooks to a dispatcher, and disables those whose receiver is gone. */
export function createWebhookChannel(context: ChannelContext): WebhookChannel {
  const { disable, log, logger, metrics, records, shop } = context
  const history = new DeliveryHistory<Delivery>()
  /** Webhooks that are being disabled. Nothing is sent to them while that change commits. */
  const disabling = new Set<string>()

  function startDisabling(name: string, why: string): void {
    if (disabling.has(name)) return
    disabling.add(name)
    disable(name, why)
      .then(
        () => logger.warn({ webhook: name, why }, 'disabled a webhook'),
        // Ignore an expected failure to disable the webhook, because its next failed delivery tries again.
        ignoreExpected,
      )
      .finally(() => disabling.delete(name))
  }

  return {
    name: 'webhooks',
    policy: webhookPolicy,
    rpcs: webhookSenderRpcs,
    transmitTimeoutMs: postTimeoutMs,
    /** 400 attempts per tick take about 10% of a sending node's time. */
    attemptsPerTick: 400,
    keepsDroppedEvents: true,
    history,

    readers(): Reader[] {
      return records.list(webhookRecords).map(({ name, run, events, disabled }) => {
        const mode = disabled === null ? 'on' : 'off'
        return { name, run, types: events, mode: disabling.has(name) ? 'paused' : mode }
      })
    },

    table: (): ProgressTable => shop.webhooks,
    saveCheckpoint: (checkpoint: Checkpoint): Promise<boolean> =>
      log.submit(saveProgress, checkpoint, { waitLocal: true }),

    async prepare(name: string, event: FeedEvent): Promise<Prepared<ReceiverResponse> | 'skipped'> {
      const webhook = records.find(webhookRecords, name)?.value
      if (webhook === undefined) return 'skipped'
      return { recipient: '', transmit: () => postEvent(context, webhook, event) }
    },

    conclude({ reader, delivery }: Attempt<ReceiverResponse>): DeliveryOutcome {
      history.add(reader, delivery)
      const outcome = classifyDelivery(delivery)
      return outcome === 'gone' ? 'rejected' : outcome
    },

    onAttempt({ reader: name, delivery }: Attempt<ReceiverResponse>, next: NextStep): void {
      metrics.add('webhook_attempts_total')
      if (next !== 'done') metrics.add('webhook_attempts_failed_total')
      if (next === 'drop') {
        const { event, type } = delivery
        metrics.add('webhook_events_given_up_total')
        logger.warn({ webhook: name, event, type }, 'dropped an event that a webhook rejected for three days')
      }
      if (classifyDelivery(delivery) === 'gone') startDisabling(name, 'The receiver responded with 410 Gone.')
      else if (next === 'disable') startDisabling(name, 'All deliveries failed for three days.')
    },
  }
}
