/**
 * Rounds payments and refunds to amounts that providers can move (`getAmountStep`), in the customer's favor.
 * The difference is credited, so the order's balance still reaches 0.
 */

import type { OrderChange, Plan, Rejection } from '#node/shop/orders/changes/order-change.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { getExpectedLedger } from '#node/shop/orders/ledger/ledger.ts'
import { planTransition } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { getAmountStep, type Currency } from '#util/currencies.ts'
import { withValues } from '#util/message.ts'

/** Rounds an amount down to one that providers can move. For example, KWD 4.255 becomes 4.250. */
export function roundPayment(amount: number, currency: Currency): number {
  return amount - (amount % getAmountStep(currency))
}

/**
 * Returns the smallest amount that an order's providers can refund. It is 1 if a provider has taken a smaller
 * fraction, because that provider can also return one.
 */
export function getRefundStep(order: OrderRecord, currency: Currency): number {
  const step = getAmountStep(currency)
  const payments = listEventsOf(order, 'paid').filter(({ by }) => by === 'system')
  return payments.every(({ amount }) => amount % step === 0) && payments.length > 0 ? step : 1
}

/**
 * Rounds a refund up to an amount that the order's providers can move, unless the shop holds less than that.
 * For example, KWD 2.833 becomes 2.840.
 */
export function roundRefund(order: OrderRecord, currency: Currency, amount: number): number {
  const step = getRefundStep(order, currency)
  const { paid, refunded } = getExpectedLedger(order)
  const rounded = Math.ceil(amount / step) * step
  return rounded <= paid - refunded ? rounded : amount
}

/**
 * Plans a refund through a gateway. It rounds an amount that Souk computes, and rejects an amount that the
 * change names, because nobody has agreed to send more.
 */
export function planGatewayRefund(
  change: OrderChange,
  order: OrderRecord,
  currency: Currency,
): Plan | Rejection {
  const plan = planTransition(change, order)
  if ('problem' in plan) return plan
  const amount = roundRefund(order, currency, plan.amount!)
  if (amount === plan.amount) return plan
  if (change.amount === undefined) return planTransition({ ...change, amount }, order)
  const problem = withValues('the provider refunds only multiples of {step} minor units, such as {amount}', {
    step: getAmountStep(currency),
    amount,
  })
  return { problem, path: 'amount' }
}
