import type { MailRule } from '#http/core/ui/mail/content.ts'
import { orderLink } from '#http/shop/orders/mail/blocks.ts'
import { noPrimary } from '#util/timing.ts'
import { tryRenderFiles } from './attachments.ts'
import { formatPdfName, pdfFailed } from './pdf/file.ts'
import { formatInvoiceTitle } from './sheet.ts'

/**
 * Drafts the email for a newly issued invoice or credit note. The email goes to the order's current address.
 * If the action that issued the document has another email, the two are merged (`http/shop/mail/merge.ts`).
 * The exception is a payment, whose receipt and invoice stay separate emails.
 */
const describeDocument: MailRule['draft'] = async (shop, { invoice }) => {
  if (invoice === undefined) return null
  const { i18n, node } = shop
  const { order, stale } = await node.orders.get(invoice.order)
  // Fail if the order was read without a quorum, so that the email is retried later. A lagging node may still
  // have an email address that has since been erased or corrected.
  if (stale) throw noPrimary('cannot read the order’s current email address without a quorum')
  const { number, corrects, replaces, isReversal, orderNumber } = invoice
  const title = formatInvoiceTitle(i18n, invoice)
  const text = isReversal ? 'withdrawn' : corrects !== null ? 'corrected' : replaces ? 'replaced' : 'text'
  const render = async () => {
    const files = await tryRenderFiles(shop, invoice, 'mail')
    if (files === undefined) throw pdfFailed(invoice)
    return files
  }
  return {
    customer: order.contact?.email,
    subject: i18n.t('mail.invoice.subject', { title, number: orderNumber }),
    title,
    intro: i18n.t(`mail.invoice.${text}`, { number: orderNumber, invoice: corrects ?? replaces ?? number }),
    blocks: orderLink(shop, order, 'button'),
    documents: [{ filename: formatPdfName(invoice), render }],
  }
}

/** The email with an invoice or credit note. */
export const invoiceMails: readonly MailRule[] = [
  {
    on: 'invoice.issued',
    to: 'customer',
    draft: describeDocument,
    findLocale: (_shop, { invoice }) => invoice?.orderLocale,
  },
]
