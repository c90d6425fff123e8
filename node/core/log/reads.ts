import type { Environment } from '../../util/environment.ts'
import type { z } from 'zod'
import { SoukError, isSoukError } from '../../util/errors.ts'
import type { LogIndex, MemberId, Term } from '../../util/ids.ts'
import type { RpcRouter } from '../network/rpc.ts'
import type { CommandChecks } from './commands.ts'
import type { RaftDriver } from './driver.ts'
import type { ClusterClock } from './cluster-clock.ts'
import type { LogRows } from './rows.ts'
import { Watermark, noPrimary, withTimeout } from '../../util/timing.ts'
import { readIndexRpc, voterQueryRpc } from './messages.ts'

/** The timeout of one attempt at one voter. */
const queryAttemptTimeoutMs = 700
const queryTimeoutMs = 3_000

/** Maps each query kind to its parameters. Modules add their kinds by declaration merging. */
export interface VoterQueries {}
/** The name of a query that only voters can serve. */
export type VoterQueryKind = keyof VoterQueries
/** A query that only voters can serve, including its `kind` field. */
export type VoterQuery = { [K in VoterQueryKind]: { kind: K } & VoterQueries[K] }[VoterQueryKind]
type QueryHandler = { readonly schema: z.ZodType; readonly handler: (query: never) => unknown }

/** The dependencies of `LogClient` and `VoterReads`. */
export type LogClientOptions = Environment & {
  rpc: Pick<RpcRouter, 'request' | 'handle'>
  failureDetector: { alive(member: MemberId): boolean }
  checks: CommandChecks
  clusterTime: Pick<ClusterClock, 'advance'>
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
  readonly #handlers = new Map<string, QueryHandler>()

  constructor(options: LogClientOptions, primary: PrimaryWatch) {
    this.#options = options
    this.#primary = primary
    this.#applied = new Watermark(options.clock, () => options.raftDriver.appliedIndex)
    options.raftDriver.applied.on(() => this.#applied.notify())
    options.shop.replaced.on(() => this.#applied.notify())
    options.rpc.handle(readIndexRpc, async () => ({ index: await options.raftDriver.readIndex() }))
    options.rpc.handle(voterQueryRpc, async (_from, { query, current }) => ({
      value: await this.queryHere(query as VoterQuery, current, queryAttemptTimeoutMs),
    }))
  }

  /** Registers the handler for one kind of query. */
  handleQuery<K extends VoterQueryKind>(
    kind: K,
    schema: z.ZodType<VoterQueries[K]>,
    handler: (query: VoterQueries[K]) => unknown,
  ): void {
    this.#handlers.set(kind, { schema, handler })
  }

  /**
   * Runs a query at any voter, with retries. It is linearizable unless `current` is false.
   * @throws `no-primary`, `overloaded` or `invalid-request`
   */
  async query(query: VoterQuery, options: { current?: boolean; timeoutMs?: number } = {}): Promise<unknown> {
    const current = options.current ?? true
    const deadlineMs = this.#options.clock.monotonicMs() + (options.timeoutMs ?? queryTimeoutMs)
    let lastError: SoukError | null = null
    for (let attempt = 0; ; attempt += 1) {
      const remainingMs = deadlineMs - this.#options.clock.monotonicMs()
      if (remainingMs <= 0) break
      const voter = this.#pickVoter(attempt)
      if (voter !== null) {
        try {
          return await this.#queryAt(voter, query, current, Math.min(remainingMs, queryAttemptTimeoutMs))
        } catch (error) {
          // An invalid query, such as one with a foreign cursor, would fail at every voter.
          if (!isSoukError(error) || error.code === 'invalid-request') throw error
          lastError = error
        }
      }
      await this.#primary.waitForPrimary()
    }
    throw lastError?.code === 'overloaded'
      ? lastError
      : noPrimary('no voter could confirm a current read in time')
  }

  #pickVoter(attempt: number): MemberId | null {
    const { selfId, failureDetector } = this.#options
    const voters = this.#options.primaryTracker.voters()
    if (attempt === 0 && voters.includes(selfId)) return selfId
    // Every second attempt goes to the primary: other voters depend on it anyway, and may have failed undetected.
    const primary = this.#options.primaryTracker.primary()?.id
    if (attempt % 2 === 1 && primary !== undefined && voters.includes(primary)) return primary
    const live = voters.filter((voter) => failureDetector.alive(voter))
    const candidates = live.length > 0 ? live : voters
    if (candidates.length === 0) return null
    const start = Math.floor(this.#options.random.next() * candidates.length)
    return candidates[(start + attempt) % candidates.length] ?? null
  }

  async #queryAt(voter: MemberId, query: VoterQuery, current: boolean, timeoutMs: number): Promise<unknown> {
    if (voter === this.#options.selfId) return this.queryHere(query, current, timeoutMs)
    const request = { query, current }
    const response = this.#options.rpc.request(voter, voterQueryRpc, request, { timeoutMs })
    const isPrimary = this.#options.primaryTracker.primary()?.id === voter
    const { value } = await (isPrimary ? this.#primary.whilePrimary(voter, response) : response)
    return value
  }

  /** Serves a query from this node's rows. With `current`, it first waits until the read index is applied. */
  async queryHere(query: VoterQuery, current: boolean, timeoutMs: number): Promise<unknown> {
    if (!this.#options.primaryTracker.voters().includes(this.#options.selfId))
      throw noPrimary('this node is not a voter')
    // A halted voter's rows are diverged or stale.
    if (this.#options.raftDriver.halted !== null) throw noPrimary('this voter has stopped applying the log')
    if (current) {
      const index = await withTimeout(this.#options.clock, this.#readIndex(timeoutMs), timeoutMs, () =>
        noPrimary('no majority of the voters confirmed the read'),
      )
      await this.waitApplied(index, timeoutMs)
    }
    return this.#runHandler(query)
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

  #runHandler(query: VoterQuery): unknown {
    const { kind } = query as { kind: string }
    const known = this.#handlers.get(kind)
    const parsed = known?.schema.safeParse(query)
    if (known === undefined || parsed?.success !== true)
      throw new SoukError('invalid-request', `a voter can't answer this: ${kind}`)
    return known.handler(parsed.data as never)
  }
}
