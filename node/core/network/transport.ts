import type { Connection } from '@libp2p/interface'
import type { RaftMessage } from '#node/core/raft/types.ts'
import type { CancelTimer, Clock, Logger, Random } from '#util/clock.ts'
import { SoukError, isSoukError } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import { withTimeout } from '#util/timing.ts'
import {
  DnsResolver,
  resolveDialTargets,
  formatAddress,
  describeListenError,
  parseRemoteAddress,
  parseAddress,
  resolveAll,
  type Lookup,
} from './address.ts'
import { ConnectionTracker } from './connections.ts'
import { serveEnrollment, type EnrollmentHandler } from './enrollment.ts'
import { Gossip, RejectionScorer } from './gossip/gossip.ts'
import { publishOnLanes } from './gossip/lanes.ts'
import { GossipPeerFilter } from './gossip/peers.ts'
import { topicName } from './gossip/topics.ts'
import { GossipTrafficCounter } from './gossip/traffic.ts'
import type { Hello, ProofSigner } from './handshake.ts'
import { decodePrivateKey } from './identity.ts'
import {
  createLibp2pNode,
  dialTimeoutMs,
  unauthenticatedConnectionsMax,
  type Libp2pNode,
} from './libp2p-node.ts'
import { findListenHosts } from './listen.ts'
import type { PeerRequest } from './messages.ts'
import { PathMonitor } from './path-monitor.ts'
import type { PeerConnection } from './peer-connection.ts'
import { PeerTable } from './peer-table.ts'
import { PendingConnections } from './pending-connections.ts'
import type {
  GossipTraffic,
  RequestOptions,
  PeerInfo,
  ProbeResult,
  Transport,
  TransportHandlers,
} from './port.ts'
import { probe } from './probe.ts'
import { Reconnector, type Peer } from './reconnect.ts'
import { Router } from './relay/router.ts'
import { notSentError } from './requests.ts'

export { createIdentity } from './identity.ts'

/** Interval for pinging idle connections and reopening lost gossip streams. */
const maintenanceIntervalMs = 5_000

/**
 * Something that may be waiting for a TCP retransmission. It is either a stalled connection, or the id of a
 * member that has no connection and is being dialed.
 */
type Stalled = PeerConnection | MemberId

type TransportOptions = {
  identity: { readonly memberId: MemberId; readonly privateKey: Uint8Array }
  /** The `host:port` to listen on. */
  listen: string
  /** The `host:port` at which peers reach this node, if different from `listen`. */
  announce?: string
  /** Signs and verifies the handshake with the keys of the cluster secret. */
  keyring: ProofSigner
  logger: Logger
  clock: Clock
  random: Random
  /** Resolves host names. Defaults to the system resolver. */
  lookUp?: Lookup
  /** Handles requests from new hosts that present a join token. */
  enroll?: EnrollmentHandler
  /** Handles requests from another host to change this host's settings. */
  configure?: EnrollmentHandler
}

/** Creates the libp2p transport. Call `setHello` before `start`. */
export function createTransport(options: TransportOptions): Transport {
  return new Libp2pTransport(options)
}

/** Returns whether a dial failed because it reached this node itself. */
function isSelfDial(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.some(isSelfDial)
  return error instanceof Error && error.name === 'InvalidPeerIdError'
}

class Libp2pTransport implements Transport {
  readonly routing: Router
  readonly #options: TransportOptions
  readonly #selfId: MemberId
  readonly #table: PeerTable
  readonly #reconnector: Reconnector
  readonly #rejections: RejectionScorer
  readonly #traffic = new GossipTrafficCounter()
  readonly #resolver: DnsResolver
  readonly #connections: ConnectionTracker
  readonly #pendingConnections = new PendingConnections(unauthenticatedConnectionsMax, (address) =>
    this.#table.throttled.log('warn', { address }, 'closed p2p connections: too many are unauthenticated'),
  )
  readonly #gossipPeers = new GossipPeerFilter((connection) => this.#awaitHandshake(connection))
  /** In-flight dials to addresses whose peer id is unknown. */
  readonly #dials = new Map<string, Promise<PeerConnection>>()
  /** Cancels the in-flight dial to each member. */
  readonly #memberDials = new Map<MemberId, AbortController>()
  readonly #paths: PathMonitor<Stalled>
  #node: Libp2pNode | null = null
  #gossip: Gossip | null = null
  #cancelMaintenance: CancelTimer = () => undefined
  #stopped = false

  constructor(options: TransportOptions) {
    this.#options = options
    this.#selfId = options.identity.memberId
    const { clock, logger, random, keyring } = options
    this.#resolver = new DnsResolver(clock, options.lookUp)
    this.#rejections = new RejectionScorer(clock)
    this.#table = new PeerTable({
      selfId: this.#selfId,
      signer: keyring,
      clock,
      logger,
      onAuthenticated: (entry) => {
        const connection = this.#connections.findConnection(entry)
        if (connection !== undefined)
          this.#pendingConnections.remove(parseRemoteAddress(connection.remoteAddr).address)
      },
      onReady: (connection) => this.#reconnector.onConnected(connection.peer),
      onOpen: (entry) => this.#gossipPeers.onConnect(this.#connections.findConnection(entry)),
      onGone: (peer, refused) => this.#reconnector.onDisconnected(peer, refused),
      onRelay: (link, frame) => this.routing.receive(link, frame),
    })
    this.routing = new Router(this.#selfId, this.#table)
    this.#connections = new ConnectionTracker({
      table: this.#table,
      gossipPeers: this.#gossipPeers,
      traffic: this.#traffic,
    })
    this.#reconnector = new Reconnector({
      selfId: this.#selfId,
      clock,
      random,
      logger,
      dial: (peer) => this.#connect(peer.p2p, peer.id, dialTimeoutMs),
      hasConnection: (peer) => this.#table.directConnections(peer).length > 0,
    })
    this.#paths = new PathMonitor({
      clock,
      listStalled: () => this.#listStalled(),
      probe: (p2p) => this.probe(p2p),
      onReachable: (stalled, wasUnreachable) => {
        if (typeof stalled !== 'string') this.#drop(stalled)
        // Restart the pending dial only if the member was unreachable until now. If it was reachable all
        // along, the dial has lost no packet and is about to succeed.
        else if (wasUnreachable) this.#reconnect(stalled)
      },
    })
  }

  async start(handlers: TransportHandlers): Promise<void> {
    const { identity, listen, announce, logger } = this.#options
    const fail = (error: unknown): never => {
      const message = `can't listen for peers at ${listen}: ${describeListenError(error)}`
      throw new SoukError('internal', message, {}, { cause: error })
    }
    const { host, port } = parseAddress(listen)
    const hosts = await findListenHosts(host, this.#resolver).catch(fail)
    const bound = hosts.map((one) => formatAddress(one, port))
    this.#table.start(handlers)
    const cluster = this.#table.localHello?.clusterId ?? null
    const topics = Object.keys(handlers.protocol.topics)
    const node = await createLibp2pNode({
      privateKey: decodePrivateKey(identity),
      listen: bound,
      announce,
      topics: cluster === null ? null : topics.map((topic) => topicName(cluster, topic)),
      rejections: this.#rejections,
      traffic: this.#traffic,
      isRemoved: (peer) => this.#table.isRemoved(peer),
      gossipPeers: this.#gossipPeers,
      pendingConnections: this.#pendingConnections,
    })
    this.#node = node
    await this.#connections.start(node)
    const { enroll, configure } = this.#options
    if (enroll !== undefined) await serveEnrollment(node, 'enrollment', enroll)
    if (configure !== undefined) await serveEnrollment(node, 'configure', configure)
    await Promise.try(() => node.start()).catch(fail)
    logger.info({ bound }, 'accepting peers')
    this.#joinGossip()
    this.#reconnector.start()
    this.routing.start()
    this.#paths.start()
    this.#scheduleMaintenance()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#connections.stop()
    this.#reconnector.stop()
    this.routing.stop()
    this.#paths.stop()
    this.#cancelMaintenance()
    await this.#gossip?.flushed()
    this.#table.stop()
    await this.#node?.stop()
  }

  setPeers(peers: readonly Peer[]): void {
    this.#reconnector.setPeers(peers)
    this.routing.setMembers(peers.map(({ id }) => id).filter((id) => id !== this.#selfId))
  }

  setRemoved(removed: readonly MemberId[]): void {
    this.#table.setRemoved(removed)
  }

  connected(): readonly PeerInfo[] {
    return this.#table.connected()
  }

  refusals(): ReadonlyMap<MemberId, SoukError> {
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

  request(to: MemberId, request: PeerRequest, options: RequestOptions): Promise<unknown> {
    return this.#table.call(to, request, options)
  }

  publish(topic: string, message: unknown, to?: MemberId): void {
    if (this.#stopped || publishOnLanes(this.#table, this.#reconnector.disconnected, topic, message, to))
      return
    this.#gossip?.publish(topic, message)
  }

  gossipTraffic(): GossipTraffic {
    return { sentBytes: this.#traffic.sentBytes, receivedBytes: this.#traffic.receivedBytes }
  }

  probe(p2p: string): Promise<ProbeResult> {
    return probe(p2p, this.#resolver)
  }

  resolve(p2p: string): Promise<readonly string[]> {
    return resolveAll(p2p, this.#resolver)
  }

  async dial(p2p: string, timeoutMs: number): Promise<PeerInfo> {
    const known = this.#table.findReadyPeer(p2p)
    if (known !== null) return known
    const connection = await this.#connect(p2p, null, timeoutMs)
    return withTimeout(this.#options.clock, connection.handshake.promise, timeoutMs, () =>
      notSentError('internal', `the handshake with ${p2p} timed out`),
    )
  }

  /**
   * Dials `p2p`, or joins a dial to it that is in flight. A joining node may dial an address twice: once from
   * `--join`, and again when it learns that a member has that address.
   */
  #connect(p2p: string, peer: MemberId | null, timeoutMs: number): Promise<PeerConnection> {
    if (peer !== null) return this.#dials.get(p2p) ?? this.#open(p2p, peer, timeoutMs)
    return this.#dials.getOrInsertComputed(p2p, () =>
      this.#open(p2p, peer, timeoutMs).finally(() => this.#dials.delete(p2p)),
    )
  }

  async #open(p2p: string, peer: MemberId | null, timeoutMs: number): Promise<PeerConnection> {
    if (this.#node === null || this.#stopped) throw notSentError('internal', 'this node is not started')
    let connection: Connection
    const canceler = new AbortController()
    if (peer !== null) this.#memberDials.set(peer, canceler)
    try {
      const addresses = await resolveDialTargets(p2p, peer, this.#resolver, AbortSignal.timeout(timeoutMs))
      // libp2p dials addresses sequentially, so extend the deadline in case the first ones drop packets.
      const signal = AbortSignal.timeout(timeoutMs + (addresses.length - 1) * dialTimeoutMs)
      connection = await this.#node.dial(addresses, { signal: AbortSignal.any([signal, canceler.signal]) })
    } catch (error) {
      if (isSoukError(error)) throw error
      const data = { notSent: true, self: isSelfDial(error) }
      throw new SoukError('internal', `can't connect to ${p2p}: ${String(error)}`, data, { cause: error })
    } finally {
      if (peer !== null) this.#memberDials.delete(peer)
    }
    const entry = this.#connections.findEntry(connection)
    if (entry === undefined) throw notSentError('internal', `${p2p} closed the connection at once`)
    entry.address = p2p
    return entry
  }

  #listStalled(): Map<Stalled, string> {
    const { peers, disconnected } = this.#reconnector
    const stalled = new Map<Stalled, string>()
    for (const { id, p2p } of peers) {
      const connections = this.#table.directConnections(id)
      // Count a missing connection as an outage only after a dial has failed or a connection has closed, and
      // not during the first dial to a member.
      if (connections.length === 0 && disconnected.includes(id)) stalled.set(id, p2p)
      // Check each connection separately. TCP backs off per connection, so one connection to a member can
      // work while another is still stalled.
      for (const connection of connections) if (connection.isStalled) stalled.set(connection, p2p)
    }
    return stalled
  }

  #drop(connection: PeerConnection): void {
    const reason = 'a connection is stalled although its peer is reachable; it is dropped'
    this.#table.throttled.log('info', { peer: connection.peer }, reason, connection.peer)
    this.#connections.abort(connection, reason)
  }

  #reconnect(peer: MemberId): void {
    this.#reconnector.onReachable(peer)
    this.#memberDials.get(peer)?.abort()
  }

  #joinGossip(): void {
    const cluster = this.#table.localHello?.clusterId ?? null
    const { handlers } = this.#table
    if (cluster === null || handlers === null || this.#stopped || this.#node?.status !== 'started') return
    const options = { table: this.#table, pubsub: this.#node.services.pubsub, rejections: this.#rejections }
    this.#gossip ??= new Gossip(options, cluster, Object.keys(handlers.protocol.topics))
  }

  /**
   * Delays a gossip stream until the handshake completes. Throws if the peer has not proved the cluster
   * secret.
   */
  async #awaitHandshake(connection: Connection): Promise<void> {
    const entry = this.#connections.findEntry(connection)
    if (entry?.isAuthenticated !== true) throw new Error('the peer is not authenticated')
    await entry.opened.promise
  }

  /**
   * Periodically pings idle connections and reopens broken gossip streams, which gossipsub does not do
   * itself.
   */
  #scheduleMaintenance(): void {
    this.#cancelMaintenance = this.#options.clock.timer(maintenanceIntervalMs, () => {
      this.#connections.pingIdle()
      const protocols = this.#node?.services.pubsub.protocols ?? []
      for (const { id } of this.#table.connected())
        if (!this.#connections.hasStream(id, protocols))
          this.#gossipPeers.onConnect(this.#connections.findOpenConnection(id))
      this.#scheduleMaintenance()
    })
  }
}
