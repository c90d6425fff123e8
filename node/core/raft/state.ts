import { assert } from '#util/errors.ts'
import type { LogIndex, MemberId, Term } from '#util/ids.ts'
import { ConfigHistory, decodeConfig } from './config.ts'
import { Lease } from './lease.ts'
import { entrySizeBytes, RaftLog, scanBytesMax } from './log.ts'
import type { Progress } from './progress.ts'
import { ReadQueue } from './read-index.ts'
import type {
  HardState,
  LogEntry,
  RaftConfig,
  RaftEffects,
  RaftMessage,
  RaftOptions,
  RaftRole,
} from './types.ts'

/** A primary transfer in progress. */
export type Transfer = {
  readonly ref: number
  readonly target: MemberId
  /** The term in which the transfer began. */
  readonly term: Term
  elapsedTicks: number
  /** Whether the target was sent `timeout-now`, the message that tells it to start an election at once. */
  timeoutNowSent: boolean
}

function noEffects(commitIndex: LogIndex): RaftEffects {
  return {
    hardState: null,
    truncateFrom: null,
    append: [],
    messages: [],
    commitIndex,
    proposals: [],
    reads: [],
    readsFailed: [],
    snapshotsWanted: [],
    transfers: [],
  }
}

/** The mutable state of one Raft core, on which the functions of this module operate. */
export class RaftState {
  readonly options: RaftOptions
  readonly self: MemberId
  readonly log: RaftLog
  readonly configs: ConfigHistory
  term: Term
  vote: MemberId | null
  role: RaftRole = 'follower'
  /** The primary of the current term, while this member is in contact with it. */
  primary: MemberId | null = null
  /** The primary of the current term, even if contact was lost. */
  primaryOfTerm: MemberId | null = null
  commitIndex: LogIndex
  nowMs = -Infinity
  tick = 0

  electionElapsedTicks = 0
  electionTimeoutTicks: number
  /** How many elections this member has started since it last knew a primary. */
  electionStreak = 0
  ticksSincePrimary = 0
  votes = new Map<MemberId, boolean>()
  /** Whether the driver allows this member to become primary. */
  canLead = true
  /**
   * How often a primary was recently reported down. Repeated reports delay this member's campaign, to damp a
   * flapping link.
   */
  goneStreak = 0
  lastGoneTick = 0
  /** When this member last stepped down for lack of a quorum. */
  lastQuorumLossTick = -Infinity
  fastRetries: number | null = null

  /**
   * Each other member's replication progress. Like the fields below, it is meaningful only on the primary.
   */
  progress = new Map<MemberId, Progress>()
  heartbeatElapsedTicks = 0
  /** The index of the no-op that began this member's term. */
  termStartIndex: LogIndex = 0
  uncommittedBytes = 0
  lease: Lease
  readonly reads = new ReadQueue()
  transfer: Transfer | null = null
  /** The number of the heartbeat round that this step sends, or 0 if it has sent none yet. */
  #roundOfStep = 0
  /**
   * Whether this step sends a heartbeat to every member. Only then can a quorum acknowledge its heartbeat
   * round.
   */
  isRoundBroadcast = false

  effects: RaftEffects
  #lastIndexBefore: LogIndex
  #hardStateBefore: HardState

  constructor(options: RaftOptions) {
    assert(options.electionTicksMin > options.heartbeatTicks, 'an election timeout outlasts a heartbeat')
    assert(options.electionTicksMax >= options.electionTicksMin, 'the election timeouts form a range')
    this.options = options
    this.self = options.self
    this.log = new RaftLog(options.log)
    this.configs = new ConfigHistory(options.log.snapshotIndex(), options.log.snapshotConfig())
    this.term = options.hardState.term
    this.vote = options.hardState.vote
    this.commitIndex = Math.max(options.committedIndex, options.log.snapshotIndex())
    assert(this.commitIndex <= this.log.lastIndex, 'only what is in the log is committed')
    assert(this.log.lastTerm <= this.term, 'a term is on disk before an entry of it')
    this.electionTimeoutTicks = this.randomTimeoutTicks()
    this.lease = new Lease(options.leaseMs)
    this.effects = noEffects(this.commitIndex)
    this.#lastIndexBefore = this.log.lastIndex
    this.#hardStateBefore = options.hardState
    this.readConfigs(options.log.snapshotIndex() + 1)
  }

  /** Scans the log for configuration entries, starting at `from`. */
  readConfigs(from: LogIndex): void {
    let next = from
    while (next <= this.log.lastIndex) {
      const entries = this.log.entries(next, this.log.lastIndex, scanBytesMax)
      assert(entries.length > 0, 'the disk holds every entry that it counts')
      for (const entry of entries) this.#noteConfig(entry)
      next += entries.length
    }
    this.configs.commitThrough(this.commitIndex)
  }

  #noteConfig(entry: LogEntry): void {
    if (entry.kind !== 'config') return
    const config = decodeConfig(entry.data)
    assert(config !== null, 'a configuration is checked before it is appended')
    this.configs.append(entry.index, config)
  }

  get config(): RaftConfig {
    return this.configs.current
  }

  isVoter(member: MemberId): boolean {
    return this.config.voters.includes(member)
  }

  /** The index of the uncommitted configuration entry, or 0 if there is none. */
  get pendingConfigIndex(): LogIndex {
    return this.configs.currentIndex > this.commitIndex ? this.configs.currentIndex : 0
  }

  /**
   * Whether this member is primary and has committed an entry in its term. Only then does it know the true
   * commit index (dissertation 4.1 and 6.4).
   */
  get hasCommittedInTerm(): boolean {
    return this.role === 'primary' && this.commitIndex >= this.termStartIndex
  }

  beginStep(nowMs: number): void {
    this.nowMs = nowMs
    this.#roundOfStep = 0
    this.isRoundBroadcast = false
    this.effects = noEffects(this.commitIndex)
    this.#lastIndexBefore = this.log.lastIndex
    this.#hardStateBefore = { term: this.term, vote: this.vote }
  }

  endStep(): RaftEffects {
    const { term, vote } = this
    if (term !== this.#hardStateBefore.term || vote !== this.#hardStateBefore.vote) {
      this.effects.hardState = { term, vote }
    }
    this.effects.commitIndex = this.commitIndex
    this.log.shrink(this.commitIndex)
    return this.effects
  }

  send(to: MemberId, message: RaftMessage): void {
    this.effects.messages.push({ to, message })
  }

  /** Returns the number of this step's heartbeat round, and starts a new round on the step's first call. */
  round(): number {
    if (this.#roundOfStep === 0) this.#roundOfStep = this.lease.beginRound(this.nowMs)
    return this.#roundOfStep
  }

  append(entry: LogEntry): void {
    this.log.append(entry)
    this.effects.append.push(entry)
    this.#noteConfig(entry)
  }

  /** Truncates the log and reverts the configurations that the deleted entries held (dissertation 4.1). */
  truncateFrom(index: LogIndex): void {
    assert(index > this.commitIndex, 'committed entries are never deleted (Raft, State Machine Safety)')
    this.log.truncateFrom(index)
    this.configs.truncateFrom(index)
    this.effects.append = this.effects.append.filter((entry) => entry.index < index)
    if (index > this.#lastIndexBefore) return
    this.effects.truncateFrom = Math.min(index, this.effects.truncateFrom ?? index)
  }

  commitThrough(index: LogIndex): void {
    assert(index >= this.commitIndex, 'the commit index never moves back')
    assert(index <= this.log.lastIndex, 'only what is in the log is committed')
    if (this.role === 'primary') this.#releaseUncommittedBytes(index)
    this.commitIndex = index
    this.configs.commitThrough(index)
  }

  /**
   * Subtracts newly committed entries from `uncommittedBytes`. Entries of earlier terms were never counted.
   */
  #releaseUncommittedBytes(through: LogIndex): void {
    let next = Math.max(this.commitIndex + 1, this.termStartIndex)
    while (next <= through) {
      const entries = this.log.entries(next, through, Infinity)
      for (const entry of entries) this.uncommittedBytes -= entrySizeBytes(entry)
      next += entries.length
    }
  }

  randomTimeoutTicks(): number {
    const { electionTicksMin, electionTicksMax, random } = this.options
    return electionTicksMin + Math.floor(random() * (electionTicksMax - electionTicksMin + 1))
  }

  resetElectionTimer(): void {
    this.electionElapsedTicks = 0
    this.electionTimeoutTicks = this.randomTimeoutTicks()
  }

  /** Sets the election timer to fire in `ticks` ticks. */
  fireElectionIn(ticks: number): void {
    this.electionElapsedTicks = 0
    this.electionTimeoutTicks = ticks
  }
}
