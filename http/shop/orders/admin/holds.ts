/** What an order's page says about its holds and its expiry, with the forms that end them. */

import { html } from 'hono/html'
import { hasHold, isInReview } from '../../../../node/shop/orders/holds.ts'
import { canReopen } from '../../../../node/shop/orders/ledger.ts'
import type { OrderRecord } from '../../../../node/shop/orders/order.ts'
import type { AppContext } from '../../../core/context.ts'
import { section } from '../../../core/ui/forms/fields.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { orderHref, stepForm } from './components.ts'

/** The path of the review after a restore or recovery. */
export const reviewPath = '/admin/orders/review'

/** The choices of what the shop catches up on when it releases an order. */
export const releaseCheckboxes = html`<fieldset>
  <label
    ><input type="checkbox" name="issueDocuments" value="true" /> Issue the invoices and credit notes that
    were held back</label
  >
  <label
    ><input type="checkbox" name="notify" value="true" /> Send the emails and webhooks that were held
    back</label
  >
  <small>Leave both off for what happened before the restore. The customer has those already.</small>
</fieldset>`

function reviewCard({ id }: OrderRecord): Html {
  const card = html`<p>
      This order is from before <a href="${reviewPath}">a restore</a>, so it may be out of date. Record the
      payments, shipment and refunds that it lacks. Until you release it, it does not expire, and gets no
      email, invoice or refund.
    </p>
    <form method="post" action="${orderHref(id)}/release" class="needs-write">
      ${releaseCheckboxes} <button>Release order</button>
    </form>`
  return section('In review', card)
}

function reopenCard(shop: AppContext, order: OrderRecord): Html {
  const fields = html`<p>
      You can reopen this order while its items are in stock.
      ${order.payment === undefined ? 'If a payment has arrived late, reopen it first, and then record the payment.' : 'Its payment then counts, and no refund is due.'}
    </p>
    <button class="secondary">Reopen order</button>`
  return html`<section class="box needs-write">
    <h2>Expired</h2>
    ${stepForm(shop, order, 'reopened', fields)}
  </section>`
}

/** Renders what keeps an order from going its usual way. Disputes and withdrawals have their own notices. */
export function holdCards(shop: AppContext, order: OrderRecord): Html {
  const credited =
    'All items or all of the payment were credited, so this order should not ship. Refund what is due, or cancel it.'
  return html`${hasHold(order, 'credited') ? html`<p class="notice warning">${credited}</p>` : ''}
  ${isInReview(order) ? reviewCard(order) : ''} ${canReopen(order) ? reopenCard(shop, order) : ''}`
}
