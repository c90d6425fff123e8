/**
 * The admin's month-end page, which shows the accounting sums of a month or a year, and the downloads that it
 * offers.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { csvLinks, emptyState, pageHead } from '#http/core/ui/admin-lists.ts'
import {
  hidden,
  itemList,
  mutedText,
  secondaryButton,
  select,
  smallText,
  textLink,
  withRemark,
  strongText,
  submitButton,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { Content, FormValues } from '#http/core/ui/forms/fields.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, linkTo, t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { barChart, figureHtml } from '#http/shop/dashboard/bars.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import { addMonths } from '#node/shop/invoices/month.ts'
import type { Balances } from '#node/shop/orders/balances/balances.ts'
import { Temporal } from '#util/temporal.ts'
import { archivedDocumentsMax, downloadArchive } from './archive.ts'
import { exportSums } from './export.ts'
import { sumPayments } from './payments.ts'
import { archiveQuery, monthEndQuery, periodQuery, sumsExportQuery } from './schemas.ts'
import { countDocuments, getToday, loadMonthEnd, resolveQuery, type MonthEnd } from './summary.ts'
import {
  currenciesTable,
  euSalesTable,
  formatMonth,
  monthsTable,
  owedTable,
  paymentsTable,
  salesTable,
  taxesTable,
  giftCardsTable,
} from './tables.ts'

const path = '/admin/month-end'
/**
 * If a month has more documents than this, its download takes minutes, so the page also offers single days.
 */
const quickDocumentsMax = 2_000

const formatPeriod = ({ month, year }: MonthEnd): string => year ?? formatMonth(month)
const toPeriodQuery = ({ month, year }: MonthEnd): FormValues => (year === undefined ? { month } : { year })
const yearLink = (year: number | string, text: string): Html => textLink(`${path}?year=${year}`, text)

function yearLinks(year: number): Html {
  return html`<p>${yearLink(year - 1, t('Previous year'))} · ${yearLink(year + 1, t('Next year'))}</p>`
}

function exportHead(title: Html | string, query: FormValues): Html {
  return html`<header class="page-head">
    <h2>${title}</h2>
    ${csvLinks(path, query)}
  </header>`
}

function monthForm(month: string, currentMonth: string): Html {
  // List the months in a `<select>`, because desktop Firefox and Safari have no input field for a month.
  const newest = [addMonths(month, 12), currentMonth].toSorted()[0]!
  const months = new Set([month, ...Array.from({ length: 36 }, (_, age) => addMonths(newest, -age))])
  const choices = [...months]
    .toSorted()
    .toReversed()
    .map((one) => [one, formatMonth(one)] as const)
  const link = (count: number, text: string): Html =>
    textLink(`${path}?month=${addMonths(month, count)}`, text)
  return html`<form
    class="filters month-choice"
    method="get"
    action="${path}"
    aria-label="${t('Choose a month')}"
  >
    ${select('month', t('Month'), choices, month)} ${secondaryButton(t('Show'))}
    <span
      >${link(-1, t('Previous month'))} · ${link(1, t('Next month'))} ·
      ${yearLink(month.slice(0, 4), t('Whole year'))}</span
    >
  </form>`
}

/**
 * Renders a warning about orders that are missing from the sums, because they have no invoice or credit note
 * yet. Returns '' if nothing is missing.
 */
function gapsNotice(shop: AppContext, { year, balances }: MonthEnd): Html | '' {
  const { uninvoiced, awaitingTrustedDate, withheldAfterRestore } = balances
  const links = uninvoiced.first.map(
    ({ id, number }, index) => html`${index !== 0 && ', '}${textLink(orderHref(id), number)}`,
  )
  const more = uninvoiced.orders - links.length
  const hasSeller = shop.node.quotes.checkoutSettings.seller !== null
  const orders = html`${links}${more > 0 && ` ${t('and {count, number} more', { count: more })}`}`
  const gaps = [
    uninvoiced.orders > 0 &&
      tHtml(
        '{count, plural, one {# paid or shipped order} other {# paid or shipped orders}} of this {period, select, year {year} other {month}} without an invoice, for {amount}: {orders}. An invoice that you issue now counts in the current month.',
        {
          count: uninvoiced.orders,
          amount: formatMoney(shop, uninvoiced.amount),
          orders,
          period: year === undefined ? 'month' : 'year',
        },
      ),
    !hasSeller &&
      tLink('Orders get no invoice until you <a>add the seller’s details</a>.', '/admin/checkout'),
    awaitingTrustedDate > 0 &&
      tHtml(
        'The documents of {count, plural, one {# order} other {# orders}} are on hold, because <a>the servers’ clocks have jumped</a>.',
        { count: awaitingTrustedDate, a: linkTo('/cluster') },
      ),
    withheldAfterRestore > 0 &&
      t(
        'Documents of {count, plural, one {# order} other {# orders}} were withheld after a restore, because the lost data may have had them.',
        { count: withheldAfterRestore },
      ),
  ].filter((gap) => gap !== false)
  if (gaps.length === 0) return ''
  return html`<div class="notice" role="status">
    ${strongText(t('These sums have only what is on invoices and credit notes.'))} ${itemList(gaps)}
  </div>`
}

function figuresHtml(shop: AppContext, { total, documents }: MonthEnd): Html {
  const money = (amount: number): string => formatMoney(shop, amount)
  const invoices = t('{count, plural, one {# invoice} other {# invoices}}', { count: documents.sales })
  const creditNotes = t('{count, plural, one {# credit note} other {# credit notes}}', {
    count: documents.refunds,
  })
  const reissues =
    total.reissues === 0
      ? ''
      : figureHtml(t('Reissues, net'), money(total.reissues), t('from edits and voided credits'))
  return html`<dl class="figures">
    ${figureHtml(t('Sales, net'), money(total.sales), invoices)}
    ${figureHtml(t('Refunds, net'), money(total.refunds), creditNotes)} ${reissues}
    ${figureHtml(t('Tax'), money(total.tax), t('on {amount}', { amount: money(total.net) }))}
    ${figureHtml(t('Gross'), money(total.gross), t('after refunds'))}
  </dl>`
}

function tableCard(summary: MonthEnd, title: string, table: string, content: Content): Html {
  return html`<section class="box month-card">
    ${exportHead(title, { ...toPeriodQuery(summary), table })} ${content}
  </section>`
}

function sumsHtml(shop: AppContext, summary: MonthEnd): Html {
  const { documents } = summary
  if (countDocuments(summary) === 0)
    return emptyState(t('No invoices or credit notes in {month}.', { month: formatPeriod(summary) }))
  const reissues = t(
    'Reissues are the {count, plural, one {# document} other {# documents}} that withdrew an invoice and issued it anew. No money moved.',
    { count: documents.reissues },
  )
  const explanation = t(
    'Sales and refunds are without tax, and with shipping. Refunds are all credit notes, also those of canceled orders.',
  )
  const sales = html`${salesTable(shop, summary)}
    <p class="muted"><small>${explanation} ${documents.reissues > 0 && reissues}</small></p>`
  return html`${tableCard(summary, t('Sales by destination'), 'sales', sales)}
  ${tableCard(summary, t('Tax by country'), 'taxes', taxesTable(shop, summary))}
  ${summary.currencies && tableCard(summary, t('Sums by currency'), 'currencies', currenciesTable(shop, summary))}
  ${summary.euSales.length > 0 && tableCard(summary, t('Sales to companies in the EU'), 'eu-sales', euSalesTable(shop, summary))}`
}

function giftCardsHtml(shop: AppContext, summary: MonthEnd): Html | '' {
  if (summary.giftCards.length === 0) return ''
  const note = mutedText(
    smallText(t('A gift card is a debt. Its invoice is among the documents, but not in the sales above.')),
  )
  return tableCard(summary, t('Gift cards'), 'gift-cards', [giftCardsTable(shop, summary.giftCards), note])
}

function describePayments(): string {
  return t(
    'The file has a row for each payment, refund and chargeback. Each counts on the day on which it was recorded.',
  )
}

/** Renders the links to the payments. Their sums read every order of the period, so they have their own page. */
function paymentsHtml(summary: MonthEnd): Html {
  const href = `${path}/payments${toQueryString(toPeriodQuery(summary))}`
  const text = html`<p>${describePayments()} ${textLink(href, t('Show their sums'))}</p>`
  return tableCard(summary, t('Payments'), 'payments', text)
}

async function paymentsView({ shop, context }: AdminVisit): Promise<View> {
  const query = checkQuery(nonEmptyQuery(context), periodQuery)
  const { period, ...instants } = resolveQuery(shop, query)
  const sums = await sumPayments(shop, instants)
  const chosen: FormValues = query.year === undefined ? { month: period } : { year: period }
  const name = query.year ?? formatMonth(period)
  const back = textLink(`${path}${toQueryString(chosen)}`, query.year ? t('Year-end') : t('Month-end'))
  const card = html`<section class="box month-card">
    ${exportHead(t('Sums by payment method'), { ...chosen, table: 'payments' })} ${paymentsTable(shop, sums)}
    ${mutedText(smallText(describePayments()))}
  </section>`
  const body = html`${pageHead(withRemark(t('Payments'), name), back)}
  ${sums.length === 0 ? emptyState(t('No money was recorded in {month}.', { month: name })) : card}`
  return { title: t('Payments'), body }
}

function downloadHtml(summary: MonthEnd): Html | '' {
  const { month } = summary
  const count = countDocuments(summary)
  if (count === 0) return ''
  const dayCount = Temporal.PlainYearMonth.from(month).daysInMonth
  const days = Array.from(
    { length: dayCount },
    (_, index) => [`${index + 1}`, t('Day {day}', { day: index + 1 })] as const,
  )
  const choices = count > archivedDocumentsMax ? days : [['', t('The whole month')] as const, ...days]
  const isLarge = count > quickDocumentsMax
  const marks = Object.entries({ point: t('CSV with decimal points'), comma: t('CSV with decimal commas') })
  const contents = t(
    '{count, plural, one {# document} other {# documents}} as PDF, with their list, these sums and the payments as CSV.',
    { count },
  )
  const advice = isLarge
    ? t(
        'So many take a long time, and a download that breaks off starts over. You can also download single days.',
      )
    : ''
  return html`<section class="box month-card">
    <h2>${t('Documents')}</h2>
    <p>${contents} ${advice}</p>
    <form class="filters" method="get" action="${path}/documents" aria-label="${t('Download documents')}">
      ${hidden({ month })} ${isLarge && select('day', t('Days'), choices)}
      ${select('decimalMark', t('Format of numbers'), marks)} ${submitButton(t('Download ZIP'))}
    </form>
  </section>`
}

function balancesHtml(shop: AppContext, summary: MonthEnd): Html {
  const { asOf, unpaid, shippedUnpaid, cancelledUnpaid, refundsDue } = summary.balances
  const isNow = asOf === getToday(shop)
  const figure = (name: string, { orders, amount }: Balances['unpaid'], filter?: string): Html => {
    const count = t('{count, plural, one {# order} other {# orders}}', { count: orders })
    // Link to the order list only for today's balances. That list shows the orders' current state, so it
    // would not match the balances of a past day.
    const link = isNow && filter !== undefined ? textLink(`/admin/orders?${filter}`, count) : count
    return figureHtml(name, formatMoney(shop, amount), orders === 0 ? t('No orders') : link)
  }
  const day = new Date(asOf).toLocaleDateString(getAdminLanguage(), { dateStyle: 'long', timeZone: 'UTC' })
  const when = isNow ? t('as of now') : t('at the end of {day}', { day })
  return html`<section id="balances">
    ${exportHead(withRemark(t('Open balances'), when), { asOf, table: 'balances' })}
    <form class="filters" method="get" action="${path}#balances" aria-label="${t('Choose a day')}">
      ${hidden(toPeriodQuery(summary))}
      <input type="date" name="asOf" value="${asOf}" aria-label="${t('Day of the balances')}" required />
      ${secondaryButton(t('Show balances'))}
    </form>
    <dl class="figures">
      ${figure(t('Customers owe, shipped'), shippedUnpaid, 'status=&open=shipped-unpaid')}
      ${figure(t('Customers owe, not shipped'), unpaid, 'status=placed')}
      ${cancelledUnpaid.orders > 0 && figure(t('Customers owe, canceled or refunded'), cancelledUnpaid)}
      ${figure(t('Refunds due'), refundsDue, 'status=&payment=refund-due')}
    </dl>
    ${summary.balances.currencies && html`<div class="box month-card">${owedTable(shop, summary.balances)}</div>`}
    ${mutedText(smallText(t('An order is unpaid until its payment is recorded.')))}
  </section>`
}

async function monthEndView({ shop, context }: AdminVisit): Promise<View> {
  const summary = await loadMonthEnd(shop, checkQuery(nonEmptyQuery(context), monthEndQuery))
  const { month, year, months } = summary
  const isRunning = getToday(shop).startsWith(year ?? month)
  const name = isRunning ? t('{month}, so far', { month: formatPeriod(summary) }) : formatPeriod(summary)
  const title = year === undefined ? t('Month-end') : t('Year-end')
  const money = (amount: number): string => formatMoney(shop, amount)
  const bars = months.map((one) => ({ date: one.month, value: one.net, text: money(one.net) }))
  const end = year === undefined ? name : formatMonth(month)
  const body = html`${pageHead(withRemark(title, name))}
    ${year === undefined ? monthForm(month, getToday(shop).slice(0, 7)) : yearLinks(Number(year))}
    ${gapsNotice(shop, summary)} ${figuresHtml(shop, summary)}
    ${barChart(t('Net sales after refunds'), bars, money, { unit: 'month', format: formatMonth, end })}
    <details class="box" ${year !== undefined && 'open'}>
      <summary>${t('The twelve months as a table')}</summary>
      ${monthsTable(shop, summary)}
    </details>
    ${sumsHtml(shop, summary)} ${giftCardsHtml(shop, summary)} ${paymentsHtml(summary)}
    ${year === undefined && downloadHtml(summary)} ${balancesHtml(shop, summary)}`
  return { title, body }
}

/** The month-end page, the export of its tables, and the archive of its documents. */
export const monthEndPages = [
  adminPage('finances:read').get(path, monthEndView),
  adminPage('finances:read').get(`${path}/payments`, paymentsView),
  adminPage('finances:read').get(`${path}/export`, (visit) =>
    exportSums(visit, checkQuery(nonEmptyQuery(visit.context), sumsExportQuery)),
  ),
  adminPage('finances:read').get(`${path}/documents`, (visit) =>
    downloadArchive(visit, checkQuery(nonEmptyQuery(visit.context), archiveQuery)),
  ),
]
