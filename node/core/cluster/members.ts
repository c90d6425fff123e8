import type { ClusterClock } from '#node/core/log/cluster-clock.ts'
import type { RaftDriver } from '#node/core/log/driver.ts'
import type { ClusterLevel } from '#node/core/log/feature-level.ts'
import { collectEffects } from '#node/core/log/outcome.ts'
import type { Transport } from '#node/core/network/port.ts'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import { Emitter } from '#util/emitter.ts'
import type { Environment } from '#util/environment.ts'
import { StorageError, isSoukError } from '#util/errors.ts'
import type { LogIndex, MemberId, NodeName } from '#util/ids.ts'
import { membersChanged } from './commands.ts'
import { RejectionMonitor } from './joining/rejection-monitor.ts'
import { TrustedSources } from './joining/trusted-sources.ts'
import type { MemberRecord, NodeAddress } from './member.ts'
import type { Placement, ClusterStores } from './members-table.ts'
import { membersRpc, type MemberList } from './messages.ts'
import type { Hold } from './timelines/hold.ts'

const memberListTimeoutMs = 1_500
/**
 * The delay before requesting a peer's member list again. It is short because a node needs the list to know
 * which members store a user's data, and so whether it has read all of that data.
 */
const retryDelayMs = 1_000
/**
 * How long a removed member may stay connected, so that it can learn of its removal from the primary's
 * announcements.
 */
const removalGraceMs = 1_500

type KnownList = Pick<MemberList, 'membersVersion' | 'members' | 'removed' | 'clusterLevel'> & {
  placements: readonly Placement[]
}

type MembersOptions = Environment & {
  clusterTime: ClusterClock
  hold: Hold
  raftDriver: RaftDriver
  rpc: RpcRouter
  stores: ClusterStores
  transport: Transport
}

/** The member list. Voters read it from the log; non-voters fetch the newest version from any member. */
export class Members {
  readonly #options: MembersOptions
  /**
   * Emitted when the member list has changed. A list received from a peer includes the fields that modules
   * added.
   */
  readonly changed = new Emitter<[list: object]>()
  /** Emitted when a newly connected peer has responded with its member list. */
  readonly received = new Emitter<[list: MemberList]>()
  /**
   * The peers at `--join` addresses. This node accepts a member list from them even if they are not known
   * members.
   */
  #trusted: ReadonlySet<MemberId> = new Set()
  readonly #sources: TrustedSources
  readonly #rejections: RejectionMonitor
  /** Version of the newest known list, which may come from a peer and be ahead of the local rows. */
  #version: LogIndex = 0
  #members: readonly MemberRecord[] = []
  #placements: readonly Placement[] = []
  #clusterLevel: ClusterLevel | null = null
  #byId = new Map<MemberId, MemberRecord>()
  #removed = new Set<MemberId>()
  #fetching: Promise<unknown> | null = null
  /** True while a removed member may stay connected to learn of its removal. */
  #isRejectionPending = false
  #hasReceivedList = false

  constructor(options: MembersOptions) {
    this.#options = options
    const isTrusted = (peer: MemberId): boolean => this.#trusted.has(peer)
    this.#sources = new TrustedSources({ ...options, members: () => this.#members, isTrusted })
    this.#rejections = new RejectionMonitor({ ...options, members: () => this.#members })
    options.raftDriver.applied.on((batch) => {
      if (collectEffects(batch, membersChanged).length > 0) this.refresh()
    })
    options.stores.shop.replaced.on(() => this.refresh())
    options.rpc.connected.on(({ id }) => this.#syncWith(id))
  }

  start(): void {
    this.refresh()
    this.#rejections.start()
  }

  /** Sets the peers at `--join` addresses, whose member lists are trusted. */
  trust(peers: readonly MemberId[]): void {
    this.#trusted = new Set(peers)
  }

  version(): LogIndex {
    return this.#version
  }

  list(): readonly MemberRecord[] {
    return this.#members
  }

  /**
   * Returns the member lists from which users' server sets (the replicas of their data) are computed: the
   * current list, then earlier lists whose replicas may still hold data.
   */
  placements(): readonly Placement[] {
    return this.#placements
  }

  /**
   * Returns the cluster's feature level, which is stored with the member list. Returns null if this node has
   * no member list yet.
   */
  clusterLevel(): ClusterLevel | null {
    return this.#clusterLevel
  }

  get(id: MemberId): MemberRecord | null {
    return this.#byId.get(id) ?? null
  }

  byName(node: NodeName): MemberRecord | null {
    return this.#members.find((member) => member.node === node) ?? null
  }

  isRemoved(id: MemberId): boolean {
    return this.#removed.has(id)
  }

  address(id: MemberId): NodeAddress | null {
    const member = this.#byId.get(id)
    return member === undefined ? null : { node: member.node, url: member.url }
  }

  selfIsMember(): boolean {
    return this.#byId.has(this.#options.selfId)
  }

  /** Returns why all reachable members reject this node, or null if one accepts it or none is reachable. */
  refusal(): string | null {
    return this.#rejections.refusal()
  }

  /** Reloads the list from `shop.db`, after a command was applied or a snapshot installed. */
  refresh(): void {
    const tables = this.#options.stores.shop
    if (tables.members.version() <= this.#version && this.#version > 0) return
    this.#setList({
      membersVersion: tables.members.version(),
      members: tables.members.all(),
      removed: tables.members.removed(),
      placements: tables.members.placements(),
      clusterLevel: tables.clusterLevel(),
    })
  }

  #setList(list: KnownList): void {
    const { membersVersion, members, removed, placements } = list
    const isFirst = this.#version === 0
    const hasNewRemoval = !isFirst && removed.some((id) => !this.#removed.has(id))
    this.#version = membersVersion
    this.#members = members
    this.#placements = placements
    this.#clusterLevel = list.clusterLevel
    this.#byId = new Map(members.map((member) => [member.id, member]))
    this.#removed = new Set(removed)
    const others = members.filter((member) => member.id !== this.#options.selfId)
    if (hasNewRemoval) this.#rejectRemovedSoon()
    else if (!this.#isRejectionPending) this.#options.transport.setRemoved(removed)
    this.#options.transport.setPeers(others.map(({ id, p2p }) => ({ id, p2p })))
    const { selfId, logger, nodeConfig } = this.#options
    if (this.#removed.has(selfId))
      logger.error({ node: nodeConfig.node }, 'this node was removed from the cluster; stop it')
    this.changed.emit(list)
  }

  /**
   * Starts rejecting connections from removed members, after a grace period in which they can fetch the new
   * member list. A removed member must learn of its removal, or it keeps accepting writes that no other
   * member has. If it is offline during the grace period, it fetches the list when it reconnects.
   */
  #rejectRemovedSoon(): void {
    if (this.#isRejectionPending) return
    this.#isRejectionPending = true
    this.#options.clock.timer(removalGraceMs, () => {
      this.#isRejectionPending = false
      this.#options.transport.setRemoved([...this.#removed])
    })
  }

  /**
   * Adopts a peer's list if its version is newer. Non-voters also persist it; voters get it through the log.
   */
  adopt(list: MemberList): void {
    this.#options.clusterTime.initialize(list.clusterTimeMs)
    if (list.membersVersion <= this.#version) return
    const { shop } = this.#options.stores
    if (shop.replicationMode() !== 'log') {
      shop.transaction((tables) => {
        tables.members.storing.emit(list)
        const present = new Set(list.members.map((member) => member.id))
        for (const member of tables.members.all())
          if (!present.has(member.id)) tables.members.remove(member.id)
        const known = new Set(tables.members.removed())
        for (const id of list.removed) if (!known.has(id)) tables.members.remove(id)
        for (const member of list.members) tables.members.put(member)
        tables.members.setVersion(list.membersVersion)
        tables.members.setPlacements(list.placements)
        tables.setClusterLevel(list.clusterLevel)
      })
    }
    this.#setList(list)
  }

  /**
   * Fetches the list from `from` or another trusted peer if `version` is newer. Ignores network and disk
   * errors, because the next announcement triggers a retry.
   */
  async learn(version: LogIndex, from: MemberId): Promise<void> {
    if (version <= this.#version || from === this.#options.selfId) return
    const source = this.#sources.choose(from)
    if (source === null) return
    this.#fetching ??= this.#fetch(source, {}, (list) => this.adopt(list)).finally(() => {
      this.#fetching = null
    })
    await this.#fetching
  }

  /** Requests a peer's list and passes it to `use`. Returns false after a network or disk error. */
  async #fetch(
    source: MemberId,
    request: { knownVersion?: LogIndex },
    use: (list: MemberList) => void,
  ): Promise<boolean> {
    const { rpc, logger, clock } = this.#options
    try {
      use(await rpc.request(source, membersRpc, request, { timeoutMs: memberListTimeoutMs }))
      return true
    } catch (error) {
      // Don't rethrow a StorageError: the storage layer already shuts the node down.
      if (!clock.isStopped && !isSoukError(error) && !(error instanceof StorageError)) throw error
      logger.debug({ source, reason: String(error) }, 'could not fetch or store a peer’s member list')
      return false
    }
  }

  /** Returns the ids of all permanently removed members. */
  removed(): MemberId[] {
    return [...this.#removed]
  }

  /**
   * Fetches the member list when a peer connects. Waiting for gossip would delay startup by a second or two,
   * and a node that was offline may not know the members that send the gossip.
   */
  #syncWith(peer: MemberId): void {
    if (this.#options.stores.log.identity().clusterId === null) return
    this.#sources.whenAvailable(peer, (source) => void this.#requestList(source))
  }

  async #requestList(peer: MemberId): Promise<void> {
    const { clock, transport } = this.#options
    const isFetched = await this.#fetch(peer, { knownVersion: this.#version }, (list) => {
      if (clock.isStopped) return
      this.#hasReceivedList = true
      this.received.emit(list)
      this.adopt(list)
    })
    if (isFetched) return
    clock.timer(retryDelayMs, () => {
      if (!this.#hasReceivedList && transport.connected().some(({ id }) => id === peer)) this.#syncWith(peer)
    })
  }

  /** Returns whether another member has sent its list since this node started. */
  hasReceivedList(): boolean {
    return this.#hasReceivedList
  }

  /** Returns whether this node has received a list since it started, or is the only member. */
  isCurrent(): boolean {
    return this.#hasReceivedList || this.#members.every(({ id }) => id === this.#options.selfId)
  }
}
