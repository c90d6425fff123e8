import { z } from 'zod'
import { dayMs } from '#util/durations.ts'
import { requestLocaleSchema, orderIdSchema, text } from '#util/id-schemas.ts'

/**
 * How long the link that confirms a subscription is valid. If a rate limit delays the confirmation email,
 * the mail queue retains it for the same time.
 */
export const requestLifetimeMs = 3 * dayMs
/**
 * The maximum number of unconfirmed requests to subscribe. Beyond it, each new request replaces the oldest.
 */
export const requestsMax = 10_000
/** The most subscribers in a page, or in one command of an import. */
export const subscribersPerPageMax = 200
/** The length limit of the wording of a consent, in characters. */
export const wordingLengthMax = 1_000

/**
 * The statuses of a subscriber. `pending` means that the address has never been confirmed. Only `subscribed`
 * addresses may be sent marketing emails.
 */
export const subscriberStatuses = ['subscribed', 'unsubscribed', 'pending'] as const
/**
 * A subscriber's id. It has the format of an order id, because an erasure records it in its list of erased
 * order ids. That list is used to repeat the erasure after a backup is restored.
 */
export const subscriberIdSchema = orderIdSchema
/** The random secret in a confirmation or unsubscribe link. */
export const secretSchema = text().max(40)

/** A person's consent to the mailing list: where they gave it, its text, and when. */
export const consentSchema = z.object({
  source: z.enum(['checkout', 'footer', 'api', 'import']),
  /**
   * The consent text that the person was shown. For an imported address, it is staff's description of how the
   * person consented.
   */
  wording: text().max(wordingLengthMax),
  /** When the person asked to subscribe, or when the address was imported. */
  requestedAt: text(),
})

export const subscriberSchema = consentSchema.extend({
  id: subscriberIdSchema,
  email: text().max(254),
  status: z.enum(subscriberStatuses),
  /** When the person confirmed. Null before then, and for an imported address whose file had no such time. */
  confirmedAt: text().nullable(),
  unsubscribedAt: text().nullable(),
  /** The language of the confirmed request, unless that is the shop's own. */
  locale: requestLocaleSchema,
  /** The secret in the unsubscribe link. It never changes, so the links in old emails keep working. */
  unsubscribeSecret: secretSchema,
  /**
   * The secret in the latest confirmation link. It is retained after the confirmation, so that clicking the
   * link again still succeeds.
   */
  confirmSecret: secretSchema.nullable(),
  /**
   * The pending request to subscribe, or null. `client` is a keyed hash of the requester's IP address, used
   * to rate-limit confirmation emails. `locale` is the language of the form, and so of that email.
   */
  request: consentSchema
    .extend({ client: text().max(100), atMs: z.number(), locale: requestLocaleSchema })
    .nullable(),
})
/** An email address that is subscribed to the mailing list, has unsubscribed, or has asked to subscribe. */
export type Subscriber = z.infer<typeof subscriberSchema>

/** The query for a page of subscribers, newest first. */
export const subscriberQuerySchema = z.object({
  status: z.enum(subscriberStatuses),
  cursor: z.int().optional(),
  limit: z.int().min(1).max(subscribersPerPageMax),
})
/** A page of subscribers. `next` is the cursor of the following one. */
export type SubscriberPage = { items: Subscriber[]; next: number | null }

/** Returns whether a request to subscribe exists and has not expired at `nowMs`. */
export function isOpen(
  request: Subscriber['request'],
  nowMs: number,
): request is NonNullable<typeof request> {
  return request !== null && nowMs < request.atMs + requestLifetimeMs
}

/**
 * What a file says about a person beyond the address: the language, and in Souk's own export also the record
 * of the consent and the parts of the unsubscribe link.
 */
export const importedDetailsSchema = subscriberSchema
  .pick({ locale: true, source: true, wording: true, requestedAt: true, unsubscribedAt: true })
  .partial()
  .extend({ link: subscriberSchema.pick({ id: true, unsubscribeSecret: true }).optional() })
/** What a file says about a person beyond the address. */
export type ImportedDetails = z.infer<typeof importedDetailsSchema>

/** An address from a subscriber import. `email` must be normalized with `toStoredEmail`. */
export type ImportedAddress = Pick<Subscriber, 'email' | 'confirmedAt'> & {
  readonly isSubscribed: boolean
  readonly details?: ImportedDetails | undefined
}
/** What a link does. */
export type LinkKind = 'confirm' | 'unsubscribe'

/**
 * Returns the token for a subscriber's confirmation or unsubscribe link. It contains a stored secret and no
 * signature, so it stays valid when the cluster's signing keys change.
 */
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

/**
 * The outcome of importing an address. `left` means that the address was not subscribed, because it had
 * unsubscribed earlier. `erased` means that the address was skipped, because its owner's data was erased.
 */
export const importOutcomeSchema = z.enum(['subscribed', 'unsubscribed', 'unchanged', 'left', 'erased'])
/** The outcome of importing an address. */
export type ImportOutcome = z.infer<typeof importOutcomeSchema>
