/** Stock on other admin pages. */

import { html } from 'hono/html'
import type { Product } from '../../../../node/shop/catalog/product.ts'
import { singleVariantTitle } from '../../../../node/shop/catalog/variant.ts'
import { stockChangesMax, type StockLevel } from '../../../../node/shop/stock/stock.ts'
import type { AppContext } from '../../../core/context.ts'
import { bestEffort } from '../../../core/routes/page.ts'
import { emptyState } from '../../../core/ui/admin-lists.ts'
import { table } from '../../../core/ui/components.ts'
import { toQueryString } from '../../../core/ui/format.ts'
import { getAdminLanguage, t } from '../../../core/ui/i18n/admin.ts'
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
      ? html`<small>${t('Not tracked')}</small>`
      : html`${stockBadge(level)} ${level.quantity.toLocaleString(getAdminLanguage())}`
  const rows = shown.map(({ title, sku }, at) => [
    title === '' || title === singleVariantTitle ? (sku ?? t('Quantity')) : title,
    describe(levels?.[at]?.level ?? null),
  ])
  const rest = variants.length - shown.length
  return html`<section class="box" id="stock">
    <h2>${t('Stock')}</h2>
    ${levels === null ? emptyState(t('Stock is temporarily unavailable.')) : table('list amounts', [], rows)}
    <p>
      <a href="${stockHref(handle)}">${t('Manage stock')}</a>
      ${rest === 0 ? '' : html`<small>${t('of these and {count, plural, one {# more variant} other {# more variants}}', { count: rest })}</small>`}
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
  const count = isComplete
    ? t('{count, plural, one {# variant} other {# variants}}', { count: active.length })
    : t('View all')
  const link = html`<a href="/admin/stock?state=sold-out">${count}</a>`
  return html`<section>
    <h2>${t('Sold out')} <small>${link}</small></h2>
    ${table('list', [], rows)}
  </section>`
}
