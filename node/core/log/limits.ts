/** The log is compacted above this many entries. Retaining them lets a lagging member catch up without a snapshot. */
export const logEntriesMax = 20_000
/** The maximum number of entries that one compaction deletes. Deleting rows blocks the event loop. */
export const stepEntriesMax = 1_000

/** The limits for log compaction. */
export type LogLimits = { readonly logEntriesMax: number; readonly logStepEntriesMax: number }
/** The log compaction limits of a real node. */
export const productionLogLimits: LogLimits = { logEntriesMax, logStepEntriesMax: stepEntriesMax }

/** Limits that the simulator lowers, so that short runs also compact the log and transfer snapshots. */
export type Limits = LogLimits & {
  /** The size of a snapshot chunk. It is far below the frame limit, to keep head-of-line blocking short. */
  readonly snapshotChunkSizeBytes: number
}

/** The limits of a real node. */
export const productionLimits: Limits = { ...productionLogLimits, snapshotChunkSizeBytes: 512 * 1024 }
