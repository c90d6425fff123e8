/** The methods to which a shopper can switch after an online payment has failed, or was abandoned. */

import type { z } from 'zod'
import { isResumable } from '#node/shop/orders/ledger/due.ts'
import { listEventsOf } from '#node/shop/orders/ledger/events.ts'
import { isByStaff } from '#node/shop/orders/ledger/lifecycle.ts'
import { changesMax, countChanges } from '#node/shop/orders/ledger/state-machine.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { paymentMethodSchema } from '#node/shop/orders/payment-methods.ts'

/**
 * A method to which a shopper can switch. `online` needs no switch, because a transfer can be paid online
 * too.
 */
export const otherMethodSchema = paymentMethodSchema.exclude(['online'])
/** A method to which a shopper can switch. */
export type OtherMethod = z.infer<typeof otherMethodSchema>

/** The error message for a method to which the shopper can't switch. */
export const choiceProblem = 'the shop does not offer this payment method for the order'

/**
 * Returns whether an order's state lets its shopper switch to a method. The caller checks that the shop
 * offers the method. No switch leads back, so a shopper switches at most twice.
 */
export function maySwitchTo(order: OrderRecord, method: OtherMethod): boolean {
  const { paymentMethod: own } = order
  if (!isResumable(order) || own === method || own === 'on-delivery') return false
  // If staff have decided that the order is paid in advance, the shopper can't have it shipped unpaid.
  const isSetByStaff =
    isByStaff(order) || listEventsOf(order, 'method-changed').some(({ by }) => by === 'admin')
  return countChanges(order) < changesMax && !(method === 'on-delivery' && isSetByStaff)
}
