import type { Environment } from '../../util/environment.ts'
import type { LogIndex, MemberId } from '../../util/ids.ts'
import type { LogClient } from '../log/client.ts'
import type { ClusterClock } from '../log/cluster-clock.ts'
import type { RaftDriver } from '../log/driver.ts'
import type { Transport } from '../network/port.ts'
import type { RpcRouter } from '../network/rpc.ts'
import type { Announcer } from './announcements.ts'
import type { DrainTracker } from './draining.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { MessageFields } from './fields.ts'
import type { IncarnationTracker } from './incarnations/incarnations.ts'
import type { Admission } from './joining/admission.ts'
import type { RoundTrips } from './latency/round-trips.ts'
import type { ClusterRows, ClusterStores } from './members-table.ts'
import type { Members } from './members.ts'
import type { PrimaryTracker } from './primary-tracker.ts'
import type { Readiness } from './readiness.ts'
import type { Replication } from './replication.ts'
import type { Hold } from './timelines/hold.ts'

type Services = {
  readonly admission: Admission
  readonly announcer: Announcer
  readonly clusterTime: ClusterClock
  readonly commands: { readonly featureLevel: number }
  readonly draining: DrainTracker
  readonly failureDetector: FailureDetector
  readonly fields: MessageFields
  readonly hold: Hold
  readonly incarnations: IncarnationTracker
  readonly log: LogClient
  readonly members: Members
  readonly primaryTracker: PrimaryTracker
  readonly raftDriver: RaftDriver
  readonly readiness: Readiness
  readonly release: string
  readonly replication: Replication
  readonly roundTrips: RoundTrips
  readonly rpc: RpcRouter
  readonly shop: ClusterRows
  /** `send` transfers a full snapshot to a member, and resolves with the snapshot's log index. */
  readonly snapshots: { send(to: MemberId): Promise<LogIndex> }
  readonly stores: ClusterStores
  readonly transport: Transport
}

/**
 * The environment (clock, logger and so on) plus the named services. Naming them lets the compiler check that
 * `wireCore` creates each service before those that use it.
 */
export type Dependencies<Name extends keyof Services> = Environment & Pick<Services, Name>
