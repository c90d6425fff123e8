/** Decides in the log whether a refund that staff ask for is requested, sent or withdrawn. */

import { hash } from 'node:crypto'
import { sumBy } from 'es-toolkit/math'
import type { EntryPosition } from '#node/core/log/commands.ts'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { failed, succeeded } from '#node/core/module.ts'
import { applyTransition } from '#node/shop/orders/changes/apply-change.ts'
import { checkOptions, withCards } from '#node/shop/orders/changes/card-refunds.ts'
import { createEntry } from '#node/shop/orders/changes/entries.ts'
import type { TransitionBody } from '#node/shop/orders/changes/order-change.ts'
import {
  noSuchOrder,
  reject,
  checkRevision,
  toOutcome,
  type Changed,
} from '#node/shop/orders/changes/outcome.ts'
import { appendEntry, returnToCards, update } from '#node/shop/orders/changes/related-orders.ts'
import { checkSettlement, withSettlement } from '#node/shop/orders/changes/settlement.ts'
import { listEventsOf, type EventOf } from '#node/shop/orders/ledger/events.ts'
import { keepClosedShares, replacesClosedCard, sumCards } from '#node/shop/orders/ledger/gift-cards.ts'
import { getRevision } from '#node/shop/orders/ledger/history.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import { findByReference } from '#node/shop/orders/ledger/references.ts'
import { isRetryOfRequest } from '#node/shop/orders/ledger/retries.ts'
import { getOrderAtRevision, toEntry, withEntry } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { omitPersonalData } from '#node/shop/orders/personal-data.ts'
import { checkRestocking } from '#node/shop/orders/stock/restocking.ts'
import type { Currency } from '#util/currencies.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { OrderId } from '#util/ids.ts'
import { findRequest } from './apply-refunds.ts'
import {
  canWithdraw,
  findSession,
  isRefundBarred,
  listRefundable,
  withdrawnFailure,
  type Refund,
  type PaymentRecord,
} from './payment.ts'
import type { PaymentRows } from './payments-table.ts'
import { store } from './reports.ts'
import { getRefundStep, planGatewayRefund } from './rounding.ts'

/** The body of `payment.refund`. */
export type RefundRequest = Omit<
  TransitionBody,
  'to' | 'user' | 'shipment' | 'shipmentNumber' | 'ignoreHolds' | 'hasLeft' | 'ignoreLimits'
> & {
  reference: string
}

const disputedProblem =
  'the payment is disputed, and the bank may return it; send no money until the dispute is decided'

/**
 * Records that the primary is about to send a refund to the provider. Returns false, and the refund must not
 * be sent, if staff have withdrawn it or its order is in review.
 */
export function applyRefundSending(
  { payments, orders }: PaymentRows,
  { order, payment, token }: { order: OrderId; payment: string; token: string },
): ApplyOutcome<boolean> {
  if (isInReview(orders.get(order) ?? {})) return succeeded(false)
  const record = payments.get(order)
  const index = record.refunds.findIndex(
    (one) => one.payment === payment && one.token === token && one.status === 'requested',
  )
  if (index >= 0)
    payments.put({
      ...record,
      refunds: record.refunds.with(index, { ...record.refunds[index]!, isSent: true }),
    })
  return succeeded(index >= 0)
}

/**
 * Withdraws an order's refunds that have not been sent to the provider (see `canWithdraw`). Their credits
 * stay, so the shop owes the money again.
 */
export function applyRefundWithdrawal(
  tables: PaymentRows,
  { order: id, by, removed = [] }: { order: OrderId; by: string; removed?: string[] | undefined },
  position: EntryPosition,
): ApplyOutcome<boolean> {
  const before = tables.orders.get(id)
  if (before === null) return noSuchOrder
  const record = tables.payments.get(id)
  const isWithdrawn = (refund: Refund): boolean =>
    canWithdraw(refund, before, removed.includes(findSession(record, refund.payment)!.gateway))
  if (!record.refunds.some(isWithdrawn)) {
    const problem =
      'there is no refund to withdraw: the order has none pending, or it may already have reached the provider'
    return failed('conflict', problem, { status: before.status })
  }
  const entry = createEntry('refund-withdrawn', { by }, position.atMs)
  const refunds = record.refunds.map((refund): Refund => {
    if (!isWithdrawn(refund)) return refund
    appendEntry(
      tables,
      tables.orders.get(id)!,
      { ...entry, amount: refund.amount, request: findRequest(before, refund) },
      position,
    )
    return { ...refund, status: 'failed', recorded: 'failed', failure: withdrawnFailure }
  })
  return store(tables, { ...record, refunds }, before)
}

/**
 * Derives the prefix of a refund's token from the refund's reference. The token identifies the request at the
 * provider. The index of the history entry would not work as a prefix, because after a restore, the same
 * index can be used for another refund.
 */
function toTokenPrefix(reference: string): string {
  return `${hash('sha256', reference).slice(0, 16)}-`
}

/**
 * Splits the `money` of a refund request into one refund per payment, newest payment first. Any amount beyond what those
 * payments can still refund is left out, and so is a rest below `step`.
 */
function divideRefund(
  record: PaymentRecord,
  reference: string,
  request: NonNullable<Refund['request']>,
  money: number,
  step: number,
): Refund[] {
  const refunds: Refund[] = []
  let left = money - (request.total % step)
  for (const { payment, amount: refundable } of listRefundable(record)) {
    if (left === 0) break
    const amount = Math.min(left, refundable)
    const token = `${toTokenPrefix(reference)}${amount}`
    refunds.push({
      id: null,
      token,
      payment,
      amount,
      status: 'requested',
      failure: null,
      recorded: 'pending',
      request,
    })
    left -= amount
  }
  return refunds
}

/**
 * Handles a refund request whose reference was already used by an earlier request. It succeeds
 * without a change if it asks for the same refund, and fails otherwise.
 */
function repeatRequest(
  { refunds }: PaymentRecord,
  order: OrderRecord,
  body: RefundRequest,
  { index }: EventOf<'refund-requested'>,
  currency: Currency,
): Changed {
  const plan = planGatewayRefund({ ...body, to: 'refunded' }, getOrderAtRevision(order, index), currency)
  const total = refunds.find(({ request }) => request?.entry === index)?.request?.total
  const isSame =
    !('problem' in plan) &&
    isRetryOfRequest({ restock: body.restock, store: body.store, ...plan }, order, index, total)
  if (isSame) return succeeded(omitPersonalData(order))
  const problem = 'this reference is already used for another amount or other items'
  return reject({ problem, path: 'reference' }, order)
}

/**
 * Credits the order, and requests as much of the refund as the order's payments at gateways allow. Any rest
 * was paid in another way, such as by bank transfer, and stays due to the customer. Gift cards get their share at once. Idempotent per reference.
 */
export function applyRefundRequest(
  tables: PaymentRows,
  body: RefundRequest,
  position: EntryPosition,
): Changed {
  const { order: id, reference, revision, restock } = body
  const order = tables.orders.get(id)
  if (order === null) return noSuchOrder
  const { status } = order
  const currency = tables.currency.resolve(order.currency)
  const record = tables.payments.get(id)
  const known = listEventsOf(order, 'refund-requested').find((item) => item.reference === reference)
  if (known !== undefined) return repeatRequest(record, order, body, known, currency)
  if (record.refunds.some(({ token }) => token?.startsWith(toTokenPrefix(reference)))) {
    const problem = 'this refund was made before a restore, and is recorded under its id at the provider'
    return reject({ problem, path: 'reference' }, order)
  }
  // If this reference is already recorded as a manual refund, treat the request as a retry of that refund.
  // The first attempt may have run before the shop knew of the order's payment at the provider. If staff
  // have voided that refund, and the request has the current revision, the money must really be sent.
  const isRecorded = (['refunded', 'charged-back'] as const).some((to) => {
    const { index, isUndone } = findByReference(order, { to, reference })
    return index >= 0 && !(isUndone && revision === getRevision(order))
  })
  if (isRecorded) return applyTransition(tables, { ...body, to: 'refunded' }, position)
  const outdated = checkRevision(order, revision)
  if (outdated !== null) return outdated
  const change = { ...body, to: 'refunded' } as const
  const planned = withCards(
    tables,
    order,
    { ...change, keepsClosedShares: undefined },
    checkOptions(tables, change) ??
      checkSettlement(tables, order, change) ??
      planGatewayRefund(change, order, currency),
  )
  if ('problem' in planned) return reject(planned, order)
  const misplaced = checkRestocking(tables, order, body, () =>
    withEntry(order, toEntry(change, { ...planned, kind: 'refund-requested' })),
  )
  if (misplaced !== null) return reject(misplaced, order)
  const { giftCards = [], ...plan } = planned
  const amount = plan.amount! - sumCards(planned)
  // Store credit, and a refund that goes only to gift cards, need no provider.
  if (amount === 0 && giftCards.length > 0) return applyTransition(tables, change, position)
  if (isRefundBarred(record, order)) return failed('conflict', disputedProblem, { status })
  const request = { entry: getRevision(order), total: plan.amount! }
  const added = divideRefund(record, reference, request, amount, getRefundStep(order, currency))
  if (added.length === 0) {
    const problem =
      'nothing is left to refund at the provider; send the money another way, and record a manual refund'
    return reject({ problem, path: 'manual' }, order)
  }
  const entry = { ...createEntry('refund-requested', body, position.atMs), reference }
  const money = {
    ...plan,
    amount: sumBy(added, ({ amount }) => amount),
    ...omitUndefined({ restock, store: body.store }),
  }
  tables.payments.put({
    ...record,
    refunds: [...record.refunds, ...added],
    changedMs: tables.clusterTimeMs(),
  })
  const after = withSettlement(tables, order, withEntry(order, { ...money, ...entry }), body)
  const outcome = update(tables, order, after, position)
  // If the credit has canceled the order, the open cards already have their share.
  const isCancelled = tables.orders.getHead(id)!.status === 'cancelled'
  const shares = isCancelled ? giftCards.filter(replacesClosedCard) : giftCards
  if (shares.length === 0) return outcome
  returnToCards(tables, id, body.keepsClosedShares ? keepClosedShares(order, shares) : shares, position)
  return toOutcome(tables.orders.read(id), tables.orders.read(id))
}
