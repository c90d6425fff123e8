import { z } from 'zod'
import { command } from '../../core/log/commands.ts'
import { orderIdSchema, text } from '../../util/id-schemas.ts'
import { resultByReference } from '../orders/commands.ts'
import { transitionBody } from '../orders/order-change.ts'
import { referenceLengthMax } from '../orders/order.ts'
import { applyRefundRequest, applyRefunds, applySession } from './apply.ts'
import { refundReportSchema, sessionReportSchema, stripeIdSchema } from './payment.ts'

/** The most refunds of one payment that are read from Stripe. */
export const refundsMax = 500

/** Records the state of a Checkout session. */
export const recordSession = command('stripe.session', {
  level: 1,
  body: z.object({ order: orderIdSchema, session: sessionReportSchema }),
  apply: applySession,
})

/** Records the states of a payment's refunds. */
export const recordRefunds = command('stripe.refunds', {
  level: 1,
  body: z.object({
    order: orderIdSchema,
    payment: stripeIdSchema,
    refunds: z.array(refundReportSchema).max(refundsMax),
  }),
  apply: applyRefunds,
})

/** Requests a refund, which the primary then makes at Stripe. */
export const requestRefund = command('stripe.refund', {
  level: 1,
  body: transitionBody
    .omit({ to: true, user: true, shipment: true })
    .extend({ reference: text().min(1).max(referenceLengthMax) }),
  apply: applyRefundRequest,
  ...resultByReference,
})
