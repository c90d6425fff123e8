/** The form on an order's page that cancels its invoice with a credit note, and issues a new one. */

import { isDeepStrictEqual } from 'node:util'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { finePrint, quietNotice, secondaryButton, postForm } from '#http/core/ui/components.ts'
import { disclosure } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { findLatest } from '#node/shop/orders/ledger/events.ts'
import { toBuyer } from '#node/shop/orders/ledger/invoicing.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { ignoreExpected } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'

/**
 * Returns whether staff have changed the order's buyer or recipient since the invoice with this number was
 * issued.
 */
async function isOutdated({ node }: AppContext, order: OrderRecord, number: string): Promise<boolean> {
  if (!findLatest(order, 'contact-changed')) return false
  const invoice = await node.invoices.get(number).catch(ignoreExpected)
  return (
    invoice !== null && !isDeepStrictEqual(invoice.buyer, omitUndefined(toBuyer(order, null).buyer ?? {}))
  )
}

/**
 * Renders the form that replaces the order's current invoice. The form is collapsed, unless staff have
 * corrected the buyer or recipient since the invoice was issued.
 */
export async function reissueForm(shop: AppContext, order: OrderRecord, number: string): Promise<Html | ''> {
  if (!isSale(order.status) || order.contact === undefined) return ''
  const explanation = t(
    'A credit note withdraws {number}, and a new invoice names the current buyer and seller. The customer gets both. No money and no stock move. This can’t be undone.',
    { number },
  )
  const form = postForm(`/admin/invoices/${number}/reissue`, [
    finePrint(explanation),
    secondaryButton(t('Withdraw and issue anew')),
  ])
  const content = (await isOutdated(shop, order, number))
    ? [quietNotice(t('{number} has the name and address from before your correction.', { number })), form]
    : disclosure(t('Is the invoice wrong?'), form)
  return html`<div class="needs-write">${content}</div>`
}
