/** Types of RPCs and gossip topics. Each module declares its own, with schemas. */
import type { z } from 'zod'
import type { MemberId } from '../../util/ids.ts'

/** Maps each RPC kind to its `request` and `response` types. Modules extend it by declaration merging. */
export interface PeerRequests {}
/** Maps each gossip topic to its message type. Modules extend it by declaration merging. */
export interface GossipTopics {}

/** The request and response schemas of RPCs, by kind. */
export type RequestSchemas = {
  readonly [kind: string]: {
    readonly request: z.ZodType<object>
    readonly response: z.ZodType
    /** Allows the RPC between nodes that are not yet in the same cluster. */
    readonly isForOutsiders?: true
  }
}
/** The message schemas of gossip topics, by topic. */
export type TopicSchemas = { readonly [topic: string]: z.ZodType }

/** An empty object schema infers as `Record<string, never>`, which would forbid the `kind` property. */
type BodyOf<T> = T extends Record<string, never> ? object : T
/** Infers the `PeerRequests` entries from RPC schemas. */
export type RequestTypes<Schemas extends RequestSchemas> = {
  [Kind in keyof Schemas]: {
    request: BodyOf<z.infer<Schemas[Kind]['request']>>
    response: z.infer<Schemas[Kind]['response']>
  }
}
/** Infers the `GossipTopics` entries from topic schemas. */
export type TopicTypes<Schemas extends TopicSchemas> = { [T in keyof Schemas]: z.infer<Schemas[T]> }

export type PeerRequestKind = keyof PeerRequests
/** The request of RPC kind `K`, including its `kind` field. */
export type PeerRequestOf<K extends PeerRequestKind> = {
  [Kind in K]: { kind: Kind } & PeerRequests[Kind]['request']
}[K]
export type PeerRequest = PeerRequestOf<PeerRequestKind>
/** The response of RPC kind `K`. */
export type PeerResponseOf<K extends PeerRequestKind> = PeerRequests[K]['response']
/** One handler per RPC kind. */
export type RequestHandlers = {
  [K in PeerRequestKind]: (from: MemberId, request: PeerRequestOf<K>) => Promise<PeerResponseOf<K>>
}

export type GossipTopic = keyof GossipTopics
export type GossipMessage<T extends GossipTopic> = GossipTopics[T]
/**
 * A gossip validation result. `reject` (malformed, or from a removed member) lowers the peer's score; `ignore` (stale or
 * irrelevant) does not.
 */
export type GossipVerdict = 'accept' | 'ignore' | 'reject'
/** One handler per gossip topic. `from` is the message's author, not the peer that forwarded it. */
export type TopicHandlers = {
  [T in GossipTopic]: (message: GossipMessage<T>, from: MemberId) => GossipVerdict
}
