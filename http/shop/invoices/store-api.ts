import { shopper, type ShopperRequest } from '#http/core/routes/endpoint.ts'
import { costs } from '#http/core/server/rate-limits/costs.ts'
import { requireOrder } from '#http/shop/orders/actions.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { type Invoice, omitRetainedBuyer } from '#node/shop/invoices/invoice.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { requireOwnInvoice } from './actions.ts'
import { downloadPdf } from './attachments.ts'
import {
  invoiceListResponse,
  invoicePageQuery,
  invoiceResponse,
  pdfQuery,
  pdfResponse,
  serializeInvoice,
} from './schemas.ts'

async function loadOwnInvoice({ shop, context, user }: ShopperRequest): Promise<Invoice> {
  const { order } = await requireOrder(shop, user, pathOrder(context))
  return await requireOwnInvoice(shop, order.id, context.req.param('number'))
}

/** The endpoints with which a shopper reads the invoice and the credit notes of an order. */
export const invoiceRoutes = [
  shopper.get('/api/orders/{id}/invoices', {
    summary: 'List the invoice and the credit notes of an order of the user, oldest first',
    cost: costs.orderList,
    query: invoicePageQuery,
    response: invoiceListResponse,
    problems: ['not-found', 'no-primary', 'no-home'],
    handler: async ({ shop, context, user, query }) => {
      const { invoices, catalog } = shop.node
      const { order } = await requireOrder(shop, user, pathOrder(context))
      // Accept only one of this order's own invoice numbers as the cursor. With another order's number, the
      // response would reveal whether that invoice exists, and when it was issued.
      if (query.cursor !== undefined) await requireOwnInvoice(shop, order.id, query.cursor)
      const page = await invoices.list({ ...omitUndefined(query), order: order.id, oldest: true })
      const items = page.items.map((item) => serializeInvoice(omitRetainedBuyer(item), catalog.currency()))
      return { items, next: page.next }
    },
  }),
  shopper.get('/api/orders/{id}/invoices/{number}', {
    summary: 'Get an invoice or credit note of an order of the user',
    cost: costs.remote,
    response: invoiceResponse,
    problems: ['not-found', 'no-primary', 'no-home'],
    handler: async (request) =>
      serializeInvoice(await loadOwnInvoice(request), request.shop.node.catalog.currency()),
  }),
  shopper.get('/api/orders/{id}/invoices/{number}/pdf', {
    summary: 'Download an invoice or credit note of an order of the user as PDF',
    cost: costs.remote,
    query: pdfQuery,
    response: pdfResponse,
    problems: ['not-found', 'conflict', 'no-primary', 'no-home', 'overloaded'],
    handler: async (request) =>
      downloadPdf(request, await loadOwnInvoice(request), 'shopper', request.query.fallback),
  }),
]
