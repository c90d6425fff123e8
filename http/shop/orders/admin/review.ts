/**
 * The admin page on which staff review the shop after it was restored from a backup or recovered, which may
 * have lost recent changes. It lists the older orders that staff must check and release, and the payments
 * whose order was lost.
 */

import { html } from 'hono/html'
import { hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { check, checkQuery } from '#http/core/routes/input.ts'
import { readForm, seeOther } from '#http/core/routes/page.ts'
import { rowCheckbox, selectedIds, emptyState, selectionCount } from '#http/core/ui/admin-lists.ts'
import {
  nextPageLink,
  paragraph,
  smallText,
  submitButton,
  table,
  textLink,
  toolbar,
  postForm,
  valueButton,
  warningNotice,
} from '#http/core/ui/components.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { findTender } from '#http/shop/carts/gift-cards.ts'
import { adminOrdersQuery } from '#http/shop/orders/filters.ts'
import { pathPayment } from '#http/shop/orders/payment/refunds.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import type { Release } from '#node/shop/orders/changes/order-change.ts'
import type { OrderPage } from '#node/shop/orders/requests.ts'
import { reviewCountMax, type Review } from '#node/shop/orders/review/review-state.ts'
import type { UnmatchedPayment } from '#node/shop/payments/payment.ts'
import { orderIdSchema } from '#util/id-schemas.ts'
import { ordersSubpage, formatOrderNumber, orderHref, orderCells, ordersTable } from './components.ts'
import { releaseCheckboxes, reviewPath } from './holds.ts'
import { emptySelectionView, noImplicitSubmit } from './selection.ts'

const pageLength = 50

function formatOrders({ orders }: Review): string {
  return orders === reviewCountMax
    ? t('At least {count, number} orders', { count: orders })
    : t('{count, plural, one {# order} other {# orders}}', { count: orders })
}

/**
 * Renders the dashboard notice which says that the shop was restored, and that staff have yet to finish
 * reviewing its orders.
 */
export function reviewNotice(review: Review | null): Html | '' {
  if (!review?.isOpen) return ''
  const waiting = t('{orders} from before then {count, plural, one {awaits} other {await}} review.', {
    orders: formatOrders(review),
    count: review.orders,
  })
  return html`<p class="notice warning">
    ${t('This shop was restored or recovered.')} ${review.orders !== 0 && waiting}
    ${textLink(reviewPath, review.orders === 0 ? t('Finish the review') : t('Review orders'))}
  </p>`
}

function ordersHtml(shop: AppContext, { items, next }: OrderPage): Html {
  if (items.length === 0) return emptyState(t('No orders await review.'))
  const rows = items.map((order) => [
    rowCheckbox(order.id, formatOrderNumber(order)),
    ...orderCells(shop, order),
  ])
  return html`${ordersTable(rows)} ${nextPageLink(reviewPath, {}, next)}`
}

function releaseButtons(review: Review): Html {
  const finish = (label: string): Html => valueButton('finish', 'true', label, 'secondary')
  if (review.orders === 0) return toolbar(finish(t('Finish the review')))
  return html`${releaseCheckboxes()}
    <div class="toolbar">
      ${submitButton(t('Release selected'))} ${selectionCount}
      ${finish(t('Release all ({orders}) and finish', { orders: formatOrders(review) }))}
    </div>`
}

function reviewForm({ shop, staff }: AdminVisit, review: Review, page: OrderPage): Html {
  const intro = t(
    'The shop has lost what happened between its backup and the restore. Until you release an older order, it does not expire or ship, and gets no email, invoice or refund.',
  )
  const steps = [
    t(
      'Compare each order with your bank statements and your carrier’s list. Payments and refunds at your payment providers appear by themselves within minutes.',
    ),
    tLink(
      'Open it, and record what it lacks. Do the same for returns and payments of <a>orders that had shipped</a>.',
      '/admin/orders?status=shipped',
    ),
    t(
      'Look in your mailbox for the copies of lost orders and withdrawals. Their customers may have paid by transfer, or expect a refund.',
    ),
    tHtml(
      'Repeat your own lost changes. <strong>API keys that you revoked since the backup are back</strong>, and bank details, webhooks, prices, exchange rates, discount codes and stock are as they were then.',
    ),
    tLink(
      'If you track <a>stock</a>, receive the deliveries and moves since the backup again. Then count it, in each store too.',
      '/admin/stock',
    ),
    tLink(
      'If you have restored a backup file, repeat the <a>erasures</a> since that backup. Their data may be back.',
      '/admin/erasures',
    ),
    shop.node.groups.list().length > 0 &&
      t(
        'Members that you removed from a customer group since the backup are back, and get its prices again.',
      ),
    shop.node.groups.list().some(({ creditLimit }) => creditLimit !== undefined) &&
      t(
        'Orders on invoice since the backup are gone, and no longer count against a credit limit. Create them again.',
      ),
    findTender(shop) &&
      tLink(
        '<a>Gift cards</a> have got back what they spent since the backup, so new orders that older cards pay are held too. Take off what your copies of the lost orders name, and let your tills repeat their debits.',
        '/admin/gift-cards',
      ),
    t('Release the orders. Finish the review when nothing is left to record.'),
  ]
  return html`${paragraph(intro)}
    <ol>
      ${steps.map((step) => step && html`<li>${step}</li>`)}
    </ol>
    <form method="post" class="selectable" action="${reviewPath}">
      ${noImplicitSubmit} ${ordersHtml(shop, page)}
      ${hasPermission(staff, 'orders:write') && releaseButtons(review)}
    </form>`
}

function paymentsHtml(
  { shop: { i18n, node }, staff }: AdminVisit,
  payments: readonly UnmatchedPayment[],
): Html | '' {
  if (payments.length === 0) return ''
  const describe = ({ gateway, provider, payment, order, isConfirmed }: UnmatchedPayment): Html => {
    const href = node.gateways.linkToPayment(gateway, payment)
    const doubt = tLink(
      'Unknown whether it was paid. If it was, record it on <a>its order</a>.',
      orderHref(order),
    )
    return html`${provider}
    ${href === null ? payment : html`<a href="${href}" rel="noreferrer">${payment}</a>`}
    ${isConfirmed ? '' : html`<br />${smallText(doubt)}`}`
  }
  const rows = payments.map(({ payment, amount, currency = node.currency.own().code }, index) => [
    describe(payments[index]!),
    i18n.money(amount, currency),
    !hasPermission(staff, 'payments:write')
      ? ''
      : postForm(
          `${reviewPath}/payments/${payment}`,
          html`<button class="secondary outline" aria-label="${t('Mark as settled: {payment}', { payment })}">
            ${t('Mark as settled')}
          </button>`,
        ),
  ])
  const intro = t(
    'The provider has each order’s number, and your copy of the order by email has its items and address. Refund the payment there or send the goods, unless you have already, and then mark it as settled.',
  )
  return html`<h2 id="payments">${t('Payments without an order')}</h2>
    ${paragraph(intro)} ${table('list', [t('Payment'), t('Amount'), t('Action')], rows)}`
}

/** Says that the staff and the API keys are left to confirm, which only an owner can do. */
function staffReviewHtml({ staff }: AdminVisit): Html {
  return warningNotice(
    hasPermission(staff, 'system')
      ? tLink(
          'Left to do: <a>confirm the staff and the API keys</a>. Until then, the old keys don’t work.',
          '/admin/staff',
        )
      : html`${t('Left to do: an owner must confirm the staff and the API keys.')}`,
  )
}

async function reviewView(visit: AdminVisit): Promise<View> {
  const { shop, context } = visit
  const { cursor } = checkQuery(nonEmptyQuery(context), adminOrdersQuery.pick({ cursor: true }))
  const [review, page, { backlog }] = await Promise.all([
    shop.node.review.get(),
    shop.node.orders.list({ review: true, oldest: true, limit: pageLength, cursor }),
    shop.node.gateways.status(),
  ])
  return ordersSubpage(
    t('Review after a restore'),
    shop.people.needsReview() ? staffReviewHtml(visit) : '',
    review.isOpen
      ? reviewForm(visit, review, page)
      : emptyState(shop.people.needsReview() ? t('The orders are reviewed.') : t('No review is open.')),
    paymentsHtml(visit, backlog?.unmatchedPayments ?? []),
  )
}

function readRelease(form: FormValues): Release {
  return { issueDocuments: form['issueDocuments'] === 'true', notify: form['notify'] === 'true' }
}

/** The page of the review, and the forms that release orders and settle payments. */
export const reviewPages = [
  adminPage('orders:read').get(reviewPath, reviewView),
  adminPage('orders:write').post(reviewPath, async ({ shop, context }) => {
    const form = await readForm(context)
    const ids = check(orderIdSchema.array().max(pageLength), selectedIds(form), 'selection')
    if (form['finish'] !== 'true' && ids.length === 0) return emptySelectionView(reviewPath)
    if (form['finish'] === 'true') await shop.node.review.finish(readRelease(form))
    else await shop.node.review.release(ids, readRelease(form))
    return seeOther(shop, reviewPath)
  }),
  adminPage('payments:write').post(`${reviewPath}/payments/:payment`, async ({ shop, context, staff }) => {
    await shop.node.gateways.settleUnmatched(pathPayment(context), staff.name)
    return seeOther(shop, reviewPath)
  }),
  adminPage('orders:write').post('/admin/orders/:id/release', async ({ shop, context }) => {
    const id = pathOrder(context)
    await shop.node.review.release([id], readRelease(await readForm(context)))
    return seeOther(shop, orderHref(id))
  }),
]
