/**
 * Keeps gossip among peers that were let in. libp2p would tell gossipsub of every peer that speaks it, and gossipsub would
 * greet each with the topics of this cluster. So gossipsub sees the network through this class.
 */
import type { GossipSub, GossipSubComponents } from '@chainsafe/libp2p-gossipsub'
import { serviceDependencies } from '@libp2p/interface'
import type { Connection, PeerId, StreamHandler, Topology } from '@libp2p/interface'

type Registrar = GossipSubComponents['registrar']

/** Resolves when the peer at the other end is let in; rejects when it has not proved the secret or the connection ends. */
export type Gate = (connection: Connection) => Promise<void>

export class GossipPeers {
  readonly #gate: Gate
  #topology: Topology | null = null

  constructor(gate: Gate) {
    this.#gate = gate
  }

  /** The peer was let in on this connection, if that is still there. */
  opened(connection: Connection | undefined): void {
    if (connection !== undefined) void this.#topology?.onConnect?.(connection.remotePeer, connection)
  }

  /** No connection to the peer is left. */
  gone(peer: PeerId): void {
    void this.#topology?.onDisconnect?.(peer)
  }

  /** Makes gossipsub with this in the place of libp2p's registrar. */
  attach(create: (components: GossipSubComponents) => GossipSub, components: GossipSubComponents): GossipSub {
    const { privateKey, peerId, peerStore, registrar, connectionManager, logger } = components
    const own = { privateKey, peerId, peerStore, connectionManager, logger }
    const pubsub = create({ ...own, registrar: this.#registrar(registrar) })
    // It asks for libp2p's identify service, which was to tell it of its peers.
    return Object.assign(pubsub, { [serviceDependencies]: [] })
  }

  #registrar(registrar: Registrar): Registrar {
    const own: Partial<Registrar> = {
      // libp2p's own stream middleware belongs here, but up to 3.3.11 it adds the handler again with each stream.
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

  /** Serves a stream once its peer was let in. */
  #gated(handler: StreamHandler): StreamHandler {
    return async (stream, connection) => {
      await this.#gate(connection)
      await handler(stream, connection)
    }
  }
}
