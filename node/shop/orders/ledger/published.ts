/**
 * How programs see an order's history. The API, the events and the audit log have fewer names than there are kinds
 * of entries, and the API tells those kinds apart by further fields. Programs rely on all of that.
 */

import type { EntryFields, EntryKind, HistoryEntry, Claim } from './entry.ts'
import { listEvents } from './events.ts'
import { listEntries, type HasHistory, type LedgerOrder } from './history.ts'
import { isAborted, isOpenStatus, listSteps } from './ledger.ts'
import type { OldEntry } from './old-shape/schema.ts'

/** The name under which an entry is published. */
export type PublishedName = OldEntry['status']
/** An entry as the API has it, but with amounts as plain numbers. */
export type PublishedEntry = Omit<OldEntry, 'wasPending' | 'request'> & {
  settles?: Claim[]
  store?: string
  receivedOn?: string
  returnRequest?: Claim & { action: string }
}

/** The kinds that are not published under their own name. */
const published: {
  readonly [Kind in Exclude<EntryKind, PublishedName>]: Pick<PublishedEntry, 'status'> &
    Partial<PublishedEntry>
} = {
  expired: { status: 'cancelled' },
  'contact-changed': { status: 'changed' },
  'method-changed': { status: 'changed' },
  'tracking-changed': { status: 'changed' },
  'payment-failed': { status: 'changed', isPaymentFailure: true },
  collected: { status: 'changed', isCollected: true },
  'return-requested': { status: 'changed' },
  'return-cancelled': { status: 'changed' },
  'return-declined': { status: 'changed' },
  'return-closed': { status: 'changed' },
  'return-reopened': { status: 'changed' },
  repriced: { status: 'edited' },
  'charged-back': { status: 'refunded', isChargeback: true },
  'chargeback-reversed': { status: 'refund-failed', isChargeback: true },
  'chargeback-voided': { status: 'refund-failed', isChargeback: true },
  'refund-withdrawn': { status: 'refund-failed' },
  'refund-reversed': { status: 'refund-failed' },
  'refund-voided': { status: 'refund-failed' },
  // If these take money from the order, they are `refunded` instead.
  exchanged: { status: 'credited' },
  offset: { status: 'paid' },
  ready: { status: 'shipped' },
  'partially-ready': { status: 'partially-shipped' },
  completed: { status: 'shipped' },
  'overshipment-restocked': { status: 'shipment-cancelled' },
  'credit-voided': { status: 'voided' },
  'return-voided': { status: 'voided' },
  'write-off-voided': { status: 'voided' },
  'return-awaited': { status: 'voided' },
}

function publishKind({ kind, amount = 0 }: { kind: EntryKind; amount?: number | undefined }) {
  if (kind === 'exchanged' ? amount > 0 : kind === 'offset' && amount < 0)
    return { status: 'refunded' } as const
  return kind in published ? published[kind as keyof typeof published] : { status: kind as PublishedName }
}

/**
 * Returns the name under which an entry is published to webhooks, the audit log and metrics. Several kinds share
 * a name, so don't use it to tell entries apart.
 * @param index By default, the latest entry. The entry must exist.
 */
export function getPublishedName(order: HasHistory, index = -1): PublishedName {
  return publishKind(listEvents(order).at(index)!).status
}

/**
 * Returns `cancelled` or `paid` if the latest entry gave the order that status as a side effect, and null
 * otherwise. For example, a credit for the unpaid rest makes an order `paid`.
 */
export function findImpliedStatus(order: LedgerOrder): 'cancelled' | 'paid' | null {
  const { index, before, status } = listSteps(order).at(-1)!
  const event = listEvents(order)[index]!
  const isNew = event.kind === 'reopened' || 'voids' in event || (isOpenStatus(before) && status !== before)
  return isNew && status !== getPublishedName(order) && (status === 'cancelled' || status === 'paid')
    ? status
    : null
}

/**
 * Returns the API's `keepsLines`. On an edit, it says that the lines stay. With `exchange`, it says that the entry
 * leaves an open order without money or value, but cancels none of its units.
 */
function keepsLines(order: LedgerOrder, entry: HistoryEntry, index: number): boolean {
  if ('previous' in entry) return !entry.replacesLines
  if (!('exchange' in entry) || entry.effects?.units?.cancelled) return false
  const { before, status, paid, refunded, balance, zeroPayments } = listSteps(order)[index]!
  const isDrained =
    entry.effects?.money?.refunded !== undefined && paid === refunded && balance === 0 && zeroPayments === 0
  return isAborted(before, status) || (isOpenStatus(before) && isDrained)
}

/** Returns an order's history as the API has it. */
export function publishHistory(order: LedgerOrder): PublishedEntry[] {
  return listEntries(order).map((entry, index) => {
    const {
      kind,
      claim,
      effects: _effects,
      request: _request,
      reverses: _reverses,
      replacesLines: _replacesLines,
      isUncollected: _isUncollected,
      previousMethod: _previousMethod,
      ...rest
    }: EntryFields = entry
    const result = { ...publishKind(entry), ...rest } as PublishedEntry
    if (rest.lines) delete result.shipment
    if (kind === 'offset') result.amount = Math.abs(rest.amount!)
    if (claim) result.returnRequest = { ...claim, action: entry.kind.replace('return-', '') }
    if (keepsLines(order, entry, index)) result.keepsLines = true
    return result
  })
}
