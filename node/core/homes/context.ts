import type { CatalogHooks } from '../catalog-hooks.ts'
import type { Trace } from '../../util/trace.ts'
import type { Durability } from '../sqlite/connection.ts'
import type { Context } from '../cluster/context.ts'
import type { ClusterLocal, ClusterRows } from '../cluster/members-table.ts'
import type { UserId } from '../../util/ids.ts'
import type { AssignmentTable } from './assignments-table.ts'

/** The part of `local.db` that the homes module and higher layers use. */
export type HomeLocal = ClusterLocal & {
  readonly records: AssignmentTable
  isErased(user: UserId): boolean
  transaction<T>(work: () => T, durability?: Durability): T
  flushed(): Promise<void>
}
/** The dependencies of the homes module. */
export type HomeContext = Context<{ readonly shop: ClusterRows; readonly local: HomeLocal }> & {
  readonly catalogHooks: CatalogHooks
  readonly currentTrace: () => Trace | undefined
}
