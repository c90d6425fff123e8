import { html } from 'hono/html'
import type { SharedContext } from '../../../core/context.ts'
import { defineAsset } from '../../../core/ui/assets/sources.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import type { StorefrontParts } from '../../../core/ui/layouts/parts.ts'
import { collectionPath } from '../actions.ts'

/** The styles of the menu, the home page and the pages of collections. */
export const collectionStyles = defineAsset('collections.css', new URL('./collections.css', import.meta.url))

/** The most collections in the header. If there are more, it links to the list of all. */
const menuLengthMax = 10

/** Renders the links to the collections, or nothing if none is in the menu. */
export function collectionMenu({ node, i18n }: SharedContext, current?: string): StorefrontParts {
  const listed = node.collections.published.filter(({ inMenu }) => inMenu)
  if (listed.length === 0) return {}
  const link = (href: string, text: string): Html =>
    html`<a href="${href}" ${href === current ? html`aria-current="page"` : ''}>${text}</a>`
  const header = html`<nav class="menu" aria-label="${i18n.t('catalog.collections')}">
    ${listed.slice(0, menuLengthMax).map((collection) => link(collectionPath(collection), collection.title))}
    ${listed.length > menuLengthMax ? link('/collections', i18n.t('catalog.allCollections')) : ''}
    ${link('/products', i18n.t('catalog.title'))}
  </nav>`
  return { header, styles: [collectionStyles] }
}
