/** One node without its doors. The simulator runs exactly this, with a fake network, a virtual clock and SQLite in memory. */
import { Counters } from './kit/counters.ts'
import { NodeClock } from './kit/node-clock.ts'
import { Lives } from './cluster/lives/lives.ts'
import { Successions } from './cluster/lives/successions.ts'
import { prepareStores } from './cluster/joining/start-up.ts'
import { createApi } from './api.ts'
import type { Replica } from './api.ts'
import { Fault, SupersededData, isFault } from './kit/faults.ts'
import { withoutAbsent } from './kit/id-schemas.ts'
import type { LogIndex, MemberId } from './kit/ids.ts'
import { productionBounds } from './log/bounds.ts'
import type { Succession } from './log/lives.ts'
import { requests, topics } from './messages.ts'
import type {
  GossipMessage,
  GossipTopic,
  GossipVerdict,
  PeerRequestKind,
  PeerRequestOf,
  PeerResponseOf,
  RequestSchemas,
} from './network/messages.ts'
import { Peers } from './network/peers.ts'
import type { PeerInfo, TransportHandlers } from './network/port.ts'
import type { ReplicaOptions } from './options.ts'
import { whileThereIsSpace } from './sqlite/disk-full.ts'
import { wire } from './wiring.ts'
import type { Parts } from './wiring.ts'

/** Handing the lease over on a clean stop: longer than an election, so that it nearly always succeeds. */
const handOverTimeoutMs = 2_500
/** A last hello gets so long to leave. */
const farewellMs = 200

export class ReplicaNode {
  readonly #options: ReplicaOptions
  readonly #peers: Peers
  readonly #lives: Lives
  readonly #successions: Successions
  /** For the process, tests and the simulator's checkers. */
  readonly parts: Parts
  /** The part of the node that `http/` may use. */
  readonly api: Replica
  readonly #clock: NodeClock
  #isFenced = false

  constructor(outer: ReplicaOptions) {
    this.#clock = new NodeClock(outer.clock)
    const selfId = outer.stores.log.identity().memberId
    const options = { ...outer, clock: this.#clock, selfId, counters: new Counters() }
    this.#options = outer
    const { stores, transport } = options
    prepareStores(stores)
    this.#peers = new Peers(selfId, transport)
    this.#lives = new Lives({ ...options, superseded: (reason) => this.#endCopy(reason) })
    this.parts = wire({
      bounds: productionBounds,
      ...options,
      lives: this.#lives,
      peers: this.#peers,
      fatal: (error) => this.#fatal(error),
    })
    this.parts.rendezvous.clusterKnown.on(() => this.#setHello())
    stores.shop.replaced.on(() => this.#setHello())
    this.#successions = new Successions({
      ...options,
      members: this.parts.members,
      superseded: (reason, heard) => this.#supersede(reason, [heard]),
      learnt: () => this.#setHello(),
    })
    this.api = createApi(this.parts, options)
  }

  /** Begins, joins or goes on. Resolves when this node listens; being a member and ready comes later. */
  async start(): Promise<void> {
    this.#setHello()
    // A process that was killed may have left writes in the memory of the system. This one will answer for them.
    await this.#options.stores.local.flushed()
    if (this.#clock.isStopped) return
    await this.#options.transport.start(this.#transportHandlers())
    if (this.#clock.isStopped) return
    this.parts.readiness.started()
    this.#lives.start()
    this.parts.start()
  }

  #setHello(successions = this.#options.stores.log.successions()): void {
    const { transport, settings } = this.#options
    const { log, shop } = this.#options.stores
    const { starts, id: life } = log.life()
    const lastIndex = log.lastIndex()
    const lastTerm = log.termAt(lastIndex) ?? 0
    const { clusterId } = log.identity()
    const about = {
      node: settings.node,
      url: settings.nodeUrl.slice(0, 300),
      ...withoutAbsent({ origin: shop.timelines.origin() ?? undefined }),
    }
    transport.setHello({ ...about, clusterId, starts, life, lastTerm, lastIndex, successions })
  }

  #endCopy(reason: string): void {
    if (!this.#clock.isStopped) this.parts.presence.sayGoodbye({ isCopy: true })
    this.#supersede(reason, [])
  }

  /**
   * This node's directory must not be used any more, now or after a restart. The next hello tells the others, before
   * the process ends.
   */
  #supersede(reason: string, heard: readonly Succession[]): void {
    if (this.#clock.isStopped) return
    const { stores, clock, logger, onFatal, settings } = this.#options
    this.#end()
    whileThereIsSpace(logger, 'the next start finds it out anew', () => stores.log.supersede(reason))
    this.#setHello(heard)
    clock.timer(farewellMs, () => onFatal(new SupersededData(`node ${settings.node}`, reason)))
  }

  /** Stops without a failed request: the lease is handed over first. Resolves when nothing runs any more. */
  async stop(): Promise<void> {
    if (this.#clock.isStopped) return
    await this.handOver()
    this.parts.presence.sayGoodbye({ isCopy: false })
    this.#end()
    await this.#options.transport.stop()
  }

  /**
   * The first step of a clean stop: `/readyz` says no, and other members get the lease and, as time allows, the users.
   */
  async drain(): Promise<void> {
    this.parts.draining.beforeStop()
    await this.handOver()
  }

  /** Gives the lease to another voter, if there is one. */
  async handOver(): Promise<void> {
    const { consensus, clock, selfId, presence } = this.parts
    if (!consensus.isPrimary() || consensus.config.voters.length < 2) return
    const lapsed = new Promise<boolean>((resolve) => {
      clock.timer(handOverTimeoutMs, () => resolve(false))
    })
    const handedOver = await Promise.race([consensus.transfer(null), lapsed])
    // When the whole cluster stops, the last one has nobody to hand over to: nothing to be told about.
    const others = consensus.config.voters.filter((voter) => voter !== selfId)
    if (!handedOver && others.some((voter) => presence.alive(voter)))
      this.#options.logger.warn({}, 'no other voter took the lease in time; the voters will elect one')
  }

  /**
   * Stops the node at once because its storage is lost or damaged, and tells the other members why. Writes nothing.
   * The process stays, because it may hold the last copy of its databases.
   */
  fence(): void {
    if (this.#clock.isStopped) return
    const { clock, logger, transport } = this.#options
    this.#isFenced = true
    try {
      this.parts.draining.storageFailed()
      this.parts.presence.sayGoodbye({ isCopy: false })
    } catch (error) {
      // The heartbeat reads the databases.
      logger.warn({ reason: String(error) }, 'the other members could not be told why this node stops')
    }
    this.#end()
    clock.timer(farewellMs, () => void transport.stop())
  }

  /** As if the process were killed: nothing is said, nothing more is done. */
  crash(): void {
    this.#end()
  }

  #end(): void {
    this.#clock.stop()
    this.parts.stop()
  }

  #fatal(error: unknown): void {
    if (this.#clock.isStopped) return
    this.#end()
    this.#options.onFatal(error)
  }

  // ---------------------------------------------------------------- what peers say

  #transportHandlers(): TransportHandlers {
    const { presence, voting, consensus } = this.parts
    return {
      requests,
      topics,
      peerConnected: (peer) => {
        // A node that has ended says nothing more, or its peers would remember it.
        if (this.#clock.isStopped) return
        this.#lives.connected(peer)
        this.#successions.connected(peer)
        consensus.input({ kind: 'peer-connected', member: peer.id })
        this.#peers.connected.tell(peer)
      },
      peerDisconnected: (peer) => {
        if (this.#clock.isStopped) return
        this.#peers.disconnected.tell(peer)
        this.#lives.disconnected(peer)
        consensus.input({ kind: 'peer-disconnected', member: peer })
      },
      raft: (from, message) => {
        presence.touch(from)
        voting.receive(from, message)
      },
      request: (from, request) => this.#answer(from, request),
      gossip: (topic, message, from) => this.#judge(topic, message, from),
      admit: (peer) => this.#admit(peer),
      knows: (peer) => this.#lives.knows(peer),
    }
  }

  /** Throws the Fault for which a peer is refused. The transport has checked its secret, and checks its cluster. */
  #admit(peer: PeerInfo): void {
    this.parts.rendezvous.heardHello()
    this.#successions.hear(peer.hello)
    this.parts.siblings.observeHello(peer)
    const own = this.#options.stores.log.identity().clusterId
    if (!this.#clock.isStopped && own !== null && own === peer.hello.clusterId) this.#lives.admit(peer)
    if (this.#clock.isStopped)
      throw new Fault('no-primary', 'this node is stopping', {}, { retryAfterSeconds: 1 })
  }

  async #answer<K extends PeerRequestKind>(
    from: MemberId,
    request: PeerRequestOf<K>,
  ): Promise<PeerResponseOf<K>> {
    if (this.#clock.isStopped) throw new Fault('internal', 'this node is stopping', { notSent: true })
    const { members, presence } = this.parts
    if (members.get(from) !== null) presence.touch(from)
    else if (!this.#mayOutsiderAsk(from, request.kind))
      throw new Fault('forbidden', 'only members may ask this', { membersVersion: members.version() })
    try {
      return await this.#peers.handle(from, request)
    } catch (error) {
      // As after a crash, the peer gets no response, and retries elsewhere when the connection closes.
      if (this.#isFenced) return await new Promise<never>(() => undefined)
      if (!isFault(error))
        this.#options.logger.error({ from, kind: request.kind, error }, 'a request from a peer failed')
      throw error
    }
  }

  /**
   * A removed member hands its carts over. It may have been away then, and have acknowledged changes together with others
   * that were removed, or have been the second disk of some: these are promised (P5). A stranger gains nothing by this: with
   * the secret it could as well join under another name and bring the same.
   */
  #mayOutsiderAsk(from: MemberId, kind: PeerRequestKind): boolean {
    if (kind === 'cart-push') return this.parts.members.isRemoved(from)
    return (requests as RequestSchemas)[kind]?.isForOutsiders === true || kind === 'members'
  }

  /** Only what members say counts: whoever holds the secret could announce anything. */
  #judge<T extends GossipTopic>(topic: T, message: GossipMessage<T>, from: MemberId): GossipVerdict {
    if (this.#clock.isStopped) return 'ignore'
    const { members } = this.parts
    if (members.isRemoved(from)) return 'reject'
    if ('membersVersion' in message) void members.learn(message.membersVersion, from)
    return members.get(from) === null ? 'ignore' : this.#peers.judge(topic, message, from)
  }

  /** Index through which this node has applied the log. */
  appliedIndex(): LogIndex {
    return this.parts.consensus.appliedIndex
  }
}

export function createReplica(options: ReplicaOptions): ReplicaNode {
  return new ReplicaNode(options)
}
