import type { CancelTimer } from '#util/clock.ts'
import type { Environment } from '#util/environment.ts'
import { rethrowUnexpected } from '#util/errors.ts'
import type { LogIndex, MemberId } from '#util/ids.ts'
import { LagTracker } from '#util/lag.ts'
import { yieldToEventLoop } from '#util/timing.ts'
import type { LogClient } from './client.ts'

const pullOptions = { timeoutMs: 2_000, lane: 'bulk' } as const
/** The delay before trying again when no member could supply the next page of changes. */
const retryDelayMs = 1_000
/**
 * The maximum number of non-voters that are asked for a page of changes that no voter could supply. The
 * number is small because non-voters store only some kinds of changes.
 */
const nonVotersAskedMax = 5

/** A page contains every change after the requested index, up to and including `throughIndex`. */
export type ChangePage = { readonly throughIndex: LogIndex }

/** The dependencies of `ChangePuller`. */
export type ChangePullerContext = Environment & {
  readonly log: Pick<LogClient, 'primary'>
  readonly primaryTracker: { voters(): readonly MemberId[] }
  readonly members: { list(): readonly { readonly id: MemberId; readonly eligible: boolean }[] }
  readonly failureDetector: { alive(member: MemberId): boolean }
}

interface ChangeSource<Page extends ChangePage> {
  /** The name of the changes in log messages. */
  readonly kind: string
  /**
   * If true, pages are requested from the other voters before the primary. That reduces the primary's load,
   * but a paused voter then delays the pull.
   */
  readonly prefersFollowers?: boolean
  watermark(): LogIndex
  /** Reads a page from this node's own rows. */
  localPage(afterIndex: LogIndex): Page
  fetchPage(member: MemberId, afterIndex: LogIndex, options: typeof pullOptions): Promise<Page>
  /**
   * Stores a page and advances the watermark (the log index of the last stored change). Resolves once both
   * are durable.
   */
  storePage(page: Page): Promise<void>
}

/**
 * Returns the log index up to which a page of changes is complete. The page consists of several `lists`, each
 * in log order. A list that has reached its `limit` is complete only up to its last row. Any other list is
 * complete up to `newest`. The result is the lowest of these indexes.
 */
export function pageEnd(
  newest: LogIndex,
  lists: readonly { readonly rows: readonly { readonly index: LogIndex }[]; readonly limit: number }[],
): LogIndex {
  return Math.min(
    ...lists.map(({ rows, limit }) => (rows.length >= limit ? (rows.at(-1)?.index ?? newest) : newest)),
  )
}

/**
 * Fetches committed changes from other members. This node lacks such changes if it is a non-voter, which gets
 * no log entries, or if it was offline.
 */
export class ChangePuller<Page extends ChangePage = ChangePage> {
  readonly #context: ChangePullerContext
  readonly #source: ChangeSource<Page>
  readonly #lag: LagTracker
  #target: LogIndex = 0
  #isPulling = false
  #cancel: CancelTimer = () => undefined

  constructor(context: ChangePullerContext, source: ChangeSource<Page>) {
    this.#context = context
    this.#source = source
    this.#lag = new LagTracker(context.clock)
  }

  /** The log index of the newest change that is known to be committed. */
  get target(): LogIndex {
    return this.#target
  }

  /** Returns how many log entries this node is behind. */
  backlog(): { pending: number; isBehind: boolean } {
    return this.#lag.measure(this.#source.watermark(), this.#target)
  }

  /** Returns whether committed changes are known that this node has not stored yet. */
  isBehind(): boolean {
    return this.#source.watermark() < this.#target
  }

  /** Records that changes exist through log index `index`, and starts pulling them if this node lacks any. */
  pullThrough(index: LogIndex): void {
    this.#target = Math.max(this.#target, index)
    if (!this.#isPulling && this.isBehind()) this.#start(() => this.#pull())
  }

  /**
   * Asks one member for changes that the primary has not announced yet. Does nothing while this node still
   * lacks announced changes.
   */
  poll(): void {
    if (this.#isPulling || this.isBehind()) return
    this.#start(async () => {
      const page = await this.#fetchPage(this.#sources().slice(0, 1), this.#source.watermark())
      if (page !== null && !this.#context.clock.isStopped) await this.#source.storePage(page)
      return true
    })
  }

  #start(pull: () => Promise<boolean>): void {
    this.#isPulling = true
    this.#cancel()
    pull().then(
      (isDone) => {
        this.#isPulling = false
        if (!isDone) this.#retryLater()
        // Check again, because newer changes may have been announced during the pull.
        else this.#context.clock.defer(() => this.pullThrough(0))
      },
      (error: unknown) => {
        this.#isPulling = false
        const { kind } = this.#source
        this.#context.logger.warn({ kind, reason: String(error) }, 'failed to store pulled changes; retrying')
        this.#retryLater()
      },
    )
  }

  #retryLater(): void {
    this.#cancel = this.#context.clock.timer(retryDelayMs, () => this.pullThrough(0))
  }

  /**
   * Pulls pages of changes until this node has all known ones. Returns false if no member had the next page.
   */
  async #pull(): Promise<boolean> {
    while (!this.#context.clock.isStopped && this.#source.watermark() < this.#target) {
      const page = await this.#nextPage(this.#source.watermark())
      if (page === null) return false
      if (!this.#context.clock.isStopped) await this.#source.storePage(page)
      // Yield between pages: local ones may be read and stored synchronously, so this loop could block the
      // event loop.
      if (this.isBehind()) await yieldToEventLoop(this.#context.clock)
    }
    return true
  }

  /** Gets the next page from local rows, else from a member that is further ahead. */
  async #nextPage(afterIndex: LogIndex): Promise<Page | null> {
    const own = this.#source.localPage(afterIndex)
    return own.throughIndex > afterIndex ? own : await this.#fetchPage(this.#sources(), afterIndex)
  }

  async #fetchPage(members: readonly MemberId[], afterIndex: LogIndex): Promise<Page | null> {
    for (const member of members) {
      try {
        const page = await this.#source.fetchPage(member, afterIndex, pullOptions)
        if (page.throughIndex > afterIndex) return page
      } catch (error) {
        rethrowUnexpected(error)
        this.#context.metrics.add('peer_requests_failed_total')
        const { kind } = this.#source
        this.#context.logger.debug({ kind, member, code: error.code }, 'failed to pull changes from a peer')
      }
    }
    return null
  }

  /**
   * Returns the members to ask: the primary, the other voters from a random offset, then a few eligible
   * members.
   */
  #sources(): MemberId[] {
    const { log, members, primaryTracker, failureDetector, selfId, random } = this.#context
    const rotate = (ids: readonly MemberId[]): MemberId[] => {
      const first = Math.floor(random.next() * ids.length)
      return [...ids.slice(first), ...ids.slice(0, first)]
    }
    const primary = log.primary()?.id
    const voters = primaryTracker.voters()
    const others = members
      .list()
      .filter(({ id, eligible }) => eligible && id !== selfId && id !== primary && failureDetector.alive(id))
      .map(({ id }) => id)
    const followers = rotate(others.filter((id) => voters.includes(id)))
    const first = primary === undefined || primary === selfId ? [] : [primary]
    return [
      ...(this.#source.prefersFollowers === true ? [...followers, ...first] : [...first, ...followers]),
      ...rotate(others.filter((id) => !voters.includes(id))).slice(0, nonVotersAskedMax),
    ]
  }
}
