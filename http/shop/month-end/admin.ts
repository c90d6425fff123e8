/** The admin's month-end page, and its downloads. */

import { html } from 'hono/html'
import { addMonths } from '../../../node/shop/invoices/month.ts'
import type { Balances } from '../../../node/shop/orders/balances.ts'
import { formatCount } from '../../../node/util/format-count.ts'
import type { AppContext } from '../../core/context.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '../../core/routes/admin-page.ts'
import { checkQuery } from '../../core/routes/input.ts'
import { emptyState, pageHead } from '../../core/ui/admin-lists.ts'
import { hidden, itemList, select } from '../../core/ui/components.ts'
import { toQueryString } from '../../core/ui/format.ts'
import { formatMoney } from '../../core/ui/forms/numbers.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { barChart, figureHtml } from '../dashboard/bars.ts'
import { orderHref } from '../orders/admin/components.ts'
import { archivedDocumentsMax, downloadArchive } from './archive.ts'
import { exportSums } from './export.ts'
import { archiveQuery, monthQuery, sumsExportQuery } from './schemas.ts'
import { countDocuments, getCurrentMonth, loadMonthEnd, type MonthEnd } from './summary.ts'
import { formatMonth, monthsTable, salesTable, taxesTable } from './tables.ts'

const path = '/admin/month-end'
/** The download of more documents takes minutes, so single days are offered too. */
const quickDocumentsMax = 2_000

function monthForm(month: string): Html {
  const link = (count: number, text: string): Html =>
    html`<a href="${path}?month=${addMonths(month, count)}">${text}</a>`
  return html`<form class="filters month-choice" method="get" action="${path}" aria-label="Choose a month">
    <input type="month" name="month" value="${month}" aria-label="Month" placeholder="YYYY-MM" required />
    <button class="secondary">Show</button>
    <span>${link(-1, 'Previous month')} · ${link(1, 'Next month')}</span>
  </form>`
}

/** Renders what the sums can't include. */
function gapsNotice(shop: AppContext, { balances: { uninvoiced, held, withheld } }: MonthEnd): Html | '' {
  const links = uninvoiced.first.map(
    ({ id, number }, index) => html`${index === 0 ? '' : ', '}<a href="${orderHref(id)}">${number}</a>`,
  )
  const more = uninvoiced.orders - links.length
  const hasSeller = shop.node.quotes.settings().value.seller !== null
  const gaps = [
    uninvoiced.orders > 0 &&
      html`${formatCount(uninvoiced.orders, 'paid or shipped order')} of this month without an invoice, for
      ${formatMoney(shop, uninvoiced.amount)}:
      ${links}${more > 0 ? ` and ${more.toLocaleString('en')} more` : ''}. An invoice that you issue now
      counts in the current month.`,
    !hasSeller &&
      html`Orders get no invoice until you <a href="/admin/checkout">add the seller’s details</a>.`,
    held > 0 &&
      html`The documents of ${formatCount(held, 'order')} are on hold, because
        <a href="/cluster">the servers’ clocks have jumped</a>.`,
    withheld > 0 &&
      `Documents of ${formatCount(withheld, 'order')} were withheld after a restore, because the lost data may have had them.`,
  ].filter((gap) => gap !== false)
  if (gaps.length === 0) return ''
  return html`<div class="notice" role="status">
    <strong>These sums have only what is on invoices and credit notes.</strong> ${itemList(gaps)}
  </div>`
}

function figuresHtml(shop: AppContext, { total, documents }: MonthEnd): Html {
  const money = (amount: number): string => formatMoney(shop, amount)
  return html`<dl class="figures">
    ${figureHtml('Sales, net', money(total.sales), formatCount(documents.sales, 'invoice'))}
    ${figureHtml('Refunds, net', money(total.refunds), formatCount(documents.refunds, 'credit note'))}
    ${figureHtml('Tax', money(total.tax), `on ${money(total.net)}`)}
    ${figureHtml('Gross', money(total.gross), 'after refunds')}
  </dl>`
}

function sumsHtml(shop: AppContext, summary: MonthEnd): Html {
  const { month, documents } = summary
  if (countDocuments(summary) === 0)
    return emptyState(`No invoices or credit notes in ${formatMonth(month)}.`)
  const head = (title: string, table: string): Html => {
    const link = (text: string, decimalMark?: string): Html =>
      html`<a href="${path}/export${toQueryString({ month, table, decimalMark })}">${text}</a>`
    return html`<header class="page-head">
      <h2>${title}</h2>
      <p>Export ${link('CSV')} or ${link('CSV with decimal commas', 'comma')}</p>
    </header>`
  }
  const reissues = `Reissues are the ${formatCount(documents.reissues, 'document')} that withdrew an invoice and issued it anew. No money moved.`
  return html`<section>
      ${head('Sales by destination', 'sales')} ${salesTable(shop, summary)}
      <p class="muted">
        <small>
          Sales and refunds are without tax, and with shipping. Refunds are all credit notes, also those of
          canceled orders. ${documents.reissues > 0 ? reissues : ''}
        </small>
      </p>
    </section>
    <section>${head('Tax by country', 'taxes')} ${taxesTable(shop, summary)}</section>`
}

function downloadHtml(summary: MonthEnd): Html | '' {
  const [{ month }, count] = [summary, countDocuments(summary)]
  if (count === 0) return ''
  const dayCount = new Date(Date.parse(addMonths(month, 1)) - 1).getUTCDate()
  const days = Array.from({ length: dayCount }, (_, index) => [`${index + 1}`, `Day ${index + 1}`] as const)
  const choices = count > archivedDocumentsMax ? days : [['', 'The whole month'] as const, ...days]
  const isLarge = count > quickDocumentsMax
  const marks = Object.entries({ point: 'CSV with decimal points', comma: 'CSV with decimal commas' })
  return html`<section>
    <h2>Documents</h2>
    <p>
      ${formatCount(count, 'document')} as PDF, with their list and these sums as CSV.
      ${isLarge ? 'So many take a long time, and a download that breaks off starts over. You can also download single days.' : ''}
    </p>
    <form class="filters" method="get" action="${path}/documents" aria-label="Download documents">
      ${hidden({ month })} ${isLarge ? select('day', 'Days', choices) : ''}
      ${select('decimalMark', 'Format of numbers', marks)} <button>Download ZIP</button>
    </form>
  </section>`
}

function balancesHtml(shop: AppContext, { unpaid, shippedUnpaid, refundsDue }: Balances): Html {
  const figure = (name: string, { orders, amount }: Balances['unpaid'], filter: string): Html => {
    const link = html`<a href="/admin/orders?${filter}">${formatCount(orders, 'order')}</a>`
    return figureHtml(name, formatMoney(shop, amount), orders === 0 ? 'No orders' : link)
  }
  return html`<section>
    <h2>Open balances <small>as of now, not as of the month’s end</small></h2>
    <dl class="figures">
      ${figure('Customers owe, shipped', shippedUnpaid, 'status=&open=shipped-unpaid')}
      ${figure('Customers owe, not shipped', unpaid, 'status=placed')}
      ${figure('Refunds due', refundsDue, 'status=&payment=refund-due')}
    </dl>
    <p class="muted"><small>An order is unpaid until its payment is recorded.</small></p>
  </section>`
}

async function monthEndView({ shop, context }: AdminVisit): Promise<View> {
  const summary = await loadMonthEnd(shop, checkQuery(nonEmptyQuery(context), monthQuery).month)
  const { month, months, balances } = summary
  const name = `${formatMonth(month)}${month === getCurrentMonth(shop) ? ', so far' : ''}`
  const bars = months.map((one) => ({ date: one.month, value: one.net, text: formatMoney(shop, one.net) }))
  const body = html`${pageHead(html`Month-end <small>${name}</small>`)} ${monthForm(month)}
    ${gapsNotice(shop, summary)} ${figuresHtml(shop, summary)}
    ${barChart('Net sales after refunds', bars, { unit: 'month', format: formatMonth, end: name })}
    <details>
      <summary>The twelve months as a table</summary>
      ${monthsTable(shop, summary)}
    </details>
    ${sumsHtml(shop, summary)} ${downloadHtml(summary)} ${balancesHtml(shop, balances)}`
  return { title: 'Month-end', body }
}

/** The month-end page, the export of its tables, and the archive of its documents. */
export const monthEndPages = [
  adminPage('finances:read').get(path, monthEndView),
  adminPage('finances:read').get(`${path}/export`, (visit) =>
    exportSums(visit, checkQuery(nonEmptyQuery(visit.context), sumsExportQuery)),
  ),
  adminPage('finances:read').get(`${path}/documents`, (visit) =>
    downloadArchive(visit, checkQuery(nonEmptyQuery(visit.context), archiveQuery)),
  ),
]
