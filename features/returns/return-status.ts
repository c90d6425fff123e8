/** What staff read about a return wherever it appears: its items, its status and its next step. */

import { uniq } from 'es-toolkit/array'
import { html } from 'hono/html'
import { hasPermission, type Permission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { AdminVisit } from '#http/core/routes/admin-page.ts'
import { badge, smallText } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { msg, t } from '#http/core/ui/i18n/admin.ts'
import { rowThumbnail } from '#http/core/ui/image.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import { formatRevision } from '#http/shop/orders/serializers.ts'
import type { PrefilledForm } from '#http/shop/orders/slots.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import { findOutcome, listUnsettled } from './node/returns.ts'
import type { Withdrawal } from './node/withdrawal.ts'
import { listAwaited, listRest, listSettled } from './progress.ts'
import { describeItems, findItemImage } from './returns.ts'

/** The path of the admin's list of returns. A return's page is below it. */
export const returnsPath = '/admin/returns'

/** Renders a return's items, the unsettled ones first, each with its reason and its wish or result. */
export function itemsHtml(shop: AppContext, order: OrderRecord, one: Withdrawal, shownMax = Infinity): Html {
  const all = [...listRest(one), ...listSettled(order, one)]
  const items = all.slice(0, shownMax)
  const rows = describeItems(shop, order, items, { ...shop, i18n: shop.branding.admin }).map(
    ([title, detail], at) =>
      html`<li class="inline">
        ${rowThumbnail(findItemImage(shop, order, items[at]!))}
        <span class="breakable">${title} ${smallText(detail, 'subline')}</span>
      </li>`,
  )
  const count = all.length - items.length
  return html`<ul class="plain-list return-items">
      ${rows}
    </ul>
    ${count > 0 && smallText(t('and {count} more', { count }))}`
}

const endLabels = {
  declined: msg('return|Declined'),
  closed: msg('Closed without refund'),
  cancelled: msg('Canceled by the customer'),
}

/** Renders a return's status. A settled return says what was done, and so does one that was settled in part. */
export function statusBadges({ branding }: AppContext, order: OrderRecord, one: Withdrawal): Html {
  const outcome = findOutcome(one)
  const results = uniq(listSettled(order, one).map(({ result }) => result))
  if (outcome === 'settled')
    return html`${results.map((result) => html`${badge(branding.admin.t(result), 'shipped')} `)}`
  const open = one.return!.arrivedAt
    ? badge(t('Parcel arrived'), 'paid')
    : badge(t('return|Requested'), 'placed')
  return html`${outcome === null ? open : badge(t(endLabels[outcome]))}
  ${results.length > 0 && badge(t('Partly settled'), 'shipped')}`
}

/** A link to the form of a return's next step. `isEarly` is set if it does not say that the parcel is here. */
export type Step = { readonly href: string; readonly label: string; readonly isEarly: boolean }

const forms: Record<
  PrefilledForm,
  { permission: Permission; receive: string; review: string; early: string }
> = {
  exchange: {
    permission: 'orders:write',
    receive: msg('Receive and exchange'),
    review: msg('Review exchange'),
    early: msg('Exchange in advance'),
  },
  refund: {
    permission: 'payments:write',
    receive: msg('Receive and refund'),
    review: msg('Review refund'),
    early: msg('Refund in advance'),
  },
}

/**
 * Returns the steps that this staff member can take to settle an open return, the usual one first. A wish for an
 * exchange can always be refunded instead, because a size may have sold out.
 */
export function listSteps({ shop, staff }: AdminVisit, order: OrderRecord, one: Withdrawal): Step[] {
  if (one.resolvedAt !== null) return []
  const hasExchange = listUnsettled(one.return!.items).some(({ exchangeFor }) => exchangeFor)
  const names = hasExchange ? (['exchange', 'refund'] as const) : (['refund'] as const)
  const allowed = names.filter((name) => hasPermission(staff, forms[name].permission))
  // The links only name the return, because the fields of 500 lines don't fit into a URL.
  const query = { revision: formatRevision(shop, order), return: one.id }
  const toSteps = (kind: 'receive' | 'review' | 'early'): Step[] =>
    allowed.map((name) => ({
      href: `${orderHref(order.id)}/${name}${toQueryString({ ...query, arrived: kind === 'receive' ? 'true' : '' })}`,
      label: t(forms[name][kind]),
      isEarly: kind === 'early',
    }))
  return one.return!.arrivedAt ? toSteps('review') : [...toSteps('receive'), ...toSteps('early')]
}

/** Returns what is left to do on the order's page for the settled units of a return, or ''. */
export function describeFollowUp(order: OrderRecord, one: Withdrawal): string {
  if (listAwaited(order, one).length > 0) return t('Receive the items')
  return order.payment === 'refund-due' && listSettled(order, one).length > 0 ? t('Send the refund') : ''
}
