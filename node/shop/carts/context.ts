import type { CatalogRows } from '../catalog/rows.ts'
import type { Context } from '../../core/cluster/context.ts'
import type { HomeLocal } from '../../core/homes/context.ts'
import type { UserId } from '../../util/ids.ts'
import type { CartTable } from './carts-table.ts'

/** The tables of `local.db` that the carts module needs. */
export type CartLocal = HomeLocal & { readonly carts: CartTable; eraseUser(user: UserId): void }
/** The dependencies of the carts module. */
export type CartContext = Context<{ readonly shop: CatalogRows; readonly local: CartLocal }>
