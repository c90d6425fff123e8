import { html } from 'hono/html'
import { defaultAdminName, hasPermission } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { listTable, emptyState, pageHead } from '#http/core/ui/admin-lists.ts'
import { notice, textLink, withRemark } from '#http/core/ui/components.ts'
import { section, type Content } from '#http/core/ui/forms/fields.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, t, tHtml, msg } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { orderLink, refusalMessages, orderCells } from '#http/shop/orders/admin/components.ts'
import { reviewNotice } from '#http/shop/orders/admin/review.ts'
import { soldOutSection } from '#http/shop/stock/admin/summaries.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { SalesSummary } from '#node/shop/orders/reads/summary-schemas.ts'
import type { OpenOrders } from '#node/shop/orders/requests.ts'
import { dayMs } from '#util/durations.ts'
import { ignoreExpected } from '#util/errors.ts'
import { barChart, figureHtml } from './bars.ts'
import { groupByDay, sumSales, toSummaryQuery, type DailySales } from './days.ts'
import {
  dashboardNotices,
  dashboardProblems,
  dashboardRankings,
  dashboardSections,
  dashboardTasks,
  problemItem,
  taskLink,
} from './slots.ts'
import { listTroubles } from './troubles.ts'

const daysShown = 30
const week = 7
const ordersShown = 6
const refusedShown = 3
/** How many of the latest refused orders are searched for those that need attention. */
const refusedExamined = 50
const fullDate = { dateStyle: 'full' } as const
const recentMs = 2 * dayMs

type Sales = { readonly days: readonly DailySales[]; readonly summary: SalesSummary }
type Dashboard = Awaited<ReturnType<typeof loadDashboard>>

/** The refusals after which the checkout only asks the shopper to review the order, and to confirm it. */
const reviewReasons: ReadonlySet<OrderRecord['reason']> = new Set([
  'price-changed',
  'total-changed',
  'cart-changed',
  'discount-invalid',
  'gift-card-changed',
  'empty-cart',
  'already-sold',
] as const)

/** Returns whether a refusal kept a shopper from buying. A shopper who had left could not confirm anything. */
function isLostSale({ reason, isRefusedLate }: OrderRecord): boolean {
  return isRefusedLate === true || !reviewReasons.has(reason)
}

/**
 * Loads the data for all sections of the dashboard. Data that is temporarily unavailable is returned as null
 * or empty, so that the rest of the page still renders.
 */
async function loadDashboard(shop: AppContext) {
  const { orders } = shop.node
  const nowMs = shop.now()
  const { timeZone } = shop.i18n
  const [review, gateways, summary, toShip, refused] = await Promise.all([
    shop.node.review.get({ isLinearizable: false }).catch(ignoreExpected),
    shop.node.gateways.status(),
    orders.summary(toSummaryQuery(nowMs, daysShown, timeZone)).catch(ignoreExpected),
    orders.list({ open: 'to-ship', pickup: 'none', oldest: true, limit: ordersShown }).catch(ignoreExpected),
    orders.list({ status: 'refused', limit: refusedExamined }).catch(ignoreExpected),
  ])
  const isRecent = (iso: string): boolean => nowMs - Date.parse(iso) < recentMs
  return {
    sales: summary === null ? null : { summary, days: groupByDay(summary.hours, nowMs, daysShown, timeZone) },
    review,
    gateways,
    toShip: toShip?.items ?? null,
    refused: (refused?.items ?? []).filter((order) => isRecent(order.createdAt) && isLostSale(order)),
  }
}

const listHref = (open: OpenOrders): string => `/admin/orders?open=${open}&sort=oldest`

const formatOrders = (count: number): string =>
  t('{count, plural, one {# order} other {# orders}}', { count })

/** Formats the week-over-week change. Empty if the previous week had no sales. */
function changeText(now: number, before: number): string {
  if (before === 0) return ''
  const percent = Math.round((now / before - 1) * 100)
  const change = `${percent < 0 ? '−' : '+'}${Math.abs(percent)}`
  return t('{change}% vs. previous week', { change })
}

/**
 * Renders the number of orders that are to be shipped, on hold or awaiting payment, each as a link to its
 * list. The tasks of other features follow.
 */
function tasksHtml({ toShip, toPrepare, awaitingPayment, onHold }: SalesSummary, others: Content): Html {
  const task = (open: OpenOrders, count: number, text: string) => taskLink(listHref(open), count, text)
  return html`<div class="tasks">
    ${toShip === 0 && emptyState(t('Nothing to ship'))}
    ${task('to-ship', toShip, t('{count, plural, one {order} other {orders}} to ship', { count: toShip }))}
    ${taskLink(`${listHref('to-ship')}&pickup=to-collect`, toPrepare, t('{count, plural, one {pickup} other {pickups}} to prepare', { count: toPrepare }))}
    ${task('on-hold', onHold, t('on hold'))}
    ${task('awaiting-payment', awaitingPayment, t('awaiting payment'))} ${others}
  </div>`
}

function figuresHtml(shop: AppContext, { days }: Sales): Html {
  const money = (amount: number): string => formatMoney(shop, amount)
  const today = sumSales(days.slice(-1))
  const thisWeek = sumSales(days.slice(-week))
  const lastWeek = sumSales(days.slice(-2 * week, -week))
  const month = sumSales(days)
  const weekDetail = html`${formatOrders(thisWeek.placed)} ${changeText(thisWeek.total, lastWeek.total)}`
  return html`<dl class="figures">
    ${figureHtml(t('Today'), money(today.total), formatOrders(today.placed))}
    ${figureHtml(t('Last 7 days'), money(thisWeek.total), weekDetail)}
    ${figureHtml(t('Last 30 days'), money(month.total), formatOrders(month.placed))}
  </dl>`
}

function chartsHtml(shop: AppContext, { days }: Sales): Html {
  const sales = days.map(({ day, total }) => ({ date: day, value: total, text: formatMoney(shop, total) }))
  const orders = days.map(({ day, placed }) => ({
    date: day,
    value: placed,
    text: formatOrders(placed),
  }))
  return html`<div class="columns even">
    ${barChart(t('revenue|Sales'), sales, (total) => formatMoney(shop, total))}
    ${barChart(t('Orders'), orders, (count) => count.toLocaleString(getAdminLanguage()))}
  </div>`
}

function toShipHtml(shop: AppContext, toShip: Dashboard['toShip']): Html {
  const rows = (toShip ?? []).map((order) => orderCells(shop, order).slice(0, 3))
  const emptyText = toShip === null ? t('Orders are temporarily unavailable.') : t('No orders to ship.')
  return section(withRemark(t('To ship'), t('oldest first')), listTable('list brief', [], rows, emptyText))
}

function listRefusals(shop: AppContext, { refused }: Dashboard): Html[] {
  const items = refused.slice(0, refusedShown).map((order) => {
    const reason = order.reason && t(refusalMessages[order.reason])
    const time = relativeTime(shop, order.createdAt)
    return html`<li>
      ${tHtml('Order {order} was rejected {time}.', { order: orderLink(order), time })} ${reason}
    </li>`
  })
  const all = problemItem('/admin/orders?status=refused', t('More orders were rejected'))
  return refused.length > refusedShown ? [...items, all] : items
}

/** Lists the orders that need a refund, that are unresolved or undeliverable, and that await a return. */
function listOrderProblems({ sales, gateways }: Dashboard): Html[] {
  const { refundDue = 0, unresolved = 0, undeliverable = 0, awaitingReturn = 0 } = sales?.summary ?? {}
  const item = (count: number, query: string, text: string): Html[] => {
    const orders = textLink(`/admin/orders?status=&${query}`, formatOrders(count))
    return count > 0 ? [html`<li>${tHtml(text, { orders, count })}</li>`] : []
  }
  return [
    ...item(
      refundDue - (gateways.backlog?.refundedSoon ?? 0),
      'payment=refund-due',
      msg('{orders} {count, plural, one {needs} other {need}} a refund'),
    ),
    ...item(
      sales?.summary.overdue ?? 0,
      'overdue=true&sort=oldest',
      msg('{orders} on invoice {count, plural, one {is} other {are}} overdue'),
    ),
    ...item(
      undeliverable,
      'undeliverable=true',
      msg(
        '{orders} {count, plural, one {waits} other {wait}} for a download that was deleted. Refund or cancel it',
      ),
    ),
    ...item(
      unresolved,
      'open=unresolved',
      msg(
        '{orders} {count, plural, one {is} other {are}} disputed, overshipped, refunded twice or otherwise unresolved',
      ),
    ),
    ...item(
      awaitingReturn,
      'open=awaiting-return',
      msg('{orders} {count, plural, one {awaits} other {await}} a return'),
    ),
  ]
}

function problemsHtml(shop: AppContext, dashboard: Dashboard, others: readonly Content[]): Html | '' {
  const problems = [
    ...listTroubles(shop),
    ...listOrderProblems(dashboard),
    ...others.flatMap((part) => part).filter((item) => item !== ''),
    ...listRefusals(shop, dashboard),
  ]
  if (problems.length === 0) return ''
  return html`<h3>${t('Needs attention')}</h3>
    <ul class="problems">
      ${problems}
    </ul>`
}

async function dashboardView(visit: AdminVisit): Promise<View> {
  const { shop, staff } = visit
  const [notices, tasks, problems, sections, rankings, dashboard, soldOut] = await Promise.all([
    dashboardNotices.render(visit),
    dashboardTasks.render(visit),
    dashboardProblems.render(visit),
    dashboardSections.render(visit),
    dashboardRankings.render(visit),
    loadDashboard(shop),
    soldOutSection(shop),
  ])
  const { sales, toShip } = dashboard
  const date = shop.branding.admin.date(shop.now(), fullDate)
  const noSales = notice(t('Sales figures are temporarily unavailable.'))
  const name = staff.name === defaultAdminName ? '' : ` · ${staff.name}`
  const body = html`${pageHead(html`${t('menu|Home')} <small>${date}${name}</small>`)}
    ${reviewNotice(dashboard.review)} ${notices}
    <section class="box to-do">
      <h2>${t('To do')}</h2>
      ${sales && tasksHtml(sales.summary, tasks)} ${problemsHtml(shop, dashboard, problems)}
    </section>
    ${sections} ${sales === null ? noSales : html`${figuresHtml(shop, sales)} ${chartsHtml(shop, sales)}`}
    <div class="columns even">
      <div>${toShipHtml(shop, toShip)} ${soldOut}</div>
      <div>${rankings}</div>
    </div>`
  return { title: t('menu|Home'), body }
}

/**
 * The admin dashboard: orders to ship, sales and recent problems. Staff who may not read
 * finances, such as packers, are redirected to the list of orders to ship.
 */
export const dashboardPages = [
  adminPage('orders:read').get('/admin', (visit) =>
    hasPermission(visit.staff, 'finances:read')
      ? dashboardView(visit)
      : seeOther(visit.shop, listHref('to-ship')),
  ),
]
