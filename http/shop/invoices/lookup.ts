/** The documents of an order that a visitor has found by its number and e-mail address. */

import { html } from 'hono/html'
import type { OrderRecord } from '../../../node/shop/orders/order.ts'
import { SoukError } from '../../../node/util/errors.ts'
import { hidden } from '../../core/ui/components.ts'
import type { FormValues } from '../../core/ui/forms/fields.ts'
import { unchecked, shopperForm } from '../../core/ui/forms/shopper-form.ts'
import { toPlainText } from '../../core/ui/forms/typed-text.ts'
import type { Html } from '../../core/ui/layouts/layout.ts'
import { type LookupVisit, lookupResponses } from '../orders/slots.ts'
import { foundOrderView } from '../orders/storefront/lookup.ts'
import { requireOwnInvoice } from './actions.ts'
import { downloadPdf } from './pdf/file.ts'
import { invoiceListHtml, invoiceView, loadInvoiceHeads } from './storefront.ts'

/** The recipient's fields that can open an invoice, by preference. Not every address has a postal code. */
const proofFields = ['postalCode', 'address', 'name'] as const
const proofLengthMax = 1_000

/** Returns the field of the recipient that opens the order's invoices, or null if they name nobody. */
function chooseProof({ contact = {} }: OrderRecord): (typeof proofFields)[number] | null {
  return proofFields.find((name) => fold(contact[name]) !== '') ?? null
}

function fold(text = ''): string {
  return toPlainText(text)
    .toLowerCase()
    .replace(/[\s\p{P}]/gu, '')
}

/** @throws `not-found` unless `proof` is the field that `chooseProof` asks for */
function requireProof(order: OrderRecord, proof: string): void {
  const name = chooseProof(order)
  if (name !== null && fold(proof.slice(0, proofLengthMax)) !== fold(order.contact?.[name]))
    throw new SoukError('not-found', 'there is no such recipient')
}

/** Renders a form that repeats the lookup. */
function repeatForm({ number, email }: FormValues, content: Html): Html {
  return html`<form method="post" action="/find-order">${hidden({ number, email })} ${content}</form>`
}

const foundForm = shopperForm({
  inputs(input, i18n, { found }: LookupVisit) {
    const name = chooseProof(found.order)
    const options = { hint: i18n.t('find.proof'), lengthMax: proofLengthMax }
    return { proof: name ? unchecked(input.text(i18n.t(`address.${name}`), options)) : input.fixed('') }
  },
  // A document has the address, so the visitor must also know a part of that.
  run: ({ proof }, { shop, context, found: { order }, typed }) =>
    shop.attempts.withOrderNumber(shop.clientIps.of(context), async () => {
      requireProof(order, proof)
      const invoice = await requireOwnInvoice(shop, order.id, typed['invoice'])
      if (typed['format'] === 'pdf') return await downloadPdf({ shop, context }, invoice, 'shopper')
      const label = shop.i18n.t('order.titleNumber', { number: invoice.orderNumber })
      const back = html`${hidden({ proof })}<button class="link">← ${label}</button>`
      const fields = hidden({ proof, invoice: invoice.number, format: 'pdf' })
      const download = html`${fields}<button>${shop.i18n.t('order.download')}</button>`
      return invoiceView(shop, invoice, html`${repeatForm(typed, back)} ${repeatForm(typed, download)}`)
    }),
  errors: { 'not-found': ['proof', 'find.proofWrong'] },
  async view({ proof }, { shop, found, typed }) {
    const invoices = invoiceListHtml(shop, found, await loadInvoiceHeads(shop, found), {
      open: (invoice, label) =>
        html`<button class="link" name="invoice" value="${invoice}">${label}</button>`,
      wrap: (list) => repeatForm(typed, html`${proof} ${list}`),
    })
    return foundOrderView(shop, found, invoices)
  },
})

/** Shows the order with its documents, or the one that the form names. */
export const lookupWithInvoices = lookupResponses.fill({
  respond: (visit, typed) =>
    (typed['invoice'] === undefined ? foundForm.show : foundForm.submit)(visit, typed),
})
