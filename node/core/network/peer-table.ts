import type { RaftMessage } from '#node/core/raft/types.ts'
import type { Clock, Logger } from '#util/clock.ts'
import { SoukError, assert, forbidden, type ErrorCode } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { compiled } from '#util/id-schemas.ts'
import type { MemberId } from '#util/ids.ts'
import { ThrottledLog } from '#util/throttled-log.ts'
import { noPrimary } from '#util/timing.ts'
import { BlackHoleDetector } from './black-holes.ts'
import { formatIssues, type RawRequest, type RelayFrame } from './frames.ts'
import { validateGossip } from './gossip/topics.ts'
import { checkCluster, checkProof, makeProof, type Hello, type Proof, type ProofSigner } from './handshake.ts'
import { Link, type LinkHost } from './link.ts'
import type { PeerRequest } from './messages.ts'
import { PeerConnection, type PeerLink } from './peer-connection.ts'
import type { Pipe } from './pipe.ts'
import type { Lane, PeerInfo, TransportHandlers, RequestOptions } from './port.ts'
import { notSentError } from './requests.ts'

/**
 * A connection is closed if its handshake, or a later repeat of the `hello` exchange, takes longer than this.
 */
const handshakeTimeoutMs = 5_000
/**
 * Rejections that need an operator: wrong secret, incompatible release, other cluster or stale data
 * directory.
 */
const permanentRejectionCodes: ReadonlySet<ErrorCode> = new Set(['forbidden', 'conflict'])

/**
 * How long `refusals()` lists a peer after a rejected handshake. If the cause persists, each attempt renews
 * it.
 */
const rejectionTtlMs = 10_000
/**
 * How many messages are buffered until a connection's handshake completes. A peer sends about four on
 * connecting, and Raft and gossip resend any that are dropped.
 */
const earlyMessagesMax = 16
/** The minimum interval between repeats of a log line that a peer can trigger. */
const throttleIntervalMs = 60_000

type PeerTableOptions = {
  selfId: MemberId
  signer: ProofSigner
  clock: Clock
  logger: Logger
  /** Called when the peer has proved the cluster secret. */
  onAuthenticated?: (connection: PeerConnection) => void
  /** Called when a direct connection's handshake completes, even if the peer has no cluster yet. */
  onReady?: (connection: PeerConnection) => void
  /** Called when a connection to a member of this cluster becomes usable. */
  onOpen?: (connection: PeerConnection) => void
  /** Called when the last direct connection to the peer closes. */
  onGone: (peer: MemberId, refused: boolean) => void
  /** Called when a relay frame arrives on an open, direct connection. */
  onRelay: (link: PeerLink, frame: RelayFrame) => void
}

/**
 * Tracks all peers with their connections and lanes, and routes messages between them and the transport's
 * handlers. Shared by the libp2p and the simulated transport.
 */
export class PeerTable implements LinkHost<PeerConnection> {
  readonly clock: Clock
  readonly logger: Logger
  readonly throttled: ThrottledLog
  readonly blackHoles: BlackHoleDetector
  readonly #options: PeerTableOptions
  readonly #connections = new Map<MemberId, PeerConnection[]>()
  readonly #connected = new Map<MemberId, PeerInfo>()
  /**
   * The latest rejected handshake per peer. Only dialed peers are recorded, so that non-members can't grow
   * the map.
   */
  readonly #rejections = new Map<MemberId, { error: SoukError; atMs: number }>()
  #removed = new Set<MemberId>()
  #handlers: TransportHandlers | null = null
  #localHello: Omit<Hello, 'knows'> | null = null

  constructor(options: PeerTableOptions) {
    this.#options = options
    this.clock = options.clock
    this.logger = options.logger
    this.blackHoles = new BlackHoleDetector(options.clock)
    this.throttled = new ThrottledLog(options.logger, throttleIntervalMs, () => options.clock.monotonicMs())
    options.signer.changed.on(() => {
      for (const connection of this.#all()) {
        connection.hasOutlivedKeys = true
        for (const link of connection.links.values()) link.onSecretChanged()
      }
    })
  }

  /** Starts delivering messages to `handlers`. */
  start(handlers: TransportHandlers): void {
    assert(this.#localHello !== null, 'setHello must come before start: the first stream needs a hello')
    this.#handlers = handlers
  }

  /** Closes all connections. No handler is called afterward. */
  stop(): void {
    this.#handlers = null
    for (const connection of this.#all()) connection.close('this node is stopping')
  }

  /** Null while the transport is not running. */
  get handlers(): TransportHandlers | null {
    return this.#handlers
  }

  get localHello(): Omit<Hello, 'knows'> | null {
    return this.#localHello
  }

  setHello(own: Omit<Hello, 'knows'>): void {
    const hasClusterChanged =
      this.#localHello !== null &&
      (this.#localHello.clusterId !== own.clusterId ||
        this.#localHello.fencing?.cluster !== own.fencing?.cluster)
    this.#localHello = own
    if (!hasClusterChanged) return
    for (const connection of this.#all()) {
      // This node's cluster id changed. Resend `hello`, so that peers in that cluster connect and all others
      // disconnect.
      for (const link of connection.links.values()) link.sendHello()
      this.#startHandshakeTimer(connection)
    }
  }

  /**
   * Sets the removed members and closes their connections. Only their RPCs are still served: a member that
   * was removed while offline must be able to fetch the member list and hand off its user data.
   */
  setRemoved(removed: readonly MemberId[]): void {
    this.#removed = new Set(removed)
    for (const { open, peer, close } of this.#all())
      if (open && this.#removed.has(peer)) close('the peer was removed from the cluster')
  }

  isRemoved(peer: MemberId): boolean {
    return this.#removed.has(peer)
  }

  connected(): readonly PeerInfo[] {
    return [...this.#connected.values()]
  }

  /** Returns the peers with which a handshake recently failed for a reason that needs an operator. */
  refusals(): ReadonlyMap<MemberId, SoukError> {
    const sinceMs = this.clock.monotonicMs() - rejectionTtlMs
    const recent = [...this.#rejections].filter(([, { atMs }]) => atMs > sinceMs)
    return new Map(recent.map(([peer, { error }]) => [peer, error]))
  }

  directConnections(peer: MemberId): readonly PeerConnection[] {
    return this.connections(peer).filter(({ relay }) => relay === null)
  }

  connections(peer: MemberId): readonly PeerConnection[] {
    return this.#connections.get(peer) ?? []
  }

  /** Returns the peer of a live, fully handshaken connection dialed at `p2p`, or null. */
  findReadyPeer(p2p: string): PeerInfo | null {
    const connection = this.#all().find((other) => other.address === p2p && other.ready)
    const hello = connection?.hello ?? null
    return connection === undefined || hello === null ? null : { id: connection.peer, hello }
  }

  #all(): PeerConnection[] {
    return [...this.#connections.values()].flat()
  }

  addConnection(
    peer: MemberId,
    close: (reason: string) => void,
    relay: MemberId | null = null,
  ): PeerConnection {
    const connection = new PeerConnection(peer, close, relay)
    this.#connections.set(peer, [...this.connections(peer), connection])
    this.#startHandshakeTimer(connection)
    return connection
  }

  /**
   * Closes the connection if its handshake times out. No new dial happens while it exists, so a single lost
   * frame would otherwise separate the two nodes forever.
   */
  #startHandshakeTimer(connection: PeerConnection): void {
    connection.cancelTimer()
    connection.cancelTimer = this.clock.timer(handshakeTimeoutMs, () => {
      if (!connection.ready || connection.awaitsEcho) connection.close('the handshake timed out')
    })
  }

  addLink(connection: PeerConnection, lane: Lane, pipe: Pipe): PeerLink | null {
    if (connection.links.has(lane)) return null
    const link = new Link(this, connection, lane, pipe)
    connection.links.set(lane, link)
    link.sendProof()
    return link
  }

  removeConnection(connection: PeerConnection): void {
    const { peer } = connection
    const left = this.connections(peer).filter((other) => other !== connection)
    if (left.length === this.connections(peer).length) return
    if (left.length === 0) this.#connections.delete(peer)
    else this.#connections.set(peer, left)
    connection.open = false
    connection.cancelTimer()
    this.blackHoles.onClosed(connection)
    for (const link of connection.links.values()) link.onClosed()
    const reason =
      connection.rejection ?? notSentError('internal', 'the connection closed during the handshake')
    connection.handshake.reject(reason)
    connection.opened.reject(reason)
    if (!left.some((other) => other.open) && this.#connected.delete(peer))
      this.#handlers?.peerDisconnected(peer)
    if (connection.relay !== null || this.directConnections(peer).length > 0) return
    // Close the connections that this peer has relayed, without waiting for the next check of the links. A
    // primary would otherwise keep counting the members behind this relay toward its lease, although they may
    // already be electing another primary.
    for (const relayed of this.#all()) if (relayed.relay === peer) relayed.close('the relay is gone')
    this.#options.onGone(peer, connection.rejection !== null)
  }

  proof(to: MemberId): Proof {
    return makeProof(this.#options.signer, this.#options.selfId, to)
  }

  hello(to: MemberId): Hello {
    assert(this.#localHello !== null, 'setHello must come before the first stream')
    const history = this.#handlers?.history?.()
    return { ...this.#localHello, ...(history && { history }), knows: this.#handlers?.knows(to) ?? null }
  }

  /** Verifies a peer's proof of the cluster secret. Throws a `SoukError` to reject the peer. */
  acceptProof(from: MemberId, proof: Proof): void {
    this.#requireHandlers()
    checkProof(this.#options.signer, proof, from, this.#options.selfId)
  }

  accept(from: MemberId, hello: Hello): void {
    // Call `admit` before `checkCluster`. The peer may belong to a cluster that has replaced ours through
    // `souk recover`. `checkCluster` would then throw, but `admit` must first learn from the peer's `hello`
    // that this node has to stop.
    this.#requireHandlers().admit({ id: from, hello })
    checkCluster(hello, this.#localHello?.clusterId ?? null)
  }

  #requireHandlers(): TransportHandlers {
    if (this.#handlers !== null) return this.#handlers
    throw noPrimary('this node is stopping')
  }

  sameCluster(hello: Hello): boolean {
    return hello.clusterId !== null && hello.clusterId === this.#localHello?.clusterId
  }

  /** Called when the peer has proved the cluster secret. */
  linkProved({ connection }: PeerLink): void {
    if (connection.isAuthenticated) return
    connection.isAuthenticated = true
    this.#options.onAuthenticated?.(connection)
  }

  /**
   * Marks the connection as open once both sides have accepted the other's latest hello on both of its
   * streams.
   */
  linkReady(link: PeerLink): void {
    const { connection } = link
    if (!connection.ready) return
    const hello = connection.hello as Hello
    this.#rejections.delete(link.peer)
    if (connection.relay === null) this.#options.onReady?.(connection)
    connection.handshake.resolve({ id: link.peer, hello })
    if (connection.open || this.#removed.has(link.peer) || !this.sameCluster(hello)) return
    connection.awaitsEcho = !this.blackHoles.verify(connection)
    if (connection.awaitsEcho) return this.#startHandshakeTimer(connection)
    connection.open = true
    connection.opened.resolve()
    this.#options.onOpen?.(connection)
    const known = this.#connected.get(link.peer)
    // Call `peerConnected` only for a peer that was disconnected or has restarted (`incarnation` is the id of
    // its run).
    if (known?.hello.incarnation !== hello.incarnation) {
      const info = { id: link.peer, hello }
      this.#connected.set(link.peer, info)
      this.#handlers?.peerConnected(info)
    }
    for (const deliver of connection.earlyDeliveries.splice(0)) deliver()
  }

  /** Called when either side rejects the handshake. */
  linkRefused(link: PeerLink, error: SoukError): void {
    const { connection } = link
    connection.rejection ??= error
    // An open connection can be rejected after key rotation. Stop sending on it.
    connection.open = false
    this.#handlers?.refused?.(link.peer, error)
    const isDialed = connection.address !== null
    // Transient rejections, such as from a peer that is shutting down, are not recorded. Nor are those after a
    // rotation of the secret, which may have overtaken a proof in flight. The next connection then decides.
    if (isDialed && permanentRejectionCodes.has(error.code) && !connection.hasOutlivedKeys)
      this.#rejections.set(link.peer, { error, atMs: this.clock.monotonicMs() })
    // Throttle this warning per peer. Unauthenticated peers share one throttle key, because they can invent
    // ids.
    const isKnown = isDialed || connection.isAuthenticated
    this.throttled.log(
      'warn',
      { peer: link.peer, reason: error.message },
      'a connection to a peer was refused',
      `${isKnown ? link.peer : 'unauthenticated'} ${error.code}`,
    )
  }

  raft(link: PeerLink, message: RaftMessage): void {
    this.#whenOpen(link, () => this.#handlers?.raft(link.peer, message))
  }

  gossip(link: PeerLink, topic: string, message: unknown): void {
    this.#whenOpen(link, () => validateGossip(topic, message, link.peer, this))
  }

  relay(link: PeerLink, frame: RelayFrame): void {
    if (link.connection.relay === null) this.#whenOpen(link, () => this.#options.onRelay(link, frame))
  }

  /**
   * Calls `deliver` only once the handshake is complete. Before that, the peer's messages can't be trusted:
   * it may be running from an old copy of its data directory, which it finds out only when it checks this
   * node's `hello` frame.
   */
  #whenOpen(link: PeerLink, deliver: () => void): void {
    const { connection } = link
    if (this.#removed.has(link.peer) || !link.isSameCluster) return
    if (connection.open) deliver()
    else if (link.ready && connection.earlyDeliveries.length < earlyMessagesMax)
      connection.earlyDeliveries.push(deliver)
  }

  async request(from: MemberId, request: RawRequest, isSameCluster: boolean): Promise<unknown> {
    const handlers = this.#handlers
    if (handlers === null) throw notSentError('internal', 'this node is stopping')
    const { kind } = request
    const schemas = Object.hasOwn(handlers.protocol.rpcs, kind) ? handlers.protocol.rpcs[kind] : undefined
    if (schemas === undefined) throw this.#invalidRequest(from, 'unknown request kind')
    if (!isSameCluster && schemas.openTo !== 'new-nodes')
      throw forbidden('a node without a cluster may only send join and bootstrap requests')
    const body = compiled(schemas.request).safeParse(request)
    if (!body.success) throw this.#invalidRequest(from, `${kind}: ${formatIssues(body.error)}`)
    return await handlers.request(from, kind, body.data)
  }

  #invalidRequest(peer: MemberId, reason: string): SoukError {
    this.throttled.log('warn', { peer, reason }, 'a peer sent a malformed request; it is refused')
    return invalidRequest(reason)
  }

  /**
   * Returns the stream on which to send to a peer, or null. That is the stream of the direct connection,
   * unless that connection has stalled and a relayed connection has opened since.
   */
  openLink(to: MemberId, lane: Lane): PeerLink | null {
    const direct = this.directLink(to, lane)
    if (direct !== null && !direct.connection.isStalled) return direct
    const connection = this.connections(to).findLast(({ open }) => open)
    return connection?.links.get(lane) ?? null
  }

  /**
   * Returns the given stream of the newest open direct connection, or null. Older ones may predate a restart
   * of the peer.
   */
  directLink(to: MemberId, lane: Lane): PeerLink | null {
    const connection = this.connections(to).findLast(({ open, relay }) => open && relay === null)
    return connection?.links.get(lane) ?? null
  }

  send(to: MemberId, message: RaftMessage): void {
    const result = this.openLink(to, 'main')?.send({ kind: 'raft', message })
    if (result === 'too-large')
      this.logger.error({ peer: to, kind: message.kind }, 'a Raft message does not fit into a frame')
    if (result === 'full')
      this.throttled.log('info', { peer: to }, 'a slow peer’s send queue is full; dropping Raft messages')
  }

  /** Writes the frames queued on the peer's `main` stream now, without waiting for more. */
  flush(to: MemberId): void {
    this.openLink(to, 'main')?.flush()
  }

  call(to: MemberId, request: PeerRequest, options: RequestOptions): Promise<unknown> {
    const schemas = this.#handlers?.protocol.rpcs[request.kind]
    let link = this.openLink(to, options.lane ?? 'main')
    if (link === null && schemas?.openTo === 'new-nodes')
      link =
        this.connections(to)
          .findLast((connection) => connection.ready)
          ?.links.get('main') ?? null
    if (link === null || schemas === undefined)
      return Promise.reject(notSentError('internal', 'the peer is not connected'))
    return link.requests.send(request, schemas.response, options.timeoutMs)
  }
}
