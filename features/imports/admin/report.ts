import { html } from 'hono/html'
import type { ImportReport, ImportWarning } from '#features/imports/schemas.ts'
import type { AppContext } from '#http/core/context.ts'
import { table, warningNotice, type Cells } from '#http/core/ui/components.ts'
import { getAdminLanguage, linkTo, t, tHtml } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { changeHtml } from '#http/shop/catalog/admin/changes.ts'
import { productLink } from '#http/shop/catalog/paths.ts'

/** The most rows that a preview table shows. The API returns more. */
export const previewRowsMax = 500

/** Renders a `table` below a heading, or nothing if it has no rows. */
export function titledTable(title: string, name: string, heads: Cells, rows: readonly Cells[]): Html[] {
  return rows.length === 0 ? [] : [html`<h2>${title}</h2>`, table(name, heads, rows)]
}

/** Renders the per-product diff of a dry run of an import or a bulk change. */
export function differenceTable({ i18n }: AppContext, { diff = [] }: Pick<ImportReport, 'diff'>): Html {
  const rows = diff.slice(0, previewRowsMax).map((one) => {
    const { handle, change, title } = one
    return [
      html`${change === 'created' ? title : productLink(handle, title)}<small>${handle}</small>`,
      changeHtml(i18n, one),
    ]
  })
  const limitNote = t('Showing the first {count}. Use the API to see more.', { count: previewRowsMax })
  return html`${titledTable(t('Changes'), 'list differences', [t('Product'), t('noun|Change')], rows)}
  ${diff.length > previewRowsMax ? html`<p>${limitNote}</p>` : ''}`
}

function redirectTable({ diff = [] }: ImportReport): Html[] {
  const rows = diff
    .slice(0, previewRowsMax)
    .map(({ title, fields: [target] }) => [
      title,
      html`${target?.before && html`<del>${target.before}</del>`} ${target?.after}`,
    ])
  return titledTable(t('Changes'), 'list breakable', [t('Redirect from'), t('Redirect to')], rows)
}

/** The maximum number of affected products that the page lists below each warning. The API returns more. */
const productsShownMax = 20

function warningHtml({ message, count, products }: ImportWarning, isDryRun: boolean): Html {
  if (products[0]?.handle === '') {
    const lines = products.slice(0, productsShownMax).map(({ line }) => line)
    return html`${translateMessage(message)}
      <small
        >${t('{count, plural, one {# line} other {# lines}}', { count })}:
        ${lines.join(', ')}${count > lines.length ? ', …' : ''}</small
      >`
  }
  const names = products.slice(0, productsShownMax).map(({ handle, line }, index) => {
    const name = isDryRun ? t('{handle} (line {line})', { handle, line }) : productLink(handle)
    return html`${index === 0 ? '' : ', '}${name}`
  })
  const rest = count > names.length ? ', …' : ''
  const total = t('{count, plural, one {# product} other {# products}}', { count })
  return html`${translateMessage(message)}
  ${count === 0 ? '' : html`<small>${total}: ${names}${rest}</small>`}`
}

/**
 * Renders the warnings of an import or a bulk change. With `namesLines`, each affected product is shown with
 * its line in the file instead of a link. A dry run of an import needs that, because its products may not
 * exist yet.
 */
export function warningTable({ warnings = [] }: Pick<ImportReport, 'warnings'>, namesLines: boolean): Html[] {
  return titledTable(
    t('Warnings'),
    'list warnings',
    [],
    warnings.map((warning) => [warningHtml(warning, namesLines)]),
  )
}

function untaxedHtml({ variantsUntaxed: count }: ImportReport, isDryRun: boolean): Html | '' {
  if (count === undefined) return ''
  const values = { count, a: linkTo('/admin/products?untaxed=true') }
  const text = isDryRun
    ? tHtml(
        'This file makes {count, plural, one {# variant} other {# variants}} untaxed. To change that afterward, open the <a>products with untaxed variants</a> and choose <strong>Charge tax</strong>.',
        values,
      )
    : tHtml(
        'This file made {count, plural, one {# variant} other {# variants}} untaxed. To change that, open the <a>products with untaxed variants</a> and choose <strong>Charge tax</strong>.',
        values,
      )
  return warningNotice(text)
}

/**
 * Renders an import's report: the skipped lines, the warnings, the columns that are not imported, and the
 * changes.
 */
export function reportHtml(shop: AppContext, report: ImportReport, isDryRun: boolean): Html {
  const { rejected, ignoredColumns = [], ignoredValues } = report
  const errorRows = rejected
    .slice(0, previewRowsMax)
    .map(({ line, reason }) => [t('Line {line}', { line }), translateMessage(reason)])
  const columnRows = ignoredColumns.map((name) => [
    name,
    ignoredValues?.[name]?.toLocaleString(getAdminLanguage()) ?? '',
  ])
  return html`${untaxedHtml(report, isDryRun)} ${titledTable(t('Errors'), 'list mistakes', [], errorRows)}
  ${warningTable(report, isDryRun)}
  ${titledTable(t('Values that are not kept'), 'list ignored', [t('Column'), t('Values')], columnRows)}
  ${report.kind === 'redirects' ? redirectTable(report) : differenceTable(shop, report)}`
}
