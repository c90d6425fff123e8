/** The tables of the month-end page. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { textLink, withRemark, type Cells } from '#http/core/ui/components.ts'
import { formatSignedMoney } from '#http/core/ui/format.ts'
import { formatDecimal, formatMoney } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { countryName } from '#http/shop/addresses/countries.ts'
import { methodLabels } from '#http/shop/orders/admin/payment.ts'
import { formatReason } from '#http/shop/quotes/admin/tax-form.ts'
import type { MonthAmounts, MonthSummary } from '#node/shop/invoices/month.ts'
import type { Balances } from '#node/shop/orders/balances/balances.ts'
import { debtLabels, type CardDebt, debtNames } from './gift-cards.ts'
import type { PaymentSums } from './payments.ts'
import { getCurrency } from './summary.ts'

type Rate = Pick<MonthSummary['rows'][number], 'rate' | 'exemption'>
type Column = readonly [title: string, field: keyof MonthAmounts]

/** Formats a month (`YYYY-MM`) in the admin's language. */
export function formatMonth(month: string): string {
  return new Date(month).toLocaleDateString(getAdminLanguage(), {
    month: 'long',
    year: 'numeric',
    timeZone: 'UTC',
  })
}

function formatCountry({ branding }: AppContext, code: string | null): string {
  return code === null ? t('No country') : countryName(branding.admin, code)
}

function sortByCountry<Row>(
  shop: AppContext,
  rows: readonly Row[],
  getCode: (row: Row) => string | null,
): Row[] {
  const toName = (row: Row): string => formatCountry(shop, getCode(row))
  return rows.toSorted((one, other) => toName(one).localeCompare(toName(other), getAdminLanguage()))
}

function formatRate({ rate, exemption }: Rate): string {
  const percent = t('{rate}%', { rate: formatDecimal(rate, getAdminLanguage()) })
  return rate === '0'
    ? `${percent} · ${exemption === null ? t('Untaxed') : formatReason(exemption)}`
    : percent
}

function rowHtml([head = '', ...cells]: Cells): Html {
  return html`<tr>
    <th scope="row">${head}</th>
    ${cells.map((cell) => html`<td>${cell}</td>`)}
  </tr>`
}

/** Renders a table that scrolls horizontally, by touch or keyboard, while its first column stays in view. */
function sumsTable(label: string, heads: Cells, rows: readonly Cells[], total?: Cells): Html {
  return html`<div class="overflow-auto" role="region" aria-label="${label}" tabindex="0">
    <table class="month-sums">
      <thead>
        <tr>
          ${heads.map((title) => html`<th scope="col">${title}</th>`)}
        </tr>
      </thead>
      <tbody>
        ${rows.map(rowHtml)}
      </tbody>
      ${
        total &&
        html`<tfoot>
          ${rowHtml(total)}
        </tfoot>`
      }
    </table>
  </div>`
}

/**
 * Returns the titles of the amount columns, and a function that formats a row's cells. The shipping column
 * includes tax if the shop's prices do, so that it equals the sum of the amounts printed on the documents.
 */
function listColumns(shop: AppContext, hasReissues: boolean) {
  const { pricesIncludeTax } = shop.node.quotes.checkoutSettings
  const columns: Column[] = [
    [t('Sales'), 'sales'],
    [t('Refunds'), 'refunds'],
    ...(hasReissues ? [[t('Reissues'), 'reissues'] as const] : []),
    [t('Net'), 'net'],
    [t('Tax'), 'tax'],
    [t('Gross'), 'gross'],
    pricesIncludeTax ? [t('Shipping in gross'), 'shippingGross'] : [t('Shipping in net'), 'shippingNet'],
  ]
  return {
    titles: columns.map(([title]) => title),
    toCells: (amounts: MonthAmounts) => columns.map(([, field]) => formatMoney(shop, amounts[field])),
  }
}

/** Renders a month's sums by destination and rate. */
export function salesTable(shop: AppContext, { rows, total, documents }: MonthSummary): Html {
  const { titles, toCells } = listColumns(shop, documents.reissues > 0)
  const body = sortByCountry(shop, rows, (row) => row.destinationCountry).map((row) => {
    const { destinationCountry, taxCountry } = row
    const taxed =
      taxCountry === destinationCountry
        ? ''
        : `, ${t('taxed in {country}', { country: formatCountry(shop, taxCountry) })}`
    return [withRemark(formatCountry(shop, destinationCountry), formatRate(row) + taxed), ...toCells(row)]
  })
  return sumsTable(t('Sales by destination'), [t('Destination'), ...titles], body, [
    t('Total'),
    ...toCells(total),
  ])
}

/** Renders a month's tax by tax country, name and rate. */
export function taxesTable(shop: AppContext, { taxes, total }: MonthSummary): Html {
  const body = sortByCountry(shop, taxes, (row) => row.taxCountry).map((row) => [
    html`${formatCountry(shop, row.taxCountry)} <small>${row.name} ${formatRate(row)}</small>`,
    formatMoney(shop, row.net),
    formatMoney(shop, row.tax),
  ])
  const foot = [t('Total'), '', formatMoney(shop, total.tax)]
  return sumsTable(t('Tax by country'), [t('Tax country'), t('Net'), t('Tax')], body, foot)
}

/** Renders a month's tax-free sales to companies in other EU countries, by VAT ID. */
export function euSalesTable(shop: AppContext, { euSales }: MonthSummary): Html {
  const body = euSales.map(({ vatId, reason, net }) => [
    withRemark(vatId ?? t('Erased customer'), formatReason(reason)),
    formatMoney(shop, net),
  ])
  return sumsTable(t('Sales to companies in the EU'), [t('VAT ID'), t('Net')], body)
}

/** Returns the cells of a currency's code and of some amounts in it. */
function toCurrencyCells(shop: AppContext, currency: string | null, amounts: readonly number[]): string[] {
  const { code } = getCurrency(shop, currency)
  return [code, ...amounts.map((amount) => shop.i18n.money(amount, code))]
}

/** Renders each currency's own sums, and what they book in the shop's currency. */
export function currenciesTable(shop: AppContext, { currencies = [], total }: MonthSummary): Html {
  const titles = [t('Net'), t('Tax'), t('Gross')]
  const book = (...amounts: number[]) => amounts.map((amount) => formatMoney(shop, amount))
  const body = currencies.map((row) => [
    ...toCurrencyCells(shop, row.currency, [row.net, row.tax, row.gross]),
    ...book(row.bookNet, row.bookTax, row.bookGross),
  ])
  const heads = [t('Currency'), ...titles, ...titles.map((title) => `${title} (${getCurrency(shop).code})`)]
  const foot = [t('Total'), '', '', '', ...book(total.net, total.tax, total.gross)]
  return sumsTable(t('Sums by currency'), heads, body, foot)
}

/** Renders each currency's unconverted open balances. */
export function owedTable(shop: AppContext, { currencies = [] }: Balances): Html {
  const body = currencies.map(({ currency, shippedUnpaid, unpaid, cancelledUnpaid, refundsDue }) => {
    const amounts = [shippedUnpaid, unpaid, cancelledUnpaid, refundsDue].map(({ amount }) => amount)
    return toCurrencyCells(shop, currency, amounts)
  })
  const heads = [
    t('Currency'),
    t('Customers owe, shipped'),
    t('Customers owe, not shipped'),
    t('Customers owe, canceled or refunded'),
    t('Refunds due'),
  ]
  return sumsTable(t('Open balances'), heads, body)
}

/** Renders the sums of twelve months, newest first, with links to their pages. */
export function monthsTable(shop: AppContext, { months }: MonthSummary): Html {
  const hasReissues = months.some(({ reissues }) => reissues !== 0)
  const { titles, toCells } = listColumns(shop, hasReissues)
  const body = months
    .toReversed()
    .map((row) => [textLink(`?month=${row.month}`, formatMonth(row.month)), ...toCells(row)])
  return sumsTable(t('Sums by month'), [t('Month'), ...titles], body)
}

/** Renders the debt to the holders of gift cards, with a column for each currency. */
export function giftCardsTable({ i18n }: AppContext, debts: readonly CardDebt[]): Html {
  const rows = debtNames.map((name) => [
    t(debtLabels[name]),
    ...debts.map(({ currency, amounts }) => formatSignedMoney(i18n, amounts[name], currency)),
  ])
  const heads = [t('Movements'), ...debts.map((debt) => debt.currency)]
  return sumsTable(t('Gift cards'), heads, rows.slice(0, -1), rows.at(-1))
}

/** Renders what has moved by each means, in each currency. */
export function paymentsTable({ i18n }: AppContext, sums: readonly PaymentSums[]): Html {
  const body = sums.map(({ currency, method, provider, payments, refunds, chargebacks, net }) => {
    const name =
      method === 'gift-card' ? t('Gift card') : method ? t(methodLabels[method]) : t('No payment method')
    const amounts = [payments, refunds, chargebacks, net].map((amount) => i18n.money(amount, currency))
    return [withRemark(provider ?? name, currency), ...amounts]
  })
  const heads = [t('Payment method'), t('Payments'), t('Refunds'), t('Chargebacks'), t('Total')]
  return sumsTable(t('Payments'), heads, body)
}
