import type { Environment } from '../../util/environment.ts'
import type { PasswordHasher, ClusterTime } from '../../util/clock.ts'
import type { IncarnationId } from '../../util/ids.ts'
import type { LogClient } from '../log/client.ts'
import type { RaftDriver } from '../log/driver.ts'
import type { RpcRouter } from '../network/rpc.ts'
import type { Transport } from '../network/port.ts'
import type { Announcer } from './announcements.ts'
import type { ChangeStreams } from './changes.ts'
import type { DrainTracker } from './draining.ts'
import type { Members } from './members.ts'
import type { FailureDetector } from './failure-detector.ts'
import type { Readiness } from './readiness.ts'
import type { Replication } from './replication.ts'
import type { UserEventBus } from './user-events.ts'
import type { MessageFields } from './fields.ts'

/** The cluster services that higher layers depend on. `Stores` is the part of the databases that a module may access. */
export type Context<Stores> = Environment & {
  /** The unique id of this incarnation of the node. */
  readonly incarnationId: IncarnationId
  /** `met` resolves once peers have had time to report that this node runs on a stale data directory. */
  readonly incarnations: { met(): Promise<void> }
  /** Cluster time. Replicated data expires by this clock, never by the wall clock. */
  readonly clusterTime: ClusterTime
  readonly hasher: PasswordHasher
  readonly transport: Pick<Transport, 'connected'>
  readonly stores: Stores
  readonly members: Pick<
    Members,
    | 'address'
    | 'changed'
    | 'get'
    | 'heard'
    | 'isCurrent'
    | 'isRemoved'
    | 'list'
    | 'placements'
    | 'refusal'
    | 'selfIsMember'
    | 'learn'
    | 'version'
  >
  readonly failureDetector: Pick<
    FailureDetector,
    'alive' | 'announce' | 'changed' | 'get' | 'hasHeardAll' | 'heard' | 'report'
  >
  readonly draining: Pick<DrainTracker, 'foundNoSpace' | 'isDraining' | 'isTaking' | 'shouldYield'>
  readonly log: Pick<
    LogClient,
    'handleQuery' | 'changed' | 'freshCommandId' | 'isPrimary' | 'primary' | 'query' | 'propose'
  >
  readonly rpc: RpcRouter
  readonly raftDriver: Pick<RaftDriver, 'applied'>
  readonly announcer: Pick<Announcer, 'announced' | 'heard' | 'soon'>
  readonly changes: ChangeStreams
  readonly fields: MessageFields
  readonly readiness: Pick<Readiness, 'add'>
  readonly replication: Pick<Replication, 'register'>
  readonly userEvents: UserEventBus
}
