import { z } from 'zod'
import { text } from '../../util/id-schemas.ts'
import type { Setting } from '../settings/setting.ts'

/** Maximum webhooks per shop. Each costs the primary time, and enlarges the delivery progress saved in the log. */
export const webhooksMax = 20
/** The valid names of a webhook. */
export const webhookNamePattern = /^[a-z0-9][a-z0-9-]{0,39}$/
/** Maximum length of a webhook's URL, in characters. */
export const webhookUrlLengthMax = 1_000
/** Maximum secrets per webhook: the current secret, and rotated secrets that have not expired. */
export const webhookSecretsMax = 3

/** Maximum entries in an event type filter, well above the number of types. */
export const webhookEventsMax = 100

const webhookSchema = z.object({
  url: text().max(webhookUrlLengthMax),
  /** The event type filter. `order` matches every `order.*` type, and an empty list matches all. */
  events: z.array(text().max(60)).max(webhookEventsMax),
  /** Newest first. Rotated secrets keep signing until `endsAtMs`, so that the receiver can switch over. */
  secrets: z
    .array(
      z.object({
        secret: text().max(100),
        endsAtMs: z.int().nullable(),
        /** The idempotency key of the request that created the webhook. */
        request: text().max(200).optional(),
      }),
    )
    .min(1)
    .max(webhookSecretsMax),
  /** Delivery starts after event number `after`. Each replay of events sets a new `id`, which voids saved progress. */
  run: z.object({ id: text().max(40), after: z.int().min(0) }),
  /** When and why the webhook was disabled, or null if it is enabled. `why` is null if an operator disabled it. */
  off: z.object({ at: text().max(40), why: text().max(300).nullable() }).nullable(),
})
/** The stored configuration of a webhook. */
export type Webhook = z.infer<typeof webhookSchema>

/** The setting that stores all webhooks by name. */
export const webhookSetting: Setting<{ [name: string]: Webhook }> = {
  name: 'webhooks',
  schema: z.record(text().regex(webhookNamePattern), webhookSchema),
  initial: {},
}

/** The most undelivered events queued per webhook, so that the queues fit in a log entry. Others wait in the feed. */
export const pendingEventsMax = 500
/** How many of the events that a webhook gave up delivering are remembered, for display to administrators. */
export const droppedEventsMax = 10

const time = z.int().min(0)

/** A webhook's delivery checkpoint. */
export const progressSchema = z.object({
  name: text().regex(webhookNamePattern),
  /** The `run.id` in the webhook's configuration when this progress was saved. Progress with another id is ignored. */
  run: text().max(40),
  /** The feed cursor. All events up to it were delivered or dropped, except those in `open`. */
  place: z.int().min(0),
  /** Pending events, as the event number and the cluster time of its first failure (0 if none). */
  open: z.array(z.tuple([z.int().min(1), time])).max(pendingEventsMax),
  /** The cluster time of the first failure since the last success, or 0. */
  failingSinceMs: time,
  /** Recently dropped events, newest last. */
  givenUp: z.array(z.object({ event: z.int().min(1), atMs: time })).max(droppedEventsMax),
})
/** A webhook's delivery checkpoint. It is committed to the log, so that the next primary resumes from it. */
export type WebhookProgress = z.infer<typeof progressSchema>

/** Validates the syntax of a webhook URL. Returns an error message, or null if it is valid. */
export function validateUrl(url: string): string | null {
  const parsed = URL.parse(url)
  if (parsed === null || !/^https?:$/.test(parsed.protocol))
    return 'must be a URL such as https://example.com/souk'
  // Credentials in the URL would be visible in the settings and in proxy logs.
  if (parsed.username !== '' || parsed.password !== '')
    return 'must not contain credentials; verify the signature instead'
  return parsed.hash === '' ? null : 'must not contain a fragment (#)'
}

/** One delivery attempt and its response. */
export const deliverySchema = z.object({
  at: text().max(40),
  /** The event number, or null for a test event. */
  event: z.int().nullable(),
  type: text().max(60),
  /** The order id, account id or product handle. */
  subject: text(),
  /** The HTTP status, or null if there was no response. */
  status: z.int().nullable(),
  durationMs: z.number(),
  /** The start of the response body, or the error if there was no response. */
  answer: text().max(1_000),
})
/** One delivery attempt and its response. */
export type Delivery = z.infer<typeof deliverySchema>

/** A webhook's delivery state, for display. */
export const webhookStateSchema = z.object({
  /** The number of queued events that are not delivered yet. */
  waiting: z.int().min(0),
  /** True if the feed has later events that are not queued yet. */
  hasMore: z.boolean(),
  /** The time of the oldest queued event. */
  oldestAt: text().max(40).nullable(),
  /** The time of the first failure since the last successful delivery. */
  failingSince: text().max(40).nullable(),
  /** The most recent events that were dropped after the retry window. */
  givenUp: z.array(z.object({ event: z.int(), at: text().max(40) })),
})
/** A webhook's delivery state, for display. */
export type WebhookState = z.infer<typeof webhookStateSchema>

/** A webhook as administrators see it, without its secrets. */
export type WebhookView = Pick<Webhook, 'url' | 'events' | 'off'> & {
  readonly name: string
  /** Null if the primary does not respond. */
  readonly state: WebhookState | null
}

/** The editable fields of a webhook. */
export type WebhookInput = Pick<Webhook, 'url' | 'events'> & { readonly isOn: boolean }
