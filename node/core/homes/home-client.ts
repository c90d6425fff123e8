import type { Rpc } from '#node/core/network/messages.ts'
import { SoukError, rethrowUnexpected, type ErrorCode } from '#util/errors.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import { pause } from '#util/timing.ts'
import type { HomeContext } from './context.ts'
import type { HomeHints } from './hints.ts'
import { LivenessProbe } from './liveness-probe.ts'
import type { HomeAssignment, HomeRequest } from './messages.ts'
import { classifyFailure, noHome } from './retry-policy.ts'

/**
 * The deadline of a client's request, including retries. Failing over to a new home server takes at most a
 * second.
 */
const requestTimeoutMs = 8_000
/** How long to keep retrying while no member of the server set is reachable. */
const unreachableTimeoutMs = 1_000
const retryDelayMs = 100
/**
 * The maximum number of attempts per request, in case each fails at once. Normally the deadline comes first.
 */
const attemptsMax = 20

type FindOptions = { readonly isExcluded: (member: MemberId) => boolean }

type Homes = {
  readonly hints: HomeHints
  assignment(user: UserId): HomeAssignment | null
  findCached(user: UserId, options: FindOptions): { home: MemberId } | null
  find(user: UserId, options: FindOptions): Promise<{ home: MemberId }>
  learn(user: UserId, error: SoukError): Promise<void>
}

type RequestOptions = {
  /** Whether the request is a read, or a write with (`keyed`) or without (`unkeyed`) an idempotency key. */
  readonly kind: 'read' | 'keyed' | 'unkeyed'
  /** Extra time added to the deadline, for a request that is slow to process. */
  readonly workMs?: number
  /**
   * An error code with which the home server guarantees that no earlier attempt of this request has taken
   * effect or ever will. Such an error is returned as it is, even if an earlier attempt got no response.
   */
  readonly fencingCode?: ErrorCode
}

/**
 * Runs a request at the user's home server.
 * @throws the home server's error, `no-home`, `overloaded`, or `outcome-unknown` if a write may have taken
 * effect
 */
export type HomeCaller<Request, Response> = (
  request: Omit<Request, 'catalogVersion'>,
  options: RequestOptions,
) => Promise<Response>

/** The state of one request across its attempts. */
type RetryState = {
  readonly rpc: Rpc
  readonly request: HomeRequest & { key?: string | undefined }
  kind: RequestOptions['kind']
  readonly fencingCode: ErrorCode | undefined
  readonly deadlineMs: number
  /** The monotonic time since which no home server could be found for the request, or null. */
  unreachableSinceMs: number | null
  /** Members that failed this request. They are retried only when no others are left. */
  readonly failed: Set<MemberId>
  isSent: boolean
  /** True if an earlier attempt may have taken effect without a response. */
  isUnknown: boolean
  /** The last `disk-full` or `behind` error, which tells the client more than `no-home`. */
  reason: SoukError | null
}

/** Forwards a client's request to the user's home server, and fails over to a new home server if needed. */
export class HomeClient {
  readonly #context: HomeContext
  readonly #homes: Homes
  readonly #probe: LivenessProbe

  constructor(context: HomeContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
    this.#probe = new LivenessProbe(context)
  }

  /** Implements `HomeCaller`. */
  async request<Request extends HomeRequest, Response>(
    rpc: Rpc<Request, Response>,
    request: Omit<NoInfer<Request>, 'catalogVersion'>,
    { kind, workMs = 0, fencingCode }: RequestOptions,
  ): Promise<Response> {
    const catalogVersion = this.#context.stores.shop.versions.current().version
    const trace = this.#context.currentTrace()
    const state: RetryState = {
      rpc,
      request: { ...(request as unknown as HomeRequest), catalogVersion, ...(trace && { trace }) },
      kind,
      fencingCode,
      deadlineMs: this.#context.clock.monotonicMs() + requestTimeoutMs + workMs,
      unreachableSinceMs: null,
      failed: new Set(),
      isSent: false,
      isUnknown: false,
      reason: null,
    }
    const options: FindOptions = {
      isExcluded: (member) => state.failed.has(member) || this.#probe.isUnresponsive(member),
    }
    const { user } = state.request
    for (let attempt = 0; attempt < attemptsMax && this.#remainingMs(state) > 0; attempt += 1) {
      const guess = attempt === 0 ? this.#guess(user, options) : null
      const home = guess ?? this.#homes.findCached(user, options)?.home ?? (await this.#find(state, options))
      if (home === null) continue
      state.unreachableSinceMs = null
      if (state.isSent) this.#context.metrics.add('requests_repeated_total')
      state.isSent = true
      try {
        const response = await this.#send(home, state)
        if (guess !== null) this.#homes.hints.confirm(user, guess)
        return response as Response
      } catch (error) {
        rethrowUnexpected(error)
        await this.#handleFailure(home, state, error)
        // If the member was tried only because of a hint and replied that it is not the home server, don't
        // count that as a failure. The member may still be appointed as the home server.
        if (guess !== null && error.code === 'no-home') state.failed.delete(guess)
      }
    }
    const changing = noHome('the user’s home server is changing')
    throw this.#finalError(state, state.reason ?? changing)
  }

  /**
   * Returns the member to try first, based on the home server that the user's session names. Returns null if
   * the session names none, or if this node already has an assignment for the user.
   */
  #guess(user: UserId, { isExcluded }: FindOptions): MemberId | null {
    const member = this.#homes.assignment(user) === null ? this.#homes.hints.guess(user) : null
    return member === null || isExcluded(member) ? null : member
  }

  #remainingMs({ deadlineMs }: RetryState): number {
    return deadlineMs - this.#context.clock.monotonicMs()
  }

  /** Returns the home server, or null if there is none yet and the caller should retry. */
  async #find(state: RetryState, options: FindOptions): Promise<MemberId | null> {
    const { clock } = this.#context
    try {
      return (await this.#homes.find(state.request.user, options)).home
    } catch (error) {
      rethrowUnexpected(error)
      // If no member is left to try and an earlier one reported `disk-full` or `behind`, fail with that error
      // now instead of retrying.
      if (state.reason !== null) throw this.#finalError(state, state.reason)
      state.unreachableSinceMs ??= clock.monotonicMs()
      if (clock.monotonicMs() - state.unreachableSinceMs > unreachableTimeoutMs)
        throw this.#finalError(state, error)
      state.failed.clear()
      await pause(this.#context.clock, retryDelayMs)
      return null
    }
  }

  #send(home: MemberId, state: RetryState): Promise<unknown> {
    const { selfId, rpc, metrics, random } = this.#context
    const { request } = state
    if (home === selfId) return rpc.request(home, state.rpc, request, { timeoutMs: this.#remainingMs(state) })
    metrics.add('requests_passed_on_total')
    // Give a forwarded write an idempotency key if it has none, because it may have to be retried at another
    // member.
    if (state.kind === 'unkeyed') {
      request.key = Buffer.from(random.bytes(16)).toString('base64url')
      state.kind = 'keyed'
    }
    const response = rpc.request(home, state.rpc, request, { timeoutMs: this.#remainingMs(state) })
    return this.#probe.whileResponsive(home, response)
  }

  /**
   * Handles a failed attempt. Returns normally if the request may be retried, and otherwise throws the error
   * for the client.
   */
  async #handleFailure(home: MemberId, state: RetryState, error: SoukError): Promise<void> {
    const failure = classifyFailure(error)
    if (failure === 'refused') throw this.#finalError(state, error)
    if (failure === 'unknown') {
      // A write without an idempotency key is not safe to retry. Only writes that run on this node lack such
      // a key.
      if (state.kind === 'unkeyed') throw error
      state.isUnknown ||= state.kind === 'keyed'
      // If the home server is still alive, retry there: it recognizes a duplicate by its idempotency key.
      const isSelf = home === this.#context.selfId
      if (isSelf || (!this.#probe.isUnresponsive(home) && (await this.#probe.ping(home))))
        return await pause(this.#context.clock, retryDelayMs)
    } else {
      if (error.code === 'disk-full' || error.code === 'behind') state.reason = error
      await this.#homes.learn(state.request.user, error)
    }
    state.failed.add(home)
  }

  /** Returns `outcome-unknown` instead of `refusal` if an earlier attempt may have taken effect. */
  #finalError({ isUnknown, fencingCode }: RetryState, refusal: SoukError): SoukError {
    if (!isUnknown || refusal.code === fencingCode) return refusal
    const message = 'the user’s home server died or did not respond'
    return new SoukError('outcome-unknown', message, {}, { cause: refusal })
  }
}
