/** The table of a report's rows. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { smallText, table, tableRow, textLink, withRemark } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { formatMoney } from '#http/core/ui/forms/numbers.ts'
import { getAdminLanguage, msg, t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { productHref } from '#http/shop/catalog/paths.ts'
import { toAdjustmentRow, type SalesPage } from './actions.ts'
import { listColumns, type Column, type Grouping, type PeriodTotals, type Row } from './node/report.ts'
import type { Choice } from './schemas.ts'

/** The path of the report's page. */
export const path = '/admin/reports'

/** The names of the groupings, which also head the first column. */
export const groupingLabels: { readonly [by in Grouping]: string } = {
  product: msg('Product'),
  variant: msg('Variant'),
  vendor: msg('Vendor'),
  category: msg('Category'),
  discount: msg('Discount'),
}

/** The headings of the columns. */
export const columnLabels: { readonly [column in Column]: string } = {
  units: msg('Units'),
  returned: msg('units|Returned'),
  netSales: msg('Net sales'),
  margin: msg('Margin'),
  daysOfStock: msg('Days of stock'),
  orders: msg('Orders'),
  discount: msg('Taken off'),
}

/** Formats a value of a column. A dash stands for a value that is unknown. */
export function formatValue(shop: AppContext, column: Column, value: number | null | undefined): string {
  if (typeof value !== 'number') return value === null ? '–' : ''
  const isMoney = ['netSales', 'margin', 'discount'].includes(column)
  return isMoney ? formatMoney(shop, value) : value.toLocaleString(getAdminLanguage())
}

/**
 * Returns how many variants a margin leaves out, or else the margin's share of the items' net sales after
 * refunds. Shipping and fees have no margin, so they must not lower the share of the totals.
 */
export function describeMargin(
  row: Partial<Row> & Partial<Pick<PeriodTotals, 'adjustments' | 'marginAdjustments'>>,
): string {
  const { margin, netSales = 0, adjustments = 0, marginAdjustments = 0, variantsWithoutCost: count } = row
  if (typeof margin !== 'number') return ''
  if (count) return t('{count, plural, one {# variant} other {# variants}} without a cost', { count })
  const sales = netSales - adjustments + marginAdjustments
  return sales > 0 ? (margin / sales).toLocaleString(getAdminLanguage(), { style: 'percent' }) : ''
}

/** Renders a row's title, as a link to its product, its products or its discount. */
function titleHtml({ by }: Choice, { id, title, sku, handle, isDeleted }: Row): Html | string {
  if (by === 'vendor' || by === 'category') {
    if (id) return textLink(`/admin/products${toQueryString({ [by]: id })}`, title)
    return id === null ? t('Deleted products') : t('(none)')
  }
  const [href, note] =
    by === 'discount'
      ? [!isDeleted && `/admin/discounts/${encodeURIComponent(id!)}`, title === id ? '' : id]
      : [handle && productHref(handle), sku]
  return withRemark(href ? textLink(href, title) : t('{name} (deleted)', { name: title }), note)
}

/** Renders a page of rows, with headings that sort them. The totals cover the rows of all pages. */
export function salesTable(shop: AppContext, choice: Choice, { items, totals }: SalesPage): Html {
  const columns = listColumns(choice.by)
  const head = (sort: Choice['sort'], label: string): Html => {
    const current = sort === choice.sort ? choice.direction : ''
    // A first click shows the first titles, the stock that runs out first, or else the highest values.
    const isAscending = current ? current === 'desc' : sort === 'title' || sort === 'daysOfStock'
    const query = toQueryString({ ...choice, sort, direction: isAscending ? 'asc' : 'desc' })
    return html`<a href="${path}${query}#rows" aria-current="${String(current !== '')}"
      >${t(label)}${current && (isAscending ? ' ↓' : ' ↑')}</a
    >`
  }
  const cells = (title: Html | string, row: Partial<Row>, marginNote = describeMargin(row)) => [
    title,
    ...columns.map((column) => {
      const { orders, ordersWithoutAmount: count } = row
      const unknown =
        column === 'discount' && count
          ? t('{count, plural, one {# order} other {# orders}} without an amount', { count })
          : ''
      const note = column === 'margin' ? marginNote : unknown
      const value = unknown && count === orders ? null : row[column]
      return html`${formatValue(shop, column, value)}${note && smallText(note)}`
    }),
  ]
  const foot = html`<tfoot>
    ${tableRow(cells(t('Shipping and adjustments'), toAdjustmentRow(totals), ''))}
    ${tableRow(cells(t('Total'), totals))}
  </tfoot>`
  return table(
    `list sales by-${choice.by}`,
    [head('title', groupingLabels[choice.by]), ...columns.map((one) => head(one, columnLabels[one]))],
    items.map((row) => cells(titleHtml(choice, row), row)),
    // An order with two discounts is in two rows, so the table of discounts has no sum.
    choice.by === 'discount' ? '' : foot,
  )
}
