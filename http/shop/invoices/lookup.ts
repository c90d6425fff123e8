/**
 * Shows the invoices and credit notes of an order that a visitor has looked up by order number and email
 * address, without logging in.
 */

import { html } from 'hono/html'
import { hidden, postForm, submitButton, valueButton } from '#http/core/ui/components.ts'
import type { Content, FormValues } from '#http/core/ui/forms/fields.ts'
import { unchecked, shopperForm } from '#http/core/ui/forms/shopper-form.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { type LookupVisit, lookupResponses } from '#http/shop/orders/slots.ts'
import { proofLengthMax } from '#http/shop/orders/storefront/challenge.ts'
import { foundOrderView } from '#http/shop/orders/storefront/lookup.ts'
import { notFound } from '#util/errors.ts'
import { requireOwnInvoice } from './actions.ts'
import { downloadOrShow, invoiceListHtml, invoiceView, loadInvoiceHeads } from './storefront.ts'

/**
 * Renders a form that submits the order number and email address again, together with the fields in
 * `content`.
 */
function repeatForm({ number, email }: FormValues, ...content: Content[]): Html {
  return postForm('/find-order', html`${hidden({ number, email })} ${content}`)
}

const foundForm = shopperForm({
  inputs(input, i18n, { challenge }: LookupVisit) {
    const options = { hint: i18n.t('find.proof'), lengthMax: proofLengthMax }
    return { proof: unchecked(input.text(i18n.t(`address.${challenge.field}`), options)) }
  },
  // An invoice shows the customer's postal address. So before showing one, require the visitor to enter a
  // part of that address (`proof`), in addition to the order number and email.
  run: ({ proof }, { shop, context, found: { order }, challenge, typed }) =>
    shop.attempts.withOrderNumber(shop.clientIps.of(context), async () => {
      if (!challenge.accepts(proof)) throw notFound('there is no such recipient')
      const invoice = await requireOwnInvoice(shop, order.id, typed['invoice'])
      const label = shop.i18n.t('order.titleNumber', { number: invoice.orderNumber })
      const back = html`${hidden({ proof })}<button class="link">← ${label}</button>`
      if (typed['format'] === 'pdf')
        return await downloadOrShow({ shop, context }, invoice, repeatForm(typed, back))
      const download = [
        hidden({ proof, invoice: invoice.number, format: 'pdf' }),
        submitButton(shop.i18n.t('order.download')),
      ]
      return invoiceView(shop, invoice, html`${repeatForm(typed, back)} ${repeatForm(typed, download)}`)
    }),
  errors: { 'not-found': ['proof', 'find.proofWrong'] },
  async view({ proof }, { shop, found, typed }) {
    const invoices = invoiceListHtml(shop, found, await loadInvoiceHeads(shop, found), {
      open: (invoice, label) => valueButton('invoice', invoice, label, 'link'),
      wrap: (list) => repeatForm(typed, html`${proof} ${list}`),
    })
    return foundOrderView(shop, found, invoices)
  },
})

/**
 * Responds to a successful order lookup. Shows the order with a list of its invoices and credit notes or, if
 * the form has the field `invoice`, the document with that number.
 */
export const lookupWithInvoices = lookupResponses.fill({
  respond: (visit, typed) =>
    (typed['invoice'] === undefined ? foundForm.show : foundForm.submit)(visit, typed),
})
