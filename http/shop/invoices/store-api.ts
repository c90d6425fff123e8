import { omitRetainedBuyer, type Invoice } from '../../../node/shop/invoices/invoice.ts'
import { omitUndefined } from '../../../node/util/id-schemas.ts'
import type { OrderId } from '../../../node/util/ids.ts'
import type { AppContext } from '../../core/context.ts'
import { shopper } from '../../core/routes/endpoint.ts'
import { pathOrder } from '../../core/routes/input.ts'
import { requireOrder } from '../orders/api/store.ts'
import {
  invoiceListResponse,
  invoicePageQuery,
  invoiceResponse,
  noSuchInvoice,
  requireInvoice,
  serializeInvoice,
} from './schemas.ts'

/**
 * Returns a document as the shopper of `order` sees it. The caller checks that the order is the shopper's.
 * @throws `not-found`, also for a document of another order, because numbers can be guessed
 */
export async function requireOwnInvoice(
  shop: AppContext,
  order: OrderId,
  number: string | undefined,
): Promise<Invoice> {
  const invoice = await requireInvoice(shop, number)
  if (invoice.order !== order) throw noSuchInvoice()
  return omitRetainedBuyer(invoice)
}

/** The endpoints with which a shopper reads the invoice and the credit notes of an order. */
export const invoiceRoutes = [
  shopper.get('/api/orders/{id}/invoices', {
    summary: 'List the invoice and the credit notes of an order of the user, oldest first',
    query: invoicePageQuery,
    responses: { 200: invoiceListResponse },
    problems: ['not-found', 'no-primary', 'no-home'],
    handler: async ({ shop, context, user, query }) => {
      const { invoices, catalog } = shop.node
      const { order } = await requireOrder(shop, user, pathOrder(context))
      // Another order's number as the cursor would reveal whether it exists, and when it was issued.
      if (query.cursor !== undefined) await requireOwnInvoice(shop, order.id, query.cursor)
      const page = await invoices.list({ ...omitUndefined(query), order: order.id, oldest: true })
      const items = page.items.map((item) => serializeInvoice(omitRetainedBuyer(item), catalog.currency()))
      return shop.responses.json({ items, next: page.next })
    },
  }),
  shopper.get('/api/orders/{id}/invoices/{number}', {
    summary: 'Get an invoice or credit note of an order of the user',
    responses: { 200: invoiceResponse },
    problems: ['not-found', 'no-primary', 'no-home'],
    handler: async ({ shop, context, user }) => {
      const { order } = await requireOrder(shop, user, pathOrder(context))
      const invoice = await requireOwnInvoice(shop, order.id, context.req.param('number'))
      return shop.responses.json(serializeInvoice(invoice, shop.node.catalog.currency()))
    },
  }),
]
