/**
 * The e-mails that extensions queue. No event of Souk's describes them, so each is stored as a personal
 * record of its recipient, which is exported and erased like any other. The event `mail.queued` names it.
 */

import { z } from 'zod'
import type { RecordsTable } from '#node/shop/records/records-table.ts'
import { dayMs } from '#util/durations.ts'
import { text } from '#util/id-schemas.ts'

/** The dot keeps `records.write` from changing it, and with the colon, no cache of settings follows it. */
export const queuedKind = 'souk.mail:queued'
/** How long an e-mail is kept, and so how long its id is remembered. */
export const queuedLifetimeMs = 7 * dayMs
/** An e-mail is refused while this many are kept. So a flood leaves room for those of a better cause. */
export const queuedCountsMax = { visitor: 10_000, shop: 30_000, purchase: 50_000 }

/** The subject of `mail.queued` is the erasure id of the e-mail's record. */
export const queuedEventTypes = ['mail.queued'] as const

/** An e-mail without the shop's header and footer. */
export const queuedMailSchema = z.object({
  to: text().max(254),
  subject: text().min(1).max(200),
  text: text().min(1).max(10_000),
  links: z.array(z.object({ label: text().min(1).max(600), url: text().max(2_500) })).max(50),
  /** Only a `purchase` is exempt from the limits on unverified addresses. */
  cause: z.enum(['visitor', 'shop', 'purchase']),
  /** For a `visitor`: a keyed hash of the IP address. */
  client: text().max(100).optional(),
})
/** An e-mail without the shop's header and footer. */
export type QueuedMail = z.infer<typeof queuedMailSchema>
type StoredMail = QueuedMail & { readonly queuedAtMs: number }

/** Returns the e-mail of an event's subject, or null if it has expired or was erased. */
export function findQueuedMail(records: RecordsTable, subject: string): QueuedMail | null {
  return JSON.parse(records.personal.get(subject)?.json ?? 'null') as StoredMail | null
}

/** Returns the ids of the oldest e-mails, as far as they have expired at `nowMs`. */
export function listExpiredMails(records: RecordsTable, nowMs: number, limit: number): string[] {
  const isExpired = (id: string): boolean =>
    (JSON.parse(records.getJson(queuedKind, id)!) as StoredMail).queuedAtMs + queuedLifetimeMs <= nowMs
  return records
    .list(queuedKind, limit)
    .map(({ id }) => id)
    .filter(isExpired)
}
