import { html } from 'hono/html'
import type { ImportReport, Subjects } from '#features/imports/schemas.ts'
import type { AppContext } from '#http/core/context.ts'
import { type Cells, paragraph, table, warningNotice, withDetail } from '#http/core/ui/components.ts'
import { disclosure } from '#http/core/ui/forms/fields.ts'
import { getAdminLanguage, t, tLink } from '#http/core/ui/i18n/admin.ts'
import { translateMessage } from '#http/core/ui/i18n/errors.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { changeHtml } from '#http/shop/catalog/admin/changes.ts'
import { productLink } from '#http/shop/catalog/paths.ts'
import type { CatalogHistoryEntry } from '#node/shop/catalog/product.ts'

/** The most rows that a preview table shows. The API returns more. */
export const previewRowsMax = 500

/** Renders a `table` below a heading, or nothing if it has no rows. */
export function titledTable(title: string, name: string, heads: Cells, rows: readonly Cells[]): Html[] {
  return rows.length === 0 ? [] : [html`<h2>${title}</h2>`, table(name, heads, rows)]
}

type Difference = Pick<CatalogHistoryEntry, 'change' | 'fields'> & { handle: string; title: string }

/** Renders the per-product diff of a dry run of an import or a bulk change. */
export function differenceTable(
  { i18n }: AppContext,
  { diff = [] }: { readonly diff?: readonly Difference[] | undefined },
): Html {
  const rows = diff.slice(0, previewRowsMax).map((one) => {
    const { handle, change, title } = one
    return [
      withDetail(change === 'created' ? title : productLink(handle, title), handle),
      change === 'deleted' ? t('Will be deleted') : changeHtml(i18n, one),
    ]
  })
  const limitNote = t('Showing the first {count}. Use the API to see more.', { count: previewRowsMax })
  return html`${titledTable(t('Changes'), 'list differences', [t('Product'), t('noun|Change')], rows)}
  ${diff.length > previewRowsMax && paragraph(limitNote)}`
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

/** Renders the number of products or lines that a warning or a lost value affects, and the first few. */
export function subjectsHtml({ count, products }: Subjects, isDryRun: boolean): Html | '' {
  if (count === 0) return ''
  const names = products.slice(0, productsShownMax).map(({ handle, line }, index) => {
    const name = handle && (isDryRun ? t('{handle} (line {line})', { handle, line }) : productLink(handle))
    return html`${index !== 0 && ', '}${name || line}`
  })
  const total = products[0]?.handle
    ? t('{count, plural, one {# product} other {# products}}', { count })
    : t('{count, plural, one {# line} other {# lines}}', { count })
  return html`<small>${total}: ${names}${count > names.length && ', …'}</small>`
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
    warnings.map((warning) => [
      html`${translateMessage(warning.message)} ${subjectsHtml(warning, namesLines)}`,
    ]),
  )
}

function untaxedHtml({ variantsUntaxed: count }: ImportReport, isDryRun: boolean): Html | '' {
  if (count === undefined) return ''
  const effect = isDryRun
    ? t('This file makes {count, plural, one {# variant} other {# variants}} untaxed.', { count })
    : t('This file made {count, plural, one {# variant} other {# variants}} untaxed.', { count })
  const advice = tLink(
    'To change that later, choose <strong>Charge tax</strong> for the <a>products with untaxed variants</a>.',
    '/admin/products?untaxed=true',
  )
  return warningNotice(html`${effect} ${advice}`)
}

/**
 * Renders the columns that are not imported, each with its values and their products. A column that has the
 * same value for all products is folded away. A column without details, as in a file of customers, shows the
 * number of its values.
 */
function ignoredHtml(
  { ignoredColumns = [], ignoredValues, ignoredDetails = [] }: ImportReport,
  isDryRun: boolean,
): Html {
  const uniform: Cells[] = []
  const varied: Cells[] = []
  for (const { column, isUniform, values } of ignoredDetails) {
    const lines = values.map(
      (one) => html`<div>${one.value ?? t('Other values')} ${subjectsHtml(one, isDryRun)}</div>`,
    )
    const rows = isUniform ? uniform : varied
    rows.push([column, html`${lines}`])
  }
  // `ignoredDetails` has the same order as `ignoredColumns`, but is cut off at a size limit. Add the columns
  // that it lacks.
  for (const name of ignoredColumns.slice(ignoredDetails.length))
    varied.push([name, ignoredValues?.[name]?.toLocaleString(getAdminLanguage()) ?? ''])
  const heads = [t('Column'), t('Values')]
  const count = uniform.length
  const summary = t(
    '{count, plural, one {# column that is not kept has} other {# columns that are not kept have}} one value for all products',
    { count },
  )
  return html`${titledTable(t('Values that are not kept'), 'list ignored', heads, varied)}
  ${count !== 0 && disclosure(summary, table('list ignored', heads, uniform))}`
}

/**
 * Renders an import's report: the skipped lines, the warnings, the columns that are not imported, and the
 * changes.
 */
export function reportHtml(shop: AppContext, report: ImportReport, isDryRun: boolean): Html {
  const errorRows = report.rejected
    .slice(0, previewRowsMax)
    .map(({ line, reason }) => [t('Line {line}', { line }), translateMessage(reason)])
  return html`${untaxedHtml(report, isDryRun)}
  ${titledTable(isDryRun ? t('Errors') : t('Skipped'), 'list mistakes', [], errorRows)}
  ${warningTable(report, isDryRun)} ${ignoredHtml(report, isDryRun)}
  ${report.kind === 'redirects' ? redirectTable(report) : differenceTable(shop, report)}`
}
