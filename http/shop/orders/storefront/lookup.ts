/** Guest order lookup by order number and email, without a session. */

import { html } from 'hono/html'
import type { OrderReadResult, OrderRecord } from '../../../../node/shop/orders/order.ts'
import { toComparableEmail } from '../../../../node/util/email.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import type { AppContext } from '../../../core/context.ts'
import { visitors, type Visit } from '../../../core/routes/page.ts'
import { costs } from '../../../core/server/rate-limits/costs.ts'
import { hidden } from '../../../core/ui/components.ts'
import type { FormValues } from '../../../core/ui/forms/fields.ts'
import { renderInputs } from '../../../core/ui/forms/input.ts'
import { InputTypes, createInputs } from '../../../core/ui/forms/inputs.ts'
import { unchecked, shopperForm } from '../../../core/ui/forms/shopper-form.ts'
import { toPlainText } from '../../../core/ui/forms/typed-text.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { ownEmail } from '../../accounts/storefront/components.ts'
import { requireOwnInvoice } from '../../invoices/actions.ts'
import { downloadPdf } from '../../invoices/pdf/file.ts'
import { invoiceListHtml, invoiceView, loadInvoiceHeads } from '../../invoices/storefront.ts'
import { paymentNotice } from '../payment/notices.ts'
import { orderHistory, staleNotice, headline, orderContents } from './components.ts'

const numberLengthMax = 40
/** The recipient's fields that can open an invoice, by preference. Not every address has a postal code. */
const proofFields = ['postalCode', 'address', 'name'] as const
const proofLengthMax = 1_000

const lookupInputs = (input: InputTypes, i18n: I18n) => ({
  number: unchecked(input.text(i18n.t('find.number'), { lengthMax: numberLengthMax })),
  email: unchecked(input.email(i18n.t('find.email'), ownEmail(i18n))),
})

/** Renders the order lookup form. By default it is empty, with the heading for a part of another page. */
export function lookupForm(
  shop: AppContext,
  fields = renderInputs(lookupInputs(createInputs(shop), shop.i18n), { typed: {}, optional: '' }),
  title = html`<h2>${shop.i18n.t('find.title')}</h2>`,
): Html {
  return html`<form class="narrow find-order" method="post" action="/find-order" novalidate>
    ${title}
    <p>${shop.i18n.t('find.text')}</p>
    ${fields.number} ${fields.email} <button>${shop.i18n.t('find.do')}</button>
  </form>`
}

/**
 * Finds an order by its number and email. The email is required because order numbers are guessable.
 * @throws `not-found` for a wrong number and a wrong email alike
 */
async function findOrder({ node }: AppContext, typed: FormValues): Promise<OrderReadResult> {
  const number = (typed['number'] ?? '').replaceAll(/\s/g, '').toUpperCase().slice(0, numberLengthMax)
  const email = toComparableEmail((typed['email'] ?? '').slice(0, 254))
  const { items, stale } = await node.orders.list({ number, limit: 1 })
  const [order] = items
  if (email === '' || order?.contact?.email === undefined || toComparableEmail(order.contact.email) !== email)
    throw new SoukError('not-found', 'there is no such order')
  return { order, stale }
}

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

/** An order that was found by its number and email. Others may know both, so it is read-only and omits the recipient. */
const foundForm = shopperForm({
  inputs(input, i18n, { found }: Visit & { readonly found: OrderReadResult }) {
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
    const { i18n } = shop
    const invoices = invoiceListHtml(shop, found, await loadInvoiceHeads(shop, found), {
      open: (invoice, label) =>
        html`<button class="link" name="invoice" value="${invoice}">${label}</button>`,
      wrap: (list) => repeatForm(typed, html`${proof} ${list}`),
    })
    const { order } = found
    const body = html`<section class="order" data-status="${order.status}">
      ${staleNotice(i18n, found)} ${headline(shop, order)} ${paymentNotice(shop, order)}
      ${orderContents(shop, { ...order, lineMetadata: undefined })} ${orderHistory(i18n, order)}
      ${invoices || html`<p><small>${i18n.t('find.less')}</small></p>`}
    </section>`
    return { title: order.number ?? '', body }
  },
})

const form = shopperForm({
  inputs: lookupInputs,
  async run(values, visit) {
    const { shop, context, typed } = visit
    const address = shop.clientIps.of(context)
    const found = await shop.attempts.withOrderNumber(address, () => findOrder(shop, values))
    const respond = typed['invoice'] === undefined ? foundForm.show : foundForm.submit
    return await respond({ ...visit, found }, typed)
  },
  errors: { 'not-found': 'find.none', 'too-many-requests': 'find.often' },
  view(fields, { shop, message }) {
    const title = shop.i18n.t('find.title')
    return { title, body: html`${message} ${lookupForm(shop, fields, html`<h1>${title}</h1>`)}` }
  },
})

/** The `/find-order` page. */
export const lookupPages = [
  visitors.get('/find-order', { cost: costs.local }, form.show),
  visitors.post('/find-order', { cost: costs.remote }, form.submit),
]
