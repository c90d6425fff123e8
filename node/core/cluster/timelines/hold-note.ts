import type { Generations } from '#util/generations.ts'
import type { LogIndex, MemberId } from '#util/ids.ts'

/** A history in the backup, with the index of a change that the backup has of that history. */
export type StoredHistory = { readonly generations: Generations; readonly changedIndex: LogIndex }

/** What a node stores in `local.db` so that a restart does not end a hold. `souk recover` resets it. */
export type HoldNote = {
  /** The machine on which the data directory was last in service, or null if that is unknown. */
  readonly machineId: string | null
  /** The other machine on which the node has started since, or null. */
  readonly movedTo: string | null
  /** The last index of the log at the last clean stop, or null if there has been none. */
  readonly stoppedAtIndex: LogIndex | null
  /** The histories in the backup that went beyond this node's log when the node compared them. */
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
