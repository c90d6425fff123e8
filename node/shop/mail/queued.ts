/**
 * The emails that extensions queue. Unlike Souk's own emails, they can't be rendered from an event, so
 * their content is stored. Each is a personal record of its recipient, which is exported and erased like
 * other personal data. The event `mail.queued` refers to that record.
 */

import { z } from 'zod'
import type { RecordsTable } from '#node/shop/records/records-table.ts'
import { dayMs } from '#util/durations.ts'
import { requestLocaleSchema, text } from '#util/id-schemas.ts'

/**
 * The record kind of queued emails. `records.write` rejects kinds with a dot, so only this module's commands
 * can change these records. The colon marks the kind as not built-in. Changes to built-in kinds count as
 * changed settings, which would cancel the deliveries being rendered whenever an email is queued.
 */
export const queuedKind = 'souk.mail:queued'
/**
 * How long a queued email is stored. During that time, another email with the same id is ignored as a
 * duplicate.
 */
export const queuedLifetimeMs = 7 * dayMs
/**
 * A new email is refused if this many emails (of any cause) are stored. The limit depends on the new
 * email's cause, so a flood caused by visitors leaves room for emails about purchases.
 */
export const queuedCountsMax = { visitor: 10_000, shop: 30_000, purchase: 50_000 }

/**
 * The event type for a queued email. Its subject is the erasure id of the email's record: an opaque id that
 * reveals nothing about the recipient.
 */
export const queuedEventTypes = ['mail.queued'] as const

/** An email without the shop's header and footer. */
export const queuedMailSchema = z.object({
  to: text().max(254),
  subject: text().min(1).max(200),
  text: text().min(1).max(10_000),
  links: z.array(z.object({ label: text().min(1).max(600), url: text().max(2_500) })).max(50),
  /**
   * What caused the email. Only emails about a `purchase` are exempt from the rate limits for unverified
   * addresses.
   */
  cause: z.enum(['visitor', 'shop', 'purchase']),
  /** For a `visitor`: a keyed hash of the IP address. */
  client: text().max(100).optional(),
  /** The language of the email's header and footer. */
  locale: requestLocaleSchema,
})
/** An email without the shop's header and footer. */
export type QueuedMail = z.infer<typeof queuedMailSchema>
type StoredMail = QueuedMail & { readonly queuedAtMs: number }

/**
 * Returns the queued email that a `mail.queued` event's `subject` identifies, or null if the email has
 * expired or was erased.
 */
export function findQueuedMail(records: RecordsTable, subject: string): QueuedMail | null {
  return JSON.parse(records.personal.get(subject)?.json ?? 'null') as StoredMail | null
}

/** Returns the ids of the emails that have expired at `nowMs`, among the `limit` oldest. */
export function listExpiredMails(records: RecordsTable, nowMs: number, limit: number): string[] {
  const isExpired = (id: string): boolean =>
    (JSON.parse(records.getJson(queuedKind, id)!) as StoredMail).queuedAtMs + queuedLifetimeMs <= nowMs
  return records
    .list(queuedKind, limit)
    .map(({ id }) => id)
    .filter(isExpired)
}
