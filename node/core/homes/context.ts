import type { UserId } from '../../util/ids.ts'
import type { Trace } from '../../util/trace.ts'
import type { CatalogHooks } from '../catalog-hooks.ts'
import type { Dependencies } from '../cluster/dependencies.ts'
import type { ClusterLocal, ClusterRows } from '../cluster/members-table.ts'
import type { Durability } from '../sqlite/connection.ts'
import type { AssignmentTable } from './assignments-table.ts'

/** The part of `local.db` that home servers use. */
export type HomeLocal = ClusterLocal & {
  readonly assignments: AssignmentTable
  isErased(user: UserId): boolean
  transaction<T>(work: () => T, durability?: Durability): T
  flushed(): Promise<void>
  pendingRestart(): Promise<void> | null
}

/** The lower layers of the core, as home servers use them. */
export type HomeContext = Dependencies<
  | 'clusterTime'
  | 'draining'
  | 'failureDetector'
  | 'incarnations'
  | 'log'
  | 'members'
  | 'readiness'
  | 'roundTrips'
  | 'rpc'
  | 'transport'
> & {
  readonly stores: { readonly shop: ClusterRows; readonly local: HomeLocal }
  readonly catalogHooks: CatalogHooks
  readonly currentTrace: () => Trace | undefined
}
