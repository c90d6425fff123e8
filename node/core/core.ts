/** What the core offers to the modules, and to the node that runs it. `wiring.ts` builds it. */

import type { Announcer } from '#node/core/cluster/announcements.ts'
import type { ChangeStreams } from '#node/core/cluster/changes.ts'
import type { ClusterControlService } from '#node/core/cluster/control.ts'
import type { DrainTracker } from '#node/core/cluster/draining.ts'
import type { FailureDetector } from '#node/core/cluster/failure-detector.ts'
import type { MessageFields } from '#node/core/cluster/fields.ts'
import type { IncarnationTracker } from '#node/core/cluster/incarnations/incarnations.ts'
import type { Discovery } from '#node/core/cluster/joining/discovery.ts'
import type { PrimaryPlacement } from '#node/core/cluster/latency/primary-placement.ts'
import type { RoundTrips } from '#node/core/cluster/latency/round-trips.ts'
import type { LinkMonitor } from '#node/core/cluster/links.ts'
import type { Members } from '#node/core/cluster/members.ts'
import type { PrimaryTracker } from '#node/core/cluster/primary-tracker.ts'
import type { Readiness } from '#node/core/cluster/readiness.ts'
import type { Replication } from '#node/core/cluster/replication.ts'
import type { TimelineFence } from '#node/core/cluster/timelines/fencing.ts'
import type { HoldMonitor } from '#node/core/cluster/timelines/hold-monitor.ts'
import type { Hold } from '#node/core/cluster/timelines/hold.ts'
import type { SiblingDetector } from '#node/core/cluster/timelines/siblings.ts'
import type { UpgradeService } from '#node/core/cluster/upgrades.ts'
import type { UserEventBus } from '#node/core/cluster/user-events.ts'
import type { Homes } from '#node/core/homes/homes.ts'
import type { CatalogHooks } from '#node/core/log/catalog-hooks.ts'
import type { LogClient } from '#node/core/log/client.ts'
import type { ClusterClock } from '#node/core/log/cluster-clock.ts'
import type { RaftDriver } from '#node/core/log/driver.ts'
import type { Limits } from '#node/core/log/limits.ts'
import type { Readers } from '#node/core/log/readers.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import type { Applier } from '#node/core/state/applier.ts'
import type { CommandTable } from '#node/core/state/commands.ts'
import type { Stores } from '#node/core/state/databases.ts'
import type { ReportRunner } from '#node/core/state/reports/runner.ts'
import type { Scrubber } from '#node/core/state/scrubber/scrubber.ts'
import type { ShopDatabase } from '#node/core/state/shop.ts'
import type { SnapshotStore } from '#node/core/state/snapshots/store.ts'
import type { SnapshotTransfer } from '#node/core/state/snapshots/transfer.ts'
import type { Environment } from '#util/environment.ts'
import type { FailedItems } from '#util/failed-items.ts'
import type { IncarnationId } from '#util/ids.ts'
import type { TroubleRegistry } from '#util/troubles.ts'
import type { CoreOptions } from './options.ts'

/** The options of the node that modules use too. `CoreOptions` describes each. */
type Ports = Pick<CoreOptions, 'diskSpace' | 'hasher' | 'loadPercent' | 'release' | 'signer' | 'transport'>

/** The services of the core. A service that only the core itself uses is not listed. */
interface CoreServices extends Environment, Ports {
  // This node

  /** The id of this run of the node. It changes at every start. */
  readonly incarnationId: IncarnationId
  /** Collects the reasons why this node is not ready to serve users. */
  readonly readiness: Readiness
  /** Collects the problems that the status page and the alerts report to the operator. */
  readonly troubles: TroubleRegistry
  /** Lets a batch, such as an export or a background job, skip and report an item that fails. */
  readonly failedItems: FailedItems
  /** The limits on the size of the log and of snapshot chunks, which the simulator lowers. */
  readonly limits: Limits
  /** Stops the node after an error that it can't survive, such as a failure of the disk. */
  readonly fatal: (error: unknown) => void

  // Storage

  /** The three databases: `log.db`, `shop.db` and `local.db`. */
  readonly stores: Stores
  /** Short for `stores.shop`: the rows of the state machine. */
  readonly shop: ShopDatabase
  /** Runs long queries on `shop.db` without blocking the event loop. */
  readonly reports: ReportRunner
  /** Sends snapshots of `shop.db` to other members, and installs theirs. */
  readonly snapshots: SnapshotTransfer
  /** Holds the snapshots that other members are downloading. */
  readonly snapshotStore: SnapshotStore
  /** Finds corrupt rows by comparing them with other members' rows, and repairs them. */
  readonly scrubber: Scrubber

  // The replicated log

  /** The commands of the core and of all modules, and the feature level of this release. */
  readonly commands: CommandTable
  /** Proposes commands to the primary and queries the voters, from any node. */
  readonly log: LogClient
  /** Runs Raft on this node, and emits the entries that the node has applied. */
  readonly raftDriver: RaftDriver
  /** Stores the rows of committed entries, and reports an entry that can't be stored. */
  readonly applier: Applier
  /**
   * Registry of the components that still need old log entries. Log compaction retains those entries, up to a
   * size limit.
   */
  readonly logReaders: Readers
  /**
   * The replicated clocks that all members agree on: cluster time for durations, and the calendar for dates.
   */
  readonly clusterTime: ClusterClock
  /** Connects the core to the module that replicates the catalog. */
  readonly catalogHooks: CatalogHooks

  // Messages

  /** Sends and handles the RPCs and the gossip between members. */
  readonly rpc: RpcRouter
  /** Supplies and reads the fields that modules add to the messages of the core. */
  readonly fields: MessageFields
  /** Publishes and receives the primary's announcements. */
  readonly announcer: Announcer
  /** Copies a module's state to the non-voters, which do not receive the log. */
  readonly changes: ChangeStreams

  // Members

  /** The list of members, and the cluster's feature level. */
  readonly members: Members
  /** Finds a cluster to join, or creates one together with other new nodes. */
  readonly discovery: Discovery
  /** Knows the primary and the voters, from the log or from announcements. */
  readonly primaryTracker: PrimaryTracker
  /** Exchanges heartbeats, and decides from them which members are alive. */
  readonly failureDetector: FailureDetector
  /** Measures the round-trip time to each member. */
  readonly roundTrips: RoundTrips
  /** Knows which members can reach each other directly. */
  readonly links: LinkMonitor
  /** Moves the primary role to the voter that the operator has chosen, or else to where users wait least. */
  readonly primaryPlacement: PrimaryPlacement
  /** Knows which members should give up their users, for example because they are shutting down. */
  readonly draining: DrainTracker
  /** Collects how far this node lags for each kind of replicated data. */
  readonly replication: Replication
  /** Carries out what an operator requests, such as removing a member. */
  readonly control: ClusterControlService
  /** Raises the cluster's feature level once every member runs the new release. */
  readonly upgrades: UpgradeService

  // Restored and cloned clusters

  /** Decides whether this cluster may act on the outside world, for example by sending an email. */
  readonly fence: TimelineFence
  /** Remembers the runs of each member, to detect a node that has started from an old copy of its disk. */
  readonly incarnations: IncarnationTracker
  /** Keeps this node from becoming primary while its data may be an old copy or a clone. */
  readonly hold: Hold
  /**
   * Reports whether the whole cluster is on hold, and why. On hold, it elects no primary, because its data
   * may be old or cloned.
   */
  readonly holdMonitor: HoldMonitor
  /** Detects another live cluster that was restored or recovered from the same data. */
  readonly siblings: SiblingDetector

  // Users

  /** Assigns each user a home server, and forwards the user's requests to it. */
  readonly homes: Homes
  /** Delivers change notifications to a user's open event streams on this node. */
  readonly userEvents: UserEventBus
}

/**
 * The core, as it is passed to a module. `Rows` and `LocalRows` are the tables of `shop.db` and `local.db`
 * that the module can see.
 */
export type Core<Rows = unknown, LocalRows = unknown> = CoreServices & {
  readonly stores: Stores<Rows, LocalRows>
  readonly shop: Rows
}
