/** Offers payment on invoice to the members of a group with a credit limit. */

import type { AppContext } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { toBookAmount } from '#node/shop/currency/conversion.ts'
import type { Purchase } from '#node/shop/orders/payment-methods.ts'
import type { UserId } from '#util/ids.ts'

/** How long a quote waits to learn what a member owes. */
const debtTimeoutMs = 2_000

/** The credit of a member. */
export type InvoiceOffer = {
  /** The days from the invoice to its due date. */
  readonly termDays: number
  /** What is left of the credit limit, in minor units of the shop's own currency. Null if no voter has answered. */
  readonly available: number | null
  /** Whether the purchase fits into that. The log entry that places the order checks it again. */
  readonly isOffered: boolean
}

/**
 * Returns the terms on which a shopper could put a purchase of any total on invoice, or null if there are none. It
 * reads nothing for a guest.
 */
export async function findInvoiceTerms({ node }: AppContext, user: UserId, purchase: Purchase) {
  const member = purchase.requiresShipping === false ? null : await node.groups.findForUser(user)
  if (member?.group.creditLimit === undefined) return null
  const currency = node.currency.resolve(purchase.currency ?? node.currency.own().code)
  const termDays = node.debts.findTermDays(currency.code)
  return termDays === null
    ? null
    : { termDays, currency, limit: member.group.creditLimit, emailKey: member.emailKey }
}

/** Returns a shopper's credit for a purchase, or null if they have none. */
export async function findInvoiceOffer(
  shop: AppContext,
  user: UserId,
  purchase: Purchase,
): Promise<InvoiceOffer | null> {
  const terms = await findInvoiceTerms(shop, user, purchase)
  if (terms === null) return null
  const owed = await bestEffort(shop.node.debts.sum(terms.emailKey), debtTimeoutMs)
  const available = owed === null ? null : Math.max(0, terms.limit - owed)
  const isOffered = toBookAmount(purchase.total ?? 0, terms.currency) <= (available ?? terms.limit)
  return { termDays: terms.termDays, available, isOffered }
}
