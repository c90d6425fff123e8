/** The shop's stores. Each has a stock of its own, beside the main stock. */

import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import { text } from '#util/id-schemas.ts'

/** The feature level of committed units, counts, deliveries, stores and the history of stock. */
export const stocksLevel = 5
/** The most stores of a shop. */
export const storesMax = 20
/** The length limit of a store's id and of its name, in characters. */
export const storeNameLengthMax = 60

/**
 * The id of a store, such as `hamburg`. Orders, rates and programs name the store by it, so it never changes.
 */
export const storeIdSchema = text()
  .max(storeNameLengthMax)
  .regex(/^[a-z0-9]+(?:-[a-z0-9]+)*$/, 'use lowercase letters, digits and hyphens')
/** The id of a store. Where a store is optional, none means the main stock. */
export type StoreId = string

/** The schema of a {@link Store}. */
export const storeSchema = z.object({ id: storeIdSchema, name: text().min(1).max(storeNameLengthMax) })
/** A place with a stock of its own. Shoppers see its `name`. */
export type Store = z.infer<typeof storeSchema>

/** The list of all stores. */
export const storesSchema = z.array(storeSchema).max(storesMax)

/**
 * The setting with the stores. Only `stock.set-stores` writes it: the generic command `records.write` accepts
 * no name with a dot.
 */
export const storesSetting: Setting<{ stores: Store[] }> = {
  name: 'stock.stores',
  level: stocksLevel,
  schema: z.object({ stores: storesSchema }),
  initial: { stores: [] },
}

/** Returns the value of the column `store`, which is empty for the main stock. */
export function toStoreColumn(store: StoreId | undefined): string {
  return store ?? ''
}
