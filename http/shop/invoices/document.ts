/** The printable invoice and credit note. It is rendered from the stored document alone, never from current settings. */

import { html } from 'hono/html'
import type { Invoice, InvoiceHead } from '../../../node/shop/invoices/invoice.ts'
import type { AppContext } from '../../core/context.ts'
import { defineAsset, coreAssets } from '../../core/ui/assets/sources.ts'
import { factList, type Fact } from '../../core/ui/components.ts'
import type { Content } from '../../core/ui/forms/fields.ts'
import type { I18n } from '../../core/ui/i18n/messages.ts'
import type { Html, View } from '../../core/ui/layouts/layout.ts'
import { addressHtml } from '../addresses/address.ts'
import { sumLines } from './schemas.ts'

/** The styles of the document. */
export const invoiceStyles = defineAsset('invoice.css', new URL('./document.css', import.meta.url))

/** A document with the messages of its own language and time zone. */
type Sheet = Invoice & {
  readonly i18n: I18n
  readonly money: (amount: number) => string
  /** A seller who charges no tax must not state any. */
  readonly isTaxed: boolean
}

/** A VAT identification number starts with a country, unlike a national tax number or an EIN. */
const vatIdPattern = /^(?:[A-Z]{2}|ATU|CHE)[ -]?[0-9A-Z]?\d/

/** Returns a page with documents. Browsers print its title, which must not have the shop's current name. */
export function printView(title: string, actions: Content, documents: Content): View {
  const body = html`<div class="invoice-actions no-print row spread">${actions}</div>
    ${documents}`
  return { title, seoTitle: title, body, styles: [invoiceStyles], scripts: [coreAssets.printScript] }
}

function sellerHtml({ i18n, seller: { name, address, taxId } }: Sheet): Html {
  const label = i18n.t(vatIdPattern.test(taxId) ? 'sheet.vatId' : 'sheet.taxId')
  return html`<div class="seller">
    <strong>${name}</strong>
    <p>${[address, taxId === '' ? '' : `${label}: ${taxId}`].filter(Boolean).join('\n')}</p>
  </div>`
}

function partiesHtml(sheet: Sheet): Html {
  const { i18n, buyer, kind, shippedAt } = sheet
  const isInvoice = kind === 'invoice'
  const to =
    buyer &&
    html`<p class="label">${i18n.t('sheet.buyer')}</p>
      ${addressHtml(i18n, buyer, sheet.sellerCountry)}`
  return html`<div class="parties">
    <div>${to}</div>
    ${factList('dates', [
      [i18n.t(isInvoice ? 'sheet.invoiceNumber' : 'sheet.creditNumber'), sheet.number],
      [i18n.t(isInvoice ? 'sheet.invoiceDate' : 'sheet.creditDate'), i18n.day(sheet.issuedAt)],
      [i18n.t('sheet.orderNumber'), sheet.orderNumber],
      [i18n.t('sheet.orderDate'), i18n.day(sheet.orderedAt)],
      shippedAt !== null && [i18n.t('sheet.shippedDate'), i18n.day(shippedAt)],
    ])}
  </div>`
}

/** On a phone, the `detail` columns give way to the `brief` line. */
function linesHtml({ i18n, money, lines, isTaxed }: Sheet): Html | '' {
  if (lines.length === 0) return ''
  const row = ({ title, sku, quantity, unitPrice, rate }: Invoice['lines'][number]): Html => {
    const tax = isTaxed ? ` · ${i18n.t('sheet.tax')} ${i18n.percent(rate)}` : ''
    return html`<tr>
      <td>
        ${title}<small>${sku}</small><small class="brief">${quantity} × ${money(unitPrice)}${tax}</small>
      </td>
      <td class="detail">${quantity}</td>
      <td class="detail">${money(unitPrice)}</td>
      ${isTaxed ? html`<td class="detail">${i18n.percent(rate)}</td>` : ''}
      <td>${money(unitPrice * quantity)}</td>
    </tr>`
  }
  return html`<table class="goods">
    <thead>
      <tr>
        <th scope="col">${i18n.t('sheet.item')}</th>
        <th scope="col" class="detail">${i18n.t('sheet.quantity')}</th>
        <th scope="col" class="detail">${i18n.t('sheet.price')}</th>
        ${isTaxed ? html`<th scope="col" class="detail">${i18n.t('sheet.tax')}</th>` : ''}
        <th scope="col">${i18n.t('sheet.amount')}</th>
      </tr>
    </thead>
    <tbody>
      ${lines.map(row)}
    </tbody>
  </table>`
}

function shippingFact({ i18n, money, shipping, isTaxed }: Sheet): Fact | false {
  if (shipping === null) return false
  const rates = shipping.shares.map(({ rate }) => i18n.percent(rate)).join(', ')
  const tax = isTaxed && shipping.amount > 0 ? html`<small>${i18n.t('sheet.tax')} ${rates}</small>` : ''
  return [html`${i18n.t('sheet.shippingCost', { name: shipping.name })}${tax}`, money(shipping.amount)]
}

function sumsHtml(sheet: Sheet): Html {
  const { i18n, money, fee, adjustment } = sheet
  const { subtotal, discount } = sumLines(sheet)
  const added = sheet.pricesIncludeTax ? [] : sheet.taxes.filter(({ tax }) => tax !== 0)
  const steps: (Fact | false)[] = [
    discount !== 0 && [i18n.t('sheet.discount', { code: sheet.discountCode ?? '' }), money(-discount)],
    shippingFact(sheet),
    fee !== undefined && [i18n.t('sheet.fee'), money(-fee)],
    adjustment !== 0 && [i18n.t(adjustment > 0 ? 'sheet.reduction' : 'sheet.credited'), money(adjustment)],
    ...added.map(({ rate, tax }): Fact => [`${i18n.t('sheet.tax')} ${i18n.percent(rate)}`, money(tax)]),
  ]
  const hasSubtotal = sheet.lines.length > 0 && steps.some(Boolean)
  return factList('sums', [
    hasSubtotal && [i18n.t('sheet.subtotal'), money(subtotal)],
    ...steps,
    [i18n.t(sheet.kind === 'invoice' ? 'sheet.total' : 'sheet.creditTotal'), money(sheet.total)],
  ])
}

function taxesHtml({ i18n, money, taxes, isTaxed, pricesIncludeTax }: Sheet): Html | '' {
  const used = taxes.filter(({ net, tax }) => net !== 0 || tax !== 0)
  if (!isTaxed || used.length === 0) return ''
  const heads = ['sheet.rate', 'sheet.net', 'sheet.tax', 'sheet.gross'] as const
  return html`<table class="rates">
    <caption>
      ${i18n.t(pricesIncludeTax ? 'sheet.taxIncluded' : 'sheet.taxAdded')}
    </caption>
    <thead>
      <tr>
        ${heads.map((name) => html`<th scope="col">${i18n.t(name)}</th>`)}
      </tr>
    </thead>
    <tbody>
      ${used.map(
        ({ rate, net, tax }) =>
          html`<tr>
            <td>${i18n.percent(rate)}</td>
            ${[net, tax, net + tax].map((amount) => html`<td>${money(amount)}</td>`)}
          </tr>`,
      )}
    </tbody>
  </table>`
}

/** States payment and delivery as they were at the time of issue. */
function termsHtml({ i18n, money, kind, paidAt, amountDue, shippedAt }: Sheet): Html | '' {
  if (kind !== 'invoice') return ''
  const sentences = [
    paidAt === null ? '' : i18n.t('sheet.paid', { day: i18n.day(paidAt) }),
    amountDue === 0 ? '' : i18n.t('sheet.due', { amount: money(amountDue) }),
    shippedAt === null ? i18n.t('sheet.unshipped') : '',
  ]
  return html`<p>${sentences.filter(Boolean).join(' ')}</p>`
}

/** States how to pay what was due at the time of issue. */
function paymentHtml({ i18n, payment, amountDue, orderNumber }: Sheet): Html | '' {
  if (payment === undefined || payment.method === 'online' || amountDue === 0) return ''
  const text = i18n.t(payment.method === 'bank-transfer' ? 'sheet.transfer' : 'sheet.onDelivery', {
    reference: orderNumber,
  })
  return html`<p class="instructions">${`${text}\n${payment.instructions}`.trim()}</p>`
}

/** Returns the heading of a document, such as `Invoice INV-000001`. */
export function formatInvoiceTitle(i18n: I18n, { kind, number }: InvoiceHead): string {
  return `${i18n.t(kind === 'invoice' ? 'sheet.invoice' : 'sheet.creditNote')} ${number}`
}

/** Formats a document's total. That of a credit note is negative. */
export function formatInvoiceTotal(i18n: I18n, { kind, total }: InvoiceHead, currency: string): string {
  return `${kind === 'invoice' ? '' : '−'}${i18n.money(total, currency)}`
}

/** Renders a document for `printView`. */
export function invoiceHtml(shop: AppContext, invoice: Invoice): Html {
  const { corrects, currency, seller } = invoice
  const i18n = shop.branding.getI18n(invoice)
  const money = (amount: number): string =>
    `${amount < 0 ? '−' : ''}${i18n.money(Math.abs(amount), currency)}`
  const sheet = { ...invoice, i18n, money, isTaxed: invoice.taxes.some(({ rate }) => rate !== '0') }
  return html`<article class="invoice" lang="${i18n.locale}">
    ${sellerHtml(sheet)} ${partiesHtml(sheet)}
    <h1>${formatInvoiceTitle(i18n, invoice)}</h1>
    ${corrects === null ? '' : html`<p>${i18n.t('sheet.corrects', { number: corrects, day: i18n.day(invoice.invoicedAt) })}</p>`}
    ${linesHtml(sheet)}
    <div class="closing">${sumsHtml(sheet)} ${taxesHtml(sheet)}</div>
    ${termsHtml(sheet)} ${paymentHtml(sheet)}
    ${seller.note === '' ? '' : html`<p class="fine-print">${seller.note}</p>`}
  </article>`
}
