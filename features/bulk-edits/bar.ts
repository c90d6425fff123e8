/** The bar of bulk actions, which appears below the admin's product list once a product is selected. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { actionMenu, selectionCount } from '#http/core/ui/admin-lists.ts'
import { hidden, postForm, valueButton } from '#http/core/ui/components.ts'
import { checkable } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { productSelectionForms } from '#http/shop/catalog/slots.ts'
import { menus } from './choices.ts'

/** The path to which the bar and the pages of a bulk change are sent. */
export const bulkPath = '/admin/bulk'

function menusHtml(shop: AppContext): (Html | '')[] {
  return menus.map(([title, actions]) => {
    const buttons = Object.entries(actions).map(([name, { label, inputs, isOffered }]) =>
      isOffered?.(shop) === false
        ? ''
        : valueButton('action', name, inputs ? `${t(label)}…` : t(label), 'secondary outline'),
    )
    return actionMenu(t(title), buttons)
  })
}

/** Wraps the admin's product list in the form for bulk changes. */
export const bulkForm = productSelectionForms.fill({
  render(shop, { filter: { sort: _sort, ...filter }, total, list }) {
    const label =
      Object.keys(filter).length === 0
        ? t('All {total, number} products', { total })
        : t('All {total, number} that match the filter', { total })
    // The checked box replaces the hidden `scope`, because the last field of a name counts.
    const bar = html`<div class="actions bulk needs-write" role="toolbar" aria-label="${t('Bulk actions')}">
      ${hidden({ ...filter, scope: 'ticked' })} ${menusHtml(shop)}
      ${valueButton('action', 'delete', t('Delete'), 'secondary outline')}
      <span class="scope"
        >${selectionCount} ${total > 1 && checkable('checkbox', 'scope', ['all', label], false)}</span
      >
    </div>`
    return postForm(bulkPath, [bar, list], 'selectable')
  },
})
