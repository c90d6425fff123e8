import type { ClusterId, IncarnationId, LogIndex, MemberId, Term } from '../../util/ids.ts'

/** One run of a node on its data directory. */
export type Incarnation = {
  /** The number of starts from this directory, including this run. */
  readonly starts: number
  /** Random, so that a run from a copy of the directory differs even if `starts` is equal. */
  readonly id: IncarnationId
  /** A counter that grows while the node writes, so that a copy of the directory taken during the run has a lower value. */
  readonly age: number
}

/** The term and index of the last entry of a log. */
export type LogEnd = { readonly lastTerm: Term; readonly lastIndex: LogIndex }

/** A peer's latest known incarnation, with the last committed entry that the peer acknowledged. */
export type KnownIncarnation = Incarnation & LogEnd

/** Signed proof that cluster `to` was recovered from a survivor of cluster `from`, which lost its quorum for good. */
export type RecoveryRecord = {
  readonly from: ClusterId
  readonly to: ClusterId
  /** The survivor, which is a member of both clusters. */
  readonly by: MemberId
  /** The survivor's signature. Members of `from` can verify it no matter which node relays the record. */
  readonly signature: string
  /** The p2p addresses of the other members of `from`. */
  readonly addresses: readonly string[]
}
