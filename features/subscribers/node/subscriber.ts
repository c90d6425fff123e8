import { z } from 'zod'
import { dayMs } from '#util/durations.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'

/** How long the link that confirms a request works. A limited e-mail waits as long. */
export const requestLifetimeMs = 3 * dayMs
/** The most unconfirmed requests. */
export const requestsMax = 10_000
/** The most subscribers in a page, or in one command of an import. */
export const subscribersPerPageMax = 200
/** The length limit of the wording of a consent, in characters. */
export const wordingLengthMax = 1_000

/** `pending` has never confirmed. Only `subscribed` may get campaigns. */
export const subscriberStatuses = ['subscribed', 'unsubscribed', 'pending'] as const
/** A subscriber's id. It has the form of an order's, with which a restore repeats an erasure. */
export const subscriberIdSchema = orderIdSchema
/** The random part of a link. */
export const secretSchema = text().max(40)

/** What somebody has agreed to, where and when. */
export const consentSchema = z.object({
  source: z.enum(['checkout', 'footer', 'api', 'import']),
  /** The text that was shown. For an import, what staff say about the consent. */
  wording: text().max(wordingLengthMax),
  /** When it was asked for or imported. */
  requestedAt: text(),
})

export const subscriberSchema = consentSchema.extend({
  id: subscriberIdSchema,
  email: text().max(254),
  status: z.enum(subscriberStatuses),
  /** Null until it is confirmed, and if an import does not say. */
  confirmedAt: text().nullable(),
  unsubscribedAt: text().nullable(),
  /** It never changes, so the links in old campaigns keep working. */
  unsubscribeSecret: secretSchema,
  /** The secret of the last request. It stays after the confirmation, so that one can be repeated. */
  confirmSecret: secretSchema.nullable(),
  /** The unconfirmed request. `client` is a keyed hash of its IP address, for the limits on e-mail. */
  request: consentSchema.extend({ client: text().max(100), atMs: z.number() }).nullable(),
})
/** An address that is on the mailing list, has left it, or has asked to join it. */
export type Subscriber = z.infer<typeof subscriberSchema>

/** The query for a page of subscribers, newest first. */
export const subscriberQuerySchema = z.object({
  status: z.enum(subscriberStatuses),
  cursor: z.int().optional(),
  limit: z.int().min(1).max(subscribersPerPageMax),
})
/** A page of subscribers. `next` is the cursor of the following one. */
export type SubscriberPage = { items: Subscriber[]; next: number | null }

/** Returns whether a request can still be confirmed at `nowMs`. */
export function isOpen(
  request: Subscriber['request'],
  nowMs: number,
): request is NonNullable<typeof request> {
  return request !== null && nowMs < request.atMs + requestLifetimeMs
}

/** An address of an import. `email` comes from `toStoredEmail`. */
export type ImportedAddress = Pick<Subscriber, 'email' | 'confirmedAt'> & { readonly isSubscribed: boolean }
/** What a link does. */
export type LinkKind = 'confirm' | 'unsubscribe'

/** Returns the token of a subscriber's link. It is stored, so it outlasts the cluster's keys. */
export function toLinkToken(subscriber: Subscriber, kind: LinkKind): string {
  return `${subscriber.id}.${subscriber[`${kind}Secret`]}`
}

/** The events about a subscriber. Their subject is its id. */
export const subscriberEventTypes = [
  'subscriber.requested',
  'subscriber.subscribed',
  'subscriber.unsubscribed',
  'subscriber.deleted',
] as const
