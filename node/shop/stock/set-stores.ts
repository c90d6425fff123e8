import { z } from 'zod'
import { command, failed, staleRevision, succeeded } from '#node/core/module.ts'
import { diffValues } from '#util/audit.ts'
import { withValues, type Message } from '#util/message.ts'
import type { StockRows } from './stock-table.ts'
import { stocksLevel, storesSchema, type Store } from './stores.ts'

/** Returns why a store can't be deleted, or null. */
function findUse({ stock }: StockRows, store: Store): Message | null {
  const { id, name } = store
  if (stock.stores.hasUnits(id))
    return withValues('the store {name} still has units; move them, or count them as 0', { name })
  if (stock.committed.hasUnits(id))
    return withValues('the store {name} still has open orders; hand them over, or cancel them', { name })
  return stock.stores.findUse(store)
}

function toAudited(stores: readonly Store[]): object {
  return Object.fromEntries(stores.map(({ id, name }) => [id, name]))
}

/** Replaces the list of stores, and returns its new revision. A store that is in use can't be left out. */
export const setStores = command('stock.set-stores', {
  level: stocksLevel,
  body: z.object({ stores: storesSchema, revision: z.int() }),
  apply(rows: StockRows, { stores, revision }, { index }) {
    const before = rows.stock.stores.read()
    // Writing the current list succeeds with any revision, so that a retry is safe.
    if (JSON.stringify(stores) === JSON.stringify(before.value))
      return succeeded({ revision: before.revision })
    if (before.revision !== revision) return staleRevision(before.revision)
    const ids = new Set(stores.map(({ id }) => id))
    if (ids.size < stores.length || new Set(stores.map(({ name }) => name)).size < stores.length)
      return failed('invalid-request', 'each store needs an id and a name of its own')
    const deleted = before.value.filter(({ id }) => !ids.has(id))
    const use = deleted.map((store) => findUse(rows, store)).find((reason) => reason !== null)
    if (use !== undefined) return failed('conflict', use)
    // Forget the negative quantities and those of deleted variants, so that a new store with this id starts
    // at 0.
    for (const { id } of deleted) rows.stock.emptyStore(id, index)
    rows.stock.stores.put(stores, index)
    return succeeded({ revision: index })
  },
  audit({ stock }, { stores }) {
    const changes = diffValues(toAudited(stock.stores.read().value), toAudited(stores))
    return () => (changes.length === 0 ? [] : [{ action: 'setting.updated', subject: 'stores', changes }])
  },
})
