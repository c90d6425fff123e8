/** The choice between the main stock and the stores, of which a shop without stores sees nothing. */

import type { AppContext } from '#http/core/context.ts'
import { filterTabs } from '#http/core/ui/admin-lists.ts'
import { toQueryString } from '#http/core/ui/format.ts'
import type { Choice, FormValues } from '#http/core/ui/forms/fields.ts'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'
import type { StoreId } from '#node/shop/stock/stores.ts'
import { invalidField } from '#util/field-errors.ts'
import type { VariantId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'

/** The path of the stock list. */
export const stockPath = '/admin/stock'

/** Returns the path of the page that shows why a variant's stock has changed. */
export function historyHref(variant: VariantId): string {
  return `${stockPath}/variant${toQueryString({ id: variant })}`
}

/** Lists the main stock and the stores, with their names. */
export function listStocks({ node }: AppContext): Choice<StoreId | undefined>[] {
  return [[undefined, t('Main stock')], ...node.stock.listStores().map(({ id, name }) => [id, name] as const)]
}

/** Returns the name of a stock. A store that was deleted goes by its id. */
export function nameStock(shop: AppContext, store: StoreId | undefined): string {
  return listStocks(shop).find(([id]) => id === store)?.[1] ?? store!
}

/**
 * Returns the store that a field names, or undefined for the main stock.
 * @throws `invalid-request`
 */
export function readStore({ node }: AppContext, id = ''): StoreId | undefined {
  if (id === '') return undefined
  if (node.stock.listStores().some((store) => store.id === id)) return id
  throw invalidField('store', withValues('no store has the id {id}', { id: id.slice(0, 100) }))
}

/** Renders a tab for each stock, or nothing in a shop without stores. */
export function stockTabs(shop: AppContext, path: string, filter: Partial<FormValues>): Html | '' {
  const stocks = listStocks(shop)
  return stocks.length === 1 ? '' : filterTabs(t('Stores'), path, filter, 'store', stocks)
}
