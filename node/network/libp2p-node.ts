/** The settings of libp2p. */
import type { GossipSub } from '@chainsafe/libp2p-gossipsub'
import type { Libp2p, PrivateKey } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import type { TCPSocketOptions } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'
import type { MemberId } from '../kit/ids.ts'
import type { GossipPeers } from './gossip/peers.ts'
import type { Strangers } from './strangers.ts'
import { originOf, toMultiaddr } from './address.ts'
import { gossipService } from './gossip/gossip.ts'
import type { Rejections } from './gossip/gossip.ts'
import type { GossipTrafficCounter } from './gossip/traffic.ts'
import { memberIdOf } from './identity.ts'
import { thriftyNoise } from './repairs/thrifty-noise.ts'
import { thriftyYamux } from './repairs/thrifty-yamux.ts'

/** Connections that have not proved the secret: twice those of 25 nodes on one host that come back at once. */
export const strangersMax = 100
/** Most connections: 25 nodes, twice when both sides dial, strangers, and room for joiners and removed members. */
const connectionsMax = 500
/** A whole cluster on one host comes back at once; libp2p's 5 a second left 242 of 600 links out. */
const inboundConnectionsPerSecondMax = 1_000
/** More than `Strangers` lets in, so that libp2p never refuses a newcomer while an older connection is still closing. */
const pendingConnectionsMax = 10 * strangersMax
/** Lanes, gossip and the ping of an earlier release, each with a successor while it ends. */
const inboundStreamsMax = 16
/** A longer handshake does not end well, and holds a stranger's place. */
const upgradeTimeoutMs = 4_000
/** Dialling a machine that is gone must not hold a place for long. */
export const dialTimeoutMs = 3_000

/** Makes `[::]` accept IPv4 too. The transport passes its options on to `server.listen`, although their type lacks this one. */
const dualStack: TCPSocketOptions & { ipv6Only: boolean } = { ipv6Only: false }

type Services = { pubsub: GossipSub }
export type Libp2pNode = Libp2p<Services>

type Libp2pNodeOptions = {
  privateKey: PrivateKey
  /** IP addresses with ports. libp2p would bind only one address of a name, of either family. */
  listen: readonly string[]
  announce: string | undefined
  /** Full names; null while this node belongs to no cluster. */
  topics: readonly string[] | null
  rejections: Rejections
  traffic: GossipTrafficCounter
  isRemoved: (peer: MemberId) => boolean
  gossipPeers: GossipPeers
  strangers: Strangers
}

/** Not started yet: handlers and listeners come first. */
export function createLibp2pNode(options: Libp2pNodeOptions): Promise<Libp2pNode> {
  const { privateKey, listen, announce, rejections, traffic, topics, isRemoved, strangers } = options
  return createLibp2p<Services>({
    start: false,
    privateKey,
    addresses: {
      listen: listen.map((address) => toMultiaddr(address).toString()),
      ...(announce === undefined ? {} : { announce: [toMultiaddr(announce).toString()] }),
    },
    transports: [tcp({ listenOpts: dualStack })],
    connectionEncrypters: [thriftyNoise()],
    streamMuxers: [thriftyYamux(inboundStreamsMax)],
    connectionManager: {
      maxConnections: connectionsMax,
      inboundConnectionThreshold: inboundConnectionsPerSecondMax,
      maxIncomingPendingConnections: pendingConnectionsMax,
      inboundUpgradeTimeout: upgradeTimeoutMs,
      dialTimeout: dialTimeoutMs,
      addressDialTimeout: dialTimeoutMs,
      // Keeps IPv4 first. libp2p would try a public IPv6 address before a private IPv4 one, although firewalls often admit only that.
      addressSorter: () => 0,
      // The redialler reconnects, for ever; libp2p's own would give up and get in its way.
      reconnectRetries: 0,
    },
    // `Connections` pings those that are silent.
    connectionMonitor: { enabled: false },
    connectionGater: {
      denyInboundConnection: (connection) => {
        const { address, host } = originOf(connection.remoteAddr)
        const abort = (): void => connection.abort(new Error('too many strangers'))
        strangers.came(address, { host, abort })
        connection.addEventListener('close', () => strangers.left(address), { once: true })
        return false
      },
      // Every peer may come as far as the hello. A removed one may not know yet that it was removed.
      denyDialPeer: (peer) => isRemoved(memberIdOf(peer)),
      denyOutboundEncryptedConnection: (peer) => isRemoved(memberIdOf(peer)),
      // Clusters live at private addresses.
      denyDialMultiaddr: () => false,
    },
    // Neither identify nor ping: they would tell strangers about this node. Gossip passes the gate of gossip/peers.ts.
    services: { pubsub: gossipService(rejections, traffic, topics, options.gossipPeers) },
  })
}
