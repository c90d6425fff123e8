import { SoukError, isSoukError } from '../../util/errors.ts'
import type { CatalogVersion, MemberId, UserId } from '../../util/ids.ts'
import { getTraceId } from '../../util/trace.ts'
import type { Trace } from '../../util/trace.ts'
import type { HomeContext } from './context.ts'
import type { Rpc } from '../network/messages.ts'
import type { Homes } from './homes.ts'

/** Backpressure: about half a second of work for a busy node. */
const forwardedMax = 500

type Context = Pick<HomeContext, 'selfId' | 'clock' | 'logger'>
type HomeRequest = {
  readonly user: UserId
  readonly catalogVersion: CatalogVersion
  readonly trace?: Trace | undefined
}

/** Serves local and forwarded requests as the user's home server. */
export class HomeService {
  readonly #context: Context
  readonly #homes: Pick<Homes, 'serve'>
  /** Resolves false if the local catalog does not reach the version in time. */
  readonly #waitForVersion: (version: CatalogVersion) => Promise<boolean>
  /** The number of forwarded requests in flight. */
  #forwarded = 0

  constructor(
    context: Context,
    homes: Pick<Homes, 'serve'>,
    waitForVersion: (version: CatalogVersion) => Promise<boolean>,
  ) {
    this.#context = context
    this.#homes = homes
    this.#waitForVersion = waitForVersion
  }

  /**
   * Runs `work` if this node is the home server. `isVisit` marks shopper activity; a page that is merely open does not
   * count.
   * @throws `no-home`, `overloaded`, or `behind` if the local catalog is older than the caller's.
   */
  async serve<T>(
    { kind }: Rpc,
    from: MemberId,
    request: HomeRequest,
    isVisit: boolean,
    work: () => Promise<T>,
  ): Promise<T> {
    const { selfId, clock, logger } = this.#context
    if (from === selfId) return await this.#runAsHome(request, isVisit, work)
    if (this.#forwarded >= forwardedMax)
      throw retryableError('overloaded', 'the user’s home server is overloaded')
    this.#forwarded += 1
    const beganMs = clock.monotonicMs()
    try {
      if (!(await this.#hasCatalog(request.catalogVersion)))
        throw retryableError('behind', 'the catalog of the user’s home server is behind')
      return await this.#runAsHome(request, isVisit, work)
    } finally {
      this.#forwarded -= 1
      const { trace } = request
      const durationMs = Math.round(clock.monotonicMs() - beganMs)
      logger.debug(
        { kind, from, durationMs, trace: trace && getTraceId(trace) },
        'served a forwarded request',
      )
    }
  }

  async #hasCatalog(version: CatalogVersion): Promise<boolean> {
    try {
      return await this.#waitForVersion(version)
    } catch (error) {
      // The version is too far ahead to wait for.
      if (isSoukError(error)) return false
      throw error
    }
  }

  async #runAsHome<T>({ user }: HomeRequest, isVisit: boolean, work: () => Promise<T>): Promise<T> {
    await this.#homes.serve(user, isVisit)
    return await work()
  }
}

function retryableError(code: 'overloaded' | 'behind', why: string): SoukError {
  return new SoukError(code, why, {}, { retryAfterSeconds: 1 })
}
