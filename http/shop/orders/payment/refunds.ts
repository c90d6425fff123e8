/**
 * Helpers for the admin's refund forms, which read an order's payments, refunds and disputes at payment
 * gateways.
 */

import { sumBy } from 'es-toolkit/math'
import type { Context } from 'hono'
import type { AppContext } from '#http/core/context.ts'
import { pathId, computeCommandId } from '#http/core/routes/input.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import {
  providerIdSchema,
  isPaidAtGateway,
  findSession,
  isRefundBarred,
  listRefundable,
  type PaymentRecord,
} from '#node/shop/payments/payment.ts'
import { ignoreExpected } from '#util/errors.ts'

/**
 * Returns the record of an order's sessions, refunds and disputes at payment gateways. Returns null if the
 * order has none, or if the record can't be read from the cluster right now.
 */
export async function loadPaymentRecord(
  { node }: AppContext,
  order: OrderRecord,
): Promise<PaymentRecord | null> {
  if (node.gateways.list().length === 0 && !isPaidAtGateway(order)) return null
  return await node.gateways.find(order.id).catch(ignoreExpected)
}

/**
 * Returns whether staff should wait before refunding, because the payment is disputed and the bank may return
 * the money itself. Returns false if the dispute is only an inquiry, meaning that it is open but the provider
 * still allows refunds.
 */
export function mustAwaitDispute(order: OrderRecord, record: PaymentRecord | null): boolean {
  const isInquiry = record?.disputes.some(({ status }) => status === 'open') && !isRefundBarred(record, order)
  return hasHold(order, 'disputed') && !isInquiry
}

/** How much of an order its gateways can still refund, and the names of their providers. */
export type Refundable = { readonly amount: number; readonly provider: string }

/** Returns what the gateways can still refund of an order. */
export function getRefundable(record: PaymentRecord | null): Refundable {
  if (record === null) return { amount: 0, provider: '' }
  const payments = listRefundable(record)
  const names = payments.map(({ payment }) => findSession(record, payment)!.provider)
  return { amount: sumBy(payments, (payment) => payment.amount), provider: [...new Set(names)].join(', ') }
}

/**
 * Returns whether a submitted refund form asks to send the refund through the payment gateway. If not, the
 * form issues store credit, or only records a refund that staff have sent themselves.
 */
export function isGatewayRefund(order: OrderRecord, typed: FormValues): boolean {
  return isPaidAtGateway(order) && typed['manual'] !== 'true' && typed['isStoreCredit'] !== 'true'
}

/**
 * Derives the reference (the unique id) of a gateway refund from the form's idempotency key and the order's
 * revision. If the form is submitted twice, both submissions have the same reference, so the money is
 * refunded only once.
 */
export function toRefundReference({ key, revision }: FormValues): string {
  return `admin-${computeCommandId('refund', [key, revision]).slice(-12)}`
}

/**
 * Returns the id of the payment in the path.
 * @throws `not-found` if it is malformed.
 */
export function pathPayment(context: Context): string {
  return pathId(context, 'payment', (raw) => providerIdSchema.parse(raw), 'payment')
}
