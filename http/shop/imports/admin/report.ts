import { html } from 'hono/html'
import { formatCount } from '../../../../node/util/format-count.ts'
import type { AppContext } from '../../../core/context.ts'
import { table } from '../../../core/ui/components.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { changeHtml } from '../../catalog/admin/changes.ts'
import { productHref } from '../../catalog/paths.ts'
import type { ImportResponse, ImportWarning } from '../schemas.ts'

/** The most rows that a preview table shows. The API returns more. */
export const previewRowsMax = 500

/** Renders the per-product diff of a dry run of an import or a bulk change. */
export function differenceTable(
  { i18n }: AppContext,
  { diff = [] }: Pick<ImportResponse, 'diff'>,
): Html | '' {
  if (diff.length === 0) return ''
  const rows = diff
    .slice(0, previewRowsMax)
    .map(({ handle, change, fields }) => [
      change === 'created' ? handle : html`<a href="${productHref(handle)}">${handle}</a>`,
      changeHtml(i18n, change, fields),
    ])
  return html`<h2>Changes</h2>
    ${table('list differences', ['Product', 'Change'], rows)}
    ${diff.length > previewRowsMax ? html`<p>Showing the first ${previewRowsMax}. Use the API to see more.</p>` : ''}`
}

/** The most products that the page names for a warning. The API returns more. */
const productsShownMax = 20

function warningHtml({ message, count, products }: ImportWarning, isDryRun: boolean): Html {
  const names = products.slice(0, productsShownMax).map(({ handle, line }, index) => {
    const name = isDryRun ? `${handle} (line ${line})` : html`<a href="${productHref(handle)}">${handle}</a>`
    return html`${index === 0 ? '' : ', '}${name}`
  })
  const rest = count > names.length ? ', …' : ''
  return html`${message}
  ${count === 0 ? '' : html`<small>${formatCount(count, 'product')}: ${names}${rest}</small>`}`
}

/** Renders what an import does not keep: its warnings, and the columns with the number of their values. */
export function lossesHtml(report: ImportResponse, isDryRun: boolean): Html {
  const { warnings = [], ignoredColumns = [], ignoredValues } = report
  const warningRows = warnings.map((warning) => [warningHtml(warning, isDryRun)])
  const columnRows = ignoredColumns.map((title) => [
    title,
    ignoredValues?.[title]?.toLocaleString('en') ?? '',
  ])
  return html`${
    warningRows.length === 0
      ? ''
      : html`<h2>Warnings</h2>
          ${table('list warnings', [], warningRows)}`
  }
  ${
    columnRows.length === 0
      ? ''
      : html`<h2>Values that are not kept</h2>
          ${table('list ignored', ['Column', 'Values'], columnRows)}`
  }`
}
