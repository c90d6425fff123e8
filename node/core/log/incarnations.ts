import type { IncarnationId, LogIndex, Term } from '#util/ids.ts'

/** One run of a node on its data directory. */
export type Incarnation = {
  /** The number of starts from this directory, including this run. */
  readonly starts: number
  /** Random, so that a run from a copy of the directory differs even if `starts` is equal. */
  readonly id: IncarnationId
  /**
   * A counter that grows while the node writes, so that a copy of the directory taken during the run has a
   * lower value.
   */
  readonly age: number
}

/** The term and index of the last entry of a log. */
export type LogEnd = { readonly lastTerm: Term; readonly lastIndex: LogIndex }

/** A peer's latest known incarnation, with the last committed entry that the peer acknowledged. */
export type KnownIncarnation = Incarnation & LogEnd
