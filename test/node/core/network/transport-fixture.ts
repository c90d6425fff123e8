/** The fixture interface for the `Transport` contract tests. */

import type { Hello } from '#node/core/network/handshake.ts'
import type { GossipVerdict, MessageOf, PeerRequest } from '#node/core/network/messages.ts'
import type { PeerInfo, Transport, TransportHandlers } from '#node/core/network/port.ts'
import type { RaftMessage } from '#node/core/raft/types.ts'
import type { revocationsTopic } from '#node/shop/accounts/messages.ts'
import { application } from '#server/modules.ts'
import type { Logger } from '#util/clock.ts'
import { SoukError } from '#util/errors.ts'
import { createIncarnationId, type ClusterId, type MemberId, type NodeName } from '#util/ids.ts'

export const clusterA = 'a'.repeat(32) as ClusterId
export const clusterB = 'b'.repeat(32) as ClusterId

/** Builds a test node's hello. */
export function buildHello(node: string, overrides: Partial<Hello> = {}): Hello {
  const starts = overrides.starts ?? 1
  const incarnation = createIncarnationId(Buffer.from(`${node} ${starts}`.padEnd(16)))
  const own = {
    clusterId: clusterA,
    node,
    starts,
    incarnation,
    knows: null,
    lastTerm: 0,
    lastIndex: 0,
  }
  return { ...own, ...overrides }
}

export type LogLine = { level: keyof Logger; message: string; data: Record<string, unknown> }

export function collectingLogger(lines: LogLine[]): Logger {
  const at =
    (level: keyof Logger) =>
    (data: object, message: string): void => {
      lines.push({ level, message, data: { ...data } })
    }
  return { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
}

/** Builds a message that is too large for the lanes, so that it uses gossipsub. */
export function largeGossip(id: string, expiresAtMs: number): MessageOf<typeof revocationsTopic> {
  const padding = Array.from({ length: 99 }, () => ({ id: 'p'.repeat(40), expiresAtMs: 1 }))
  return { tokens: [{ id, expiresAtMs }, ...padding] }
}

/** Handlers that record their calls. Tests override what they need. */
export class RecordingHandlers implements TransportHandlers {
  readonly connectedTo: PeerInfo[] = []
  readonly disconnectedFrom: MemberId[] = []
  readonly raftMessages: { from: MemberId; message: RaftMessage }[] = []
  readonly protocol = application
  readonly requests: { from: MemberId; request: PeerRequest }[] = []
  readonly gossiped: { topic: string; message: unknown; from: MemberId }[] = []
  respond: (from: MemberId, request: PeerRequest) => Promise<unknown> = async () => {
    throw new SoukError('not-found', 'no response was stubbed')
  }
  verdict: (from: MemberId) => GossipVerdict = () => 'accept'
  refuse: (peer: PeerInfo) => SoukError | null = () => null
  greet: (peer: MemberId) => void = () => undefined

  peerConnected(peer: PeerInfo): void {
    this.connectedTo.push(peer)
    this.greet(peer.id)
  }
  peerDisconnected(peer: MemberId): void {
    this.disconnectedFrom.push(peer)
  }
  raft(from: MemberId, message: RaftMessage): void {
    this.raftMessages.push({ from, message })
  }
  request(from: MemberId, kind: string, body: unknown): Promise<unknown> {
    const request = { kind, ...(body as object) }
    this.requests.push({ from, request })
    return this.respond(from, request)
  }
  gossip(topic: string, message: unknown, from: MemberId): GossipVerdict {
    this.gossiped.push({ topic, message, from })
    return this.verdict(from)
  }
  knows(): null {
    return null
  }
  admit(peer: PeerInfo): void {
    const error = this.refuse(peer)
    if (error !== null) throw error
  }
}

export type TestNode = {
  readonly id: MemberId
  readonly name: NodeName
  readonly p2p: string
  readonly transport: Transport
  readonly handlers: RecordingHandlers
  readonly log: LogLine[]
}

export type NodeRequest = {
  cluster?: ClusterId | null
  starts?: number
  /** Reuses the identity and address of an earlier node, as its next incarnation. */
  like?: TestNode
}

export interface TransportFixture {
  /** Starts a node that has no peers yet. */
  node(options?: NodeRequest): Promise<TestNode>
  /** Rotates the cluster secret of a running node. All nodes start with the key `first`. */
  changeKeys(node: TestNode, keys: readonly ('first' | 'next')[]): void
  /** Stops a node abruptly, like `kill -9`. */
  kill(node: TestNode): Promise<void>
  /** Advances time until the promise settles. */
  settle<T>(promise: Promise<T>): Promise<T>
  /** Advances time until the condition holds. Throws with `what` on a timeout. */
  until(condition: () => boolean, what: string): Promise<void>
  close(): Promise<void>
}

/**
 * Starts `count` nodes that know each other, with exactly one connection between each pair.
 *
 * Only the later node of a pair dials. If both dialed, the second connection could finish its handshake after
 * the first has closed, and a test would see a peer connect and disconnect twice.
 */
export async function mesh(fixture: TransportFixture, count: number): Promise<TestNode[]> {
  const nodes: TestNode[] = []
  for (let index = 0; index < count; index += 1) nodes.push(await fixture.node())
  for (const [index, node] of nodes.entries()) node.transport.setPeers(nodes.slice(0, index).map(toPeer))
  await fixture.until(
    () => nodes.every((node) => node.transport.connected().length === count - 1),
    `${count} nodes are connected`,
  )
  introduce(nodes)
  return nodes
}

/** Gives every node all others as peers. Both nodes of a pair may dial at once. */
export function introduce(nodes: readonly TestNode[]): void {
  for (const node of nodes) node.transport.setPeers(nodes.filter((other) => other !== node).map(toPeer))
}

function toPeer({ id, p2p }: TestNode): { id: MemberId; p2p: string } {
  return { id, p2p }
}
