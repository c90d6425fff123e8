/** Stock on other admin pages. */

import { html } from 'hono/html'
import type { Product } from '../../../../node/shop/catalog/product.ts'
import { singleVariantTitle } from '../../../../node/shop/catalog/variant.ts'
import { stockChangesMax, type StockLevel } from '../../../../node/shop/stock/stock.ts'
import { formatCount } from '../../../../node/util/format-count.ts'
import type { AppContext } from '../../../core/context.ts'
import { bestEffort } from '../../../core/routes/page.ts'
import { emptyState } from '../../../core/ui/admin-lists.ts'
import { table } from '../../../core/ui/components.ts'
import { toQueryString } from '../../../core/ui/format.ts'
import type { Html } from '../../../core/ui/layouts/layout.ts'
import { stockBadge } from './rows.ts'

const variantsShown = 12
const soldOutShown = 5
/** How long another page waits for stock before it renders without it. */
const timeoutMs = 1_000

function stockHref(handle: string): string {
  return `/admin/stock${toQueryString({ handle })}`
}

/** Renders the stock of a product's first variants, with a link to the page that edits it. */
export async function productStock({ node }: AppContext, { handle, variants }: Product): Promise<Html> {
  const shown = variants.slice(0, variantsShown)
  const levels = await bestEffort(node.stock.getLevels(shown.map(({ id }) => id)), timeoutMs)
  const describe = (level: StockLevel | null): Html =>
    level === null
      ? html`<small>Not tracked</small>`
      : html`${stockBadge(level)} ${level.quantity.toLocaleString('en')}`
  const rows = shown.map(({ title, sku }, at) => [
    title === '' || title === singleVariantTitle ? (sku ?? 'Quantity') : title,
    describe(levels?.[at]?.level ?? null),
  ])
  const rest = variants.length - shown.length
  return html`<section class="box" id="stock">
    <h2>Stock</h2>
    ${levels === null ? emptyState('Stock is temporarily unavailable.') : table('list amounts', [], rows)}
    <p>
      <a href="${stockHref(handle)}">Manage stock</a>
      ${rest === 0 ? '' : html`<small>of these and ${formatCount(rest, 'more variant')}</small>`}
    </p>
  </section>`
}

/** Renders the sold-out variants of active products for the dashboard, or nothing if there are none. */
export async function soldOutSection({ node }: AppContext): Promise<Html | ''> {
  if (!node.stock.wasAnySoldOut()) return ''
  const all = (await bestEffort(node.stock.listTracked('sold-out', '', stockChangesMax), timeoutMs)) ?? []
  const active = all.filter(({ status }) => status === 'active')
  const isComplete = all.length < stockChangesMax
  if (active.length === 0 && isComplete) return ''
  const rows = active
    .slice(0, soldOutShown)
    .map(({ handle, title, sku }) => [html`<a href="${stockHref(handle)}">${title}</a><small>${sku}</small>`])
  const count = isComplete ? formatCount(active.length, 'variant') : 'View all'
  const link = html`<a href="/admin/stock?state=sold-out">${count}</a>`
  return html`<section>
    <h2>Sold out <small>${link}</small></h2>
    ${table('list', [], rows)}
  </section>`
}
