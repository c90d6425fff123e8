import type { Connection, Stream } from '@libp2p/interface'
import type { MemberId } from '#util/ids.ts'
import type { GossipPeerFilter } from './gossip/peers.ts'
import type { GossipTrafficCounter } from './gossip/traffic.ts'
import { toMemberId, toPeerId } from './identity.ts'
import type { Libp2pNode } from './libp2p-node.ts'
import type { PeerConnection } from './peer-connection.ts'
import type { PeerTable } from './peer-table.ts'
import { lanes, type Lane } from './port.ts'
import { StreamPipe } from './stream.ts'

/** Time allowed for flushing queued frames before a closing connection is aborted. */
const closeTimeoutMs = 500
/**
 * A connection is aborted if a ping takes this long. It is generous, so that an overloaded peer does not seem
 * dead.
 */
const pingTimeoutMs = 5_000

function toProtocolId(lane: Lane): string {
  return `/souk/${lane}/1`
}

/**
 * Resolves when the peer has shown that it is alive. Like libp2p's connection monitor, it asks for a protocol
 * that the peer does not offer, and takes the refusal as the response.
 */
async function ping(connection: Connection): Promise<void> {
  try {
    await connection.newStream('/souk/ping/1')
  } catch (error) {
    if ((error as Error).name !== 'UnsupportedProtocolError') throw error
  }
}

type ConnectionTrackerOptions = {
  readonly table: PeerTable
  readonly gossipPeers: GossipPeerFilter
  readonly traffic: GossipTrafficCounter
}

/**
 * Mirrors libp2p connections into the `PeerTable`, and opens two streams (the `main` and `bulk` lanes) on
 * each.
 */
export class ConnectionTracker {
  readonly #options: ConnectionTrackerOptions
  readonly #entries = new Map<Connection, PeerConnection>()
  /** Connections that received data since the last `pingIdle` call. */
  readonly #active = new Set<Connection>()
  #node: Libp2pNode | null = null
  #stopped = false

  constructor(options: ConnectionTrackerOptions) {
    this.#options = options
  }

  async start(node: Libp2pNode): Promise<void> {
    this.#node = node
    node.addEventListener('connection:open', ({ detail }) => this.#onOpen(detail))
    node.addEventListener('connection:close', ({ detail }) => this.#onClose(detail))
    for (const lane of lanes) {
      await node.handle(toProtocolId(lane), (stream, connection) => this.#accept(stream, connection, lane), {
        maxInboundStreams: 1,
        maxOutboundStreams: 1,
      })
    }
  }

  /** Stops tracking new connections. */
  stop(): void {
    this.#stopped = true
  }

  findEntry(connection: Connection): PeerConnection | undefined {
    return this.#entries.get(connection)
  }

  findConnection(entry: PeerConnection): Connection | undefined {
    for (const [connection, other] of this.#entries) if (other === entry) return connection
    return undefined
  }

  /** Returns an open direct connection to the peer, if any. */
  findOpenConnection(peer: MemberId): Connection | undefined {
    const entry = this.#options.table.directConnections(peer).find(({ open }) => open)
    return entry && this.findConnection(entry)
  }

  /** Returns whether this node has an outbound stream to the peer with one of the protocols. */
  hasStream(peer: MemberId, protocols: readonly string[]): boolean {
    return [...this.#entries].some(
      ([connection, entry]) =>
        entry.peer === peer &&
        connection.streams.some(
          ({ direction, protocol }) => direction === 'outbound' && protocols.includes(protocol),
        ),
    )
  }

  #onOpen(connection: Connection): void {
    if (connection.status !== 'open' || this.#stopped) return
    const entry = this.#options.table.addConnection(toMemberId(connection.remotePeer), (reason) =>
      this.#close(connection, reason),
    )
    this.#entries.set(connection, entry)
    if (connection.direction === 'outbound') for (const lane of lanes) this.#openLane(connection, entry, lane)
  }

  #onClose(connection: Connection): void {
    const { table, gossipPeers } = this.#options
    const entry = this.#entries.get(connection)
    this.#entries.delete(connection)
    this.#active.delete(connection)
    if (entry === undefined) return
    table.removeConnection(entry)
    const other = this.findOpenConnection(entry.peer)
    if (other === undefined) gossipPeers.onDisconnect(connection.remotePeer)
    else gossipPeers.onConnect(other)
    if (!entry.isAuthenticated) this.#deleteFromPeerStore(entry.peer)
  }

  /** Removes an unauthenticated peer from libp2p's peer store, which would otherwise keep it for hours. */
  #deleteFromPeerStore(peer: MemberId): void {
    const { logger } = this.#options.table
    this.#node?.peerStore.delete(toPeerId(peer)).catch((error: unknown) => {
      logger.debug({ peer, reason: String(error) }, 'could not delete a peer from the peer store')
    })
  }

  #close(connection: Connection, reason: string): void {
    for (const link of this.#entries.get(connection)?.links.values() ?? []) link.flush()
    connection
      .close({ signal: AbortSignal.timeout(closeTimeoutMs) })
      .catch(() => this.#abort(connection, reason))
  }

  /**
   * Aborts a connection asynchronously, because libp2p throws if it is in the middle of closing that
   * connection.
   */
  #abort(connection: Connection, reason: string): void {
    this.#options.table.clock.defer(() => {
      try {
        if (connection.status === 'open' || connection.status === 'closing')
          connection.abort(new Error(reason))
      } catch (error) {
        const data = { peer: connection.remotePeer.toString(), reason: String(error) }
        this.#options.table.logger.debug(data, 'a connection was closed while it was being aborted')
      }
      // If the connection is already closed, clean up now, because it will emit no further close event.
      if (connection.status !== 'open') this.#onClose(connection)
    })
  }

  /** Aborts a connection, without waiting for what it has queued. */
  abort(entry: PeerConnection, reason: string): void {
    const connection = this.findConnection(entry)
    if (connection !== undefined) this.#abort(connection, reason)
  }

  /**
   * Pings connections that received nothing since the last call, and aborts those that time out. Replaces
   * libp2p's connection monitor, which also pings busy connections.
   */
  pingIdle(): void {
    for (const connection of this.#entries.keys())
      if (!this.#active.delete(connection)) this.#ping(connection)
  }

  #ping(connection: Connection): void {
    const giveUp = (): void => this.#abort(connection, 'the ping timed out')
    const cancel = this.#options.table.clock.timer(pingTimeoutMs, giveUp)
    ping(connection).catch(giveUp).finally(cancel)
  }

  /**
   * Opens the `main` or `bulk` stream of a connection. Only the dialer does this, so each stream exists
   * exactly once.
   */
  #openLane(connection: Connection, entry: PeerConnection, lane: Lane): void {
    connection.newStream(toProtocolId(lane)).then(
      (stream) => this.#attach(stream, connection, entry, lane),
      (error: unknown) => {
        const data = { peer: entry.peer, lane, reason: String(error) }
        this.#options.table.logger.debug(data, 'a lane could not be opened')
        this.#abort(connection, 'a lane could not be opened')
      },
    )
  }

  #accept(stream: Stream, connection: Connection, lane: Lane): void {
    const entry = this.#entries.get(connection)
    if (entry === undefined || connection.direction === 'outbound')
      stream.abort(new Error('only the dialer opens lanes'))
    else this.#attach(stream, connection, entry, lane)
  }

  #attach(stream: Stream, connection: Connection, entry: PeerConnection, lane: Lane): void {
    const { table, traffic } = this.#options
    const pipe = new StreamPipe({
      stream,
      peer: entry.peer,
      lane,
      table,
      traffic,
      close: (reason) => this.#close(connection, reason),
      abort: (reason) => this.#abort(connection, reason),
    })
    const link = table.addLink(entry, lane, pipe)
    if (link === null) return stream.abort(new Error('this connection has that lane already'))
    stream.addEventListener('message', () => {
      this.#active.add(connection)
      entry.markActive()
    })
    pipe.readInto(link)
  }
}
