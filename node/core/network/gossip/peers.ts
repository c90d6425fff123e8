import type { GossipSub, GossipSubComponents } from '@chainsafe/libp2p-gossipsub'
import {
  serviceDependencies,
  type Connection,
  type PeerId,
  type StreamHandler,
  type Topology,
} from '@libp2p/interface'

type Registrar = GossipSubComponents['registrar']

/**
 * Resolves when the connection's handshake completes. Rejects if the peer is unauthenticated or disconnects.
 */
export type HandshakeGate = (connection: Connection) => Promise<void>

/**
 * Shows gossipsub only the peers that completed the handshake, by wrapping libp2p's registrar. Otherwise
 * gossipsub would send the cluster's topic names to unauthenticated peers.
 */
export class GossipPeerFilter {
  readonly #gate: HandshakeGate
  #topology: Topology | null = null

  constructor(gate: HandshakeGate) {
    this.#gate = gate
  }

  /** Reports an authenticated connection to gossipsub, if the connection still exists. */
  onConnect(connection: Connection | undefined): void {
    if (connection !== undefined) void this.#topology?.onConnect?.(connection.remotePeer, connection)
  }

  /** Reports to gossipsub that the last connection to the peer closed. */
  onDisconnect(peer: PeerId): void {
    void this.#topology?.onDisconnect?.(peer)
  }

  /** Creates the gossipsub service with the wrapped registrar. */
  attach(create: (components: GossipSubComponents) => GossipSub, components: GossipSubComponents): GossipSub {
    const { privateKey, peerId, peerStore, registrar, connectionManager, logger } = components
    const own = { privateKey, peerId, peerStore, connectionManager, logger }
    const pubsub = create({ ...own, registrar: this.#registrar(registrar) })
    // Drop the dependency on libp2p's identify service: this class reports the peers instead.
    return Object.assign(pubsub, { [serviceDependencies]: [] })
  }

  #registrar(registrar: Registrar): Registrar {
    const own: Partial<Registrar> = {
      // Wrap each handler here instead of using libp2p's stream middleware, which (up to version 3.3.11)
      // registers the handler again for every stream.
      handle: (protocol, handler, options) => registrar.handle(protocol, this.#gated(handler), options),
      register: (_protocol, topology) => {
        this.#topology = topology
        return Promise.resolve('gossip')
      },
      unregister: () => {
        this.#topology = null
      },
    }
    return new Proxy(registrar, {
      get: (target, name) => {
        const value: unknown = Reflect.get(name in own ? own : target, name)
        return typeof value === 'function' ? value.bind(target) : value
      },
    })
  }

  /** Delays a stream handler until the handshake completes. */
  #gated(handler: StreamHandler): StreamHandler {
    return async (stream, connection) => {
      await this.#gate(connection)
      await handler(stream, connection)
    }
  }
}
