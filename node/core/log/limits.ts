/**
 * The log is compacted when it has more than this many entries. Retaining that many lets a lagging member
 * catch up without a snapshot.
 */
export const logEntriesMax = 20_000
/** The maximum number of entries that one compaction deletes. Deleting rows blocks the event loop. */
export const stepEntriesMax = 1_000

/** The limits of a real node. */
export const productionLimits = {
  logEntriesMax,
  logStepEntriesMax: stepEntriesMax,
  /**
   * The size of a snapshot chunk. Far below the frame limit, so that other messages don't wait long behind
   * one.
   */
  snapshotChunkSizeBytes: 512 * 1024,
}

/** Limits that the simulator lowers, so that short runs also compact the log and transfer snapshots. */
export type Limits = Readonly<typeof productionLimits>

/** The longest time that a report (a long read-only query) may take, including its wait for other reports. */
export const reportTimeoutMs = 20_000
