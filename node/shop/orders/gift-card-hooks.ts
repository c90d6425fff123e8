import type { CardPayment } from '#crdt/types.ts'
import type { EntryPosition } from '#node/core/log/commands.ts'
import type { LogIndex, OrderId } from '#util/ids.ts'
import type { Plan, Rejection } from './changes/order-change.ts'
import type { Assertion } from './ledger/assertions.ts'
import type { OrderRecord } from './order.ts'
import type { CardShare } from './parts.ts'

/**
 * What orders ask of `features/gift-cards/`, which keeps the cards' balances. Each hook runs within the
 * command that changes the order, so both change in one log entry.
 */
export type GiftCardHooks = {
  /** What must hold between an order and its cards. */
  readonly assertions: readonly Assertion[]
  /** Returns the cards' shares of a payment, or null if a card can't pay its amount. Changes nothing. */
  checkPayment(payments: readonly CardPayment[], currency: string): CardShare[] | null
  /** Returns whether a restore may have given one of the cards money back that it had already spent. */
  isInReview(shares: readonly CardShare[]): boolean
  /** Returns the id of the card that the order's next history entry issues as store credit. */
  nameStoreCredit(order: OrderRecord): OrderId
  /** Returns what cards would get of a refund of an order. Changes nothing. */
  planRefund(order: OrderRecord, amount: number): CardShare[]
  /** Returns why the cards can't give back their shares of a refund, or null. Changes nothing. */
  checkVoid(shares: readonly CardShare[]): Rejection | null
  /** Moves the balances of the cards in the order's latest history entry. */
  book(order: OrderRecord, position: EntryPosition): void
  /** Returns why an order that buys cards can't have a planned change, or null. */
  checkPurchase(order: OrderRecord, plan: Plan): Rejection | null
  /** Issues, reduces or closes the cards that a changed order has bought. */
  followPurchase(order: OrderRecord, position: EntryPosition): void
  /** Returns whether an order has the hold `disputed`, and a card whose purchase is in doubt has paid for it. */
  isHeld(order: OrderRecord): boolean
  /** Updates the holds of the orders that the cards of a purchase have paid. Only a new doubt starts one. */
  holdPaidOrders(purchase: OrderId, isNewDoubt: boolean, index: LogIndex): void
}
