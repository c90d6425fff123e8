/** The member list. Voters read it from the log. Other nodes take the newest list, by log index, from any member. */
import type { Environment } from '../kit/environment.ts'
import type { Consensus } from '../log/driver.ts'
import type { ClusterStores, Placement } from './members-table.ts'
import { Signal } from '../kit/signal.ts'
import { Acceptance } from './joining/acceptance.ts'
import { ListSources } from './joining/list-sources.ts'
import type { MemberRecord, NodeAddress } from './member.ts'
import type { MemberList } from './messages.ts'
import type { Peers } from '../network/peers.ts'
import type { Transport } from '../network/port.ts'
import type { Settings } from '../kit/settings.ts'
import { StoreFailure, isFault } from '../kit/faults.ts'
import type { LogIndex, MemberId, NodeName } from '../kit/ids.ts'
import type { LogClock } from '../log/log-clock.ts'
import { legacyCurrency } from '../kit/currencies.ts'
import type { Currency } from '../kit/currencies.ts'

const memberListTimeoutMs = 1_500
/** A node without an answer serves carts as incomplete, so it asks again soon. */
const askAgainMs = 1_000
/** The newer list is announced within 30 ms, and once a second. */
const farewellMs = 1_500

type MembersOptions = Environment & {
  settings: Pick<Settings, 'node'>
  logTime: Pick<LogClock, 'introduced'>
  transport: Transport
  stores: ClusterStores
  peers: Pick<Peers, 'ask' | 'connected'>
  consensus: Pick<Consensus, 'applied'>
}

export class Members {
  readonly #options: MembersOptions
  /** The list has changed. */
  readonly changed = new Signal()
  /** A member said what it knows, in answer to this node. */
  readonly heard = new Signal<[list: MemberList]>()
  /** Peers at the addresses of `--join`. */
  #vouchedFor: ReadonlySet<MemberId> = new Set()
  readonly #sources: ListSources
  readonly #acceptance: Acceptance
  /** Newest list known: the own rows, or a newer one from a peer that the log has not brought here yet. */
  #version: LogIndex = 0
  #members: readonly MemberRecord[] = []
  #placements: readonly Placement[] = []
  #byId = new Map<MemberId, MemberRecord>()
  #removed = new Set<MemberId>()
  #currency: Currency | null
  #fetching: Promise<void> | null = null
  /** A member was just removed, and will be refused in a moment. */
  #refusing = false
  #hasHeard = false

  constructor(options: MembersOptions) {
    this.#options = options
    this.#currency = options.stores.shop.members.currencyWithDigits()
    const isVouchedFor = (peer: MemberId): boolean => this.#vouchedFor.has(peer)
    this.#sources = new ListSources({ ...options, members: () => this.#members, isVouchedFor })
    this.#acceptance = new Acceptance({ ...options, members: () => this.#members })
    options.consensus.applied.on((batch) => {
      if (batch.some(({ outcome }) => outcome?.membersChanged === true)) this.refresh()
    })
    options.stores.shop.replaced.on(() => this.refresh())
    options.peers.connected.on(({ id }) => this.#introduce(id))
  }

  start(): void {
    this.refresh()
    this.#acceptance.start()
  }

  vouchFor(peers: readonly MemberId[]): void {
    this.#vouchedFor = new Set(peers)
  }

  version(): LogIndex {
    return this.#version
  }

  list(): readonly MemberRecord[] {
    return this.#members
  }

  /** The list by which carts are placed, then the earlier ones that still matter. */
  placements(): readonly Placement[] {
    return this.#placements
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

  /** This node is in the list. */
  selfIsMember(): boolean {
    return this.#byId.has(this.#options.selfId)
  }

  /** Why no member accepts this node; null when one does, and when nobody has answered. */
  refusal(): string | null {
    return this.#acceptance.refusal()
  }

  /** Returns the shop's currency, or null while this node knows no cluster. */
  currency(): Currency | null {
    return this.#currency
  }

  /** Reads the own rows again after applying or installing something. */
  refresh(): void {
    const tables = this.#options.stores.shop
    this.#currency = tables.members.currencyWithDigits() ?? this.#currency
    if (tables.members.version() <= this.#version && this.#version > 0) return
    this.#adopt({
      membersVersion: tables.members.version(),
      members: tables.members.all(),
      removed: tables.members.removed(),
      placements: tables.members.placements(),
    })
  }

  #adopt({
    membersVersion,
    members,
    removed,
    placements,
  }: Pick<MemberList, 'membersVersion' | 'members' | 'removed'> & {
    placements: readonly Placement[]
  }): void {
    const isFirst = this.#version === 0
    const isNews = !isFirst && removed.some((id) => !this.#removed.has(id))
    this.#version = membersVersion
    this.#members = members
    this.#placements = placements
    this.#byId = new Map(members.map((member) => [member.id, member]))
    this.#removed = new Set(removed)
    const others = members.filter((member) => member.id !== this.#options.selfId)
    if (isNews) this.#refuseSoon()
    else if (!this.#refusing) this.#options.transport.setRemoved(removed)
    this.#options.transport.setPeers(others.map(({ id, p2p }) => ({ id, p2p })))
    if (this.#removed.has(this.#options.selfId)) {
      this.#options.logger.error(
        { node: this.#options.settings.node },
        'this node was removed from the cluster; stop it',
      )
    }
    this.changed.tell()
  }

  /**
   * A removed member keeps its connections for a moment, so that it can fetch the newer list. It must learn of its removal, or
   * it goes on serving carts that no other member has. One that was away asks for the list when it comes back.
   */
  #refuseSoon(): void {
    if (this.#refusing) return
    this.#refusing = true
    this.#options.clock.timer(farewellMs, () => {
      this.#refusing = false
      this.#options.transport.setRemoved([...this.#removed])
    })
  }

  /** A list from a peer: taken when it is newer by log index. Kept on disk unless the log will bring it. */
  take(list: MemberList): void {
    this.#options.logTime.introduced(list.logTimeMs)
    if (list.membersVersion <= this.#version) return
    const { shop } = this.#options.stores
    if (shop.feed() !== 'log') {
      shop.transaction((tables) => {
        if (tables.members.currency() === null) tables.members.setCurrency(list.currency, list.currencyDigits)
        const present = new Set(list.members.map((member) => member.id))
        for (const member of tables.members.all())
          if (!present.has(member.id)) tables.members.remove(member.id)
        const known = new Set(tables.members.removed())
        for (const id of list.removed) if (!known.has(id)) tables.members.remove(id)
        for (const member of list.members) tables.members.put(member)
        tables.members.setVersion(list.membersVersion)
        tables.members.setPlacements(list.placements)
      })
    }
    this.#currency ??= {
      code: list.currency,
      digits: list.currencyDigits ?? legacyCurrency(list.currency).digits,
    }
    this.#adopt(list)
  }

  /**
   * A peer named a version of the list. A newer one is fetched there, or from a member. Never fails, because the next
   * announcement tries again.
   */
  async learn(version: LogIndex, from: MemberId): Promise<void> {
    if (version <= this.#version || from === this.#options.selfId) return
    const source = this.#sources.for(from)
    if (source === null) return
    this.#fetching ??= this.#fetch(source).finally(() => {
      this.#fetching = null
    })
    await this.#fetching
  }

  async #fetch(source: MemberId): Promise<void> {
    const { peers, logger, clock } = this.#options
    try {
      this.take(await peers.ask(source, { kind: 'members' }, { timeoutMs: memberListTimeoutMs }))
    } catch (error) {
      // A failed disk ends the node by itself.
      if (!clock.isStopped && !isFault(error) && !(error instanceof StoreFailure)) throw error
      logger.debug({ source, reason: String(error) }, 'the member list could not be fetched')
    }
  }

  /** Those that were removed for good. */
  removed(): MemberId[] {
    return [...this.#removed]
  }

  /**
   * Asks a new peer for its member list. Gossip would bring it within a second or two, but a node that starts should not wait
   * for that, and one that was away may not know the new members.
   */
  #introduce(peer: MemberId): void {
    if (this.#options.stores.log.identity().clusterId === null) return
    this.#sources.whenKnown(peer, (source) => this.#ask(source))
  }

  #ask(peer: MemberId): void {
    this.#options.peers
      .ask(peer, { kind: 'members', knownVersion: this.#version }, { timeoutMs: memberListTimeoutMs })
      .then((list) => {
        if (this.#options.clock.isStopped) return
        this.#hasHeard = true
        this.heard.tell(list)
        this.take(list)
      })
      .catch((error: unknown) => {
        // A failed disk ends the node by itself (StoreFailure).
        if (!this.#options.clock.isStopped && !isFault(error) && !(error instanceof StoreFailure)) throw error
        this.#options.logger.debug(
          { peer, reason: String(error) },
          'a peer did not say what it knows, or there is no space for it; gossip will',
        )
        this.#askAgain(peer)
      })
  }

  #askAgain(peer: MemberId): void {
    const { clock, transport } = this.#options
    clock.timer(askAgainMs, () => {
      if (!this.#hasHeard && transport.connected().some(({ id }) => id === peer)) this.#introduce(peer)
    })
  }

  /** Another member has told its list since this node started. */
  hasHeard(): boolean {
    return this.#hasHeard
  }

  /** This node knows of changes while it was down: another member has told its list, or there is no other member. */
  isCurrent(): boolean {
    return this.#hasHeard || this.#members.every(({ id }) => id === this.#options.selfId)
  }
}
