import type { z } from 'zod'
import type { RpcRouter } from '#node/core/network/rpc.ts'
import type { Actor } from '#util/actor.ts'
import type { Environment } from '#util/environment.ts'
import { SoukError, assert } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { LogIndex, MemberId, Term } from '#util/ids.ts'
import { Watermark, noPrimary, withTimeout } from '#util/timing.ts'
import type { ClusterClock } from './cluster-clock.ts'
import type { CommandChecks } from './commands.ts'
import type { RaftDriver } from './driver.ts'
import type { ClusterLevel } from './feature-level.ts'
import { Hedge, isRetryable } from './hedge.ts'
import { reportTimeoutMs } from './limits.ts'
import { readIndexRpc, voterQueryRpc } from './messages.ts'
import type { LogRows } from './rows.ts'

/** How long a query waits for one voter's response before it is sent again. */
const queryAttemptTimeoutMs = 700
/**
 * The default timeout of a query. It is also the timeout of each single attempt, which stays open while later
 * attempts are made.
 */
const queryTimeoutMs = 3_000
/**
 * The longest that a live voter takes to respond to a report (a long read-only query): it waits for the read
 * index, applies the log up to it, and runs the report.
 */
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
  /** If false, the query may return stale data. By default it is linearizable. */
  readonly isLinearizable?: boolean
  readonly timeoutMs?: number
  /**
   * Set this if the handler runs a report (a long read-only query). The query then goes to a voter other than
   * the primary if possible. `timeoutMs` only limits how late an attempt may begin, and not how long it may
   * run.
   */
  readonly isReport?: boolean
  /**
   * Whether to ask the primary first. Use it to predict the result of a command, because the primary is the
   * node that will run that command.
   */
  readonly prefersPrimary?: boolean
}

type VoterQuery = { readonly kind: string }

/** The dependencies of `LogClient` and `VoterReads`. */
export type LogClientOptions = Environment & {
  rpc: RpcRouter
  failureDetector: {
    alive(member: MemberId): boolean
    isSlow(member: MemberId): boolean
    lastSeenMs(member: MemberId): number | null
  }
  hold: { isCheckDue(withinMs: number): boolean }
  roundTrips: { distanceMs(member: MemberId): number }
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

/**
 * Sends and serves queries for data that only voters hold. Linearizable reads use ReadIndex, never the lease
 * alone.
 */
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
   * Sends a query to any voter, with retries, and returns the unvalidated response.
   * @throws `no-primary` or `overloaded` if no voter served it in time, or `invalid-request`.
   */
  send(message: VoterQuery, options: QueryOptions): Promise<unknown> {
    const { isLinearizable = true, isReport = false, timeoutMs = queryTimeoutMs } = options
    const deadlineMs = this.#options.clock.monotonicMs() + timeoutMs
    return isReport
      ? this.#sendReport(message, isLinearizable, deadlineMs)
      : this.#sendHedged(message, isLinearizable, deadlineMs, options.prefersPrimary === true)
  }

  /**
   * Sends a query with hedging. If an attempt is overdue, the next one starts while the first stays open, so
   * that reads still succeed when all voters are slow.
   */
  async #sendHedged(
    message: VoterQuery,
    isLinearizable: boolean,
    deadlineMs: number,
    prefersPrimary: boolean,
  ): Promise<unknown> {
    const { clock, selfId } = this.#options
    const hedge = new Hedge(clock)
    const sendTo = (voter: MemberId | null, timeoutMs: number) => {
      if (voter === null || (voter === selfId && hedge.hasLocal)) return undefined
      const overdueMs = Math.min(timeoutMs, queryAttemptTimeoutMs)
      if (voter === selfId)
        return hedge.addLocal(
          (onReady) => this.queryLocally(message, isLinearizable, timeoutMs, onReady),
          overdueMs,
        )
      const options = { isLinearizable, timeoutMs, isReport: false }
      return hedge.addRemote(this.#queryAt(voter, message, options), overdueMs)
    }
    // `#pickVoter` sends odd-numbered attempts to the primary, so start at 1 to ask the primary first.
    for (let attempt = prefersPrimary ? 1 : 0; ; attempt += 1) {
      const timeoutMs = Math.min(deadlineMs - clock.monotonicMs(), queryTimeoutMs)
      if (timeoutMs <= 0) throw notServed(hedge.lastError)
      const response =
        (await sendTo(this.#pickVoter(attempt), timeoutMs)) ??
        (await hedge.pause(this.#primary.waitForPrimary()))
      if (response !== undefined) return response.value
    }
  }

  /**
   * Sends a report (a long read-only query) with retries. A report is too costly to run twice at once, so
   * each attempt ends before the next begins.
   */
  async #sendReport(message: VoterQuery, isLinearizable: boolean, deadlineMs: number): Promise<unknown> {
    const { clock, selfId } = this.#options
    let lastError: SoukError | null = null
    for (let attempt = 0; clock.monotonicMs() < deadlineMs; attempt += 1) {
      const voter = (attempt === 0 ? this.#pickSecondary() : null) ?? this.#pickVoter(attempt)
      const timeoutMs = this.#waitMs()
      try {
        if (voter === selfId) return await this.queryLocally(message, isLinearizable, timeoutMs)
        if (voter !== null)
          return await this.#queryAt(voter, message, { isLinearizable, timeoutMs, isReport: true })
      } catch (error) {
        if (!isRetryable(error)) throw error
        lastError = error
        // If the first attempt failed, extend the deadline to allow at least one more. The first attempt may
        // have used up all the time by waiting for a voter that has died.
        if (attempt === 0 && error.code !== 'overloaded')
          deadlineMs = Math.max(deadlineMs, clock.monotonicMs() + queryAttemptTimeoutMs)
      }
      await this.#primary.waitForPrimary()
    }
    throw notServed(lastError)
  }

  /**
   * Returns the timeout with which this voter serves a report or another node's query. It applies twice: to
   * getting the read index, and to applying the log up to that index.
   *
   * A voter that is not the primary gives up early, because the primary can serve the query instead. Waiting
   * longer would delay the report, or occupy one of the connection's limited request slots.
   */
  #waitMs(): number {
    return this.#options.raftDriver.raft.role === 'primary' ? queryTimeoutMs : queryAttemptTimeoutMs
  }

  /**
   * Returns the voters to which a first attempt may go. Voters that are marked as slow are left out, because
   * they apply the newest entries late.
   */
  #listVoters(): readonly MemberId[] {
    const { primaryTracker, failureDetector } = this.#options
    return primaryTracker.voters().filter((voter) => !failureDetector.isSlow(voter))
  }

  /** Returns a live voter that is not the primary, preferably this node, or null. */
  #pickSecondary(): MemberId | null {
    const { selfId, primaryTracker, failureDetector, random } = this.#options
    const others = this.#listVoters().filter((voter) => voter !== primaryTracker.primary()?.id)
    if (others.includes(selfId)) return selfId
    const live = others.filter((voter) => failureDetector.alive(voter))
    return live[Math.floor(random.next() * live.length)] ?? null
  }

  #listNearest(voters: readonly MemberId[]): MemberId[] {
    const { roundTrips } = this.#options
    const leastMs = Math.min(...voters.map((voter) => roundTrips.distanceMs(voter)))
    return voters.filter((voter) => roundTrips.distanceMs(voter) === leastMs)
  }

  #pickVoter(attempt: number): MemberId | null {
    const { selfId, failureDetector } = this.#options
    const voters = attempt === 0 ? this.#listVoters() : this.#options.primaryTracker.voters()
    if (attempt === 0 && voters.includes(selfId)) return selfId
    // Every second attempt goes to the primary, because another voter may have failed without being detected
    // yet.
    const primary = this.#options.primaryTracker.primary()?.id
    if (attempt % 2 === 1 && primary !== undefined && voters.includes(primary)) return primary
    const live = voters.filter((voter) => failureDetector.alive(voter))
    const candidates = live.length === 0 ? voters : attempt === 0 ? this.#listNearest(live) : live
    if (candidates.length === 0) return null
    const start = Math.floor(this.#options.random.next() * candidates.length)
    return candidates[(start + attempt) % candidates.length] ?? null
  }

  async #queryAt(
    voter: MemberId,
    message: VoterQuery,
    options: Required<Omit<QueryOptions, 'prefersPrimary'>>,
  ) {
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
   * Serves a query from this node's rows. With `isLinearizable`, it first waits until the read index is
   * applied. `onReady` is called when the waits are over and the handler begins.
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

  /**
   * Waits until this node has applied the log through `index`.
   * @throws `behind` on timeout.
   */
  async waitApplied(index: LogIndex, timeoutMs: number): Promise<void> {
    if (await this.#applied.reached(index, timeoutMs)) return
    const why = 'this node has not applied the newest log entries yet'
    throw new SoukError('behind', why, {}, { retryAfterSeconds: 1 })
  }
}

function notServed(lastError: SoukError | null): SoukError {
  if (lastError?.code === 'overloaded') return lastError
  return noPrimary('too few of the shop’s servers respond, so this can’t be read now')
}

function invalidQuery(kind: string): SoukError {
  return invalidRequest(`not a valid query: ${kind}`)
}
