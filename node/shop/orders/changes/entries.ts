/** Creates the fields that every new entry of an order's history has. */

import { formatInstant } from '#node/core/log/outcome.ts'
import type { EntryKind, HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { TransitionBody, OrderChange, Plan } from './order-change.ts'

/**
 * Returns the common fields of a history entry: its kind, its time, and who made it. The caller adds any
 * amounts and items.
 */
export function createEntry<Kind extends EntryKind>(
  kind: Kind,
  { user, by }: Pick<TransitionBody, 'user' | 'by'>,
  atMs: number,
) {
  const actor = user === undefined ? 'admin' : 'user'
  return { kind, at: formatInstant(atMs), by: actor, ...omitUndefined({ name: by }) } as const
}

/** Like `createEntry`, for a change that the shop makes by itself, or that a payment provider reports. */
export function bySystem<Kind extends EntryKind>(kind: Kind, atMs: number) {
  return { kind, at: formatInstant(atMs), by: 'system' } as const
}

/** Returns the entry that records a planned change. */
export function toEntry(
  change: OrderChange & Pick<TransitionBody, 'user'>,
  plan: Plan,
  atMs: number,
): HistoryEntry {
  const { to, reference, restock } = change
  const entry = {
    ...createEntry(to as EntryKind, change, atMs),
    ...omitUndefined({ reference, restock }),
    ...plan,
  }
  return entry as HistoryEntry
}
