import { z } from 'zod'
import { compiled } from '../../../util/id-schemas.ts'
import type { ClusterId, MemberId } from '../../../util/ids.ts'
import type { GossipVerdict } from '../messages.ts'
import type { TransportHandlers } from '../port.ts'
import { formatIssues } from '../frames.ts'
import type { Logger } from '../../../util/clock.ts'
import type { ThrottledLog } from '../../../util/throttled-log.ts'

/** Maximum gossip message size. Fits the largest catalog version; gossipsub silently drops 4 MiB or more. */
export const gossipSizeBytesMax = 3 * 1024 * 1024

/** Returns the full gossipsub topic name, `souk/CLUSTER/TOPIC`. */
export function topicName(cluster: ClusterId, topic: string): string {
  return `souk/${cluster}/${topic}`
}

/** The dependencies of `validateGossip`. */
export type GossipContext = {
  logger: Logger
  throttled: ThrottledLog
  /** Returns null while the transport is not running, in which case messages are ignored. */
  handlers: () => TransportHandlers | null
  isRemoved: (peer: MemberId) => boolean
}

/** Validates a JSON-decoded message against its topic's schema, runs the topic's handler and returns the verdict. */
export function validateGossip(
  topic: string,
  message: unknown,
  from: MemberId,
  { isRemoved, handlers, throttled }: GossipContext,
): GossipVerdict {
  if (isRemoved(from)) return 'reject'
  const handler = handlers()
  if (handler === null) return 'ignore'
  const { topics } = handler.protocol
  const known = Object.hasOwn(topics, topic) ? topics[topic] : undefined
  const schema = known === undefined ? z.never() : compiled(known.message)
  const parsed = schema.safeParse(message)
  if (parsed.success) return handler.gossip(topic, parsed.data, from)
  throttled.log(
    'warn',
    { peer: from, topic, reason: formatIssues(parsed.error) },
    'malformed gossip; it is rejected',
    `${topic} ${from}`,
  )
  return 'reject'
}

/** Parses JSON. Returns `undefined`, which every topic schema rejects, if the text is invalid. */
export function parseGossipJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
