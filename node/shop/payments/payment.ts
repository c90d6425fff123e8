/**
 * What the shop knows of an order at Stripe, and of the connection. Amounts are in the shop's minor units.
 */

import { z } from 'zod'
import { nodeNameSchema, orderIdSchema, text } from '../../util/id-schemas.ts'
import { isInReview } from '../orders/ledger/holds.ts'
import type { OrderRecord } from '../orders/order.ts'

/** Schema of the id of an object at Stripe. */
export const stripeIdSchema = text().regex(/^\w{1,200}$/)
/** Longest stored or reported message of Stripe. */
export const messageLengthMax = 300
/** The most orders in a list of the status. */
export const listedMax = 100

/** Schema of a Checkout session, as Stripe reports it. */
export const sessionReportSchema = z.object({
  id: stripeIdSchema,
  amount: z.int().min(1),
  isLive: z.boolean(),
  /** `processing` and `failed` occur with delayed methods, such as a direct debit. */
  status: z.enum(['open', 'processing', 'paid', 'failed', 'expired']),
  /** The id of its PaymentIntent, once the shopper has submitted the page. */
  payment: stripeIdSchema.nullable(),
})
/** A Checkout session, as Stripe reports it. */
export type SessionReport = z.infer<typeof sessionReportSchema>

const sessionSchema = sessionReportSchema.extend({
  /** In cluster time. */
  createdMs: z.int(),
  /**
   * Whether its refunds were listed after it was paid. Until then, the event of a refund may have found no
   * order.
   */
  hasListedRefunds: z.boolean(),
})
/** A recorded Checkout session. */
export type Session = z.infer<typeof sessionSchema>

const outcomeSchema = z.enum(['pending', 'succeeded', 'failed'])

/** Schema of a refund, as Stripe reports it. */
export const refundReportSchema = z.object({
  /** Null if Stripe has not created the refund. */
  id: stripeIdSchema.nullable(),
  /**
   * Identifies its request among those of the payment, in the idempotency key and the metadata. Null if there
   * is none.
   */
  token: text().max(100).nullable(),
  amount: z.int().min(1),
  status: outcomeSchema,
  failure: text().max(messageLengthMax).nullable(),
})
/** A refund, as Stripe reports it. */
export type RefundReport = z.infer<typeof refundReportSchema>

const refundSchema = refundReportSchema.extend({
  payment: stripeIdSchema,
  /** `requested` until Stripe has responded. */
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
  /** Set before the primary first asks Stripe to create it. From then on Stripe may have it. */
  isSent: z.literal(true).optional(),
})
/** A refund of one payment. */
export type Refund = z.infer<typeof refundSchema>

/** The `failure` of a refund that staff withdrew before it was sent. */
export const withdrawnFailure = 'withdrawn by staff'

/** Schema of a dispute, as Stripe reports it. An inquiry that closes counts as `won`. */
export const disputeSchema = z.object({
  id: stripeIdSchema,
  payment: stripeIdSchema,
  amount: z.int(),
  status: z.enum(['open', 'lost', 'won']),
  reason: text().max(messageLengthMax),
})
/** A shopper's dispute of a payment with their bank. */
export type Dispute = z.infer<typeof disputeSchema>

/** Schema of an order's sessions, refunds and disputes, oldest first. */
export const stripeRecordSchema = z.object({
  order: orderIdSchema,
  /** Also counts the unpaid sessions that were pruned. */
  sessionCount: z.int(),
  sessions: z.array(sessionSchema),
  refunds: z.array(refundSchema),
  disputes: z.array(disputeSchema),
  /** In cluster time. */
  changedMs: z.int(),
})
/** An order's sessions and refunds. */
export type StripeRecord = z.infer<typeof stripeRecordSchema>

const ranks = {
  open: 0,
  requested: 0,
  processing: 1,
  pending: 1,
  succeeded: 2,
  expired: 3,
  failed: 3,
  paid: 4,
  // An appeal can turn a loss into a win.
  lost: 1,
  won: 2,
}

/**
 * Returns whether a session, refund or dispute has advanced. A status never goes back, so the order of
 * reports does not matter.
 */
export function isLater(status: keyof typeof ranks, than: keyof typeof ranks): boolean {
  return ranks[status] > ranks[than]
}

/** Returns whether money may still arrive through a session. */
export function isActive({ status }: SessionReport): boolean {
  return status === 'open' || status === 'processing'
}

/** Returns whether a refund awaits its outcome. */
export function isPending({ status }: Refund): boolean {
  return status === 'requested' || status === 'pending'
}

/**
 * Returns whether Stripe can't have a refund. In review, only the original shop may have sent it, and Stripe
 * then reports that.
 */
export function canWithdraw({ status, isSent }: Refund, order: OrderRecord): boolean {
  return status === 'requested' && (isSent !== true || isInReview(order))
}

/** Returns the paid sessions whose refunds the primary must ask about. */
export function listUnsettled({ sessions, refunds }: StripeRecord): Session[] {
  return sessions.filter(
    ({ status, payment, hasListedRefunds }) =>
      status === 'paid' &&
      (!hasListedRefunds || refunds.some((one) => one.payment === payment && isPending(one))),
  )
}

/** Returns what Stripe can still refund of each payment, newest first. */
export function listRefundable({
  sessions,
  refunds,
  disputes,
}: StripeRecord): { payment: string; amount: number }[] {
  return sessions.toReversed().flatMap(({ status, payment, amount: paid }) => {
    const taken = refunds.filter((refund) => refund.payment === payment && refund.status !== 'failed')
    const lost = disputes.filter((dispute) => dispute.payment === payment && dispute.status === 'lost')
    const amount = [...taken, ...lost].reduce((left, refund) => left - refund.amount, paid)
    return status === 'paid' && payment !== null && amount > 0 ? [{ payment, amount }] : []
  })
}

/**
 * Returns whether an order has a payment through Stripe. All other payments are recorded by staff or an API
 * key.
 */
export function isPaidAtStripe({ history }: OrderRecord): boolean {
  return history.some(
    ({ status, by, exchange }) => status === 'paid' && by === 'system' && exchange === undefined,
  )
}

/** Schema of the reasons why a request to Stripe, or from it, fails. */
export const failureSchema = z.enum([
  'unreachable',
  'server-error',
  'unauthorized',
  'forbidden',
  'missing',
  'amount',
  'rejected',
  'signature',
])
/** Why a request to Stripe, or from it, failed. */
export type Failure = z.infer<typeof failureSchema>

/** Schema of one node's connection to Stripe. */
export const connectionSchema = z.object({
  node: nodeNameSchema,
  isPrimary: z.boolean(),
  /** Null if the node has no key. */
  mode: z.enum(['live', 'test']).nullable(),
  hasWebhookSecret: z.boolean(),
  lastWebhookAt: text().nullable(),
  problems: z.array(z.object({ failure: failureSchema, message: text(), at: text() })).max(20),
})
/** One node's connection to Stripe. */
export type StripeConnection = z.infer<typeof connectionSchema>

/** Schema of a payment for an order that this shop does not have, as after a restore. */
export const unmatchedPaymentSchema = z.object({
  payment: stripeIdSchema,
  session: stripeIdSchema,
  order: orderIdSchema,
  amount: z.int(),
})
/** A payment for an order that this shop does not have. */
export type UnmatchedPayment = z.infer<typeof unmatchedPaymentSchema>

const orderAmountsSchema = z.array(z.object({ order: orderIdSchema, number: text(), amount: z.int() }))

/** Schema of the work that is left, with the newest orders of each kind. */
export const backlogSchema = z.object({
  /** The orders about which the primary asks Stripe. */
  openOrders: z.int(),
  pendingRefunds: orderAmountsSchema,
  /** How many of those are `refund-due` only because of their pending refunds. */
  refundedSoon: z.int(),
  /** Orders that still owe the money of a failed refund. */
  failedRefunds: orderAmountsSchema,
  openDisputes: orderAmountsSchema,
  /** The oldest ones that nobody has settled. */
  unmatchedPayments: z.array(unmatchedPaymentSchema),
})
/** The open sessions and the refunds that are not done. */
export type Backlog = z.infer<typeof backlogSchema>

/** The connection of each node that responded, and the backlog unless no voter did. */
export type StripeStatus = { readonly nodes: readonly StripeConnection[]; readonly backlog: Backlog | null }
