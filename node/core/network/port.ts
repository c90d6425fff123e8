import type { RaftMessage } from '#node/core/raft/types.ts'
import type { SoukError } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import type { Hello } from './handshake.ts'
import type { GossipVerdict, PeerRequest, Protocol } from './messages.ts'

/**
 * One of a connection's two streams. `main` carries Raft and short RPCs. `bulk` carries large batches,
 * catalog pulls and snapshots, so that they cause no head-of-line blocking on `main`.
 */
export type Lane = 'main' | 'bulk'
/** The lanes of every connection. */
export const lanes: readonly Lane[] = ['main', 'bulk']

/**
 * The options of an RPC call. `lane` selects the stream, and defaults to `main`. On `bulk`, the timeout is
 * extended as long as bytes keep arriving.
 */
export type RequestOptions = { readonly timeoutMs: number; readonly lane?: Lane }

/** A connected peer, and the description of itself that it sent in the handshake. */
export type PeerInfo = { readonly id: MemberId; readonly hello: Hello }

/**
 * The result of a TCP probe. `refused` means that no process listens or that a firewall rejects this node.
 * `open` means that the process responded, and `unresponsive` that only its kernel accepted the connection.
 */
export type ProbeResult = 'refused' | 'open' | 'unresponsive' | 'unknown'

/** The callbacks through which a `Transport` delivers to the node. */
export interface TransportHandlers {
  /** All RPCs and topics. Messages that fail their schemas never reach a handler. */
  readonly protocol: Protocol
  /** Called when a peer has completed the handshake, including after each reconnect. */
  peerConnected(peer: PeerInfo): void
  /** Called when the last connection to the peer closes. */
  peerDisconnected(peer: MemberId): void
  raft(from: MemberId, message: RaftMessage): void
  /**
   * Handles an RPC. A thrown `SoukError` is sent to the peer; any other error is logged and sent as
   * `internal`.
   */
  request(from: MemberId, kind: string, request: unknown): Promise<unknown>
  /** Handles a gossip message. `from` is its author, not the peer that forwarded it. */
  gossip(topic: string, message: unknown, from: MemberId): GossipVerdict
  /** Throws a `SoukError` to reject the peer's hello. The message is logged and sent to the peer. */
  admit(peer: PeerInfo): void
  /** Called when either side has rejected a handshake. The peer may not have proved the cluster secret. */
  refused?(peer: MemberId, error: SoukError): void
  /**
   * Returns the peer's latest run known to this node. The handshake sends it, so the peer can detect a
   * rollback.
   */
  knows(peer: MemberId): Hello['knows']
  /**
   * Returns this node's applied log index and latest generations (random ids of Raft terms). The handshake
   * sends them, so that the peer can detect a forked log.
   */
  history?(): Hello['history']
}

/** Gossip bytes since startup, including forwarded and control messages. */
export type GossipTraffic = { readonly sentBytes: number; readonly receivedBytes: number }

/** The state of direct links, which members exchange so that the transport can choose relays. */
interface Routing {
  /** Returns the members to which the direct link has failed, whether they are dead, relayed or cut off. */
  unreachable(): MemberId[]
  /**
   * Returns the member's latest handshake message if the direct link to it drops full-size packets, otherwise
   * null.
   */
  findBlackHole(member: MemberId): Hello | null
  /** Records which members `member` does not reach directly. */
  setUnreachableFrom(member: MemberId, unreachable: readonly MemberId[]): void
}

/**
 * The node's interface to the network, implemented with libp2p in production and by a seeded simulation in
 * tests.
 */
export interface Transport {
  readonly routing: Routing
  /** Starts listening and dialing. No handler is called before this. */
  start(handlers: TransportHandlers): Promise<void>
  stop(): Promise<void>
  /**
   * Replaces the list of members to stay connected to. The transport reconnects forever, with jittered
   * backoff.
   */
  setPeers(peers: readonly { readonly id: MemberId; readonly p2p: string }[]): void
  /** Disconnects removed members and stops dialing them. They may still dial in, but only to send RPCs. */
  setRemoved(removed: readonly MemberId[]): void
  /** Expands an address to one address per node behind its host name. Empty if the name does not resolve. */
  resolve(p2p: string): Promise<readonly string[]>
  /**
   * Dials an address whose peer id is unknown (from `--join`) and resolves when the handshake completes.
   * @throws A `SoukError`, with `data.self` set if the address is this node's own.
   */
  dial(p2p: string, timeoutMs: number): Promise<PeerInfo>
  /** The peers with an open connection, direct or through a relay. */
  connected(): readonly PeerInfo[]
  /** Returns the dialed peers whose latest handshake was rejected by either side. */
  refusals(): ReadonlyMap<MemberId, SoukError>
  /** Sets the description of this node that later handshakes send to peers. */
  setHello(hello: Omit<Hello, 'knows'>): void
  /** Sends a Raft message without blocking. It may be lost, and is dropped if the peer's queue is full. */
  send(to: MemberId, message: RaftMessage): void
  /** Writes the peer's queued frames now, without waiting for more. */
  flush(to: MemberId): void
  /**
   * Sends an RPC and resolves with its response.
   * @throws The peer's error; `outcome-unknown` on a timeout or a disconnect after sending; `internal` with
   * `data.notSent` if the peer is not connected.
   */
  request(to: MemberId, request: PeerRequest, options: RequestOptions): Promise<unknown>
  /** Publishes gossip to all connected peers, or to `to`. Disconnected peers do not receive it later. */
  publish(topic: string, message: unknown, to?: MemberId): void
  gossipTraffic(): GossipTraffic
  /** Checks with a plain TCP connection whether a process listens on a member's p2p port. */
  probe(p2p: string): Promise<ProbeResult>
}
