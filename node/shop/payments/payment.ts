/**
 * The payment record: what the shop knows of an order's payments at gateways. A **session** is one attempt to
 * pay on the provider's page. Amounts are in minor units of the order's currency.
 */

import { sum, sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { hasHold, isInReview } from '#node/shop/orders/ledger/holds.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { nodeNameSchema, orderIdSchema, text } from '#util/id-schemas.ts'
import { currencySchema } from '#util/money.ts'

/** The id of an object at the provider. */
export const providerIdSchema = text().regex(/^[\w-]{1,200}$/)
export const gatewayIdSchema = text().regex(/^[a-z][a-z0-9-]{0,31}$/)
/** The name of a provider or a brand. */
export const providerNameSchema = text().min(1).max(40)
/** The most refunds of one payment that are read from its provider. */
export const refundsMax = 500
/** The most disputes of one payment that are read from its provider. */
export const disputesMax = 100
/** The most reversals of one dispute. */
export const reversalsMax = 20
/** Longest stored or reported message of the provider. */
export const messageLengthMax = 300
/** The maximum number of orders in each list of the backlog. */
export const listedMax = 100

/**
 * The gateway's id and the provider's name. The name is stored so that it can still be shown if the gateway
 * is removed.
 */
const gatewayFields = { gateway: gatewayIdSchema, provider: providerNameSchema }

/** Who must act before a payment, a refund or a dispute can go on. */
export const turnSchema = z.enum(['shopper', 'merchant', 'provider'])
const waitFields = { turn: turnSchema.optional(), reason: text().max(messageLengthMax).optional() }

export const sessionReportSchema = z.object({
  ...gatewayFields,
  id: providerIdSchema,
  amount: z.int().min(1),
  isLive: z.boolean(),
  /** `processing` and `failed` occur with delayed methods, such as a direct debit. */
  status: z.enum(['open', 'processing', 'paid', 'failed', 'expired']),
  /** The id of its payment, once the shopper has submitted the page. */
  payment: providerIdSchema.nullable(),
  ...waitFields,
  /**
   * The version of the address that was sent to the gateway: the order's `addressChangeIndex` at that time,
   * or 0. Absent if no address was sent.
   */
  addressIndex: z.int().optional(),
  /**
   * Set if the provider rejected the address, so the session was created without it. A new session would not
   * have the address either.
   */
  isAddressRefused: z.literal(true).optional(),
})
/** A session, as the provider reports it. */
export type SessionReport = z.infer<typeof sessionReportSchema>

const sessionSchema = sessionReportSchema.extend({
  /** In cluster time. */
  createdMs: z.int(),
  /**
   * Whether the payment's refunds were fetched from the provider at least once since the payment was
   * recorded. They must be, because the shop drops events about a payment that it doesn't know yet, and so
   * may have missed a refund.
   */
  hasListedRefunds: z.boolean(),
  /**
   * Set if the shop no longer wants the session, but could not end it at the provider. It is never captured,
   * and the order may open another session.
   */
  isAbandoned: z.literal(true).optional(),
  /** When the command `payment.capture` last permitted taking this session's money, in cluster time. */
  captureMs: z.int().optional(),
})
/** A recorded session. */
export type Session = z.infer<typeof sessionSchema>

const outcomeSchema = z.enum(['pending', 'succeeded', 'failed'])

export const refundReportSchema = z.object({
  /** Null if the provider has not created the refund. */
  id: providerIdSchema.nullable(),
  /**
   * Identifies the shop's request among the payment's refunds. It is part of the idempotency key, and is
   * stored with the refund at the provider. Null if the shop did not request the refund.
   */
  token: text().max(100).nullable(),
  amount: z.int().min(1),
  status: outcomeSchema,
  failure: text().max(messageLengthMax).nullable(),
  ...waitFields,
})
/** A refund, as the provider reports it. */
export type RefundReport = z.infer<typeof refundReportSchema>

const refundSchema = refundReportSchema.extend({
  payment: providerIdSchema,
  /** `requested` until the provider has responded. */
  status: z.enum(['requested', ...outcomeSchema.options]),
  /**
   * The status that is booked in the order's history. Null if nothing is booked: the refund had already
   * failed when the shop learned of it, or its booking waits for the outcome of another refund.
   */
  recorded: outcomeSchema.nullable(),
  /**
   * The request that caused the refund: its index in the order's history, and its total amount across all
   * payments. Null if the history has no such request.
   */
  request: z.object({ entry: z.int(), total: z.int() }).nullable(),
  /**
   * Set just before the primary first asks the provider to create the refund. From then on, the refund may
   * exist at the provider.
   */
  isSent: z.literal(true).optional(),
})
/** A refund of one payment. */
export type Refund = z.infer<typeof refundSchema>

/** The `failure` of a refund that staff withdrew before it was sent. */
export const withdrawnFailure = 'withdrawn by staff'

/** A dispute, as `GatewayDispute` describes it. An inquiry that closes counts as `won`. */
export const disputeSchema = z.object({
  id: providerIdSchema,
  payment: providerIdSchema,
  amount: z.int(),
  status: z.enum(['open', 'lost', 'won', 'refunded', 'unclear']),
  reason: text().max(messageLengthMax),
  /** Further ids under which the provider lists this dispute's money, for example among its refunds. */
  reversals: z.array(providerIdSchema).max(reversalsMax).optional(),
  chargedBack: z.int().min(0).optional(),
  updatedMs: z.int().optional(),
  turn: turnSchema.optional(),
  isRefundable: z.boolean().optional(),
})
/** A shopper's dispute of a payment with their bank. */
export type Dispute = z.infer<typeof disputeSchema>

/** An order's sessions, refunds and disputes, oldest first. */
export const paymentRecordSchema = z.object({
  order: orderIdSchema,
  /**
   * How many sessions the order has had, including the old unpaid sessions that were removed from `sessions`.
   */
  sessionCount: z.int(),
  sessions: z.array(sessionSchema),
  refunds: z.array(refundSchema),
  disputes: z.array(disputeSchema),
  /** How many reports from a provider have changed the record. Absent for 0. */
  revision: z.int().optional(),
  /** In cluster time. */
  changedMs: z.int(),
})
/** An order's payment sessions, refunds and disputes. */
export type PaymentRecord = z.infer<typeof paymentRecordSchema>

const ranks = {
  open: 0,
  requested: 0,
  processing: 1,
  pending: 1,
  succeeded: 2,
  expired: 3,
  failed: 3,
  paid: 4,
}

/**
 * Returns whether a session or a refund has advanced. Its status never goes back, so the order of
 * reports does not matter.
 */
export function isLater(status: keyof typeof ranks, than: keyof typeof ranks): boolean {
  return ranks[status] > ranks[than]
}

/** Returns whether a dispute awaits its outcome, or an explanation. */
export function isUnresolved({ status }: Dispute): boolean {
  return status === 'open' || status === 'unclear'
}

/**
 * Returns the amount that a dispute has taken. If the gateway reports none, that is the whole amount of a
 * `lost` dispute, and otherwise 0.
 */
export function getChargedBack({ chargedBack, status, amount }: Dispute): number {
  return chargedBack ?? (status === 'lost' ? amount : 0)
}

/**
 * Returns whether a dispute blocks refunds of an order. The bank may still return the money itself, so a
 * refund could pay the customer twice.
 */
export function isRefundBarred({ disputes }: PaymentRecord, order: OrderRecord): boolean {
  return disputes.some(({ status, isRefundable }) =>
    // An `unclear` dispute may never be resolved, so it blocks refunds only while the order is on hold. Staff
    // end that hold once they have checked the payment at the provider.
    status === 'unclear' ? hasHold(order, 'disputed') : status === 'open' && !isRefundable,
  )
}

/** Returns whether staff have changed an order's address since a session gave it to the provider. */
export function hasOldAddress(
  { addressIndex }: Pick<Session, 'addressIndex'>,
  { addressChangeIndex = 0 }: OrderRecord,
): boolean {
  return addressIndex !== undefined && addressIndex !== addressChangeIndex
}

/** Returns whether money may still arrive through a session. */
export function isActive({ status }: SessionReport): boolean {
  return status === 'open' || status === 'processing'
}

/** Returns whether a session is the order's current one, so that no other session may be opened. */
export function isCurrent({ status, isAbandoned }: Session): boolean {
  return status === 'processing' || (status === 'open' && !isAbandoned)
}

/** Returns the paid session of a payment. */
export function findSession({ sessions }: PaymentRecord, payment: string): Session | undefined {
  return sessions.find((one) => one.status === 'paid' && one.payment === payment)
}

/**
 * Returns whether an id is recorded as a reversal: another id under which the provider lists a dispute's
 * money.
 */
export function isReversal({ disputes }: Pick<PaymentRecord, 'disputes'>, id: string): boolean {
  return disputes.some(({ reversals }) => reversals?.includes(id))
}

/** Returns a report that marks a refund as failed, for when the shop itself gives it up. */
export function toFailure({ id, token, amount }: Refund, failure: string): RefundReport {
  return { id, token, amount, status: 'failed', failure }
}

/** Returns whether a refund awaits its outcome. */
export function isPending({ status }: Refund): boolean {
  return status === 'requested' || status === 'pending'
}

/**
 * Returns whether staff may withdraw a refund: it was never sent to the provider, or its gateway was removed.
 *
 * While the order is in review after a restore, a refund that is marked as sent, but has no response, may be
 * withdrawn too. No refunds are sent during the review. If this one reached the provider before the restore,
 * the provider reports it anyway.
 */
export function canWithdraw(refund: Refund, order: OrderRecord, isGatewayRemoved: boolean): boolean {
  if (isGatewayRemoved) return isPending(refund)
  return refund.status === 'requested' && (!refund.isSent || isInReview(order))
}

/** Returns the paid sessions whose refunds the primary must ask about. */
export function listUnsettled({ sessions, refunds }: PaymentRecord): Session[] {
  return sessions.filter(
    ({ status, payment, hasListedRefunds }) =>
      status === 'paid' &&
      (!hasListedRefunds || refunds.some((one) => one.payment === payment && isPending(one))),
  )
}

/** Returns what the provider can still refund of each payment, newest first. */
export function listRefundable({
  sessions,
  refunds,
  disputes,
}: PaymentRecord): { payment: string; amount: number }[] {
  return sessions.toReversed().flatMap(({ status, payment, amount: paid }) => {
    const taken = refunds.filter((refund) => refund.payment === payment && refund.status !== 'failed')
    const lost = disputes.filter((dispute) => dispute.payment === payment).map(getChargedBack)
    const amount = paid - sumBy(taken, ({ amount }) => amount) - sum(lost)
    return status === 'paid' && payment !== null && amount > 0 ? [{ payment, amount }] : []
  })
}

/**
 * Returns whether an order has a payment through a gateway. All other payments are recorded by staff or an
 * API key.
 */
export function isPaidAtGateway(order: OrderRecord): boolean {
  return listEventsOf(order, 'paid').some(({ by }) => by === 'system')
}

/** The reasons why a request to a provider, or from it, fails. */
export const failureSchema = z.enum([
  'unreachable',
  'server-error',
  'rate-limited',
  'unauthorized',
  'forbidden',
  'missing',
  'amount',
  'rejected',
  'signature',
  'currency',
  // The gateway threw an error of its own, or returned something invalid.
  'defect',
])
/** Why a request to a provider, or from it, failed. */
export type Failure = z.infer<typeof failureSchema>

export const connectionSchema = z.object({
  ...gatewayFields,
  mode: z.enum(['live', 'test']),
  /** False after the provider has refused the secrets or the currency. */
  isOffered: z.boolean(),
  acceptsWebhooks: z.boolean(),
  lastWebhookAt: text().nullable(),
  problems: z.array(z.object({ failure: failureSchema, message: text(), at: text() })).max(20),
})
/** One node's connection to one provider. */
export type Connection = z.infer<typeof connectionSchema>

export const nodeGatewaysSchema = z.object({
  node: nodeNameSchema,
  isPrimary: z.boolean(),
  gateways: z.array(connectionSchema),
})
/** The gateways of one node. */
export type NodeGateways = z.infer<typeof nodeGatewaysSchema>

/** An amount of an order. `currency` is absent for the shop's own. */
const moneyFields = { amount: z.int(), currency: currencySchema.optional() }

/**
 * An unmatched payment, which staff must settle by hand. Either the shop does not have its order in its
 * currency, as after a restore, or the shop can't ask the provider whether it was made.
 */
export const unmatchedPaymentSchema = z.object({
  ...gatewayFields,
  /** The payment's id, or the session's id if the shop knows of no payment. */
  payment: providerIdSchema,
  session: providerIdSchema,
  order: orderIdSchema,
  ...moneyFields,
  /** False if the shop gave up its session without knowing the outcome. */
  isConfirmed: z.boolean(),
})
/** A payment that staff must settle. */
export type UnmatchedPayment = z.infer<typeof unmatchedPaymentSchema>

const orderAmountsSchema = z.array(
  z.object({ ...gatewayFields, ...waitFields, order: orderIdSchema, number: text(), ...moneyFields }),
)

/**
 * The backlog: the payments, refunds and disputes that are pending or need attention. Each list has the
 * newest orders.
 */
export const backlogSchema = z.object({
  /** How many orders the primary asks each gateway about. */
  openOrders: z.array(z.object({ gateway: gatewayIdSchema, count: z.int() })),
  pendingRefunds: orderAmountsSchema,
  /**
   * How many orders in `pendingRefunds` will no longer be `refund-due` once their pending refunds succeed.
   */
  refundedSoon: z.int(),
  /** Orders for which the shop still owes the money of a failed refund. */
  failedRefunds: orderAmountsSchema,
  openDisputes: orderAmountsSchema,
  /** Orders that are on hold because the gateway can't tell what has happened to their money. */
  unclearPayments: orderAmountsSchema,
  /** Payments that wait for the merchant at the provider. */
  waitingPayments: orderAmountsSchema,
  /** Orders whose books still count a payment that was made in test mode. */
  testPayments: orderAmountsSchema,
  /** The oldest unmatched payments that staff have not settled. */
  unmatchedPayments: z.array(unmatchedPaymentSchema),
})
/** The payments, refunds and disputes that are pending or need attention. */
export type Backlog = z.infer<typeof backlogSchema>

/** The gateways of each node that responded, and the backlog unless no voter did. */
export type GatewayStatus = { readonly nodes: readonly NodeGateways[]; readonly backlog: Backlog | null }
