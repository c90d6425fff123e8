/**
 * Heartbeats and other small control messages take the lanes that are open anyway, because gossipsub would sign, verify and repeat
 * each one. Catalog versions always go by gossipsub.
 */
import type { MemberId } from '../../kit/ids.ts'
import { encodeFrame } from '../frames.ts'
import { laneGossipProtocol } from '../hello.ts'
import type { GossipMessage, GossipTopic } from '../messages.ts'
import type { PeerTable } from '../peer-table.ts'

/** The message that every member sends once a second fits. An author would have to send a larger message to each member by itself. */
const laneGossipSizeBytesMax = 4 * 1024

/**
 * Sends the message to one peer, or to everybody. False, with nothing sent, when gossipsub has to: the message is a catalog
 * version or large, a member that is `missed` can only be reached through others, or a peer runs an earlier release.
 */
export function publishOnLanes<T extends GossipTopic>(
  table: PeerTable,
  missed: readonly MemberId[],
  topic: T,
  message: GossipMessage<T>,
  to?: MemberId,
): boolean {
  if (topic === 'catalog') return false
  const peers = to === undefined ? [...missed, ...table.connected().map(({ id }) => id)] : [to]
  if (!peers.every((peer) => table.isMemberOfCluster(peer))) return false
  const links = [...new Set(peers)].map((peer) => table.openLink(peer, 'main'))
  if (links.some((link) => link === null || link.protocol < laneGossipProtocol)) return false
  const frame = { kind: 'gossip', topic, message } as const
  const sizeBytes = encodeFrame(frame)?.length ?? Number.POSITIVE_INFINITY
  if (sizeBytes > laneGossipSizeBytesMax) return false
  for (const link of links) link?.send(frame)
  return true
}
