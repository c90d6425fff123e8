import type { DrainTracker } from '#node/core/cluster/draining.ts'
import type { FailureDetector } from '#node/core/cluster/failure-detector.ts'
import type { IncarnationTracker } from '#node/core/cluster/incarnations/incarnations.ts'
import type { RoundTrips } from '#node/core/cluster/latency/round-trips.ts'
import type { ClusterLocal, ClusterRows } from '#node/core/cluster/members-table.ts'
import type { Members } from '#node/core/cluster/members.ts'
import type { Readiness } from '#node/core/cluster/readiness.ts'
import type { CatalogHooks } from '#node/core/log/catalog-hooks.ts'
import type { LogClient } from '#node/core/log/client.ts'
import type { ClusterClock } from '#node/core/log/cluster-clock.ts'
import type { Transport } from '#node/core/network/port.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import type { Durability } from '#node/core/sqlite/connection.ts'
import type { Environment } from '#util/environment.ts'
import type { UserId } from '#util/ids.ts'
import type { Trace } from '#util/trace.ts'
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
export type HomeContext = Environment & {
  clusterTime: ClusterClock
  draining: DrainTracker
  failureDetector: FailureDetector
  incarnations: IncarnationTracker
  log: LogClient
  members: Members
  readiness: Readiness
  roundTrips: RoundTrips
  rpc: RpcRouter
  transport: Transport
  stores: { shop: ClusterRows; local: HomeLocal }
  catalogHooks: CatalogHooks
  currentTrace: () => Trace | undefined
}
