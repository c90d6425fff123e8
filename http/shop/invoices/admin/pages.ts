/**
 * Invoices and credit notes in the admin UI: their list, their printouts, and their card on an order's page.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { listLimitMax } from '#http/core/limits.ts'
import { adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { seeOther } from '#http/core/routes/page.ts'
import { breadcrumb } from '#http/core/ui/admin-components.ts'
import {
  buttonLink,
  finePrint,
  narrowView,
  paragraph,
  postForm,
  secondaryButton,
  smallText,
  table,
  textLink,
  valueButton,
} from '#http/core/ui/components.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { msg, t, tLink } from '#http/core/ui/i18n/admin.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { loadPathInvoice, reissueInvoice } from '#http/shop/invoices/actions.ts'
import { downloadPdf } from '#http/shop/invoices/attachments.ts'
import { invoiceHtml, formatInvoiceTotal, printView } from '#http/shop/invoices/document.ts'
import { findEInvoiceProblem } from '#http/shop/invoices/e-invoice.ts'
import { findBuyerRetainedUntil } from '#http/shop/invoices/schemas.ts'
import { formatInvoiceTitle } from '#http/shop/invoices/sheet.ts'
import { loadInvoiceHeads } from '#http/shop/invoices/storefront.ts'
import { loadPathOrder } from '#http/shop/orders/actions.ts'
import { formatOrderNumber, nameOrder, orderHref } from '#http/shop/orders/admin/components.ts'
import { isErased } from '#http/shop/orders/admin/erased.ts'
import { trySheet } from '#http/shop/orders/admin/print.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import type { Invoice, InvoiceHead } from '#node/shop/invoices/invoice.ts'
import { listCardShares } from '#node/shop/orders/ledger/gift-cards.ts'
import { isInReview } from '#node/shop/orders/ledger/holds.ts'
import { isSale } from '#node/shop/orders/ledger/ledger.ts'
import type { OrderRecord } from '#node/shop/orders/order.ts'
import type { OrderReadResult } from '#node/shop/orders/requests.ts'
import { mapConcurrently } from '#util/concurrency.ts'
import { SoukError } from '#util/errors.ts'
import type { OrderId } from '#util/ids.ts'
import { reissueForm } from './reissue.ts'

const kindLabels = { invoice: msg('Invoice'), 'credit-note': msg('Credit note') } as const
const issueConcurrency = 20

/**
 * Renders a link to an invoice or credit note, with its kind and date of issue below. `admin` provides the
 * language and time zone.
 */
export function invoiceLink(admin: I18n, { number, kind, issuedAt }: InvoiceHead): Html {
  const detail = `${t(kindLabels[kind])} · ${admin.date(issuedAt, { dateStyle: 'medium' })}`
  return html`<a class="number" href="/admin/invoices/${number}">${number}</a>${smallText(detail)}`
}

/**
 * For an order without an invoice, returns whether it may have had one that was lost when the shop was
 * restored from a backup.
 */
function mayHaveLostInvoice(order: OrderRecord): boolean {
  return isInReview(order) || order.withheldDocuments?.includes(0) === true
}

function withheldNotesForm(order: OrderRecord): Html | '' {
  const { id, withheldDocuments = [] } = order
  if (withheldDocuments.length === 0 || mayHaveLostInvoice(order)) return ''
  const text = t(
    '{count, plural, one {# credit note} other {# credit notes}} may have been issued before the restore, and lost in it.',
    { count: withheldDocuments.length },
  )
  return postForm(
    `${orderHref(id)}/release`,
    html`${paragraph(text)} ${valueButton('issueDocuments', 'true', t('Issue anyway'), 'secondary')}`,
    'needs-write',
  )
}

/** Returns when an order without an invoice gets one, or why it doesn't. */
function explainNoInvoice({ node }: AppContext, order: OrderRecord): Html | string {
  // An order in review that a gift card has paid may be a new order. Its review card explains what follows.
  if (isInReview(order) && listCardShares([order]).length > 0) return ''
  if (mayHaveLostInvoice(order))
    return t(
      'The customer may have one that the restore lost, so neither it nor a credit note is issued automatically.',
    )
  if (node.quotes.checkoutSettings.seller === null)
    return tLink(
      'To have invoices issued automatically, with your address and tax ID, <a>add the seller’s details</a>.',
      '/admin/checkout',
    )
  if (order.status === 'shipped') return ''
  return order.status === 'placed'
    ? t('It is issued automatically when the order is paid or shipped.')
    : t('It is issued automatically when the order is shipped.')
}

async function issueForm(shop: AppContext, order: OrderRecord) {
  if (!isSale(order.status) || (await isErased(shop, order)))
    return paragraph(t('This order has no invoice.'))
  const controls = [
    finePrint(t('An invoice can’t be changed or deleted, so check the address first.')),
    secondaryButton(t('Issue invoice')),
  ]
  return html`<p>${t('No invoice yet.')} ${explainNoInvoice(shop, order)}</p>
    ${postForm(`${orderHref(order.id)}/invoice`, controls, 'needs-write')}`
}

/** Renders the card with an order's documents, or with the button that issues its invoice. */
export async function invoicesCard({ shop }: AdminVisit, found: OrderReadResult): Promise<Html | ''> {
  const { order } = found
  if (order.number === null) return ''
  const heads = await loadInvoiceHeads(shop, found)
  const rows = (heads ?? []).map((head) => [
    invoiceLink(shop.branding.admin, head),
    html`${formatInvoiceTotal(shop.i18n, head, order.currency)}<small
        ><a
          href="/admin/invoices/${head.number}/pdf"
          aria-label="${t('{number} as PDF', { number: head.number })}"
          >PDF</a
        ></small
      >`,
  ])
  const list = rows.length === 0 ? '' : table('list amounts', [], rows)
  const current = heads?.[order.voidedDocuments ?? 0]
  const form =
    current === undefined ? await issueForm(shop, order) : await reissueForm(shop, order, current.number)
  const content = heads === null ? paragraph(t('Invoices are temporarily unavailable.')) : [list, form]
  return await section(t('Invoices'), [content, withheldNotesForm(order)])
}

async function loadInvoices(shop: AppContext, order: OrderId, cursor?: string): Promise<Invoice[]> {
  const { items, next } = await shop.node.invoices.list({ order, oldest: true, limit: listLimitMax, cursor })
  return next === null ? items : [...items, ...(await loadInvoices(shop, order, next))]
}

/** Renders what staff should know about a document. These notices are not printed. */
function documentNotices(shop: AppContext, invoice: Invoice): Html[] {
  const { number, buyer } = invoice
  const until = findBuyerRetainedUntil(shop, invoice)
  const problem = buyer?.vatId && findEInvoiceProblem(invoice, shop.node.catalog.currency().digits)
  return [
    until &&
      t('This customer was erased. Their name and address stay on {number} through December 31, {year}.', {
        number,
        year: until.slice(0, 4),
      }),
    problem &&
      t('The buyer has a VAT ID, but the PDF of {number} is not an e-invoice, because {problem}.', {
        number,
        problem: t(problem),
      }),
  ]
    .filter((text): text is string => Boolean(text))
    .map((text) => paragraph(text, 'notice invoice-notice no-print'))
}

function documentsView(shop: AppContext, invoices: readonly Invoice[], heading: Html): View {
  const [first] = invoices
  const title =
    first && invoices.length === 1 ? formatInvoiceTitle(shop.branding.getI18n(first), first) : t('Invoices')
  const documents = invoices.map((invoice) =>
    trySheet(
      shop,
      invoice.number,
      () => html`${documentNotices(shop, invoice)}${invoiceHtml(shop, invoice)}`,
    ),
  )
  const download =
    invoices.length === 1 ? buttonLink(`/admin/invoices/${first!.number}/pdf`, t('Download PDF')) : ''
  const actions = html`${heading} ${download}
  ${first && html`<button class="print secondary" hidden>${t('Print')}</button>`}`
  return printView(title, actions, documents)
}

function backToOrder(id: OrderId, number: string): Html {
  return textLink(orderHref(id), `← ${t('Order {number}', { number })}`)
}

/**
 * Issues an invoice for each order that has none, and returns a printable page with all invoices and credit
 * notes of the orders.
 */
export async function printInvoices(shop: AppContext, orders: readonly OrderRecord[]): Promise<View> {
  const reason = t(
    'An order that was canceled, refunded, erased or never placed gets none, nor one whose invoice a restore may have lost.',
  )
  const load = async (order: OrderRecord): Promise<Invoice[]> => {
    const issued = await loadInvoices(shop, order.id)
    // Don't issue an invoice if the order already has a valid one. Don't either if an invoice may have been
    // issued and then lost when the shop was restored from a backup. Also skip a canceled or refunded order,
    // because a credit note would void its invoice at once.
    if (issued.length > (order.voidedDocuments ?? 0) || !isSale(order.status) || mayHaveLostInvoice(order))
      return issued
    await shop.node.orders.issueInvoice(order.id, shop.branding.brand.name).catch((error: unknown) => {
      // Skip an erased order, so that the other orders are still printed.
      if (!(error instanceof SoukError && error.data['isErased'] === true)) throw error
    })
    return await loadInvoices(shop, order.id)
  }
  const found = await mapConcurrently(orders, issueConcurrency, load)
  const without = orders.filter((_order, index) => found[index]!.length === 0).map(formatOrderNumber)
  const invoices = found.flat()
  const count =
    orders.length === 0
      ? t('Select at least one order.')
      : t('{count, plural, one {# document} other {# documents}}.', { count: invoices.length })
  const missing =
    without.length === 0 ? '' : `${t('No invoice for {orders}.', { orders: without.join(', ') })} ${reason}`
  return documentsView(shop, invoices, paragraph(`${count} ${missing}`))
}

/**
 * The admin routes that show an invoice or credit note, download its PDF, show all documents of an order, and
 * issue or replace an invoice.
 */
export const adminInvoicePages = [
  adminPage('finances:read').get('/admin/invoices/:number', async (visit) => {
    const invoice = await loadPathInvoice(visit)
    return documentsView(visit.shop, [invoice], backToOrder(invoice.order, invoice.orderNumber))
  }),
  adminPage('finances:read').get('/admin/invoices/:number/pdf', async (visit) => {
    const invoice = await loadPathInvoice(visit)
    return await downloadPdf(visit, invoice, 'staff', () => {
      const reason = t('The PDF’s font lacks letters of this document. Print this page, or save it as a PDF.')
      return documentsView(
        visit.shop,
        [invoice],
        html`${paragraph(reason)} ${backToOrder(invoice.order, invoice.orderNumber)}`,
      )
    })
  }),
  adminPage('payments:write').post('/admin/invoices/:number/reissue', async ({ shop, context }) =>
    seeOther(shop, `/admin/invoices/${await reissueInvoice(shop, context.req.param('number'))}`),
  ),
  adminPage('finances:read').get('/admin/orders/:id/invoice', async ({ shop, context }) => {
    const order = await loadPathOrder({ shop, context })
    const number = formatOrderNumber(order)
    const invoices = await loadInvoices(shop, order.id)
    if (invoices.length > 0) return documentsView(shop, invoices, backToOrder(order.id, number))
    const { title, body } = narrowView(
      t('Invoice for order {number}', { number }),
      await issueForm(shop, order),
    )
    return { title, body: html`${breadcrumb(orderHref(order.id), nameOrder(order))} ${body}` }
  }),
  adminPage('payments:write').post('/admin/orders/:id/invoice', async ({ shop, context }) => {
    const [number] = await shop.node.orders.issueInvoice(pathOrder(context), shop.branding.brand.name)
    return seeOther(shop, `/admin/invoices/${number}`)
  }),
]
