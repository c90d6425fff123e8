/** The admin list of invoices and credit notes, and its export. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { adminPage, nonEmptyQuery, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import {
  resolveLastDay,
  searchInput,
  emptyState,
  exportLinks,
  dateRange,
  filterTabs,
  searchForm,
  headedView,
} from '#http/core/ui/admin-lists.ts'
import {
  type Cells,
  hidden,
  nextPageLink,
  smallText,
  table,
  textLink,
  withDetail,
} from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { FormValues } from '#http/core/ui/forms/fields.ts'
import { getAdminLanguage, msg, t, tHtml, tLink } from '#http/core/ui/i18n/admin.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { formatInvoiceTotal } from '#http/shop/invoices/document.ts'
import { exportInvoices } from '#http/shop/invoices/export.ts'
import {
  invoiceExportQuery,
  invoicesQuery,
  isInvoiceNumber,
  toInvoiceQuery,
} from '#http/shop/invoices/schemas.ts'
import { orderHref } from '#http/shop/orders/admin/components.ts'
import type { Invoice, InvoicePage } from '#node/shop/invoices/invoice.ts'
import { formatNumber } from '#node/shop/invoices/numbering.ts'
import { sumTax } from '#node/shop/quotes/totals.ts'
import { invoiceLink } from './pages.ts'

const path = '/admin/invoices'
const pageLength = 50
const kindTabs = [
  [undefined, msg('All')],
  ['invoice', msg('Invoices')],
  ['credit-note', msg('Credit notes')],
] as const

/**
 * Converts a search text, which is the number of an invoice, a credit note or an order, or else a buyer's
 * name, to a list filter.
 */
async function resolveSearch({ node }: AppContext, q: string | undefined): Promise<FormValues> {
  if (!q?.trim()) return {}
  const number = q.replaceAll(/\s/g, '').toUpperCase()
  if (!isInvoiceNumber(number)) return { buyer: q }
  if (/^\d{1,10}$/.test(number)) {
    const { value, next } = await node.invoices.getNumbering()
    const current = formatNumber(next.invoices.replace(/-\d+$/, ''), Number(number))
    // The search text is only digits, so add a prefix, such as `INV`. First try the prefix that new invoices
    // get. After a restore from backup, that differs from the configured prefix, because a restore starts a
    // new number series. If no invoice has the resulting number, use the configured prefix.
    const isIssued = (await node.invoices.get(current)) !== null
    return { number: isIssued ? current : formatNumber(value.invoices.prefix, Number(number)) }
  }
  const order = await node.orders.findByNumber(number)
  if (order !== undefined) return { order: order.id }
  return (await node.invoices.get(number)) === null ? { buyer: q } : { number }
}

function invoiceRow(shop: AppContext, invoice: Invoice): Cells {
  const { timeZone, buyer, order, orderNumber, currency } = invoice
  const tax = sumTax(invoice.taxes)
  const taxNote = tax === 0 ? '' : smallText(t('{amount} tax', { amount: shop.i18n.money(tax, currency) }))
  const number = html`<span class="number">${orderNumber}</span>`
  return [
    invoiceLink(shop.branding.getI18n({ locale: getAdminLanguage(), texts: {}, timeZone }), invoice),
    withDetail(buyer?.name ?? t('No name'), textLink(orderHref(order), tHtml('Order {number}', { number }))),
    html`${formatInvoiceTotal(shop.i18n, invoice, currency)}${taxNote}`,
  ]
}

function listHtml(shop: AppContext, { items, next }: InvoicePage, isFiltered: boolean): Html {
  const rows = items.map((invoice) => invoiceRow(shop, invoice))
  if (rows.length > 0) return table('list amounts', [t('Number'), t('Customer'), t('Total')], rows)
  if (next !== null) return emptyState(t('Nothing so far. The next page searches older entries.'))
  if (isFiltered) return emptyState(t('No invoices or credit notes found.'))
  const hasSeller = shop.node.quotes.checkoutSettings.seller !== null
  if (hasSeller)
    return emptyState(t('No invoices yet. An order gets its invoice when it is paid or shipped.'))
  return emptyState(
    tLink(
      'No invoices yet. An order gets its invoice when it is paid or shipped, once you <a>add the seller’s details</a>.',
      '/admin/checkout',
    ),
  )
}

async function listView({ shop, context }: AdminVisit): Promise<View> {
  const { q, ...given } = resolveLastDay(nonEmptyQuery(context))
  const search = await resolveSearch(shop, q)
  const query = checkQuery({ limit: String(pageLength), ...given, ...search }, invoicesQuery)
  const wanted = toInvoiceQuery(query, shop.i18n.timeZone)
  const page = await shop.node.invoices.list(wanted)
  const { kind, from, to } = query
  const filter = { kind, q, from, to }
  const exports = page.items.length === 0 ? '' : exportLinks(path, { kind, from, to, ...search })
  const input = searchInput(q, { placeholder: t('Name, invoice or order number') })
  const kinds = kindTabs.map(([value, label]) => [value, t(label)] as const)
  const controls = [hidden({ kind }), input, dateRange(filter)]
  return headedView(
    t('Invoices'),
    [
      filterTabs(t('Kind'), path, filter, 'kind', kinds),
      searchForm(path, t('Find invoices'), controls),
      listHtml(shop, page, toQueryString(filter) !== ''),
      nextPageLink(path, filter, page.next),
    ],
    exports,
  )
}

/**
 * The admin list of invoices and credit notes, and its export. These routes must precede
 * `/admin/invoices/:number`, which would treat `export` as a number.
 */
export const invoiceListPages = [
  adminPage('finances:read').get(path, listView),
  adminPage('finances:read').get(`${path}/export`, (visit) =>
    exportInvoices(visit, checkQuery(nonEmptyQuery(visit.context), invoiceExportQuery)),
  ),
]
