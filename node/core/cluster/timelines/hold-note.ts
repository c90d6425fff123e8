import type { Generations } from '#util/generations.ts'
import type { LogIndex, MemberId } from '#util/ids.ts'

/**
 * Describes one version of the Raft log that is stored in the backup. `generations` identifies the version by
 * the random ids of its Raft terms. `changedIndex` is the log index of a change that the backup has for this
 * version.
 */
export type StoredHistory = { readonly generations: Generations; readonly changedIndex: LogIndex }

/**
 * A node's evidence that its data is old or cloned, which stops it from becoming primary. It is stored in
 * `local.db` so that it survives a restart. `souk recover` resets it.
 */
export type HoldNote = {
  /** The id of the machine on which the data directory was last in service, or null if that is unknown. */
  readonly machineId: string | null
  /** If the node has since started on a different machine, that machine's id. Otherwise null. */
  readonly movedTo: string | null
  /** The last index of the log at the last clean stop, or null if there has been none. */
  readonly stoppedAtIndex: LogIndex | null
  /** The versions of the Raft log in the backup that were ahead of this node's log at the last comparison. */
  readonly laterHistories: readonly StoredHistory[]
  /** The members that have started from an old copy of their disk. */
  readonly staleMembers: readonly MemberId[]
}

/** The note of a new or recovered node. */
export const emptyHoldNote: HoldNote = {
  machineId: null,
  movedTo: null,
  stoppedAtIndex: null,
  laterHistories: [],
  staleMembers: [],
}
