/** Definitions of RPCs and gossip topics. A module lists its own in `defineModule`. */

import type { z } from 'zod'

/** A request and response between two nodes. Both are validated on receipt. */
export type Rpc<Request = unknown, Response = unknown> = {
  /** The name on the wire. It must never change. */
  readonly kind: string
  readonly request: z.ZodType<Request>
  readonly response: z.ZodType<Response>
  /**
   * Who may call this RPC besides members. Every caller has proved that it knows the cluster secret. Each
   * value includes the previous ones:
   *
   * - `removed-members`: former members.
   * - `non-members`: any node with this cluster's id.
   * - `new-nodes`: nodes that are in no cluster yet.
   */
  readonly openTo?: 'removed-members' | 'non-members' | 'new-nodes'
}

/** A message that a member gossips to all others. Delivery is best effort. */
export type Topic<Message = unknown> = {
  /** The name on the wire. It must never change. */
  readonly name: string
  readonly message: z.ZodType<Message>
  /**
   * If set, this topic's messages always go through gossipsub. By default, small messages are sent directly
   * on the open peer streams.
   */
  readonly isGossipsubOnly?: true
}

/** Defines an RPC. The request must be an object without a `kind` field. */
export function rpc<Request extends object, Response>(
  kind: string,
  definition: Omit<Rpc<Request, Response>, 'kind'>,
): Rpc<Request, Response> {
  return { kind, ...definition }
}

/** Defines a gossip topic. */
export function topic<Message extends object>(
  name: string,
  definition: Omit<Topic<Message>, 'name'>,
): Topic<Message> {
  return { name, ...definition }
}

/** The request type of an RPC. */
export type RequestOf<R extends Rpc> = z.infer<R['request']>
/** The response type of an RPC. */
export type ResponseOf<R extends Rpc> = z.infer<R['response']>
/** The message type of a topic. */
export type MessageOf<T extends Topic> = z.infer<T['message']>

/** All RPCs by kind, and all topics by name. */
export type Protocol = {
  readonly rpcs: { readonly [kind: string]: Rpc }
  readonly topics: Readonly<Record<string, Topic>>
}

/** A request as it is sent: its fields, and the kind of its RPC. */
export type PeerRequest = { readonly kind: string; readonly [field: string]: unknown }

/**
 * A gossip validation result. `reject` (malformed, or from a removed member) lowers the peer's score;
 * `ignore` (stale or irrelevant) does not.
 */
export type GossipVerdict = 'accept' | 'ignore' | 'reject'
