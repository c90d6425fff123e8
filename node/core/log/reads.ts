import type { z } from 'zod'
import type { Actor } from '../../util/actor.ts'
import type { Environment } from '../../util/environment.ts'
import { SoukError, isSoukError, assert } from '../../util/errors.ts'
import type { LogIndex, MemberId, Term } from '../../util/ids.ts'
import { Watermark, noPrimary, withTimeout } from '../../util/timing.ts'
import type { RpcRouter } from '../network/rpc.ts'
import type { ClusterClock } from './cluster-clock.ts'
import type { CommandChecks } from './commands.ts'
import type { RaftDriver } from './driver.ts'
import type { ClusterLevel } from './feature-level.ts'
import { reportTimeoutMs } from './limits.ts'
import { readIndexRpc, voterQueryRpc } from './messages.ts'
import type { LogRows } from './rows.ts'

/** How long a query waits for one voter's response before it is sent again. */
const queryAttemptTimeoutMs = 700
/** The default timeout of a query, and the longest that one attempt can still succeed. */
const queryTimeoutMs = 3_000
/** The longest that a live voter takes for a report: it waits for the read index, applies it, and runs the report. */
const reportResponseTimeoutMs = 2 * queryTimeoutMs + reportTimeoutMs

/** One kind of read of the data that only voters hold. */
export type QueryDefinition<Request, Response> = {
  readonly kind: string
  /** The feature level that introduced the query. It is sent only once the cluster has that level. */
  readonly level: number
  readonly request: z.ZodType<Request>
  readonly response: z.ZodType<Response>
}

/** Defines a query. Serve it with `log.handleQuery`, and run it from any node with `log.query`. */
export function query<Request extends object, Response>(
  kind: string,
  schemas: Omit<QueryDefinition<Request, Response>, 'kind'>,
): QueryDefinition<Request, Response> {
  return { kind, ...schemas }
}

/** How a query is sent. */
export type QueryOptions = {
  /** False for a stale read. Otherwise the query is linearizable. */
  readonly isLinearizable?: boolean
  readonly timeoutMs?: number
  /** Whether the handler runs a report. The query then avoids the primary, and `timeoutMs` only limits when an attempt can begin. */
  readonly isReport?: boolean
}

type VoterQuery = { readonly kind: string }

/** The dependencies of `LogClient` and `VoterReads`. */
export type LogClientOptions = Environment & {
  rpc: RpcRouter
  failureDetector: { alive(member: MemberId): boolean }
  members: { clusterLevel(): ClusterLevel | null }
  checks: CommandChecks
  currentActor: () => Actor | undefined
  clusterTime: Pick<ClusterClock, 'stamp'>
  raftDriver: RaftDriver
  shop: Pick<LogRows, 'replaced'>
  /** The primary and the voters, as known from the log or from gossip. */
  primaryTracker: {
    primary(): { id: MemberId; term: Term } | null
    voters(): readonly MemberId[]
    /** Returns whether this node applies the log, as a voter or a learner. */
    followsLog(): boolean
    /** Emitted when the known primary changes. */
    readonly changed: { on(listener: () => void): void }
  }
}

type PrimaryWatch = {
  /** Resolves after a short delay, or as soon as the primary changes. */
  waitForPrimary: () => Promise<void>
  /** Awaits `response`, but rejects with `outcome-unknown` as soon as another member becomes primary. */
  whilePrimary: <T>(primary: MemberId, response: Promise<T>) => Promise<T>
}

/** Sends and serves queries for data that only voters hold. Linearizable reads use ReadIndex, never the lease alone. */
export class VoterReads {
  readonly #options: LogClientOptions
  readonly #primary: PrimaryWatch
  readonly #applied: Watermark
  readonly #handlers = new Map<string, (message: VoterQuery) => unknown>()

  constructor(options: LogClientOptions, primary: PrimaryWatch) {
    this.#options = options
    this.#primary = primary
    this.#applied = new Watermark(options.clock, () => options.raftDriver.appliedIndex)
    options.raftDriver.applied.on(() => this.#applied.notify())
    options.shop.replaced.on(() => this.#applied.notify())
    options.rpc.handle(readIndexRpc, async () => ({ index: await options.raftDriver.readIndex() }))
    options.rpc.handle(voterQueryRpc, async (_from, { query: message, isLinearizable }) => ({
      value: await this.queryLocally(message, isLinearizable, this.#waitMs()),
    }))
  }

  /** Registers the handler with which this node, while it is a voter, serves one kind of query. */
  handle<Request, Response>(
    { kind, request }: QueryDefinition<Request, Response>,
    handler: (request: Request) => NoInfer<Response | Promise<Response>>,
  ): void {
    assert(!this.#handlers.has(kind), `the query ${kind} has one handler`)
    this.#handlers.set(kind, (message) => {
      const parsed = request.safeParse(message)
      if (!parsed.success) throw invalidQuery(kind)
      return handler(parsed.data)
    })
  }

  /**
   * Sends a query to any voter, with retries, and returns the unvalidated response. An overdue attempt stays open beside the
   * next, and the first response counts (hedged requests; Dean and Barroso, "The Tail at Scale"). So a slow cluster still
   * serves reads. A report is too costly for that. Once this node's own handler runs, the query waits for it.
   */
  async send(message: VoterQuery, options: QueryOptions): Promise<unknown> {
    const { isLinearizable = true, isReport = false } = options
    const { clock, selfId } = this.#options
    let deadlineMs = clock.monotonicMs() + (options.timeoutMs ?? queryTimeoutMs)
    let lastError = null as SoukError | null
    const outcome = Promise.withResolvers<{ value: unknown }>()
    let isLocalAttemptOpen = false
    let handlerFailure: Promise<void> | undefined
    for (let attempt = 0; ; attempt += 1) {
      const remainingMs = deadlineMs - clock.monotonicMs()
      if (remainingMs <= 0) break
      const voter = (isReport && attempt === 0 ? this.#pickSecondary() : null) ?? this.#pickVoter(attempt)
      const isLocal = voter === selfId
      if (voter !== null && !(isLocal && isLocalAttemptOpen)) {
        isLocalAttemptOpen ||= isLocal
        const timeoutMs = isReport ? this.#waitMs() : Math.min(remainingMs, queryTimeoutMs)
        const [failure, overdue] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
        const cancel = isReport
          ? null
          : clock.timer(Math.min(timeoutMs, queryAttemptTimeoutMs), overdue.resolve)
        const onReady = (): void => {
          handlerFailure = failure.promise
        }
        const attempted = isLocal
          ? this.queryLocally(message, isLinearizable, timeoutMs, onReady)
          : this.#queryAt(voter, message, { isLinearizable, timeoutMs, isReport })
        attempted.then(
          (value) => outcome.resolve({ value }),
          (error: unknown) => {
            // Don't retry a query that is rejected as invalid, because every voter would reject it.
            if (!isSoukError(error) || error.code === 'invalid-request') return outcome.reject(error)
            lastError = error
            if (isLocal) isLocalAttemptOpen = false
            // The first attempt at a report may have waited for a failed voter until after the deadline.
            if (isReport && attempt === 0 && error.code !== 'overloaded')
              deadlineMs = Math.max(deadlineMs, clock.monotonicMs() + queryAttemptTimeoutMs)
            failure.resolve()
          },
        )
        const response = await Promise.race([outcome.promise, failure.promise, overdue.promise]).finally(() =>
          cancel?.(),
        )
        if (response) return response.value
      }
      const nextAttempt = this.#primary.waitForPrimary().then(() => handlerFailure)
      const response = await Promise.race([outcome.promise, nextAttempt])
      if (response) return response.value
    }
    throw lastError?.code === 'overloaded'
      ? lastError
      : noPrimary('no voter could serve a linearizable read in time')
  }

  /**
   * Returns how long this voter waits for a read index, and then to apply it, for a report or for another node. A secondary
   * gives up early: the primary can serve the query instead, and meanwhile the wait delays a report or holds a slot of a link.
   */
  #waitMs(): number {
    return this.#options.raftDriver.raft.role === 'primary' ? queryTimeoutMs : queryAttemptTimeoutMs
  }

  /** Returns a live voter that is not the primary, preferably this node, or null. */
  #pickSecondary(): MemberId | null {
    const { selfId, primaryTracker, failureDetector, random } = this.#options
    const others = primaryTracker.voters().filter((voter) => voter !== primaryTracker.primary()?.id)
    if (others.includes(selfId)) return selfId
    const live = others.filter((voter) => failureDetector.alive(voter))
    return live[Math.floor(random.next() * live.length)] ?? null
  }

  #pickVoter(attempt: number): MemberId | null {
    const { selfId, failureDetector } = this.#options
    const voters = this.#options.primaryTracker.voters()
    if (attempt === 0 && voters.includes(selfId)) return selfId
    // Every second attempt goes to the primary, because another voter may have failed without being detected yet.
    const primary = this.#options.primaryTracker.primary()?.id
    if (attempt % 2 === 1 && primary !== undefined && voters.includes(primary)) return primary
    const live = voters.filter((voter) => failureDetector.alive(voter))
    const candidates = live.length > 0 ? live : voters
    if (candidates.length === 0) return null
    const start = Math.floor(this.#options.random.next() * candidates.length)
    return candidates[(start + attempt) % candidates.length] ?? null
  }

  async #queryAt(voter: MemberId, message: VoterQuery, options: Required<QueryOptions>) {
    const { isLinearizable, timeoutMs, isReport } = options
    const request = { query: message, isLinearizable }
    const sent = this.#options.rpc.request(voter, voterQueryRpc, request, {
      timeoutMs: isReport ? reportResponseTimeoutMs : timeoutMs,
    })
    const response = isReport ? this.#whileAlive(voter, sent) : sent
    const isPrimary = this.#options.primaryTracker.primary()?.id === voter
    const { value } = await (isPrimary ? this.#primary.whilePrimary(voter, response) : response)
    return value
  }

  /** Awaits `response`, but rejects with `no-primary` once the failure detector reports the voter as dead. */
  async #whileAlive<T>(voter: MemberId, response: Promise<T>): Promise<T> {
    const { clock, failureDetector } = this.#options
    const silence = noPrimary('the voter has stopped responding')
    for (;;) {
      try {
        return await withTimeout(clock, response, queryAttemptTimeoutMs, () => silence)
      } catch (error) {
        if (error !== silence || !failureDetector.alive(voter)) throw error
      }
    }
  }

  /**
   * Serves a query from this node's rows. With `isLinearizable`, it first waits until the read index is applied.
   * `onReady` is called when the waits are over and the handler begins.
   */
  async queryLocally(
    message: VoterQuery,
    isLinearizable: boolean,
    timeoutMs: number,
    onReady?: () => void,
  ): Promise<unknown> {
    const { primaryTracker, raftDriver, selfId, clock } = this.#options
    if (!primaryTracker.voters().includes(selfId)) throw noPrimary('this node is not a voter')
    // A voter that has stopped applying the log must not respond, because its rows may be wrong or stale.
    if (raftDriver.halted !== null) throw noPrimary('this voter has stopped applying the log')
    if (isLinearizable) {
      const index = await withTimeout(clock, this.#readIndex(timeoutMs), timeoutMs, () =>
        noPrimary('no quorum confirmed the read'),
      )
      await this.waitApplied(index, timeoutMs)
    }
    const handler = this.#handlers.get(message.kind)
    if (handler === undefined) throw invalidQuery(message.kind)
    onReady?.()
    return handler(message)
  }

  async #readIndex(timeoutMs: number): Promise<LogIndex> {
    if (this.#options.raftDriver.raft.role === 'primary') return this.#options.raftDriver.readIndex()
    const primary = this.#options.primaryTracker.primary()
    if (primary === null || primary.id === this.#options.selfId) throw noPrimary('there is no primary now')
    const response = this.#options.rpc.request(primary.id, readIndexRpc, {}, { timeoutMs })
    const { index } = await this.#primary.whilePrimary(primary.id, response)
    return index
  }

  /** Waits until this node has applied the log through `index`. @throws `behind` on timeout. */
  async waitApplied(index: LogIndex, timeoutMs: number): Promise<void> {
    if (await this.#applied.reached(index, timeoutMs)) return
    const why = 'this node has not applied the newest log entries yet'
    throw new SoukError('behind', why, {}, { retryAfterSeconds: 1 })
  }
}

function invalidQuery(kind: string): SoukError {
  return new SoukError('invalid-request', `not a valid query: ${kind}`)
}
