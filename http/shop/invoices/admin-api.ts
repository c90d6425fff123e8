import { administrator, textResponse } from '#http/core/routes/endpoint.ts'
import { lookupProblems } from '#http/core/routes/problems.ts'
import { mapPage } from '#http/core/routes/responses.ts'
import { pathOrder } from '#http/shop/orders/schemas.ts'
import { loadPathInvoice, reissueInvoice, requireInvoice } from './actions.ts'
import { downloadPdf } from './attachments.ts'
import { exportInvoices } from './export.ts'
import {
  invoiceExportQuery,
  invoiceListResponse,
  invoiceResponse,
  invoicesQuery,
  pdfQuery,
  pdfResponse,
  serializeInvoiceForStaff,
  toInvoiceQuery,
} from './schemas.ts'

/** The admin endpoints that list, export, read, issue and replace invoices and credit notes. */
export const adminInvoiceRoutes = [
  administrator('finances:read').get('/api/admin/invoices', {
    summary: 'List invoices and credit notes by time of issue',
    query: invoicesQuery,
    response: invoiceListResponse,
    problems: ['no-primary'],
    handler: async ({ shop, query }) =>
      mapPage(await shop.node.invoices.list(toInvoiceQuery(query, shop.i18n.timeZone)), (item) =>
        serializeInvoiceForStaff(shop, item),
      ),
  }),
  // This route must precede `/api/admin/invoices/{number}`, which would otherwise treat `export` as a number.
  administrator('finances:read').get('/api/admin/invoices/export', {
    summary: 'Export invoices and credit notes as CSV (one row per document and tax rate) or JSON Lines',
    query: invoiceExportQuery,
    response: textResponse('text/csv', 'application/jsonl'),
    problems: ['no-primary'],
    handler: (request) => exportInvoices(request, request.query),
  }),
  administrator('finances:read').get('/api/admin/invoices/{number}', {
    summary: 'Get an invoice or credit note',
    response: invoiceResponse,
    problems: lookupProblems,
    handler: async (request) => serializeInvoiceForStaff(request.shop, await loadPathInvoice(request)),
  }),
  administrator('finances:read').get('/api/admin/invoices/{number}/pdf', {
    summary:
      'Download an invoice or credit note as PDF. It is a Factur-X e-invoice if the buyer has a VAT ID',
    query: pdfQuery,
    response: pdfResponse,
    problems: ['not-found', 'conflict', 'no-primary', 'overloaded'],
    handler: async (request) =>
      await downloadPdf(request, await loadPathInvoice(request), 'staff', request.query.fallback),
  }),
  administrator('payments:write').post('/api/admin/invoices/{number}/reissue', {
    summary:
      'Withdraw an invoice by a credit note, issue it anew, and return the order’s current invoice. ' +
      'Idempotent',
    response: invoiceResponse,
    handler: async ({ shop, context }) => {
      const number = await reissueInvoice(shop, context.req.param('number'))
      return serializeInvoiceForStaff(shop, await requireInvoice(shop, number))
    },
  }),
  administrator('payments:write').post('/api/admin/orders/{id}/invoice', {
    summary: 'Issue an order’s invoice unless it has one, and return it. Idempotent',
    response: invoiceResponse,
    handler: async ({ shop, context }) => {
      const [number] = await shop.node.orders.issueInvoice(pathOrder(context), shop.branding.brand.name)
      return serializeInvoiceForStaff(shop, await requireInvoice(shop, number))
    },
  }),
]
