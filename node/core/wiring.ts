/**
 * Builds the core of a node, from the bottom layer to the top. Listeners run in the order of construction.
 */

import { Announcer } from '#node/core/cluster/announcements.ts'
import { ChangeStreams } from '#node/core/cluster/changes.ts'
import { ClusterControlService } from '#node/core/cluster/control.ts'
import { DrainTracker } from '#node/core/cluster/draining.ts'
import { FailureDetector } from '#node/core/cluster/failure-detector.ts'
import type { MessageFields } from '#node/core/cluster/fields.ts'
import type { IncarnationTracker } from '#node/core/cluster/incarnations/incarnations.ts'
import { Admission } from '#node/core/cluster/joining/admission.ts'
import { Discovery } from '#node/core/cluster/joining/discovery.ts'
import { DiskWaits } from '#node/core/cluster/latency/disk-waits.ts'
import { PrimaryPlacement } from '#node/core/cluster/latency/primary-placement.ts'
import { RoundTrips } from '#node/core/cluster/latency/round-trips.ts'
import { SlownessMonitor } from '#node/core/cluster/latency/slowness.ts'
import { LinkMonitor } from '#node/core/cluster/links.ts'
import { createLogBacklog } from '#node/core/cluster/log-backlog.ts'
import { Members } from '#node/core/cluster/members.ts'
import { PrimaryTracker } from '#node/core/cluster/primary-tracker.ts'
import { Readiness } from '#node/core/cluster/readiness.ts'
import { Reconciler } from '#node/core/cluster/reconciler.ts'
import { Replication } from '#node/core/cluster/replication.ts'
import { TimelineFence } from '#node/core/cluster/timelines/fencing.ts'
import { HoldMonitor } from '#node/core/cluster/timelines/hold-monitor.ts'
import { Hold } from '#node/core/cluster/timelines/hold.ts'
import { SiblingDetector } from '#node/core/cluster/timelines/siblings.ts'
import { UpgradeService } from '#node/core/cluster/upgrades.ts'
import { UserEventBus } from '#node/core/cluster/user-events.ts'
import { Homes } from '#node/core/homes/homes.ts'
import { Rebalancer } from '#node/core/homes/rebalancer.ts'
import { CatalogHooks } from '#node/core/log/catalog-hooks.ts'
import { LogClient } from '#node/core/log/client.ts'
import { ClusterClock } from '#node/core/log/cluster-clock.ts'
import { RaftDriver } from '#node/core/log/driver.ts'
import type { Limits } from '#node/core/log/limits.ts'
import { Readers } from '#node/core/log/readers.ts'
import { RpcRouter } from '#node/core/network/rpc.ts'
import { Applier } from '#node/core/state/applier.ts'
import type { CommandTable } from '#node/core/state/commands.ts'
import { CrashGuard } from '#node/core/state/crash-guard.ts'
import { Evaluator } from '#node/core/state/evaluator.ts'
import { createReportRunner } from '#node/core/state/reports/runner.ts'
import { Scrubber } from '#node/core/state/scrubber/scrubber.ts'
import { SnapshotStore } from '#node/core/state/snapshots/store.ts'
import { SnapshotTransfer } from '#node/core/state/snapshots/transfer.ts'
import type { Environment } from '#util/environment.ts'
import { FailedItems } from '#util/failed-items.ts'
import { TroubleRegistry } from '#util/troubles.ts'
import type { Core } from './core.ts'
import type { CoreOptions } from './options.ts'

type Options = CoreOptions &
  Environment & {
    readonly limits: Limits
    readonly commands: CommandTable
    readonly incarnations: IncarnationTracker
    readonly rpc: RpcRouter
    readonly fields: MessageFields
    readonly fatal: (error: unknown) => void
  }

/**
 * Builds the Raft log and the state machine. The cluster clock and the crash guard need the other members'
 * heartbeats, but the failure detector is built later, on top of the log. So they reach it through
 * `getCluster`, which must not be called during construction.
 */
function wireLog(
  options: Options,
  getCluster: () => Pick<Core, 'failureDetector' | 'members' | 'primaryTracker'>,
) {
  const { log, shop, local } = options.stores
  const clusterTime = new ClusterClock({
    ...options,
    shop,
    readPeerClocks: () => {
      const { failureDetector, primaryTracker } = getCluster()
      const wallsMs = failureDetector.readPeerWallsMs()
      return { wallsMs, isQuorum: wallsMs.length + 1 > primaryTracker.voters().length / 2 }
    },
  })
  const hold = new Hold(options)
  const base = { ...options, incarnationId: log.incarnation().id, shop, clusterTime, hold }
  const snapshotStore = new SnapshotStore(base)
  const applier = new Applier({ ...base, log })
  const crashGuard = new CrashGuard({
    ...base,
    local,
    listPeerCrashes: () => {
      const { failureDetector, members } = getCluster()
      const peers = members.list().filter(({ id }) => id !== base.selfId)
      return peers.flatMap(({ id }) => failureDetector.lastHeartbeat(id)?.crashes ?? [])
    },
  })
  const evaluator = new Evaluator({ ...base, crashGuard })
  const logReaders = new Readers()
  logReaders.add(() => snapshotStore.pinnedIndex())
  shop.versions.readers.add(() => snapshotStore.pinnedVersion())
  const raftDriver = new RaftDriver({ ...base, applier, evaluator, oldestRead: () => logReaders.oldest() })
  raftDriver.applied.on(() => clusterTime.onApplied())
  shop.replaced.on(() => clusterTime.onApplied())
  const readiness = new Readiness(options.clock)
  readiness.add(() => raftDriver.halted)
  readiness.add(() =>
    raftDriver.keepAlive.isHung ? 'the disk hangs: an fsync of log.db has taken over 5 s' : null,
  )
  // A power cut can undo the latest changes of `shop.db`, which are then applied again from the log. Report the
  // node as ready only afterward, if those entries are about to be committed: there is a primary, or this node
  // is the only voter and can elect itself. Otherwise the node is ready, because shoppers can browse and fill
  // their carts without a primary.
  const lastIndexAtStart = log.lastIndex()
  readiness.addForIngress(() => {
    const { appliedIndex, config, diskFull, raft } = raftDriver
    if (appliedIndex >= Math.min(lastIndexAtStart, log.lastIndex())) return null
    const isOnlyVoter = config.voters.join() === base.selfId && !hold.isMoved && hold.missingIndex() === 0
    const canApply = shop.replicationMode() === 'log' && diskFull === null
    return canApply && (raft.primary !== null || isOnlyVoter) ? 'is applying its log' : null
  })
  return {
    ...base,
    applier,
    crashGuard,
    snapshotStore,
    logReaders,
    raftDriver,
    readiness,
    troubles: new TroubleRegistry(),
    failedItems: new FailedItems(base),
    catalogHooks: new CatalogHooks(),
  }
}

function wireMembership(base: ReturnType<typeof wireLog>) {
  const members = new Members(base)
  const announcer = new Announcer({ ...base, members })
  announcer.received.on(({ clusterTimeMs, calendar }) =>
    base.clusterTime.onAnnouncement(clusterTimeMs, calendar),
  )
  const primaryTracker = new PrimaryTracker({ ...base, members, announcer })
  const failureDetector = new FailureDetector({ ...base, members })
  failureDetector.changed.on((member, isAlive) => {
    if (!isAlive) primaryTracker.died(member)
  })
  failureDetector.report(() => ({
    loadPercent: Math.max(0, base.loadPercent()),
    wallMs: Math.floor(base.clock.wallMs()),
  }))
  failureDetector.report(() => {
    const crashes = base.crashGuard.listOwn()
    return crashes.length === 0 ? {} : { crashes }
  })
  const roundTrips = new RoundTrips({ ...base, members, primaryTracker })
  const cluster = { ...base, members, announcer, primaryTracker, failureDetector, roundTrips }
  const log = new LogClient({ ...cluster, checks: base.commands.checks(base.shop) })
  const admission = new Admission({ ...cluster, log })
  const discovery = new Discovery({ ...cluster, log })
  const draining = new DrainTracker(cluster)
  const replication = new Replication({ ...cluster, draining })
  replication.register({ kind: 'log', label: 'the log', handOff: 'log' }, createLogBacklog(cluster))
  const snapshots = new SnapshotTransfer(cluster)
  return {
    ...cluster,
    log,
    admission,
    discovery,
    draining,
    replication,
    changes: new ChangeStreams({ ...cluster, log, replication }),
    snapshots,
    userEvents: new UserEventBus(),
  }
}

/** Returns the core, and its background services in the order in which they start. */
export function wireCore(options: Options): { core: Core; background: object[] } {
  const cluster: ReturnType<typeof wireMembership> = wireMembership(wireLog(options, () => cluster))
  const { members, discovery, admission, failureDetector, announcer, primaryTracker, raftDriver } = cluster
  const reconciler = new Reconciler(cluster)
  const scrubber = new Scrubber(cluster)
  const homes = new Homes(cluster)
  const rebalancer = new Rebalancer(cluster, homes)
  const control = new ClusterControlService(cluster)
  const links = new LinkMonitor(cluster)
  const fsyncs = [raftDriver.keepAlive.waits, homes.commit.waits]
  const diskWaits = new DiskWaits(cluster, cluster.stores.local, fsyncs)
  const slowness = new SlownessMonitor({ ...cluster, diskWaits })
  const primaryPlacement = new PrimaryPlacement(cluster)
  const fence = new TimelineFence(cluster)
  const holdMonitor = new HoldMonitor(cluster)
  const siblings = new SiblingDetector({ ...cluster, fence })
  const upgrades = new UpgradeService(cluster)
  const reports = createReportRunner(cluster)
  return {
    core: {
      ...cluster,
      scrubber,
      homes,
      control,
      links,
      fence,
      holdMonitor,
      siblings,
      upgrades,
      reports,
      primaryPlacement,
    },
    background: [
      [members, discovery, admission, failureDetector, announcer, primaryTracker, raftDriver, reconciler],
      [homes, rebalancer, scrubber, links, fence, siblings, cluster.changes, upgrades],
      [slowness, primaryPlacement, control],
    ].flat(),
  }
}
