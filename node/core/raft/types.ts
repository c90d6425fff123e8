import type { LogIndex, MemberId, Term } from '#util/ids.ts'

/**
 * A Raft configuration. Learners replicate but do not vote. It takes effect when appended (dissertation 4.1).
 */
export type RaftConfig = { readonly voters: readonly MemberId[]; readonly learners: readonly MemberId[] }

/** `command` and `config` entries hold JSON. A `noop` entry begins each term. */
export type EntryKind = 'command' | 'config' | 'noop'
/** An entry of the replicated log. */
export type LogEntry = {
  readonly index: LogIndex
  readonly term: Term
  readonly kind: EntryKind
  readonly data: string
}

/**
 * The largest plausible term increase: over a year of 20 elections per second. A larger one is a bug, and
 * adopting it could never be undone.
 */
export const termsAheadMax = 2 ** 30

/** Returns whether `term` is implausibly far ahead of `known`. A member at term 0 accepts any term. */
export function isFarAhead(term: Term, known: Term): boolean {
  return known > 0 && term > known + termsAheadMax
}

/** The term and vote, which Raft must persist before it sends messages. */
export type HardState = { readonly term: Term; readonly vote: MemberId | null }

/** Synchronous read access to the persisted log. */
export interface LogReader {
  /** Returns the index of the last compacted entry, or 0 if there is none. */
  snapshotIndex(): LogIndex
  snapshotTerm(): Term
  /** The configuration as of `snapshotIndex()`. */
  snapshotConfig(): RaftConfig
  lastIndex(): LogIndex
  /** Returns the term of a stored entry or of the last compacted one, otherwise undefined. */
  termAt(index: LogIndex): Term | undefined
  /** Returns the entries from `from` to `through` inclusive, limited to `sizeBytesMax` but at least one. */
  entries(from: LogIndex, through: LogIndex, sizeBytesMax: number): readonly LogEntry[]
}

/**
 * A Raft message. `term` is the sender's term, except in a pre-vote and a reply that grants it: those carry
 * the proposed next term, so that no term changes before an election can succeed (dissertation 9.6).
 */
export type RaftMessage =
  | { kind: 'pre-vote'; term: Term; lastIndex: LogIndex; lastTerm: Term }
  | { kind: 'pre-vote-reply'; term: Term; granted: boolean }
  | { kind: 'vote'; term: Term; lastIndex: LogIndex; lastTerm: Term; transfer: boolean }
  | { kind: 'vote-reply'; term: Term; granted: boolean }
  | {
      kind: 'append'
      term: Term
      previousIndex: LogIndex
      previousTerm: Term
      entries: readonly LogEntry[]
      commitIndex: LogIndex
      /**
       * A sequence number that replies echo. Once a quorum has echoed it, the sender knows that it was still
       * primary when it sent this message, which renews its lease and confirms reads.
       */
      round: number
    }
  | {
      kind: 'append-reply'
      term: Term
      ok: boolean
      /**
       * On success, the highest durable index that matches the primary's log. On rejection, the rejected
       * `previousIndex`, which identifies stale rejections.
       */
      matchIndex: LogIndex
      /** On rejection, a hint for where the logs may match (Raft 5.3). */
      conflictIndex: LogIndex
      conflictTerm: Term
      round: number
    }
  | { kind: 'heartbeat'; term: Term; commitIndex: LogIndex; round: number }
  | { kind: 'heartbeat-reply'; term: Term; round: number; lastIndex: LogIndex }
  | { kind: 'timeout-now'; term: Term }

/** The message of one kind. */
export type MessageOfKind<Kind extends RaftMessage['kind']> = Extract<RaftMessage, { kind: Kind }>

/** A member's role. Souk calls Raft's leader the primary. */
export type RaftRole = 'follower' | 'pre-candidate' | 'candidate' | 'primary'

/**
 * How the primary replicates to a member: searching for the match point, pipelining, or waiting for a
 * snapshot.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot'

/** The primary's view of one member's replication progress. */
export type MemberProgress = {
  readonly matchIndex: LogIndex
  readonly state: ProgressState
  /** Whether the member replied in this term within the minimum election timeout. */
  readonly recentActive: boolean
  /** Whether the member is active and close enough to the commit index to vote without delaying commits. */
  readonly caughtUp: boolean
}

/** An event that the driver passes to the Raft core. */
export type RaftInput =
  | { kind: 'tick' }
  | { kind: 'message'; from: MemberId; message: RaftMessage }
  /** Proposes a command. `ref` identifies its result in `effects.proposals`. */
  | { kind: 'propose'; ref: number; data: string }
  /** Proposes a single-server membership change. */
  | { kind: 'change-config'; ref: number; config: RaftConfig }
  /** The local log is durable through this entry, which counts as this member's acknowledgment. */
  | { kind: 'persisted'; index: LogIndex; term: Term }
  /** The driver has evidence that this member is down. */
  | { kind: 'peer-gone'; member: MemberId }
  /** Requests a read index. `effects.reads` reports it once a quorum has confirmed it. */
  | { kind: 'read'; ref: number }
  /** Transfers the primary role to `to`, or to the most up-to-date voter if null. */
  | { kind: 'transfer'; ref: number; to: MemberId | null }
  /** A snapshot transfer has ended. `index` is the last entry that the snapshot included. */
  | { kind: 'snapshot-sent'; to: MemberId; ok: boolean; index: LogIndex }
  /**
   * Sets whether this node may be primary (initially true). If not, it steps down, but still votes and
   * acknowledges.
   */
  | { kind: 'can-lead'; can: boolean }
  /** This node installed a snapshot: the log now starts after `index`. */
  | { kind: 'snapshot-installed'; index: LogIndex; term: Term; config: RaftConfig }
  /** A connection opened or closed, so replication to the member falls back to probing. */
  | { kind: 'peer-connected'; member: MemberId }
  | { kind: 'peer-disconnected'; member: MemberId }

/** Whether a proposal was appended to the log. An accepted proposal is not committed yet. */
type ProposalResult =
  | { ref: number; accepted: true; index: LogIndex; term: Term }
  | { ref: number; accepted: false; reason: RejectionReason }
/** Why a proposal was not appended. */
export type RejectionReason =
  | 'not-primary'
  | 'transferring'
  | 'change-pending'
  | 'too-many'
  | 'invalid-change'

/** The output of one step. The driver performs it in this order: persist, send, apply. */
export type RaftEffects = {
  /** The new term and vote, or null if unchanged. They must be durable before any message is sent. */
  hardState: HardState | null
  /** If set, the entries at and after this index must be deleted before appending. */
  truncateFrom: LogIndex | null
  /**
   * New log entries. They must be durable before any message is sent, except that a primary whose term is
   * durable may replicate them meanwhile (dissertation 10.2.1). The driver then queues a `persisted` input.
   */
  append: LogEntry[]
  messages: { to: MemberId; message: RaftMessage }[]
  /** The commit index, which never decreases. */
  commitIndex: LogIndex
  /** The results of this step's proposals, in input order. */
  proposals: ProposalResult[]
  /** Reads that a quorum has confirmed. Each may be served once its `index` is applied. */
  reads: { ref: number; index: LogIndex }[]
  /** Reads that failed because this member is not, or is no longer, the primary. */
  readsFailed: number[]
  /** Members that need a snapshot, because the entries that they lack were compacted. */
  snapshotsWanted: MemberId[]
  /** Primary transfers that have ended. `ok` means that another member is primary in a higher term. */
  transfers: { ref: number; ok: boolean }[]
}

/** The identity, timing and persisted state from which a Raft core starts. */
export type RaftOptions = {
  readonly self: MemberId
  /** The heartbeat interval in ticks. */
  readonly heartbeatTicks: number
  /** Each election timeout is chosen at random between the minimum and the maximum, inclusive. */
  readonly electionTicksMin: number
  readonly electionTicksMax: number
  /**
   * How long the primary's lease lasts, counted from the sending of a heartbeat that a quorum then
   * acknowledged. It must not exceed `electionTicksMin - 1` ticks minus the clock drift. One tick is
   * subtracted because a follower may count a tick right after it receives the heartbeat.
   */
  readonly leaseMs: number
  /** Returns a uniformly distributed number in [0, 1). */
  readonly random: () => number
  /** Returns the data of the no-op entry with which this member begins a term. The default is none. */
  readonly createNoopData?: (term: Term) => string
  readonly log: LogReader
  readonly hardState: HardState
  /** An index known to be committed. At startup it is the applied index. */
  readonly committedIndex: LogIndex
}
