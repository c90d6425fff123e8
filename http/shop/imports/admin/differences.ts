import { html } from 'hono/html'
import type { AppContext } from '../../../core/context.ts'
import { table } from '../../../core/ui/components.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { changeHtml } from '../../catalog/admin/changes.ts'
import { productHref } from '../../catalog/admin/history.ts'
import type { ImportResponse } from '../schemas.ts'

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
