/**
 * Turns entries of the old shape into today's kinds. It says what those entries meant when they were written, so
 * never change it for a new rule. `effects-reader.ts` adds their effects.
 */

import type { EntryFields, EntryKind, HistoryEntry } from '#node/shop/orders/ledger/entry.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OldEntry } from './schema.ts'

/** Returns whether a history has the old shape. */
export function hasOldShape(history: OrderRecord['history']): history is OldEntry[] {
  return history.length > 0 && !('kind' in history[0]!)
}

function classify(entry: OldEntry, earlier: readonly HistoryEntry[], isPickup: boolean): EntryKind {
  const { status, isChargeback } = entry
  const isAutomatic = entry.by === 'system'
  if (entry.exchange) return entry.credit ? 'exchanged' : 'offset'
  switch (status) {
    case 'cancelled':
      return isAutomatic ? 'expired' : status
    case 'edited':
      return isAutomatic ? 'repriced' : status
    case 'refunded':
      return isChargeback ? 'charged-back' : status
    case 'refund-failed':
      if (isChargeback) return isAutomatic ? 'chargeback-reversed' : 'chargeback-voided'
      if (entry.wasPending) return isAutomatic ? status : 'refund-withdrawn'
      return isAutomatic ? 'refund-reversed' : 'refund-voided'
    case 'shipped':
      return entry.lines ? (isPickup ? 'ready' : status) : 'completed'
    case 'partially-shipped':
      return isPickup ? 'partially-ready' : status
    case 'shipment-cancelled':
      return entry.overshipped ? 'overshipment-restocked' : status
    case 'changed':
      if (entry.isPaymentFailure) return 'payment-failed'
      if (entry.isCollected) return 'collected'
      return entry.paymentMethod ? 'method-changed' : entry.shipment ? 'tracking-changed' : 'contact-changed'
    case 'voided': {
      const voided = earlier[entry.voids!]!
      if (voided.kind === 'written-off') return 'write-off-voided'
      if (voided.kind === 'exchanged') return 'return-voided'
      return 'credit' in voided ? 'credit-voided' : 'return-awaited'
    }
    default:
      return status
  }
}

/**
 * Returns the request of a pending refund's outcome. The outcome names a request by staff. A refund that
 * began at the gateway has the same reference in both entries. An outcome from below feature level 3 may have
 * neither. It is matched by its amount, but only if a single open request has that amount.
 */
function findRequest(
  { request, reference, amount }: OldEntry,
  earlier: readonly EntryFields[],
): number | null {
  if (request !== undefined) return request
  const completed = new Set(earlier.map((entry) => entry.request))
  const open = earlier.flatMap((entry, index) =>
    entry.kind === 'refund-requested' && entry.amount === amount && !completed.has(index) ? index : [],
  )
  return open.find((index) => earlier[index]!.reference === reference || open.length === 1) ?? null
}

/** Returns the payment, refund or chargeback that an entry reverses, or -1. Both have the same reference. */
function findReversed({ status, by, reference, isChargeback }: OldEntry, earlier: readonly HistoryEntry[]) {
  if (status !== 'payment-voided' && status !== 'refund-failed') return -1
  const kind = status === 'payment-voided' ? 'paid' : isChargeback ? 'charged-back' : 'refunded'
  return earlier.findLastIndex(
    (entry) => entry.kind === kind && entry.reference === reference && entry.by === by,
  )
}

/** Returns old entries with today's kinds and fields, but without effects. */
export function readOldEntries(history: readonly OldEntry[], isPickup: boolean): HistoryEntry[] {
  const entries: HistoryEntry[] = []
  let shipments = 0
  for (const old of history) {
    const {
      status,
      wasPending,
      keepsLines,
      isChargeback: _isChargeback,
      isPaymentFailure: _isPaymentFailure,
      isCollected: _isCollected,
      ...fields
    } = old
    const entry: EntryFields = { kind: classify(old, entries, isPickup), ...fields }
    const reverses = findReversed(old, entries)
    if (wasPending) entry.request = findRequest(old, entries)
    else if (reverses >= 0) entry.reverses = reverses
    if (old.lines) entry.shipment = ++shipments
    if (status === 'edited' && !keepsLines) entry.replacesLines = true
    if (entry.kind === 'offset' && status === 'refunded') entry.amount = -old.amount!
    entries.push(entry as HistoryEntry)
  }
  return entries
}
