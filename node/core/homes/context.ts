import type { ClusterTime } from '../../util/clock.ts'
import type { Environment } from '../../util/environment.ts'
import type { UserId } from '../../util/ids.ts'
import type { Trace } from '../../util/trace.ts'
import type { CatalogHooks } from '../catalog-hooks.ts'
import type { DrainTracker } from '../cluster/draining.ts'
import type { FailureDetector } from '../cluster/failure-detector.ts'
import type { IncarnationTracker } from '../cluster/incarnations/incarnations.ts'
import type { ClusterLocal, ClusterRows } from '../cluster/members-table.ts'
import type { Members } from '../cluster/members.ts'
import type { LogClient } from '../log/client.ts'
import type { Transport } from '../network/port.ts'
import type { RpcRouter } from '../network/rpc.ts'
import type { Durability } from '../sqlite/connection.ts'
import type { AssignmentTable } from './assignments-table.ts'

/** The part of `local.db` that home servers use. */
export type HomeLocal = ClusterLocal & {
  readonly records: AssignmentTable
  isErased(user: UserId): boolean
  transaction<T>(work: () => T, durability?: Durability): T
  flushed(): Promise<void>
}

/** The lower layers of the core, as home servers use them. */
export type HomeContext = Environment & {
  readonly stores: { readonly shop: ClusterRows; readonly local: HomeLocal }
  readonly clusterTime: ClusterTime
  readonly incarnations: IncarnationTracker
  readonly transport: Transport
  readonly rpc: RpcRouter
  readonly log: LogClient
  readonly members: Members
  readonly failureDetector: FailureDetector
  readonly draining: DrainTracker
  readonly catalogHooks: CatalogHooks
  readonly currentTrace: () => Trace | undefined
}
