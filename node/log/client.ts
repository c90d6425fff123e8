/** The log as every node uses it: `run` decides a command once, at the primary; `query` reads at a voter. */
import type { z } from 'zod'
import { commandVersion } from './commands.ts'
import type { Command, CommandBody, Applied } from './commands.ts'
import type { CommandResult } from './outcome.ts'
import { Fault, isFault } from '../kit/faults.ts'
import { drawnCommandId } from '../kit/ids.ts'
import type { CommandId, LogIndex, MemberId, Term } from '../kit/ids.ts'
import { PendingAnswers } from './pending.ts'
import { orderedDateMs } from './time-rules.ts'
import { VoterReads } from './reads.ts'
import type { LogClientOptions, VoterQueries, VoterQuery, VoterQueryKind } from './reads.ts'
import { Signal } from '../kit/signal.ts'
import { noPrimary, outcomeUnknown, withTimeout } from '../kit/waits.ts'
import type { CancelTimer } from '../kit/clock.ts'
import { isDiskFull } from '../sqlite/disk-full.ts'

/** The wait for the log when the caller names none: longer than an election, shorter than a browser's patience. */
const commandWaitMs = 5_000
/** One attempt at one primary: a silent primary must not use up the caller's whole time. */
const attemptTimeoutMs = 1_500
/** Wait between attempts while there is no primary; a change of primary ends it early. */
const retryDelayMs = 50
/** Commands under way from this node; each holds its body in memory. */
const commandsUnderWayMax = 10_000
/** A command must fit the 4 MiB of a log entry with room for its envelope. */
const commandSizeBytesMax = 3 * 1024 * 1024
/** Reads wait so long for the own copy to reach the confirmed index. */
const applyWaitMs = 2_000

export class LogClient {
  readonly #options: LogClientOptions
  /** Entries that this node appended, by index, until they are applied. */
  readonly #entries = new PendingAnswers<Applied>()
  readonly #underWay = new Map<CommandId, Promise<{ result: CommandResult; index: LogIndex }>>()
  readonly #reads: VoterReads
  /** This node learnt of another primary or term. */
  readonly changed = new Signal()
  readonly #wakeUps = new Set<() => void>()
  #running = 0
  #lastAtMs = 0

  constructor(options: LogClientOptions) {
    this.#options = options
    this.#reads = new VoterReads(options, {
      waitForPrimary: () => this.#waitForPrimary(retryDelayMs),
      whilePrimary: (primary, answer) => this.#whilePrimary(primary, answer),
    })
    options.voting.changed.on(() => {
      for (const wakeUp of this.#wakeUps) wakeUp()
      this.changed.tell()
    })
    options.consensus.applied.on((batch) => {
      for (const entry of batch) this.#entries.resolve(entry.index, entry)
    })
    options.shop.replaced.on((by) => {
      if (by === 'full') this.#overtaken(options.consensus.appliedIndex)
    })
    options.peers.answer({
      propose: async (_from, { id, body, timeoutMs }) =>
        await this.proposeHere(id, body as CommandBody, timeoutMs),
    })
  }

  /** Reads that only voters answer; its handlers are this node's. */
  get reads(): VoterReads {
    return this.#reads
  }

  /** The primary as far as this node knows. */
  primary(): { id: MemberId; term: Term } | null {
    return this.#options.voting.primary()
  }

  /** This node is primary and its lease is valid by a fresh reading of the clock. */
  isPrimary(): boolean {
    return this.#options.consensus.isPrimary()
  }

  /** For an operation without a client's key. */
  freshCommandId(): CommandId {
    return drawnCommandId(this.#options.random.bytes(16))
  }

  /** A snapshot has all entries through `index`. It does not say which commands they were. */
  #overtaken(index: LogIndex): void {
    for (const place of this.#entries.keys()) if (place <= index) this.#entries.reject(place, outcomeUnknown)
  }

  /**
   * Runs a command exactly once (by id), whoever becomes primary meanwhile. Resolves with its value once a majority has it.
   * Rejects with the command's own Fault, with `no-primary` (it did not happen and never will), or with `outcome-unknown`.
   * `waitLocal`: also waits until this node has applied it, if it follows the log.
   */
  async run(
    id: CommandId,
    body: CommandBody,
    options: { timeoutMs?: number; waitLocal?: boolean } = {},
  ): Promise<unknown> {
    if (this.#running >= commandsUnderWayMax) {
      throw new Fault(
        'overloaded',
        'too many commands are under way at this node',
        {},
        { retryAfterSeconds: 1 },
      )
    }
    this.#running += 1
    try {
      const { result, index } = await this.#runUntil(id, body, options.timeoutMs ?? commandWaitMs)
      if (options.waitLocal === true) await this.#appliedHere(index)
      if (!result.ok) throw new Fault(result.code, result.message, result.data)
      return result.value
    } finally {
      this.#running -= 1
    }
  }

  /** The command is decided, so a node that can't apply it in time still reports the result. */
  async #appliedHere(index: LogIndex): Promise<void> {
    if (!this.#options.voting.followsLog()) return
    await this.#reads.waitApplied(index, applyWaitMs).catch((error: unknown) => {
      if (!isFault(error)) throw error
    })
  }

  async #runUntil(
    id: CommandId,
    body: CommandBody,
    timeoutMs: number,
  ): Promise<{ result: CommandResult; index: LogIndex }> {
    const startMs = this.#options.clock.monotonicMs()
    const deadlineMs = startMs + timeoutMs
    let maybeSent = false
    let refused: Fault | null = null
    for (;;) {
      const remainingMs = deadlineMs - this.#options.clock.monotonicMs()
      if (remainingMs <= 0)
        throw maybeSent ? outcomeUnknown() : (refused ?? noPrimary('no primary could be reached'))
      const primary = this.#primaryToAsk()
      // A long `timeoutMs` is for the command itself. That there is no primary is said sooner.
      if (!maybeSent && this.#options.clock.monotonicMs() - startMs >= commandWaitMs)
        throw refused ?? noPrimary('no primary takes commands now')
      if (primary !== null) {
        try {
          return await this.#attempt(primary.id, id, body, Math.min(remainingMs, attemptTimeoutMs))
        } catch (error) {
          const verdict = retryVerdict(error)
          // A command that the second primary refuses may still be in the log from the first.
          if (verdict === 'final') throw maybeSent && !isNeverTaken(error) ? outcomeUnknown() : error
          if (verdict === 'unknown') maybeSent = true
          // A primary whose disk is full gives way to a voter with space. A single voter has no other one.
          if (isDiskFull(error)) refused = error
          if (refused !== null && !maybeSent && this.#options.voting.voters().length === 1) throw refused
        }
      }
      await this.#waitForPrimary(
        Math.min(retryDelayMs, Math.max(1, deadlineMs - this.#options.clock.monotonicMs())),
      )
    }
  }

  /** A single voter is still asked while its disk is full, because its answer says so. */
  #primaryToAsk(): { id: MemberId; term: Term } | null {
    const { voting, consensus, selfId } = this.#options
    const known = voting.primary()
    if (known !== null || !voting.followsLog() || consensus.diskFull === null) return known
    return voting.voters().join() === selfId ? { id: selfId, term: consensus.raft.term } : null
  }

  async #attempt(
    primary: MemberId,
    id: CommandId,
    body: CommandBody,
    timeoutMs: number,
  ): Promise<{ result: CommandResult; index: LogIndex }> {
    if (primary === this.#options.selfId) return this.proposeHere(id, body, timeoutMs)
    this.#options.counters.add('commands_forwarded_total')
    const attemptMs = Math.max(1, Math.ceil(timeoutMs))
    const request = { kind: 'propose', id, body, timeoutMs: attemptMs } as const
    const answer = this.#options.peers.ask(primary, request, { timeoutMs: attemptMs })
    return this.#whilePrimary(primary, answer)
  }

  /** Stops waiting for a silent primary once there is another. Its command may be in the log, or not. */
  async #whilePrimary<T>(primary: MemberId, answer: Promise<T>): Promise<T> {
    const another = Promise.withResolvers<never>()
    const look = (): void => {
      const known = this.#options.voting.primary()
      if (known !== null && known.id !== primary) another.reject(outcomeUnknown())
    }
    this.#wakeUps.add(look)
    try {
      return await Promise.race([answer, another.promise])
    } finally {
      this.#wakeUps.delete(look)
    }
  }

  /**
   * Proposes at this node. Fault `no-primary` or `disk-full`: it is not in the log and won't be from here;
   * `outcome-unknown`: appended, but not decided in time.
   */
  proposeHere(
    id: CommandId,
    body: CommandBody,
    timeoutMs: number,
  ): Promise<{ result: CommandResult; index: LogIndex }> {
    const { diskFull } = this.#options.consensus
    if (diskFull !== null) return Promise.reject(diskFull)
    if (!this.#takesCommands()) {
      const primary = this.#options.voting.primary()
      return Promise.reject(
        new Fault(
          'no-primary',
          'this node is not the primary',
          { primary: primary?.id ?? null },
          { retryAfterSeconds: 1 },
        ),
      )
    }
    const stored = this.#options.checks.firstResult({ id, body })
    if (stored !== null)
      return Promise.resolve({ result: stored, index: this.#options.consensus.appliedIndex })
    const underWay = this.#underWay.get(id) ?? this.#append(id, body)
    return withTimeout(this.#options.clock, underWay, timeoutMs, outcomeUnknown)
  }

  /**
   * A new primary takes commands before its first round is confirmed. They are decided behind the entry that begins its
   * term, or not at all. A refusal would only make the caller ask again 50 ms later.
   */
  #takesCommands(): boolean {
    const { raft, halted } = this.#options.consensus
    const isNew = raft.role === 'primary' && !raft.hasCommittedInTerm && halted === null
    return isNew || this.isPrimary()
  }

  #append(id: CommandId, body: CommandBody): Promise<{ result: CommandResult; index: LogIndex }> {
    this.#lastAtMs = orderedDateMs(this.#lastAtMs, this.#options.clock.wallMs())
    const logTimeMs = this.#options.logTime.advance()
    const command: Command = { v: commandVersion, id, atMs: this.#lastAtMs, logTimeMs, body }
    const refusal = this.#options.checks.refusal(command)
    if (refusal !== null) return Promise.reject(refusal)
    const data = JSON.stringify(command)
    if (Buffer.byteLength(data) > commandSizeBytesMax) {
      return Promise.reject(new Fault('too-large', 'the change is too large for one command'))
    }
    const { counters, clock } = this.#options
    counters.add('commands_proposed_total')
    const beganMs = clock.monotonicMs()
    const appended = this.#options.consensus.propose(data).then(({ index }) => this.#decided(command, index))
    this.#underWay.set(id, appended)
    const forget = (): void => {
      this.#underWay.delete(id)
    }
    const committed = (): void => {
      counters.took('log_commit_duration_seconds', clock.monotonicMs() - beganMs)
      forget()
    }
    appended.then(committed, forget)
    return appended
  }

  /** Waits until the entry at `index` is applied, which may have happened in the turn that appended it. */
  #decided(command: Command, index: LogIndex): Promise<{ result: CommandResult; index: LogIndex }> {
    const { id } = command
    if (this.#options.consensus.appliedIndex >= index) {
      const result = this.#options.checks.firstResult(command)
      return result === null ? Promise.reject(lostPlace()) : Promise.resolve({ result, index })
    }
    // An earlier command waited for this place. Another entry overwrote it.
    this.#entries.reject(index, lostPlace)
    return this.#entries.wait(index).then(({ command: applied, outcome }) => {
      if (applied?.id !== id || outcome === null) throw lostPlace()
      return { result: outcome.result, index }
    })
  }

  /** Ends every wait for commands that were appended here; used when the node stops or lost its place in the log. */
  abandon(): void {
    this.#entries.rejectAll(outcomeUnknown)
  }

  /** From now on this node, as a voter, answers this kind of read so. */
  answer<K extends VoterQueryKind>(
    kind: K,
    schema: z.ZodType<VoterQueries[K]>,
    answer: (asked: VoterQueries[K]) => unknown,
  ): void {
    this.#reads.answer(kind, schema, answer)
  }

  /** Reads what only voters hold. `current`: confirmed by ReadIndex, else what is known. */
  query(query: VoterQuery, options: { current?: boolean; timeoutMs?: number } = {}): Promise<unknown> {
    return this.#reads.query(query, options)
  }

  #waitForPrimary(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      let cancel: CancelTimer = () => undefined
      const wakeUp = (): void => {
        this.#wakeUps.delete(wakeUp)
        cancel()
        resolve()
      }
      this.#wakeUps.add(wakeUp)
      cancel = this.#options.clock.timer(timeoutMs, wakeUp)
    })
  }
}

/** `final` goes to the caller; after `not-done` and `unknown` the command is tried again with the same id. */
function retryVerdict(error: unknown): 'final' | 'not-done' | 'unknown' {
  if (!isFault(error)) return 'final'
  switch (error.code) {
    case 'no-primary':
    case 'disk-full':
      return 'not-done'
    case 'outcome-unknown':
      return 'unknown'
    case 'internal':
      return error.data['notSent'] === true ? 'not-done' : 'unknown'
    default:
      return 'final'
  }
}

/** The command itself is wrong, so no primary has taken it. Other refusals are about the node or the moment. */
function isNeverTaken(error: unknown): boolean {
  return !isFault(error) || error.code === 'invalid-request' || error.code === 'too-large'
}

/** Another primary's entry took the place, so the command is not in the log from here. */
function lostPlace(): Fault {
  return noPrimary('the primary changed before the command was committed')
}
