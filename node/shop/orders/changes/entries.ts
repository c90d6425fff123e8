/** Creates the fields that every new entry of an order's history has. */

import { formatInstant } from '#node/core/log/outcome.ts'
import type { EntryKind } from '#node/shop/orders/ledger/entry.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { TransitionBody } from './order-change.ts'

type Author = Pick<TransitionBody, 'user' | 'by'>

/** Returns when an entry was made, and by whom. */
export function describeAuthor({ user, by }: Author, atMs: number) {
  const actor = user === undefined ? 'admin' : 'user'
  return { at: formatInstant(atMs), by: actor, ...omitUndefined({ name: by }) } as const
}

/** Returns the fields that every entry has. The caller adds those of its kind. */
export function createEntry<Kind extends EntryKind>(kind: Kind, author: Author, atMs: number) {
  return { kind, ...describeAuthor(author, atMs) }
}

/** Like `createEntry`, for a change that the shop makes by itself, or that a payment provider reports. */
export function bySystem<Kind extends EntryKind>(kind: Kind, atMs: number) {
  return { kind, at: formatInstant(atMs), by: 'system' } as const
}
