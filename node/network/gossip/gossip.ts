/** Gossipsub: its settings, and publishing and validating on the topics of the cluster. */
import { gossipsub, TopicValidatorResult } from '@chainsafe/libp2p-gossipsub'
import type { GossipSub, GossipSubComponents, Message, TopicValidatorFn } from '@chainsafe/libp2p-gossipsub'
import type { PeerId } from '@libp2p/interface'
import type { ClusterId } from '../../kit/ids.ts'
import type { GossipMessage, GossipTopic, GossipVerdict } from '../messages.ts'
import type { GossipPeers } from './peers.ts'
import type { GossipTrafficCounter } from './traffic.ts'
import { memberIdOf } from '../identity.ts'
import { gossipFromText, gossipSizeBytesMax, judgeGossip, topicName } from './topics.ts'
import type { GossipContext } from './topics.ts'
import type { Clock, Logger } from '../../kit/clock.ts'

/** A peer whose answer to "I want" holds many messages sends them in one piece; a catalog import is the largest. */
const gossipBufferBytesMax = 32 * 1024 * 1024
/** The weight of a rejected message in a peer's score. At -80 gossipsub stops listening to the peer. */
const rejectionWeight = 10
/** A peer's rejected messages are forgotten this long after the last one. */
const rejectionMemoryMs = 60_000

/** Counts the rejected messages of each peer. Gossipsub's own scores need topic names before the cluster is known. */
export class Rejections {
  readonly #clock: Clock
  readonly #counts = new Map<string, { count: number; lastMs: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(peer: PeerId): void {
    const id = peer.toString()
    this.#counts.set(id, { count: this.#recent(id) + 1, lastMs: this.#clock.monotonicMs() })
  }

  /** For gossipsub's P5, the application's own part of a peer's score. */
  score(id: string): number {
    return -rejectionWeight * this.#recent(id)
  }

  #recent(id: string): number {
    const entry = this.#counts.get(id)
    if (entry === undefined) return 0
    if (this.#clock.monotonicMs() - entry.lastMs <= rejectionMemoryMs) return entry.count
    this.#counts.delete(id)
    return 0
  }
}

const pruneBackoffMs = 5_000

/** The service as libp2p takes it. `topics` are the full names; null at a node that has yet to join. */
export function gossipService(
  rejections: Rejections,
  traffic: GossipTrafficCounter,
  topics: readonly string[] | null,
  peers: GossipPeers,
): (components: GossipSubComponents) => GossipSub {
  const create = ungatedService(rejections, traffic, topics)
  return (components) => peers.attach(create, components)
}

function ungatedService(
  rejections: Rejections,
  traffic: GossipTrafficCounter,
  topics: readonly string[] | null,
): ReturnType<typeof gossipsub> {
  return gossipsub({
    globalSignaturePolicy: 'StrictSign',
    allowPublishToZeroTopicPeers: true,
    emitSelf: false,
    // Every message comes several times. Without this, gossipsub verifies the signature of each copy before it knows the
    // copy. It remembers verified messages only.
    fastMsgIdFn: ({ signature }) => Buffer.from(signature ?? []).toString('latin1'),
    fallbackToFloodsub: false,
    // Everybody is connected to everybody: a small mesh keeps duplicates down (2 instead of 7 at 25 nodes).
    D: 3,
    Dlo: 2,
    Dhi: 5,
    Dout: 1,
    Dscore: 2,
    floodPublish: false,
    // A member that was pruned while it was paused is taken back soon (the default is a minute).
    pruneBackoff: pruneBackoffMs,
    scoreParams: {
      // Gossipsub would suspect 15 nodes on one host, and deliver nothing.
      IPColocationFactorWeight: 0,
      appSpecificScore: (id) => rejections.score(id),
      appSpecificWeight: 1,
      // A paused or overloaded member breaks promises without meaning to. Punishing it silenced it for half a minute after
      // it was back. The hello keeps strangers out.
      behaviourPenaltyWeight: 0,
      // No part of the score that counts here decays, so nothing has to wake up for it each second.
      decayInterval: rejectionMemoryMs,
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
    // Gossipsub asks for it with a register; its labels are not used.
    metricsTopicStrToLabel: new Map(),
  })
}

/** Gossipsub takes options for each message; the type it exports leaves them out. */
type Publisher = {
  publish(topic: string, data: Uint8Array, options: { floodPublish: boolean }): Promise<unknown>
}

const results: { readonly [V in GossipVerdict]: TopicValidatorResult } = {
  accept: TopicValidatorResult.Accept,
  ignore: TopicValidatorResult.Ignore,
  reject: TopicValidatorResult.Reject,
}

type GossipOptions = GossipContext & { pubsub: GossipSub; rejections: Rejections; logger: Logger }

export class Gossip {
  readonly #options: GossipOptions
  #cluster: ClusterId | null = null
  #publishing = 0
  #idle: (() => void)[] = []

  constructor(options: GossipOptions) {
    this.#options = options
  }

  /** Subscribes to the cluster's topics; once. */
  join(cluster: ClusterId, topics: readonly GossipTopic[]): void {
    if (this.#cluster !== null) return
    this.#cluster = cluster
    const { pubsub } = this.#options
    for (const topic of topics) {
      const name = topicName(cluster, topic)
      pubsub.topicValidators.set(name, this.#validator(topic))
      pubsub.subscribe(name)
    }
  }

  publish<T extends GossipTopic>(topic: T, message: GossipMessage<T>): void {
    const { pubsub, logger } = this.#options
    if (this.#cluster === null) return
    const data = Buffer.from(JSON.stringify(message))
    if (data.length > gossipSizeBytesMax) {
      logger.error(
        { topic, sizeBytes: data.length, sizeBytesMax: gossipSizeBytesMax },
        'a gossip message is too large and was not published; members will have to pull',
      )
      return
    }
    this.#publishing += 1
    const publisher = pubsub as unknown as Publisher
    publisher
      // Presence is many small messages that repeat; everything else should not wait for a mesh to form.
      .publish(topicName(this.#cluster, topic), data, { floodPublish: topic !== 'presence' })
      .catch((error: unknown) =>
        logger.warn({ topic, reason: String(error) }, 'gossip could not be published'),
      )
      .finally(() => {
        this.#publishing -= 1
        if (this.#publishing === 0) for (const done of this.#idle.splice(0)) done()
      })
  }

  /** Resolves when libp2p has taken everything that was published. */
  async flushed(): Promise<void> {
    if (this.#publishing > 0) await new Promise<void>((resolve) => this.#idle.push(resolve))
  }

  #validator(topic: GossipTopic): TopicValidatorFn {
    return (forwarder: PeerId, message: Message) => {
      // The author is the peer that signed the message, not the one that forwards it.
      const verdict: GossipVerdict =
        message.type === 'signed'
          ? judgeGossip(
              topic,
              gossipFromText(Buffer.from(message.data).toString('utf8')),
              memberIdOf(message.from),
              this.#options,
            )
          : 'reject'
      if (verdict === 'reject') this.#options.rejections.add(forwarder)
      return results[verdict]
    }
  }
}
