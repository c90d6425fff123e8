/** All peers of this node, their connections, and the two lanes of each. The simulated network runs this code too. */
import { Fault, assert } from '../kit/faults.ts'
import { compiled } from '../kit/id-schemas.ts'
import type { FaultCode } from '../kit/faults.ts'
import type { MemberId } from '../kit/ids.ts'
import type { z } from 'zod'
import type { RaftMessage } from '../raft/types.ts'
import { reasonOf } from './frames.ts'
import type { RawRequest, RelayFrame } from './frames.ts'
import { checkCluster, checkProof, makeProof, relayProtocol } from './hello.ts'
import type { Hello, Proof, ProofSigner } from './hello.ts'
import { judgeGossip } from './gossip/topics.ts'
import type { GossipContext } from './gossip/topics.ts'
import type { GossipTopic, PeerRequestKind, PeerRequestOf, PeerResponseOf } from './messages.ts'
import type { Lane, PeerInfo, TransportHandlers } from './port.ts'
import { LogLimiter } from './limiter.ts'
import { Link } from './link.ts'
import type { LinkHost, Pipe } from './link.ts'
import { PeerConnection } from './peer-connection.ts'
import { notSent } from './requests.ts'
import type { Clock, Logger } from '../kit/clock.ts'

/** A peer that connects and says nothing is let go, and so is one that does not answer a hello that was said again. */
const helloTimeoutMs = 5_000
/** Refusals that last until a person acts: another secret, release, cluster or copy of the data. */
const lastingRefusals: ReadonlySet<FaultCode> = new Set(['forbidden', 'conflict'])

/** Refused peers are dialled again every few seconds, so an older refusal is over. */
const refusalLifeMs = 10_000
/** A peer says three or four things when it meets a node. Consensus and gossip repeat what is dropped. */
const earlyMessagesMax = 16

type PeerTableOptions = {
  selfId: MemberId
  signer: ProofSigner
  clock: Clock
  logger: Logger
  /** The peer at the other end proved the secret. */
  onProved?: (connection: PeerConnection) => void
  /** The hellos of a direct connection went through both ways (also before the peer is in a cluster). */
  onReady?: (connection: PeerConnection) => void
  /** The peer is of this cluster, and may be served. */
  onOpen?: (connection: PeerConnection) => void
  /** No direct connection to the peer is left. */
  onGone: (peer: MemberId, refused: boolean) => void
  /** A relay frame arrived on an open, direct connection. */
  onRelay: (link: Link, frame: RelayFrame) => void
}

export class PeerTable implements LinkHost {
  readonly clock: Clock
  readonly logger: Logger
  readonly limiter: LogLimiter
  readonly gossipContext: GossipContext
  readonly #options: PeerTableOptions
  readonly #connections = new Map<MemberId, PeerConnection[]>()
  readonly #connected = new Map<MemberId, PeerInfo>()
  /** Only of peers that this node dialled, so strangers can't fill it. */
  readonly #refusals = new Map<MemberId, { fault: Fault; atMs: number }>()
  #removed = new Set<MemberId>()
  #handlers: TransportHandlers | null = null
  #own: Omit<Hello, 'knows'> | null = null

  constructor(options: PeerTableOptions) {
    this.#options = options
    this.clock = options.clock
    this.logger = options.logger
    this.limiter = new LogLimiter(options.clock)
    const { logger, limiter } = this
    this.gossipContext = {
      logger,
      limiter,
      handlers: () => this.#handlers,
      isRemoved: (peer) => this.isRemoved(peer),
    }
    options.signer.changed.on(() => {
      for (const { links } of this.#all()) for (const link of links.values()) link.secretChanged()
    })
  }

  /** From now on the handlers are called. */
  start(handlers: TransportHandlers): void {
    assert(this.#own !== null, 'setHello must come before start: the first stream needs a hello')
    this.#handlers = handlers
  }

  /** No handler is called after this. */
  stop(): void {
    this.#handlers = null
    for (const connection of this.#all()) connection.close('this node is stopping')
  }

  get own(): Omit<Hello, 'knows'> | null {
    return this.#own
  }

  setHello(own: Omit<Hello, 'knows'>): void {
    const isNews =
      this.#own !== null &&
      (this.#own.clusterId !== own.clusterId || this.#own.successions.length !== own.successions.length)
    this.#own = own
    if (!isNews) return
    for (const connection of this.#all()) {
      // An older hello said "no cluster", or knew of less: peers of this cluster must hear it, and those of others must go.
      for (const link of connection.links.values()) link.sayHello()
      this.#limitHellos(connection)
    }
  }

  /**
   * Removed members get no messages, and only their requests are heard. One that was away when it was removed must still be
   * able to ask for the member list, and to hand over its carts.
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

  /** Peers that refused this node, or that it refused, within the last seconds. */
  refusals(): ReadonlyMap<MemberId, Fault> {
    const sinceMs = this.clock.monotonicMs() - refusalLifeMs
    const recent = [...this.#refusals].filter(([, { atMs }]) => atMs > sinceMs)
    return new Map(recent.map(([peer, { fault }]) => [peer, fault]))
  }

  directConnections(peer: MemberId): readonly PeerConnection[] {
    return this.connections(peer).filter(({ relay }) => relay === null)
  }

  /** The peer proved itself as one of this cluster. */
  isMemberOfCluster(peer: MemberId): boolean {
    return this.#connected.has(peer)
  }

  connections(peer: MemberId): readonly PeerConnection[] {
    return this.#connections.get(peer) ?? []
  }

  /** The peer that was dialled at `p2p` and said hello, while that connection lasts. */
  readyAt(p2p: string): PeerInfo | null {
    const connection = this.#all().find((other) => other.address === p2p && other.ready)
    const hello = connection?.hello ?? null
    return connection === undefined || hello === null ? null : { id: connection.peer, hello }
  }

  #all(): PeerConnection[] {
    return [...this.#connections.values()].flat()
  }

  // ---------------------------------------------------------------- connections come and go

  addConnection(
    peer: MemberId,
    close: (reason: string) => void,
    relay: MemberId | null = null,
  ): PeerConnection {
    const connection = new PeerConnection(peer, close, relay)
    this.#connections.set(peer, [...this.connections(peer), connection])
    this.#limitHellos(connection)
    return connection
  }

  /**
   * Closes a connection whose hellos don't go through in time. While it exists nobody dials another one, so one lost answer
   * would keep the two nodes apart for ever.
   */
  #limitHellos(connection: PeerConnection): void {
    connection.cancelTimer()
    connection.cancelTimer = this.clock.timer(helloTimeoutMs, () => {
      if (!connection.ready) connection.close('no hello in time')
    })
  }

  addLink(connection: PeerConnection, lane: Lane, pipe: Pipe): Link | null {
    if (connection.links.has(lane)) return null
    const link = new Link({ peer: connection.peer, lane, pipe, host: this })
    connection.links.set(lane, link)
    link.prove()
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
    for (const link of connection.links.values()) link.closed()
    const reason =
      connection.refusal ?? notSent('internal', 'the connection closed before the hellos went through')
    connection.greeted.reject(reason)
    connection.opened.reject(reason)
    if (!left.some((other) => other.open) && this.#connected.delete(peer))
      this.#handlers?.peerDisconnected(peer)
    if (connection.relay === null && this.directConnections(peer).length === 0)
      this.#options.onGone(peer, connection.refusal !== null)
  }

  // ---------------------------------------------------------------- what links ask

  proof(to: MemberId): Proof {
    return makeProof(this.#options.signer, this.#options.selfId, to)
  }

  hello(to: MemberId): Hello {
    assert(this.#own !== null, 'setHello must come before the first stream')
    return { ...this.#own, knows: this.#handlers?.knows(to) ?? null }
  }

  acceptProof(from: MemberId, proof: Proof): void {
    this.#handlersNow()
    checkProof(this.#options.signer, proof, from, this.#options.selfId)
  }

  accept(from: MemberId, hello: Hello): void {
    // Comes before the check of the cluster: a recovered cluster that takes this one's place says so in its hello.
    this.#handlersNow().admit({ id: from, hello })
    checkCluster(hello, this.#own?.clusterId ?? null)
  }

  #handlersNow(): TransportHandlers {
    if (this.#handlers !== null) return this.#handlers
    throw new Fault('no-primary', 'this node is stopping', {}, { retryAfterSeconds: 1 })
  }

  sameCluster(hello: Hello): boolean {
    return hello.clusterId !== null && hello.clusterId === this.#own?.clusterId
  }

  #connectionOf(link: Link): PeerConnection | undefined {
    return this.connections(link.peer).find((other) => other.links.get(link.lane) === link)
  }

  linkProved(link: Link): void {
    const connection = this.#connectionOf(link)
    if (connection === undefined || connection.isProved) return
    connection.isProved = true
    this.#options.onProved?.(connection)
  }

  linkReady(link: Link): void {
    const connection = this.#connectionOf(link)
    if (connection === undefined || !connection.ready) return
    const hello = connection.hello as Hello
    this.#refusals.delete(link.peer)
    if (connection.relay === null) this.#options.onReady?.(connection)
    connection.greeted.resolve({ id: link.peer, hello })
    if (connection.open || this.#removed.has(link.peer) || !this.sameCluster(hello)) return
    connection.open = true
    connection.opened.resolve()
    this.#options.onOpen?.(connection)
    const known = this.#connected.get(link.peer)
    // A second connection to the same life of the peer is no news; a newer life is.
    if (known?.hello.life !== hello.life) {
      const info = { id: link.peer, hello }
      this.#connected.set(link.peer, info)
      this.#handlers?.peerConnected(info)
    }
    for (const deliver of connection.early.splice(0)) deliver()
  }

  linkRefused(link: Link, fault: Fault): void {
    const connection = this.#connectionOf(link)
    if (connection !== undefined) {
      connection.refusal ??= fault
      // It may have been open: the secret has changed. Nothing more is sent.
      connection.open = false
    }
    const isDialled = (connection?.address ?? null) !== null
    // Not one that is stopping.
    if (isDialled && lastingRefusals.has(fault.code))
      this.#refusals.set(link.peer, { fault, atMs: this.clock.monotonicMs() })
    // Mostly both refuse each other for the same reason: one line. Strangers can come under any number of names.
    const isKnown = isDialled || connection?.isProved === true
    if (this.limiter.allows(`refused ${isKnown ? link.peer : 'strangers'} ${fault.code}`))
      this.logger.warn({ peer: link.peer, reason: fault.message }, 'a connection to a peer was refused')
  }

  raft(link: Link, message: RaftMessage): void {
    this.#whenOpen(link, () => this.#handlers?.raft(link.peer, message))
  }

  gossip(link: Link, topic: string, message: unknown): void {
    this.#whenOpen(link, () => judgeGossip(topic as GossipTopic, message, link.peer, this.gossipContext))
  }

  relay(link: Link, frame: RelayFrame): void {
    if (this.#connectionOf(link)?.relay === null)
      this.#whenOpen(link, () => this.#options.onRelay(link, frame))
  }

  /** A peer counts only once it has accepted our hello. Before that it may not know yet that it is an old copy. */
  #whenOpen(link: Link, deliver: () => void): void {
    const connection = this.#connectionOf(link)
    if (connection === undefined || this.#removed.has(link.peer) || !link.isOfCluster) return
    if (connection.open) deliver()
    else if (link.ready && connection.early.length < earlyMessagesMax) connection.early.push(deliver)
  }

  async request(from: MemberId, request: RawRequest, isOfCluster: boolean): Promise<unknown> {
    const handlers = this.#handlers
    if (handlers === null) throw notSent('internal', 'this node is stopping')
    const { kind } = request
    const schemas = Object.hasOwn(handlers.requests, kind) ? handlers.requests[kind] : undefined
    if (schemas === undefined) throw this.#malformed(from, 'a request of a kind that this node does not know')
    if (!isOfCluster && schemas.isForOutsiders !== true)
      throw new Fault('forbidden', 'a node that is in no cluster may only ask to join or to begin one')
    const body = compiled(schemas.asked).safeParse(request)
    if (!body.success) throw this.#malformed(from, `${kind}: ${reasonOf(body.error)}`)
    return await handlers.request(from, { kind, ...body.data } as never)
  }

  #malformed(peer: MemberId, reason: string): Fault {
    if (this.limiter.allows(`malformed ${peer}`))
      this.logger.warn({ peer, reason }, 'a peer sent a malformed request; it is refused')
    return new Fault('invalid-request', reason)
  }

  // ---------------------------------------------------------------- sending

  /** The newest open connection: an older one may belong to a life of the peer that is over. */
  openLink(to: MemberId, lane: Lane): Link | null {
    return (
      this.connections(to)
        .findLast((connection) => connection.open)
        ?.links.get(lane) ?? null
    )
  }

  /** Returns the lane on which relay frames can be sent to a neighbor, or null if there is none. */
  relayLink(to: MemberId, lane: Lane): Link | null {
    const link = this.directConnections(to)
      .findLast(({ open }) => open)
      ?.links.get(lane)
    return link !== undefined && link.protocol >= relayProtocol ? link : null
  }

  send(to: MemberId, message: RaftMessage): void {
    const result = this.openLink(to, 'main')?.send({ kind: 'raft', message })
    if (result === 'too-large')
      this.logger.error({ peer: to, kind: message.kind }, 'a consensus message does not fit into a frame')
    if (result === 'full' && this.limiter.allows(`slow ${to}`))
      this.logger.info(
        { peer: to },
        'a peer does not take consensus messages as fast as they come; some are dropped',
      )
  }

  /** Sends everything for the peer now, not at the end of this turn. */
  flush(to: MemberId): void {
    this.openLink(to, 'main')?.flush()
  }

  ask<K extends PeerRequestKind>(
    to: MemberId,
    request: PeerRequestOf<K>,
    options: { timeoutMs: number; lane?: Lane },
  ): Promise<PeerResponseOf<K>> {
    const schemas = this.#handlers?.requests[request.kind]
    let link = this.openLink(to, options.lane ?? 'main')
    if (link === null && schemas?.isForOutsiders === true)
      link =
        this.connections(to)
          .findLast((connection) => connection.ready)
          ?.links.get('main') ?? null
    if (link === null || schemas === undefined)
      return Promise.reject(notSent('internal', 'the peer is not connected'))
    return link.ask(request, schemas.answer as z.ZodType<PeerResponseOf<K>>, options.timeoutMs)
  }
}
