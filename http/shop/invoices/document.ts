/**
 * The HTML of an invoice or credit note. It is rendered from the stored document alone, never from current
 * settings.
 */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { defineAsset, coreAssets } from '#http/core/ui/assets/sources.ts'
import {
  addressBlock,
  factList,
  paragraph,
  smallText,
  strongText,
  tableRow,
} from '#http/core/ui/components.ts'
import type { Content } from '#http/core/ui/forms/fields.ts'
import type { I18n } from '#http/core/ui/i18n/messages.ts'
import type { Html, View } from '#http/core/ui/layouts/layout.ts'
import type { Invoice, InvoiceHead } from '#node/shop/invoices/invoice.ts'
import { toQrPath } from './qr-path.ts'
import { toSheet, type Party, type Sheet, type SheetRow } from './sheet.ts'

/** The file with the styles of the document. */
export const invoiceStylesUrl = new URL('./document.css', import.meta.url)
/** The styles of the document. */
export const invoiceStyles = defineAsset('invoice.css', invoiceStylesUrl)

/**
 * Returns a printable page with invoices or credit notes. `seoTitle` keeps the shop's current name out of the
 * page title, because browsers print the title, and the name may have changed since the documents were
 * issued.
 */
export function printView(title: string, actions: Content, documents: Content): View {
  const body = html`<div class="invoice-actions no-print row spread">${actions}</div>
    ${documents}`
  return { title, seoTitle: title, body, styles: [invoiceStyles], scripts: [coreAssets.printScript] }
}

function rowsHtml(name: string, rows: readonly SheetRow[]): Html {
  return factList(
    name,
    rows.map(({ label, value, detail }) => [html`${label}${detail && smallText(detail)}`, value]),
  )
}

function partyHtml({ label, lines }: Party): Html {
  return html`${paragraph(label, 'label')} ${addressBlock(lines)}`
}

/**
 * Renders the table of a document's goods. On a phone, CSS hides the `detail` columns, and shows the `brief`
 * line below each title instead.
 */
function goodsHtml({ heads, rows }: Sheet['goods']): Html | '' {
  if (rows.length === 0) return ''
  const classOf = (column: number): string => (column > 0 && column < heads.length - 1 ? 'detail' : '')
  return html`<table class="goods">
    <thead>
      <tr>
        ${heads.map((head, column) => html`<th scope="col" class="${classOf(column)}">${head}</th>`)}
      </tr>
    </thead>
    <tbody>
      ${rows.map(
        ({ title, sku, brief, cells }) =>
          html`<tr>
            <td>${title}${smallText(sku)}${smallText(brief, 'brief')}</td>
            ${cells.map((cell, index) => html`<td class="${classOf(index + 1)}">${cell}</td>`)}
          </tr>`,
      )}
    </tbody>
  </table>`
}

function taxesHtml({ caption, heads, rows }: Sheet['taxes']): Html | '' {
  if (rows.length === 0) return ''
  return html`<table class="rates">
    <caption>
      ${caption}
    </caption>
    <thead>
      <tr>
        ${heads.map((head) => html`<th scope="col">${head}</th>`)}
      </tr>
    </thead>
    <tbody>
      ${rows.map(tableRow)}
    </tbody>
  </table>`
}

function accountHtml({ account, qrCode }: Sheet): Html | '' {
  if (account.length === 0) return ''
  const size = (qrCode?.modules.length ?? 0) + 8
  const figure =
    qrCode &&
    html`<figure>
      <svg viewBox="-4 -4 ${size} ${size}" aria-hidden="true">
        <rect x="-4" y="-4" width="${size}" height="${size}" fill="#fff" />
        <path d="${toQrPath(qrCode.modules)}" fill="#000" shape-rendering="crispEdges" />
      </svg>
      <figcaption>${smallText(qrCode.label)}</figcaption>
    </figure>`
  return html`<div class="parties">${rowsHtml('dates', account)} ${figure}</div>`
}

/** Formats a document's total, which is negative for a credit note. */
export function formatInvoiceTotal(i18n: I18n, { kind, total }: InvoiceHead, currency: string): string {
  return `${kind === 'invoice' || total === 0 ? '' : '−'}${i18n.money(total, currency)}`
}

/** Renders a document for `printView`. */
export function invoiceHtml(shop: AppContext, invoice: Invoice): Html {
  const i18n = shop.branding.getI18n(invoice)
  const sheet = toSheet(i18n, invoice)
  const { seller, intro, finePrint } = sheet
  return html`<article class="invoice" lang="${i18n.languages.document}">
    <div class="seller">${strongText(seller.label)} ${paragraph(seller.lines.join('\n'))}</div>
    <div class="parties">
      <div>${sheet.parties.map(partyHtml)}</div>
      ${rowsHtml('dates', sheet.facts)}
    </div>
    <h1>${sheet.title}</h1>
    ${intro && paragraph(intro)} ${goodsHtml(sheet.goods)}
    <div class="closing">${rowsHtml('sums', sheet.sums)} ${taxesHtml(sheet.taxes)}</div>
    ${sheet.remarks.map((remark) => paragraph(remark, 'instructions'))} ${accountHtml(sheet)}
    ${finePrint && paragraph(finePrint, 'fine-print')}
  </article>`
}
