import type { GossipSub } from '@chainsafe/libp2p-gossipsub'
import type { Libp2p, PrivateKey } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp, type TCPSocketOptions } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import type { MemberId } from '#util/ids.ts'
import { parseRemoteAddress, toMultiaddr } from './address.ts'
import { gossipService, type RejectionScorer } from './gossip/gossip.ts'
import type { GossipPeerFilter } from './gossip/peers.ts'
import type { GossipTrafficCounter } from './gossip/traffic.ts'
import { toMemberId } from './identity.ts'
import { joinWrites } from './join-writes.ts'
import type { PendingConnections } from './pending-connections.ts'

/**
 * The maximum number of unauthenticated connections. When 25 nodes on one host restart together, they need
 * about half of this.
 */
export const unauthenticatedConnectionsMax = 100
/**
 * The connection limit. It covers 25 nodes dialing both ways, pending connections, joining nodes and removed
 * members.
 */
const connectionsMax = 500
/**
 * The rate limit for inbound connections from one host. It is high because a whole cluster on one host may
 * restart at once. In a test with libp2p's default of 5, 242 of 600 connections failed.
 */
const inboundConnectionsPerSecondMax = 1_000
/**
 * libp2p's own limit of pending inbound connections. It is far above ours (`PendingConnections`), so that
 * libp2p still accepts new connections while the ones that we evicted are closing.
 */
const pendingConnectionsMax = 10 * unauthenticatedConnectionsMax
/**
 * The limit of inbound streams per connection. It fits the three in use, plus new ones while old ones close.
 */
const inboundStreamsMax = 16
/**
 * The maximum number of bytes in flight on one stream. On a slow link, this limits how much of a snapshot can
 * be queued ahead of a Raft message. It still allows 10 MB/s at a round trip of 100 ms. Without the limit,
 * Yamux would grow the window to 16 MiB even on a slow link, because it doubles the window whenever two
 * frames arrive close together.
 */
const windowSizeBytesMax = 1024 * 1024
/**
 * The timeout for negotiating encryption and multiplexing, so that a stalled peer frees its
 * pending-connection slot.
 */
const upgradeTimeoutMs = 4_000
/** Timeout of one dial. Short, so that dead hosts don't hold dial slots. */
export const dialTimeoutMs = 3_000

/**
 * Makes a listener on `[::]` accept IPv4 too. libp2p passes `ipv6Only` to `server.listen`, but does not type
 * it.
 */
const dualStack: TCPSocketOptions & { ipv6Only: boolean } = { ipv6Only: false }

type Services = { pubsub: GossipSub }
/** A libp2p node with the gossipsub service. */
export type Libp2pNode = Libp2p<Services>

type Libp2pNodeOptions = {
  privateKey: PrivateKey
  /** `IP:port` addresses. Given a host name, libp2p would bind only one of its addresses. */
  listen: readonly string[]
  announce: string | undefined
  /** Full topic names, or null until the node joins a cluster. */
  topics: readonly string[] | null
  rejections: RejectionScorer
  traffic: GossipTrafficCounter
  isRemoved: (peer: MemberId) => boolean
  gossipPeers: GossipPeerFilter
  pendingConnections: PendingConnections
}

/** Creates the libp2p node without starting it, so that handlers and listeners can be registered first. */
export function createLibp2pNode(options: Libp2pNodeOptions): Promise<Libp2pNode> {
  const { privateKey, listen, announce, rejections, traffic, topics, isRemoved, pendingConnections } = options
  return createLibp2p<Services>({
    start: false,
    privateKey,
    addresses: {
      listen: listen.map((address) => toMultiaddr(address).toString()),
      ...(announce === undefined ? {} : { announce: [toMultiaddr(announce).toString()] }),
    },
    transports: [tcp({ listenOpts: dualStack })],
    connectionEncrypters: [noise()],
    connectionProtector: joinWrites,
    streamMuxers: [
      yamux({
        maxInboundStreams: inboundStreamsMax,
        streamOptions: { maxStreamWindowSize: windowSizeBytesMax },
      }),
    ],
    connectionManager: {
      maxConnections: connectionsMax,
      inboundConnectionThreshold: inboundConnectionsPerSecondMax,
      maxIncomingPendingConnections: pendingConnectionsMax,
      inboundUpgradeTimeout: upgradeTimeoutMs,
      dialTimeout: dialTimeoutMs,
      addressDialTimeout: dialTimeoutMs,
      // Dial the addresses in the given order, IPv4 first. By default libp2p would try public IPv6 before
      // private IPv4, and firewalls often block IPv6.
      addressSorter: () => 0,
      // Disable libp2p's own reconnection attempts. They eventually give up, and would interfere with
      // `Reconnector`, which retries forever.
      reconnectRetries: 0,
    },
    // Disable libp2p's connection monitor, which pings every connection. `ConnectionTracker` pings only the
    // idle ones.
    connectionMonitor: { enabled: false },
    connectionGater: {
      denyInboundConnection: (connection) => {
        const { address, host } = parseRemoteAddress(connection.remoteAddr)
        const abort = (): void => connection.abort(new Error('too many unauthenticated connections'))
        pendingConnections.add(address, { host, abort })
        connection.addEventListener('close', () => pendingConnections.remove(address), { once: true })
        return false
      },
      // Only outbound connections to removed members are denied: a removed member may dial in to learn its
      // status.
      denyDialPeer: (peer) => isRemoved(toMemberId(peer)),
      denyOutboundEncryptedConnection: (peer) => isRemoved(toMemberId(peer)),
      // Allow private IP addresses.
      denyDialMultiaddr: () => false,
    },
    // No identify or ping service: they would leak information to unauthenticated peers.
    services: { pubsub: gossipService(rejections, traffic, topics, options.gossipPeers) },
  })
}
