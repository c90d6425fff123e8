import { z } from 'zod'
import { command } from '#node/core/log/commands.ts'
import { failed, succeeded } from '#node/core/module.ts'
import { auditOrder } from '#node/shop/orders/audit.ts'
import { transitionBody } from '#node/shop/orders/changes/order-change.ts'
import { resultByReference } from '#node/shop/orders/commands.ts'
import { referenceLengthMax } from '#node/shop/orders/order.ts'
import { named } from '#util/audit.ts'
import { orderIdSchema, text } from '#util/id-schemas.ts'
import { applyRefunds } from './apply-refunds.ts'
import { applySession } from './apply-session.ts'
import { chooseMethod } from './choose-method.ts'
import { applyDisputes } from './disputes.ts'
import {
  disputeSchema,
  disputesMax,
  gatewayIdSchema,
  refundReportSchema,
  refundsMax,
  sessionReportSchema,
  providerIdSchema,
  unmatchedPaymentSchema,
} from './payment.ts'
import type { PaymentRows } from './payments-table.ts'
import { applyRefundRequest, applyRefundSending, applyRefundWithdrawal } from './refund-requests.ts'
import { applyAbandonment, applyCapture, applyGivingUp } from './sessions.ts'

/** Records the state of a session. */
export const recordSession = command('payment.session', {
  level: 1,
  body: z.object({ order: orderIdSchema, session: sessionReportSchema }),
  apply: applySession,
})

const sessionKey = z.object({ order: orderIdSchema, gateway: gatewayIdSchema, session: providerIdSchema })

/**
 * Asks for permission to capture a session's money, and must precede every attempt. Returns whether the order
 * still wants the payment.
 */
export const permitCapture = command('payment.capture', { level: 1, body: sessionKey, apply: applyCapture })

/**
 * Marks an open session as unwanted, so that it is never captured. Returns false, and changes nothing, while
 * a capture may be in progress.
 */
export const abandonSession = command('payment.session-abandon', {
  level: 1,
  body: sessionKey,
  apply: applyAbandonment,
})

/**
 * Stops waiting for a session whose outcome the shop can't find out, for example because its gateway was
 * removed.
 */
export const giveUpSession = command('payment.session-give-up', {
  level: 1,
  body: sessionKey,
  apply: applyGivingUp,
})

/** Records the states of a payment's refunds. */
export const recordRefunds = command('payment.refunds', {
  level: 1,
  body: z.object({
    order: orderIdSchema,
    payment: providerIdSchema,
    refunds: z.array(refundReportSchema).max(refundsMax),
  }),
  apply: applyRefunds,
})

/** Requests a refund, which the primary then makes at the provider. */
export const requestRefund = command('payment.refund', {
  level: 1,
  body: transitionBody
    .omit({
      to: true,
      user: true,
      shipment: true,
      shipmentNumber: true,
      ignoreHolds: true,
      hasLeft: true,
      ignoreLimits: true,
      today: true,
    })
    .extend({ reference: text().min(1).max(referenceLengthMax) }),
  apply: applyRefundRequest,
  ...resultByReference,
  audit: auditOrder(),
})

/**
 * Records that a refund is about to be created at the provider, and must precede the first attempt. Returns
 * whether the refund is still wanted.
 */
export const sendRefund = command('payment.refund-send', {
  level: 1,
  body: z.object({ order: orderIdSchema, payment: providerIdSchema, token: text().max(100) }),
  apply: applyRefundSending,
})

/**
 * Withdraws an order's refunds that were not sent to the provider yet. `removed` lists gateways that are no
 * longer configured. Their unfinished refunds are withdrawn even if they were sent.
 */
export const withdrawRefunds = command('payment.refund-withdraw', {
  level: 1,
  body: z.object({
    order: orderIdSchema,
    by: transitionBody.shape.by.unwrap(),
    removed: z.array(gatewayIdSchema).max(100).optional(),
  }),
  apply: applyRefundWithdrawal,
  audit: auditOrder('refund-withdrawn'),
})

/** Records the states of a payment's disputes. */
export const recordDisputes = command('payment.disputes', {
  level: 1,
  body: z.object({
    order: orderIdSchema,
    payment: providerIdSchema.optional(),
    disputes: z.array(disputeSchema).max(disputesMax),
    refunds: z.array(refundReportSchema).max(refundsMax).optional(),
    revision: z.int().optional(),
  }),
  apply: applyDisputes,
})

/** Stores a payment whose order the shop does not have. Returns whether it was new. */
export const recordUnmatched = command('payment.unmatched', {
  level: 1,
  body: unmatchedPaymentSchema,
  apply: ({ unmatched }: PaymentRows, payment) => succeeded(unmatched.add(payment)),
})

/**
 * Removes a payment without an order from the list of unmatched payments, because staff have refunded it or
 * sent its goods.
 */
export const settleUnmatched = command('payment.unmatched-settle', {
  level: 1,
  body: z.object({ payment: providerIdSchema, by: transitionBody.shape.by.unwrap() }),
  apply: ({ unmatched }: PaymentRows, { payment, by }) =>
    unmatched.settle(payment, by)
      ? succeeded(null)
      : failed('not-found', 'there is no such payment without an order'),
  audit: (_rows, { payment }) => named('payment.settled', payment),
})

/** Records that the primary has read all of a provider's events since a restore or recovery. */
export const endCatchUp = command('payment.caught-up', {
  level: 1,
  body: z.object({ gateway: gatewayIdSchema }),
  apply({ payments }: PaymentRows, { gateway }) {
    payments.endCatchUp(gateway)
    return succeeded(null)
  },
})

/** All commands of payments. */
export const paymentCommands = [
  recordSession,
  chooseMethod,
  permitCapture,
  abandonSession,
  giveUpSession,
  recordRefunds,
  requestRefund,
  sendRefund,
  withdrawRefunds,
  recordDisputes,
  recordUnmatched,
  settleUnmatched,
  endCatchUp,
]
