/** Decides who can order on invoice, and against whose limit such an order counts. */

import type { OrderIntent } from '#crdt/types.ts'
import { hashAddress } from '#node/shop/accounts/address-hash.ts'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import { getInstructions, readPaymentSettings } from '#node/shop/orders/payment-methods.ts'
import { paymentTermDaysDefault } from '#node/shop/quotes/seller.ts'
import { normalizeEmail } from '#util/email.ts'

/** The feature level of orders on invoice. */
export const onInvoiceLevel = 5

/**
 * Returns the days from an invoice to its due date, or null if the shop can take no order on invoice in a
 * currency. It needs a seller to issue the invoice, and bank details for that currency. It need not offer bank
 * transfers to everybody.
 */
export function findTermDays(tables: OrderRows, currency: string): number | null {
  const { seller } = tables.pricing.checkoutSettings
  if (seller === null) return null
  const further = tables.currency.findFurther(currency)
  const { account, instructions } = getInstructions(readPaymentSettings(tables), 'bank-transfer', further)
  return account === undefined && instructions === ''
    ? null
    : (seller.paymentTermDays ?? paymentTermDaysDefault)
}

/**
 * Returns whether a shopper may order on invoice.
 * @param due What the order leaves to pay, in its own currency.
 */
export function isWithinCredit(
  tables: OrderRows,
  { user, currency, lines }: OrderIntent,
  due: number,
): boolean {
  const member = tables.groups.findForUser(user)
  const limit = member?.group.creditLimit
  if (limit === undefined || findTermDays(tables, currency) === null) return false
  if (!lines.some(({ variant }) => tables.pricing.requiresShipping(variant))) return false
  const owed = tables.orders.debts.sum(hashAddress(tables, member!.emailKey))
  return due === 0 || owed + toBookAmount(due, tables.currency.resolve(currency)) <= limit
}

/**
 * Records against whose limit a stored order counts, if it is on invoice. An exchange has the debtor of its
 * original order. Otherwise it is the listed address of the member who has placed the order, whatever contact they
 * have typed. If the customer is no member, staff have put the order on invoice, and so vouch for its contact.
 */
export function assignDebtor(tables: OrderRows, order: OrderRecord): void {
  if (!order.isOnInvoice) return
  const { debts } = tables.orders
  const { exchangeFor, user, contact } = order
  const emailKey = tables.groups.findForUser(user)?.emailKey ?? normalizeEmail(contact?.email ?? '')
  const inherited = exchangeFor && debts.getDebtor(exchangeFor.order)
  debts.setDebtor(order.id, inherited ?? (emailKey === '' ? null : hashAddress(tables, emailKey)))
}

/** Returns why staff can't put an order on invoice, or null. No limit applies to them. */
export function findOnInvoiceProblem(
  tables: OrderRows,
  { currency, requiresShipping }: Pick<OrderRecord, 'currency' | 'requiresShipping'>,
) {
  if (!tables.supports({ level: onInvoiceLevel }))
    return 'an order can be on invoice once the upgrade is finalized'
  if (findTermDays(tables, currency) === null)
    return 'an order on invoice needs the seller’s details, and a bank account in its currency'
  return requiresShipping === false ? 'an order on invoice needs an item that is shipped' : null
}
