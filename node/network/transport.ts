/** The network over libp2p: what the rooms above ask of it, dialling, and gossip. */
import type { Connection } from '@libp2p/interface'
import { Fault, isFault } from '../kit/faults.ts'
import type { MemberId } from '../kit/ids.ts'
import type { RaftMessage } from '../raft/types.ts'
import type { Hello, ProofSigner } from './hello.ts'
import type {
  GossipMessage,
  GossipTopic,
  PeerRequestKind,
  PeerRequestOf,
  PeerResponseOf,
} from './messages.ts'
import type { GossipTraffic, Lane, PeerInfo, ProbeResult, Transport, TransportHandlers } from './port.ts'
import { GossipPeers } from './gossip/peers.ts'
import { Strangers } from './strangers.ts'
import {
  Names,
  dialled,
  formatAddress,
  listenProblem,
  originOf,
  parseAddress,
  resolveAll,
} from './address.ts'
import { Gossip, Rejections } from './gossip/gossip.ts'
import { GossipTrafficCounter } from './gossip/traffic.ts'
import { Connections } from './connections.ts'
import { privateKeyOf } from './identity.ts'
import { createLibp2pNode, dialTimeoutMs, strangersMax } from './libp2p-node.ts'
import type { Libp2pNode } from './libp2p-node.ts'
import { findListenHosts } from './listen.ts'
import type { Lookup } from './address.ts'
import { PeerTable } from './peer-table.ts'
import type { PeerConnection } from './peer-connection.ts'
import { probe } from './probe.ts'
import { Redialer } from './redial.ts'
import type { Peer } from './redial.ts'
import { Router } from './relay/router.ts'
import { notSent } from './requests.ts'
import { publishOnLanes } from './gossip/lanes.ts'
import { topicName } from './gossip/topics.ts'
import type { CancelTimer, Clock, Logger, Random } from '../kit/clock.ts'

export { createIdentity } from './identity.ts'

/** How often this node looks for silent peers and lost gossip streams. */
const watchMs = 5_000

type TransportOptions = {
  identity: { readonly memberId: MemberId; readonly privateKey: Uint8Array }
  /** `host:port` to listen at. */
  listen: string
  /** `host:port` that others reach this node at, when it differs. */
  announce?: string
  /** The cluster secret. */
  keyring: ProofSigner
  logger: Logger
  clock: Clock
  random: Random
  /** Resolves host names; by default the system does. */
  lookUp?: Lookup
}

/** `setHello` must have been called before `start`. */
export function createTransport(options: TransportOptions): Transport {
  return new Libp2pTransport(options)
}

/** A dial to several addresses fails with the errors of all. */
function isSelfDial(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.some(isSelfDial)
  return error instanceof Error && error.name === 'InvalidPeerIdError'
}

class Libp2pTransport implements Transport {
  readonly routing: Router
  readonly #options: TransportOptions
  readonly #selfId: MemberId
  readonly #table: PeerTable
  readonly #redialer: Redialer
  readonly #rejections: Rejections
  readonly #traffic = new GossipTrafficCounter()
  readonly #names: Names
  readonly #connections: Connections
  readonly #strangers = new Strangers(strangersMax)
  readonly #gossipPeers = new GossipPeers((connection) => this.#letIn(connection))
  /** Those under way for whoever is at an address. */
  readonly #dials = new Map<string, Promise<PeerConnection>>()
  #node: Libp2pNode | null = null
  #gossip: Gossip | null = null
  #handlers: TransportHandlers | null = null
  #cancelWatch: CancelTimer = () => undefined
  #stopped = false

  constructor(options: TransportOptions) {
    this.#options = options
    this.#selfId = options.identity.memberId
    const { clock, logger, random, keyring } = options
    this.#names = new Names(clock, options.lookUp)
    this.#rejections = new Rejections(clock)
    this.#table = new PeerTable({
      selfId: this.#selfId,
      signer: keyring,
      clock,
      logger,
      onProved: (entry) => {
        const connection = this.#connections.of(entry)
        if (connection !== undefined) this.#strangers.left(originOf(connection.remoteAddr).address)
      },
      onReady: (connection) => this.#redialer.opened(connection.peer),
      onOpen: (entry) => this.#gossipPeers.opened(this.#connections.of(entry)),
      onGone: (peer, refused) => this.#redialer.closed(peer, refused),
      onRelay: (link, frame) => this.routing.receive(link, frame),
    })
    this.routing = new Router(this.#selfId, this.#table)
    this.#connections = new Connections({
      table: this.#table,
      gossipPeers: this.#gossipPeers,
      traffic: this.#traffic,
      clock,
      logger,
    })
    this.#redialer = new Redialer({
      selfId: this.#selfId,
      clock,
      random,
      logger,
      dial: async (peer) => {
        await this.#connect(peer.p2p, peer.id, dialTimeoutMs)
      },
      hasConnection: (peer) => this.#table.directConnections(peer).length > 0,
    })
  }

  async start(handlers: TransportHandlers): Promise<void> {
    const { identity, listen, announce, logger } = this.#options
    const fail = (error: unknown): never => {
      throw new Fault(
        'internal',
        `can't listen for peers at ${listen}: ${listenProblem(error)}`,
        {},
        { cause: error },
      )
    }
    const { host, port } = parseAddress(listen)
    const bound = (await findListenHosts(host, this.#names).catch(fail)).map((one) =>
      formatAddress(one, port),
    )
    this.#table.start(handlers)
    this.#handlers = handlers
    const cluster = this.#table.own?.clusterId ?? null
    const node = await createLibp2pNode({
      privateKey: privateKeyOf(identity),
      listen: bound,
      announce,
      topics:
        cluster === null
          ? null
          : Object.keys(handlers.topics).map((topic) => topicName(cluster, topic as GossipTopic)),
      rejections: this.#rejections,
      traffic: this.#traffic,
      isRemoved: (peer) => this.#table.isRemoved(peer),
      gossipPeers: this.#gossipPeers,
      strangers: this.#strangers,
    })
    this.#node = node
    await this.#connections.start(node)
    try {
      await node.start()
    } catch (error) {
      fail(error)
    }
    logger.info({ bound }, 'accepting peers')
    this.#joinGossip()
    this.#redialer.start()
    this.routing.start()
    this.#watch()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#connections.stop()
    this.#handlers = null
    this.#redialer.stop()
    this.routing.stop()
    this.#cancelWatch()
    await this.#gossip?.flushed()
    this.#table.stop()
    await this.#node?.stop()
  }

  setPeers(peers: readonly Peer[]): void {
    this.#redialer.setPeers(peers)
    this.routing.setMembers(peers.map(({ id }) => id).filter((id) => id !== this.#selfId))
  }

  setRemoved(removed: readonly MemberId[]): void {
    this.#table.setRemoved(removed)
  }

  connected(): readonly PeerInfo[] {
    return this.#table.connected()
  }

  refusals(): ReadonlyMap<MemberId, Fault> {
    return this.#table.refusals()
  }

  setHello(hello: Hello): void {
    this.#table.setHello(hello)
    this.#joinGossip()
  }

  send(to: MemberId, message: RaftMessage): void {
    this.#table.send(to, message)
  }

  flush(to: MemberId): void {
    this.#table.flush(to)
  }

  request<K extends PeerRequestKind>(
    to: MemberId,
    request: PeerRequestOf<K>,
    options: { timeoutMs: number; lane?: Lane },
  ): Promise<PeerResponseOf<K>> {
    return this.#table.ask(to, request, options)
  }

  publish<T extends GossipTopic>(topic: T, message: GossipMessage<T>, to?: MemberId): void {
    if (this.#stopped || publishOnLanes(this.#table, this.#redialer.missed, topic, message, to)) return
    this.#gossip?.publish(topic, message)
  }

  gossipTraffic(): GossipTraffic {
    return this.#traffic.read()
  }

  probe(p2p: string): Promise<ProbeResult> {
    return probe(p2p, this.#names)
  }

  resolve(p2p: string): Promise<readonly string[]> {
    return resolveAll(p2p, this.#names)
  }

  async dial(p2p: string, timeoutMs: number): Promise<PeerInfo> {
    const known = this.#table.readyAt(p2p)
    if (known !== null) return known
    const connection = await this.#connect(p2p, null, timeoutMs)
    const late = Promise.withResolvers<never>()
    const cancel = this.#options.clock.timer(timeoutMs, () =>
      late.reject(notSent('internal', `no hello from ${p2p} in time`)),
    )
    return Promise.race([connection.greeted.promise, late.promise]).finally(cancel)
  }

  // ---------------------------------------------------------------- dialling

  /** A node that joins dials an address as one of `--join`, and a moment later as that of a member. One connection serves both. */
  #connect(p2p: string, peer: MemberId | null, timeoutMs: number): Promise<PeerConnection> {
    if (peer !== null) return this.#dials.get(p2p) ?? this.#open(p2p, peer, timeoutMs)
    return this.#dials.getOrInsertComputed(p2p, () =>
      this.#open(p2p, peer, timeoutMs).finally(() => this.#dials.delete(p2p)),
    )
  }

  async #open(p2p: string, peer: MemberId | null, timeoutMs: number): Promise<PeerConnection> {
    if (this.#node === null || this.#stopped) throw notSent('internal', 'this node is not started')
    let connection: Connection
    try {
      const addresses = await dialled(p2p, peer, this.#names, AbortSignal.timeout(timeoutMs))
      // libp2p tries one address after the other, so one that drops packets must not use up the time of the others.
      const signal = AbortSignal.timeout(timeoutMs + (addresses.length - 1) * dialTimeoutMs)
      connection = await this.#node.dial(addresses, { signal })
    } catch (error) {
      if (isFault(error)) throw error
      throw new Fault(
        'internal',
        `can't connect to ${p2p}: ${String(error)}`,
        { notSent: true, self: isSelfDial(error) },
        { cause: error },
      )
    }
    const entry = this.#connections.entryOf(connection)
    if (entry === undefined) throw notSent('internal', `${p2p} closed the connection at once`)
    entry.address = p2p
    return entry
  }

  // ---------------------------------------------------------------- gossip

  #joinGossip(): void {
    const cluster = this.#table.own?.clusterId ?? null
    const handlers = this.#handlers
    if (cluster === null || handlers === null || this.#node?.status !== 'started' || this.#gossip !== null)
      return
    this.#gossip = new Gossip({
      pubsub: this.#node.services.pubsub,
      rejections: this.#rejections,
      logger: this.#options.logger,
      limiter: this.#table.limiter,
      handlers: () => this.#handlers,
      isRemoved: (peer) => this.#table.isRemoved(peer),
    })
    this.#gossip.join(cluster, Object.keys(handlers.topics) as GossipTopic[])
  }

  /** A member opens its gossip stream only once this node has accepted it, so any other peer is refused at once. */
  async #letIn(connection: Connection): Promise<void> {
    const entry = this.#connections.entryOf(connection)
    if (entry?.isProved !== true) throw new Error('nothing is served before the proof')
    await entry.opened.promise
  }

  /** Gossipsub opens its stream to a peer once; when only that breaks, it must hear of the peer again. */
  #watch(): void {
    this.#cancelWatch = this.#options.clock.timer(watchMs, () => {
      this.#connections.pingSilent()
      const protocols = this.#node?.services.pubsub.protocols ?? []
      for (const { id } of this.#table.connected())
        if (!this.#connections.hasStream(id, protocols)) this.#gossipPeers.opened(this.#connections.to(id))
      this.#watch()
    })
  }
}
