import type { Rpc } from '#node/core/network/messages.ts'
import { isSoukError } from '#util/errors.ts'
import type { CatalogVersion, MemberId, UserId } from '#util/ids.ts'
import { getTraceId } from '#util/trace.ts'
import type { AssignmentStore } from './assignments.ts'
import type { HomeContext } from './context.ts'
import type { LoadTracker } from './load.ts'
import type { HomeRequest } from './messages.ts'
import { notHome, retryableError } from './retry-policy.ts'
import type { StartupBarrier } from './startup-barrier.ts'
import type { UserData } from './user-data.ts'

/** The maximum number of forwarded requests in flight, about half a second of work. More get `overloaded`. */
const forwardedMax = 500

type Homes = {
  readonly assignments: AssignmentStore
  readonly data: UserData
  readonly loads: LoadTracker
  readonly startup: StartupBarrier
  isHome(user: UserId): boolean
}

/** How a home server handles an RPC. */
export type HomeHandler<Request, Response> = {
  /** Runs once this node is the user's home server and has read the user's data from a quorum of replicas. */
  handle(request: Request, from: MemberId): Promise<Response>
  /** Returns whether the request counts as activity of the user. By default, all do. */
  isVisit?(request: Request): boolean
}

/** Serves local and forwarded requests as the user's home server. */
export class HomeService {
  readonly #context: HomeContext
  readonly #homes: Homes
  /** The number of forwarded requests in flight. */
  #forwarded = 0

  constructor(context: HomeContext, homes: Homes) {
    this.#context = context
    this.#homes = homes
  }

  /**
   * Runs the handler if this node is the home server.
   * @throws `no-home` with the known assignment, `overloaded`, or `behind` if the local catalog is older than
   * the caller's
   */
  async serve<Request extends HomeRequest, Response>(
    { kind }: Rpc,
    handler: HomeHandler<Request, Response>,
    request: Request,
    from: MemberId,
  ): Promise<Response> {
    const { selfId, clock, logger } = this.#context
    if (from === selfId) return await this.#run(handler, request, from)
    if (this.#forwarded >= forwardedMax)
      throw retryableError('overloaded', 'the user’s home server is overloaded')
    this.#forwarded += 1
    const beganMs = clock.monotonicMs()
    try {
      if (!(await this.#hasCatalog(request.catalogVersion)))
        throw retryableError('behind', 'the catalog of the user’s home server is behind')
      return await this.#run(handler, request, from)
    } finally {
      this.#forwarded -= 1
      const trace = request.trace && getTraceId(request.trace)
      const durationMs = Math.round(clock.monotonicMs() - beganMs)
      logger.debug({ kind, from, durationMs, trace }, 'served a forwarded request')
    }
  }

  async #hasCatalog(version: CatalogVersion): Promise<boolean> {
    try {
      return await this.#context.catalogHooks.hooks.waitForVersion(version)
    } catch (error) {
      // Report the catalog as missing if the caller's version is so far ahead of this node's that waiting for
      // it is pointless.
      if (isSoukError(error)) return false
      throw error
    }
  }

  async #run<Request extends HomeRequest, Response>(
    handler: HomeHandler<Request, Response>,
    request: Request,
    from: MemberId,
  ): Promise<Response> {
    const { user } = request
    const homes = this.#homes
    await homes.startup.pending
    if (homes.isHome(user)) await homes.data.activate(user)
    // Check again: loading the user's data from other members may have revealed a newer home server.
    if (!homes.isHome(user) || this.#context.members.refusal() !== null)
      throw notHome(homes.assignments.assignment(user))
    homes.assignments.persistNew(user)
    if (handler.isVisit?.(request) ?? true) {
      homes.assignments.touch(user)
      homes.loads.touch(user)
      homes.loads.recordEntry(user, from)
    }
    return await handler.handle(request, from)
  }
}
