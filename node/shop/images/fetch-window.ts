/**
 * Flow control for image replication: adapts the number of concurrent requests to the disk and the network.
 */

const windowMax = 16
/**
 * Target for the queueing delay that one batch of concurrent image fetches may cause. Low, because Raft uses
 * the same connection and disk.
 */
const queueingMsMax = 200
/**
 * Maximum bytes requested in one round of image fetches. Well below a peer's limit on queued response bytes.
 */
const roundSizeBytesMax = 12 * 1024 * 1024

/** The size and duration of one completed image fetch. */
export type Transfer = { readonly sizeBytes: number; readonly durationMs: number }

/**
 * Returns how many images to fetch concurrently in the next round: 1 to 16, and at most twice the number of
 * this round's successful fetches. The number shrinks as the time between the round's first and last response
 * grows, which indicates queueing. High latency alone does not shrink it (as in TCP Vegas).
 */
export function nextWindow(transfers: readonly Transfer[]): number {
  const durationsMs = transfers.map((transfer) => transfer.durationMs)
  const queueingMs = Math.max(1, Math.max(...durationsMs) - Math.min(...durationsMs))
  const byTime = transfers.length * Math.min(2, queueingMsMax / queueingMs)
  const bySize = roundSizeBytesMax / Math.max(1, ...transfers.map((transfer) => transfer.sizeBytes))
  return Math.max(1, Math.min(windowMax, Math.round(byTime), Math.floor(bySize)))
}
