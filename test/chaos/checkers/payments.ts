/**
 * Compares the shop's books with the providers': every payment and chargeback is recorded once, and every
 * refund is made once (P21).
 */

import type { History } from '#test/chaos/history.ts'
import type { LedgerEntry, PaymentRecord, ProviderTransfer } from '#test/chaos/provider-records.ts'
import type { Checker, Violation } from './violation.ts'

function sum(items: readonly { readonly amount: number }[]): number {
  return items.reduce((total, { amount }) => total + amount, 0)
}

/**
 * Checks that the transfers at the providers and the entries that the shop made for them match one to one.
 */
function* match(
  what: string,
  transfers: readonly ProviderTransfer[],
  entries: readonly LedgerEntry[],
): Generator<string> {
  const byReference = Map.groupBy(entries, ({ reference }) => reference)
  for (const { id, order, amount } of transfers) {
    const own = byReference.get(id) ?? []
    byReference.delete(id)
    const [first] = own
    if (own.length !== 1) yield `${what} ${id} of order ${order} is recorded ${own.length} times`
    else if (first?.order !== order || first.amount !== amount)
      yield (
        `${what} ${id} is ${amount} for order ${order}, ` +
        `and recorded as ${first?.amount} for ${first?.order}`
      )
  }
  for (const id of byReference.keys()) yield `${what} ${id} is recorded, and no provider has it`
}

/** Returns whether an entry is a refund that a provider has refused, which only a dispute may cause. */
function isRefusal({ disputes }: PaymentRecord, { order, status, by, reference }: LedgerEntry): boolean {
  const isDisputed = disputes.some((one) => one.order === order)
  return isDisputed && status === 'refund-failed' && by === 'system' && reference === ''
}

/** Checks that each dispute has taken the same on both sides, and that only a lost one holds its order. */
function* checkDisputes({ disputes, entries, held }: PaymentRecord): Generator<string> {
  const chargebacks = entries.filter(({ by, isChargeback }) => by === 'system' && isChargeback)
  for (const { id, order, amount } of disputes) {
    const own = chargebacks.filter((one) => one.reference === id && one.order === order)
    const booked = own.reduce((total, one) => total + (one.status === 'refunded' ? 1 : -1) * one.amount, 0)
    if (booked !== amount)
      yield `dispute ${id} of order ${order} has taken ${amount}, and ${booked} is recorded`
  }
  for (const { order, reference } of chargebacks)
    if (!disputes.some((one) => one.id === reference && one.order === order))
      yield `chargeback ${reference} is recorded, and no provider has it`
  for (const order of held)
    if (sum(disputes.filter((one) => one.order === order)) === 0)
      yield `order ${order} is held, and has lost no dispute`
}

/**
 * Checks that the providers got as much to refund as staff requested. It does not rely on the shop's keys or
 * metadata.
 */
function* checkRequests(record: PaymentRecord): Generator<string> {
  const { entries } = record
  const refunds = record.refunds.filter(({ isAgreed }) => isAgreed !== true)
  const refusals = entries.filter((entry) => isRefusal(record, entry))
  const requests = entries.filter(({ status, by }) => status === 'refund-requested' && by === 'admin')
  for (const order of new Set([...requests, ...refunds].map((one) => one.order))) {
    const refused = sum(refusals.filter((one) => one.order === order))
    const requested = sum(requests.filter((one) => one.order === order)) - refused
    const made = sum(refunds.filter((one) => one.order === order))
    if (requested !== made)
      yield `order ${order} requested refunds of ${requested}, and the providers made ${made}`
  }
}

/** Returns a sentence for each difference between the shop's books and the providers'. */
export function compareWithProviders(record: PaymentRecord): string[] {
  const recorded = (status: string): LedgerEntry[] =>
    record.entries.filter(
      (entry) =>
        entry.status === status && entry.by === 'system' && !entry.isChargeback && !isRefusal(record, entry),
    )
  const refunds = (status: string): ProviderTransfer[] =>
    record.refunds.filter((one) => one.status === status)
  return [
    ...match('payment', record.payments, recorded('paid')),
    ...match('refund', refunds('succeeded'), recorded('refunded')),
    ...match('failed refund', refunds('failed'), recorded('refund-failed')),
    ...checkRequests(record),
    ...checkDisputes(record),
  ]
}

/** Checks that a refund is in its order's history once if it was acknowledged, and else at most once. */
function* checkReferences({ operations }: History, { entries }: PaymentRecord): Generator<string> {
  const refunds = entries.filter(({ status, by }) => status.startsWith('refund') && by === 'admin')
  const byReference = Map.groupBy(refunds, ({ reference }) => reference)
  for (const [reference, { length }] of byReference)
    if (length > 1) yield `refund ${reference} was accepted ${length} times`
  for (const { kind, outcome, input } of operations)
    if (kind === 'order.refund' && outcome === 'ok' && !byReference.has(input.key ?? ''))
      yield `refund ${input.key} was acknowledged, and is lost`
}

function check(history: History): Violation[] {
  return history.final('payments').flatMap(({ record, atMs }) => {
    const found = [...compareWithProviders(record), ...checkReferences(history, record)]
    const { crashed } = record.webhooks
    return [
      ...found.map((text) => ({ guarantee: 'P21', text, atMs })),
      ...(crashed === 0 ? [] : [{ guarantee: 'P9', text: `${crashed} webhooks of providers got 500`, atMs }]),
    ]
  })
}

/** The checker of P21. */
export const payments: Checker = { name: 'payments', check }
