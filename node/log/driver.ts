/** Drives the consensus core: in each turn it gathers inputs, steps, persists, sends and applies, in this order. */
import type { Environment } from '../kit/environment.ts'
import { Raft } from '../raft/raft.ts'
import type { RaftConfig, RaftEffects, RaftInput, RaftMessage } from '../raft/types.ts'
import { Fault } from '../kit/faults.ts'
import { Signal } from '../kit/signal.ts'
import type { LogIndex, MemberId, Term } from '../kit/ids.ts'
import type { Transport } from '../network/port.ts'
import { ConsensusSender, appendsFirst } from './sender.ts'
import { ConsensusWaiters } from './pending.ts'
import { dueCut } from './truncation.ts'
import { FullDisk, successorOf } from './full-disk.ts'
import { Ticks, timesOf } from './ticks.ts'
import { Turns } from '../kit/waits.ts'
import { isDiskFull, whileThereIsSpace } from '../sqlite/disk-full.ts'
import type { Applied, Applies } from './commands.ts'
import type { Bounds } from './bounds.ts'
import type { LogRows } from './rows.ts'
import { hasWrites } from './store.ts'
import type { LogStore } from './store.ts'

/** Inputs waiting for the next turn; messages beyond it are dropped (Raft sends again), proposals refused. */
const inboxInputsMax = 20_000

type ConsensusOptions = Environment & {
  bounds: Bounds
  transport: Transport
  stores: {
    readonly log: LogStore
    readonly shop: LogRows & { readonly accounts: { erasedIndex(): LogIndex } }
  }
  applier: Applies
  /** The oldest index that somebody who reads a full snapshot here will go on from. */
  oldestRead: () => LogIndex | null
  /** The log or shop can't be written: stop serving and exit non-zero. */
  fatal: (error: unknown) => void
}

export class Consensus {
  /** Each applied batch, in log order. */
  readonly applied = new Signal<[batch: readonly Applied[]]>()
  /** Role, term, known primary or configuration changed. */
  readonly changed = new Signal()
  /** This node gave the lease away that it had in this term. */
  readonly handedOver = new Signal<[term: Term]>()
  /** This process stood still for so long that there may have been an election. */
  readonly stoodStill = new Signal<[lastedMs: number]>()
  /** The primary's log no longer holds what this member lacks. */
  readonly snapshotWanted = new Signal<[member: MemberId]>()
  /** Told at every tick while shop.db lacks entries that the log no longer holds. */
  readonly stateWanted = new Signal()
  readonly #options: ConsensusOptions
  #raft: Raft
  readonly #applier: Applies
  readonly #waiters = new ConsensusWaiters()
  readonly #sender: ConsensusSender
  readonly #ticks: Ticks
  #inbox: RaftInput[] = []
  readonly #turns: Turns
  #stopped = false
  #seen = ''
  #isFollower = true
  #canLead = true
  /** Waits for a full snapshot in the place of rows that are wrong. */
  #isRepairing: boolean
  readonly #fullDisk: FullDisk
  /** Committed as of the last step whose writes are on disk. */
  #commitIndex: LogIndex

  constructor(options: ConsensusOptions) {
    this.#options = options
    const { stores } = options
    this.#sender = new ConsensusSender(options.transport)
    this.#turns = new Turns(options.clock, () => this.#turn())
    this.#ticks = new Ticks({
      ...options,
      wake: (isLate) => this.#wake(isLate),
      stoodStill: (lastedMs) => this.stoodStill.tell(lastedMs),
    })
    this.#applier = options.applier
    this.#isRepairing = this.halted !== null
    this.#fullDisk = new FullDisk({ ...options, ...stores }, options.settings.electionTimeoutMaxMs)
    this.#commitIndex = this.#applier.applied.index
    this.#raft = this.#coreFromDisk()
    stores.shop.replaced.on((by) => {
      if (by === 'full') this.#stateReplaced()
    })
  }

  /** A core that knows what the disk knows, and what is committed: at a start, and after a write found no space. */
  #coreFromDisk(): Raft {
    const { settings, stores, selfId, random } = this.#options
    return new Raft({
      self: selfId,
      ...timesOf(settings),
      random: () => random.next(),
      log: stores.log,
      hardState: stores.log.hardState(),
      // Not the applied index: a snapshot may be ahead of a log that has no space to begin behind it.
      committedIndex: this.#commitIndex,
    })
  }

  /** Applies what a restart left committed but not applied, as far as it is known, without waiting for a message. */
  wakeUp(): void {
    this.#turns.soon()
  }

  start(): void {
    this.#weighLeading()
    this.#expectTick()
  }

  /** No further effects of any kind; waiting proposals and reads fail. */
  stop(): void {
    this.#stopped = true
    this.#ticks.stop()
    this.#waiters.rejectAll(new Fault('outcome-unknown', 'this node is stopping'))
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

  /** The log, or what it produces, finds no space. */
  get isFull(): boolean {
    return this.diskFull !== null || this.#fullDisk.applyWaits
  }

  /** Why this node can't be primary; null when it can. */
  get fault(): string | null {
    return this.isFull ? 'the disk is full' : this.halted
  }

  /** Why this node's log takes no writes now; null while it does. */
  get diskFull(): Fault | null {
    return this.#fullDisk.fault
  }

  /** Primary with a valid lease, by a fresh reading of the clock (never by a flag that a timer clears). */
  isPrimary(): boolean {
    return this.leaseRemainingMs() > 0
  }

  leaseRemainingMs(): number {
    if (this.#raft.role !== 'primary' || this.halted !== null) return 0
    // State first, then the clock.
    const untilMs = this.#raft.leaseUntilMs
    return Math.max(0, untilMs - this.#options.clock.monotonicMs())
  }

  receive(from: MemberId, message: RaftMessage): void {
    if (this.#inbox.length < inboxInputsMax) this.#enqueue({ kind: 'message', from, message })
  }

  input(input: RaftInput): void {
    this.#enqueue(input)
  }

  /** Appends a command to the log; resolves with its place, which may still be lost to another primary. */
  propose(data: string): Promise<{ index: LogIndex; term: Term }> {
    if (this.#inbox.length >= inboxInputsMax) {
      return Promise.reject(
        new Fault('overloaded', 'too many commands are waiting', {}, { retryAfterSeconds: 1 }),
      )
    }
    return this.#whileRunning(() =>
      this.#waiters.proposal((ref) => this.#enqueue({ kind: 'propose', ref, data })),
    )
  }

  changeConfig(config: RaftConfig): Promise<{ index: LogIndex; term: Term }> {
    return this.#whileRunning(() =>
      this.#waiters.proposal((ref) => this.#enqueue({ kind: 'change-config', ref, config })),
    )
  }

  /** The index that a current read must have applied (ReadIndex, dissertation section 6.4). Fault `no-primary`. */
  readIndex(): Promise<LogIndex> {
    return this.#whileRunning(() => this.#waiters.read((ref) => this.#enqueue({ kind: 'read', ref })))
  }

  /** Hands the lease over; resolves whether another voter took it. */
  async transfer(to: MemberId | null): Promise<boolean> {
    const { term } = this.#raft
    const isDone = await this.#whileRunning(() =>
      this.#waiters.transfer((ref) => this.#enqueue({ kind: 'transfer', ref, to })),
    )
    if (isDone) this.handedOver.tell(term)
    return isDone
  }

  /** These rows are not what a majority of the voters has: nothing more is applied until a full snapshot is here. */
  haltDiverged(reason: string, options: { repair: boolean }): void {
    whileThereIsSpace(this.#options.logger, 'a restart finds the divergence anew', () =>
      this.#options.stores.shop.setDiverged(reason),
    )
    this.#applier.halt(reason)
    this.#isRepairing = options.repair
    this.#weighLeading()
  }

  /** Older entries of the log must not be applied to the rows of a snapshot. */
  #stateReplaced(): void {
    this.#applier.reload()
    this.#isRepairing = this.halted !== null
  }

  /** The log on disk starts anew behind the snapshot. */
  snapshotInstalled(): void {
    const { index, term, config } = this.#applier.applied
    this.#enqueue({ kind: 'snapshot-installed', index, term, config })
  }

  #whileRunning<T>(work: () => Promise<T>): Promise<T> {
    if (!this.#stopped) return work()
    return Promise.reject(new Fault('no-primary', 'this node is stopping', {}, { retryAfterSeconds: 1 }))
  }

  #enqueue(input: RaftInput): void {
    if (this.#stopped) return
    this.#inbox.push(...this.#ticks.passed(), input)
    this.#turns.soon()
  }

  #wake(isLate: boolean): void {
    if (this.#stopped) return
    // The primary may have been there all the time, so its followers wait once more. The primary itself must be heard now.
    if (isLate && this.#raft.role !== 'primary') this.#ticks.forget()
    this.#weighLeading()
    if (this.#waitsForState()) this.stateWanted.tell()
    this.#inbox.push(...this.#ticks.passedWithExpected())
    this.#turns.soon()
  }

  #waitsForState(): boolean {
    return this.#options.stores.shop.feed() === 'log' && (this.lacksState() || this.#isRepairing)
  }

  #expectTick(): void {
    const looksOften = this.diskFull !== null || this.#waitsForState()
    this.#ticks.expect(looksOften ? 1 : this.#raft.ticksUntilDue)
  }

  /**
   * A voter that lacks state, has stopped applying, or lives on the broadcast does not campaign. It still votes and acknowledges.
   * As primary it hands the lease over first, and then steps down, whether or not anybody took it.
   */
  #weighLeading(): void {
    const can = this.#options.stores.shop.feed() === 'log' && !this.lacksState() && this.halted === null
    if (can === this.#canLead) return
    this.#canLead = can
    const tell = (): void => {
      if (this.#canLead === can) this.#enqueue({ kind: 'can-lead', can })
    }
    if (can || this.#raft.role !== 'primary') tell()
    else this.transfer(null).then(tell, tell)
  }

  /**
   * One turn: all inputs that are here, then the effects of `persisted`, then one batch of applying. While the disk writes, the
   * rest of the node goes on, and inputs gather for the next turn.
   */
  async #turn(): Promise<void> {
    if (this.#stopped) return
    try {
      const inputs = this.#fullDisk.admitted(this.#inbox, this.#raft.term, (ref, fault) =>
        this.#waiters.refuse(ref, fault),
      )
      this.#inbox = []
      const effects = inputs.length === 0 ? null : this.#raft.step(inputs, this.#options.clock.monotonicMs())
      this.#sender.sendNews(effects?.messages ?? [])
      if (effects !== null) await this.#perform(effects)
      if (this.#stopped) return
      this.#apply()
      this.#noticeChange()
      this.#expectTick()
      if (this.#sender.isWaiting) this.#turns.soon()
    } catch (error) {
      this.stop()
      this.#options.fatal(error)
    }
  }

  /** False when the disk has no space. Then the step did not happen, and none of its messages may leave this node. */
  async #persist(effects: RaftEffects, sentThrough: LogIndex): Promise<boolean> {
    const { counters, clock, stores } = this.#options
    const beganMs = clock.monotonicMs()
    try {
      stores.log.persist(effects, { isFlushed: false })
    } catch (error) {
      if (!isDiskFull(error)) throw error
      this.#takeBack(effects, error, sentThrough)
      return false
    }
    await stores.log.flushed()
    // The primary was not silent meanwhile: what it said waits for the next turn.
    if (this.#raft.role !== 'primary') this.#ticks.forget()
    counters.took('log_flush_duration_seconds', clock.monotonicMs() - beganMs)
    this.#fullDisk.written()
    const last = effects.append.at(-1)
    // A snapshot may have come meanwhile, and the log begins anew behind it.
    return !this.#stopped && (last === undefined || stores.log.covers(last))
  }

  /**
   * The core is ahead of the disk, so a new core begins from the disk, as after a crash. The entries of the failed step were
   * never on this disk. Those through `sentThrough` have left, and may be on others.
   */
  #takeBack(effects: RaftEffects, fault: Fault, sentThrough: LogIndex): void {
    const { logger, transport, counters } = this.#options
    const former = this.#raft
    const successor = successorOf(former)
    this.#raft = this.#coreFromDisk()
    if (!this.#canLead) this.#enqueue({ kind: 'can-lead', can: false })
    if (this.#fullDisk.failed(fault)) {
      counters.add('log_disk_full_total')
      logger.error({ role: former.role, successor }, 'the disk is full; the log waits for space')
    }
    // The lease ended with the former core (dropped before the successor is told).
    if (successor !== null && former.term === this.#raft.term)
      transport.send(successor, { kind: 'timeout-now', term: former.term })
    this.#waiters.takeBack(effects, fault, sentThrough)
  }

  async #perform(effects: RaftEffects): Promise<void> {
    // Its term and vote are on disk from an earlier step.
    const isPrimary = this.#raft.role === 'primary' && effects.hardState === null
    const [early, late] = isPrimary ? appendsFirst(effects.messages) : [[], effects.messages]
    const sentThrough = this.#sender.sendAppends(early)
    if (hasWrites(effects) && !(await this.#persist(effects, sentThrough))) return
    this.#sender.send(late, effects.commitIndex > this.#commitIndex)
    this.#commitIndex = effects.commitIndex
    this.#waiters.answer(effects)
    for (const member of effects.snapshotsWanted) this.snapshotWanted.tell(member)
    const last = effects.append.at(-1)
    if (last === undefined) return
    const persisted: RaftInput = { kind: 'persisted', index: last.index, term: last.term }
    await this.#perform(this.#raft.step([persisted], this.#options.clock.monotonicMs()))
  }

  /** The log no longer holds what shop.db lacks: only a full snapshot helps. */
  lacksState(): boolean {
    return this.#applier.applied.index < this.#options.stores.log.snapshotIndex()
  }

  #apply(): void {
    // A member that lives on the broadcast must not apply the same versions from an old log again.
    if (this.#options.stores.shop.feed() !== 'log') return
    const { clock, counters } = this.#options
    const beganMs = clock.monotonicMs()
    const apply = (): Applied[] => this.#applier.applyNext(this.#raft.commitIndex)
    const batch = this.#fullDisk.applying(apply, () => this.#turns.soon()) ?? []
    this.#weighLeading()
    if (batch.length === 0) return this.#compact()
    counters.took('apply_duration_seconds', clock.monotonicMs() - beganMs)
    this.applied.tell(batch)
    this.#compact()
    if (this.#applier.applied.index < this.#raft.commitIndex) this.#turns.soon()
  }

  /** The oldest entries go, but members that are slow, or take a snapshot now, still find theirs. */
  #compact(): void {
    const { stores, oldestRead, logger } = this.#options
    const { index, config } = this.#applier.applied
    const cut = dueCut(stores, index, this.#raft.progress(), oldestRead(), this.#options.bounds)
    if (cut === null) return
    whileThereIsSpace(logger, 'the log is cut later', () => {
      stores.shop.flush()
      // This configuration is of a later index than the cut. The entries between the two lead to it again.
      stores.log.compact(cut.index, cut.term, config)
    })
  }

  #noticeChange(): void {
    const raft = this.#raft
    if (this.#isFollower && raft.role !== 'follower') this.#options.counters.add('elections_started_total')
    this.#isFollower = raft.role === 'follower'
    const seen = `${raft.role} ${raft.term} ${raft.primary} ${raft.config.voters.join()} ${raft.config.learners.join()}`
    if (seen === this.#seen) return
    this.#seen = seen
    this.changed.tell()
  }
}
