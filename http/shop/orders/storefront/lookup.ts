/** Guest order lookup by order number and email, without a session. */

import { html } from 'hono/html'
import type { OrderReadResult, OrderRecord } from '../../../../node/shop/orders/order.ts'
import { toComparableEmail } from '../../../../node/util/email.ts'
import { SoukError } from '../../../../node/util/errors.ts'
import type { AppContext } from '../../../core/context.ts'
import { readForm, visitors, type Visit } from '../../../core/routes/page.ts'
import { costs } from '../../../core/server/rate-limits/costs.ts'
import { alert, hidden } from '../../../core/ui/components.ts'
import { field, type FormState, type FormValues } from '../../../core/ui/forms/fields.ts'
import { toPlainText } from '../../../core/ui/forms/typed-text.ts'
import type { I18n } from '../../../core/ui/i18n/messages.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { withFormErrors, type ErrorMessages } from '../../../core/ui/problem-view.ts'
import { emailInput } from '../../accounts/storefront/components.ts'
import { requireOwnInvoice } from '../../invoices/actions.ts'
import { invoiceListHtml, invoiceView, loadInvoiceHeads } from '../../invoices/storefront.ts'
import { paymentMethodHtml, paymentNotice, paymentStyles } from '../../payments/storefront.ts'
import {
  orderHistory,
  orderLines,
  shipmentHtml,
  shippingMethodHtml,
  staleNotice,
  statusBadge,
  statusNotice,
} from './components.ts'

const numberLengthMax = 40
/** The recipient's fields that can open an invoice, by preference. Not every address has a postal code. */
const proofFields = ['postalCode', 'address', 'name'] as const
const proofLengthMax = 1_000

/** Renders the order lookup form. Its default heading is meant for a form embedded in another page. */
export function lookupForm(
  i18n: I18n,
  typed: FormValues = {},
  title = html`<h2>${i18n.t('find.title')}</h2>`,
): Html {
  const filled = { typed, optional: '' }
  return html`<form class="narrow find-order" method="post" action="/find-order" novalidate>
    ${title}
    <p>${i18n.t('find.text')}</p>
    ${field(filled, { name: 'number', label: i18n.t('find.number'), lengthMax: numberLengthMax })}
    ${emailInput(filled, i18n.t('find.email'))}
    <button>${i18n.t('find.do')}</button>
  </form>`
}

function formView(i18n: I18n, typed: FormValues, message: string | null): View {
  const title = i18n.t('find.title')
  return { title, body: html`${alert(message)} ${lookupForm(i18n, typed, html`<h1>${title}</h1>`)}` }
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

/** @throws `not-found` unless the form has the field that `chooseProof` asks for */
function requireProof(order: OrderRecord, typed: FormValues): void {
  const name = chooseProof(order)
  if (name !== null && fold(typed['proof']?.slice(0, proofLengthMax)) !== fold(order.contact?.[name]))
    throw new SoukError('not-found', 'there is no such recipient')
}

/** Renders a form that repeats the lookup. */
function repeatForm({ number, email }: FormValues, content: Html): Html {
  return html`<form method="post" action="/find-order">${hidden({ number, email })} ${content}</form>`
}

/** Renders the order's documents, with the field that opens them. */
async function invoicesHtml(
  shop: AppContext,
  found: OrderReadResult,
  filled: Omit<FormState, 'optional'>,
): Promise<Html | ''> {
  const { i18n } = shop
  const heads = await loadInvoiceHeads(shop, found)
  if (heads?.length === 0) return html`<p><small>${i18n.t('find.less')}</small></p>`
  const open = (invoice: string, label: string): Html =>
    html`<button class="link" name="invoice" value="${invoice}">${label}</button>`
  const name = chooseProof(found.order)
  const proof =
    name === null
      ? ''
      : field(
          { ...filled, optional: '' },
          {
            name: 'proof',
            label: i18n.t(`address.${name}`),
            hint: i18n.t('find.proof'),
            lengthMax: proofLengthMax,
          },
        )
  const wrap = (list: Html): Html => repeatForm(filled.typed, html`${proof} ${list}`)
  return invoiceListHtml(shop, found, heads, { open, wrap })
}

/** Renders an order that was found by its number and email. Others may know both, so it is read-only and omits the recipient. */
async function foundView(
  shop: AppContext,
  found: OrderReadResult,
  filled: Omit<FormState, 'optional'>,
): Promise<View> {
  const { i18n } = shop
  const { order } = found
  const { number } = order
  const body = html`<section class="order" data-status="${order.status}">
    ${staleNotice(i18n, found)}
    <h1>${i18n.t('order.titleNumber', { number: number ?? '' })} ${statusBadge(i18n, order)}</h1>
    ${statusNotice(shop, order)} ${paymentNotice(shop, order)} ${shipmentHtml(i18n, order)}
    ${orderLines(i18n, order)} ${shippingMethodHtml(i18n, order)} ${paymentMethodHtml(i18n, order)}
    ${orderHistory(i18n, order)} ${await invoicesHtml(shop, found, filled)}
  </section>`
  return { title: number ?? '', body, styles: [paymentStyles] }
}

/** Renders a document of the order. It has the address, so the visitor must also know a part of that. */
async function documentView(shop: AppContext, order: OrderRecord, typed: FormValues): Promise<View> {
  requireProof(order, typed)
  const invoice = await requireOwnInvoice(shop, order.id, typed['invoice'])
  const back = html`${hidden({ proof: typed['proof'] })}
    <button class="link">← ${shop.i18n.t('order.titleNumber', { number: invoice.orderNumber })}</button>`
  return invoiceView(shop, invoice, repeatForm(typed, back))
}

const lookupErrors: ErrorMessages = { 'not-found': 'find.none', 'too-many-requests': 'find.often' }

async function find({ shop, context }: Visit): Promise<View | Response> {
  const typed = await readForm(context)
  const address = shop.clientIps.of(context)
  const submit = async (): Promise<View | Response> => {
    const found = await shop.attempts.withOrderNumber(address, () => findOrder(shop, typed))
    if (typed['invoice'] === undefined) return await foundView(shop, found, { typed })
    return await withFormErrors(
      shop.i18n,
      { 'not-found': 'find.proofWrong' },
      () => shop.attempts.withOrderNumber(address, () => documentView(shop, found.order, typed)),
      (proof) => foundView(shop, found, { typed, errors: { proof } }),
    )
  }
  return await withFormErrors(shop.i18n, lookupErrors, submit, (text) => formView(shop.i18n, typed, text))
}

/** The `/find-order` page. */
export const lookupPages = [
  visitors.get('/find-order', { cost: costs.local }, ({ shop }) => formView(shop.i18n, {}, null)),
  visitors.post('/find-order', { cost: costs.remote }, find),
]
