/**
 * Works out which refunds and disputes a PayPal payment has. PayPal's order lists real refunds, the holds of
 * disputes and their settlements all as refunds. Only a dispute or an event that names such an item reveals
 * what it is. See docs/internals/stand-ins.md for the sources.
 */

import type { GatewayDispute, GatewayHost, GatewayPayment, Turn } from '#node/shop/payments/gateway.ts'
import {
  findToken,
  isHeld,
  listPayments,
  readAmount,
  toWords,
  transactionIdPattern,
  type Dispute,
  type Money,
  type Order,
  type Refund,
} from './paypal-objects.ts'

/**
 * The data that PayPal returns about a payment. A dispute is null if it is known to exist, but can't be read.
 */
type Shown = {
  readonly unit: Order['purchase_units'][number]
  readonly disputes: readonly (Dispute | null)[]
  readonly reversals: readonly Refund[]
}

const reversalsMax = 20
const turns: Record<string, Turn> = {
  OPEN: 'merchant',
  WAITING_FOR_SELLER_RESPONSE: 'merchant',
  WAITING_FOR_BUYER_RESPONSE: 'shopper',
}
/** Matches the reasons of a dispute outcome that the merchant has offered or agreed to. */
const agreedPattern = /^(INQUIRY_OFFER|PARTIAL_REFUND|SELLER_(AGREED|ISSUED|ACCEPTED))_/
const buyerOutcomes = new Set(['RESOLVED_BUYER_FAVOUR', 'ACCEPTED'])
/**
 * The dispute outcomes in which the seller keeps the money. With `RESOLVED_WITH_PAYOUT`, PayPal pays the
 * buyer from its own funds.
 */
const sellerOutcomes = new Set([
  'RESOLVED_SELLER_FAVOUR',
  'RESOLVED_WITH_PAYOUT',
  'CANCELED_BY_BUYER',
  'DENIED',
  'NONE',
])

/**
 * Returns whether an item in the order's list of refunds was created by Souk, or is already recorded as a
 * refund.
 */
export function isKnownRefund(refund: Refund, { recorded, disputes }: GatewayPayment): boolean {
  return findToken(refund) !== null || (recorded.includes(refund.id) && !disputes.includes(refund.id))
}

/**
 * Returns whether an item in the PayPal order's list of refunds is not a refund, but money that PayPal has
 * frozen for a dispute (a hold). An item counts as a hold if Souk doesn't know it and it isn't completed. The
 * exception is an eCheck, the only real refund that can be pending or failed.
 */
export function isHold(refund: Refund, payment: GatewayPayment): boolean {
  const isReal = refund.status === 'COMPLETED' || refund.status_details?.reason === 'ECHECK'
  return !isReal && !isKnownRefund(refund, payment)
}

/**
 * Returns whether a refund was created before a dispute, in which case it can't be that dispute's settlement.
 */
function precedes({ create_time: time = '' }: Refund, dispute: Dispute): boolean {
  return Date.parse(time) < Date.parse(dispute.create_time)
}

function listNamed({ refund_details: details }: Dispute): string[] {
  return details?.transactions?.map(({ id }) => id) ?? []
}

function hasAdjudication({ adjudications = [] }: Dispute, type: string): boolean {
  return adjudications.some((one) => one.type === type)
}

/** Returns the movements of the merchant's money, without holds and fees. */
function listMovements({ fund_movements: movements, money_movements: older = [] }: Dispute) {
  return (movements ?? older).filter(({ party, affected_party: affected = '', reason }) => {
    return ['SELLER', 'RECEIVER'].includes(party ?? affected) && !/^HOLD_|_FEE$/.test(reason)
  })
}

/** Returns the sum in minor units, or NaN if an amount is missing or in another currency. */
function sumMoney(host: GatewayHost, amounts: readonly (Money | undefined)[]): number {
  return amounts.reduce(
    (total, money) =>
      money?.currency_code === host.currency.code ? total + readAmount(host, money) : Number.NaN,
    0,
  )
}

/**
 * Returns how much money a dispute has taken from the merchant, not counting `refunds`. Returns NaN if one of
 * the dispute's money movements is of an unknown kind, or may belong to another payment.
 */
function sumTaken(host: GatewayHost, dispute: Dispute, refunds: readonly Refund[]): number {
  const movements = listMovements(dispute)
  if (movements.length === 0) return 0
  const isKnown = movements.every(({ reason }) => reason === 'DISPUTE_SETTLEMENT')
  if (!isKnown || listPayments(dispute).length > 1) return Number.NaN
  const sumOf = (wanted: string): number =>
    sumMoney(
      host,
      movements.filter(({ type }) => type === wanted).map(({ amount }) => amount),
    )
  const debited = sumOf('DEBIT')
  const others = (dispute.refund_details?.transactions ?? [])
    .filter(({ id }) => refunds.every((one) => one.id !== id))
    .flatMap(({ gross_amount: amount }) => amount ?? [])
  const refunded = refunds.filter((one) => !precedes(one, dispute)).map(({ amount }) => amount)
  // A refund may also appear among the dispute's debits, and must not be counted twice. So subtract the
  // refunds from the debits. Subtract at most the part of the debits that the dispute's other transactions
  // don't account for.
  const counted = Math.min(sumMoney(host, refunded), Math.max(0, debited - sumMoney(host, others)))
  return debited - counted - sumOf('CREDIT')
}

function hasAgreement({ status, dispute_outcome: outcome }: Dispute): boolean {
  return status === 'RESOLVED' && agreedPattern.test(outcome?.outcome_reason ?? '')
}

function isAgreed(dispute: Dispute): boolean {
  return hasAgreement(dispute) && !hasAdjudication(dispute, 'RECOVER_FROM_SELLER')
}

/**
 * Returns the status of a resolved dispute. It is `unclear` if PayPal's outcome code contradicts `taken`, the
 * money that the dispute has taken from the merchant.
 */
function readOutcome(dispute: Dispute, taken: number, hasRefund: boolean): GatewayDispute['status'] {
  const {
    outcome_code: code = '',
    outcome_reason: why = '',
    amount_refunded: refunded,
  } = dispute.dispute_outcome ?? {}
  if (taken > 0) return buyerOutcomes.has(code) && !isAgreed(dispute) ? 'lost' : 'unclear'
  if (sellerOutcomes.has(code)) return 'won'
  if (!buyerOutcomes.has(code)) return 'unclear'
  if (hasRefund) return 'refunded'
  // The buyer won, but no money was taken. That counts as won for the merchant only if there is an
  // explanation: the merchant sent a replacement, or PayPal paid the buyer itself.
  const isFree = isAgreed(dispute)
    ? Number(refunded?.value ?? 0) === 0 && !why.includes('REFUND')
    : hasAdjudication(dispute, 'PAYOUT_TO_BUYER') && !hasAdjudication(dispute, 'RECOVER_FROM_SELLER')
  return isFree ? 'won' : 'unclear'
}

/**
 * Returns whether Souk may already have recorded the money that a dispute has taken, as a separate reversal
 * or refund. `own` has the ids of the transactions that are known to belong to the dispute.
 */
function mayBeBooked(
  payment: GatewayPayment,
  shown: Shown,
  remote: Dispute,
  own: readonly string[],
): boolean {
  if (payment.disputes.some((id) => transactionIdPattern.test(id) && !own.includes(id))) return true
  if (listNamed(remote).length > 0) return false
  return (shown.unit.payments?.refunds ?? []).some((one) => {
    const isReported = findToken(one) === null && isKnownRefund(one, payment)
    return isReported && one.status === 'COMPLETED' && !precedes(one, remote)
  })
}

/**
 * Returns the dispute's transactions from before PayPal's first decision against the merchant, except for
 * known reversals. If the dispute also has a later transaction, the caller treats these earlier ones as
 * refunds. That happens when a dispute that was settled with a refund is reopened.
 */
function listUndecided(payment: GatewayPayment, { unit, reversals }: Shown, remote: Dispute): Refund[] {
  const decisions = (remote.adjudications ?? []).filter(({ type }) => type === 'RECOVER_FROM_SELLER')
  if (decisions.length === 0) return []
  const decidedMs = Math.min(...decisions.map(({ adjudication_time: time = '' }) => Date.parse(time)))
  const reversed = [...payment.reversals, ...reversals.map(({ id }) => id)]
  return (unit.payments?.refunds ?? []).filter(({ id, create_time: time = '' }) => {
    return listNamed(remote).includes(id) && !reversed.includes(id) && Date.parse(time) < decidedMs
  })
}

/**
 * Converts a PayPal dispute. Also returns the items of the order's refund list that the dispute mentions and
 * that are real refunds.
 */
function readDispute(host: GatewayHost, payment: GatewayPayment, shown: Shown, remote: Dispute) {
  const named = listNamed(remote)
  const isReversed = ({ id }: Refund): boolean => shown.reversals.some((one) => one.id === id)
  const undecided = listUndecided(payment, shown, remote)
  const isRecovered = undecided.length === 0 || undecided.length < named.length
  const refunds = (shown.unit.payments?.refunds ?? []).filter((one) => {
    const isEarlier = precedes(one, remote) || (isRecovered && undecided.includes(one))
    const isRefund = isAgreed(remote) || (isEarlier && !isReversed(one))
    return named.includes(one.id) && !isHold(one, payment) && (isRefund || isKnownRefund(one, payment))
  })
  const taken = sumTaken(host, remote, refunds)
  const hasRefund = refunds.some((one) => isAgreed(remote) || !precedes(one, remote))
  const isOpen = remote.status !== 'RESOLVED'
  const outcome = isOpen ? 'open' : readOutcome(remote, taken, hasRefund)
  const own = named.length > 0 ? named : shown.reversals.map(({ id }) => id)
  // If the merchant agreed to a settlement after PayPal had already decided, the dispute lists several
  // transactions without saying which is the agreed refund. Its status is then `unclear`.
  const isMixed = hasAgreement(remote) && named.length - refunds.length > 1
  const isClear = taken === 0 || (taken > 0 && !isMixed && !mayBeBooked(payment, shown, remote, own))
  const status = isClear ? outcome : 'unclear'
  // Record a chargeback only once PayPal has decided against the merchant, not as soon as money has moved.
  // The money moves minutes before PayPal shows the outcome. If the outcome is that the merchant agreed to
  // pay, the money is a refund and not a chargeback.
  const isDecided = isOpen ? isRecovered && hasAdjudication(remote, 'RECOVER_FROM_SELLER') : !isAgreed(remote)
  const isBooked = isDecided && status !== 'unclear'
  const wasDebited = listMovements(remote).length > 0
  const reversals = isBooked && wasDebited ? own.filter((id) => refunds.every((one) => one.id !== id)) : []
  const codes = [remote.reason, status === 'unclear' ? remote.dispute_outcome?.outcome_code : undefined]
  const isAllowed = Number(remote.refund_details?.allowed_refund_amount?.value) !== 0
  const dispute: GatewayDispute = {
    id: remote.dispute_id,
    payment: payment.id,
    amount: sumMoney(host, [remote.dispute_amount]) || readAmount(host, shown.unit.amount),
    status,
    reason: toWords(codes.filter(Boolean).join(', ')),
    chargedBack: isBooked ? taken : 0,
    reversals: reversals.slice(0, reversalsMax),
    updatedMs: Date.parse(remote.update_time ?? remote.create_time),
    ...(status === 'open' && {
      turn: turns[remote.status] ?? 'provider',
      // An `EXTERNAL` dispute is not refundable: PayPal refuses a refund once the buyer has complained to
      // their bank.
      isRefundable: isAllowed && remote.dispute_channel !== 'EXTERNAL' && taken === 0,
    }),
  }
  /**
   * Whether an item in the order's list of refunds may belong to this dispute, although the dispute doesn't
   * name it.
   */
  const mayOwnMore = isOpen || status === 'unclear' || (wasDebited && reversals.length + refunds.length === 0)
  return { remote, dispute, refunds, mayOwnMore }
}

function listHolds({ fund_movements: movements = [] }: Dispute): (Money | undefined)[] {
  return movements.filter(({ reason }) => reason === 'HOLD_PLACED').map(({ amount }) => amount)
}

/**
 * Compares the holds (amounts frozen for a dispute) that the PayPal order shows with those that its disputes
 * show. In the result:
 * - `held` is an amount that is frozen although no dispute is open.
 * - `lacksDispute` is true if there must be a dispute that PayPal doesn't show yet.
 * - `unlisted` has the amounts of the disputes' holds, if the order shows fewer holds than the disputes do.
 */
function compareHolds(holds: readonly Refund[], { unit, disputes: all }: Shown) {
  const disputes = all.filter((one) => one !== null)
  // Check whether the order shows more holds (frozen amounts) than its disputes account for. Count at least
  // one hold per dispute, because a hold may appear in the order before it appears in the dispute.
  const hasMore =
    holds.length > disputes.reduce((total, one) => total + Math.max(1, listHolds(one).length), 0)
  const pending = holds.findLast(({ status }) => hasMore && status !== 'FAILED' && status !== 'CANCELLED')
  const isOpen = disputes.some(({ status }) => status !== 'RESOLVED')
  const held = isOpen ? undefined : (pending ?? unit.payments?.captures?.find(isHeld))?.amount
  const placed = disputes.flatMap(listHolds)
  return {
    held,
    lacksDispute: hasMore || held !== undefined || disputes.length < all.length,
    unlisted: holds.length < placed.length ? placed : [],
  }
}

/**
 * Returns a payment's refunds and disputes, counting each amount once. If it can't tell yet whether an amount
 * is a refund or belongs to a dispute, it reports the amount as a dispute with the status `unclear`.
 */
export function readStatement(host: GatewayHost, payment: GatewayPayment, shown: Shown) {
  const { refunds: listed = [] } = shown.unit.payments ?? {}
  const cases = shown.disputes.flatMap((one) => (one === null ? [] : readDispute(host, payment, shown, one)))
  const disputes = cases.map(({ dispute }) => dispute)
  const add = (id: string, status: 'lost' | 'unclear', money: Money, reason: string): void =>
    void disputes.push({ id, payment: payment.id, amount: readAmount(host, money), status, reason })

  const holds = listed.filter((one) => isHold(one, payment))
  const { held, lacksDispute, unlisted } = compareHolds(holds, shown)
  if (held !== undefined) add(`unclear-${payment.id}`, 'unclear', held, 'money on hold')

  const refunds = new Set([
    ...listed.filter((one) => isKnownRefund(one, payment)),
    ...cases.flatMap((one) => one.refunds),
  ])
  const explained = new Set([
    ...[...refunds, ...holds].map(({ id }) => id),
    ...disputes.flatMap(({ reversals = [] }) => reversals),
    ...payment.reversals,
    ...payment.disputes,
  ])
  for (const item of [...shown.reversals, ...listed]) {
    if (explained.has(item.id)) continue
    explained.add(item.id)
    const isReversal = shown.reversals.includes(item)
    const mayBeDisputed = cases.some(({ remote, dispute, mayOwnMore }) =>
      isReversal ? mayOwnMore || dispute.status !== 'won' : mayOwnMore && !precedes(item, remote),
    )
    const mayBeHold = unlisted.some((amount) => amount?.value === item.amount.value)
    if (lacksDispute || mayBeDisputed || mayBeHold)
      add(`unclear-${item.id}`, 'unclear', item.amount, `money returned, ${item.id}`)
    else if (isReversal) add(item.id, 'lost', item.amount, 'reversed')
    else refunds.add(item)
  }
  return { disputes, refunds: listed.filter((one) => refunds.has(one)) }
}
