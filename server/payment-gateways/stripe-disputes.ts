/** Converts a Stripe dispute, and computes from its balance transactions how much money it has taken. */

import type { Stripe } from 'stripe'
import type { GatewayDispute, GatewayHost, Turn } from '#node/shop/payments/gateway.ts'
import { fromStripeAmount } from './stripe-amounts.ts'

/**
 * The statuses of an open dispute, each with the party that must act next. The `warning_` statuses belong to
 * an inquiry, and the `appeal_` statuses follow a lost dispute.
 */
const turns: Readonly<Record<string, Turn>> = {
  warning_needs_response: 'merchant',
  warning_under_review: 'provider',
  needs_response: 'merchant',
  under_review: 'provider',
  appeal_needs_response: 'merchant',
  appeal_under_review: 'provider',
}

/**
 * Returns how much money Stripe has withdrawn for a dispute and not returned, in Stripe's units of the
 * dispute's currency. Returns NaN if that can't be computed. The balance transactions are in the account's
 * currency, each converted at the exchange rate of its day.
 */
function sumTaken({ amount: disputed, currency, balance_transactions: all }: Stripe.Dispute): number {
  const transactions = all.filter((one) => one.amount !== 0 && one.reporting_category !== 'fee')
  const withdrawn = -(transactions.find(({ amount }) => amount < 0)?.amount ?? Number.NaN)
  const amounts = transactions.map(({ amount, currency: own, exchange_rate: given }) => {
    if (own === currency) return amount
    const rate = given ?? withdrawn / disputed
    // If the transaction equals the disputed amount at this rate, use the disputed amount itself. Stripe has
    // rounded the conversion, so converting back could be off by a few units.
    const isWhole = Math.abs(Math.abs(amount) - disputed * rate) < 1
    return isWhole ? Math.sign(amount) * disputed : Math.round(amount / rate)
  })
  return amounts.reduce((total, amount) => total - amount, 0)
}

/**
 * Returns the state of a dispute. It is `unclear` if Souk doesn't know its status, or if its balance
 * transactions contradict the status.
 */
export function toDispute(remote: Stripe.Dispute, payment: string, host: GatewayHost): GatewayDispute {
  const { currency } = host.withCurrency(remote.currency.toUpperCase())
  const { id, status, is_charge_refundable: isRefundable } = remote
  const reason = remote.reason.replaceAll('_', ' ')
  const dispute = {
    id,
    payment,
    amount: fromStripeAmount(remote.amount, currency),
    currency: currency.code,
    reason,
  }
  const unclear = { ...dispute, status: 'unclear', reason: `${reason}, ${status}` } as const
  const taken = fromStripeAmount(sumTaken(remote), currency)
  if (!(taken >= 0)) return unclear
  const turn = turns[status]
  if (turn !== undefined) {
    // Count the money as charged back only during an appeal. Stripe withdraws the money as soon as a dispute
    // opens, but until the first decision that is only a hold.
    const chargedBack = status.startsWith('appeal_') ? taken : 0
    return { ...dispute, status: 'open', chargedBack, turn, isRefundable }
  }
  // A `prevented` dispute may or may not have taken money: the card network prevents it either by refusing
  // it, or by returning the money to the shopper.
  const mayTake = status === 'prevented' || (status === 'lost' && remote.balance_transactions.length > 0)
  if (taken > 0) return mayTake ? { ...dispute, status: 'lost', chargedBack: taken } : unclear
  return mayTake || status === 'won' || status === 'warning_closed' ? { ...dispute, status: 'won' } : unclear
}
