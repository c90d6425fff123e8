import { z } from 'zod'
import { formatIssues } from '#node/core/network/frames.ts'
import type { GossipVerdict } from '#node/core/network/messages.ts'
import type { TransportHandlers } from '#node/core/network/port.ts'
import { compiled } from '#util/id-schemas.ts'
import type { ClusterId, MemberId } from '#util/ids.ts'
import type { ThrottledLog } from '#util/throttled-log.ts'

/** Maximum gossip message size. Fits the largest catalog version; gossipsub silently drops 4 MiB or more. */
export const gossipSizeBytesMax = 3 * 1024 * 1024

/** Returns the full gossipsub topic name, `souk/CLUSTER/TOPIC`. */
export function topicName(cluster: ClusterId, topic: string): string {
  return `souk/${cluster}/${topic}`
}

/**
 * Validates a JSON-decoded message against its topic's schema, runs the topic's handler and returns the
 * verdict.
 */
export function validateGossip(
  topic: string,
  message: unknown,
  from: MemberId,
  table: { handlers: TransportHandlers | null; throttled: ThrottledLog; isRemoved(peer: MemberId): boolean },
): GossipVerdict {
  if (table.isRemoved(from)) return 'reject'
  const handler = table.handlers
  if (handler === null) return 'ignore'
  const { topics } = handler.protocol
  const known = Object.hasOwn(topics, topic) ? topics[topic] : undefined
  const schema = known === undefined ? z.never() : compiled(known.message)
  const parsed = schema.safeParse(message)
  if (parsed.success) return handler.gossip(topic, parsed.data, from)
  const data = { peer: from, topic, reason: formatIssues(parsed.error) }
  table.throttled.log('warn', data, 'malformed gossip; it is rejected', `${topic} ${from}`)
  return 'reject'
}
