import { hash } from 'node:crypto'
import type { Transport } from '#node/core/network/port.ts'
import { Raft } from '#node/core/raft/raft.ts'
import type { RaftConfig, RaftEffects, RaftInput, RaftMessage } from '#node/core/raft/types.ts'
import { isDiskFull, ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import { Emitter } from '#util/emitter.ts'
import type { Environment } from '#util/environment.ts'
import type { SoukError } from '#util/errors.ts'
import type { LogIndex, MemberId, Term } from '#util/ids.ts'
import { CoalescedTask, noPrimary } from '#util/timing.ts'
import type { AppliedEntry, CommandEvaluator, CommandRequest, Evaluation, StateMachine } from './commands.ts'
import { Compactor, type CompactorOptions } from './compactor.ts'
import { DiskFullGuard, chooseSuccessor } from './full-disk.ts'
import { KeepAlive, keepAliveMessages } from './keep-alive.ts'
import { RaftWaiters, type LogPosition } from './pending.ts'
import { ProposalBatcher, type Appended } from './proposal-batcher.ts'
import { RaftSender, partitionAppends } from './sender.ts'
import { hasWrites } from './store.ts'
import { Ticker, toRaftTiming } from './ticks.ts'

/** The limit of queued Raft inputs. Beyond it, messages are dropped, and Raft resends them. */
const inboxInputsMax = 20_000

type RaftDriverOptions = Environment &
  CompactorOptions & {
    transport: Transport
    applier: StateMachine
    evaluator: CommandEvaluator
    /** Keeps this node from becoming or staying primary while its data may be an old snapshot or a clone. */
    hold: { mayLead(): boolean; readonly changed: Emitter }
  }

/**
 * Connects the Raft core, which does no I/O, to the disk, the network and the clock. Each cycle runs the
 * waiting commands, steps the core, persists its writes, sends its messages, and applies committed entries.
 */
export class RaftDriver {
  /** Emitted for each applied batch, in log order. */
  readonly applied = new Emitter<[batch: readonly AppliedEntry[]]>()
  /** Emitted when the role, term, known primary or configuration changes. */
  readonly changed = new Emitter()
  /** Emitted after this node has transferred the primary role that it held in `term`. */
  readonly transferred = new Emitter<[term: Term]>()
  /** Emitted after the process stalled for long enough that an election may have taken place. */
  readonly stalled = new Emitter<[lastedMs: number]>()
  /** Emitted on the primary when a member needs entries that were compacted. */
  readonly snapshotWanted = new Emitter<[member: MemberId]>()
  /** Emitted on every tick while this node needs a full snapshot. */
  readonly stateWanted = new Emitter()
  readonly #options: RaftDriverOptions
  #raft: Raft
  readonly #applier: StateMachine
  readonly #waiters = new RaftWaiters()
  readonly #batcher: ProposalBatcher
  readonly #sender: RaftSender
  readonly #ticks: Ticker
  readonly #compactor: Compactor
  readonly keepAlive: KeepAlive
  /**
   * The inputs for the next cycle. The initial input forbids the Raft core to start an election until
   * `#updateCanLead` allows it.
   */
  #inbox: RaftInput[] = [{ kind: 'can-lead', can: false }]
  readonly #cycleTask: CoalescedTask
  #stopped = false
  #lastStatus = ''
  #isFollower = true
  #canLead = false
  /** True while this node waits for a full snapshot, because its state differs from the majority's. */
  #isRepairing: boolean
  readonly #fullDisk: DiskFullGuard
  /** The commit index reported by the last Raft step whose writes are durable. */
  #commitIndex: LogIndex

  constructor(options: RaftDriverOptions) {
    this.#options = options
    const { stores } = options
    this.#sender = new RaftSender(options.transport)
    this.#batcher = new ProposalBatcher({
      clock: options.clock,
      isReplicating: () => this.#raft.role === 'primary' && this.appliedIndex < this.#raft.lastIndex,
      onDue: () => this.#cycleTask.schedule(),
    })
    this.#cycleTask = new CoalescedTask(options.clock, () => this.#runCycle())
    this.#compactor = new Compactor(options, () => this.#cycleTask.schedule())
    this.keepAlive = new KeepAlive(options)
    this.#ticks = new Ticker({
      ...options,
      isPrimary: () => this.#raft.role === 'primary',
      wake: (ticks) => this.#wake(ticks),
      onStall: (lastedMs) => this.stalled.emit(lastedMs),
    })
    this.#applier = options.applier
    this.#isRepairing = stores.shop.diverged() !== null
    this.#fullDisk = new DiskFullGuard({ ...options, ...stores }, options.nodeConfig.electionTimeoutMaxMs)
    this.#commitIndex = this.#applier.applied.index
    this.#raft = this.#coreFromDisk()
    stores.shop.replaced.on((by) => {
      if (by !== 'full') return
      // Reload the applied index after a snapshot install, or the entries in the snapshot would be applied
      // again.
      this.#applier.reload()
      this.#isRepairing = stores.shop.diverged() !== null
    })
  }

  /** Creates a Raft core from the persisted state: at startup, and after a write failed on a full disk. */
  #coreFromDisk(): Raft {
    const { clock, nodeConfig, stores, selfId, random } = this.#options
    return new Raft({
      self: selfId,
      ...toRaftTiming(nodeConfig),
      random: () => random.next(),
      // Create the term's generation: a unique id, stored in the term's first entry, by which forked logs are
      // told apart. It includes the wall clock time, because a process that is resumed twice from one VM
      // snapshot has the same incarnation id, term and random numbers both times.
      createNoopData: (term) =>
        hash('sha256', `${stores.log.incarnation().id} ${term} ${clock.wallMs()}`).slice(0, 16),
      log: stores.log,
      hardState: stores.log.hardState(),
      // Start the Raft core at the last durable commit index, and not at the applied index. On a full disk, a
      // snapshot may have been installed in shop.db while the log could not be reset yet, so the applied
      // index may be beyond the log's end.
      committedIndex: this.#commitIndex,
    })
  }

  /**
   * Schedules a cycle, so that entries known to be committed are applied after a restart without waiting for
   * a message.
   */
  wakeUp(): void {
    this.#cycleTask.schedule()
  }

  start(): void {
    this.#options.hold.changed.on(() => this.#updateCanLead())
    this.#updateCanLead()
    this.#scheduleTick()
  }

  /** Stops all side effects and rejects pending proposals and reads. */
  stop(): void {
    this.#stopped = true
    this.#ticks.stop()
    this.#waiters.close()
    this.#batcher.rejectAll(noPrimary('this node is stopping'))
  }

  get isStopped(): boolean {
    return this.#stopped
  }

  get raft(): Raft {
    return this.#raft
  }

  get appliedIndex(): LogIndex {
    return this.#applier.applied.index
  }

  get halted(): string | null {
    return this.#applier.halted
  }

  get config(): RaftConfig {
    return this.#raft.config
  }

  /** Whether a full disk blocks appending or applying. */
  get isFull(): boolean {
    return this.diskFull !== null || this.#fullDisk.isApplyBlocked
  }

  /** The reason why this node cannot be primary, or null if it can. */
  get unfitReason(): string | null {
    return this.isFull ? 'the disk is full' : this.halted
  }

  /** The `disk-full` error while the log cannot be written, otherwise null. */
  get diskFull(): SoukError | null {
    return this.#fullDisk.error
  }

  /**
   * Returns whether this node is primary with a valid lease. It reads the clock, because a timer could fire
   * late.
   */
  isPrimary(): boolean {
    return this.leaseRemainingMs() > 0
  }

  leaseRemainingMs(): number {
    if (this.#raft.role !== 'primary' || this.halted !== null) return 0
    // Read the lease before the clock, so that a stall in between can only shorten the result.
    const untilMs = this.#raft.leaseUntilMs
    return Math.max(0, untilMs - this.#options.clock.monotonicMs())
  }

  receive(from: MemberId, message: RaftMessage): void {
    if (this.#inbox.length < inboxInputsMax) this.input({ kind: 'message', from, message })
  }

  /** Queues an input for the next cycle. */
  input(input: RaftInput): void {
    if (this.#stopped) return
    this.#inbox.push(...this.#ticks.takeElapsed(), input)
    this.#cycleTask.schedule()
  }

  /** Runs a command and appends its rows. A later primary may still overwrite the entry. */
  propose(request: CommandRequest): Promise<Appended> {
    return this.#stopped ? Promise.reject(noPrimary('this node is stopping')) : this.#batcher.add(request)
  }

  changeConfig(config: RaftConfig): Promise<LogPosition> {
    return this.#waiters.proposals.request((ref) => this.input({ kind: 'change-config', ref, config }))
  }

  /**
   * Returns the index that a linearizable read must wait for (ReadIndex, dissertation 6.4).
   * @throws `no-primary`
   */
  readIndex(): Promise<LogIndex> {
    return this.#waiters.reads.request((ref) => this.input({ kind: 'read', ref }))
  }

  /**
   * Transfers the primary role to `to`, or to the best voter if null. Resolves to whether the transfer
   * succeeded.
   */
  async transfer(to: MemberId | null): Promise<boolean> {
    const { term } = this.#raft
    const isDone = await this.#waiters.transfers.request((ref) => this.input({ kind: 'transfer', ref, to }))
    if (isDone) this.transferred.emit(term)
    return isDone
  }

  /** Stops applying the log until a full snapshot is installed, because this node's state has diverged. */
  haltDiverged(reason: string, options: { repair: boolean }): void {
    ignoreDiskFull(this.#options.logger, 'the divergence will be detected again after a restart', () =>
      this.#options.stores.shop.setDiverged(reason),
    )
    this.halt(reason, options)
  }

  /** Stops applying the log until a restart or a full snapshot. With `repair`, it asks for the snapshot. */
  halt(reason: string, options: { repair: boolean }): void {
    this.#applier.halt(reason)
    this.#isRepairing = options.repair
    this.#updateCanLead()
  }

  /** Tells the core that a snapshot was installed, so that the log restarts after it. */
  snapshotInstalled(): void {
    const { index, term, config } = this.#applier.applied
    this.input({ kind: 'snapshot-installed', index, term, config })
  }

  #wake(ticks: readonly RaftInput[]): void {
    if (this.#stopped) return
    this.#updateCanLead()
    if (this.#needsSnapshot()) this.stateWanted.emit()
    this.#inbox.push(...ticks)
    // A primary runs the cycle at once to send its heartbeats. On a busy node, waiting for one more event
    // loop iteration can take much of the election timeout.
    if (this.#raft.role === 'primary') this.#cycleTask.runNow()
    else this.#cycleTask.schedule()
  }

  #needsSnapshot(): boolean {
    const { shop, log } = this.#options.stores
    const isStuck = this.lacksState() || this.#isRepairing || log.damagedIndex() > this.appliedIndex
    return isStuck && shop.replicationMode() === 'log'
  }

  #scheduleTick(): void {
    const needsEveryTick = this.diskFull !== null || this.#needsSnapshot()
    this.#ticks.schedule(needsEveryTick ? 1 : this.#raft.ticksUntilDue)
  }

  /**
   * Tells the Raft core whether this node may start an election. It may not while it needs a snapshot, has
   * stopped applying the log, or has data that may be old or cloned. It still votes and acknowledges entries
   * in those cases.
   *
   * If this node is the primary and may no longer lead, it first tries to transfer its role, and then steps
   * down. If the reason is that its data may be old, it steps down at once, because its successor would have
   * the same data.
   */
  #updateCanLead(): void {
    const { hold, stores } = this.#options
    const isHeld = !hold.mayLead()
    const isApplying = !this.lacksState() && this.#applier.halted === null
    const can = stores.shop.replicationMode() === 'log' && isApplying && !isHeld
    if (can === this.#canLead) return
    this.#canLead = can
    const notifyCore = (): void => {
      if (this.#canLead === can) this.input({ kind: 'can-lead', can })
    }
    if (can || isHeld || this.#raft.role !== 'primary') notifyCore()
    else this.transfer(null).then(notifyCore, notifyCore)
  }

  /**
   * Runs one cycle: steps the core with all queued inputs, performs the effects, and applies one batch.
   * Inputs that arrive during the fsync are batched for the next cycle.
   */
  async #runCycle(): Promise<void> {
    if (this.#stopped) return
    try {
      const restart = this.#options.stores.log.pendingRestart()
      if (restart !== null) await this.#waitForDisk(restart, true)
      if (this.#stopped) return
      // Pass the proposals to the Raft core before any other input. They were computed for the current term
      // and the current end of the log, which another input could change.
      const proposals = this.#evaluate()
      const inputs = this.#fullDisk.admit([...proposals, ...this.#inbox], this.#raft.term, (ref, error) =>
        this.#waiters.proposals.reject(ref, () => error),
      )
      this.#inbox = []
      const effects = inputs.length === 0 ? null : this.#raft.step(inputs, this.#options.clock.monotonicMs())
      this.#sender.sendDeferred(effects?.messages ?? [])
      const hasTick = inputs.some(({ kind }) => kind === 'tick')
      if (effects !== null) await this.#perform(effects, hasTick)
      if (this.#stopped) return
      const { appliedIndex } = this
      this.#apply()
      const mayEvaluate = this.appliedIndex > appliedIndex || this.#raft.role !== 'primary'
      if (this.#batcher.listDue().length > 0 && mayEvaluate) this.#cycleTask.schedule()
      this.#emitIfChanged()
      this.#scheduleTick()
      if (this.#sender.hasDeferred) this.#cycleTask.schedule()
    } catch (error) {
      this.stop()
      this.#options.fatal(error)
    }
  }

  /** Runs the commands that are due, and returns the proposals of their entries. */
  #evaluate(): RaftInput[] {
    const evaluations = this.#runDueCommands()
    if (evaluations.length === 0) return []
    this.#inbox.push(...this.#ticks.takeElapsed())
    const proposals: RaftInput[] = []
    for (const [at, { resolve, reject }] of this.#batcher.take(evaluations.length).entries()) {
      const { data, result } = evaluations[at]!
      this.#waiters.proposals
        .request((ref) => proposals.push({ kind: 'propose', ref, data }))
        .then((position) => resolve({ ...position, result }), reject)
    }
    return proposals
  }

  #runDueCommands(): Evaluation[] {
    const { evaluator, hold, stores, transport } = this.#options
    const requests = this.#batcher.listDue()
    if (requests.length === 0) return []
    const isPrimary = this.#raft.role === 'primary' && !this.#raft.isTransferring
    if (!isPrimary || this.halted !== null || !hold.mayLead()) {
      this.#batcher.rejectAll(this.diskFull ?? noPrimary('this node is not the primary'))
      return []
    }
    // Send the queued messages with the last batch's results first. The other voters can then respond to
    // their users while this node is busy running the next batch.
    for (const voter of this.config.voters) transport.flush(voter)
    try {
      const restart = stores.shop.pendingRestart()
      if (restart === null) return evaluator.evaluate(requests, this.#raft)
      void restart.then(() => this.#cycleTask.schedule())
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.#batcher.rejectAll(error)
    }
    return []
  }

  /**
   * Writes and fsyncs the log entries, term and vote from one Raft step. Returns false if they were not
   * stored, as on a full disk. The caller must then not send the step's remaining messages.
   */
  async #persist(effects: RaftEffects, sentThrough: LogIndex): Promise<boolean> {
    const { metrics, clock, stores } = this.#options
    const startMs = clock.monotonicMs()
    try {
      stores.log.persist(effects, { isFlushed: false })
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.#rollBack(effects, error, sentThrough)
      return false
    }
    await this.#waitForDisk(stores.log.flushed(), effects.hardState === null)
    metrics.observe('log_flush_duration_seconds', clock.monotonicMs() - startMs)
    this.#fullDisk.recordSuccess()
    const last = effects.append.at(-1)
    // Check that the log still has the appended entries: a snapshot install may have reset it during the
    // fsync.
    return !this.#stopped && (last === undefined || stores.log.covers(last))
  }

  /**
   * Waits for a write to `log.db`, and keeps sending heartbeats or heartbeat replies meanwhile. That way a
   * slow disk neither lets the primary's lease expire nor causes an election.
   */
  async #waitForDisk(disk: Promise<void>, isTermDurable: boolean): Promise<void> {
    const { clock } = this.#options
    const send = (): void => {
      if (!isTermDurable || this.#stopped || this.diskFull !== null) return
      this.#sender.send(keepAliveMessages(this.#raft, this.#inbox, clock.monotonicMs()), false)
    }
    const wasSlow = await this.keepAlive.during(disk, send)
    // Don't count the time spent waiting for the disk toward Raft's timeouts. The heartbeats or replies that
    // arrived meanwhile are still unread in the inbox.
    if (wasSlow || this.#raft.role !== 'primary') this.#ticks.discardElapsed()
  }

  /**
   * Rebuilds the core from disk after a failed write, as after a crash. Entries up to `sentThrough` were
   * already sent, so they may still commit on other nodes.
   */
  #rollBack(effects: RaftEffects, error: SoukError, sentThrough: LogIndex): void {
    const { logger, transport, metrics } = this.#options
    const former = this.#raft
    const successor = chooseSuccessor(former)
    this.#raft = this.#coreFromDisk()
    if (!this.#canLead) this.input({ kind: 'can-lead', can: false })
    if (this.#fullDisk.recordFailure(error)) {
      metrics.add('log_disk_full_total')
      logger.error({ role: former.role, successor }, 'the disk is full; log writes are paused')
    }
    // If this node was primary, tell the best other voter to campaign at once. That is safe, because
    // rebuilding the Raft core gave up this node's lease.
    if (successor !== null && former.term === this.#raft.term)
      transport.send(successor, { kind: 'timeout-now', term: former.term })
    this.#waiters.rollBack(effects, error, sentThrough)
  }

  /**
   * Carries out the effects of one Raft step: persists its writes, sends its messages, and settles the
   * waiting callers. `hasTick` is true if the step included a timer tick. The step's messages may then
   * include the periodic heartbeats, which must be sent without delay.
   */
  async #perform(effects: RaftEffects, hasTick = false): Promise<void> {
    // A primary sends new entries to its followers before it has written them itself, so that all disks write
    // in parallel (dissertation 10.2.1). That is safe only once its term and vote are durable.
    const isPrimary = this.#raft.role === 'primary' && effects.hardState === null
    const [early, late] = isPrimary ? partitionAppends(effects.messages) : [[], effects.messages]
    const sentThrough = this.#sender.sendAppends(early)
    if (hasWrites(effects) && !(await this.#persist(effects, sentThrough))) return
    this.#sender.send(late, !hasTick && effects.commitIndex > this.#commitIndex)
    this.#commitIndex = effects.commitIndex
    this.#waiters.settle(effects)
    for (const member of effects.snapshotsWanted) this.snapshotWanted.emit(member)
    const last = effects.append.at(-1)
    if (last === undefined) return
    const persisted: RaftInput = { kind: 'persisted', index: last.index, term: last.term }
    await this.#perform(this.#raft.step([persisted], this.#options.clock.monotonicMs()))
  }

  /**
   * Returns whether the log was compacted past the applied index, so that only a full snapshot can catch up.
   */
  lacksState(): boolean {
    return this.#applier.applied.index < this.#options.stores.log.snapshotIndex()
  }

  #apply(): void {
    // A non-voter does not apply log entries. It gets the catalog by gossip, so also applying its leftover
    // entries would apply catalog versions twice.
    if (this.#options.stores.shop.replicationMode() !== 'log') return
    const { clock, metrics, stores } = this.#options
    const restart = stores.shop.pendingRestart()
    if (restart !== null) return void restart.then(() => this.#cycleTask.schedule())
    const startMs = clock.monotonicMs()
    const apply = (): AppliedEntry[] => this.#applier.applyNext(this.#raft.commitIndex)
    const batch = this.#fullDisk.tryApply(apply, () => this.#cycleTask.schedule()) ?? []
    this.#updateCanLead()
    if (batch.length === 0) return this.#compact()
    metrics.observe('apply_duration_seconds', clock.monotonicMs() - startMs)
    this.applied.emit(batch)
    this.#compact()
    if (this.#applier.applied.index < this.#raft.commitIndex) this.#cycleTask.schedule()
  }

  #compact(): void {
    this.#compactor.step(this.#applier.applied, this.#raft.progress())
  }

  #emitIfChanged(): void {
    const raft = this.#raft
    if (this.#isFollower && raft.role !== 'follower') this.#options.metrics.add('elections_started_total')
    this.#isFollower = raft.role === 'follower'
    const status =
      `${raft.role} ${raft.term} ${raft.primary} ${raft.config.voters.join()} ` + raft.config.learners.join()
    if (status === this.#lastStatus) return
    this.#lastStatus = status
    this.changed.emit()
  }
}
