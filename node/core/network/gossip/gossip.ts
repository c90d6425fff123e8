/** Gossipsub configuration, publishing and message validation. */

import {
  gossipsub,
  TopicValidatorResult,
  type GossipSub,
  type GossipSubComponents,
  type Message,
} from '@chainsafe/libp2p-gossipsub'
import type { PeerId } from '@libp2p/interface'
import { toMemberId } from '#node/core/network/identity.ts'
import type { GossipVerdict } from '#node/core/network/messages.ts'
import type { PeerTable } from '#node/core/network/peer-table.ts'
import type { Clock } from '#util/clock.ts'
import type { ClusterId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import type { GossipPeerFilter } from './peers.ts'
import { gossipSizeBytesMax, validateGossip, topicName } from './topics.ts'
import type { GossipTrafficCounter } from './traffic.ts'

/**
 * The limit of gossipsub's inbound and outbound buffers. It is large because one response to a request for
 * missed messages (IWANT) can carry many catalog versions during an import.
 */
const gossipBufferBytesMax = 32 * 1024 * 1024
/** A peer's gossipsub score drops by this much per invalid message. At -80, gossipsub ignores the peer. */
const rejectionWeight = 10
/** A peer's rejection count resets this long after its last rejected message. */
const rejectionTtlMs = 60_000

/**
 * Scores peers by their rejected messages. Gossipsub's topic scores can't be used: they need the topic names
 * at startup, when the cluster id may be unknown.
 */
export class RejectionScorer {
  readonly #clock: Clock
  readonly #counts = new Map<string, { count: number; lastMs: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(peer: PeerId): void {
    const id = peer.toString()
    this.#counts.set(id, { count: this.#recent(id) + 1, lastMs: this.#clock.monotonicMs() })
  }

  /**
   * Returns the application-specific part of the peer's gossipsub score (parameter P5 of the specification).
   */
  score(id: string): number {
    return -rejectionWeight * this.#recent(id)
  }

  #recent(id: string): number {
    const entry = this.#counts.get(id)
    if (entry === undefined) return 0
    if (this.#clock.monotonicMs() - entry.lastMs <= rejectionTtlMs) return entry.count
    this.#counts.delete(id)
    return 0
  }
}

const pruneBackoffMs = 5_000

/**
 * Returns the libp2p service factory for gossipsub. `topics` are full topic names, or null before the node
 * joins.
 */
export function gossipService(
  rejections: RejectionScorer,
  traffic: GossipTrafficCounter,
  topics: readonly string[] | null,
  peers: GossipPeerFilter,
): (components: GossipSubComponents) => GossipSub {
  const create = gossipsub({
    globalSignaturePolicy: 'StrictSign',
    allowPublishToZeroTopicPeers: true,
    emitSelf: false,
    // Detect duplicates by signature, so that each copy is not verified again. Only verified messages are
    // cached.
    fastMsgIdFn: ({ signature }) => Buffer.from(signature ?? []).toString('latin1'),
    fallbackToFloodsub: false,
    // Each node forwards gossip to about 3 peers, which suffices in a fully connected cluster. With 25 nodes,
    // each node then receives 2 duplicates of a message instead of 7.
    D: 3,
    Dlo: 2,
    Dhi: 5,
    Dout: 1,
    Dscore: 2,
    floodPublish: false,
    // Let a member that was dropped from the gossip mesh while it was paused rejoin soon (the default is one
    // minute).
    pruneBackoff: pruneBackoffMs,
    scoreParams: {
      // Don't penalize peers that share an IP address. Otherwise 15 nodes on one host would receive no
      // messages.
      IPColocationFactorWeight: 0,
      appSpecificScore: (id) => rejections.score(id),
      appSpecificWeight: 1,
      // Disable the penalty for missed gossip deadlines: it would mute a paused or overloaded member for 30 s
      // after it recovers. The handshake already excludes untrusted peers.
      behaviourPenaltyWeight: 0,
      // Run gossipsub's score decay timer rarely (the default is every second). Souk's scoring does not rely
      // on it.
      decayInterval: rejectionTtlMs,
    },
    ...(topics === null ? {} : { allowedTopics: [...topics] }),
    maxTopicBytesPerPeer: 64 * 1024,
    decodeRpcLimits: {
      maxSubscriptions: 64,
      maxMessages: 2_000,
      maxIhaveMessageIDs: 5_000,
      maxIwantMessageIDs: 5_000,
      maxIdontwantMessageIDs: 512,
      maxControlMessages: 2_000,
      maxPeerInfos: 16,
    },
    maxInboundDataLength: gossipBufferBytesMax,
    maxOutboundBufferSize: gossipBufferBytesMax,
    metricsRegister: traffic.register(),
    // Gossipsub requires this map whenever `metricsRegister` is set. Souk does not use it.
    metricsTopicStrToLabel: new Map(),
  })
  return (components) => peers.attach(create, components)
}

/** Gossipsub's `publish` with the per-message options that its exported type omits. */
type Publisher = {
  publish(topic: string, data: Uint8Array, options: { floodPublish: boolean }): Promise<unknown>
}

const results: { readonly [V in GossipVerdict]: TopicValidatorResult } = {
  accept: TopicValidatorResult.Accept,
  ignore: TopicValidatorResult.Ignore,
  reject: TopicValidatorResult.Reject,
}

type GossipOptions = { table: PeerTable; pubsub: GossipSub; rejections: RejectionScorer }

/** Publishes and validates the messages of the cluster's gossipsub topics. */
export class Gossip {
  readonly #options: GossipOptions
  readonly #cluster: ClusterId
  readonly #publishing = new Set<Promise<unknown>>()

  /** Subscribes to the cluster's topics. */
  constructor(options: GossipOptions, cluster: ClusterId, topics: readonly string[]) {
    this.#options = options
    this.#cluster = cluster
    const { pubsub } = options
    for (const topic of topics) {
      const name = topicName(cluster, topic)
      pubsub.topicValidators.set(name, (forwarder, message) => this.#validate(topic, forwarder, message))
      pubsub.subscribe(name)
    }
  }

  publish(topic: string, message: unknown): void {
    const { pubsub } = this.#options
    const { logger } = this.#options.table
    const data = Buffer.from(JSON.stringify(message))
    if (data.length > gossipSizeBytesMax) {
      logger.error(
        { topic, sizeBytes: data.length, sizeBytesMax: gossipSizeBytesMax },
        'a gossip message is too large and was not published; members will have to pull',
      )
      return
    }
    const publisher = pubsub as unknown as Publisher
    const published = publisher
      // Send the message to every subscriber (`floodPublish`), because gossipsub's mesh of forwarding peers
      // may not have formed yet. Heartbeats are the exception and use only the mesh, because a lost heartbeat
      // is soon followed by the next.
      .publish(topicName(this.#cluster, topic), data, { floodPublish: topic !== 'heartbeat' })
      .catch((error: unknown) =>
        logger.warn({ topic, reason: String(error) }, 'gossip could not be published'),
      )
      .finally(() => this.#publishing.delete(published))
    this.#publishing.add(published)
  }

  /** Resolves when all pending publishes have been handed to libp2p. */
  async flushed(): Promise<void> {
    await Promise.all(this.#publishing)
  }

  #validate(topic: string, forwarder: PeerId, message: Message): TopicValidatorResult {
    const { table, rejections } = this.#options
    const json = tryParseJson(Buffer.from(message.data).toString('utf8'))
    // The author is the peer that signed the message, not the one that forwards it.
    const verdict =
      message.type === 'signed' ? validateGossip(topic, json, toMemberId(message.from), table) : 'reject'
    if (verdict === 'reject') rejections.add(forwarder)
    return results[verdict]
  }
}
