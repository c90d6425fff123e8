/** What the shop knows of an order's payments at gateways. Amounts are in the shop's minor units. */

import { z } from 'zod'
import { hasHold, isInReview } from '#node/shop/orders/ledger/holds.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { nodeNameSchema, orderIdSchema, text } from '#util/id-schemas.ts'
import { sum, sumBy } from '#util/lists.ts'

/** The id of an object at the provider. */
export const providerIdSchema = text().regex(/^[\w-]{1,200}$/)
export const gatewayIdSchema = text().regex(/^[a-z][a-z0-9-]{0,31}$/)
/** The name of a provider or a brand. */
export const providerNameSchema = text().min(1).max(40)
/** The most refunds of one payment that are read from its provider. */
export const refundsMax = 500
/** The same for its disputes. */
export const disputesMax = 100
/** The most reversals of one dispute. */
export const reversalsMax = 20
/** Longest stored or reported message of the provider. */
export const messageLengthMax = 300
/** The most orders in a list of the status. */
export const listedMax = 100

/** The name is stored too, because the gateway may be removed. */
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
  /** The order's `addressChangeIndex`, or 0, when the gateway got its address. Absent if it got none. */
  addressIndex: z.int().optional(),
  /** The provider has refused the address, so another session would have none either. */
  isAddressRefused: z.literal(true).optional(),
})
/** A session, as the provider reports it. */
export type SessionReport = z.infer<typeof sessionReportSchema>

const sessionSchema = sessionReportSchema.extend({
  /** In cluster time. */
  createdMs: z.int(),
  /**
   * Whether its refunds were listed after it was paid. Until then, the event of a refund may have found no
   * order.
   */
  hasListedRefunds: z.boolean(),
  /** The shop no longer wants it, but could not end it. It is never captured, and another may open. */
  isAbandoned: z.literal(true).optional(),
  /** When the log last permitted its capture, in cluster time. */
  captureMs: z.int().optional(),
})
/** A recorded session. */
export type Session = z.infer<typeof sessionSchema>

const outcomeSchema = z.enum(['pending', 'succeeded', 'failed'])

export const refundReportSchema = z.object({
  /** Null if the provider has not created the refund. */
  id: providerIdSchema.nullable(),
  /**
   * Identifies its request among those of the payment, in the idempotency key and the metadata. Null if there
   * is none.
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
   * The status that the order's history reflects. Null if it failed unrecorded, or waits for the outcome of
   * another.
   */
  recorded: outcomeSchema.nullable(),
  /**
   * The index of the request in the order's history, and all that it asked for. Null if the history has none.
   */
  request: z.object({ entry: z.int(), total: z.int() }).nullable(),
  /** Set before the primary first asks the provider to create it. From then on the provider may have it. */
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
  /** The ids under which the provider lists its money a second time. */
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
  /** Also counts the unpaid sessions that were pruned. */
  sessionCount: z.int(),
  sessions: z.array(sessionSchema),
  refunds: z.array(refundSchema),
  disputes: z.array(disputeSchema),
  /** Counts the reports that have changed it. Absent for 0. */
  revision: z.int().optional(),
  /** In cluster time. */
  changedMs: z.int(),
})
/** An order's sessions and refunds. */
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

/** Returns what a dispute has taken. A gateway that leaves it out says so with `lost`. */
export function getChargedBack({ chargedBack, status, amount }: Dispute): number {
  return chargedBack ?? (status === 'lost' ? amount : 0)
}

/** Returns whether a bank may yet return the money itself, so that a refund could pay the customer twice. */
export function isRefundBarred({ disputes }: PaymentRecord, order: OrderRecord): boolean {
  return disputes.some(({ status, isRefundable }) =>
    // What is unclear may stay so. Staff end the hold once they have looked it up.
    status === 'unclear' ? hasHold(order, 'disputed') : status === 'open' && isRefundable !== true,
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

/** Returns whether a session keeps its order from opening another. */
export function isCurrent({ status, isAbandoned }: Session): boolean {
  return status === 'processing' || (status === 'open' && isAbandoned !== true)
}

/** Returns the paid session of a payment. */
export function findSession({ sessions }: PaymentRecord, payment: string): Session | undefined {
  return sessions.find((one) => one.status === 'paid' && one.payment === payment)
}

/** Returns whether an id is that of a dispute's money, which the provider may no longer say. */
export function isReversal({ disputes }: Pick<PaymentRecord, 'disputes'>, id: string): boolean {
  return disputes.some(({ reversals }) => reversals?.includes(id) === true)
}

/** Returns the report with which the shop itself ends a refund. */
export function toFailure({ id, token, amount }: Refund, failure: string): RefundReport {
  return { id, token, amount, status: 'failed', failure }
}

/** Returns whether a refund awaits its outcome. */
export function isPending({ status }: Refund): boolean {
  return status === 'requested' || status === 'pending'
}

/**
 * Returns whether staff may withdraw a refund: the provider can't have it, or the shop can't ask any more. In
 * review, only the original shop may have sent it, and the provider then reports that.
 */
export function canWithdraw(refund: Refund, order: OrderRecord, isGatewayRemoved: boolean): boolean {
  if (isGatewayRemoved) return isPending(refund)
  return refund.status === 'requested' && (refund.isSent !== true || isInReview(order))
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
    const amount = paid - sumBy(taken, (refund) => refund.amount) - sum(lost)
    return status === 'paid' && payment !== null && amount > 0 ? [{ payment, amount }] : []
  })
}

/**
 * Returns whether an order has a payment through a gateway. All other payments are recorded by staff or an
 * API key.
 */
export function isPaidAtGateway({ history }: OrderRecord): boolean {
  return history.some(
    ({ status, by, exchange }) => status === 'paid' && by === 'system' && exchange === undefined,
  )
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

/**
 * A payment that staff must settle: this shop does not have its order, as after a restore, or can't ask
 * whether it was made.
 */
export const unmatchedPaymentSchema = z.object({
  ...gatewayFields,
  /** The session's id, if the shop knows of no payment. */
  payment: providerIdSchema,
  session: providerIdSchema,
  order: orderIdSchema,
  amount: z.int(),
  /** False if the shop gave up its session without knowing the outcome. */
  isConfirmed: z.boolean(),
})
/** A payment that staff must settle. */
export type UnmatchedPayment = z.infer<typeof unmatchedPaymentSchema>

const orderAmountsSchema = z.array(
  z.object({ ...gatewayFields, ...waitFields, order: orderIdSchema, number: text(), amount: z.int() }),
)

/** The work that is left, with the newest orders of each kind. */
export const backlogSchema = z.object({
  /** How many orders the primary asks each gateway about. */
  openOrders: z.array(z.object({ gateway: gatewayIdSchema, count: z.int() })),
  pendingRefunds: orderAmountsSchema,
  /** How many of those are `refund-due` only because of their pending refunds. */
  refundedSoon: z.int(),
  /** Orders that still owe the money of a failed refund. */
  failedRefunds: orderAmountsSchema,
  openDisputes: orderAmountsSchema,
  /** Orders that are on hold because the gateway can't tell what has happened to their money. */
  unclearPayments: orderAmountsSchema,
  /** Payments that wait for the merchant at the provider. */
  waitingPayments: orderAmountsSchema,
  /** Orders whose books still count a payment that was made in test mode. */
  testPayments: orderAmountsSchema,
  /** The oldest ones that nobody has settled. */
  unmatchedPayments: z.array(unmatchedPaymentSchema),
})
/** The open sessions and the refunds that are not done. */
export type Backlog = z.infer<typeof backlogSchema>

/** The gateways of each node that responded, and the backlog unless no voter did. */
export type GatewayStatus = { readonly nodes: readonly NodeGateways[]; readonly backlog: Backlog | null }
