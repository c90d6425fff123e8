/** Which members are alive, as far as this node can tell. A hint, never a proof. */
import type { Environment } from '../kit/environment.ts'
import { emptyDigest } from '../kit/digest.ts'
import type { Consensus } from '../log/driver.ts'
import type { Peers } from '../network/peers.ts'
import type { ClusterStores } from './members-table.ts'
import { Signal } from '../kit/signal.ts'
import { untilBeatMs } from '../kit/waits.ts'
import type { Members } from './members.ts'
import type { CatalogVersion, Digest, LogIndex, MemberId } from '../kit/ids.ts'
import type { GossipMessage, GossipVerdict } from '../network/messages.ts'
import type { PeerInfo, Transport } from '../network/port.ts'
import type { Backlog } from './backlog.ts'
import type { Lives } from './lives/lives.ts'
import type { Absence } from './operators/condition-rules.ts'
import type { SelfReport } from './operators/event.ts'
import type { Vitals } from './operators/vitals.ts'

/** Load and liveness travel once a second. */
const presenceIntervalMs = 1_000
/** Above this many members the interval grows with their number. Otherwise heartbeats alone keep two cores busy at 25. */
const membersAtFullRate = 10
/** Missed heartbeats after which a silent member counts as dead: three, so that one lost message is no death. */
const missedBeatsMax = 3.2
/** After this long a node that has started has heard of every live member, so silence means death. */
const allHeardAfterMs = 5_000
/** The wait before a port that did not refuse is asked again. */
const probeAgainDelayMs = 500

/** Members versions up to which a member's carts are in their sets (homes/settling.ts). */
export type PlacementVersions = {
  readonly placedVersion: LogIndex
  readonly settledVersion: LogIndex
}

export type PresenceInfo = PlacementVersions & {
  readonly member: MemberId
  readonly draining: boolean
  readonly users: number
  readonly carts: number
  readonly undeliveredCarts: number
  readonly underReplicatedCarts: number
  readonly oldestUndeliveredMs: number
  readonly oldestUnderReplicatedMs: number
  readonly loadPercent: number
  readonly catalogVersion: CatalogVersion
  readonly catalogDigest: Digest
  readonly backups?: NonNullable<GossipMessage<'presence'>['backups']>
  /** Absent for a member of an earlier release. */
  readonly backlogs?: Backlog[]
  readonly imageCursor?: string
  readonly siblings?: string[]
  /** Members to which its direct link has failed. */
  readonly unreachable?: MemberId[]
  readonly report: SelfReport
  /** Null when it has not said. */
  readonly vitals: Vitals | null
  /** Monotonic time at which this node last heard from it. */
  readonly heardAtMs: number
}

type Seen = {
  info: PresenceInfo | null
  alive: boolean
  heardAtMs: number
  starts: number
  sequence: number
  /** It said that it is leaving, so later messages of this life don't make it alive again. */
  stopping: boolean
  /** Its port refuses: the process has ended. */
  isGone: boolean
}

/** The node's own presence. Each room adds its part. */
type OwnPresence = Omit<PresenceInfo, 'member' | 'heardAtMs'>
const quiet: SelfReport = {
  trouble: null,
  standstills: 0,
  lastStandstillMs: 0,
  repairs: 0,
  failedBackups: 0,
  handedOverTerm: 0,
}
const nothingSaid: OwnPresence = {
  draining: false,
  users: 0,
  carts: 0,
  undeliveredCarts: 0,
  underReplicatedCarts: 0,
  oldestUndeliveredMs: 0,
  oldestUnderReplicatedMs: 0,
  placedVersion: 0,
  settledVersion: 0,
  loadPercent: 0,
  catalogVersion: 0,
  catalogDigest: emptyDigest,
  report: quiet,
  vitals: null,
}

export type PresenceOptions = Environment & {
  stores: ClusterStores
  lives: Lives
  transport: Transport
  members: Pick<Members, 'get' | 'isRemoved' | 'list' | 'selfIsMember' | 'version'>
  peers: Pick<Peers, 'connected' | 'disconnected' | 'hear'>
  consensus: Pick<Consensus, 'input'>
}

export class Presence {
  readonly #options: PresenceOptions
  /** A newer message of a member arrived. */
  readonly heard = new Signal<[message: GossipMessage<'presence'>, from: MemberId]>()
  readonly #parts: (() => Partial<OwnPresence>)[] = []
  readonly #seen = new Map<MemberId, Seen>()
  /** A member came to life, or died. */
  readonly changed = new Signal<[member: MemberId, alive: boolean]>()
  readonly #startedAtMs: number
  #sequence = 0
  #lastOwn: OwnPresence | null = null
  #beatDueMs = Number.POSITIVE_INFINITY

  constructor(options: PresenceOptions) {
    this.#options = options
    this.#startedAtMs = options.clock.monotonicMs()
    options.peers.connected.on((peer) => this.#peerConnected(peer))
    options.peers.disconnected.on((peer) => this.#probe(peer))
    options.peers.hear('presence', (message, from) => this.#hear(message, from))
  }

  /** Adds a room's part to the node's own presence. */
  says(part: () => Partial<OwnPresence>): void {
    this.#parts.push(part)
  }

  #own(): OwnPresence {
    return Object.assign({}, nothingSaid, ...this.#parts.map((part) => part()))
  }

  start(): void {
    this.#beat()
  }

  /** Self is always alive. */
  alive(id: MemberId): boolean {
    return id === this.#options.selfId || (this.#seen.get(id)?.alive ?? false)
  }

  /** Why a member is not there; null when it is, or when this node can't have heard of it yet. */
  absence(id: MemberId): Absence | null {
    if (this.alive(id)) return null
    const seen = this.#seen.get(id)
    if (seen?.stopping === true) return 'stopped'
    if (seen?.isGone === true) return 'dead'
    return (seen?.starts ?? 0) > 0 || this.hasHeardAll() ? 'silent' : null
  }

  /** This node has been up for long enough to have heard of every live member. */
  hasHeardAll(): boolean {
    return this.#options.clock.monotonicMs() - this.#startedAtMs > allHeardAfterMs
  }

  get(id: MemberId): PresenceInfo | null {
    if (id === this.#options.selfId) return this.#ownInfo()
    return this.#seen.get(id)?.info ?? null
  }

  /** The same as the member said it last, also of this node itself: costs nothing, and is a second old at most. */
  lastSaid(id: MemberId): OwnPresence | null {
    return id === this.#options.selfId ? this.#lastOwn : (this.#seen.get(id)?.info ?? null)
  }

  /** Age of the last word from a member; null when nothing was heard in this life. */
  lastSeenMs(id: MemberId): number | null {
    if (id === this.#options.selfId) return 0
    const seen = this.#seen.get(id)
    return seen === undefined ? null : Math.max(0, this.#options.clock.monotonicMs() - seen.heardAtMs)
  }

  /** Sends the node's own presence now. */
  announce(): void {
    this.#say({})
  }

  /**
   * The last message of a life that ends by itself. `isCopy`: it should never have been. Each peer gets its own, because what
   * goes through others may come after the connection has closed, and is no member's word then.
   */
  sayGoodbye({ isCopy }: { isCopy: boolean }): void {
    for (const { id } of this.#options.transport.connected()) this.#say({ stopping: true, isCopy, to: id })
  }

  #say({
    stopping = false,
    isCopy = false,
    to,
  }: {
    stopping?: boolean
    isCopy?: boolean
    to?: MemberId
  }): void {
    if (!this.#options.members.selfIsMember()) return
    const { selfId, stores, transport } = this.#options
    const { starts, id: life, age } = stores.log.life()
    this.#sequence += 1
    this.#lastOwn = this.#own()
    const { report, ...own } = this.#lastOwn
    const isQuiet = Object.values(report).every((value) => value === null || value === 0)
    const message = {
      member: selfId,
      starts,
      life,
      age,
      sequence: this.#sequence,
      stopping,
      ...(isCopy ? { isCopy } : {}),
      membersVersion: this.#options.members.version(),
      ...own,
      ...(isQuiet ? {} : { report }),
    }
    transport.publish('presence', message, to)
  }

  #peerConnected(peer: PeerInfo): void {
    const seen = this.#entry(peer.id)
    if (peer.hello.starts > seen.starts) {
      // A newer life said hello, so the old one has lost its memory, and with it any lease.
      if (seen.starts > 0) this.#isGone(peer.id)
      seen.starts = peer.hello.starts
      // The new life counts its messages from 1 again.
      seen.sequence = -1
    }
    seen.stopping = false
    seen.heardAtMs = this.#options.clock.monotonicMs()
    this.#set(peer.id, seen, true)
    // The others know it already. In a large cluster that starts, it would be most of all messages.
    this.#say({ to: peer.id })
  }

  /** Any message from a member shows that it is alive. */
  touch(from: MemberId): void {
    const seen = this.#seen.get(from)
    if (seen === undefined || seen.stopping) return
    seen.heardAtMs = this.#options.clock.monotonicMs()
    this.#set(from, seen, true)
  }

  #hear(message: GossipMessage<'presence'>, from: MemberId): GossipVerdict {
    if (message.member !== from) return 'reject'
    if (this.#options.members.isRemoved(from)) return 'reject'
    if (this.#options.members.get(from) === null) return 'ignore'
    const seen = this.#entry(from)
    const stale =
      message.starts < seen.starts || (message.starts === seen.starts && message.sequence <= seen.sequence)
    if (stale) return 'ignore'
    seen.starts = message.starts
    seen.sequence = message.sequence
    seen.stopping = message.stopping
    seen.heardAtMs = this.#options.clock.monotonicMs()
    seen.info = infoOf(message, seen.heardAtMs, seen.info)
    this.#set(from, seen, !message.stopping)
    this.#options.lives.heard(from, message)
    this.heard.tell(message, from)
    return 'accept'
  }

  #entry(id: MemberId): Seen {
    const known = this.#seen.get(id)
    if (known !== undefined) return known
    const fresh: Seen = {
      info: null,
      alive: false,
      heardAtMs: Number.NEGATIVE_INFINITY,
      starts: 0,
      sequence: -1,
      stopping: false,
      isGone: false,
    }
    this.#seen.set(id, fresh)
    return fresh
  }

  #set(id: MemberId, seen: Seen, alive: boolean): void {
    if (alive) seen.isGone = false
    if (seen.alive === alive) return
    seen.alive = alive
    this.changed.tell(id, alive)
  }

  /** The member's process is proved to be gone: its port refuses, or a newer life of it said hello. */
  #isGone(member: MemberId): void {
    this.#options.consensus.input({ kind: 'peer-gone', member })
  }

  #isConnected(id: MemberId): boolean {
    return this.#options.transport.connected().some((peer) => peer.id === id)
  }

  /**
   * The last connection closed. A refused port counts as the end of the process. If a firewall refused instead, the member is back
   * with its next heartbeat, and the other voters reject the pre-votes that this node sent meanwhile.
   */
  #probe(id: MemberId): void {
    const member = this.#options.members.get(id)
    if (member === null) return
    this.#options.transport.probe(member.p2p).then(
      (result) => {
        const seen = this.#entry(id)
        if (this.#options.clock.isStopped || this.#isConnected(id)) return
        if (result === 'refused') {
          seen.isGone = true
          this.#set(id, seen, false)
          this.#isGone(id)
        } else if (seen.alive) {
          this.#options.clock.timer(probeAgainDelayMs, () => {
            if (!this.#isConnected(id) && this.#entry(id).alive) this.#probe(id)
          })
        }
      },
      (error: unknown) => this.#options.logger.debug({ member: id, reason: String(error) }, 'a probe failed'),
    )
  }

  #beat(): void {
    this.#options.lives.growOlder()
    this.announce()
    const nowMs = this.#options.clock.monotonicMs()
    // While this process stood still it heard nobody, so that time does not count as silence.
    const intervalMs = this.#intervalMs()
    const stoodStillMs = Math.max(0, nowMs - this.#beatDueMs - intervalMs)
    this.#beatDueMs = nowMs + intervalMs
    for (const [id, seen] of this.#seen) {
      if (stoodStillMs > 0) seen.heardAtMs += stoodStillMs
      if (this.#options.members.get(id) === null) this.#seen.delete(id)
      else if (seen.alive && nowMs - seen.heardAtMs > missedBeatsMax * intervalMs) this.#set(id, seen, false)
    }
    this.#options.clock.timer(untilBeatMs(this.#options.clock, intervalMs), () => this.#beat())
  }

  #intervalMs(): number {
    return presenceIntervalMs * Math.max(1, this.#options.members.list().length / membersAtFullRate)
  }

  #ownInfo(): PresenceInfo {
    const own = this.#own()
    return { ...own, member: this.#options.selfId, heardAtMs: this.#options.clock.monotonicMs() }
  }
}

function infoOf(
  message: GossipMessage<'presence'>,
  heardAtMs: number,
  before: PresenceInfo | null,
): PresenceInfo {
  return {
    member: message.member,
    draining: message.draining,
    users: message.users,
    carts: message.carts,
    undeliveredCarts: message.undeliveredCarts,
    underReplicatedCarts: message.underReplicatedCarts,
    oldestUndeliveredMs: message.oldestUndeliveredMs ?? 0,
    oldestUnderReplicatedMs: message.oldestUnderReplicatedMs ?? 0,
    // Carts that an earlier life of the member placed are still in their sets. The new life has not looked yet.
    placedVersion: Math.max(message.placedVersion, before?.placedVersion ?? 0),
    settledVersion: Math.max(message.settledVersion, before?.settledVersion ?? 0),
    loadPercent: message.loadPercent,
    catalogVersion: message.catalogVersion,
    catalogDigest: message.catalogDigest as Digest,
    ...(message.backups === undefined ? {} : { backups: message.backups }),
    ...(message.backlogs === undefined ? {} : { backlogs: message.backlogs }),
    ...(message.imageCursor === undefined ? {} : { imageCursor: message.imageCursor }),
    ...(message.siblings === undefined ? {} : { siblings: message.siblings }),
    ...(message.unreachable === undefined ? {} : { unreachable: message.unreachable }),
    report: message.report ?? quiet,
    vitals: message.vitals ?? null,
    heardAtMs,
  }
}
