import { formatInstant } from '../../core/log/outcome.ts'
import type { ClusterTime } from '../../util/clock.ts'
import type { Environment } from '../../util/environment.ts'
import type { Delivery } from '../events/delivery/delivery.ts'
import { DeliveryHistory, sanitizeResponse } from '../events/delivery/history.ts'
import type { DeliveryOutcome } from '../events/delivery/queue.ts'
import type { FeedEvent } from '../events/event.ts'
import type { OutgoingPost, WebhookPorts } from './port.ts'
import { signedHeaders } from './signature.ts'
import type { Webhook } from './webhook.ts'

/** Statuses that mean that the receiver as a whole is unavailable, rather than rejecting one event. */
const unavailableStatuses: ReadonlySet<number> = new Set([408, 429, 502, 503, 504])
const goneStatus = 410

type SenderContext = Environment &
  Pick<WebhookPorts, 'post' | 'serializeEvent'> & { readonly clusterTime: ClusterTime }

/** Signs and sends single events, and retains each webhook's recent delivery attempts in memory. */
export class WebhookSender {
  readonly history = new DeliveryHistory<Delivery>()
  readonly #context: SenderContext

  constructor(context: SenderContext) {
    this.#context = context
  }

  /** Makes one delivery attempt. `testId` marks a test event and is used as its message id. */
  async send(name: string, webhook: Webhook, event: FeedEvent, testId?: string): Promise<Delivery> {
    const { clock, clusterTime, post } = this.#context
    const startedAtMs = clock.monotonicMs()
    const at = formatInstant(clusterTime.calendarMs())
    const { status, text } = await post(this.#buildRequest(webhook, event, testId ?? String(event.number)))
    const delivery = {
      at,
      event: testId === undefined ? event.number : null,
      type: event.type,
      subject: event.subject,
      status,
      durationMs: Math.round(clock.monotonicMs() - startedAtMs),
      answer: sanitizeResponse(text),
    }
    this.history.add(name, delivery)
    return delivery
  }

  #buildRequest({ url, secrets, events }: Webhook, event: FeedEvent, id: string): OutgoingPost {
    const { clusterTime, serializeEvent } = this.#context
    const nowMs = clusterTime.calendarMs()
    const body = JSON.stringify({ ...serializeEvent(event, events.includes(event.type)), id })
    const valid = secrets.filter(({ endsAtMs }) => endsAtMs === null || endsAtMs > nowMs)
    const keys = valid.map(({ secret }) => secret)
    const signed = signedHeaders(id, body, keys, nowMs)
    return { url, body, headers: { 'content-type': 'application/json', ...signed } }
  }
}

/** Classifies an attempt by its HTTP status. `gone` (410) means that the receiver has unsubscribed. */
export function classifyDelivery({ status }: Delivery): DeliveryOutcome | 'gone' {
  if (status === goneStatus) return 'gone'
  if (status === null || unavailableStatuses.has(status)) return 'unavailable'
  return status >= 200 && status < 300 ? 'accepted' : 'rejected'
}
