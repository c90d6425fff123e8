/** Summaries of stock for other admin pages: the product list and the dashboard. */

import { sumBy } from 'es-toolkit/math'
import { html } from 'hono/html'
import type { AppContext } from '#http/core/context.ts'
import { bestEffort } from '#http/core/routes/page.ts'
import { smallText, table, textLink, withDetail, withRemark } from '#http/core/ui/components.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import { section } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { Product } from '#node/shop/catalog/product.ts'
import { canSell, stockChangesMax, type StockLevel } from '#node/shop/stock/stock.ts'
import { stockBadge } from './rows.ts'

/** The product list shows the total stock only for products with up to this many variants. */
const summedVariantsMax = 100
const soldOutShown = 5
/** How long another page waits for stock before it renders without it. */
export const timeoutMs = 1_000

/** Returns the path of the page that edits a product's stock. */
export function stockHref(handle: string): string {
  return `/admin/stock${toQueryString({ handle })}`
}

function totalHtml(levels: readonly (StockLevel | null)[]): Html {
  const tracked = levels.filter((level) => level !== null)
  if (tracked.length === 0) return html`<span class="muted">${t('Not tracked')}</span>`
  const soldOutCount = tracked.filter((level) => !canSell(level)).length
  if (soldOutCount === levels.length) return html`${stockBadge(tracked[0]!)}`
  const count = sumBy(tracked, ({ quantity }) => Math.max(quantity, 0))
  const soldOut = t('{count, plural, one {# variant} other {# variants}} sold out', { count: soldOutCount })
  return html`${t('{count, number} in stock', { count })} ${levels.length === 1 && stockBadge(tracked[0]!)}
  ${soldOutCount !== 0 && smallText(soldOut, 'error')}`
}

/**
 * Renders the stock cell of each product in the product list. If a product has too many variants, or its
 * stock can't be read in time, the cell has a link to its stock page instead.
 */
export async function listStockCells({ node }: AppContext, products: readonly Product[]): Promise<Html[]> {
  const summed = products.filter(({ variants }) => variants.length <= summedVariantsMax)
  const ids = summed.flatMap(({ variants }) => variants.map((variant) => variant.id))
  const found = await bestEffort(node.stock.getLevels(ids))
  const levels = new Map(found?.map(({ variant, level }) => [variant, level]))
  return products.map(({ handle, variants }) =>
    variants.every(({ id }) => levels.has(id))
      ? totalHtml(variants.map(({ id }) => levels.get(id) ?? null))
      : textLink(stockHref(handle), t('Manage stock')),
  )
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
    .map(({ handle, title, sku }) => [withDetail(textLink(stockHref(handle), title), sku)])
  const count = isComplete
    ? t('{count, plural, one {# variant} other {# variants}}', { count: active.length })
    : t('View all')
  const link = textLink('/admin/stock?state=sold-out', count)
  return section(withRemark(t('Sold out'), link), table('list', [], rows))
}
