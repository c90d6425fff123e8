import { crc32 } from 'node:zlib'
import { isDiskFull } from '#node/core/sqlite/disk-full.ts'
import { Emitter } from '#util/emitter.ts'
import { ignoreExpected, SoukError, isSoukError, conflict } from '#util/errors.ts'
import { compiled } from '#util/id-schemas.ts'
import { randomCommandId, type CommandId, type LogIndex, type MemberId, type Term } from '#util/ids.ts'
import { findMissingField } from '#util/json.ts'
import { parseStored } from '#util/stored.ts'
import { noPrimary, outcomeUnknown, withTimeout, overloaded } from '#util/timing.ts'
import {
  unsupported,
  type Command,
  type Proposal,
  type CommandDefinition,
  type AppliedEntry,
} from './commands.ts'
import { toSenderCommandId } from './deduplication.ts'
import { isInEffect, type Feature } from './feature-level.ts'
import { LostAttempts, restartWaitMs } from './lost-attempts.ts'
import { proposeRpc } from './messages.ts'
import type { CommandResult } from './outcome.ts'
import { WaiterMap } from './pending.ts'
import type { Appended } from './proposal-batcher.ts'
import { VoterReads, type LogClientOptions, type QueryDefinition, type QueryOptions } from './reads.ts'

/** The default timeout of a proposal: longer than an election, shorter than a browser's timeout. */
const proposeTimeoutMs = 5_000
/**
 * The timeout of one attempt to propose a command, so that an unresponsive primary leaves time for a retry.
 */
const attemptTimeoutMs = 1_500
/** The delay between attempts to propose a command. A change of primary ends the delay early. */
const retryDelayMs = 50
/**
 * The maximum number of proposals in flight at one node. Bounds memory, because each holds its command body.
 */
const commandsInFlightMax = 10_000
/** The maximum size of a command's body. Its rows have their own limits (`encodeEntry`). */
const commandSizeBytesMax = 3 * 1024 * 1024
/** How long a proposal with the option `waitLocal` waits for this node to apply the committed command. */
const applyWaitMs = 2_000
/**
 * After startup, background jobs wait at most this long for the backup storage to respond. The backup could
 * reveal that this node runs from an old copy of its disk, and then no job may run. Two minutes allow for a
 * network or a mount that comes up after the node.
 */
const backupWaitMs = 120_000

/** The result of a command, and a log index at which it has been applied. */
type Committed = { readonly result: CommandResult; readonly index: LogIndex }

type ProposeOptions = { timeoutMs?: number; waitLocal?: boolean }

/** Gives any node access to the replicated log: proposes commands at the primary, and queries voters. */
export class LogClient {
  readonly #options: LogClientOptions
  /** Waiters for entries that this node appended but has not yet applied, by log index. */
  readonly #entries = new WaiterMap<AppliedEntry>()
  readonly #inFlight = new Map<CommandId, Promise<Committed>>()
  readonly #lostAttempts: LostAttempts
  readonly reads: VoterReads
  /** Emitted when this node learns of a new primary or term. */
  readonly changed = new Emitter()
  readonly #wakeUps = new Set<() => void>()
  #proposalCount = 0
  /**
   * The last term in which this node was elected primary, and the monotonic time by which the leases of all
   * earlier primaries have expired.
   */
  #won = { term: 0, exclusiveFromMs: Infinity }
  /** The last three members that this node knew as the primary, oldest first. */
  #primaries: readonly MemberId[] = []

  constructor(options: LogClientOptions) {
    this.#options = options
    this.#lostAttempts = new LostAttempts(options.clock, (member) => options.failureDetector.alive(member))
    this.reads = new VoterReads(options, {
      waitForPrimary: () => this.#waitForPrimary(retryDelayMs),
      whilePrimary: (primary, response) => this.#whilePrimary(primary, response),
    })
    options.primaryTracker.changed.on(() => {
      const primary = options.primaryTracker.primary()
      if (primary !== null && primary.id !== this.#primaries.at(-1))
        this.#primaries = [...this.#primaries.slice(-2), primary.id]
      for (const wakeUp of this.#wakeUps) wakeUp()
      this.changed.emit()
    })
    options.raftDriver.changed.on(() => {
      const { role, term } = options.raftDriver.raft
      if (role !== 'primary' || term === this.#won.term) return
      this.#won = {
        term,
        exclusiveFromMs: options.clock.monotonicMs() + options.nodeConfig.electionTimeoutMinMs,
      }
    })
    options.raftDriver.applied.on((batch) => {
      for (const entry of batch) this.#entries.resolve(entry.index, entry)
    })
    options.shop.replaced.on((by) => {
      if (by !== 'full') return
      // Fail pending proposals that the installed snapshot covers: a snapshot does not show whether they
      // committed.
      for (const index of this.#entries.keys())
        if (index <= options.raftDriver.appliedIndex) this.#entries.reject(index, outcomeUnknown)
    })
    options.rpc.handle(proposeRpc, async (_from, { timeoutMs, ...proposal }) => {
      // Reject the command if parsing has dropped a field. The proposing node has already validated the body,
      // so that field must come from a newer release, and this primary would silently ignore it.
      const body = options.checks.parse(proposal.body)
      const field = findMissingField(proposal.body, body)
      if (field === null) return await this.proposeLocally({ ...proposal, body }, timeoutMs)
      throw conflict(`${field} of ${body.kind} is not available until the primary is upgraded`)
    })
  }

  /** Returns the last known primary, or null if none is known. */
  primary(): { id: MemberId; term: Term } | null {
    return this.#options.primaryTracker.primary()
  }

  /** Returns whether this node is the primary and holds a valid lease right now. */
  isPrimary(): boolean {
    return this.#options.raftDriver.isPrimary()
  }

  /**
   * Returns whether this node is the primary and no former primary can still hold a lease. A fast failover
   * does not wait for the old lease to expire, and it may be wrong about the old primary being dead. The Raft
   * log is safe regardless, but an external effect, such as an email, must wait until this returns true.
   */
  isExclusivePrimary(): boolean {
    const { clock, raftDriver } = this.#options
    const { term, exclusiveFromMs } = this.#won
    return term === raftDriver.raft.term && clock.monotonicMs() >= exclusiveFromMs && this.isPrimary()
  }

  /**
   * Returns whether this node is the primary and may start the commands of a background job.
   *
   * A job may be what crashed the previous primary, and could crash this node too. So if losing this node
   * would also lose the majority, jobs wait up to 15 seconds for a voter that has just disappeared. Once that
   * voter is back, it reports the command that it crashed on, and `CrashGuard` can refuse that command.
   */
  mayRunJobs(): boolean {
    const { failureDetector, hold, primaryTracker } = this.#options
    if (!this.isPrimary() || hold.isCheckDue(backupWaitMs)) return false
    const voters = primaryTracker.voters()
    const absent = voters.filter((id) => !failureDetector.alive(id))
    const isSpare = voters.length - absent.length - 1 > voters.length / 2
    return isSpare || absent.every((id) => (failureDetector.lastSeenMs(id) ?? Infinity) >= restartWaitMs)
  }

  /**
   * Like `mayRunJobs`, for a job that must not wait after a failover, such as recording a payment. On the
   * primary, it returns false only if two of the last three primaries have just disappeared. The job may be
   * what crashed them, and must not crash this node too.
   */
  mayRunUrgentJobs(): boolean {
    const { failureDetector } = this.#options
    const hasJustGone = (id: MemberId): boolean =>
      !failureDetector.alive(id) && (failureDetector.lastSeenMs(id) ?? Infinity) < restartWaitMs
    return this.isPrimary() && this.#primaries.filter(hasJustGone).length < 2
  }

  /**
   * Returns the term in which this node is the primary, with or without a lease, or null if it is not the
   * primary. Use it to scope state that the primary keeps in memory: that state is valid as long as the term
   * stays the same. For external effects, use `isExclusivePrimary`.
   */
  primaryTerm(): Term | null {
    const { raft, halted } = this.#options.raftDriver
    return raft.role === 'primary' && halted === null ? raft.term : null
  }

  /**
   * Returns whether the cluster's feature level enables `feature`, as far as this node knows. Within a
   * command, use `rows.supports` instead.
   */
  supports(feature: Feature): boolean {
    return isInEffect(feature, this.#options.members.clusterLevel())
  }

  /** Returns a random command id, for an operation without an idempotency key. */
  freshCommandId(): CommandId {
    return randomCommandId(this.#options.random.bytes(16))
  }

  /**
   * Commits a command exactly once per id, retrying across changes of primary, and returns its result. Without
   * an `id`, it gets a random one. With `waitLocal`, a node that replicates the log also waits until it has
   * applied the command.
   * @throws The command's own error; `no-primary` if it was not committed and never will be;
   * `outcome-unknown`; `overloaded`; `conflict` if the command is above the cluster's feature level.
   */
  async propose<Body extends object, Value>(
    command: CommandDefinition<never, Body, Value>,
    id: CommandId | undefined,
    fields: NoInfer<Body>,
    options: ProposeOptions = {},
  ): Promise<Value> {
    if (this.#proposalCount >= commandsInFlightMax)
      throw overloaded('too many commands are in flight at this node')
    this.#proposalCount += 1
    try {
      // Copy the body through JSON, so that a command that runs on this node is identical to one that was
      // sent over the network.
      const body = this.#options.checks.parse(JSON.parse(JSON.stringify({ kind: command.kind, ...fields })))
      const proposal = { id: id ?? this.freshCommandId(), actor: this.#options.currentActor(), body }
      const { result, index } = await this.#proposeWithRetry(proposal, options.timeoutMs ?? proposeTimeoutMs)
      if (options.waitLocal === true) await this.#waitForLocalApply(index)
      if (!result.ok) throw new SoukError(result.code, result.message, result.data)
      return (
        command.result === undefined ? result.value : parseStored(compiled(command.result), result.value)
      ) as Value
    } catch (error) {
      // If the cluster does not support this command yet, report that instead of `invalid-request`. A primary
      // with an older release rejects an unknown kind of command as malformed.
      const isMalformed = isSoukError(error) && error.code === 'invalid-request'
      if (isMalformed && !this.supports(command)) throw unsupported(command)
      throw error
    } finally {
      this.#proposalCount -= 1
    }
  }

  /**
   * Proposes a command under a fresh id, for an operation without an idempotency key. Throws like `propose`.
   */
  submit<Body extends object, Value>(
    command: CommandDefinition<never, Body, Value>,
    fields: NoInfer<Body>,
    options?: ProposeOptions,
  ): Promise<Value> {
    return this.propose(command, this.freshCommandId(), fields, options)
  }

  /**
   * Waits until this node has applied the entry at `index`. A timeout is ignored, because the command is
   * already committed.
   */
  async #waitForLocalApply(index: LogIndex): Promise<void> {
    if (!this.#options.primaryTracker.followsLog()) return
    await this.reads.waitApplied(index, applyWaitMs).catch(ignoreExpected)
  }

  async #proposeWithRetry(proposal: Proposal, timeoutMs: number): Promise<Committed> {
    const { clock, primaryTracker } = this.#options
    const startMs = clock.monotonicMs()
    const deadlineMs = startMs + timeoutMs
    let maybeSent = false
    let diskFullError: SoukError | null = null
    for (;;) {
      const remainingMs = deadlineMs - clock.monotonicMs()
      if (remainingMs <= 0)
        throw maybeSent ? outcomeUnknown() : (diskFullError ?? noPrimary('no primary could be reached'))
      const primary = this.#targetPrimary()
      // If no primary has accepted the command within the default timeout, fail now, even if the caller's
      // `timeoutMs` is longer.
      if (!maybeSent && clock.monotonicMs() - startMs >= proposeTimeoutMs)
        throw diskFullError ?? noPrimary('no primary is accepting commands')
      if (primary !== null && this.#lostAttempts.isHeld(proposal.id, primary)) maybeSent = true
      else if (primary !== null) {
        try {
          return await this.#attempt(primary.id, proposal, Math.min(remainingMs, attemptTimeoutMs))
        } catch (error) {
          const verdict = classifyFailure(error)
          // If an earlier attempt got no response, report an unknown outcome instead of this rejection,
          // because that attempt may still commit. An invalid command is the exception: no primary can have
          // accepted it.
          if (verdict === 'final') throw maybeSent && !isInvalidCommand(error) ? outcomeUnknown() : error
          if (verdict === 'unknown') {
            maybeSent = true
            this.#lostAttempts.add(proposal.id, primary)
          }
          // Remember a `disk-full` error, but keep retrying: a primary with a full disk transfers its role to
          // another voter. Give up at once only if there is no other voter.
          if (isDiskFull(error)) diskFullError = error
          if (diskFullError !== null && !maybeSent && primaryTracker.voters().length === 1)
            throw diskFullError
        }
      }
      await this.#waitForPrimary(Math.min(retryDelayMs, Math.max(1, deadlineMs - clock.monotonicMs())))
    }
  }

  /**
   * Returns the primary. A sole voter with a full disk returns itself, so that the caller gets `disk-full`.
   */
  #targetPrimary(): { id: MemberId; term: Term } | null {
    const { primaryTracker, raftDriver, selfId } = this.#options
    const known = primaryTracker.primary()
    if (known !== null || !primaryTracker.followsLog() || raftDriver.diskFull === null) return known
    return primaryTracker.voters().join() === selfId ? { id: selfId, term: raftDriver.raft.term } : null
  }

  async #attempt(primary: MemberId, proposal: Proposal, timeoutMs: number): Promise<Committed> {
    if (primary === this.#options.selfId) return this.proposeLocally(proposal, timeoutMs)
    this.#options.metrics.add('commands_forwarded_total')
    const attemptMs = Math.max(1, Math.ceil(timeoutMs))
    const request = { ...proposal, timeoutMs: attemptMs }
    const response = this.#options.rpc.request(primary, proposeRpc, request, { timeoutMs: attemptMs })
    return this.#whilePrimary(primary, response)
  }

  /** Awaits `response`, but rejects with `outcome-unknown` as soon as another member becomes primary. */
  async #whilePrimary<T>(primary: MemberId, response: Promise<T>): Promise<T> {
    const primaryChanged = Promise.withResolvers<never>()
    const checkPrimary = (): void => {
      const known = this.#options.primaryTracker.primary()
      if (known !== null && known.id !== primary) primaryChanged.reject(outcomeUnknown())
    }
    this.#wakeUps.add(checkPrimary)
    try {
      return await Promise.race([response, primaryChanged.promise])
    } finally {
      this.#wakeUps.delete(checkPrimary)
    }
  }

  /**
   * Runs a valid command on this node, and waits until its entry is applied.
   * @throws `no-primary` or `disk-full` if it was not appended; `outcome-unknown` if it was not committed in
   * time.
   */
  proposeLocally(proposal: Proposal, timeoutMs: number): Promise<Committed> {
    const { raftDriver, checks, clock } = this.#options
    if (raftDriver.diskFull !== null) return Promise.reject(raftDriver.diskFull)
    if (!this.#acceptsCommands()) {
      const data = { primary: this.primary()?.id ?? null }
      return Promise.reject(
        new SoukError('no-primary', 'this node is not the primary', data, { retryAfterSeconds: 1 }),
      )
    }
    const stored = checks.storedResult(proposal)
    if (stored !== null) return Promise.resolve({ result: stored, index: raftDriver.appliedIndex })
    return withTimeout(
      clock,
      this.#inFlight.get(toSenderCommandId(proposal)) ?? this.#append(proposal),
      timeoutMs,
      outcomeUnknown,
    )
  }

  /**
   * Returns whether this node accepts commands as primary. A new primary accepts them before it has a lease,
   * which saves callers a retry. That is safe, because the commands can commit only after the first entry of
   * its term.
   */
  #acceptsCommands(): boolean {
    const { raft, halted } = this.#options.raftDriver
    const isNew = raft.role === 'primary' && !raft.hasCommittedInTerm && halted === null
    return isNew || this.isPrimary()
  }

  #append({ id, actor, body }: Proposal): Promise<Committed> {
    const { metrics, clock, clusterTime, checks, raftDriver } = this.#options
    const refusal = checks.refusal(body)
    if (refusal !== null) return Promise.reject(refusal)
    const json = JSON.stringify(body)
    const sizeBytes = Buffer.byteLength(json)
    if (sizeBytes > commandSizeBytesMax) {
      return Promise.reject(new SoukError('too-large', 'the change is too large for one command'))
    }
    metrics.add('commands_proposed_total')
    const startMs = clock.monotonicMs()
    const propose = (): Promise<Committed> => {
      const command: Command = { id, ...clusterTime.stamp(), actor, body }
      return raftDriver
        .propose({ command, sizeBytes, fingerprint: crc32(json) })
        .then((entry) => this.#waitForCommit(entry))
    }
    const appended = checks.prepare(body, clock)?.then(propose, propose) ?? propose()
    const flightId = toSenderCommandId({ id, actor })
    this.#inFlight.set(flightId, appended)
    const forget = () => this.#inFlight.delete(flightId)
    appended.then(() => {
      metrics.observe('log_commit_duration_seconds', clock.monotonicMs() - startMs)
      forget()
    }, forget)
    return appended
  }

  /**
   * Waits until a command's entry is applied, which may already have happened. The command's result must not
   * be returned earlier, even if it is a rejection, because it may depend on earlier entries that never
   * commit.
   */
  async #waitForCommit({ index, term, result }: Appended): Promise<Committed> {
    const { raftDriver } = this.#options
    if (raftDriver.appliedIndex >= index) {
      if (raftDriver.raft.term !== term) throw outcomeUnknown()
      return { result, index }
    }
    // If an earlier command is still waiting for this log index, fail it. Its entry must have been
    // overwritten, or this command could not have the same index.
    this.#entries.reject(index, entryOverwritten)
    if ((await this.#entries.wait(index)).term !== term) throw entryOverwritten()
    return { result, index }
  }

  /** Rejects all locally appended commands that are still waiting with `outcome-unknown`. */
  stop(): void {
    this.#entries.rejectAll(outcomeUnknown)
  }

  /** Registers the handler with which this node, while it is a voter, serves one kind of query. */
  handleQuery<Request, Response>(
    query: QueryDefinition<Request, Response>,
    handler: (request: Request) => NoInfer<Response | Promise<Response>>,
  ): void {
    this.reads.handle(query, handler)
  }

  /**
   * Reads data that only voters hold. The read is linearizable (ReadIndex) unless `isLinearizable` is false.
   * @throws `no-primary`, `overloaded` or `invalid-request`; `conflict` above the cluster's feature level.
   */
  async query<Request extends object, Response>(
    query: QueryDefinition<Request, Response>,
    request: NoInfer<Request>,
    options: QueryOptions = {},
  ): Promise<Response> {
    if (!this.supports(query)) throw unsupported(query)
    return parseStored(
      compiled(query.response),
      await this.reads.send({ kind: query.kind, ...request }, options),
    )
  }

  #waitForPrimary(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const wakeUp = (): void => {
        this.#wakeUps.delete(wakeUp)
        cancel()
        resolve()
      }
      this.#wakeUps.add(wakeUp)
      const cancel = this.#options.clock.timer(timeoutMs, wakeUp)
    })
  }
}

/**
 * Classifies a failed proposal. A `final` error is thrown; after the others, the same command id is retried.
 */
function classifyFailure(error: unknown): 'final' | 'not-done' | 'unknown' {
  if (!isSoukError(error)) return 'final'
  if (error.code === 'no-primary' || error.code === 'disk-full') return 'not-done'
  if (error.code === 'internal') return error.data['notSent'] === true ? 'not-done' : 'unknown'
  return error.code === 'outcome-unknown' ? 'unknown' : 'final'
}

/** Returns whether the command itself is invalid, so that no primary can have accepted it. */
function isInvalidCommand(error: unknown): boolean {
  return !isSoukError(error) || error.code === 'invalid-request' || error.code === 'too-large'
}

/** Creates the error for a command whose log entry was overwritten by another primary. */
function entryOverwritten(): SoukError {
  return noPrimary('the primary changed before the command was committed')
}
