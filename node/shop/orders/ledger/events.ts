/**
 * Reads an order's history as events. An event is an entry that knows its position, whether it was voided, and
 * the events that it completes or undoes. Code outside the ledger reads only events, which the linter enforces.
 */

import type { EntryFields, EntryKind, HistoryEntry } from './entry.ts'
import { listBareEntries, type HasHistory } from './history.ts'

/** The fields that have the index of an earlier entry. An event has that entry's event instead. */
interface Links {
  /** From a pending refund's outcome to its request, which has the credit. */
  request: EventOf<'refund-requested'> | undefined
  /** From a void or reversal of money to the payment, refund or chargeback. */
  reverses: Transfer
  /** From a void to the event whose credit, write-off or `returned` units no longer count. */
  voids: HistoryEvent
  /** From the arrival or waiver of a return to the credit that awaited the units. */
  returnOf: HistoryEvent
}
const links = ['request', 'reverses', 'voids', 'returnOf'] as const

type Linked<Entry> = {
  [Field in keyof Entry as Exclude<Field, 'effects'>]: Field extends keyof Links ? Links[Field] : Entry[Field]
}

/** One change of an order. `entry.ts` describes the kinds and their fields. */
export type HistoryEvent = Linked<HistoryEntry> & {
  /** The position in the history, from 0. It equals the order's revision before the event. */
  index: number
  /**
   * Whether the event's credit, write-off or `returned` units no longer count. Voiding a credit also voids
   * the arrival of its units, because the customer has them again. For voided money, see `listTransfers`.
   */
  isVoided: boolean
}

/** The events of some kinds. */
export type EventOf<Kind extends EntryKind> = Extract<HistoryEvent, { kind: Kind }>
/** Money that has really moved between the customer and the shop. */
export type Transfer = EventOf<'paid' | 'refunded' | 'charged-back'>

function toEvents(entries: readonly EntryFields[]): HistoryEvent[] {
  const voided = entries.flatMap(({ voids }) => voids ?? [])
  const events: HistoryEvent[] = []
  for (const [index, entry] of entries.entries()) {
    const isVoided = voided.includes(index) || voided.includes(entry.returnOf ?? -1)
    const event: Record<string, unknown> = { ...entry, index, isVoided }
    for (const link of links) if (entry[link] !== undefined) event[link] = events[entry[link] ?? -1]
    events.push(event as HistoryEvent)
  }
  return events
}

/** The events of each history that is still in memory. A change copies a history, and never mutates it. */
const linked = new WeakMap<object, HistoryEvent[]>()

/** Returns an order's events, oldest first. Repeated calls are cheap. */
export function listEvents(order: HasHistory): readonly HistoryEvent[] {
  return linked.getOrInsertComputed(order.history, () => toEvents(listBareEntries(order)))
}

/** Returns an order's events of the given kinds, oldest first. */
export function listEventsOf<Kind extends EntryKind>(order: HasHistory, ...kinds: Kind[]): EventOf<Kind>[] {
  return listEvents(order).filter((event): event is EventOf<Kind> => kinds.includes(event.kind as Kind))
}

/** Returns an order's latest event of the given kinds, or undefined. */
export function findLatest<Kind extends EntryKind>(order: HasHistory, ...kinds: Kind[]) {
  return listEventsOf(order, ...kinds).at(-1)
}

/** Returns an order's latest event. */
export function getLatest(order: HasHistory): HistoryEvent {
  return listEvents(order).at(-1)!
}

/** Returns an event's credit, or undefined if the event has no credit or the credit was voided. */
export function getCredit(event: HistoryEvent) {
  return 'credit' in event && !event.isVoided ? event.credit : undefined
}

/**
 * Returns the money that an event moves, or else the total of its credit, even if either was voided since.
 */
export function getAmount(event: HistoryEvent): number | undefined {
  return 'amount' in event ? event.amount : 'credit' in event ? event.credit?.total : undefined
}
