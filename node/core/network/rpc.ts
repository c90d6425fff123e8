import { assert } from '../../util/errors.ts'
import type { MemberId } from '../../util/ids.ts'
import { Emitter } from '../../util/emitter.ts'
import type {
  GossipMessage,
  GossipTopic,
  GossipVerdict,
  PeerRequestKind,
  PeerRequestOf,
  PeerResponseOf,
  RequestHandlers,
  RequestSchemas,
  TopicHandlers,
  TopicSchemas,
} from './messages.ts'
import type { Lane, PeerInfo, Transport } from './port.ts'

/** Sends RPCs and dispatches incoming RPCs and gossip to their handlers. Requests to this node skip the network. */
export class RpcRouter {
  readonly #selfId: MemberId
  readonly #transport: Pick<Transport, 'request'>
  readonly #handlers: Partial<RequestHandlers> = {}
  readonly #listeners: Partial<TopicHandlers> = {}
  /** Emits when a member has completed the handshake, including after each reconnect. */
  readonly connected = new Emitter<[peer: PeerInfo]>()
  /** Emits when the last connection to a member closes. */
  readonly disconnected = new Emitter<[peer: MemberId]>()

  constructor(selfId: MemberId, transport: Pick<Transport, 'request'>) {
    this.#selfId = selfId
    this.#transport = transport
  }

  request<K extends PeerRequestKind>(
    to: MemberId,
    request: PeerRequestOf<K>,
    options: { timeoutMs: number; lane?: Lane },
  ): Promise<PeerResponseOf<K>> {
    return to === this.#selfId ? this.dispatch(to, request) : this.#transport.request(to, request, options)
  }

  /** Registers RPC handlers. Each kind may be registered only once. */
  handle(handlers: Partial<RequestHandlers>): void {
    for (const kind of Object.keys(handlers))
      assert(!Object.hasOwn(this.#handlers, kind), `${kind} is answered once`)
    Object.assign(this.#handlers, handlers)
  }

  /** Registers the handler of a gossip topic. */
  subscribe<T extends GossipTopic>(topic: T, handler: TopicHandlers[T]): void {
    this.#listeners[topic] = handler
  }

  /** Asserts that every RPC kind and gossip topic has a handler. */
  checkComplete(requests: RequestSchemas, topics: TopicSchemas): void {
    for (const kind of Object.keys(requests))
      assert(Object.hasOwn(this.#handlers, kind), `nobody answers ${kind}`)
    for (const topic of Object.keys(topics))
      assert(Object.hasOwn(this.#listeners, topic), `nobody hears ${topic}`)
  }

  validate<T extends GossipTopic>(topic: T, message: GossipMessage<T>, from: MemberId): GossipVerdict {
    const handler = this.#listeners[topic] as TopicHandlers[T]
    return handler(message, from)
  }

  async dispatch<K extends PeerRequestKind>(
    from: MemberId,
    request: PeerRequestOf<K>,
  ): Promise<PeerResponseOf<K>> {
    const handler = this.#handlers[request.kind] as unknown as (
      from: MemberId,
      request: PeerRequestOf<K>,
    ) => Promise<PeerResponseOf<K>>
    return await handler(from, request)
  }
}
