/**
 * The shopper's invoices and credit notes. Their numbers can be guessed, so each is reached only through its
 * order.
 */

import { html } from 'hono/html'
import type { AppContext, AppRequest } from '#http/core/context.ts'
import { seeOther, visitors, type PageResult, type Visit } from '#http/core/routes/page.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { alert, buttonLink, notice, textLink } from '#http/core/ui/components.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import { withProblemStatus } from '#http/core/ui/problem-view.ts'
import { renderInOrderLanguage } from '#http/shop/orders/language.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { shopperOrderDocuments } from '#http/shop/orders/slots.ts'
import {
  openOrder,
  orderPath,
  withoutReferrer,
  type OrderAccess,
} from '#http/shop/orders/storefront/access.ts'
import { lineList } from '#http/shop/orders/storefront/components.ts'
import type { Invoice, InvoiceHead } from '#node/shop/invoices/invoice.ts'
import type { OrderReadResult } from '#node/shop/orders/requests.ts'
import { ignoreExpected, notFound, rethrowUnless } from '#util/errors.ts'
import { requireOwnInvoice } from './actions.ts'
import { downloadPdf } from './attachments.ts'
import { invoiceHtml, formatInvoiceTotal, printView } from './document.ts'
import { formatInvoiceTitle } from './sheet.ts'

/**
 * Returns the summaries of an order's invoices and credit notes. Returns null if they can't be read from the
 * cluster, so that the order's page can still be shown.
 */
export async function loadInvoiceHeads(
  { node }: AppContext,
  { order, stale }: OrderReadResult,
): Promise<InvoiceHead[] | null> {
  if (order.number === null) return []
  return await node.invoices.listOfOrder(order.id, { stale }).catch(ignoreExpected)
}

/** Callbacks that render the controls of a list of invoices, which may be links or form buttons. */
type Controls = {
  /** Renders the control that opens a document. */
  readonly open: (number: string, label: string) => Html
  /** Puts the list into the form that its controls submit. */
  readonly wrap?: (list: Html) => Html
}

/** Renders the list of an order's documents, or nothing if it has none. */
export function invoiceListHtml(
  { i18n }: AppContext,
  { order }: OrderReadResult,
  heads: readonly InvoiceHead[] | null,
  { open, wrap = (list) => list }: Controls,
): Html | '' {
  if (heads === null) return notice(i18n.t('order.invoicesUnavailable'))
  if (heads.length === 0) return ''
  const lines = heads.map((head, index) => ({
    title: open(head.number, formatInvoiceTitle(i18n, head)),
    detail:
      i18n.day(head.issuedAt) +
      (head.kind === 'invoice' && index < (order.voidedDocuments ?? 0)
        ? ` · ${i18n.t('order.documentVoid')}`
        : ''),
    sum: formatInvoiceTotal(i18n, head, order.currency),
  }))
  return html`<h2>${i18n.t('order.invoices')}</h2>
    ${wrap(lineList(lines))}`
}

/** Adds the list of invoices and credit notes to the shopper's order page. */
export const orderInvoices = shopperOrderDocuments.fill({
  async render(shop, shown) {
    const { found, isConfirmation } = shown
    if (isConfirmation && found.order.status === 'placed') return ''
    const open = (invoice: string, label: string): Html =>
      textLink(orderPath(shown, `/invoices/${invoice}`), label)
    return [invoiceListHtml(shop, found, await loadInvoiceHeads(shop, found), { open })]
  },
})

/**
 * Returns the storefront page of an invoice or credit note. `controls` are the links or buttons that go back
 * to the order and download the PDF.
 */
export function invoiceView(shop: AppContext, invoice: Invoice, controls: Html): View {
  const title = formatInvoiceTitle(shop.branding.getI18n(invoice), invoice)
  const print = html`<button class="print secondary" hidden>${shop.i18n.t('order.print')}</button>`
  return printView(title, [controls, print], invoiceHtml(shop, invoice))
}

/**
 * Responds with a document's PDF. If that PDF can't be created, or would lack letters, shows the document's
 * page instead, which the shopper can print. `back` leads from that page to the order.
 * @throws like `downloadPdf`, except for `internal`
 */
export async function downloadOrShow(
  request: AppRequest,
  invoice: Invoice,
  back: Html,
): Promise<Response | View> {
  const showPage = (): View => {
    const view = invoiceView(request.shop, invoice, back)
    const body = html`<div class="invoice-actions no-print">
        ${alert(request.shop.i18n.t('order.downloadFailed'))}
      </div>
      ${view.body}`
    return { ...view, body }
  }
  try {
    return await downloadPdf(request, invoice, 'shopper', showPage)
  } catch (error) {
    rethrowUnless(error, 'internal')
    return withProblemStatus(showPage(), error)
  }
}

function backLink({ i18n }: AppContext, invoice: Invoice, access: OrderAccess): Html {
  return textLink(orderPath(access), `← ${i18n.t('order.titleNumber', { number: invoice.orderNumber })}`)
}

/**
 * Defines a page for one invoice or credit note. It is accessible to the order's shopper, and to anybody with
 * the order link from the shopper's email.
 */
function documentPage(
  end: string,
  respond: (visit: Visit, invoice: Invoice, access: OrderAccess) => PageResult,
) {
  const options = { cost: costs.remote, hasLinkToken: true }
  return visitors.get(`/orders/:id/invoices/:number${end}`, options, async (visit) => {
    const { shop, context, shopper } = visit
    const id = pathOrder(context)
    const access = await openOrder(visit)
    if (access === null || access.link?.scope === 'payment') {
      // Redirect a visitor without a session to the order's page, which offers to log in or to look up the
      // order.
      if (shopper === null) return seeOther(shop, `/orders/${id}`)
      throw notFound('there is no such order')
    }
    const invoice = await requireOwnInvoice(shop, id, context.req.param('number'))
    return await renderInOrderLanguage(visit, access.found.order, (localized) =>
      respond(localized, invoice, access),
    )
  })
}

/** The page of a document, and its PDF. */
export const invoicePages = [
  documentPage('', ({ shop }, invoice, access) => {
    const { i18n } = shop
    const controls = html`${backLink(shop, invoice, access)}
    ${buttonLink(orderPath(access, `/invoices/${invoice.number}/pdf`), i18n.t('order.download'))}`
    return withoutReferrer(access, invoiceView(shop, invoice, controls))
  }),
  documentPage('/pdf', async (visit, invoice, access) => {
    const result = await downloadOrShow(visit, invoice, backLink(visit.shop, invoice, access))
    return result instanceof Response ? result : withoutReferrer(access, result)
  }),
]
