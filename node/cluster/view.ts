/** The answers of `/api/cluster` and `/readyz`: this node, and the others as it has heard of them. */
import type { Environment } from '../kit/environment.ts'
import type { Consensus } from '../log/driver.ts'
import type { LinkMonitor } from './links.ts'
import type { Voting } from './primary.ts'
import type { Readiness } from './readiness.ts'
import type { ClusterRows } from './members-table.ts'
import type { Members } from './members.ts'
import type { Presence, PresenceInfo } from './presence.ts'
import type { MemberId, NodeName } from '../kit/ids.ts'
import type { MemberRecord, NodeAddress } from './member.ts'
import type { SiblingWatch } from './timelines/siblings.ts'
import { capacityInUse } from './capacity/overload.ts'
import type { Backlog } from './backlog.ts'
import type { Replication } from './replication.ts'
import { findPulling } from './operators/replication-rules.ts'
import { collectReports, conditionOf, troublesOf } from './operators/condition-rules.ts'
import type { Condition, MemberState, Trouble, Voter } from './operators/condition-rules.ts'

/** Shown for a member that this node has not heard since it started. */
export const neverHeardMs = 2_147_483_647

export type MemberView = {
  node: NodeName
  peerId: string
  url: string
  eligible: boolean
  voter: boolean
  alive: boolean
  primary: boolean
  draining: boolean
  /** An administrator allowed a new node to take over its name. */
  replaceable: boolean
  capacity: number
  /** Null when the node was given none. */
  zone: string | null
  /** Less than `capacity` while the primary spares the member, because it was overloaded for minutes. */
  capacityInUse: number
  catalogVersion: number
  catalogDigest: string
  users: number
  carts: number
  undeliveredCarts: number
  underReplicatedCarts: number
  /** How long the oldest of them have been waiting; 0 when there is none. */
  oldestUndeliveredMs: number
  oldestUnderReplicatedMs: number
  /** What it lacks or has yet to hand over, as it last reported. Kinds of data with nothing to report are left out. */
  backlogs: readonly Backlog[]
  loadPercent: number
  lastSeenMs: number
  /** Its troubles, the worst first. */
  troubles: readonly Trouble[]
}

export type ClusterView = {
  node: NodeName
  term: number
  primary: NodeAddress | null
  leaseRemainingMs: number
  /** How the cluster is, as this node knows it. */
  condition: Condition
  commitIndex: number
  appliedIndex: number
  catalog: { version: number; digest: string }
  orders: { count: number; digest: string } | null
  /** This node lacks nothing that it can get, and has nothing left to hand over. */
  settled: boolean
  /** The live members that are still fetching data which may be on only one other member. */
  fetching: string[]
  /** Counts since this node started. */
  homes: { takeovers: number; migrations: number; merges: number }
  /** Why this node's copy is not to be relied on, or applies nothing more (also the reason of /readyz); else null. */
  halted: string | null
  members: MemberView[]
}

type ClusterViewOptions = Environment & {
  shop: ClusterRows
  members: Members
  presence: Presence
  links: Pick<LinkMonitor, 'cutLinks'>
  voting: Voting
  consensus: Consensus
  readiness: Readiness
  replication: Pick<Replication, 'isSettled'>
  siblings: Pick<SiblingWatch, 'nodes'>
  halted: () => string | null
}

export class ClusterReads {
  readonly #options: ClusterViewOptions

  constructor(options: ClusterViewOptions) {
    this.#options = options
  }

  view(): ClusterView {
    const { settings, selfId, shop, members, counters, voting, consensus } = this.#options
    const voters = voting.voters()
    const primary = voting.primaryToTell()
    const { count, digest } = shop.orders.state()
    return {
      node: settings.node,
      term: voting.primary()?.term ?? voting.newestTerm(),
      primary: primary === null ? null : members.address(primary),
      leaseRemainingMs: Math.round(consensus.leaseRemainingMs()),
      condition: this.condition(),
      commitIndex: consensus.raft.commitIndex,
      appliedIndex: consensus.appliedIndex,
      catalog: shop.versions.current(),
      orders: voters.includes(selfId) ? { count, digest } : null,
      settled: this.#options.replication.isSettled(),
      fetching: findPulling(collectReports(members.list().map((member) => this.#stateOf(member)))).map(
        ({ node }) => node,
      ),
      homes: {
        takeovers: counters.value('takeovers_total'),
        migrations: counters.value('migrations_total'),
        merges: counters.value('cart_merges_total'),
      },
      halted: this.#options.halted(),
      members: members
        .list()
        .map((member) => this.member(member.id) as MemberView)
        .sort((a, b) => a.node.localeCompare(b.node, 'en', { numeric: true })),
    }
  }

  /** One row of the view; null for a node that is no member. */
  member(id: MemberId): MemberView | null {
    const { members, presence } = this.#options
    const member = members.get(id)
    if (member === null) return null
    const info: PresenceInfo | null = presence.get(id)
    const lastSeenMs = presence.lastSeenMs(id)
    const view = {
      node: member.node,
      peerId: member.id,
      url: member.url,
      eligible: member.eligible,
      voter: this.#options.voting.voters().includes(id),
      alive: presence.alive(id),
      primary: this.#options.voting.primaryToTell() === id,
      draining: member.draining || (info?.draining ?? false),
      replaceable: member.replaceable === true,
      capacity: member.capacity,
      zone: member.zone ?? null,
      capacityInUse: capacityInUse(member),
      catalogVersion: info?.catalogVersion ?? 0,
      catalogDigest: info?.catalogDigest ?? '',
      users: info?.users ?? 0,
      carts: info?.carts ?? 0,
      undeliveredCarts: info?.undeliveredCarts ?? 0,
      underReplicatedCarts: info?.underReplicatedCarts ?? 0,
      oldestUndeliveredMs: info?.oldestUndeliveredMs ?? 0,
      oldestUnderReplicatedMs: info?.oldestUnderReplicatedMs ?? 0,
      backlogs: info?.backlogs ?? [],
      loadPercent: Math.round(info?.loadPercent ?? 0),
      lastSeenMs: lastSeenMs === null || !Number.isFinite(lastSeenMs) ? neverHeardMs : Math.round(lastSeenMs),
    }
    return { ...view, troubles: troublesOf(this.#stateOf(member)) }
  }

  /** How the cluster is, and whether orders can be decided. */
  condition(): Condition {
    const { members, presence, settings, selfId, voting, consensus } = this.#options
    const voterOf = (id: MemberId): Voter => ({
      node: members.get(id)?.node ?? null,
      alive: presence.alive(id),
    })
    return conditionOf({
      self: settings.node,
      isMember: members.selfIsMember(),
      isRemoved: members.isRemoved(selfId),
      isHandingOver: members.isRemoved(selfId) && !this.#options.replication.isSettled(),
      refusal: members.refusal(),
      primary: this.primaryAddress()?.node ?? null,
      voters: voting.voters().map(voterOf),
      eligible: members.list().flatMap(({ id, eligible }) => (eligible ? [voterOf(id)] : [])),
      fault: consensus.fault,
      siblings: this.#options.siblings.nodes(),
      members: members.list().map((member) => this.#stateOf(member)),
      cutLinks: this.#options.links.cutLinks(),
    })
  }

  #stateOf(member: MemberRecord): MemberState {
    const { presence } = this.#options
    const said = presence.lastSaid(member.id)
    return {
      node: member.node,
      absence: presence.absence(member.id),
      trouble: said?.report.trouble ?? null,
      thinCarts: said?.underReplicatedCarts ?? 0,
      oldestThinMs: said?.oldestUnderReplicatedMs ?? 0,
      isOverloaded: capacityInUse(member) < member.capacity,
      backlogs: said === null || said.report.trouble === 'starting' ? null : said.backlogs,
    }
  }

  /** `/readyz`: a member that listens and has the highest catalog version it heard of. A missing primary is no reason. */
  ready(): { ready: boolean; reason: string } {
    const reason = this.#options.readiness.reason()
    return { ready: reason === null, reason: reason ?? 'ready' }
  }

  primaryAddress(): NodeAddress | null {
    const primary = this.#options.voting.primaryToTell()
    return primary === null ? null : this.#options.members.address(primary)
  }
}
