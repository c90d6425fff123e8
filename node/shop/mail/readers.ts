/**
 * The readers of the feed. Customers have five, so that no e-mail waits behind a backlog of PDFs or of
 * requests to subscribe or of an extension's e-mails, and no password reset behind a sale.
 */

import type { ReaderState } from '#node/shop/events/delivery/delivery.ts'
import { audiences, type Audience } from './mail.ts'

/** The names of the readers. */
export const mailReaders = [...audiences, 'invoices', 'accounts', 'subscribers', 'queued'] as const

/** Returns the reader that sends an audience's e-mails about a type of event. */
export function toReader(audience: Audience, type: string): string {
  if (audience === 'merchant') return audience
  if (type === 'invoice.issued') return 'invoices'
  if (type === 'mail.queued') return 'queued'
  if (type.startsWith('subscriber.')) return 'subscribers'
  return type.startsWith('account.') ? 'accounts' : audience
}

/** Returns who gets a reader's e-mails. */
export function toAudience(reader: string): Audience {
  return reader === 'merchant' ? 'merchant' : 'customer'
}

/** Returns the states of two readers as that of one queue. */
export function mergeStates(one: ReaderState, other: ReaderState): ReaderState {
  const earliest = (field: 'oldestAt' | 'failingSince'): string | null =>
    [one[field], other[field]].filter((at) => at !== null).toSorted()[0] ?? null
  return {
    waiting: one.waiting + other.waiting,
    deferred: one.deferred + other.deferred,
    hasMore: one.hasMore || other.hasMore,
    oldestAt: earliest('oldestAt'),
    failingSince: earliest('failingSince'),
    givenUp: [...one.givenUp, ...other.givenUp],
  }
}
