/** The admin's page of the sales report, and the best sellers on the dashboard. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { tabs } from '#http/core/ui/admin-components.ts'
import {
  resolveLastDay,
  csvLinks,
  dateRange,
  emptyState,
  listTable,
  pageHead,
} from '#http/core/ui/admin-lists.ts'
import {
  hidden,
  mutedText,
  nextPageLink,
  paragraph,
  secondaryButton,
  smallText,
  textLink,
  withDetail,
  withRemark,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { section, type Content } from '#http/core/ui/forms/fields.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { attempt } from '#http/core/ui/forms/submission.ts'
import { getAdminLanguage, t, tLink } from '#http/core/ui/i18n/admin.ts'
import { toStartOfDay } from '#http/core/ui/i18n/days.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { productHref } from '#http/shop/catalog/paths.ts'
import { barChart, figureHtml } from '#http/shop/dashboard/bars.ts'
import { dashboardRankings } from '#http/shop/dashboard/slots.ts'
import { fullTitle } from '#node/shop/catalog/product.ts'
import { ignoreExpected } from '#util/errors.ts'
import type { VariantId } from '#util/ids.ts'
import { Temporal } from '#util/temporal.ts'
import {
  dailyDaysMax,
  defaultDays,
  exportSales,
  getToday,
  loadSales,
  resolveDays,
  type SalesPage,
} from './actions.ts'
import { earlierCostsPath } from './earlier-cost-pages.ts'
import { reportsModule } from './node/module.ts'
import { salesExportQuery, salesQuery, type Choice } from './schemas.ts'
import { columnLabels, describeMargin, formatValue, groupingLabels, path, salesTable } from './table.ts'

const bestSellersMax = 8

/** Returns a format for days such as `2026-12-24`, which `Date` reads as UTC. */
function createDayFormat(options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  return new Intl.DateTimeFormat(getAdminLanguage(), { ...options, timeZone: 'UTC' })
}

/** Formats the `days` before the day `end`, as in "Dec 1 – 24, 2026". */
function formatDays(end: Temporal.PlainDate, days: number): string {
  const toDate = (before: number) => new Date(end.subtract({ days: before }).toString())
  return createDayFormat({ dateStyle: 'medium' }).formatRange(toDate(days), toDate(1))
}

/** Renders the usual periods as links, and the form for any other period. */
function periodsHtml(
  shop: AppContext,
  { from, to, ...rest }: Partial<Record<keyof Choice, string | undefined>>,
): Html {
  const today = getToday(shop)
  const tomorrow = today.add({ days: 1 })
  const month = today.with({ day: 1 })
  const year = month.with({ month: 1 })
  const periods: [string, Temporal.PlainDate, Temporal.PlainDate?][] = [
    [t('Today'), today],
    ...[7, defaultDays, 90].map((days): [string, Temporal.PlainDate] => [
      t('{days} days', { days }),
      tomorrow.subtract({ days }),
    ]),
    [t('This month'), month],
    [t('Last month'), month.subtract({ months: 1 }), month],
    [t('This year'), year],
    [t('Last year'), year.subtract({ years: 1 }), year],
  ]
  const links = periods.map(([text, first, end = tomorrow]) => {
    const period = { from: first.toString(), to: end.toString() }
    return {
      text,
      href: path + toQueryString({ ...period, ...rest }),
      isCurrent: period.from === from && period.to === to,
    }
  })
  return html`<div class="periods">
    ${tabs(t('Period'), links)}
    <form class="filters" method="get" action="${path}" aria-label="${t('Period')}">
      ${dateRange({ from, to })} ${hidden(rest)} ${secondaryButton(t('Show'))}
    </form>
  </div>`
}

/** Renders the totals, each with its change since the period before. */
function figuresHtml(shop: AppContext, { totals, previous }: SalesPage): Html {
  const percent = { style: 'percent', signDisplay: 'exceptZero' } as const
  const share = describeMargin(totals)
  // Name the share, because it stands below another percentage: the change since the period before.
  const marginNote =
    share && !totals.variantsWithoutCost ? t('{share} of the items’ sales', { share }) : share
  const figures = (['netSales', 'margin', 'orders', 'units'] as const).map((column) => {
    const now = totals[column]
    const before = previous![column]
    const change =
      now !== null && before
        ? ((now - before) / Math.abs(before)).toLocaleString(getAdminLanguage(), percent)
        : ''
    const note =
      now === null
        ? t('Enter costs in your products.')
        : t('{change} vs. {value}', { change, value: formatValue(shop, column, before) })
    return figureHtml(
      t(columnLabels[column]),
      formatValue(shop, column, now),
      html`${note} <br />
        ${column === 'margin' && marginNote}`,
    )
  })
  return html`<dl class="figures">${figures}</dl>`
}

function chartHtml(shop: AppContext, { series }: SalesPage, days: number): Html {
  const unit = days > dailyDaysMax ? 'month' : 'day'
  const dayFormat = createDayFormat(
    unit === 'day' ? { dateStyle: 'medium' } : { month: 'long', year: 'numeric' },
  )
  const format = (day: string): string => dayFormat.format(new Date(day))
  const money = (amount: number): string => formatMoney(shop, amount)
  const bars = series.map(({ from, netSales }) => ({ date: from, value: netSales, text: money(netSales) }))
  return barChart(t('Net sales'), bars, money, { unit, format, end: format(series.at(-1)!.from) })
}

/** Renders the link that shows or hides the rows without sales. */
function unsoldLink(choice: Choice): Html {
  const isShown = choice.unsold === 'true'
  const href = `${path}${toQueryString({ ...choice, unsold: String(!isShown) })}#rows`
  return paragraph(textLink(href, isShown ? t('Hide rows without sales') : t('Show rows without sales')))
}

function toView(subtitle: string, content: Content): View {
  const title = t('Reports')
  return { title, body: html`${pageHead(withRemark(title, subtitle))} ${content}` }
}

async function reportView({ shop, context }: AdminVisit): Promise<View> {
  const query = checkQuery({ unsold: 'false', ...resolveLastDay(nonEmptyQuery(context)) }, salesQuery)
  const page = await loadSales(shop, query)
  const { from, to, totals } = page
  const { by, sort, direction, unsold } = query
  const choice = { from, to, by, sort, direction, unsold }
  const { first, end, days } = resolveDays(shop, choice)
  const groupings = Object.entries(groupingLabels).map(([name, label]) => ({
    href: `${path}${toQueryString({ from, to, by: name, unsold })}#rows`,
    text: t(label),
    isCurrent: name === by,
  }))
  const explanation =
    by === 'discount'
      ? t('A row has the whole net sales of its orders. An order with two discounts is in both rows.')
      : html`${tLink('The margin uses each order’s <a>cost at the time</a>, also for items that were refunded and not restocked.', earlierCostsPath)}
        ${t('Days of stock say how long today’s stock lasts at this period’s pace.')}`
  return toView(
    formatDays(end, days),
    html`${periodsHtml(shop, choice)} ${figuresHtml(shop, page)}
      ${mutedText(
        smallText(
          t('Compared with {period}. With tax, the sales are {amount}.', {
            period: formatDays(first, days),
            amount: formatMoney(shop, totals.grossSales),
          }),
        ),
      )}
      ${chartHtml(shop, page, days)}
      <section id="rows">
        ${tabs(t('Sales by'), groupings)}
        ${page.total === 0 ? emptyState(t('No sales in this period.')) : salesTable(shop, choice, page)}
        ${nextPageLink(path, { ...choice, limit: String(query.limit) }, page.next)}
        ${by !== 'discount' && unsoldLink(choice)} ${csvLinks(path, choice)}
        <p class="muted">
          <small
            >${explanation}
            ${t('Month-end differs, because it counts invoices and credit notes by their own dates, whereas here a return lowers the day of its order.')}</small
          >
        </p>
      </section>`,
  )
}

/** The page of the sales report, and its CSV file. A period that is refused can be corrected on the page. */
export const reportPages = [
  adminPage('finances:read').get(path, (visit) => {
    const { from, to } = resolveLastDay(nonEmptyQuery(visit.context))
    return attempt(
      () => reportView(visit),
      (message) => toView('', [periodsHtml(visit.shop, { from, to }), message]),
    )
  }),
  adminPage('finances:read').get(`${path}/export`, (visit) =>
    exportSales(visit, checkQuery(nonEmptyQuery(visit.context), salesExportQuery)),
  ),
]

/** The first rows of the report by variant, on the dashboard. They are left out while no voter has them. */
export const bestSellers = dashboardRankings.fill({
  permission: 'finances:read',
  async render({ shop }) {
    const { first, end, days } = resolveDays(shop, {})
    const bounds = [first, end].map((day) => toStartOfDay(day.toString(), shop.i18n.timeZone))
    const best = await shop.node
      .servicesOf(reportsModule)
      .listBestSellers(bounds, bestSellersMax)
      .catch(ignoreExpected)
    if (best === null) return ''
    const rows = best.map(({ id, sku, title, units, netSales }) => {
      // Name a variant as the report does: by today's catalog, or by its last order if it was deleted.
      const listed = shop.node.catalog.variant(id as VariantId)
      const name = listed ? textLink(productHref(listed.handle), fullTitle(listed)) : title
      return [withDetail(name, listed ? listed.sku : sku), units!, formatMoney(shop, netSales!)]
    })
    return section(withRemark(t('Best sellers'), t('net sales in the last {days} days', { days })), [
      listTable('list best-sellers', [], rows, t('No sales yet.')),
      paragraph(textLink(`${path}?by=variant`, t('View the report'))),
    ])
  },
})
