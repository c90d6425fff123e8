/** The rules for voiding what staff have recorded by mistake: money, a credit or a write-off. */

import { omitUndefined } from '../../util/id-schemas.ts'
import type { Credit } from '../quotes/credits.ts'
import { getCashLedger, getExpectedLedger, getLedger, isSale, omitVoided } from './ledger.ts'
import type { OrderChange, Plan, Rejection } from './order-change.ts'
import type { HistoryEntry, OrderRecord } from './order.ts'
import { listVoidable } from './references.ts'

/** Returns whether a later entry would have been another one without this credit. */
function dependsOn(later: HistoryEntry, { lines, shipping }: Credit): boolean {
  const { status, credit, shipment } = later
  if (status === 'edited') return true
  if (status === 'shipped' || (later.lines ?? shipment) !== undefined)
    return status !== 'changed' && lines.some(({ quantity }) => quantity > 0)
  if (credit === undefined) return false
  const isShortened = credit.unassigned?.some(({ net, tax }) => net + tax < 0) ?? false
  const sharesLine = credit.lines.some(({ line }) => lines.some((one) => one.line === line))
  return isShortened || sharesLine || (credit.shipping !== null && shipping !== null)
}

/** Plans that the credit or the write-off of the history entry at `index` no longer counts. */
export function planEntryVoid(index: number, order: OrderRecord): Plan | Rejection {
  const [entry, ...later] = omitVoided(order.history).slice(index)
  const { writtenOff, refunding } = getLedger(order)
  if (entry?.status === 'written-off' && writtenOff > 0) return { voids: index }
  const { credit, status, exchange } = entry ?? {}
  if (credit === undefined || status === 'edited' || exchange !== undefined)
    return { problem: 'this entry is no credit or write-off that can be voided' }
  if (refunding > 0) return { problem: 'a refund of the order is still in progress' }
  const voiding = { status: 'voided', at: '', by: 'admin', voids: index } as const
  const after = getLedger({ ...order, history: [...order.history, voiding] })
  return isSale(after.status) && !later.some((one) => dependsOn(one, credit))
    ? { voids: index }
    : { problem: 'a later change of the order builds on this credit' }
}

function planRefundVoid(entry: HistoryEntry, order: OrderRecord, keepsCredit: boolean): Plan {
  const { amount = 0, isChargeback } = entry
  const plan = { status: 'refund-failed', amount, ...omitUndefined({ isChargeback }) } as const
  // If nothing becomes due, another refund has taken this one's place, and needs its credit.
  if (keepsCredit || getExpectedLedger(order).balance >= amount) return plan
  const undone = planEntryVoid(order.history.indexOf(entry), order)
  return 'problem' in undone ? plan : { ...plan, ...undone }
}

/** Plans the void of a payment, a refund or a chargeback. That of a refund includes its credit, if it can. */
export function planMoneyVoid(change: OrderChange, order: OrderRecord): Plan | Rejection {
  const name = change.to === 'payment-voided' ? 'paid' : 'refunded'
  const entry = listVoidable(order).find((one) => one.status === name && one.reference === change.reference)
  if (entry === undefined)
    return { problem: 'staff have recorded no such payment or refund for this order', path: 'reference' }
  if (name === 'refunded') return planRefundVoid(entry, order, change.keepsCredit === true)
  const { amount = 0 } = entry
  const { paid, refunded } = getCashLedger(order, getExpectedLedger(order))
  const isKept = amount === 0 ? getLedger(order).zeroPayments > 0 : amount <= paid - refunded
  return isKept
    ? { amount }
    : { problem: 'this payment was refunded; void the refund, or record a chargeback' }
}
