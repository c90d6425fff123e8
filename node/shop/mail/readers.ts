/**
 * The readers of the event feed that send email. Each reader has its own queue. Emails to customers are
 * split among five readers, so that a backlog of one kind (invoice PDFs, subscription requests, an
 * extension's emails, or the orders of a sale) does not delay the others, such as password resets.
 */

import type { ReaderState } from '#node/shop/events/delivery/delivery.ts'
import { audiences, type Audience } from './mail.ts'

/** The names of the readers. */
export const mailReaders = [...audiences, 'invoices', 'accounts', 'subscribers', 'queued'] as const

/** Returns the reader that sends an audience's emails about a type of event. */
export function toReader(audience: Audience, type: string): string {
  if (audience === 'merchant') return audience
  if (type === 'invoice.issued') return 'invoices'
  if (type === 'mail.queued') return 'queued'
  if (type.startsWith('subscriber.')) return 'subscribers'
  return type.startsWith('account.') ? 'accounts' : audience
}

/** Returns who gets a reader's emails. */
export function toAudience(reader: string): Audience {
  return reader === 'merchant' ? 'merchant' : 'customer'
}

/** Combines the delivery states of two readers into one, for display as a single queue. */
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
