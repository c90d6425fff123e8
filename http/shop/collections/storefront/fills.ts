import { html } from 'hono/html'
import { collectionPath } from '#http/core/paths.ts'
import { textLink } from '#http/core/ui/components.ts'
import { productBreadcrumbs, sitemapPaths } from '#http/shop/catalog/slots.ts'

/** A hidden link to each collection of a product. `catalog.js` shows the one that the shopper came from. */
export const collectionBreadcrumbs = productBreadcrumbs.fill({
  render: ({ node }, product) =>
    node.collections
      .listShowing(product)
      .map((one) => html`<li hidden>${textLink(collectionPath(one), one.title)}</li>`),
})

/** The published collections, for search engines. */
export const collectionsInSitemap = sitemapPaths.fill({
  list: ({ node }) => {
    const { published } = node.collections
    return published.length === 0 ? [] : ['/collections', ...published.map(collectionPath)]
  },
})
