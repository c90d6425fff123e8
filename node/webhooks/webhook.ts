/** Programs elsewhere that the shop tells what happens. */
import { z } from 'zod'
import { text } from '../kit/id-schemas.ts'
import type { Preference } from '../preferences/preference.ts'

/** Each takes its share of the primary's time, and a line in the log while it is busy. */
export const webhooksMax = 20
export const webhookNamePattern = /^[a-z0-9][a-z0-9-]{0,39}$/
export const webhookUrlLengthMax = 1_000
/** Old ones that still sign, and the new one. */
export const webhookSecretsMax = 3

/** More than there are types. */
export const webhookEventsMax = 100

const webhookSchema = z.object({
  url: text().max(webhookUrlLengthMax),
  /** As the feed takes them: `order` wants all events of orders. Empty: everything. */
  events: z.array(text().max(60)).max(webhookEventsMax),
  /** The newest first. The others sign until their time, while the receiver changes over. */
  secrets: z
    .array(
      z.object({
        secret: text().max(100),
        endsAtMs: z.int().nullable(),
        /** The key of the form that made it. */
        request: text().max(200).optional(),
      }),
    )
    .min(1)
    .max(webhookSecretsMax),
  /** Where the webhook began in the feed. A replay is another run. */
  run: z.object({ id: text().max(40), after: z.int().min(0) }),
  /** Since when nothing is sent; null while it is on. `why`: null when an operator wanted it. */
  off: z.object({ at: text().max(40), why: text().max(300).nullable() }).nullable(),
})
export type Webhook = z.infer<typeof webhookSchema>

export const webhookPreference: Preference<{ [name: string]: Webhook }> = {
  name: 'webhooks',
  schema: z.record(text().regex(webhookNamePattern), webhookSchema),
  initial: {},
}

/** Events of one webhook that were begun and not accepted. With more of them it waits, so that the list fits into the log. */
export const openEventsMax = 500
export const givenUpKept = 10

const time = z.int().min(0)

export const progressSchema = z.object({
  name: text().regex(webhookNamePattern),
  /** The run in the webhook's settings. Progress from another run is ignored. */
  run: text().max(40),
  /** Through this event of the feed all were accepted or given up, but those in `open`. */
  place: z.int().min(0),
  /** Number, and the log time at which it failed first; 0 when it never did. */
  open: z.array(z.tuple([z.int().min(1), time])).max(openEventsMax),
  /** The log time of the first failure after which nothing was accepted; 0 while all is well. */
  failingSinceMs: time,
  /** The newest last. */
  givenUp: z.array(z.object({ event: z.int().min(1), atMs: time })).max(givenUpKept),
})
/** How far a webhook is. It goes through the log, so that the next primary goes on there. */
export type Progress = z.infer<typeof progressSchema>

/** The problem with an address, as a sentence; null when there is none. */
export function urlProblem(url: string): string | null {
  const parsed = URL.parse(url)
  if (parsed === null || !/^https?:$/.test(parsed.protocol))
    return 'not an address such as https://example.com/souk'
  // Anybody who sees the settings would see it, and so would logs on the way.
  if (parsed.username !== '' || parsed.password !== '')
    return 'an address can’t have a password; check the signature instead'
  return parsed.hash === '' ? null : 'an address can’t have a part after #'
}

/** One attempt to tell of one event, and what came back. */
export const deliverySchema = z.object({
  at: text().max(40),
  /** Null for a test. */
  event: z.int().nullable(),
  type: text().max(60),
  /** Of the order or the account, or the handle of the product. */
  subject: text(),
  /** Null when no answer came. */
  status: z.int().nullable(),
  durationMs: z.number(),
  /** How the answer begins, or why there was none. */
  answer: text().max(1_000),
})
export type Delivery = z.infer<typeof deliverySchema>

/** The same for people. */
export const webhookStateSchema = z.object({
  /** Events that were begun and not accepted yet. */
  waiting: z.int().min(0),
  /** There are later ones, too. */
  hasMore: z.boolean(),
  /** The time of the oldest of them. */
  oldestAt: text().max(40).nullable(),
  /** Since when the receiver has accepted nothing that it was sent. */
  failingSince: text().max(40).nullable(),
  /** The newest events that were never accepted, and are not sent any more. */
  givenUp: z.array(z.object({ event: z.int(), at: text().max(40) })),
})
export type WebhookState = z.infer<typeof webhookStateSchema>

export type WebhookView = Pick<Webhook, 'url' | 'events' | 'off'> & {
  readonly name: string
  /** Null when the primary doesn't answer. */
  readonly state: WebhookState | null
}

export type WebhookWish = Pick<Webhook, 'url' | 'events'> & { readonly isOn: boolean }
