/** Reads of orders and accounts, which only voters hold. A majority confirms each current read, never a clock alone. */
import type { Environment } from '../kit/environment.ts'
import type { z } from 'zod'
import { Fault, isFault } from '../kit/faults.ts'
import type { LogIndex, MemberId, Term } from '../kit/ids.ts'
import type { Peers } from '../network/peers.ts'
import type { CommandChecks } from './commands.ts'
import type { Consensus } from './driver.ts'
import type { LogClock } from './log-clock.ts'
import type { LogRows } from './rows.ts'
import { Watermark, noPrimary, withTimeout } from '../kit/waits.ts'

/** One attempt of a read at one voter. */
const queryAttemptTimeoutMs = 700
const queryWaitMs = 3_000

/** Each kind of query with its question. Each room adds its own, and answers them. */
export interface VoterQueries {}
export type VoterQueryKind = keyof VoterQueries
export type VoterQuery = { [K in VoterQueryKind]: { kind: K } & VoterQueries[K] }[VoterQueryKind]
type QueryAnswer = { readonly schema: z.ZodType; readonly answer: (asked: never) => unknown }

export type LogClientOptions = Environment & {
  peers: Pick<Peers, 'ask' | 'answer'>
  presence: { alive(member: MemberId): boolean }
  checks: CommandChecks
  logTime: Pick<LogClock, 'advance'>
  consensus: Consensus
  shop: Pick<LogRows, 'replaced'>
  /** Where the primary and the voters are, as this node knows (log or gossip). */
  voting: {
    primary(): { id: MemberId; term: Term } | null
    voters(): readonly MemberId[]
    /** This node applies the log (voter or learner). */
    followsLog(): boolean
    /** Another primary is known, or none. */
    readonly changed: { on(listener: () => void): void }
  }
}

type PrimaryWatch = {
  /** Ends soon, or when the primary changed. */
  waitForPrimary: () => Promise<void>
  /** The answer; Fault `outcome-unknown` as soon as another primary is known than the one that is asked. */
  whilePrimary: <T>(primary: MemberId, answer: Promise<T>) => Promise<T>
}

export class VoterReads {
  readonly #options: LogClientOptions
  readonly #primary: PrimaryWatch
  readonly #applied: Watermark
  readonly #answers = new Map<string, QueryAnswer>()

  constructor(options: LogClientOptions, primary: PrimaryWatch) {
    this.#options = options
    this.#primary = primary
    this.#applied = new Watermark(options.clock, () => options.consensus.appliedIndex)
    options.consensus.applied.on(() => this.#applied.moved())
    options.shop.replaced.on(() => this.#applied.moved())
    options.peers.answer({
      'read-index': async () => ({ index: await options.consensus.readIndex() }),
      'voter-query': async (_from, { query, current }) => ({
        value: await this.queryHere(query as VoterQuery, current, queryAttemptTimeoutMs),
      }),
    })
  }

  /** From now on this kind is answered so, from this node's rows. */
  answer<K extends VoterQueryKind>(
    kind: K,
    schema: z.ZodType<VoterQueries[K]>,
    answer: (asked: VoterQueries[K]) => unknown,
  ): void {
    this.#answers.set(kind, { schema, answer })
  }

  async query(query: VoterQuery, options: { current?: boolean; timeoutMs?: number } = {}): Promise<unknown> {
    const current = options.current ?? true
    const deadlineMs = this.#options.clock.monotonicMs() + (options.timeoutMs ?? queryWaitMs)
    let lastFault: Fault | null = null
    for (let attempt = 0; ; attempt += 1) {
      const remainingMs = deadlineMs - this.#options.clock.monotonicMs()
      if (remainingMs <= 0) break
      const voter = this.#pickVoter(attempt)
      if (voter !== null) {
        try {
          return await this.#queryAt(voter, query, current, Math.min(remainingMs, queryAttemptTimeoutMs))
        } catch (error) {
          // A query that can't be answered (a cursor of another list) is the same at every voter.
          if (!isFault(error) || error.code === 'invalid-request') throw error
          lastFault = error
        }
      }
      await this.#primary.waitForPrimary()
    }
    throw lastFault?.code === 'overloaded'
      ? lastFault
      : noPrimary('no voter could confirm a current read in time')
  }

  #pickVoter(attempt: number): MemberId | null {
    const { selfId, presence } = this.#options
    const voters = this.#options.voting.voters()
    if (attempt === 0 && voters.includes(selfId)) return selfId
    // Every other voter has to ask the primary as well. One of them may be silent without this node knowing it.
    const primary = this.#options.voting.primary()?.id
    if (attempt % 2 === 1 && primary !== undefined && voters.includes(primary)) return primary
    const live = voters.filter((voter) => presence.alive(voter))
    const candidates = live.length > 0 ? live : voters
    if (candidates.length === 0) return null
    const start = Math.floor(this.#options.random.next() * candidates.length)
    return candidates[(start + attempt) % candidates.length] ?? null
  }

  async #queryAt(voter: MemberId, query: VoterQuery, current: boolean, timeoutMs: number): Promise<unknown> {
    if (voter === this.#options.selfId) return this.queryHere(query, current, timeoutMs)
    const request = { kind: 'voter-query', query, current } as const
    const answer = this.#options.peers.ask(voter, request, { timeoutMs })
    const isPrimary = this.#options.voting.primary()?.id === voter
    const { value } = await (isPrimary ? this.#primary.whilePrimary(voter, answer) : answer)
    return value
  }

  /** Answers a read from the own rows; `current` first confirms with a majority that nothing newer was decided. */
  async queryHere(query: VoterQuery, current: boolean, timeoutMs: number): Promise<unknown> {
    if (!this.#options.voting.voters().includes(this.#options.selfId))
      throw noPrimary('this node is not a voter')
    // These rows are wrong, or as old as the entry at which applying stopped.
    if (this.#options.consensus.halted !== null) throw noPrimary('this voter has stopped applying the log')
    if (current) {
      const index = await withTimeout(this.#options.clock, this.#confirmedIndex(timeoutMs), timeoutMs, () =>
        noPrimary('no majority of the voters confirmed the read'),
      )
      await this.waitApplied(index, timeoutMs)
    }
    return this.#answerFrom(query)
  }

  async #confirmedIndex(timeoutMs: number): Promise<LogIndex> {
    if (this.#options.consensus.raft.role === 'primary') return this.#options.consensus.readIndex()
    const primary = this.#options.voting.primary()
    if (primary === null || primary.id === this.#options.selfId) throw noPrimary('there is no primary now')
    const answer = this.#options.peers.ask(primary.id, { kind: 'read-index' }, { timeoutMs })
    const { index } = await this.#primary.whilePrimary(primary.id, answer)
    return index
  }

  /** Fault `behind` when this node has not applied the log through `index` in time. */
  async waitApplied(index: LogIndex, timeoutMs: number): Promise<void> {
    if (await this.#applied.reached(index, timeoutMs)) return
    const why = 'this node has not applied the newest log entries yet'
    throw new Fault('behind', why, {}, { retryAfterSeconds: 1 })
  }

  #answerFrom(query: VoterQuery): unknown {
    const { kind } = query as { kind: string }
    const known = this.#answers.get(kind)
    const parsed = known?.schema.safeParse(query)
    if (known === undefined || parsed?.success !== true)
      throw new Fault('invalid-request', `a voter can't answer this: ${kind}`)
    return known.answer(parsed.data as never)
  }
}
