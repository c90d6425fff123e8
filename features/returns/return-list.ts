/** The admin's list of returns, and its line on the dashboard. */

import { html } from 'hono/html'
import { z } from 'zod'
import { hasPermission } from '#http/core/auth/roles.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { csvMenu, filterTabs, headedView, listTable } from '#http/core/ui/admin-lists.ts'
import { nextPageLink, outlineLink, smallText, textLink, type Cells } from '#http/core/ui/components.ts'
import { linkTo, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import { reportQuery } from '#http/shop/orders/schemas.ts'
import { ignoreExpected } from '#util/errors.ts'
import { openCountMax } from './node/withdrawal.ts'
import { settingsPath } from './return-admin.ts'
import { exportReturns } from './return-export.ts'
import { describeFollowUp, itemsHtml, listSteps, returnsPath, statusBadges } from './return-status.ts'
import { listReturns, type ListedReturn } from './returns.ts'
import { returnsSetting, withdrawalsQuery } from './schemas.ts'
import { withdrawalsOf } from './service.ts'

const pageLength = 25
const shownItemsMax = 3
const tabQuery = z.object({ status: z.enum(['open', 'resolved', 'all']).default('open') })
const listQuery = tabQuery.extend({ cursor: withdrawalsQuery.shape.cursor })
const exportQuery = tabQuery.extend({ decimalMark: reportQuery.shape.decimalMark })

type Tab = z.output<typeof tabQuery>['status']
const toStatus = (tab: Tab) => (tab === 'all' ? undefined : tab)

function row(visit: AdminVisit, { one, order }: ListedReturn): Cells {
  const { shop } = visit
  const [step] = listSteps(visit, order, one)
  const followUp = describeFollowUp(order, one)
  return [
    html`${textLink(`${returnsPath}/${one.id}`, one.statement?.name ?? t('Erased customer'))}
    ${smallText(html`${textLink(orderHref(order.id), one.order!.number)} · ${relativeTime(shop, one.receivedAt)}`)}`,
    itemsHtml(shop, order, one, shownItemsMax),
    statusBadges(shop, order, one),
    step ? outlineLink(step.href, step.label) : followUp && outlineLink(orderHref(order.id), followUp),
  ]
}

function describeEmpty({ shop, staff }: AdminVisit, tab: Tab): Html | string {
  const isOffered = shop.node.settings.read(returnsSetting).value.days > 0
  if (!isOffered && hasPermission(staff, 'settings:read'))
    return tHtml('Customers can ask for a return once you <a>set a return period</a>.', {
      a: linkTo(settingsPath),
    })
  return tab === 'open' ? t('No open returns.') : t('No returns here yet.')
}

async function listView(visit: AdminVisit): Promise<View> {
  const { shop, context } = visit
  const { status, cursor } = checkQuery(nonEmptyQuery(context), listQuery)
  const { items, next } = await listReturns(shop, { status: toStatus(status), cursor, limit: pageLength })
  const tabs = filterTabs(t('Status'), returnsPath, { status }, 'status', [
    ['open', t('withdrawal|Open')],
    ['resolved', t('return|Ended')],
    ['all', t('All')],
  ])
  const heads = [t('Customer'), t('Items'), t('Status'), t('Next step')]
  const rows = items.map((item) => row(visit, item))
  const list = listTable('list brief return-list', heads, rows, describeEmpty(visit, status))
  return headedView(
    t('Returns'),
    [tabs, list, nextPageLink(returnsPath, { status }, next)],
    csvMenu(returnsPath, { status }),
  )
}

/** Renders the dashboard's line about open returns, if there are any. */
export async function openReturnItems({ shop }: AdminVisit): Promise<Html[]> {
  const count = (await withdrawalsOf(shop).countOpen('return').catch(ignoreExpected)) ?? 0
  if (count === 0) return []
  const values = { count, a: linkTo(returnsPath) }
  const text =
    count === openCountMax
      ? tHtml('<a>At least {count, number} returns</a> are open', values)
      : tHtml('{count, plural, one {<a># return</a> is} other {<a># returns</a> are}} open', values)
  return [html`<li>${text}</li>`]
}

/** The list of returns, and its export. They must precede the page of a return, whose path would match `export`. */
export const returnListPages = [
  adminPage('customers:read').get(returnsPath, listView),
  adminPage('customers:read').get(`${returnsPath}/export`, (visit) => {
    const { status, decimalMark } = checkQuery(nonEmptyQuery(visit.context), exportQuery)
    return exportReturns(visit, toStatus(status), decimalMark)
  }),
]
