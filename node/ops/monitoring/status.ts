import { findPulling } from '#node/core/cluster/backlog.ts'
import { effectiveCapacity } from '#node/core/cluster/capacity/overload.ts'
import type { MemberRecord, NodeAddress } from '#node/core/cluster/member.ts'
import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { formatInstant } from '#node/core/log/outcome.ts'
import type { DirectoryMonitor } from '#node/ops/backup/bucket/directory.ts'
import type { BucketPeers } from '#node/ops/backup/bucket/peers.ts'
import type { BackupDamage } from '#node/ops/backup/damage.ts'
import type { CertificateService } from '#node/ops/certificates/certificates.ts'
import { cartsHeartbeat } from '#node/shop/carts/messages.ts'
import type { OrderTable } from '#node/shop/orders/orders-table.ts'
import { requireFound } from '#util/errors.ts'
import type { MemberId, NodeName } from '#util/ids.ts'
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
export type MemberStatus = ReturnType<StatusReporter['member']>
/** The response of `/api/cluster`: the cluster as this node sees it. */
export type ClusterView = ReturnType<StatusReporter['view']>

type StatusReporterOptions = Core<{ readonly orders: OrderTable }> & {
  readonly backupDirectory: Pick<DirectoryMonitor, 'listUnshared'>
  readonly backupDamage: Pick<BackupDamage, 'latest'>
  readonly certificates: CertificateService
  readonly bucketPeers: Pick<BucketPeers, 'status' | 'listAbandoned'>
}

/** Builds the responses of `/api/cluster` and `/readyz` from local state and heartbeats. */
export class StatusReporter {
  readonly #options: StatusReporterOptions

  constructor(options: StatusReporterOptions) {
    this.#options = options
  }

  /** Returns the response of `/api/cluster`. The OpenAPI document describes its fields. */
  view() {
    const { nodeConfig, selfId, members, metrics, primaryTracker, raftDriver } = this.#options
    const { shop } = this.#options.stores
    const reports = collectReports(members.list().map((member) => this.#toMemberState(member)))
    const { count, digest } = shop.orders.state()
    const healthInput = this.#readHealthInput()
    return {
      node: nodeConfig.node,
      term: primaryTracker.primary()?.term ?? primaryTracker.newestTerm(),
      primary: this.#primaryAddress(),
      leaseRemainingMs: Math.round(raftDriver.leaseRemainingMs()),
      condition: computeHealth(healthInput),
      faultTolerance: computeFaultTolerance(healthInput),
      isCopy: this.#options.fence.isCopy(),
      certificate: this.#options.certificates.status(),
      aliases: this.#options.certificates.listAliases(),
      commitIndex: raftDriver.raft.commitIndex,
      appliedIndex: raftDriver.appliedIndex,
      catalog: shop.versions.current(),
      orders: primaryTracker.voters().includes(selfId) ? { count, digest } : null,
      settled: this.#options.replication.isSettled(),
      fetching: findPulling(reports).map(({ node }) => node),
      backup: this.#options.bucketPeers.status(),
      upgrade: this.upgrade(),
      homes: {
        takeovers: metrics.value('takeovers_total'),
        migrations: metrics.value('migrations_total'),
        merges: metrics.value('cart_merges_total'),
      },
      halted: raftDriver.halted ?? this.#options.scrubber.catalogDamage(),
      members: members
        .list()
        .map((member) => this.#describe(member))
        .sort((a, b) => a.node.localeCompare(b.node, 'en', { numeric: true })),
    }
  }

  /** Returns the status of the rolling upgrade. */
  upgrade() {
    const { clusterTime, members, upgrades } = this.#options
    return describeUpgrade({ ...upgrades.status(), members: members.list(), nowMs: clusterTime.calendarMs() })
  }

  /**
   * Returns the status of one member.
   * @throws `not-found`
   */
  member(node: NodeName) {
    const member = requireFound(this.#options.members.byName(node), `${node} is no longer a member`)
    return this.#describe(member)
  }

  #describe(member: MemberRecord) {
    const { failureDetector } = this.#options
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
      voter: this.#options.primaryTracker.voters().includes(id),
      alive: failureDetector.alive(id),
      primary: this.#options.primaryTracker.primaryForClients() === id,
      preferred: member.preferred === true,
      draining: member.draining || (info?.draining ?? false),
      replaceable: member.replaceable === true,
      capacity: member.capacity,
      zone: member.zone ?? null,
      capacityInUse: effectiveCapacity(member),
      catalogVersion: info?.catalogVersion ?? 0,
      catalogDigest: info?.catalogDigest ?? '',
      users: info?.users ?? 0,
      carts: carts?.carts ?? 0,
      undeliveredCarts: carts?.undeliveredCarts ?? 0,
      underReplicatedCarts: carts?.underReplicatedCarts ?? 0,
      oldestUndeliveredMs: carts?.oldestUndeliveredMs ?? 0,
      oldestUnderReplicatedMs: carts?.oldestUnderReplicatedMs ?? 0,
      backlogs: info?.backlogs ?? [],
      loadPercent: Math.round(info?.loadPercent ?? 0),
      lastSeenMs: lastSeenMs === null || !Number.isFinite(lastSeenMs) ? neverSeenMs : Math.round(lastSeenMs),
      troubles: findMemberIssues(this.#toMemberState(member), this.#primaryAddress() !== null),
    }
  }

  /** Returns the cluster's health, including whether orders can be committed. */
  health(): Health {
    return computeHealth(this.#readHealthInput())
  }

  /** Returns the troubles of `health`, with texts that can be translated. */
  listTroubles(): Trouble[] {
    return listTroubles(this.#readHealthInput())
  }

  #readHealthInput(): HealthInput {
    const { members, failureDetector, nodeConfig, selfId, primaryTracker, raftDriver } = this.#options
    const toVoter = (id: MemberId) => ({
      node: members.get(id)?.node ?? null,
      alive: failureDetector.alive(id),
    })
    return {
      self: nodeConfig.node,
      isMember: members.selfIsMember(),
      isRemoved: members.isRemoved(selfId),
      isHandingOver: members.isRemoved(selfId) && !this.#options.replication.isSettled(),
      refusal: members.refusal() ?? this.#options.links.explainIsolation(),
      hold: this.#options.holdMonitor.findCause(),
      upgradeWait: this.#options.upgrades.explainWait(),
      primary: this.#primaryAddress()?.node ?? null,
      voters: primaryTracker.voters().map(toVoter),
      eligible: members.list().flatMap(({ id, eligible }) => (eligible ? [toVoter(id)] : [])),
      fault: raftDriver.unfitReason,
      siblings: this.#options.siblings.nodes(),
      members: members.list().map((member) => this.#toMemberState(member)),
      cutLinks: this.#options.links.cutLinks(),
      bucket: this.#options.bucketPeers.status(),
      unsharedBackups: this.#options.backupDirectory.listUnshared(),
      abandoned: this.#options.bucketPeers.listAbandoned(),
      backupDamage: this.#options.backupDamage.latest(),
      added: this.#options.troubles.list(),
      doubtedDates: this.#findDoubtedDates(),
    }
  }

  #findDoubtedDates(): HealthInput['doubtedDates'] {
    const { clusterTime, clock, failureDetector, primaryTracker } = this.#options
    const primary = primaryTracker.primary()
    if (!clusterTime.calendar().isDoubted || primary === null) return undefined
    const toDate = (atMs: number): string => formatInstant(atMs).slice(0, 10)
    const wallMs = failureDetector.readWallMs(primary.id) ?? clock.wallMs()
    return { calendar: toDate(getTrustedMs(clusterTime)), clock: toDate(wallMs) }
  }

  #toMemberState(member: MemberRecord): MemberState {
    const { failureDetector, replication } = this.#options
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
      backlogs:
        heartbeat === null || trouble === 'starting' ? null : replication.describe(heartbeat.backlogs),
    }
  }

  /** Returns the result of `/readyz`. A missing primary does not make a node unready. */
  ready(): { ready: boolean; reason: string; isRemoved: boolean } {
    const { readiness, members, selfId } = this.#options
    const reason = readiness.ingressReason()
    return { ready: reason === null, reason: reason ?? 'ready', isRemoved: members.isRemoved(selfId) }
  }

  #primaryAddress(): NodeAddress | null {
    const primary = this.#options.primaryTracker.primaryForClients()
    return primary === null ? null : this.#options.members.address(primary)
  }
}
