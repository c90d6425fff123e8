/** The connections of libp2p, each with its lanes. They are entries in the table of peers. */
import type { Connection, Stream } from '@libp2p/interface'
import type { Clock, Logger } from '../kit/clock.ts'
import type { MemberId } from '../kit/ids.ts'
import type { GossipPeers } from './gossip/peers.ts'
import type { GossipTrafficCounter } from './gossip/traffic.ts'
import { memberIdOf, peerIdOf } from './identity.ts'
import type { Libp2pNode } from './libp2p-node.ts'
import type { PeerConnection } from './peer-connection.ts'
import type { PeerTable } from './peer-table.ts'
import { lanes } from './port.ts'
import type { Lane } from './port.ts'
import { ping } from './repairs/thrifty-yamux.ts'
import { StreamPipe } from './stream.ts'

/** Queued frames have this long to leave before a connection is cut off. */
const closeTimeoutMs = 500
/** Longer than a busy machine keeps a peer waiting. */
const pingTimeoutMs = 5_000

function protocolOf(lane: Lane): string {
  return `/souk/${lane}/1`
}

type ConnectionsOptions = {
  readonly table: PeerTable
  readonly gossipPeers: GossipPeers
  readonly traffic: GossipTrafficCounter
  readonly clock: Clock
  readonly logger: Logger
}

export class Connections {
  readonly #options: ConnectionsOptions
  readonly #entries = new Map<Connection, PeerConnection>()
  /** Those on which something came since they were last looked at. */
  readonly #heard = new Set<Connection>()
  #node: Libp2pNode | null = null
  #stopped = false

  constructor(options: ConnectionsOptions) {
    this.#options = options
  }

  async start(node: Libp2pNode): Promise<void> {
    this.#node = node
    node.addEventListener('connection:open', ({ detail }) => this.#opened(detail))
    node.addEventListener('connection:close', ({ detail }) => this.#closed(detail))
    for (const lane of lanes) {
      await node.handle(protocolOf(lane), (stream, connection) => this.#accept(stream, connection, lane), {
        maxInboundStreams: 1,
        maxOutboundStreams: 1,
      })
    }
  }

  /** Takes no more of them. */
  stop(): void {
    this.#stopped = true
  }

  entryOf(connection: Connection): PeerConnection | undefined {
    return this.#entries.get(connection)
  }

  of(entry: PeerConnection): Connection | undefined {
    for (const [connection, other] of this.#entries) if (other === entry) return connection
    return undefined
  }

  /** One that is open, if there is any. */
  to(peer: MemberId): Connection | undefined {
    const entry = this.#options.table.directConnections(peer).find(({ open }) => open)
    return entry && this.of(entry)
  }

  /** This node has a stream of its own to the peer, which speaks one of the protocols. */
  hasStream(peer: MemberId, protocols: readonly string[]): boolean {
    return [...this.#entries].some(
      ([connection, entry]) =>
        entry.peer === peer &&
        connection.streams.some(
          ({ direction, protocol }) => direction === 'outbound' && protocols.includes(protocol),
        ),
    )
  }

  // ---------------------------------------------------------------- opening and closing

  #opened(connection: Connection): void {
    if (connection.status !== 'open' || this.#stopped) return
    const entry = this.#options.table.addConnection(memberIdOf(connection.remotePeer), (reason) =>
      this.#close(connection, reason),
    )
    this.#entries.set(connection, entry)
    if (connection.direction === 'outbound') for (const lane of lanes) this.#openLane(connection, entry, lane)
  }

  #closed(connection: Connection): void {
    const { table, gossipPeers } = this.#options
    const entry = this.#entries.get(connection)
    this.#entries.delete(connection)
    this.#heard.delete(connection)
    if (entry === undefined) return
    table.removeConnection(entry)
    const other = this.to(entry.peer)
    if (other === undefined) gossipPeers.gone(connection.remotePeer)
    else gossipPeers.opened(other)
    if (!entry.isProved) this.#forget(entry.peer)
  }

  /** libp2p would remember a stranger for hours. */
  #forget(stranger: MemberId): void {
    this.#node?.peerStore.delete(peerIdOf(stranger)).catch((error: unknown) => {
      this.#options.logger.debug(
        { peer: stranger, reason: String(error) },
        'libp2p still remembers a stranger',
      )
    })
  }

  #close(connection: Connection, reason: string): void {
    connection
      .close({ signal: AbortSignal.timeout(closeTimeoutMs) })
      .catch(() => this.#abort(connection, reason))
  }

  /** Waits for the next turn, because libp2p throws when it is closing the connection at this moment. */
  #abort(connection: Connection, reason: string): void {
    this.#options.clock.defer(() => {
      try {
        if (connection.status === 'open' || connection.status === 'closing')
          connection.abort(new Error(reason))
      } catch (error) {
        const data = { peer: connection.remotePeer.toString(), reason: String(error) }
        this.#options.logger.debug(data, 'a connection was closed while it was being aborted')
      }
      // One that was closed before says nothing more.
      if (connection.status !== 'open') this.#closed(connection)
    })
  }

  /**
   * Asks the peers that were silent since the last call whether they are there, and ends the connections of those that don't
   * answer. libp2p would open a stream to each peer for that, however much it says.
   */
  pingSilent(): void {
    for (const connection of this.#entries.keys()) if (!this.#heard.delete(connection)) this.#ping(connection)
  }

  #ping(connection: Connection): void {
    const giveUp = (): void => this.#abort(connection, 'the peer does not answer')
    const cancel = this.#options.clock.timer(pingTimeoutMs, giveUp)
    ping(connection).catch(giveUp).finally(cancel)
  }

  // ---------------------------------------------------------------- lanes

  /** Only the side that dialled opens lanes, so each connection has one of each. */
  #openLane(connection: Connection, entry: PeerConnection, lane: Lane): void {
    connection.newStream(protocolOf(lane)).then(
      (stream) => this.#attach(stream, connection, entry, lane),
      (error: unknown) => {
        this.#options.logger.debug(
          { peer: entry.peer, lane, reason: String(error) },
          'a lane could not be opened',
        )
        this.#abort(connection, 'a lane could not be opened')
      },
    )
  }

  #accept(stream: Stream, connection: Connection, lane: Lane): void {
    const entry = this.#entries.get(connection)
    if (entry === undefined || connection.direction === 'outbound')
      stream.abort(new Error('only the side that dialled opens lanes'))
    else this.#attach(stream, connection, entry, lane)
  }

  #attach(stream: Stream, connection: Connection, entry: PeerConnection, lane: Lane): void {
    const { clock, logger, table, traffic } = this.#options
    const pipe = new StreamPipe({
      stream,
      peer: entry.peer,
      lane,
      clock,
      logger,
      limiter: table.limiter,
      traffic,
      close: (reason) => this.#close(connection, reason),
      abort: (reason) => this.#abort(connection, reason),
    })
    const link = table.addLink(entry, lane, pipe)
    if (link === null) return stream.abort(new Error('this connection has that lane already'))
    stream.addEventListener('message', () => {
      this.#heard.add(connection)
      entry.heard()
    })
    pipe.readInto(link)
  }
}
