import { z } from 'zod'
import {
  readerNamePattern,
  runSchema,
  type Delivery,
  type ReaderState,
} from '#node/shop/events/delivery/delivery.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import { text } from '#util/id-schemas.ts'

/**
 * Maximum webhooks per shop. Each costs the primary time, and enlarges the delivery progress saved in the
 * log.
 */
export const webhooksMax = 20
/** The valid names of a webhook. */
export const webhookNamePattern = readerNamePattern
/** Maximum length of a webhook's URL, in characters. */
export const webhookUrlLengthMax = 1_000
/** Maximum secrets per webhook: the current secret, and rotated secrets that have not expired. */
export const webhookSecretsMax = 3

/** Maximum entries in an event type filter, well above the number of types. */
export const webhookEventsMax = 100

const webhookSchema = z.object({
  name: text().regex(webhookNamePattern),
  url: text().max(webhookUrlLengthMax),
  /** The event type filter. `order` matches every `order.*` type, and an empty list matches all. */
  events: z.array(text().max(60)).max(webhookEventsMax),
  /** Newest first. Rotated secrets keep signing until `endsAtMs`, so that the receiver can switch over. */
  secrets: z
    .array(
      z.object({
        secret: text().max(100),
        endsAtMs: z.int().nullable(),
        /** The idempotency key of the request that created the secret. */
        idempotencyKey: text().max(200).optional(),
      }),
    )
    .min(1)
    .max(webhookSecretsMax),
  /**
   * The current period of delivery: its id, and the event after which it began. Each replay of events starts
   * a new one.
   */
  run: runSchema,
  /**
   * When and why the webhook was disabled, or null if it is enabled. `why` is null if an operator disabled
   * it.
   */
  disabled: z.object({ at: text().max(40), why: text().max(300).nullable() }).nullable(),
})
/** The stored configuration of a webhook. */
export type Webhook = z.infer<typeof webhookSchema>

/** The webhooks. */
export const webhookRecords = defineRecords({
  name: 'webhooks',
  noun: 'webhook',
  schema: webhookSchema,
  idField: 'name',
  countMax: webhooksMax,
  // Keep these values out of the audit log: a URL may contain a token. `toAudited` also drops the reason for
  // disabling, which may quote the receiver's response.
  secretFields: ['url', 'secrets', 'run'],
  toAudited: ({ disabled, ...webhook }) => ({
    subject: webhook.name,
    fields: { ...webhook, disabled: disabled && { at: disabled.at } },
  }),
})

/** How many of the events that a webhook gave up delivering are remembered, for display to administrators. */
export const droppedEventsMax = 10

/** Validates the syntax of a webhook URL. Returns an error message, or null if it is valid. */
export function validateUrl(url: string): string | null {
  const parsed = URL.parse(url)
  if (parsed === null || !/^https?:$/.test(parsed.protocol))
    return 'must be a URL such as https://example.com/souk'
  // Reject credentials in the URL, because they would be visible in the settings and in proxy logs.
  if (parsed.username !== '' || parsed.password !== '')
    return 'must not contain credentials; verify the signature instead'
  return parsed.hash === '' ? null : 'must not contain a fragment (#)'
}

/** A webhook as administrators see it, without its secrets. */
export type WebhookView = Pick<Webhook, 'url' | 'events' | 'disabled'> & {
  readonly name: string
  /** Null if the primary does not respond. */
  readonly state: ReaderState | null
  /** The newest attempt that a live node remembers, which may be a test. */
  readonly lastDelivery: Delivery | null
}

/** The editable fields of a webhook. */
export type WebhookInput = Pick<Webhook, 'url' | 'events'> & { readonly isOn: boolean }
