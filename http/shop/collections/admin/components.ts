/** Paths and page parts that the admin's collection pages share. */

import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { collectionPath } from '#http/core/paths.ts'
import { breadcrumb, tabs } from '#http/core/ui/admin-components.ts'
import { pageHead } from '#http/core/ui/admin-lists.ts'
import { badge, textLink, toolbar } from '#http/core/ui/components.ts'
import { confirmDeletion } from '#http/core/ui/forms/form-page.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import { withUsages } from '#http/core/ui/usages.ts'
import type { Collection } from '#node/shop/collections/collection.ts'

/** The path of the list of collections. */
export const listPath = '/admin/collections'
/**
 * The path of the form for a new collection. It is not `/admin/collections/new`, because a collection may
 * well have the handle `new`.
 */
export const addPath = '/admin/add-collection'

/** Returns the path of a collection's admin page. */
export function editHref({ handle }: Pick<Collection, 'handle'>): string {
  return `${listPath}/${encodeURIComponent(handle)}`
}

/** Renders the heading and the tabs of a collection's pages. */
export async function collectionHead(
  shop: AppContext,
  collection: Collection,
  current: 'Details' | 'Products',
) {
  const { handle, title, published } = collection
  const path = editHref(collection)
  const links = [
    { href: path, text: t('Details'), isCurrent: current === 'Details' },
    { href: `${path}/products`, text: t('Products'), isCurrent: current === 'Products' },
  ]
  const heading = html`${title} ${!published && badge(t('Unpublished'), 'draft')}`
  const deleteButton = confirmDeletion(
    `${path}/delete`,
    [t('Delete'), t('Yes, delete collection')],
    await withUsages(
      shop,
      { kind: 'collections', handle },
      t('Its products stay. Links to it will stop working.'),
    ),
  )
  const actions = toolbar(
    published ? textLink(collectionPath(collection), t('View in shop')) : '',
    deleteButton,
  )
  return html`${breadcrumb(listPath, t('Collections'))} ${pageHead(heading, actions)}
  ${tabs(t('Collection'), links)}`
}
