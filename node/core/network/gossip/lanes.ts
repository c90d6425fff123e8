import { encodeFrame } from '#node/core/network/frames.ts'
import type { PeerTable } from '#node/core/network/peer-table.ts'
import type { MemberId } from '#util/ids.ts'

/**
 * The largest gossip message that is sent directly to each peer. A heartbeat fits. Larger messages use
 * gossipsub, so that the author need not upload a copy per member.
 */
const laneGossipSizeBytesMax = 4 * 1024

/**
 * Sends a small gossip message directly on each peer's `main` stream (lane), either to `to` or to all peers.
 * This avoids gossipsub's signing, verification and duplicates.
 *
 * Returns false and sends nothing if the caller must use gossipsub instead. That is the case for
 * `isGossipsubOnly` topics, for large messages, and if any recipient has no open stream. The members in
 * `unconnected` count as recipients of a message to all peers.
 */
export function publishOnLanes(
  table: PeerTable,
  unconnected: readonly MemberId[],
  topic: string,
  message: unknown,
  to?: MemberId,
): boolean {
  if (table.handlers?.protocol.topics[topic]?.isGossipsubOnly === true) return false
  const peers = to === undefined ? [...unconnected, ...table.connected().map(({ id }) => id)] : [to]
  const links = [...new Set(peers)].map((peer) => table.openLink(peer, 'main'))
  if (links.includes(null)) return false
  const frame = { kind: 'gossip', topic, message } as const
  const sizeBytes = encodeFrame(frame)?.length ?? Infinity
  if (sizeBytes > laneGossipSizeBytesMax) return false
  for (const link of links) link?.send(frame)
  return true
}
