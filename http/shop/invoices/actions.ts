import type { AppContext, AppRequest } from '#http/core/context.ts'
import { type Invoice, omitRetainedBuyer } from '#node/shop/invoices/invoice.ts'
import { SoukError, notFound } from '#util/errors.ts'
import type { OrderId } from '#util/ids.ts'
import { isInvoiceNumber } from './schemas.ts'

/** Returns the error for a document that does not exist, or that the caller may not see. */
function noSuchInvoice(): SoukError {
  return notFound('there is no such invoice or credit note')
}

/**
 * Returns the invoice or credit note with this number.
 * @throws `not-found`, `no-primary`
 */
export async function requireInvoice({ node }: AppContext, number = ''): Promise<Invoice> {
  const invoice = isInvoiceNumber(number) ? await node.invoices.get(number) : null
  if (invoice === null) throw noSuchInvoice()
  return invoice
}

/** Returns the invoice or credit note in the path. Throws like `requireInvoice`. */
export function loadPathInvoice({ shop, context }: AppRequest): Promise<Invoice> {
  return requireInvoice(shop, context.req.param('number'))
}

/**
 * Returns an invoice or credit note as the shopper of `order` sees it. The caller checks that the order is
 * the shopper's.
 * @throws `not-found`, also for a document of another order, because numbers can be guessed
 */
export async function requireOwnInvoice(shop: AppContext, order: OrderId, number = ''): Promise<Invoice> {
  const invoice = await requireInvoice(shop, number)
  if (invoice.order !== order) throw noSuchInvoice()
  return omitRetainedBuyer(invoice)
}

/**
 * Cancels an invoice with a credit note and issues a new one. Repeating the call for the same number does
 * nothing more. Returns the number of the order's current invoice.
 * @throws `not-found`, `conflict`
 */
export async function reissueInvoice(shop: AppContext, number = ''): Promise<string> {
  const { order } = await requireInvoice(shop, number)
  return await shop.node.orders.reissueInvoice(order, number)
}
