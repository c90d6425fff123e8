/** Gossip topics `souk/CLUSTER/NAME`: their names, their largest message, and the verdict on each message. */
import { z } from 'zod'
import { compiled } from '../../kit/id-schemas.ts'
import type { ClusterId, MemberId } from '../../kit/ids.ts'
import type { GossipMessage, GossipTopic, GossipVerdict } from '../messages.ts'
import type { TransportHandlers } from '../port.ts'
import { reasonOf } from '../frames.ts'
import type { LogLimiter } from '../limiter.ts'
import type { Logger } from '../../kit/clock.ts'

/** The largest catalog version fits. Gossipsub silently loses messages of 4 MiB or more. */
export const gossipSizeBytesMax = 3 * 1024 * 1024

export function topicName(cluster: ClusterId, topic: GossipTopic): string {
  return `souk/${cluster}/${topic}`
}

export type GossipContext = {
  logger: Logger
  limiter: LogLimiter
  /** Null before start and after stop: everything is ignored. */
  handlers: () => TransportHandlers | null
  isRemoved: (peer: MemberId) => boolean
}

/** The verdict on one message, which is parsed JSON. */
export function judgeGossip<T extends GossipTopic>(
  topic: T,
  message: unknown,
  from: MemberId,
  { isRemoved, handlers, limiter, logger }: GossipContext,
): GossipVerdict {
  if (isRemoved(from)) return 'reject'
  const handler = handlers()
  if (handler === null) return 'ignore'
  const schema = Object.hasOwn(handler.topics, topic)
    ? compiled(handler.topics[topic] as z.ZodType<GossipMessage<T>>)
    : z.never()
  const parsed = schema.safeParse(message)
  if (parsed.success) return handler.gossip(topic, parsed.data, from)
  if (limiter.allows(`gossip ${topic} ${from}`))
    logger.warn({ peer: from, topic, reason: reasonOf(parsed.error) }, 'malformed gossip; it is rejected')
  return 'reject'
}

/** No topic takes `undefined`, which stands for a text that is no JSON. */
export function gossipFromText(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
