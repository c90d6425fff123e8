import { html } from 'hono/html'
import { suggest, type Suggestions } from '../../api/store/suggestions.ts'
import { checkQuery } from '../../common/input.ts'
import { suggestionsQuery } from '../../common/request-schemas.ts'
import type { I18n } from '../../i18n/messages.ts'
import { toQueryString } from '../../ui/format.ts'
import { productImage } from '../../ui/image.ts'
import type { Html } from '../../ui/layout.ts'
import type { Visit } from '../../ui/pages.ts'
import { formatListPrice } from './price.ts'

/** Lets the browser reuse earlier suggestions when the shopper deletes a letter. */
const maxAgeSeconds = 60

/** Options are not tab stops, because the focus stays in the search box (ARIA combobox pattern). */
function option(href: string, content: Html): Html {
  return html`<a role="option" aria-selected="false" tabindex="-1" href="${href}">${content}</a>`
}

function list(i18n: I18n, q: string, found: Suggestions): Html {
  const { products, categories, total, nearest } = found
  const searched = nearest?.q ?? q
  const note =
    nearest === null
      ? ''
      : nearest.fits === 'all'
        ? i18n.t('catalog.spelled', { q, other: searched })
        : i18n.t('catalog.some', { q })
  return html`<p class="note">${total === 0 ? i18n.t('suggestions.none') : note}</p>
    <div role="listbox" id="suggestions-list" aria-label="${i18n.t('suggestions.title')}">
      ${products.map((product) =>
        option(
          `/products/${encodeURIComponent(product.handle)}`,
          html`${productImage(product.image, '', 'thumbnail')}<span>${product.title}</span>
            <strong>${formatListPrice(i18n, product)}</strong>`,
        ),
      )}
      ${categories.map(({ name, count }) =>
        option(
          `/${toQueryString({ q: searched, category: name })}`,
          html`<span>${i18n.t('suggestions.in', { q: searched, category: name })}</span
            ><small>${count}</small>`,
        ),
      )}
      ${total === 0 ? '' : option(`/${toQueryString({ q })}`, html`<span>${i18n.t('suggestions.all', { count: total })}</span>`)}
    </div>`
}

/** Responds with the suggestions as an HTML fragment. */
export async function suggestionsList({ shop, context }: Visit): Promise<Response> {
  const { q } = checkQuery(context.req.query(), suggestionsQuery)
  const text = await list(shop.i18n, q.trim(), suggest(shop.node.catalog, q))
  return shop.responses.html(text.toString(), 200, { 'Cache-Control': `private, max-age=${maxAgeSeconds}` })
}
