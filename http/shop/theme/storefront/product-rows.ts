import { html } from 'hono/html'
import { safeDescription } from '#http/core/ui/description/sanitize.ts'
import { productBlocks } from '#http/shop/catalog/slots.ts'

/** Adds collapsible rows below a product's description. Each shows a content page, such as a size guide. */
export const productRows = productBlocks.fill({
  position: 10,
  render({ node, branding, i18n }, { product }) {
    const tags = new Set(product.tags.map((tag) => tag.toLowerCase()))
    const rows = branding.theme.productRows.filter(({ tag }) => tag === '' || tags.has(tag.toLowerCase()))
    const pages = [...new Set(rows.map((row) => row.page))].flatMap(
      (name) => node.content.findPage(name) ?? [],
    )
    return html`${pages.map(
      ({ title, text }) =>
        html`<details class="product-row">
          <summary>${i18n.translate(title, 'page')}</summary>
          <div class="description">${safeDescription(i18n.translate(text, 'page'))}</div>
        </details>`,
    )}`
  },
})
