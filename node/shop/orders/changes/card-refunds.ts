import { isCardPurchase, keepClosedShares, sumCards } from '#node/shop/orders/ledger/gift-cards.ts'
import { hasHold } from '#node/shop/orders/ledger/holds.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { OrderChange, Plan, Rejection } from './order-change.ts'

/** Refuses the options of a refund or a credit that not every node can store yet. */
export function checkOptions(
  tables: OrderRows,
  { keepsClosedShares, isUncollected }: OrderChange,
): Rejection | null {
  if (!(keepsClosedShares ?? isUncollected) || tables.supports({ level: 5 })) return null
  if (isUncollected)
    return { problem: 'this can be saved only after the upgrade is finalized', path: 'isUncollected' }
  return {
    problem: 'a closed card’s share can be kept once the upgrade is finalized',
    path: 'keepsClosedShares',
  }
}

function checkVoid(tables: OrderRows, { giftCards }: Plan): Rejection | null {
  if (giftCards === undefined) return null
  return tables.supports({ level: 5 })
    ? tables.orders.giftCards!.checkVoid(giftCards)
    : { problem: 'a refund to a gift card can be voided once the upgrade is finalized', path: 'reference' }
}

/**
 * Completes a planned change with the rules of gift cards. A refund gets the cards' shares. Such a refund is
 * voided, and the purchase of cards is credited, only as far as the cards are unspent.
 */
export function withCards(
  tables: OrderRows,
  order: OrderRecord,
  change: OrderChange,
  plan: Plan | Rejection,
): Plan | Rejection {
  const { to, isStoreCredit, keepsClosedShares } = change
  if ('problem' in plan) return plan
  const refusal = checkOptions(tables, change)
  if (refusal !== null) return refusal
  const hooks = tables.orders.giftCards
  // Store credit for a disputed payment could pay the customer twice, and store credit for a gift card would
  // escape a later chargeback of that card's purchase. A pending erasure would delete the address before the
  // code is mailed.
  const isBarred = isCardPurchase(order) || hasHold(order, 'disputed') || order.erasure !== undefined
  const canSpend = () => hooks && tables.currency.findOffered(order.currency)
  if (isStoreCredit && (isBarred || !canSpend()))
    return { problem: 'this order can’t be refunded as store credit', path: 'isStoreCredit' }
  if (isCardPurchase(order)) return hooks?.checkPurchase(order, plan) ?? plan
  if (to === 'refund-voided') return checkVoid(tables, plan) ?? plan
  if (to !== 'refunded') return plan
  const planned = hooks?.planRefund(order, plan.amount!) ?? []
  const giftCards = keepsClosedShares ? keepClosedShares(order, planned) : planned
  const amount = plan.amount! - sumCards({ giftCards })
  if (isStoreCredit && amount > 0)
    giftCards.push({ id: hooks!.nameStoreCredit(order), amount, isStoreCredit })
  return giftCards.length === 0 ? plan : { ...plan, giftCards }
}
