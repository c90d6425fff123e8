import { findPulling } from '#node/core/cluster/backlog.ts'
import { effectiveCapacity } from '#node/core/cluster/capacity/overload.ts'
import type { ClusterControlService } from '#node/core/cluster/control.ts'
import type { MemberRecord, NodeAddress } from '#node/core/cluster/member.ts'
import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { DirectoryMonitor } from '#node/ops/backup/bucket/directory.ts'
import type { BucketPeers } from '#node/ops/backup/bucket/peers.ts'
import type { BackupDamage } from '#node/ops/backup/damage.ts'
import type { BalancerService } from '#node/ops/balancer/balancer.ts'
import type { CertificateService } from '#node/ops/certificates/certificates.ts'
import { cartsHeartbeat } from '#node/shop/carts/messages.ts'
import type { OrderTable } from '#node/shop/orders/orders-table.ts'
import { requireFound } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import type { Trouble } from '#util/troubles.ts'
import { computeFaultTolerance } from './fault-tolerance.ts'
import {
  collectReports,
  computeHealth,
  type HealthInput,
  findMemberIssues,
  type Health,
  listTroubles,
  type MemberState,
} from './health.ts'
import { readSelfReport } from './self-report.ts'
import { describeUpgrade } from './upgrade.ts'

/** The `lastSeenMs` of a member that has sent nothing since this node started. */
export const neverSeenMs = 2_147_483_647

/** One member in the response of `/api/cluster`. */
export type MemberStatus = ReturnType<typeof describeMember>
/** The response of `/api/cluster`: the cluster as this node sees it. */
export type ClusterView = ReturnType<typeof readView>

type StatusOptions = Core<{ readonly orders: OrderTable }> & {
  readonly backupDirectory: Pick<DirectoryMonitor, 'listUnshared'>
  readonly backupDamage: Pick<BackupDamage, 'latest'>
  readonly balancer: Pick<BalancerService, 'status'>
  readonly certificates: CertificateService
  readonly bucketPeers: Pick<BucketPeers, 'status' | 'listAbandoned'>
}

/**
 * Returns the cluster's status and the operator's actions as one service. The responses of `/api/cluster` and
 * `/readyz` are built from local state and heartbeats.
 */
export function createClusterApi(options: StatusOptions) {
  const { control, members, readiness, selfId, upgrades } = options
  return {
    view: () => readView(options),

    /** Returns the cluster's health, including whether orders can be committed. */
    health: (): Health => computeHealth(readHealthInput(options)),

    /** Returns the troubles of `health`, with texts that can be translated. */
    listTroubles: (): Trouble[] => listTroubles(readHealthInput(options)),

    /** Returns the result of `/readyz`. A missing primary does not make a node unready. */
    ready(): { ready: boolean; reason: string; isRemoved: boolean } {
      const reason = readiness.ingressReason()
      return { ready: reason === null, reason: reason ?? 'ready', isRemoved: members.isRemoved(selfId) }
    },

    /** Finalizes the upgrade, and returns its new status. */
    async finalizeUpgrade() {
      await upgrades.finalize()
      return readUpgrade(options)
    },

    /**
     * Updates a member and returns its new status.
     * @throws `not-found`
     */
    async patchMember(...change: Parameters<ClusterControlService['patchMember']>) {
      await control.patchMember(...change)
      const [node] = change
      return describeMember(options, requireFound(members.byName(node), `${node} is no longer a member`))
    },

    cancelRemoval: control.cancelRemoval.bind(control),
    confirmClocks: control.confirmClocks.bind(control),
    handOver: control.handOver.bind(control),
    removeMember: control.removeMember.bind(control),
    setLogLevel: control.setLogLevel.bind(control),
    logLevelRequested: control.logLevelRequested,
  }
}

/** Returns the response of `/api/cluster`. The OpenAPI document describes its fields. */
function readView(options: StatusOptions) {
  const { certificates, members, metrics, primaryTracker, raftDriver, selfId, shop } = options
  const reports = collectReports(members.list().map((member) => toMemberState(options, member)))
  const { count, digest } = shop.orders.state()
  const healthInput = readHealthInput(options)
  return {
    node: options.nodeConfig.node,
    term: primaryTracker.primary()?.term ?? primaryTracker.newestTerm(),
    primary: findPrimaryAddress(options),
    leaseRemainingMs: Math.round(raftDriver.leaseRemainingMs()),
    condition: computeHealth(healthInput),
    faultTolerance: computeFaultTolerance(healthInput),
    isCopy: options.fence.isCopy(),
    certificate: certificates.status(),
    aliases: certificates.listAliases(),
    dns: options.balancer.status(),
    commitIndex: raftDriver.raft.commitIndex,
    appliedIndex: raftDriver.appliedIndex,
    catalog: shop.versions.current(),
    orders: primaryTracker.voters().includes(selfId) ? { count, digest } : null,
    settled: options.replication.isSettled(),
    fetching: findPulling(reports).map((report) => report.node),
    backup: options.bucketPeers.status(),
    upgrade: readUpgrade(options),
    homes: {
      takeovers: metrics.value('takeovers_total'),
      migrations: metrics.value('migrations_total'),
      merges: metrics.value('cart_merges_total'),
    },
    halted: raftDriver.halted ?? options.scrubber.catalogDamage(),
    members: members
      .list()
      .map((member) => describeMember(options, member))
      .sort((a, b) => a.node.localeCompare(b.node, 'en', { numeric: true })),
  }
}

/** Returns the status of the rolling upgrade. */
function readUpgrade({ clusterTime, members, upgrades }: StatusOptions) {
  return describeUpgrade({ ...upgrades.status(), members: members.list(), nowMs: clusterTime.calendarMs() })
}

function describeMember(options: StatusOptions, member: MemberRecord) {
  const { failureDetector, primaryTracker } = options
  const { id } = member
  const info = failureDetector.get(id)
  const carts = info && cartsHeartbeat.read(info)
  const lastSeenMs = failureDetector.lastSeenMs(id)
  return {
    node: member.node,
    peerId: member.id,
    url: member.url,
    p2p: member.p2p,
    release: member.release,
    featureLevel: member.level,
    eligible: member.eligible,
    voter: primaryTracker.voters().includes(id),
    alive: failureDetector.alive(id),
    primary: primaryTracker.primaryForClients() === id,
    preferred: member.preferred === true,
    draining: member.draining || (info?.draining ?? false),
    replaceable: member.replaceable === true,
    removing: member.removal !== undefined,
    capacity: member.capacity,
    zone: member.zone ?? null,
    capacityInUse: effectiveCapacity(member),
    catalogVersion: info?.catalogVersion ?? 0,
    catalogDigest: info?.catalogDigest ?? '',
    // The shoppers of a member that is down count at the members that take them over.
    users: failureDetector.alive(id) ? (info?.users ?? 0) : 0,
    carts: carts?.carts ?? 0,
    undeliveredCarts: carts?.undeliveredCarts ?? 0,
    underReplicatedCarts: carts?.underReplicatedCarts ?? 0,
    oldestUndeliveredMs: carts?.oldestUndeliveredMs ?? 0,
    oldestUnderReplicatedMs: carts?.oldestUnderReplicatedMs ?? 0,
    backlogs: info?.backlogs ?? [],
    loadPercent: Math.round(info?.loadPercent ?? 0),
    lastSeenMs: lastSeenMs === null || !Number.isFinite(lastSeenMs) ? neverSeenMs : Math.round(lastSeenMs),
    troubles: findMemberIssues(toMemberState(options, member), findPrimaryAddress(options) !== null),
  }
}

function readHealthInput(options: StatusOptions): HealthInput {
  const { bucketPeers, failureDetector, links, members, primaryTracker, selfId } = options
  const toVoter = (id: MemberId) => ({
    node: members.get(id)?.node ?? null,
    alive: failureDetector.alive(id),
  })
  return {
    self: options.nodeConfig.node,
    isMember: members.selfIsMember(),
    isRemoved: members.isRemoved(selfId),
    isHandingOver: members.isRemoved(selfId) && !options.replication.isSettled(),
    refusal: members.refusal() ?? links.explainIsolation(),
    hold: options.holdMonitor.findCause(),
    upgradeWait: options.upgrades.explainWait(),
    primary: findPrimaryAddress(options)?.node ?? null,
    voters: primaryTracker.voters().map(toVoter),
    eligible: members.list().flatMap(({ id, eligible }) => (eligible ? [toVoter(id)] : [])),
    fault: options.raftDriver.unfitReason,
    siblings: options.siblings.nodes(),
    members: members.list().map((member) => toMemberState(options, member)),
    cutLinks: links.cutLinks(),
    bucket: bucketPeers.status(),
    unsharedBackups: options.backupDirectory.listUnshared(),
    abandoned: bucketPeers.listAbandoned(),
    backupDamage: options.backupDamage.latest(),
    added: options.troubles.list(),
    doubtedDates: findDoubtedDates(options),
  }
}

function findDoubtedDates(options: StatusOptions): HealthInput['doubtedDates'] {
  const { clock, clusterTime, failureDetector, primaryTracker } = options
  const primary = primaryTracker.primary()
  if (!clusterTime.calendar().isDoubted || primary === null) return undefined
  const toDate = (atMs: number): string => formatInstant(atMs).slice(0, 10)
  const wallMs = failureDetector.readWallMs(primary.id) ?? clock.wallMs()
  return { calendar: toDate(getTrustedMs(clusterTime)), clock: toDate(wallMs) }
}

function toMemberState(options: StatusOptions, member: MemberRecord): MemberState {
  const { failureDetector, replication } = options
  const heartbeat = failureDetector.lastHeartbeat(member.id)
  const { trouble = null, failedCommand } = readSelfReport(heartbeat) ?? {}
  const carts = heartbeat && cartsHeartbeat.read(heartbeat)
  return {
    node: member.node,
    absence: failureDetector.absence(member.id),
    trouble,
    failedCommand,
    underReplicatedCarts: carts?.underReplicatedCarts ?? 0,
    oldestUnderReplicatedMs: carts?.oldestUnderReplicatedMs ?? 0,
    isOverloaded: effectiveCapacity(member) < member.capacity,
    backlogs: heartbeat === null || trouble === 'starting' ? null : replication.describe(heartbeat.backlogs),
  }
}

function findPrimaryAddress({ members, primaryTracker }: StatusOptions): NodeAddress | null {
  const primary = primaryTracker.primaryForClients()
  return primary === null ? null : members.address(primary)
}
