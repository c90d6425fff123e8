import type { Logger } from '#util/clock.ts'
import { Emitter } from '#util/emitter.ts'
import { assert, rethrowUnexpected } from '#util/errors.ts'
import type { MemberId } from '#util/ids.ts'
import type { GossipVerdict, Protocol, Rpc, Topic } from './messages.ts'
import type { PeerInfo, RequestOptions, Transport } from './port.ts'

/** Sends RPCs and gossip, and dispatches incoming messages to their handlers. */
export class RpcRouter {
  readonly #selfId: MemberId
  readonly #transport: Pick<Transport, 'publish' | 'request'>
  readonly #logger: Logger
  readonly #handlers = new Map<string, (from: MemberId, request: never) => Promise<unknown>>()
  readonly #subscribers = new Map<string, (message: never, from: MemberId) => GossipVerdict>()
  /** Emits when a member has completed the handshake, including after each reconnect. */
  readonly connected = new Emitter<[peer: PeerInfo]>()
  /** Emits when the last connection to a member closes. */
  readonly disconnected = new Emitter<[peer: MemberId]>()

  constructor(selfId: MemberId, transport: Pick<Transport, 'publish' | 'request'>, logger: Logger) {
    this.#logger = logger
    this.#selfId = selfId
    this.#transport = transport
  }

  /** Calls an RPC on a member. A call to this node skips the network. Throws like `Transport.request`. */
  request<Request, Response>(
    to: MemberId,
    { kind }: Rpc<Request, Response>,
    request: NoInfer<Request>,
    options: RequestOptions,
  ): Promise<Response> {
    const response =
      to === this.#selfId
        ? this.dispatch(to, kind, request)
        : this.#transport.request(to, { kind, ...request }, options)
    return response as Promise<Response>
  }

  /** Like `request`, but logs a SoukError, such as a timeout, at debug level and returns null. */
  async tryRequest<Request, Response>(
    to: MemberId,
    rpc: Rpc<Request, Response>,
    request: NoInfer<Request>,
    options: RequestOptions,
  ): Promise<Response | null> {
    try {
      return await this.request(to, rpc, request, options)
    } catch (error) {
      rethrowUnexpected(error)
      this.#logger.debug({ member: to, kind: rpc.kind, reason: error.message }, 'an RPC failed')
      return null
    }
  }

  /** Registers the only handler of an RPC. A SoukError that it throws is sent to the caller. */
  handle<Request, Response>(
    { kind }: Rpc<Request, Response>,
    handler: NoInfer<(from: MemberId, request: Request) => Promise<Response>>,
  ): void {
    assert(!this.#handlers.has(kind), `the RPC ${kind} has two handlers`)
    this.#handlers.set(kind, handler)
  }

  /** Gossips a message to all connected peers, or to `to`. */
  publish<Message>({ name }: Topic<Message>, message: NoInfer<Message>, to?: MemberId): void {
    this.#transport.publish(name, message, to)
  }

  /**
   * Registers the only handler of a topic. `from` is the message's author, not the peer that forwarded it.
   */
  subscribe<Message>(
    { name }: Topic<Message>,
    handler: (message: Message, from: MemberId) => GossipVerdict,
  ): void {
    assert(!this.#subscribers.has(name), `the topic ${name} has two handlers`)
    this.#subscribers.set(name, handler)
  }

  /** Asserts that the handlers match the RPCs and topics that the modules list. */
  checkComplete({ rpcs, topics }: Protocol): void {
    const unmatched = [
      ...new Set(Object.keys(rpcs)).symmetricDifference(this.#handlers),
      ...new Set(Object.keys(topics)).symmetricDifference(this.#subscribers),
    ]
    assert(unmatched.length === 0, `not both listed in a module and handled: ${unmatched.join(', ')}`)
  }

  /** Passes a schema-checked gossip message to its handler, and returns the handler's verdict. */
  validate(topic: string, message: unknown, from: MemberId): GossipVerdict {
    return this.#subscribers.get(topic)?.(message as never, from) ?? 'ignore'
  }

  /** Passes a schema-checked request to its handler. */
  async dispatch(from: MemberId, kind: string, request: unknown): Promise<unknown> {
    const handler = this.#handlers.get(kind)
    assert(handler !== undefined, 'every RPC has a handler')
    return await handler(from, request as never)
  }
}
