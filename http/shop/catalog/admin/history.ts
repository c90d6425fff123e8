/** The product change history: its admin pages, and the buttons that restore a version. */

import { setImmediate } from 'node:timers/promises'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { nonEmptyQuery, adminPage, type AdminVisit } from '#http/core/routes/admin-page.ts'
import { checkQuery } from '#http/core/routes/input.ts'
import { relativeTime } from '#http/core/ui/admin-components.ts'
import { headedView, listTable } from '#http/core/ui/admin-lists.ts'
import {
  hiddenWithKey,
  textLink,
  type Cells,
  nextPageLink,
  paragraph,
  smallText,
  withDetail,
} from '#http/core/ui/components.ts'
import { buttonForm } from '#http/core/ui/forms/form-page.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import { readHistory } from '#http/shop/catalog/actions.ts'
import { productHref, productLink } from '#http/shop/catalog/paths.ts'
import { historyQuery } from '#http/shop/catalog/schemas.ts'
import type { CatalogHistoryEntry } from '#node/shop/catalog/product.ts'
import { rethrowUnless } from '#util/errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import type { Handle } from '#util/ids.ts'
import { changeHtml } from './changes.ts'

/** The number of history entries below the product form. */
const recentEntriesMax = 10

/** Renders a row for each entry, which begins with its author. */
async function historyTable(
  shop: AppContext,
  heads: Cells,
  items: readonly CatalogHistoryEntry[],
  toCells: (entry: CatalogHistoryEntry) => Cells,
): Promise<Html> {
  const rows = []
  for (const entry of items) {
    // Yield to the event loop for each row, because its cells read a product of up to 2 MB.
    await setImmediate()
    rows.push([withDetail(entry.by, relativeTime(shop, entry.at)), ...toCells(entry)])
  }
  return listTable('list history', heads, rows, t('No changes recorded.'))
}

/**
 * Renders the button that restores the product to this entry's version. `current` is the product's current
 * catalog version, or null if it was deleted.
 */
function restoreForm(
  shop: AppContext,
  { handle, version }: CatalogHistoryEntry,
  current: number | null,
): Html | '' {
  if (version === current) return smallText(t('Current version'))
  // Offer no button if the version is no longer available. Nodes retain only about 2,000 catalog versions.
  if (shop.node.catalog.productAt(handle, version) === null) return ''
  const fields = hiddenWithKey({ to: String(version), version: current?.toString() })
  return buttonForm(`${productHref(handle)}/back`, t('Restore this version'), 'secondary outline', fields)
}

function historySection(content: Html): Html {
  return html`<section id="history">
    <h2>${t('History')}</h2>
    ${content}
  </section>`
}

/**
 * Renders a product's recent change history. Only voters store the history, so if no voter is reachable, this
 * shows a message instead of failing the whole page.
 */
export async function productHistory(visit: AdminVisit, handle: Handle, current: number | null) {
  const { shop } = visit
  try {
    const { items, next } = await readHistory(visit, { handle, limit: recentEntriesMax })
    const list = await historyTable(shop, [], items, (entry) => [
      changeHtml(shop.i18n, entry),
      restoreForm(shop, entry, current),
    ])
    return historySection(html`${list} ${nextPageLink('/admin/history', { handle }, next)}`)
  } catch (error) {
    rethrowUnless(error, 'no-primary')
    return historySection(paragraph(t('The history is temporarily unavailable.')))
  }
}

/** The admin page that lists catalog changes. */
export const historyPages = [
  adminPage('catalog:read').get('/admin/history', async (visit) => {
    const { shop, context } = visit
    const query = checkQuery(nonEmptyQuery(context), historyQuery)
    const { items, next } = await readHistory(visit, omitUndefined(query))
    const { handle, limit } = query
    const all =
      handle &&
      paragraph(
        textLink('/admin/history', `${t('Product: {handle}', { handle })} ×`),
        'active-filters breakable',
      )
    const list = await historyTable(
      shop,
      [t('Changed by'), t('Product'), t('noun|Change')],
      items,
      (entry) => [
        productLink(entry.handle, shop.node.catalog.product(entry.handle)?.title),
        changeHtml(shop.i18n, entry),
      ],
    )
    const more = nextPageLink('/admin/history', { handle, limit: String(limit) }, next)
    return { ...headedView(t('Product history'), [all, list, more]), title: t('History') }
  }),
]
