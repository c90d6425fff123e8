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

type ChannelContext = WebhookContext & { readonly disable: (name: string, why: string) => Promise<void> }

/** Connects the webhooks to a dispatcher, and disables those whose receiver is gone. */
export class WebhookChannel implements Channel<ReceiverResponse> {
  readonly name = 'webhooks'
  readonly policy = webhookPolicy
  readonly rpcs = webhookSenderRpcs
  readonly transmitTimeoutMs = postTimeoutMs
  /** 400 attempts per tick take about 10% of a sending node's time. */
  readonly attemptsPerTick = 400
  readonly history = new DeliveryHistory<Delivery>()
  readonly #context: ChannelContext
  /** Webhooks that are being disabled. Nothing is sent to them while that change commits. */
  readonly #disabling = new Set<string>()

  constructor(context: ChannelContext) {
    this.#context = context
  }

  readers(): Reader[] {
    return this.#context.records.list(webhookRecords).map((webhook) => {
      const { name } = webhook
      const mode = webhook.disabled === null ? 'on' : 'off'
      return {
        name,
        run: webhook.run,
        types: webhook.events,
        mode: this.#disabling.has(name) ? 'paused' : mode,
      }
    })
  }

  table(): ProgressTable {
    return this.#context.shop.webhooks
  }

  saveCheckpoint(checkpoint: Checkpoint): Promise<boolean> {
    return this.#context.log.submit(saveProgress, checkpoint, { waitLocal: true })
  }

  /** Returns no overall limit on connections, because each webhook has its own receiver. */
  connectionLimit() {
    return { connectionsMax: Infinity, countsSlow: false }
  }

  canSend(): boolean {
    return true
  }

  async prepare(name: string, event: FeedEvent): Promise<Prepared<ReceiverResponse> | 'skipped'> {
    const webhook = this.#context.records.find(webhookRecords, name)?.value
    if (webhook === undefined) return 'skipped'
    return { recipient: '', transmit: () => postEvent(this.#context, webhook, event) }
  }

  conclude({ reader, delivery }: Attempt<ReceiverResponse>): DeliveryOutcome {
    this.history.add(reader, delivery)
    const outcome = classifyDelivery(delivery)
    return outcome === 'gone' ? 'rejected' : outcome
  }

  onAttempt({ reader: name, delivery }: Attempt<ReceiverResponse>, next: NextStep): void {
    const { metrics, logger } = this.#context
    metrics.add('webhook_attempts_total')
    if (next !== 'done') metrics.add('webhook_attempts_failed_total')
    if (next === 'drop') {
      const { event, type } = delivery
      metrics.add('webhook_events_given_up_total')
      logger.warn({ webhook: name, event, type }, 'dropped an event that a webhook rejected for three days')
    }
    if (classifyDelivery(delivery) === 'gone') this.#disable(name, 'The receiver responded with 410 Gone.')
    else if (next === 'disable') this.#disable(name, 'All deliveries failed for three days.')
  }

  #disable(name: string, why: string): void {
    const { disable, logger } = this.#context
    if (this.#disabling.has(name)) return
    this.#disabling.add(name)
    disable(name, why)
      .then(
        () => logger.warn({ webhook: name, why }, 'disabled a webhook'),
        // Ignore an expected failure to disable the webhook, because its next failed delivery tries again.
        ignoreExpected,
      )
      .finally(() => this.#disabling.delete(name))
  }
}
