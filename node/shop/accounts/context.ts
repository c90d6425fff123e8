import type { CartLocal } from '../carts/context.ts'
import type { Context } from '../../core/cluster/context.ts'
import type { LogStore } from '../../core/log/store.ts'
import type { AccountRows } from './accounts-table.ts'
import type { RevocationTable } from './revocations-table.ts'

/** The tables of `local.db` that the accounts module needs. */
export type AccountLocal = CartLocal & { readonly revocations: RevocationTable }
/** The dependencies of the accounts module. */
export type AccountContext = Context<{
  readonly shop: AccountRows
  readonly local: AccountLocal
  readonly log: Pick<LogStore, 'successions'>
}>
