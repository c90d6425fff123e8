import type { Core } from '#node/core/core.ts'
import type { ReceiverResponse } from '#node/shop/events/delivery/delivery.ts'
import { sanitizeResponse } from '#node/shop/events/delivery/history.ts'
import type { DeliveryOutcome } from '#node/shop/events/delivery/queue.ts'
import type { FeedEvent } from '#node/shop/events/event.ts'
import type { ClusterTime } from '#util/clock.ts'
import type { WebhookPorts } from './port.ts'
import { signedHeaders } from './signature.ts'
import type { Webhook } from './webhook.ts'

/** Statuses that mean that the receiver as a whole is unavailable, rather than rejecting one event. */
const unavailableStatuses: ReadonlySet<number> = new Set([408, 429, 502, 503, 504])
const goneStatus = 410

/** The `answer` of an attempt that has sent nothing, because Souk has failed to build the request's body. */
const serializationFailure = 'Souk could not serialize this event'

type SenderContext = Pick<WebhookPorts, 'post' | 'serializeEvent'> &
  Pick<Core, 'failedItems'> & { readonly clusterTime: ClusterTime }

/** Signs an event and posts it once, under the message id `id`. */
export async function postEvent(
  { clusterTime, failedItems, serializeEvent, post }: SenderContext,
  { url, secrets, events }: Webhook,
  event: FeedEvent,
  id = String(event.number),
): Promise<ReceiverResponse> {
  const nowMs = clusterTime.calendarMs()
  const body = failedItems.attempt(`webhook: event ${id}`, () =>
    JSON.stringify({ ...serializeEvent(event, events.includes(event.type)), id }),
  )
  if (body === undefined) return { status: null, answer: serializationFailure }
  const valid = secrets.filter(({ endsAtMs }) => endsAtMs === null || endsAtMs > nowMs)
  const keys = valid.map(({ secret }) => secret)
  const headers = { 'content-type': 'application/json', ...signedHeaders(id, body, keys, nowMs) }
  const { status, text } = await post({ url, body, headers })
  return { status, answer: sanitizeResponse(text) }
}

/** Classifies an attempt by its HTTP status. `gone` (410) means that the receiver has unsubscribed. */
export function classifyDelivery({ status, answer }: ReceiverResponse): DeliveryOutcome | 'gone' {
  if (status === goneStatus) return 'gone'
  // Don't count Souk's own failure as an outage of the receiver, which would slow down all other events.
  if (status === null && answer === serializationFailure) return 'rejected'
  if (status === null || unavailableStatuses.has(status)) return 'unavailable'
  return status >= 200 && status < 300 ? 'accepted' : 'rejected'
}
