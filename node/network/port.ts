/** The network as a node sees it: libp2p in production (transport.ts), a seeded network in the simulator. */
import type { Fault } from '../kit/faults.ts'
import type { MemberId } from '../kit/ids.ts'
import type { RaftMessage } from '../raft/types.ts'
import type { Hello } from './hello.ts'
import type {
  GossipMessage,
  GossipTopic,
  GossipVerdict,
  PeerRequestKind,
  PeerRequestOf,
  PeerResponseOf,
  RequestSchemas,
  TopicSchemas,
} from './messages.ts'

/** `main`: consensus and short requests. `bulk`: carts in batches, catalog pulls, snapshots; never delays `main`. */
export type Lane = 'main' | 'bulk'
/** The lanes of every connection. */
export const lanes: readonly Lane[] = ['main', 'bulk']

export type PeerInfo = { readonly id: MemberId; readonly hello: Hello }

/** How a plain TCP connect to a member's port ended; `refused`: nobody listens there, or a firewall rejects this node. */
export type ProbeResult = 'refused' | 'open' | 'unknown'

export interface TransportHandlers {
  /** Schemas of all messages between nodes. A message that does not parse reaches no handler. */
  readonly requests: RequestSchemas
  readonly topics: TopicSchemas
  /** A peer proved itself and its streams are open. Called again after each reconnection. */
  peerConnected(peer: PeerInfo): void
  /** The last connection to the peer closed. */
  peerDisconnected(peer: MemberId): void
  raft(from: MemberId, message: RaftMessage): void
  /** Answers a request; a thrown Fault goes back to the peer, anything else is answered as `internal` and logged. */
  request<K extends PeerRequestKind>(from: MemberId, request: PeerRequestOf<K>): Promise<PeerResponseOf<K>>
  /** `from` is the author (signed), not the forwarder. */
  gossip<T extends GossipTopic>(topic: T, message: GossipMessage<T>, from: MemberId): GossipVerdict
  /** Throws the Fault for which this peer's hello is refused. Its message is logged, and told to the peer. */
  admit(peer: PeerInfo): void
  /** The newest life of this peer that this node has met, for the hello to it. */
  knows(peer: MemberId): Hello['knows']
}

/** Bytes of gossip since this node started: its own messages, forwarded ones, and control messages. */
export type GossipTraffic = { readonly sentBytes: number; readonly receivedBytes: number }

/** The state of direct links, which members exchange so that the transport can choose relays. */
export interface Routing {
  /** Returns the members to which the direct link has failed, whether they are dead, relayed or cut off. */
  unreachable(): MemberId[]
  /** Records which members `member` does not reach directly. */
  setUnreachableFrom(member: MemberId, unreachable: readonly MemberId[]): void
}

export interface Transport {
  readonly routing: Routing
  /** Starts listening and dialling. The handlers are called from then on, never before. */
  start(handlers: TransportHandlers): Promise<void>
  stop(): Promise<void>
  /** Members to be connected to, for ever, with jittered redials. Replaces the earlier list. */
  setPeers(peers: readonly { readonly id: MemberId; readonly p2p: string }[]): void
  /** Removed members: their connections close, and they are not dialled. They may come back, but only to ask (`request`). */
  setRemoved(removed: readonly MemberId[]): void
  /** The addresses behind an address: several when its host name stands for several nodes, none while it does not resolve. */
  resolve(p2p: string): Promise<readonly string[]>
  /**
   * Dials an address whose peer id is not known yet (of `--join`); resolves with the peer once hello is through. Rejects
   * with a Fault; its `data.self` is true when this node itself is there.
   */
  dial(p2p: string, timeoutMs: number): Promise<PeerInfo>
  /** The peers with an open connection, direct or through a relay. */
  connected(): readonly PeerInfo[]
  /** Peers that were dialled and refused this node, or were refused by it, and have not been accepted since. */
  refusals(): ReadonlyMap<MemberId, Fault>
  /** Sets the text of the next hellos. */
  setHello(hello: Omit<Hello, 'knows'>): void
  /** Consensus messages: may be lost, never block, bounded per peer (dropped when the peer is slow). */
  send(to: MemberId, message: RaftMessage): void
  /** Sends everything for the peer now. Otherwise it leaves at the end of this turn of the event loop. */
  flush(to: MemberId): void
  /**
   * One request, one answer. Rejects with the peer's Fault, or with Fault `outcome-unknown` when there is no
   * answer in time or the connection breaks after sending, or Fault `internal` when the peer is not connected
   * (nothing was sent; `data.notSent` is true).
   */
  request<K extends PeerRequestKind>(
    to: MemberId,
    request: PeerRequestOf<K>,
    options: { timeoutMs: number; lane?: Lane },
  ): Promise<PeerResponseOf<K>>
  /** Gossip to everybody who is connected, or to one peer that has not heard it; nothing is delivered later. */
  publish<T extends GossipTopic>(topic: T, message: GossipMessage<T>, to?: MemberId): void
  gossipTraffic(): GossipTraffic
  /** Plain TCP connect to a member's p2p port. */
  probe(p2p: string): Promise<ProbeResult>
}
