/** What the pages for collections and the home page share. */

import { html } from 'hono/html'
import type { Collection } from '../../../../node/shop/collections/collection.ts'
import { breadcrumb, tabs } from '../../../core/ui/admin-components.ts'
import { pageHead } from '../../../core/ui/admin-lists.ts'
import { defineAsset } from '../../../core/ui/assets/sources.ts'
import { settingsView, confirmButton } from '../../../core/ui/forms/form-page.ts'
import type { Html, View } from '../../../core/ui/layouts/layout.ts'
import { collectionPath } from '../actions.ts'

/** The styles of these pages. */
export const adminCollectionStyles = defineAsset(
  'admin-collections.css',
  new URL('./collections.css', import.meta.url),
)

/** The path of the list of collections. */
export const listPath = '/admin/collections'
/** The path of the form for a new collection. It is not below `listPath`, where `new` is a likely handle. */
export const addPath = '/admin/add-collection'

/** Returns the path of a collection's admin page. */
export function editHref({ handle }: Pick<Collection, 'handle'>): string {
  return `${listPath}/${encodeURIComponent(handle)}`
}

/** Returns the view of one of these pages. */
export function toView(title: string, body: Html): View {
  return { ...settingsView(title, body), styles: [adminCollectionStyles] }
}

/** Renders the heading and the tabs of a collection's pages. */
export function collectionHead(collection: Collection, current: 'Details' | 'Products'): Html {
  const { title, published } = collection
  const path = editHref(collection)
  const pages = Object.entries({ Details: path, Products: `${path}/products` })
  const links = pages.map(([text, href]) => ({ href, text, isCurrent: text === current }))
  const heading = html`${title} ${published ? '' : html`<span class="badge draft">Unpublished</span>`}`
  const actions = html`<div class="toolbar">
    ${published ? html`<a href="${collectionPath(collection)}">View in shop</a>` : ''}
    ${confirmButton(`${path}/delete`, ['Delete', 'Yes, delete collection'], 'Its products stay. Links to it will stop working.')}
  </div>`
  return html`${breadcrumb(listPath, 'Collections')} ${pageHead(heading, actions)}
  ${tabs('Collection', links)}`
}
