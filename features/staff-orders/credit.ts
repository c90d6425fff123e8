/** Tells staff what an order on invoice does to a member's credit limit, which they may exceed. */

import type { AppContext } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { mutedText, warningNotice } from '#http/core/ui/components.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { toComparableEmail } from '#util/email.ts'

/** How long a page waits to learn what a member owes. */
const creditTimeoutMs = 2_000

/** The customer of an order. An order that staff have yet to create has no user. */
type Debtor = Partial<Pick<OrderRecord, 'user' | 'contact'>>

/** Reads the limit and the debt of the address that `assignDebtor` would choose. Returns null if it has no limit. */
async function readCredit({ node: { groups, debts } }: AppContext, { user, contact }: Debtor) {
  if (groups.list().every(({ creditLimit }) => creditLimit === undefined)) return null
  const member = user && (await groups.findForUser(user))
  const emailKey = member?.emailKey ?? toComparableEmail(contact?.email ?? '')
  const limit = (member?.group ?? (await groups.findForAddress(emailKey)))?.creditLimit
  return limit === undefined ? null : { limit, owed: await debts.sum(emailKey) }
}

/**
 * Renders a customer's credit limit and debt. It renders nothing if they have no limit, or if no voter responds.
 * @param added What the order adds to the debt if it is on invoice, in minor units of the shop's own currency.
 * @param warns Whether a debt above the limit is shown as a warning.
 */
export async function creditNotice(
  shop: AppContext,
  debtor: Debtor,
  added: number,
  warns = true,
): Promise<Html | ''> {
  const credit = await bestEffort(readCredit(shop, debtor), creditTimeoutMs)
  if (credit === null) return ''
  const { limit, owed } = credit
  const money = (amount: number): string => formatMoney(shop, amount)
  const facts = t(
    'The credit limit is {limit}, and the customer owes {owed} on invoice. With this order on invoice, that becomes {sum}.',
    { limit: money(limit), owed: money(owed), sum: money(owed + added) },
  )
  const excess = owed + added - limit
  if (excess <= 0) return mutedText(facts)
  const text = `${facts} ${t('That is {excess} above the limit, which you may exceed.', { excess: money(excess) })}`
  return warns ? warningNotice(text) : mutedText(text)
}
