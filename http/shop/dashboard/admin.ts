import { html } from 'hono/html'
import type { OpenOrders, OrderSummary } from '../../../node/shop/orders/order.ts'
import { dayMs } from '../../../node/util/durations.ts'
import { ignoreExpected } from '../../../node/util/errors.ts'
import { formatCount } from '../../../node/util/format-count.ts'
import { defaultAdminName, hasPermission } from '../../core/auth/roles.ts'
import type { AppContext } from '../../core/context.ts'
import { adminPage, type AdminVisit } from '../../core/routes/admin-page.ts'
import { bestEffort, seeOther } from '../../core/routes/page.ts'
import { relativeTime } from '../../core/ui/admin-components.ts'
import { listTable, emptyState, pageHead } from '../../core/ui/admin-lists.ts'
import { notice } from '../../core/ui/components.ts'
import type { Content } from '../../core/ui/forms/fields.ts'
import { formatMoney } from '../../core/ui/forms/numbers.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { productHref } from '../catalog/paths.ts'
import { getImportJobs } from '../imports/jobs.ts'
import { listMailProblems } from '../mail/admin/problems.ts'
import { orderLink, refusalMessages, orderCells } from '../orders/admin/components.ts'
import { reviewNotice } from '../orders/admin/review.ts'
import { listStripeProblems } from '../payments/admin/stripe.ts'
import { taxGapsNotice } from '../quotes/tax-gaps.ts'
import { checklistSection } from '../setup/admin.ts'
import { countSampleItems } from '../setup/sample.ts'
import { staffNotices } from '../staff/notices.ts'
import { soldOutSection } from '../stock/admin/summaries.ts'
import { isFailing } from '../webhooks/admin.ts'
import { openWithdrawalItems } from '../withdrawals/admin.ts'
import { barChart, figureHtml } from './bars.ts'
import { groupByDay, firstHour, sumSales, type DailySales } from './days.ts'

const daysShown = 30
const week = 7
const ordersShown = 6
const refusedShown = 3
/** How long the dashboard waits for import, webhook and e-mail status from other nodes before it renders without them. */
const remoteTimeoutMs = 400
const fullDate = { dateStyle: 'full' } as const
const recentMs = 2 * dayMs

type Sales = { readonly days: readonly DailySales[]; readonly summary: OrderSummary }
type Dashboard = Awaited<ReturnType<typeof loadDashboard>>

/** Loads all sections. An unavailable one is null, so that it does not fail the page. */
async function loadDashboard(shop: AppContext) {
  const { orders } = shop.node
  const nowMs = shop.now()
  const { timeZone } = shop.i18n
  const hasProvider = shop.node.payments.hasProvider
  const [review, withdrawals, stripe, summary, toShip, refused, imports, webhooks, mail] = await Promise.all([
    shop.node.review.get({ isLinearizable: false }).catch(ignoreExpected),
    shop.node.withdrawals.countOpen().catch(ignoreExpected),
    shop.node.stripe.status(),
    orders.summary({ from: firstHour(nowMs, daysShown, timeZone), hasProvider }).catch(ignoreExpected),
    orders.list({ open: 'to-ship', hasProvider, oldest: true, limit: ordersShown }).catch(ignoreExpected),
    orders.list({ status: 'refused', limit: refusedShown }).catch(ignoreExpected),
    bestEffort(getImportJobs(shop).newestFirst(), remoteTimeoutMs),
    bestEffort(shop.node.webhooks.list(), remoteTimeoutMs),
    shop.node.mail.isOn() ? bestEffort(shop.node.mail.status(), remoteTimeoutMs) : null,
  ])
  const isRecent = (iso: string): boolean => nowMs - Date.parse(iso) < recentMs
  return {
    sales: summary === null ? null : { summary, days: groupByDay(summary.hours, nowMs, daysShown, timeZone) },
    review,
    withdrawals: withdrawals ?? 0,
    stripe,
    toShip: toShip?.items ?? null,
    refused: (refused?.items ?? []).filter(({ createdAt }) => isRecent(createdAt)),
    imports: (imports ?? []).filter(
      ({ state, rejectedLines, dryRun, startedAt }) =>
        !dryRun && isRecent(startedAt) && (state === 'failed' || rejectedLines > 0),
    ),
    mail: mail === null ? [] : listMailProblems(mail, nowMs),
    webhooks: (webhooks ?? []).filter((webhook) => isFailing(webhook, nowMs)),
  }
}

const listHref = (open: OpenOrders): string => `/admin/orders?open=${open}&sort=oldest`

/** Formats the week-over-week change. Empty if the previous week had no sales. */
function changeText(now: number, before: number): string {
  if (before === 0) return ''
  const percent = Math.round((now / before - 1) * 100)
  return `${percent < 0 ? '−' : '+'}${Math.abs(percent)}% vs. previous week`
}

function figuresHtml(shop: AppContext, { days, summary }: Sales): Html {
  const money = (amount: number): string => formatMoney(shop, amount)
  const today = sumSales(days.slice(-1))
  const thisWeek = sumSales(days.slice(-week))
  const lastWeek = sumSales(days.slice(-2 * week, -week))
  const { toShip, awaitingPayment: unpaid, onHold } = summary
  return html`<dl class="figures">
    ${figureHtml(
      'To ship',
      toShip.toLocaleString('en'),
      html`${toShip === 0 ? 'Nothing to ship' : html`<a href="${listHref('to-ship')}">View orders</a>`}
      ${unpaid === 0 ? '' : html`· <a href="${listHref('awaiting-payment')}">${unpaid.toLocaleString('en')} awaiting payment</a>`}
      ${onHold === 0 ? '' : html`· <a href="${listHref('on-hold')}">${onHold.toLocaleString('en')} on hold</a>`}`,
    )}
    ${figureHtml('Today', money(today.total), formatCount(today.placed, 'order'))}
    ${figureHtml('Last 7 days', money(thisWeek.total), html`${formatCount(thisWeek.placed, 'order')} ${changeText(thisWeek.total, lastWeek.total)}`)}
  </dl>`
}

function chartsHtml(shop: AppContext, { days }: Sales): Html {
  const sales = days.map(({ day, total }) => ({ date: day, value: total, text: formatMoney(shop, total) }))
  const orders = days.map(({ day, placed }) => ({
    date: day,
    value: placed,
    text: formatCount(placed, 'order'),
  }))
  return html`<div class="columns even">${barChart('Sales', sales)} ${barChart('Orders', orders)}</div>`
}

function toShipHtml(shop: AppContext, toShip: Dashboard['toShip']): Html {
  const rows = (toShip ?? []).map((order) => orderCells(shop, order).slice(0, 3))
  const emptyText = toShip === null ? 'Orders are temporarily unavailable.' : 'No orders to ship.'
  return html`<section>
    <h2>To ship <small>oldest first</small></h2>
    ${listTable('list brief', [], rows, emptyText)}
  </section>`
}

function bestSellersHtml(shop: AppContext, { best, lookedAt, isComplete }: OrderSummary): Html {
  const period = isComplete ? `${daysShown} days` : formatCount(lookedAt, 'order')
  const rows = best.map(({ variant, sku, title, quantity, total }) => {
    const handle = shop.node.catalog.variant(variant)?.handle
    const name = handle === undefined ? title : html`<a href="${productHref(handle)}">${title}</a>`
    return [html`${name}<small>${sku}</small>`, quantity, formatMoney(shop, total)]
  })
  return html`<section>
    <h2>Best sellers ${lookedAt === 0 ? '' : html`<small>in the last ${period}</small>`}</h2>
    ${listTable('list amounts', [], rows, 'No sales yet.')}
  </section>`
}

/** Renders a problem as a link to its page, followed by `rest`. */
function problemItem(href: string, text: string, ...rest: Content[]): Html {
  return html`<li><a href="${href}">${text}</a>${rest}</li>`
}

function listRefusals(shop: AppContext, { refused, sales }: Dashboard): Html[] {
  const items = refused.map((order) => {
    const reason = order.reason && refusalMessages[order.reason]
    return html`<li>
      Order ${orderLink(order)} was rejected ${relativeTime(shop, order.createdAt)}. ${reason}
    </li>`
  })
  const count = sumSales(sales?.days.slice(-2) ?? []).refused
  const all = `${formatCount(count, 'order')} rejected since yesterday`
  return count > refused.length ? [...items, problemItem('/admin/orders?status=refused', all)] : items
}

function listDueRefunds({ sales, stripe }: Dashboard): Html[] {
  const count = (sales?.summary.refundDue ?? 0) - (stripe.backlog?.refundedSoon ?? 0)
  const link = html`<a href="/admin/orders?status=&payment=refund-due">${formatCount(count, 'order')}</a>`
  return count > 0 ? [html`<li>${link} ${count === 1 ? 'needs' : 'need'} a refund</li>`] : []
}

function problemsHtml(shop: AppContext, dashboard: Dashboard): Html {
  const { condition } = shop.node.cluster.view()
  // The health line shows only the worst problem, and a host that is down would hide a failing renewal or backup.
  const lesser = condition.troubles
    .slice(1)
    .filter(({ kind }) => kind === 'certificate' || kind === 'backup-behind')
  const problems = [
    ...lesser
      .toReversed()
      .map(({ sentence, remedy }) => problemItem('/cluster', sentence, ' ', remedy ?? '')),
    ...listDueRefunds(dashboard),
    ...listStripeProblems(shop, dashboard.stripe),
    ...openWithdrawalItems(dashboard.withdrawals),
    ...listRefusals(shop, dashboard),
    ...dashboard.imports.map(({ id, state, rejectedLines, startedAt }) => {
      const outcome = state === 'failed' ? 'failed' : `skipped ${formatCount(rejectedLines, 'line')}`
      return problemItem(`/admin/imports/${id}`, `An import ${outcome}`, ', ', relativeTime(shop, startedAt))
    }),
    ...dashboard.mail.map(({ title, remedy }) => problemItem('/admin/mail', title, '. ', remedy)),
    ...dashboard.webhooks.map(({ name, disabled }) => {
      const text = `Webhook ${name} ${disabled === null ? 'is failing' : 'was disabled'}`
      return problemItem(`/admin/webhooks/${name}`, text, ', so its events are not being delivered')
    }),
  ]
  const list = html`<ul class="problems">
    ${problems}
  </ul>`
  // Hide a healthy cluster status if other problems are listed, since it would seem to contradict them.
  const isHealthHidden = problems.length > 0 && condition.state === 'well'
  const health = html`<p class="condition-line ${condition.state}">
    <a href="/cluster">${condition.sentence}</a> ${condition.remedy ?? ''}
  </p>`
  return html`<section>
    <h2>Needs attention</h2>
    ${isHealthHidden ? '' : health}
    ${problems.length === 0 ? emptyState('No rejected orders or failed imports.') : list}
  </section>`
}

async function dashboardView(visit: AdminVisit): Promise<View> {
  const { shop, staff } = visit
  const [checklist, dashboard, soldOut] = await Promise.all([
    checklistSection(visit),
    loadDashboard(shop),
    soldOutSection(shop),
  ])
  const { sales, toShip } = dashboard
  const date = shop.branding.admin.date(shop.now(), fullDate)
  const noSales = notice('Sales figures are temporarily unavailable.')
  const name = staff.name === defaultAdminName ? '' : ` · ${staff.name}`
  // The checklist asks for the sample's rates to be replaced first.
  const taxNotice = countSampleItems(shop, 'taxRates') > 0 && checklist !== '' ? '' : taxGapsNotice(shop)
  const body = html`${pageHead(html`Dashboard <small>${date}${name}</small>`)}
    ${reviewNotice(dashboard.review)} ${staffNotices(visit)} ${taxNotice} ${checklist}
    ${sales === null ? noSales : html`${figuresHtml(shop, sales)} ${chartsHtml(shop, sales)}`}
    <div class="columns even">
      ${toShipHtml(shop, toShip)}
      <div>
        ${problemsHtml(shop, dashboard)} ${soldOut}
        ${sales === null ? '' : bestSellersHtml(shop, sales.summary)}
      </div>
    </div>`
  return { title: 'Dashboard', body }
}

/** The admin dashboard: orders to ship, sales, best sellers and recent problems. A packer gets only the orders to ship. */
export const dashboardPages = [
  adminPage('orders:read').get('/admin', (visit) =>
    hasPermission(visit.staff, 'finances:read')
      ? dashboardView(visit)
      : seeOther(visit.shop, listHref('to-ship')),
  ),
]
