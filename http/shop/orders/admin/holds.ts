/** What an order's page says about its holds and its expiry, with the forms that end them. */

import { html } from 'hono/html'
import { hasHold, isInReview } from '../../../../node/shop/orders/holds.ts'
import { canReopen } from '../../../../node/shop/orders/ledger.ts'
import type { OrderRecord } from '../../../../node/shop/orders/order.ts'
import { hasPermission } from '../../../core/auth/roles.ts'
import type { AppContext } from '../../../core/context.ts'
import type { AdminVisit } from '../../../core/routes/admin-page.ts'
import { section } from '../../../core/ui/forms/fields.ts'
import { t, tHtml, linkTo } from '../../../core/ui/i18n/admin.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { orderHref, stepForm } from './components.ts'

/** The path of the review after a restore or recovery. */
export const reviewPath = '/admin/orders/review'

/** Renders the choices of what the shop catches up on when it releases an order. */
export const releaseCheckboxes = (): Html =>
  html`<fieldset>
    <label
      ><input type="checkbox" name="issueDocuments" value="true" />
      ${t('Issue the invoices and credit notes that were held back')}</label
    >
    <label
      ><input type="checkbox" name="notify" value="true" />
      ${t('Send the emails and webhooks that were held back')}</label
    >
    <small
      >${t('Leave both off for what happened before the restore. The customer has those already.')}</small
    >
  </fieldset>`

function reviewCard({ id }: OrderRecord, isWriter: boolean): Html {
  const text = tHtml(
    'This order is from before <a>a restore</a>, so it may be out of date. Record the payments, shipments and refunds that it lacks. Until you release it, it does not expire, and gets no email, invoice or refund.',
    { a: linkTo(reviewPath) },
  )
  const form = html`<form method="post" action="${orderHref(id)}/release">
    ${releaseCheckboxes()} <button>${t('Release order')}</button>
  </form>`
  return section(t('In review'), [html`<p>${text}</p>`, isWriter ? form : ''])
}

function reopenCard(shop: AppContext, order: OrderRecord): Html {
  const fields = html`<p>
      ${t('You can reopen this order while its items are in stock.')}
      ${order.payment === undefined ? t('If a payment has arrived late, reopen it first, and then record the payment.') : t('Its payment then counts, and no refund is due.')}
    </p>
    <button class="secondary">${t('Reopen order')}</button>`
  return section(t('Expired'), stepForm(shop, order, 'reopened', fields))
}

/** Renders what keeps an order from going its usual way. Disputes and withdrawals have their own notices. */
export function holdCards({ shop, staff }: AdminVisit, order: OrderRecord): Html {
  const isWriter = hasPermission(staff, 'orders:write')
  const credited = t(
    'All items or all of the payment were credited, so this order should not ship. Refund what is due, or cancel it.',
  )
  return html`${hasHold(order, 'credited') ? html`<p class="notice warning">${credited}</p>` : ''}
  ${isInReview(order) ? reviewCard(order, isWriter) : ''}
  ${canReopen(order) && isWriter ? reopenCard(shop, order) : ''}`
}
