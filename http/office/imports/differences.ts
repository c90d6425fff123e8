/** The preview of an import or another bulk change, product by product. */
import { html } from 'hono/html'
import type { ImportAnswer } from '../../kit/documents.ts'
import type { Html } from '../../page/layout.ts'
import { table } from '../../page/parts.ts'
import type { Shop } from '../../shop.ts'
import { changeHtml } from '../products/changes.ts'
import { productHref } from '../products/history.ts'

/** Products that a page lists; the API tells more. */
export const shownMax = 500

export function differenceTable({ words }: Shop, { diff = [] }: Pick<ImportAnswer, 'diff'>): Html | '' {
  if (diff.length === 0) return ''
  const rows = diff
    .slice(0, shownMax)
    .map(({ handle, change, fields }) => [
      change === 'created' ? handle : html`<a href="${productHref(handle)}">${handle}</a>`,
      changeHtml(words, change, fields),
    ])
  return html`<h2>What would change</h2>
    ${table('list differences', ['Product', 'What'], rows)}
    ${diff.length > shownMax ? html`<p>These are the first ${shownMax}; the API tells more.</p>` : ''}`
}
